#!/usr/bin/python3
"""Tests what differential.py cannot compare for streams: blocking and long reads, trimming with ~, and clock-based ids.

    stream_cases.py --server build/dev/bin/blitzdb-server [case...]
"""

import argparse
from concurrent.futures import ThreadPoolExecutor

from background_commands import read, run, same, send
from server_process import ServerProcess
from wire import expect

CREATE = "XGROUP CREATE k g $ MKSTREAM"


def entries(*times):
    return [[b"%d-0" % ms, [b"f", b"v"]] for ms in times]


def adding(*times):
    return ["XADD k %d f v" % ms for ms in times]


def consumer(stage, name="c", group="g", after=()):
    return stage.blocked("XREADGROUP GROUP %s %s COUNT 1 BLOCK 0 STREAMS k >" % (group, name), after=after)


def waiting(stage):
    return int(stage.own.info("clients")["blocked_clients"])


def all_readers_are_served(stage):
    stage.run(*adding(1))
    ahead, of_list = stage.blocked("XREAD BLOCK 0 STREAMS k 3"), stage.blocked("BLPOP other 0")
    readers = [stage.blocked("XREAD BLOCK 0 STREAMS " + what) for what in ("k $", "k 1", "other k $ $", "k k 9 $")]
    stage.run("MULTI", *adding(2, 3), "EXEC")
    same([reader.read() for reader in readers], [[[b"k", entries(2, 3)]]] * 4)
    stage.run(*adding(4), "XADD other 1 f v", "DEL other", "RPUSH other v")
    same((ahead.read(), of_list.read()), ([[b"k", entries(4)]], [b"other", b"v"]))


def reader_outlasts_its_stream(stage):
    reader = stage.blocked("XREAD BLOCK 0 STREAMS k $", after=["HELLO 3", *adding(5)])
    stage.run("DEL k", "SET k text", "FLUSHALL", *adding(5), "MULTI", *adding(6), "XDEL k 6", "EXEC")
    same(waiting(stage), 1)
    stage.run("XADD from 7 f v", "RENAME from k")
    same(reader.read(), {b"k": entries(7)})


def last_entry_and_several_keys(stage):
    reader = stage.blocked("XREAD BLOCK 0 STREAMS a k $ +")
    stage.run("MULTI", *adding(1, 2), "XADD a 3 f v", "EXEC")
    same(reader.read(), [[b"a", entries(3)], [b"k", entries(2)]])


def consumers_take_turns(stage):
    stage.run(CREATE, "XGROUP CREATE k h $")
    waiters = [consumer(stage, name) for name in "cba"] + [consumer(stage, group="h")]
    same(stage.run(*adding(1), "XREADGROUP GROUP g late STREAMS k >"), None)
    same(waiting(stage), 2)
    stage.run("XGROUP DELCONSUMER k g a", "MULTI", *adding(2, 3, 4), "EXEC")
    same([waiter.read() for waiter in waiters], [[[b"k", entries(ms)]] for ms in (1, 2, 3, 1)])
    same([row[1] for row in stage.run("XPENDING k g - + 9")], [b"c", b"b", b"a"])
    waiter = consumer(stage, after=["XGROUP SETID k g $"])
    stage.run("XGROUP SETID k g 3")
    same(waiter.read(), [[b"k", entries(4)]])


def summary_of_pending(stage):
    stage.run(CREATE, *adding(1, 2, 3), "XREADGROUP GROUP g b COUNT 1 STREAMS k >")
    same(stage.run("XPENDING k g"), [1, b"1-0", b"1-0", [[b"b", b"1"]]])
    stage.run("XREADGROUP GROUP g a STREAMS k >")
    same(stage.run("XPENDING k g"), [3, b"1-0", b"3-0", [[b"a", b"2"], [b"b", b"1"]]])


def consumer_ends_with_its_group(stage):
    for way in "DEL k|XGROUP DESTROY k g|FLUSHDB|FLUSHALL|SWAPDB 0 1|RENAME k a|MOVE k 1|PEXPIRE k 20|SET k v".split("|"):
        waiters = consumer(stage, after=["FLUSHALL", CREATE]), consumer(stage)
        stage.run(way)
        same([waiter.read() for waiter in waiters], [stage.run("XREADGROUP GROUP g c STREAMS k >")] * 2)


def wait_in_vain(stage):
    for line in "XREAD BLOCK %d STREAMS k a $ $", "XREADGROUP GROUP g streams BLOCK %d STREAMS k >":
        same(stage.run(CREATE, line % 1), None)
        same(stage.run("MULTI", line % 0, "EXEC"), [None])
        for how, answer in ("TIMEOUT", None), ("ERROR", "UNBLOCKED client unblocked via CLIENT UNBLOCK"):
            waiter = stage.blocked(line % 0)
            same((stage.run("CLIENT UNBLOCK %d %s" % (stage.ids[waiter], how)), waiter.read()), (1, answer))
        stage.blocked(line % 0).close()
    same(stage.run(*adding(1), "XPENDING k g")[0], 0)


def nothing_lost_nothing_twice(stage):
    def produce(client):
        return [client.ask("XADD", "k", "*", "f", "v") for _ in range(150)]

    def consume(client):
        return [send(client, "XREADGROUP GROUP g c COUNT 1 BLOCK 0 STREAMS k >").read()[0][1][0][0] for _ in range(100)]

    def follow(client):
        ids = [0]
        while len(ids) <= 300:
            ids += [entry[0] for entry in client.ask("XREAD", "BLOCK", 0, "STREAMS", "a", "k", "$", ids[-1])[0][1]]
        return ids[1:]

    stage.run(CREATE)
    with ThreadPoolExecutor(6) as pool:
        jobs = [pool.submit(job, stage.client()) for job in [follow] + [consume] * 3 + [produce] * 2]
        followed, *others = [job.result() for job in jobs]
    same([sorted(sum(part, [])) for part in (others[:3], others[3:])], [sorted(set(followed))] * 2)


def long_reads(stage):
    times = range(1, 4201)
    stage.run(CREATE, *adding(*times))
    same(stage.run("XREVRANGE k + -"), entries(*times)[::-1])
    for line in "XREAD STREAMS a k 0 0", "XREADGROUP GROUP g c STREAMS k >":
        same(stage.run(line), [[b"k", entries(*times)]])
    same(len(stage.run("XAUTOCLAIM k g d 0 - COUNT 5000 JUSTID")[1]), len(times))
    same(len(stage.run("XPENDING k g - + 5000 d")), len(times))
    same(stage.own.ask("XACK", "k", "g", *times), len(times))
    expect(5 < stage.run("MEMORY USAGE k") / len(times) < 50, "memory is counted")


def reports_count_their_key(stage):
    """A report is a hit if its stream exists, even if the group does not."""
    stage.run(CREATE)
    for line in ("XINFO GROUPS %s", "XINFO STREAM %s", "XINFO CONSUMERS %s g", "XINFO CONSUMERS %s none",
                 "XPENDING %s none", "XPENDING %s none - + 1"):
        stage.run("CONFIG RESETSTAT")
        stage.run(line % "k")
        stage.run(line % "absent")
        stats = stage.own.info("stats")
        same((line, stats["keyspace_hits"], stats["keyspace_misses"]), (line, "1", "1"))


def idle_times_pass_their_filter(stage):
    """XPENDING reports no less idle time than it has filtered by, even if a millisecond ends during the call."""
    stage.run(CREATE, *adding(1), "XREADGROUP GROUP g c STREAMS k >")
    for _ in range(100):
        lines = ["XCLAIM k g c 0 1 JUSTID"] + ["XPENDING k g IDLE 1 - + 1"] * 600
        replies = read(send(stage.own, *lines), len(lines))[1:]
        same([reply for reply in replies if reply and reply[0][2] < 1], [])


def restore_keeps_the_counters(stage):
    """XSETID can lower the count of added entries below what a group has read."""
    stage.run(*adding(1, 2, 3), "XGROUP CREATE k g $ ENTRIESREAD 3", "XTRIM k MAXLEN 1", "XSETID k 3 ENTRIESADDED 1")
    same(stage.own.ask("RESTORE", "copy", 0, stage.run("DUMP k")), b"OK")
    for command in ("XINFO GROUPS %s", "XINFO STREAM %s"):
        same(stage.run(command % "copy"), stage.run(command % "k"))


def trimming_about(stage):
    stage.run(*adding(*range(1, 501)))
    lines = "MAXLEN ~ 401", "MAXLEN ~ 350", "MINID ~ 400 LIMIT 99", "MINID ~ 400 LIMIT 150"
    same(read(send(stage.own, *("XTRIM k " + line for line in lines)), 4), [0, 100, 0, 100])
    same(stage.run("CONFIG SET stream-node-max-entries 2", "XTRIM k MAXLEN ~ 1"), 200)
    same(stage.run("XADD k MAXLEN ~ 10 * f v", "CONFIG SET stream-node-max-entries 100", "XLEN k"), 11)


def trimming_about_by_bytes(stage):
    """Each expected number is the reply of Redis 8.8."""

    def lengths(size, count, *trim):
        stage.run("DEL k")
        stage.run(*["XADD k %s * f %s" % (" ".join(trim), "v" * size)] * count)
        return stage.run("XLEN k")

    same([lengths(size, 35, "MAXLEN ~ 10") for size in (50000, 1500, 1000, 500, 10)], [10, 11, 11, 14, 35])
    same((lengths(1000, 30), stage.run("XTRIM k MAXLEN ~ 0 LIMIT 7"), stage.run("XTRIM k MINID ~ 0")), (30, 4, 0))
    same(stage.run("CONFIG SET stream-node-max-bytes 0", "XTRIM k MAXLEN ~ 1"), 0)
    stage.run("CONFIG SET stream-node-max-bytes 20000 stream-node-max-entries 0")
    same((lengths(1000, 50, "MAXLEN ~ 10"), lengths(1, 500, "MAXLEN ~ 10")), (12, 500))
    stage.run("CONFIG SET stream-node-max-bytes 4096 stream-node-max-entries 100")


def in_scripts(stage):
    call = lambda line: stage.own.ask("EVAL", "return redis.call(unpack(ARGV))", 0, *line.split())
    waiters = consumer(stage, after=[CREATE]), stage.blocked("XREAD BLOCK 0 STREAMS k $")
    same(call("XREADGROUP GROUP g d BLOCK 0 STREAMS k >"), None)
    same(call("XADD k MAXLEN ~ 9 1 f v"), b"1-0")
    same([call("XREAD STREAMS a k 0 0")] + [waiter.read() for waiter in waiters], [[[b"k", entries(1)]]] * 3)
    same((call("XCLAIM k g d 0 1"), call("XSETID k 5")), (entries(1), b"OK"))
    same(call("XINFO STREAM k FULL"), stage.run("XINFO STREAM k FULL"))


CASES = [
    all_readers_are_served,
    reader_outlasts_its_stream,
    last_entry_and_several_keys,
    consumers_take_turns,
    summary_of_pending,
    reports_count_their_key,
    idle_times_pass_their_filter,
    consumer_ends_with_its_group,
    wait_in_vain,
    nothing_lost_nothing_twice,
    long_reads,
    restore_keeps_the_counters, trimming_about,
    trimming_about_by_bytes,
]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--scripts", type=int, default=1, help="0: the server was built without them")
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    run(ServerProcess(options.server, "--threads", "3"), CASES + [in_scripts] * options.scripts, options.cases)


if __name__ == "__main__":
    main()
