#!/usr/bin/python3
"""Tests what a comparison with Redis cannot show of hashes, sets and SORT: hashes_and_sets.py SERVER"""

import sys

from server_process import ServerProcess, stopped_at_end
from wire import Client, connect, encode, expect, receive_rest

MANY = 5000  # enough for many pages, and for commands to be offloaded


def check(client, command, answer):
    got = client.ask(*command.split())
    expect(got == answer, "%s answered %.200r, not %.200r" % (command, got, answer))


def texts(numbers):
    return [b"%d" % number for number in numbers]


def case_expired_fields_are_told(server, client):
    """No command touches the hash, so background maintenance must notify subscribers and caching clients."""
    listener = Client(server)
    client.ask("HSET", "h", "a", 1, "b", 2)
    client.ask("CONFIG", "SET", "notify-keyspace-events", "Ehg")
    client.ask("CLIENT", "TRACKING", "ON", "BCAST", "NOLOOP", "REDIRECT", listener.ask("CLIENT", "ID"))
    channels = [b"__redis__:invalidate", b"__keyevent@0__:hexpired", b"__keyevent@0__:del"]
    for channel in channels:
        listener.ask("SUBSCRIBE", channel)
    for field, wanted in (("a", channels[:2]), ("b", channels)):
        check(client, "HPEXPIRE h 1 FIELDS 1 " + field, [1])
        told = {listener.read()[1] for _ in wanted}
        expect(told == set(wanted), "the end of field %s was told on %r" % (field, told))
    check(client, "EXISTS h", 0)


def case_a_cursor_of_a_group_member_restarts_the_scan(_, client):
    client.ask("SADD", "s", *["m%d" % number for number in range(MANY)])
    check(client, "SSCAN s %d" % (2000 << 32 | 1 << 31), client.ask("SSCAN", "s", 0))


def case_endless_reply(server, client):
    """An endless reply stops at the output limit. Without a limit, it stops at once if it could never fit."""
    client.ask("SADD", "s", "member")
    for limit, count in (("0", 2**62), ("100kb", 10**9)):
        client.ask("CONFIG", "SET", "client-output-buffer-limit", "normal %s 0 0" % limit)
        with connect(server) as greedy:
            greedy.sendall(encode("SRANDMEMBER", "s", -count))
            expect(len(receive_rest(greedy)) < 200000, "the connection is closed")
    with open("/proc/%d/status" % server.process.pid, encoding="ascii") as status:
        peak_kb = next(int(line.split()[1]) for line in status if line.startswith("VmHWM"))
    expect(peak_kb < 512 * 1024, "the server took %d kB" % peak_kb)


def case_gets_in_a_row(_, client):
    """A key that holds a collection is among GETs that run as one batch."""
    client.ask("SET", "k", "v")
    client.ask("SADD", "s", "member")
    client.connection.sendall(b"".join(encode("GET", key) for key in "kskns"))
    replies = [client.read() for _ in range(5)]
    expect([reply and reply[:9] for reply in replies] == [b"v", "WRONGTYPE", b"v", None, "WRONGTYPE"], replies)


def case_encodings_follow_settings(_, client):
    client.ask("HSET", "h", "a", "four", "b", 2)
    client.ask("SADD", "s", 30, -1, 2)
    client.ask("RPUSH", "l", "a", "b")
    client.ask("ZADD", "z", 1, "a", 2, "b")
    for setting, limit, key, within, beyond in (
        ("hash-max-ziplist-value", 4, "h", b"listpack", b"hashtable"),
        ("set-max-intset-entries", 3, "s", b"intset", b"listpack"),
        ("set-max-listpack-entries", 3, "s", b"listpack", b"hashtable"),
        ("list-max-listpack-size", 2, "l", b"listpack", b"quicklist"),
        ("zset-max-listpack-entries", 2, "z", b"listpack", b"skiplist"),
    ):
        for value, encoding in ((limit, within), (limit - 1, beyond)):
            check(client, "CONFIG SET %s %d" % (setting, value), b"OK")
            check(client, "OBJECT ENCODING " + key, encoding)
    check(client, "CONFIG GET hash-max-*-value", [b"hash-max-listpack-value", b"3", b"hash-max-ziplist-value", b"3"])


def case_integers_ascend(_, client):
    numbers = range(-256, 256)
    client.ask("SADD", "s", *reversed(numbers))
    for command in ("SMEMBERS s", "SUNION s absent", "SORT s BY nosort"):
        check(client, command, texts(numbers))
    client.ask("SADD", "s", 256)
    expect(sorted(client.ask("SMEMBERS", "s"), key=int) == texts(range(-256, 257)), "one more, and none is lost")


def case_scan_of_a_growing_hash(_, client):
    client.ask("HSET", "h", *range(2 * MANY))
    cursor, seen = 0, []
    while cursor != b"0":
        cursor, fields = client.ask("HSCAN", "h", cursor, "NOVALUES", "MATCH", "[0-9]*", "COUNT", 200)
        seen += fields
        client.ask("HSET", "h", *(b"new %s %d" % (cursor, i) for i in range(200)))
    expect(sorted(seen, key=int) == texts(range(0, 2 * MANY, 2)), "each old field came once")


def case_large_results_are_kept(server, client):
    """Covers each way to store a result, and SORT_RO in a transaction with patterns that refer to undeclared keys."""
    client.ask("SADD", "s", *range(MANY))
    client.ask("MSET", *(word for i in range(MANY) for word in ("w%d" % i, -i)))
    for command in ("SORT s STORE up", "SORT s BY w* STORE down", "SUNIONSTORE union s absent"):
        check(client, command, MANY)
    check(client, "RENAME union renamed", b"OK")
    client.ask("MULTI")
    client.ask("SORT_RO", "s", "GET", "w*")
    check(client, "EXEC", [texts(range(0, -MANY, -1))])
    server.process.kill()
    server.wait()
    server.start()
    client = Client(server)
    check(client, "LRANGE up 0 -1", texts(range(MANY)))
    check(client, "LRANGE down 0 -1", texts(reversed(range(MANY))))
    check(client, "SINTERCARD 2 s renamed", MANY)


def case_at_the_memory_limit(_, client):
    """Commands that add data are refused. Commands that read or remove data are not."""
    client.ask("HSET", "h", "a", 1, "b", 2, "c", 3)
    client.ask("SADD", "s", 1, 2)
    client.ask("CONFIG", "SET", "maxmemory", 1)
    for command in ("HSET n a 1", "HSETEX n FIELDS 1 a 1", "HINCRBYFLOAT n a 1", "SORT s STORE n", "SDIFFSTORE n s"):
        expect(str(client.ask(*command.split())).startswith("OOM"), command + " is refused")
    check(client, "HGETDEL h FIELDS 1 a", [b"1"])
    check(client, "HEXPIRE h 1000 FIELDS 1 c", [1])
    check(client, "SUNION s s", [b"1", b"2"])
    check(client, "SORT_RO s BY w*", [b"1", b"2"])


def main():
    for case in [value for name, value in globals().items() if name.startswith("case_")]:
        print(case.__name__, flush=True)
        with stopped_at_end(ServerProcess(sys.argv[1], "--dir", "DATA", "--appendfsync", "always")) as server:
            case(server, Client(server))


if __name__ == "__main__":
    main()
