#!/usr/bin/python3
"""Tests FT.AGGREGATE and FT.CURSOR against a model, and indexes in the tools: aggregates.py --server PROGRAM [--cli
PROGRAM]
"""

import argparse
import concurrent.futures
import json
import math
import os
import random
import signal
import struct
import subprocess
import sys

from monitoring import SKIPPED
from server_process import TIMEOUT_S, ServerProcess, stopped_at_end
from wire import Client, Failure, encode, expect

try:
    import redis
    from redis.commands.search import reducers
    from redis.commands.search.aggregation import AggregateRequest, Asc, Desc
except ImportError:
    print("python3-redis is not on this machine")
    sys.exit(SKIPPED)

WORDS = ("city", "kind", "__key")
QUERIES = {
    "*": lambda row: True,
    "@id:[20 (70]": lambda row: 20 <= row["id"] < 70,
    "@Price:[0 +inf] -@city:{oslo}": lambda row: row.get("city") != "oslo" and row.get("Price", -1) >= 0,
    "@id:[3 5]": lambda row: 3 <= row["id"] <= 5,
    "@city:{nowhere}": lambda row: False,
}
FOLDS = {"sum": sum, "min": min, "max": max, "avg": lambda numbers: sum(numbers) / len(numbers)}


def same(got, wanted, what=""):
    expect(got == wanted, "%s: %r, not %r" % (what, got, wanted))


def refused(reply, text):
    expect(isinstance(reply, Failure) and text in reply, "%r says %r" % (reply, text))


def make_rows():
    """`extra` is not in the index."""
    rng = random.Random(1)
    for i in range(120):
        row = {"city": rng.choice(("lyon", "oslo", "rome")), "kind": rng.choice(("a", "b\r\n$-1", "a,c")),
               "Price": rng.randrange(-8, 48) / 4, "extra": rng.randrange(10)}
        yield {"id": i, **{name: value for name, value in row.items() if rng.random() < 0.7}}


ROWS = list(make_rows())


def read_row(flat):
    """Converts a row of a reply. Numbers are parsed, and a text that means "no number" becomes None."""
    def value_of(name, text):
        if text is None or name in WORDS:
            return text and text.decode()
        return float(text) if math.isfinite(float(text)) else None

    same(len(set(flat[::2])), len(flat) // 2, "names")
    return {name.decode(): value_of(name.decode(), text) for name, text in zip(flat[::2], flat[1::2])}


def as_resp2(reply):
    return [reply[b"total_results"], *(list(sum(row[b"extra_attributes"].items(), ())) for row in reply[b"results"])]


def add_groups(rng, request, rows):
    """Adds a step to the request and applies it to the model, like the next two functions. It also returns the names
    that break all ties.
    """
    by = rng.sample(("city", "kind", "Price", "extra"), rng.randrange(3))
    groups = {} if by else {(): []}
    for row in rows:
        groups.setdefault(tuple(map(row.get, by)), []).append(row)
    made = [dict(zip(by, key), __generated_aliascount=len(group)) for key, group in groups.items()]
    steps = [reducers.count()]
    for fold in rng.sample(sorted(FOLDS), rng.randrange(5)):
        field, alias = rng.choice(("Price", "id", "extra")), rng.choice((None, fold))
        steps.append(getattr(reducers, fold)("@" + field).alias(alias))
        for row, group in zip(made, groups.values()):
            numbers = [one[field] for one in group if field in one]
            row[alias or "__generated_alias" + fold + field.lower()] = FOLDS[fold](numbers) if numbers or fold == "sum" else None
    request.load("@extra").group_by(["@" + name for name in by], *steps)
    return made, by or ["__generated_aliascount"]


def add_load(rng, request, rows):
    names = ["id", *rng.sample(("city", "kind", "Price", "extra", "__key", "none"), rng.randrange(5))]
    if rng.random() < 0.3:
        request.load()
        return rows, ["id"]
    request.load(*("@" + name for name in names))
    rows = [dict(row, __key="s:%d" % row["id"]) for row in rows]
    return [{name: row[name] for name in names if name in row} for row in rows], ["id"]


def add_order(rng, request, rows, deciding):
    names = sorted({name for row in rows for name in row} - {"__key"})
    order = [(name, rng.choice((Asc, Desc))) for name in rng.sample(names, min(len(names), rng.randrange(3))) + deciding]
    for name, way in reversed(order):
        present = sorted((row for row in rows if row.get(name) is not None), key=lambda row: row[name], reverse=way is Desc)
        rows = present + [row for row in rows if row.get(name) is None]
    most, offset, count = rng.choice((0, 3, 500)), rng.randrange(6), rng.choice((0, 0, 2, 50))
    request.sort_by(*(way("@" + name) for name, way in order), max=most)
    if count:
        request.limit(offset, count)
    return rows[offset:offset + count] if count else rows[:most or 10]


def case_model(server, client):
    rng, index, modern = random.Random(2), redis.Redis(host="127.0.0.1", port=server.port).ft("sales"), Client(server, 3)
    for _ in range(200):
        query = rng.choice(sorted(QUERIES))
        request, sorts = AggregateRequest(query), rng.random() < 0.7
        rows, deciding = rng.choice((add_groups, add_load))(rng, request, list(filter(QUERIES[query], ROWS)))
        wanted = add_order(rng, request, rows, deciding) if sorts else rows
        words = request.build_args()
        total, *at_once = as_resp2(modern.ask("FT.AGGREGATE", "sales", *words))
        # A leading FILTER keeps the query from taking over any step.
        staged_total, *staged = client.ask("FT.AGGREGATE", "sales", query, "FILTER", 1, *words[1:])
        same((total, staged_total), (len(rows), len(rows)), words)
        answer = index.aggregate(request.cursor(count=16) if rng.random() < 0.5 else request)
        in_pieces = answer.rows
        while answer.cursor and answer.cursor.cid:
            answer = index.aggregate(answer.cursor)
            in_pieces += answer.rows
        for flat in (at_once, staged, in_pieces):
            got = list(map(read_row, flat))
            same(got if sorts else sorted(got, key=wanted.index), wanted, words)


def case_forms(server, client):
    for i in range(5):
        client.ask("HSET", "v:%d" % i, "v", struct.pack("ff", i, 0), "n", 8 + i, "odd", i % 2)
    client.ask(*"FT.CREATE near PREFIX 1 v: SCHEMA n AS m NUMERIC odd TAG no NUMERIC "
                "v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2".split())
    knn = "*=>[KNN 3 @v $at AS d]"

    def ask(query, steps):
        return client.ask("FT.AGGREGATE", "near", query, *steps.split(),
                          "PARAMS", 4, "at", struct.pack("ff", 4, 0), "least", 9, "DIALECT", 2)

    for query, steps, total, *rows in (
        ("@m:[8 8]", "VERBATIM SCORER TFIDF TIMEOUT 600000", 1, ""),
        ("*", "LIMIT 0 0", 5),
        ("*", "LIMIT 1 2 SORTBY 1 @m LOAD 1 odd", 5, "odd 1 m 9", "odd 0 m 10"),
        ("*", "LOAD 3 @__key AS k LOAD 3 m AS x SORTBY 2 @x DESC MAX 1", 5, "k v:4 x 12"),
        ("*", "LOAD 1 n SORTBY 1 @n MAX 1", 5, "n 8"),
        ("*", "LOAD 3 odd AS o GROUPBY 1 @o REDUCE SUM 1 m AS m SORTBY 1 @m", 2, "o 1 m 20", "o 0 m 30"),
        ("*", "GROUPBY 0 REDUCE MIN 1 @no AS a REDUCE MAX 1 @no AS b REDUCE AVG 1 @no AS c", 1, "a inf b -inf c nan"),
        (knn, "", 3, "d 0", "d 1", "d 4"),
        (knn, "LOAD 1 @m SORTBY 2 @d DESC MAX 2", 3, "m 10 d 4", "m 11 d 1"),
        (knn, "GROUPBY 1 @odd REDUCE COUNT 0 AS c SORTBY 1 @c", 2, "odd 1 c 1", "odd 0 c 2"),
        (knn, "GROUPBY 1 @odd REDUCE AVG 1 @d AS a FILTER @a>1", 1, "odd 0 a 2"),
        (knn, "LIMIT 0 1 SORTBY 1 @m", 3, "d 4 m 10"),
        (knn, "LIMIT 0 2 GROUPBY 0 REDUCE SUM 1 @m AS s", 1, "s 23"),
        ("@m:[8 8]", "APPLY @m/3 AS x APPLY @x*3 APPLY @x+1 AS x", 1, "m 8 x 3.66666666667 @x*3 8"),
        ("*", "FILTER @m>$least SORTBY 2 @__key DESC LIMIT 1 1", 3, "m 11 __key v:3"),
        ("*", "SORTBY 1 @m MAX 2 FILTER @m>8", 1, "m 9"),
        ("*", "SORTBY 1 @m MAX 1 APPLY -@m AS n LIMIT 1 2", 5, "m 9 n -9", "m 10 n -10"),
        ("*", "SORTBY 1 @m FILTER @m>9 LIMIT 0 2", 3, "m 10", "m 11"),
        ("*", "SORTBY 1 @m LIMIT 0 3 SORTBY 2 @m DESC LIMIT 0 2 LIMIT 1 1", 5, "m 9"),
        ("*", "SORTBY 1 @m MAX 2 LOAD 3 odd AS m", 5, "m 0", "m 1"),
        ("*", "GROUPBY 1 @odd REDUCE COUNT 0 AS c GROUPBY 0 REDUCE MAX 1 @c AS c", 1, "c 3"),
        ("*", "GROUPBY 0 REDUCE SUM 1 @odd AS s REDUCE QUANTILE 2 @no 0.5", 1, "s 2 __generated_aliasquantileno,0.5 nan"),
        ("*", "LOAD * APPLY @n%5 AS v SORTBY 1 @v MAX 1 GROUPBY 1 @__key", 1, "__key v:2"),
        ("*", "GROUPBY 0", 1, ""),
    ):
        same(ask(query, steps), [total, *(row.encode().split() for row in rows)], steps)
    lists = "FT.AGGREGATE near * SORTBY 1 @m GROUPBY 1 @odd REDUCE TOLIST 1 @m AS all APPLY @odd+@all AS no".split()
    wanted = [[b"odd", b"0", b"all", [b"8", b"10", b"12"], b"no", None], [b"odd", b"1", b"all", [b"9", b"11"], b"no", None]]
    same(client.ask(*lists), [2, *wanted])
    first, cursor = client.ask(*lists, "WITHCURSOR", "COUNT", 1)
    same([first, as_resp2(Client(server, 3).ask("FT.CURSOR", "READ", "near", cursor)[0])], [[2, row] for row in wanted])
    for steps, text in (
        ("APPLY @m* AS x", "offset 3"), ("FILTER @typo>1", "`typo` not loaded"), ("FILTER @m>$no", "No such parameter"),
        ("APPLY matched_terms() AS x", "matched_terms is not supported"), ("FILTER 1\0", "zero byte"),
        ("GROUPBY 0 REDUCE COLLECT 1 @m", "COLLECT"), ("GROUPBY 1 @m LOAD *", "LOAD after"),
        ("GROUPBY 0 REDUCE QUANTILE 2 @m 2", "from 0 to 1"), ("GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @m x", "Bad arguments"),
        ("GROUPBY 0 REDUCE FIRST_VALUE 2 @m BY", "Bad arguments"), ("FILTER 1 " * 1025, "1024 steps"),
        ("SORTBY 1 @typo", "`typo` not loaded"), ("GROUPBY 1 @odd SORTBY 1 @m", "`m` not loaded"),
        ("GROUPBY 1 @m REDUCE COUNT 0 AS m", "more than once"), ("GROUPBY 0 REDUCE SUM 0", "Bad arguments"),
        ("LOAD 2 @m AS", "no name"), ("LOAD 200 " + " ".join(map(str, range(200))), "exceeds the limit"),
        ("LIMIT -1 1", ""), ("LOAD 99 @m", ""), ("WITHCURSOR COUNT x", ""), ("REDUCE COUNT 0", "REDUCE"),
    ):
        refused(ask(knn, steps), text)
    words = "FT.AGGREGATE near * LOAD 3 n AS x GROUPBY 1 x REDUCE SUM 1 m AS s SORTBY 1 s MAX 1 LIMIT 0 1 WITHCURSOR COUNT 1".split()
    whole = [end for end in range(1, len(words) + 1) if not isinstance(client.ask(*words[:end]), Failure)]
    same(whole, [3, 8, 11, 15, 17, 20, 22, 25, 26, 28], "a command that is cut off")


def case_documents(_, client):
    client.ask(*"FT.CREATE docs ON JSON PREFIX 1 d: SCHEMA $.tags[*] AS tag TAG $.n AS n NUMERIC $.text AS text TEXT".split())
    documents = ({"tags": ["a", "b"], "n": [10, 1], "text": "fox", "more": [True, {"x": 1}, 2.5]},
                 {"tags": ["b"], "n": 9, "text": "fox fox", "more": "y" * 9000}, {"tags": [], "n": 2.5, "text": "dog"})
    for i, document in enumerate(documents):
        same(client.ask("JSON.SET", "d:%d" % i, "$", json.dumps(document)), b"OK")
    for dialect in (2, 3):
        same(client.ask(*"FT.SEARCH docs * SORTBY n WITHSORTKEYS NOCONTENT DIALECT".split(), dialect),
             [3, b"d:2", b"#2.5", b"d:1", b"#9", b"d:0", b"#10"])
    for query, steps, *rows in (
        ("*", "GROUPBY 1 @tag REDUCE SUM 1 @n AS s SORTBY 1 @tag", [b"tag", b"a", b"s", b"11"], [b"tag", b"b", b"s", b"20"],
         [b"tag", None, b"s", b"2.5"]),
        ("*", "LOAD 3 $.tags AS all GROUPBY 1 @all REDUCE COUNT 0 AS c FILTER @c>1", [b"all", b"b", b"c", b"2"]),
        ("*", "SORTBY 1 @__key GROUPBY 0 REDUCE TOLIST 1 $.more AS m", [b"m", [b"1", b'{"x":1}', b"2.5", b"y" * 9000]]),
        ("*", "SORTBY 2 @n DESC MAX 2", [b"n", b"[10,1]"], [b"n", b"9"]),
        ("*", "FILTER 1 SORTBY 2 @n DESC MAX 2", [b"n", b"[10,1]"], [b"n", b"9"]),
        ("dog", "LOAD * APPLY @n*2 AS x", [b"$", b'{"tags":[],"n":2.5,"text":"dog"}', b"n", b"2.5", b"x", b"5"]),
        ("dog", "APPLY @n*2 AS x DIALECT 3", [b"n", b"[2.5]", b"x", b"5"]),
        ("fox", "ADDSCORES SCORER DISMAX APPLY @__score*3 AS x SORTBY 2 @x DESC", [b"__score", b"2", b"x", b"6"],
         [b"__score", b"1", b"x", b"3"]),
        ("fox", "ADDSCORES SCORER DISMAX SORTBY 1 @__score MAX 1", [b"__score", b"1"]),
        ("fox", "ADDSCORES SCORER DISMAX GROUPBY 0 REDUCE SUM 1 @__score AS s", [b"s", b"3"]),
    ):
        same(client.ask("FT.AGGREGATE", "docs", query, *steps.split())[1:], rows, steps)
    for i in range(3):
        client.ask("JSON.SET", "d:%d" % i, "$.id", 2**60 + i)
    same(client.ask(*"FT.AGGREGATE docs * LOAD 3 $.id AS id APPLY @id AS copy GROUPBY 1 @copy".split())[0], 3)
    for i, (x, n) in enumerate((([100], [None, 3]), ([9], [1]), ([10], [2]))):
        client.ask("JSON.SET", "d:%d" % i, "$", json.dumps({"x": x, "n": n}))
    for steps in ("SORTBY 1 @x", "FILTER 1 SORTBY 1 @x", "SORTBY 2 @n DESC", "FILTER 1 SORTBY 2 @n DESC"):
        rows = client.ask("FT.AGGREGATE", "docs", "*", "LOAD", 3, "$.x", "AS", "x", *steps.split())[1:]
        same([row[1] for row in rows], [b"[9]", b"[10]", b"[100]"][::-1 if "DESC" in steps else 1], steps)
    client.ask("JSON.SET", "d:0", "$.n", '["70", true, 4]')
    same(client.ask(*"FT.AGGREGATE docs * GROUPBY 0 REDUCE SUM 1 @n AS s".split()), [1, [b"s", b"7"]])
    refused(client.ask(*"FT.AGGREGATE docs * GROUPBY 1 $[".split()), "offset")
    same(client.ask("FT.DROPINDEX", "docs", "DD"), b"OK")


OPEN = "FT.AGGREGATE sales * SORTBY 1 @id MAX 1000 WITHCURSOR COUNT 1".split()


def case_cursors(server, client):
    other = Client(server, 3)
    _, cursor = client.ask(*OPEN)
    read = ("FT.CURSOR", "READ", "sales", cursor)
    client.ask("RENAME", "s:1", "away")
    same(as_resp2(other.ask(*read, "COUNT", 2)[0]), [120, [b"id", b"1"], [b"id", b"2"]], "as of the first moment")
    client.ask("RENAME", "away", "s:1")
    refused(client.ask("FT.CURSOR", "READ", "near", cursor), "Cursor not found")
    refused(client.ask(*read, "MORE"), "syntax")
    for words in (["MULTI"], read, OPEN):
        client.ask(*words)
    for reply in client.ask("EXEC"):
        refused(reply, "transaction")
    client.ask("ACL", "SETUSER", "anna", "on", ">word", "~s:*", "+@all")
    other.ask("AUTH", "anna", "word")
    refused(other.ask(*read), "Cursor not found")
    refused(other.ask("FT.CURSOR", "DEL", "sales", cursor), "Cursor does not exist")
    hers = [other.ask(*OPEN)[1] for _ in range(128)]
    refused(other.ask(*OPEN), "Too many cursors")
    same(other.ask("FT.CURSOR", "DEL", "sales", hers.pop()), b"OK")
    same(len(other.ask(*OPEN)), 2, "there is room again")
    client.ask("ACL", "SETUSER", "anna", "resetkeys")
    refused(other.ask("FT.CURSOR", "READ", "sales", hers[0]), "NOPERM")
    same(client.ask(*read), [[120, [b"id", b"3"], [b"id", b"4"]], cursor])
    same(client.ask(*read, "COUNT", 116)[1], 0, "the last piece")
    refused(client.ask(*read), "Cursor not found")


def case_full_last_page(_, client):
    """Predis reads `while cursor: use(page); read()`, so the cursor 0 must not come with a full page."""
    for size in 40, 120:
        page, cursor = client.ask(*OPEN[:-1], size)
        rows = []
        while cursor:
            rows += page[1:]
            page, cursor = client.ask("FT.CURSOR", "READ", "sales", cursor)
        same((len(rows), page), (120, [0]))
    abandoned = [client.ask(*OPEN[:-1], 120)[1] for _ in range(200)]  # They do not count against the limit of 128.
    same(client.ask("FT.CURSOR", "DEL", "sales", abandoned[-1]), b"OK")


def case_readers_at_once(server, client):
    def read(_):
        own, rows = Client(server), []
        while not isinstance(reply := own.ask("FT.CURSOR", "READ", "sales", cursor), Failure):
            rows.append(int(reply[0][1][1]))
        return rows

    _, cursor = client.ask(*OPEN)
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        same(sorted(sum(pool.map(read, range(4)), [])), list(range(1, 120)), "each row once")


def case_long(_, client):
    """With too many keys or bytes for the event loop, the command restarts in a pool thread."""
    client.ask("EVAL", "for i = 1, 2200 do redis.call('HSET', 'l:' .. i, 'n', i) end", 0)
    client.ask("HSET", "l:1", "large", "x" * 1200000)
    client.ask(*"FT.CREATE long PREFIX 1 l: SCHEMA n NUMERIC".split())
    first, cursor = client.ask(*"FT.AGGREGATE long * GROUPBY 1 @n TIMEOUT 0 WITHCURSOR".split())
    rest, cursor = client.ask("FT.CURSOR", "READ", "long", cursor, "COUNT", 5000)
    same((len(first), cursor, sorted(int(row[1]) for row in first[1:] + rest[1:])), (1001, 0, list(range(1, 2201))))
    large = ("FT.AGGREGATE", "long", "@n:[1 1]", "LOAD", 1, "large")
    same(len(client.ask(*large)[1][1]), 1200000)
    client.ask("CONFIG", "SET", "search-reply-limit", "1mb")
    refused(client.ask(*large), "search-reply-limit")
    client.ask("FT.DROPINDEX", "long", "DD")


def check_tools(server, program):
    def cli(*words, status=0):
        done = subprocess.run([program, *words], capture_output=True, encoding="utf-8", timeout=TIMEOUT_S, cwd=server.folder,
                              env=dict(os.environ, LC_ALL="C.UTF-8"))
        same(done.returncode, status, done.stderr)
        return (done.stdout + done.stderr).splitlines()

    def check_interface(*interface):
        def table(line):
            return cli(*interface, "-n", "3", "--table", *line.split())

        same(table("ft.search people * sortby age return 3 age city note"), [
            "key  age  city         note", "p:1  30   東京", "p:2  41   Zoë\\x1b\\xff", "p:3  52" + 16 * " " + 45 * "x" + "...", "(3 of 3)"])
        same(table("ft.aggregate people * groupby 1 @city sortby 1 @city limit 2 1"), ["city", "(nil)", "(1 of 3)"])
        expect(table("ft.aggregate people * withcursor count 2")[0].startswith("(2 of 3, more at cursor "), "the cursor is told")
        same(table("hget p:1 age"), ["30"])
        _, line = cli(*interface, "-n", "3", "--indexes")
        expect(line.split()[:2] == ["people", "3"] and line.endswith("B  100 %  p:* (city TAG, age NUMERIC)") and " 0 B" not in line, line)
        same(json.loads(cli(*interface, "-n", "3", "--indexes", "--json")[0])["index_name"], "people")
        expect("3 indexes" in cli("dump", *interface, "-o", "all")[0], "the dump has the indexes")
        cli("dump", *interface, "-o", "some", "-n", "1")
        cli("export", *interface, "-o", "lines")

    commands = (("SELECT", 3), "FT.CREATE people PREFIX 1 p: SCHEMA city TAG age NUMERIC".split(),
                ("HSET", "p:1", "city", "東京", "age", 30), ("HSET", "p:2", "city", "Zoë".encode() + b"\x1b\xff", "age", 41),
                ("HSET", "p:3", "age", 52, "note", "x" * 100))
    client = Client(server)
    with open(os.path.join(server.folder, "log.aof"), "wb") as log:
        for words in commands:
            client.ask(*words)
            log.write(encode(*words))
    cli("import", "--aof", "log.aof", "--dir", "imported")
    same(cli("--dir", "imported", "-n", "3", "ft._list"), ["people"])
    said = cli("dump", "-s", server.socket, "--scan", "-o", "scanned", status=3)
    same(sorted(line for line in said if line.startswith("left out")), ["left out: 1 x index " + name for name in ("near", "people", "sales")])
    check_interface("-s", server.socket)
    same(server.signal(signal.SIGTERM), 0)
    check_interface("--dir", server.data)
    cli("--dir", server.data, "--table", "--json", "ping", status=2)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", required=True)
    parser.add_argument("--cli", type=os.path.abspath)
    options = parser.parse_args()
    with stopped_at_end(ServerProcess(options.server, "--dir", "DATA", "--search-timeout", "0")) as server:
        client = Client(server)
        client.ask(*"FT.CREATE sales PREFIX 1 s: SCHEMA id NUMERIC city TAG kind TAG Price NUMERIC".split())
        for row in ROWS:
            client.ask("HSET", "s:%d" % row["id"], *sum(row.items(), ()))
        cursor_cases = case_cursors, case_full_last_page, case_readers_at_once
        for case in (case_model, case_forms, case_documents, *cursor_cases, case_long):
            case(server, client)
            print("ok", case.__name__)
        if options.cli:
            check_tools(server, options.cli)


if __name__ == "__main__":
    main()
