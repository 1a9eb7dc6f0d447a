#!/usr/bin/env python3
"""Tests SCAN and KEYS with ordered keys: ordered_scan.py --server PROGRAM"""
import argparse

from attack_tools import wait_until
from server_process import ServerProcess, stopped_at_end
from wire import Failure, client_of, encode, expect

USERS = [b"user:%04d" % number for number in range(600)]
LONG = [b"long:" + b"x" * 2000 + b"%d" % number for number in range(15)]
ODD = [b"", b"user", b"user;", b"u*1", b"u\\", b"u\\1", b"u\xff\xff", b"u\0"]
FIRST_PAGE = ("SCAN", 0, "MATCH", "user:*")


def fill(client, database):
    client.ask("SELECT", database)
    client.ask("MSET", *(word for key in USERS + LONG + ODD for word in (key, 1)))
    client.ask("HSET", "users", "f", 1)


def walk(client, pattern, *options, cursor=0):
    keys = []
    for _ in range(1000):
        cursor, found = client.ask("SCAN", int(float(cursor)), "MATCH", pattern, *options)
        keys += found
        if cursor == b"0":
            return keys
    raise SystemExit("a walk does not end")


def is_ordered(client):
    return client.ask(*FIRST_PAGE)[1] == USERS[:10]


def repeat(client, times, *words):
    for _ in range(times // 500):
        client.connection.sendall(encode(*words) * 500)
        for _ in range(500):
            client.read()


def finds_what_the_tables_find(client, plain):
    for pattern in ("user:*", "user", "u*", "us?r:00[12]*", "u[s]e*", "u\\*?", "u\\", "u\\\\*", b"u\xff*", "u\0", "no*"):
        keys = sorted(plain.ask("KEYS", pattern))
        expect(client.ask("KEYS", pattern) == keys, f"KEYS {pattern!r}")
        for count in (7, 256, 300, 2**63 - 1):
            expect(walk(client, pattern, "COUNT", count) == keys, f"SCAN {pattern!r} by {count}")
    expect(walk(client, "u*", "TYPE", "hash") == [b"users"], "TYPE")
    expect(client.ask("KEYS", LONG[2]) == [LONG[2]], "a long pattern")
    expect(set(walk(client, "long:*")) == set(LONG), "keys that are too long to be remembered")


def cursors_last(client, other):
    cursor = client.ask(*FIRST_PAGE)[0]
    client.ask("DEL", USERS[9])
    for _ in range(8):
        walk(client, "user:*", "COUNT", 1)
    for _ in range(2):
        expect(walk(other, "user:*", cursor=cursor) == USERS[10:], "on another connection, behind fast walks")
    client.ask("SET", USERS[9], 1)
    expect(set(walk(other, "u*", cursor=cursor)) > set(USERS), "with another prefix")
    repeat(client, 4500, *FIRST_PAGE, "COUNT", 1)
    expect(set(walk(other, "user:*", cursor=cursor)) == set(USERS), "forgotten")


def expired_keys_count_as_work(client):
    """An unfinished import keeps expired keys in memory, which makes this test independent of time."""
    client.ask("MSET", *(word for number in range(30) for word in (b"gone:%02d" % number, 1)), "gone:99", 1)
    client.ask("IMPORT", "BEGIN", 1, 0)
    for number in range(30):
        client.ask("PEXPIRE", b"gone:%02d" % number, 1)
    wait_until(lambda: client.ask("KEYS", "gone:*") == [b"gone:99"], "the keys expire")
    cursor, keys = client.ask("SCAN", 0, "MATCH", "gone:*")
    expect(cursor != b"0" and keys == [], "a call ends after COUNT keys")
    expect(walk(client, "gone:*") == [b"gone:99"], "the walk goes on")
    client.ask("IMPORT", "ABORT")


def follows_the_setting(client, plain):
    for wrong in ("16", "-1", "0,", ",", "0 1", "all", "9" * 30):
        expect(isinstance(client.ask("CONFIG", "SET", "ordered-databases", wrong), Failure), f"{wrong} is refused")
    client.ask("SWAPDB", 0, 1)
    wait_until(lambda: is_ordered(client), "the order stays with the number")
    before = [each.ask(*FIRST_PAGE) for each in (client, plain)]
    for words in (("MULTI",), ("KEYS", "user:*"), ("CONFIG", "SET", "ordered-databases", "15,1")):
        client.ask(*words)
    expect(client.ask("EXEC") == [USERS, b"OK"], "while all shards are locked")
    expect(client.ask("CONFIG", "GET", "ordered-databases")[1] == b"1,15", "CONFIG GET")
    wait_until(lambda: is_ordered(plain) and not is_ordered(client), "CONFIG SET takes effect")
    for each, (cursor, keys) in zip((client, plain), before):
        expect(set(keys + walk(each, "user:*", cursor=cursor)) == set(USERS), "a walk across the change")
    expect(client.ask("CONFIG", "SET", "ordered-databases", "") == b"OK", "none")


def main(program):
    with stopped_at_end(ServerProcess(program, "--ordered-databases", "0")) as server:
        client, other, plain = (client_of(server) for _ in range(3))
        fill(client, 0)
        fill(plain, 1)
        wait_until(lambda: is_ordered(client), "the keys are sorted")
        finds_what_the_tables_find(client, plain)
        cursors_last(client, other)
        expired_keys_count_as_work(client)
        follows_the_setting(client, plain)


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    main(parser.parse_args().server)
