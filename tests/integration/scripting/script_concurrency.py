#!/usr/bin/python3
"""Tests scripts that run concurrently with other clients. A script stays atomic when it is retried, offloaded or
endless.

    script_concurrency.py --server build/dev/bin/blitzdb-server --gate build/dev/lib/libsync_gate.so [case...]

A held script loops until a client subscribes to a channel. That ends the script without touching any of its keys.
"""

import argparse
import random
import signal
from concurrent.futures import ThreadPoolExecutor

from attack_tools import wait_until
from durability_cases import GatedServer, is_silent
from background_commands import read, run, same, send
from group_process import ask_all
from server_process import TIMEOUT_S, ServerProcess
from wire import client_of, encode, expect

PRELUDE = """local c = redis.call
local function hold(key)
  while c('pubsub', 'numsub', 'go')[2] == 0 do if key then c('exists', key) end end
end
local function dawdle() for i = 1, 3e6 do end end
"""


def script(text, *keys):
    return ("EVAL", PRELUDE + text, len(keys), *keys)


def start(client, *commands):
    client.connection.sendall(b"".join(encode(*command) for command in commands))
    return client


def transaction(client, *commands):
    return read(start(client, ["MULTI"], *commands, ["EXEC"]), len(commands) + 2)[-1]


def code(answer):
    return str(answer).split()[0]


def await_offloaded(stage, answer="UNKILLABLE"):
    """Waits until the script is offloaded. FUNCTION KILL does not kill a script, but its error says whether the script
    has written.
    """
    wait_until(lambda: code(stage.run("FUNCTION KILL")) == answer, "the script is offloaded")


def held(stage, text, after=()):
    client = start(stage.client(*after), script(text))
    await_offloaded(stage)
    return client


def release(stage):
    stage.client("SUBSCRIBE go")


def messages(stage, listener):
    stage.run("PUBLISH news end")
    return list(iter(lambda: listener.read()[-1], b"end"))


def refusals(stage):
    for call, error in (
        ("'nothing'", "Unknown Redis command called from script"),
        ("'object', 'nothing'", "Unknown Redis command called from script"),
        ("'get'", "Wrong number of args calling Redis command from script"),
        ("'multi'", "This Redis command is not allowed from script"),
        ("'del', 'k'", "Write commands are not allowed from read-only scripts."),
        ("'publish', 'a', 'b'", "Write commands are not allowed from read-only scripts."),
    ):
        same(stage.own.ask("EVAL_RO", "return redis.pcall(%s)" % call, 0), "ERR " + error)
    info = stage.own.info("commandstats", "errorstats")
    same((info["errorstat_ERR"], info["cmdstat_del"].split(",")[3]), ("count=6", "rejected_calls=1"))


def error_statistics(stage):
    """Each error counts once, whether the script catches it or passes it on. The numbers are those of Redis 8.8."""
    stage.run("SET k v")
    for text, codes, failed in (
        ("fail()", {"WRONGTYPE": 1}, 0),
        ("fail() dawdle() redis.pcall('nothing')", {"WRONGTYPE": 1, "ERR": 1}, 0),
        ("fail() fail() c('lpop', 'k')", {"WRONGTYPE": 3}, 1),
        ("fail() return {err = 'OWN error'}", {"WRONGTYPE": 1, "OWN": 1}, 1),
        ("local e = fail() c('publish', 'a', 'b') return e", {"WRONGTYPE": 1}, 1),
        ("return {fail(), fail()}", {"WRONGTYPE": 2}, 0),  # Redis also counts two failed calls of EVAL here.
    ):
        call = script("local function fail() return redis.pcall('lpop', 'k') end " + text)
        for commands in ([call], [["MULTI"], call, ["EXEC"]]):
            for command in (["CONFIG", "RESETSTAT"], *commands):
                stage.own.ask(*command)
            same(stage.own.info("errorstats"), {"errorstat_" + code: "count=%d" % codes[code] for code in codes})
            same(int(stage.own.info("stats")["total_error_replies"]), sum(codes.values()))
            same(stage.own.info("commandstats")["cmdstat_eval"].split(",")[-1], "failed_calls=%d" % failed)


def own_session(stage):
    ask = stage.own.ask
    same(ask(*script("c('select', 1) c('set', 'k', 1) c('move', 'k', 2) return c('blpop', 'l', 0)")), None)
    stage.run("SET k 0")
    same(sorted(stage.own.info("keyspace")), ["db0", "db2"])
    same(ask(*script("c('set', 't', 1, 'px', 1) dawdle() return c('get', 't')")), b"1")
    ask("SET", "large", random.Random(1).randbytes(300000))
    same(ask(*script("return c('dump', 'large')")), ask("DUMP", "large"))
    same(ask(*script("c('flushdb') c('incr', 'n') dawdle() return c('keys', '*')")), [b"n"])


def memory_limit(stage):
    write = "return redis.call('incr', 'n')"
    stage.run("SET k 1", "CONFIG SET maxmemory 1")
    texts = write, "#!lua\nreturn 0", "return 0", "redis.call('del', 'x') " + write, "#!lua flags=allow-oom\n" + write
    same([code(stage.own.ask("EVAL", text, 0)) for text in texts], ["OOM", "OOM", "0", "1", "2"])
    stage.run("CONFIG SET maxmemory 0")


def bounded(stage):
    stage.run("CONFIG SET script-memory-limit 1mb")
    for call in "'rpush', 'l'", "'publish', 'news'":
        same(code(stage.own.ask(*script("local v = ('v'):rep(999) while true do pcall(c, %s, v) end" % call))), "OOM")
    look_up = "dawdle() for i = 1, 12000 do c('exists', i) end return 0"  # Only undeclared keys count.
    same([code(stage.own.ask(*script(look_up, *keys))) for keys in ((), range(1, 12001))], ["OOM", "0"])
    same(stage.run("CONFIG SET script-memory-limit 256mb", "DBSIZE"), 0)


def effects_once(stage):
    stage.run("CONFIG SET notify-keyspace-events KAn slowlog-log-slower-than 0", "SLOWLOG RESET")
    listener = stage.client("SUBSCRIBE news", "SUBSCRIBE __keyspace@0__:n")
    monitor = stage.client("MONITOR")
    same(stage.own.ask(*script("c('get', 'n') c('incr', 'n') local n = c('publish', 'news', 1) dawdle() return n")), 1)
    same(messages(stage, listener), [b"new", b"incrby", b"1"])
    shown = [(b"[0 lua]" in line, line.split(b'"')[1]) for line in read(monitor, 5)]
    same(shown, [(False, b"EVAL"), (True, b"get"), (True, b"incr"), (True, b"publish"), (False, b"PUBLISH")])
    same([entry[3] for entry in stage.run("SLOWLOG GET 100")].count([b"incr", b"n"]), 1)
    info = stage.own.info("commandstats", "stats")
    same([info[name].split(",")[0] for name in ("cmdstat_eval", "cmdstat_incr", "keyspace_misses")],
         ["calls=1", "calls=1", "1"])
    stage.own.ask("CONFIG", "SET", "notify-keyspace-events", "", "slowlog-log-slower-than", 10000)


def unseen_until_its_end(stage):
    """A client that blocks or starts tracking while the script runs is still notified."""
    listener = stage.client("SUBSCRIBE news", "SUBSCRIBE __redis__:invalidate")
    runner = held(stage, "c('rpush', 'l', 'v') c('incr', 'n') c('publish', 'news', 'done') hold() return 1")
    waiter = stage.blocked("BLPOP l 0")
    same(stage.client("CLIENT TRACKING on REDIRECT %d" % stage.ids[listener]).ask("GET", "n"), None)
    same(messages(stage, listener), [])
    release(stage)
    same((runner.read(), waiter.read()), (1, [b"l", b"v"]))
    heard = messages(stage, listener)
    expect(heard.count(b"done") == 1 and (None in heard or [b"n"] in heard), heard)


def tracked_and_served(stage):
    listener = stage.client("SUBSCRIBE news", "SUBSCRIBE __redis__:invalidate")
    reader = stage.client("CLIENT TRACKING on REDIRECT %d" % stage.ids[listener])
    for first in "", "dawdle() ":
        reader.ask(*script(first + "c('llen', 'l')"))
        waiter = stage.blocked("BLPOP l 0")
        stage.own.ask(*script(first + "c('rpush', 'l', 'v')"))
        same((waiter.read(), messages(stage, listener)), ([b"l", b"v"], [[b"l"]]))
    writer = stage.client("CLIENT TRACKING on NOLOOP REDIRECT %d" % stage.ids[listener])
    for first in "", "dawdle() ":
        writer.ask(*script(first + "c('set', 'k', 'own') c('get', 'k')"))
        same(messages(stage, listener), [])
        stage.own.ask("SET", "k", "other")
        same(messages(stage, listener), [[b"k"]])


def served_in_order_of_writes(stage):
    """An offloaded script also wakes clients key by key. Keys that are too many to note still wake their clients."""
    for first in "", "dawdle() ":
        waiters = [stage.blocked("BLMOVE %s done LEFT RIGHT 0" % key) for key in "abc"]
        stage.own.ask(*script(first + """c('rpush', 'b', 'b') c('rpush', 'a', 'a')
            for i = 1, 2000 do c('incr', 'n') end c('rpush', 'c', 'c')"""))
        same([waiter.read() for waiter in waiters], [b"a", b"b", b"c"])
        same(stage.run("LPOP done 3"), [b"b", b"a", b"c"])


def in_transactions(stage):
    for other in ["PING"], ["UNWATCH"]:  # The second command cannot be repeated.
        for first in "", "dawdle() ":
            waiter = stage.blocked("BLPOP l 0")
            client = stage.client("FLUSHALL", "WATCH n")
            push = script(first + "c('select', 0) return c('rpush', 'l', c('incr', 'n'))")
            same(transaction(client, other, ["INCR", "n"], ["SELECT", 1], push, ["INCR", "n"])[1:], [1, b"OK", 1, 1])
            same((waiter.read(), client.ask("GET", "n")), ([b"l", b"2"], b"1"))


def watched_to_the_end(stage):
    client = start(stage.client("WATCH w", "MULTI"), script("c('incr', 'n') hold()"), ["EXEC"])
    await_offloaded(stage)
    stage.run("SET w 1")
    release(stage)
    same((read(client, 2), stage.run("GET n")), ([b"QUEUED", None], None))


def killed(stage):
    """Runs more scripts than there are threads for long commands."""
    stage.fill()
    runners = [start(stage.client(), script("while true do pcall(c, 'llen', 'long') end")) for _ in range(5)]
    runners.append(start(stage.client("MULTI", "INCR n"), script("while true do end"), ["EXEC"]))
    same(runners[-1].read(), b"QUEUED")
    await_offloaded(stage, "BUSY")
    same(len(stage.run("LRANGE long 0 -1")), 5000)
    wait_until(lambda: stage.run("SCRIPT KILL") and not any(map(is_silent, runners)), "all are killed")
    expect(all("Script killed by user" in runner.read() for runner in runners), "they are told so")
    same((code(stage.run("SCRIPT KILL")), stage.run("GET n")), ("NOTBUSY", None))


def claims(stage):
    runner = held(stage, "c('append', 'k', 's') hold('k') return c('get', 'k')")
    stage.run("CONFIG SET lua-time-limit 1")
    wait_until(lambda: code(stage.run("SET k a")) == "BUSY", "the key is claimed")
    same(code(stage.own.ask(*script("c('incr', 'n') c('del', 'k')"))), "BUSY")
    same(code(transaction(stage.own, ["DEL", "k"])), "EXECABORT")
    same((stage.run("INCR n"), stage.run("GET k")), (1, b"a"))
    stage.run("CONFIG SET lua-time-limit 0")
    writers = start(stage.client(), script("return c('append', 'k', 'w')")), stage.blocked("APPEND k w")
    release(stage)
    same((runner.read(), sorted(writer.read() for writer in writers)), (b"as", [3, 4]))


def many_declared_keys(stage):
    """The last of thousands of declared keys are tracked only once the script uses them."""
    text = "c('append', 'used', 's') hold('used') return c('mget', 'used', 'later')"
    runner = start(stage.client(), script(text, *range(3000), "used", "later"))
    await_offloaded(stage)
    stage.run("CONFIG SET lua-time-limit 1")
    wait_until(lambda: code(stage.run("SET used a")) == "BUSY", "the key is claimed")
    same(stage.run("SET later b"), b"OK")
    stage.run("CONFIG SET lua-time-limit 0")
    release(stage)
    same(runner.read(), [b"as", b"b"])


def cannot_pause(stage):
    stage.run("CONFIG SET lua-time-limit 1")
    answers = transaction(stage.own, ["UNWATCH"], script("while true do end"), ["INCR", "n"])
    same(("lua-time-limit" in answers[1], answers[2]), (True, 1))
    stage.run("CONFIG SET lua-time-limit 0")


def paused(stage):
    runner = held(stage, "c('incr', 'n') hold() return 1")
    stage.run("CLIENT PAUSE 1000000 WRITE")
    release(stage)
    late = stage.blocked("EVAL return(2) 0")
    same(stage.own.ask("EVAL_RO", *script("dawdle() return c('get', 'n')")[1:]), None)
    stage.run("CLIENT UNPAUSE")
    same((runner.read(), late.read()), (1, 2))


def gone_meanwhile(stage):
    runner = held(stage, "c('incr', 'n') hold('n')", after=["CLIENT TRACKING on"])
    stage.run("CLIENT KILL ID %d" % stage.ids[runner])
    same(runner.reader.read(), b"")
    release(stage)
    wait_until(lambda: stage.run("GET n") == b"1", "it has come to its end")


# Transfers one unit between two undeclared keys. The sum of the keys is always 0.
TRANSFER = """c('decr', 'a%d') %s c('incr', 'a%d') local sum = 0
for i = 0, 5 do sum = sum + (c('get', 'a' .. i) or 0) end
local n = c('rpush', 'order', sum) c('publish', 'news', n) return n"""


def transfers(client, seed, count):
    rng = random.Random(seed)
    pauses = ["dawdle()" if i == count // 2 else "" for i in range(count)]
    return start(client, *(script(TRANSFER % (rng.randrange(6), pause, rng.randrange(6))) for pause in pauses))


def crossing(stage):
    """The scripts are serialized in one order, which matches the order of each client and of the published messages."""
    listener = stage.client("SUBSCRIBE news")
    clients = [stage.client() for _ in range(6)]
    with ThreadPoolExecutor(6) as pool:
        places = list(pool.map(lambda seed: read(transfers(clients[seed], seed, 400), 400), range(6)))
    same(places, [sorted(own) for own in places])
    same(sorted(sum(places, [])), list(range(1, 2401)))
    same(list(map(int, messages(stage, listener))), list(range(1, 2401)))
    same(set(stage.run("LRANGE order 0 -1")), {b"0"})


def hot_key(stage):
    """Long scripts finish, and each increment of the counter sees all increments that were acknowledged before it."""
    stage.run("SET n 0")
    slow = "local n = c('get', 'n') + 1 %s dawdle() c('set', 'n', n) return n"
    runners = [start(stage.client(), script(slow % more)) for more in ("", "", "c('dbsize')")]
    clients, seen = (stage.client(), stage.client()), []
    while any(map(is_silent, runners)):
        seen += [clients[0].ask("INCR", "n"), clients[1].ask(*script("return c('incr', 'n')"))]
    same(seen, sorted(seen))
    same(sorted(seen + [runner.read() for runner in runners]), list(range(1, len(seen) + 4)))


def answered_after_sync(stage):
    client = stage.client("CLIENT DURABILITY always", "SET synced 1")
    for count, first in enumerate(("", "dawdle() "), 1):
        stage.server.shut()
        start(client, script(first + "return c('incr', 'n')"))
        stage.server.await_sync()
        stage.run("PING")
        expect(is_silent(client), "no answer before the sync")
        stage.server.open()
        same(client.read(), count)


def crash(stage):
    held(stage, "c('incr', 'never') hold()")
    clients = [transfers(stage.client(), seed, 200) for seed in range(3)]
    answered = read(clients[0], 101)[-1]
    stage.server.signal(signal.SIGKILL)
    stage.server.start()
    stage.own = client_of(stage.server)
    same((sum(int(n or 0) for n in stage.run("MGET a0 a1 a2 a3 a4 a5")), stage.run("GET never")), (0, None))
    expect(stage.run("LLEN order") >= answered, "what was answered is there")


def shutdown(stage):
    runner = held(stage, "c('incr', 'n') while true do end")
    same(stage.run("SET other 1", "SAVE"), b"OK")
    send(stage.own, "SHUTDOWN")
    same(code(runner.read()), "ERR")
    stage.start_again()
    same(stage.run("KEYS *"), [b"other"])


def shutdown_after_flush(stage):
    stage.run("CONFIG SET lua-time-limit 1")
    held(stage, "c('flushall') while true do end")
    same(code(stage.run("GET k")), "BUSY")
    send(stage.own, "SHUTDOWN NOSAVE")
    stage.start_again()


def prefetches_after_flush(stage):
    """Prefetching takes locks, so it must not wait for a script that keeps all of them."""
    stage.run("CONFIG SET lua-time-limit 1")
    clients = [stage.client("PING") for _ in range(8)]
    held(stage, "c('flushall') while true do end")
    for commands in [["HGET", "h", i] for i in range(8)], [["STRLEN", i] for i in range(8)]:
        same([code(reply) for reply in read(start(stage.own, *commands), 8)], ["BUSY"] * 8)
    with stage.one_iteration():
        for client in clients:
            send(client, "GET k")
    same([code(client.read()) for client in clients], ["BUSY"] * 8)
    send(stage.own, "SHUTDOWN NOSAVE")
    stage.start_again()


def snapshot_at_shutdown_after_flush(stage):
    """The script keeps all locks, so it has to be aborted before the last snapshot can begin."""
    stage.run("CONFIG SET lua-time-limit 1", "SET kept 1")
    held(stage, "c('select', 3) c('flushdb') while true do end")
    same(code(stage.run("GET k")), "BUSY")
    send(stage.own, "SHUTDOWN SAVE")
    stage.start_again()
    same(stage.run("GET kept"), b"1")


def publishes_what_is_current(stage):
    stage.run("SET k old")
    listener = stage.client("SUBSCRIBE news")
    client = start(stage.client(), script("local value = c('get', 'k') hold() c('publish', 'news', value)"))
    await_offloaded(stage, "BUSY")
    transaction(stage.own, ["SET", "k", "new"], ["PUBLISH", "news", "new"])
    release(stage)
    client.read()
    same(messages(stage, listener), [b"new", b"new"])


def let_fields_expire(stage, period_ms):
    """Fills the hash h, so that a field expires in every period for longer than a client waits."""
    end_ms = int(stage.run("TIME")[0]) * 1000 + 2 * TIMEOUT_S * 1000
    deadlines = range(end_ms, end_ms - 2 * TIMEOUT_S * 1000, -period_ms)
    for at in range(0, len(deadlines), 1000):
        ask_all(stage.own, [("HSETEX", "h", "PXAT", each, "FIELDS", 1, each, 1) for each in deadlines[at : at + 1000]])


def ends_while_fields_expire(stage):
    let_fields_expire(stage, 5)
    same(stage.own.ask(*script("c('hget', 'h', 'x') for i = 1, 3 do dawdle() end return c('incr', 'n')")), 1)
    same(stage.run("EXISTS h"), 1)


def fails_instead_of_starving(stage):
    """An endless script on a hash with expiring fields gets an error, even with busy-reply-threshold 0."""
    let_fields_expire(stage, 500)
    reply = stage.own.ask(*script("c('incr', 'n') while true do c('hget', 'h', 'x') end"))
    expect("set 'busy-reply-threshold'" in str(reply), "the error names the fix: %s" % reply)
    same(stage.run("EXISTS n"), 0)
    same(stage.own.ask(*script("return c('incr', 'n')")), 1)


def one_clock(stage):
    """All commands of a script measure time from the same moment, even if it names its first key late."""
    text = """dawdle()
    c('hsetex', 'h', 'px', 600000, 'fields', 1, 'f', 1) c('pexpire', 'h', 600000)
    c('xadd', 's', '1-1', 'f', 1) c('xgroup', 'create', 's', 'g', 0) c('xclaim', 's', 'g', 'c', 0, '1-1', 'force', 'idle', 7)
    dawdle()
    return {c('pttl', 'h'), c('hpttl', 'h', 'fields', 1, 'f')[1], c('xpending', 's', 'g', '-', '+', 1)[1][3]}"""
    for keys in ((), ("h", "s")):
        same(stage.own.ask(*script(text, *keys)), [600000, 600000, 7])
        stage.run("DEL h s")


EVERYWHERE = [effects_once, unseen_until_its_end, tracked_and_served, in_transactions, watched_to_the_end, killed,
              claims, paused, gone_meanwhile, crossing, hot_key, crash, publishes_what_is_current, served_in_order_of_writes,
              many_declared_keys]
IN_ONE_THREAD = [refusals, error_statistics, own_session, memory_limit, bounded, cannot_pause, answered_after_sync, shutdown,
                 shutdown_after_flush, prefetches_after_flush, snapshot_at_shutdown_after_flush, ends_while_fields_expire,
                 one_clock]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--gate", required=True)
    parser.add_argument("--starvation", action="store_true", help="run only the case that takes half a minute")
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    patient = "--lua-time-limit", "0"
    if options.starvation:
        run(ServerProcess(options.server, *patient), [fails_instead_of_starving], [])
        return
    run(GatedServer(options.server, options.gate, "no", *patient), EVERYWHERE + IN_ONE_THREAD, options.cases)
    run(ServerProcess(options.server, "--threads", "3", "--dir", "DATA", *patient), EVERYWHERE, options.cases)


if __name__ == "__main__":
    main()
