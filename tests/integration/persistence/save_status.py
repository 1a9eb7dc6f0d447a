#!/usr/bin/python3
"""What a backup script sees while a snapshot is written, and what FLUSHALL and a stop leave on disk.

save_status.py --server PROGRAM --gate LIBRARY [--scripts 0|1] [--group 0|1] [CASE ...]
"""

import argparse
import os
import signal

from durability_cases import GatedServer
from gated_member import gated_member
from group_process import Group, ask_all, until
from server_process import ServerProcess, stopped_at_end
from wire import Client, Failure, encode, expect, receive_rest

SAVING, REWRITING, SCHEDULED = "rdb_bgsave_in_progress", "aof_rewrite_in_progress", "aof_rewrite_scheduled"
CHANGES = "rdb_changes_since_last_save"
COMMANDS = (("BGSAVE", SAVING, "rdb_saves"), ("BGREWRITEAOF", REWRITING, "aof_rewrites"))
SNAPSHOTS_ONLY = ("--appendonly", "no", "--save", "3600 1")
FLUSH_SCRIPT = "redis.call('flushall') return redis.call('set', 'new', 1)"


def same(got, wanted):
    expect(got == wanted, "got %r, expected %r" % (got, wanted))


def send(client, *commands):
    client.connection.sendall(b"".join(encode(*command) for command in commands))


def fields(client, *names):
    info = client.info("persistence")
    return [info[name] for name in names]


def await_idle(client):
    until(lambda: fields(client, SAVING, REWRITING, SCHEDULED) == ["0"] * 3, "no snapshot is in progress")


def await_stalled_snapshot(server):
    """Lets the first sync of a snapshot pass, during which INFO would wait, and returns at the second."""
    server.await_sync()
    os.write(server.pipes["verdicts"], b"y")
    server.await_sync()


def keys_after_crash(server):
    server.signal(signal.SIGKILL)
    server.start()
    return sorted(Client(server).ask("KEYS", "*"))


def check_polling(client):
    """Each INFO after the reply shows either a snapshot in progress or its result, and never both."""
    for command, flag, counter in COMMANDS * 10:
        same(client.ask("SET", "k", 1), b"OK")
        before, changes = map(int, fields(client, counter, CHANGES))
        send(client, [command], ["INFO", "persistence"])
        expect(client.read().endswith(b"started"), command + " starts")
        info = dict(line.split(":") for line in client.read().decode().split()[2:])
        while info[flag] == "1":
            same((int(info[counter]), int(info[CHANGES])), (before, changes))
            info = client.info("persistence")
        same((int(info[counter]), info[CHANGES]), (before + 1, "0"))


def polling(options):
    for log in ("yes", "no"):
        with stopped_at_end(ServerProcess(options.server, "--dir", "DATA", "--appendonly", log)) as server:
            check_polling(Client(server))


def polling_in_a_group(options):
    with Group(options.server, "--threads", 1, size=1, member=gated_member(options.gate)) as group:
        leader = group.leader()
        client = leader.client()
        check_polling(client)
        client.ask("SET", "k", 2)
        with leader.syncs_held():
            client.ask("BGSAVE")
            until(lambda: int(fields(client, "rdb_current_bgsave_time_sec")[0]) > 0, "the snapshot has taken a second")
        await_idle(client)
        expect(int(fields(client, "rdb_last_bgsave_time_sec")[0]) > 0, "INFO reports how long the snapshot took")


def transactions(options):
    """The snapshot waits for the locks of the transaction, so INFO inside it must show the request."""
    with stopped_at_end(ServerProcess(options.server, "--dir", "DATA", *SNAPSHOTS_ONLY)) as server:
        for command, flag, _ in COMMANDS:
            client = Client(server)
            replies = ask_all(client, [["MULTI"], [command], ["INFO"], ["SET", command, 1], ["EXEC"]])[-1]
            expect(replies[0].endswith(b"scheduled") and b"\n%s:1" % flag.encode() in replies[1], replies)
            await_idle(client)
            expect(command.encode() in keys_after_crash(server), "the snapshot has the whole transaction")


def scheduling(options):
    """A request of the other kind waits for the running snapshot, and is then carried out."""
    for first, second in ((["BGSAVE"], ["BGREWRITEAOF"]), (["BGREWRITEAOF"], ["BGSAVE", "SCHEDULE"])):
        with stopped_at_end(GatedServer(options.server, options.gate, "no", *SNAPSHOTS_ONLY)) as server:
            client = Client(server)
            server.shut()
            client.ask(*first)
            await_stalled_snapshot(server)
            for refused in (first, ["BGSAVE"], ["SAVE"]):
                expect("already in progress" in client.ask(*refused), "%r is refused" % refused)
            expect(client.ask(*second).endswith(b"scheduled"), "%r is scheduled" % second)
            same(fields(client, SAVING, REWRITING, SCHEDULED), ["1", "1", "1" if first == ["BGSAVE"] else "0"])
            server.open()
            await_idle(client)
            same(fields(client, "rdb_saves", "aof_rewrites"), ["2", "1"])


def periodic_work(options):
    """The server keeps measuring its load and its memory during a background snapshot."""
    with stopped_at_end(GatedServer(options.server, options.gate, "no", *SNAPSHOTS_ONLY)) as server:
        client = Client(server)
        server.shut()
        client.ask("BGSAVE")
        await_stalled_snapshot(server)
        try:
            before = int(client.info("memory")["used_memory_rss"])
            client.ask("SET", "k", os.urandom(32 << 20))
            until(lambda: int(client.info("memory")["used_memory_rss"]) > before + (16 << 20), "the memory is measured")
            until(lambda: client.info("stats")["instantaneous_ops_per_sec"] != "0", "the load is measured")
        finally:
            server.open()


def failures(options):
    """The status is `err` by the time a failed snapshot is no longer in progress."""
    with stopped_at_end(GatedServer(options.server, options.gate, "no", *SNAPSHOTS_ONLY)) as server:
        client = Client(server)
        names = ("rdb_last_bgsave_status", "aof_last_bgrewrite_status", "aof_rewrites_consecutive_failures")
        for count in ("1", "2"):
            server.shut()
            client.ask("BGREWRITEAOF")
            server.await_sync()
            server.open(b"e")
            await_idle(client)
            same(fields(client, *names), ["err", "err", count])
        same(client.ask("SAVE"), b"OK")
        same(fields(client, *names), ["ok", "ok", "0"])


def flushall_saves(options):
    in_multi = [["MULTI"], ["FLUSHALL"], ["SET", "new", 1], ["EXEC"]]
    cases = [([["FLUSHALL"]], []), ([["FLUSHALL", "ASYNC"]], []), (in_multi, [b"new"]), ([["FLUSHDB"]], [b"old"]),
             ([["CONFIG", "SET", "save", ""], ["FLUSHALL"]], [b"old"])]
    if options.scripts:
        script = ["EVAL", FLUSH_SCRIPT, 0]
        cases += [(commands, [b"new"]) for commands in (
            [script], [["MULTI"], script, ["EXEC"]], [["MULTI"], script, ["CONFIG", "GET", "save"], ["EXEC"]])]
    with stopped_at_end(ServerProcess(options.server, "--dir", "DATA", *SNAPSHOTS_ONLY)) as server:
        for commands, kept in cases:
            ask_all(Client(server), [["FLUSHDB"], ["SET", "old", 1], ["SAVE"], *commands])
            same((commands, keys_after_crash(server)), (commands, kept))


def flushall_during_a_snapshot(options):
    """FLUSHALL replaces the running snapshot, and other clients of its thread are served meanwhile."""
    with stopped_at_end(GatedServer(options.server, options.gate, "no", *SNAPSHOTS_ONLY)) as server:
        client, other = Client(server), Client(server)
        ask_all(client, [["SET", "old", 1], ["SAVE"]])
        server.shut()
        client.ask("BGSAVE")
        await_stalled_snapshot(server)
        send(client, ["FLUSHALL"])
        until(lambda: other.ask("DBSIZE") == 0, "the keys are gone")
        same(fields(other, SAVING), ["1"])
        server.open()
        same(client.read(), b"OK")
        same(fields(client, SAVING, CHANGES), ["0", "0"])
        same(keys_after_crash(server), [])


def flushall_cannot_save(options):
    with stopped_at_end(GatedServer(options.server, options.gate, "no", *SNAPSHOTS_ONLY)) as server:
        client = Client(server)
        server.shut()
        send(client, ["FLUSHALL"])
        server.await_sync()
        server.open(b"e")
        same(client.read(), b"OK")
        refusal = client.ask("SET", "k", 1)
        expect(isinstance(refusal, Failure) and refusal.startswith("MISCONF"), "writes stop: %r" % refusal)
        same(fields(client, "rdb_last_bgsave_status"), ["err"])


def overlapping_stops(options):
    """A stop that saves keeps the writes during its snapshot, even if another stop would not have saved."""
    settings = ("--appendonly", "no", "--save", "", "--shutdown-on-sigterm", "save")
    with stopped_at_end(GatedServer(options.server, options.gate, "no", *settings)) as server:
        client, other = Client(server), Client(server)
        server.shut()
        server.process.terminate()
        await_stalled_snapshot(server)
        same(client.ask("SET", "late", 1), b"OK")
        send(other, ["SHUTDOWN"])
        same(receive_rest(client.connection), b"")
        server.open()
        same(server.wait(), 0)
        server.start()
        same(Client(server).ask("GET", "late"), b"1")


def signal_after_shutdown_nosave(options):
    with stopped_at_end(ServerProcess(options.server, "--dir", "DATA", *SNAPSHOTS_ONLY)) as server:
        slow, idle, admin = Client(server), Client(server), Client(server)
        same(idle.ask("SETRANGE", "unwanted", 16 << 20, "x"), (16 << 20) + 1)
        send(slow, ["GET", "unwanted"])  # The unread reply delays the exit.
        same(slow.connection.recv(1), b"$")
        send(admin, ["SHUTDOWN", "NOSAVE"])
        same(receive_rest(idle.connection), b"")
        server.process.terminate()
        until(lambda: "signal 15" in server.output or server.process.poll() is not None, "the signal has arrived")
        slow.close()
        same(server.wait(), 0)
        server.start()
        same(Client(server).ask("DBSIZE"), 0)


def stop_at_the_end_of_loading(options):
    """One thread accepts a write, while the other is busy and has not yet switched to the loaded database."""
    with stopped_at_end(GatedServer(options.server, options.gate, "no")) as server:
        same(Client(server).ask("SET", "old", 1), b"OK")  # The next start waits to sync this WAL.
        same(server.signal(signal.SIGTERM), 0)
        server.arguments += (*SNAPSHOTS_ONLY, "--threads", "2", "--enable-debug-command", "yes")
        server.shut()
        server.start_loading()
        server.await_sync()
        busy, writer = [Client(server, connection=server.connect_early()) for _ in range(2)]
        same([fields(client, "loading") for client in (busy, writer)], [["1"], ["1"]])
        send(busy, ["DEBUG", "SLEEP", 1])
        server.open()
        until(lambda: writer.ask("SET", "early", 1) == b"OK", "a write is accepted")
        same(server.signal(signal.SIGTERM), 0)
        server.start()
        same(Client(server).ask("EXISTS", "old", "early"), 2)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--gate", required=True)
    parser.add_argument("--scripts", type=int, default=1)
    parser.add_argument("--group", type=int, default=1)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    cases = [polling, transactions, scheduling, periodic_work, failures, flushall_saves, flushall_during_a_snapshot,
             flushall_cannot_save, overlapping_stops, signal_after_shutdown_nosave, stop_at_the_end_of_loading]
    cases += [polling_in_a_group] * options.group
    for case in cases:
        if not options.cases or case.__name__ in options.cases:
            print(case.__name__, flush=True)
            case(options)


if __name__ == "__main__":
    main()
