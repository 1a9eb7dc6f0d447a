#!/usr/bin/python3
"""The fields of INFO: info_fields.py --server PROGRAM [--redis PROGRAM] [--without-memory]

With --redis, which must be the version that the server reports, their names are compared. Otherwise their values are checked.
"""

import argparse
import random
import re

from group_process import ask_all, until
from redis_process import RedisProcess, need_redis, redis_release
from server_process import ServerProcess, free_port, stopped_at_end
from wire import Client, connect, encode, expect


def same(got, wanted):
    expect(got == wanted, "got %r, expected %r" % (got, wanted))


def names_of(server):
    """Each field with its section, and with the names inside values such as `keys=1,expires=0`."""
    client = Client(server)
    ask_all(client, [["SET", "k", 1, "EX", 100], ["GET", "k"], ["INFO"]])
    client.ask("INCRBY", "k", "x")
    names = set()
    for line in client.ask("INFO", "everything").decode().splitlines():
        if line.startswith("# "):
            section = line[2:]
        elif line:
            name, value = line.split(":", 1)
            names |= {(section, name, part) for part in ["", *re.findall(r"([\w.]+)=", value)]}
    return names


def compare_names(program, redis_program):
    for log in ("yes", "no"):
        with stopped_at_end(RedisProcess("--appendonly", log, "--bind", "127.0.0.1", program=redis_program, port=free_port())) as redis, \
             stopped_at_end(ServerProcess(program, "--dir", "DATA", "--appendonly", log)) as server:
            version = Client(server).info()["redis_version"]
            same(redis_release(redis_program), tuple(map(int, version.split(".")[:2])))
            same(sorted(names_of(redis) - names_of(server)), [])


def await_fields(client, **wanted):
    until(lambda: {name: int(value) for name, value in client.info().items() if name in wanted} == wanted, repr(wanted))


def keyspace(client, name="db0"):
    return {part: int(value) for part, value in re.findall(r"(\w+)=(\d+)", client.info("keyspace").get(name, ""))}


def listeners(server, client):
    info = client.info("server")
    same(info["listener0"], "name=tcp,bind=127.0.0.1,port=%d" % server.port)
    same(info["listener1"], "name=unix,bind=" + server.socket)


def clients(server, client):
    ask_all(client, [["XGROUP", "CREATE", "s", "g", "$", "MKSTREAM"]])
    group_read = "XREADGROUP GROUP g c BLOCK 0 STREAMS s >"
    others = {line: Client(server) for line in ("SUBSCRIBE a b", "PSUBSCRIBE *", "SSUBSCRIBE c", "WATCH a b", "WATCH b c",
                                                "BLPOP list 1000", "XREAD BLOCK 0 STREAMS s $", group_read)}
    for line, other in others.items():
        other.connection.sendall(encode(*line.split()))
    await_fields(client, pubsub_clients=3, watching_clients=2, total_watched_keys=3, blocked_clients=3,
                 clients_in_timeout_table=1, total_blocking_keys=2, total_blocking_keys_on_nokey=1)
    ask_all(client, [["SET", "b", 1], ["WATCH", "b"], ["DEL", "b"]])
    await_fields(client, total_watched_keys=3)  # A key counts once, also if some of its watches have fired.
    client.ask("UNWATCH")
    for line in ("SUBSCRIBE a b", "WATCH a b", group_read):
        others.pop(line).close()
    await_fields(client, pubsub_clients=2, watching_clients=1, total_watched_keys=2, total_blocking_keys=2,
                 total_blocking_keys_on_nokey=0)
    for other in others.values():
        other.close()
    await_fields(client, pubsub_clients=0, watching_clients=0, total_watched_keys=0, clients_in_timeout_table=0)
    expect(b"watching_clients:1" in ask_all(client, [["WATCH", "a"], ["INFO"], ["UNWATCH"]])[1], "a pipelined WATCH counts")


def many_clients(server, client):
    """With many clients, the counts are still exact, and the sizes of the buffers follow soon."""
    others = [Client(server) for _ in range(200)]
    for line, subscribers in ("SUBSCRIBE a", 1), ("PSUBSCRIBE a", 1), ("RESET", 0), ("UNSUBSCRIBE", 0):
        others[-1].ask(*line.split())
        same(int(client.info()["pubsub_clients"]), subscribers)
    others[0].connection.sendall(encode("ECHO", bytes(2 << 20))[:-10])
    until(lambda: int(client.info()["client_recent_max_input_buffer"]) > 1 << 20, "the buffer is measured")
    expect(int(client.info()["mem_clients_normal"]) > 1 << 20, "the next call sees it too")
    for other in others:
        other.close()


def freed_memory(server):
    """The small blocks of a large transaction go back to the system, although blocks between them stay in use."""
    def resident():
        return int(client.info("memory")["used_memory_rss"])

    client, writer, other = (Client(server) for _ in range(3))
    before = resident()
    writer.ask("MULTI")
    other.ask("MULTI")
    for _ in range(80):
        ask_all(writer, [["EXISTS", "k" * 1000]] * 1000)
        other.ask("EXISTS", "k" * 1000)
    until(lambda: resident() > before + (60 << 20), "the queue is resident")
    writer.ask("DISCARD")
    until(lambda: resident() < before + (20 << 20), "its memory is returned")


def average_ttl(server, client):
    ask_all(client, [["SET", "a", 1, "EX", 10000], ["SET", "b", 1, "EX", 30000], ["SET", "c", 1], ["SWAPDB", 0, 3], ["SELECT", 3]])
    for change in (["PING"], ["EXPIRE", "c", 5000], ["PERSIST", "a"], ["DEL", "b"]):
        client.ask(*change)
        before, average, after = ([client.ask("PTTL", key) for key in "abc"], keyspace(client, "db3")["avg_ttl"],
                                  [client.ask("PTTL", key) for key in "abc"])
        high, low = (sum(ttl for ttl in ttls if ttl > 0) / sum(ttl > 0 for ttl in ttls) for ttls in (before, after))
        expect(low - 257 <= average <= high + 1, "avg_ttl is %d after %r, not %d" % (average, change, high))
    client.ask("PERSIST", "c")
    same(keyspace(client, "db3")["avg_ttl"], 0)


def subexpiry(server, client):
    """The count equals what HTTL shows, after random commands on hashes with and without an index."""
    keys, names, rng = ["h:1", "h:2", "plain"], ["a", "b", "c"], random.Random(1)
    ask_all(client, ["FT.CREATE i PREFIX 1 h: SCHEMA a TAG".split()])
    for _ in range(600):
        key, other, name = rng.choice(keys), rng.choice(keys), rng.choice(names)
        client.ask(*rng.choice(3 * [["HSET", key, name, 1], ["HEXPIRE", key, 10000, "FIELDS", 1, name]] + [
            ["HPERSIST", key, "FIELDS", 1, name], ["HDEL", key, name], ["COPY", key, other, "REPLACE"], ["RENAME", key, other],
            ["EXPIRE", key, 10000], ["HSET", key, "a", 1, "b", 2]]))
        wanted = sum(max(client.ask("HTTL", key, "FIELDS", 3, *names)) > 0 for key in keys)
        same(keyspace(client).get("subexpiry", 0), wanted)


def expired_subkeys(server, client):
    ask_all(client, [["HSET", "h", "a", 1, "b", 2, "c", 3], ["HPEXPIRE", "h", 50, "FIELDS", 2, "a", "b"]])
    await_fields(client, expired_subkeys=2, expired_keys=0)
    same(keyspace(client)["subexpiry"], 0)


def lazy_freeing(server, client):
    ask_all(client, [["SADD", "s", *("%0100d" % i for i in range(20000))], ["UNLINK", "s"]])
    await_fields(client, lazyfree_pending_objects=0, lazyfreed_objects=1)


def disconnections(server, client):
    ask_all(client, [["CONFIG", "SET", "client-query-buffer-limit", "1mb", "client-output-buffer-limit", "pubsub 1kb 0 0"]])
    subscriber = Client(server)
    subscriber.ask("SUBSCRIBE", "a")
    client.ask("PUBLISH", "a", "x" * 2000)
    await_fields(client, client_output_buffer_limit_disconnections=1, client_query_buffer_limit_disconnections=0)
    with connect(server) as connection:
        try:
            connection.sendall(encode("SET", "k", "x" * 2000000)[:-2])
        except ConnectionError:
            pass  # The server may close the connection before everything is sent.
        await_fields(client, client_query_buffer_limit_disconnections=1)


def event_loops(server, client):
    names = ("eventloop_cycles", "eventloop_duration_sum", "eventloop_duration_cmd_sum")
    before = client.info("stats")
    client.ask("DEBUG", "SLEEP", 0.01)
    until(lambda: client.info("stats")["instantaneous_eventloop_cycles_per_sec"] != "0", "the rate has been sampled")
    after = client.info("stats")
    cycles, total_us, commands_us = (int(after[name]) - int(before[name]) for name in names)
    expect(cycles >= 1 and min(total_us, commands_us) >= 10000, "%d cycles, %d us, %d us" % (cycles, total_us, commands_us))


def serving_takes_one_cycle(server):
    """A blocked client gets its reply in the iteration that has run the push. A timer may add an iteration now and then."""
    client, blocked, cycles = Client(server), Client(server), []
    for _ in range(10):
        blocked.connection.sendall(encode("BLPOP", "list", 0))
        await_fields(client, blocked_clients=1)
        client.connection.sendall(encode("INFO", "stats") + encode("RPUSH", "list", "x"))
        before = int(re.search(rb"eventloop_cycles:(\d+)", client.read())[1])
        same((client.read(), blocked.read()), (1, [b"list", b"x"]))
        cycles.append(int(client.info("stats")["eventloop_cycles"]) - before)
    expect(min(cycles) == 1, "only the second INFO needs another cycle: %r" % cycles)


def processed_commands(server, client):
    """A command counts once when it runs, and not when it is queued or rejected."""
    for lines, count in (("MULTI|SET a 1|GET a|EXEC", 4), ("MULTI|GET a|DISCARD", 2), ("NOSUCH|GET", 0),
                         ("MULTI|EVAL redis.call('GET','a') 0|GET a|EXEC", 5), ("BLPOP none 0.001", 1)):
        before = int(client.info("stats")["total_commands_processed"]) + 1  # This INFO counts too.
        for line in lines.split("|"):
            client.ask(*line.split())
        same((lines, int(client.info("stats")["total_commands_processed"]) - before), (lines, count))


def reset(server, client):
    ask_all(client, [["SAVE"], ["CONFIG", "RESETSTAT"]])
    await_fields(client, rdb_saves=0, aof_rewrites=0, lazyfreed_objects=0, expired_subkeys=0,
                 client_query_buffer_limit_disconnections=0, client_output_buffer_limit_disconnections=0)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--redis")
    parser.add_argument("--without-memory", action="store_true", help="the server has a sanitizer's allocator")
    options = parser.parse_args()
    if options.redis:
        compare_names(options.server, need_redis(options.redis))
        return
    if not options.without_memory:
        with stopped_at_end(ServerProcess(options.server, "--threads", "1")) as server:
            freed_memory(server)
    with stopped_at_end(ServerProcess(options.server, "--threads", "1")) as server:
        serving_takes_one_cycle(server)
    cases = [listeners, clients, many_clients, average_ttl, subexpiry, expired_subkeys, lazy_freeing, disconnections, event_loops,
             processed_commands, reset]
    with stopped_at_end(ServerProcess(options.server, *"--dir DATA --threads 2 --enable-debug-command yes".split())) as server:
        for case in cases:
            print(case.__name__, flush=True)
            client = Client(server)
            client.ask("FLUSHALL")
            case(server, client)


if __name__ == "__main__":
    main()
