#!/usr/bin/python3
"""Tests the commands for indexes: search.py --server PROGRAM [--scripts 0|1] [--group 0|1]"""

import argparse
import shlex
import signal
import socket
import struct

import redis
from group_process import Group, ask_all, until
from redis.commands.search.field import GeoField, NumericField, TagField, TextField, VectorField
from redis.commands.search.query import GeoFilter, NumericFilter, Query
from server_process import ServerProcess, stopped_at_end
from wire import Client, Failure, expect

try:
    from redis.commands.search.index_definition import IndexDefinition, IndexType
except ImportError:  # before redis-py 6
    from redis.commands.search.indexDefinition import IndexDefinition, IndexType


def vector(*numbers):
    return struct.pack("%df" % len(numbers), *numbers)


CREATE = """FT.CREATE i ON HASH PREFIX 1 p: SCORE 1.0 SCHEMA t TEXT WEIGHT 1.0 NOSTEM u TEXT k TAG
    k AS exact TAG SEPARATOR ; CASESENSITIVE weight AS n NUMERIC SORTABLE g GEO
    v VECTOR HNSW 8 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 M 16"""
HASHES = {
    "p:1": ("t", "The red fox", "u", "quick", "k", "Wild, New York", "weight", "1.50", "g", "13.4,52.5", "v", vector(0, 0)),
    "p:2": ("t", "fox, red-haired", "k", "a@b.c,wild", "weight", -2, "g", "13.5,52.5", "v", vector(1, 0)),
    "p:3": ("t", "blue bird 3.5", "u", "red", "k", "tame", "weight", 2**53 + 1, "v", vector(3, 4)),
    "p:4": ("u", "Größe of a bird"),
    "other": ("t", "red fox"),
}
PARAMS = ("PARAMS", 8, "v", vector(3, 0), "two", 2, "tag", "a@b.c", "word", "bird")
# A query, and the keys that it finds: in both dialects, or in the first and the second. None: it is refused.
QUERIES = [
    ("*", "1234"), ("", ""), ("RED", "123"), ("red fox", "12"), ("red, fox!", "12"), ("quick|blue", "13"), ("Größe", "4"),
    ('"red fox"', "1"), ('"of a bird"', "4"), (r"red\-haired", "2"), ("red-haired", "13"), ("3.5", "3"), ("bi*", "34"),
    ("the", ""), ("the fox", "12"), ("fox -the", "12"), ("the*", "1"), ("-red", "4"), ("--red", "123"), ("-*", ""),
    ("@u:red", "3"), ("@t|u:bird", "34"), ("@t:(red|blue) -@u:qu*", "23"), ("(@t:'fox re*')", "12"), ("@t:-red", "34"),
    ("@t:blue red", "", "3"), ("-red bird", "124", "4"), ('red fox | "blue" bird', "3", "123"),
    ("red fox | blue bird", "123"), ("@u:quick|blue", "1", "13"), ("@k:{tame} | @k:{wild} @n:[-2 -2]", "2", "23"),
    ("@k:{WILD}", "12"), ("@k:{ new york | tame }", "13"), (r"@k:{New\ York}", "1"), (r"@k:{a\@b\.c}", "2"),
    ('@k:{"a@b.c"}', "2"), ("@k:{ne*}", "1"), (r"@k:{ne\*}", ""), ("@exact:{Tame}", ""), ("@exact:{a@b.c,wild}", "2"),
    ("@n:[-2 1.5]", "12"), ("@n:[(-2 +inf]", "13"), ("@n:[-inf, (1.5]", "2"), ("@n:[9007199254740993]", "3"),
    ("@n:[2 1]", ""), ("@n>1.5", "3"), ("@n>=1.5", "13"), ("@n<1.5", "2"), ("(@n <= 1.5)", "12"), ("@n==-2", "2"),
    ("@n!=-2", "134"), ("bird ismissing(@k)", "4"), ("@g:[13.4 52.5 6 km]", "1"), ("@g:[13.4 52.5 6 mi]", "12"),
    ("(fox)=>{$weight: 1.0;}", "12"), ("(" * 59 + "fox" + ")" * 59, "12"),
    ("%fix%", "12"), ("%%fii%% %%%quxxx%%%", "1"), ("@u:(%rod%|%burd%)", "34"), ("%the%", "1"), ("%$word%", None, "34"),
    ("fox ~quick", "12"), ("~fox", "1234"), ("blue ~the", "3"), ("-~fox", ""), ("(fox|blue)=>{$weight: 0; $inorder: false}", "123"),
    ("*OX", "12"), ("*ir*", "234"), ("@u:*ick", "1"), ("w'b?u*'", "3"), ("f*quick", "1"), ("*$word", None, "34"),
    ("@k:{*ILD}", "12"), ("@k:{*w y* | w't?me'}", "13"), (r"@k:{*\?}", ""), (r"@k:{*\@b\.c}", "2"),
    ("$word", None, "34"), ("@k:{$tag}", None, "2"), ("@n:[($two inf]", None, "3"), ("*=>[KNN $two @v $v]", None, "12"),
    ("(-@k:{wild})=>[KNN 2 @v $v EF_RUNTIME 9]", None, "3"), ("*=>[KNN 0 @v $v]", None, ""),
    ("@v:[VECTOR_RANGE 4 $v] | blue", None, "23"),
]
BAD_QUERIES = {
    "Syntax error at offset": ["(fox", "fox)", "()", "fox|", '"fox', "@k:{", "@k:{}", "@n:[1 2 3]", "@n:[a b]", "@n=1", "@t:'x",
                               "@t:'x)'", "a:b", "*=>[KNN -1 @v $v]", "*=>[KNN 1 @v $v", "*=>[KNN 1 @v $v] x", "%fox", "%%fox%",
                               "%%%%fox%%%%", "~", "w'x", "@k:{*}", "fox=>{$weight: -1}", "*=>[KNN 1 @v $v EF_RUNTIME x]"],
    "Unknown field": ["@x:y"], "Expected a": ["@t:{x}", "@k:x", "@k:[1 2]", "*=>[KNN 1 @n $v]"], "No such parameter": ["$x"],
    "INDEXEMPTY": ['""', "@t:''", '@k:{""}'], "slop": ["(a b)=>{$slop: 1}"],
    "blob size (1)": ["*=>[KNN 1 @v $two]"], "already exists": ["*=>[KNN 1 @v $v AS n]"],
    "GeoFilter": ["@g:[1 91 1 m]", "@g:[1 1 -1 m]", "@g:[1 1 1 yd]"],
    "too deeply": ["(" * 9999, "-" * 9999, "(x|y " * 40 + ")" * 40], "too large": ["x " * 9999, "x" * (2**20 + 1)],
}
BAD_COMMANDS = {
    CREATE: "Index already exists", "FT.INFO x": "Unknown index name", "FT.SEARCH x *": "Unknown index name: no such index",
    "FT.DROPINDEX x": "Unknown index name", "FT.DROPINDEX i x": "Unknown argument `x`", "FT.TAGVALS i t": "Not a tag",
    "FT.CREATE x ON SET SCHEMA a TAG": "`SET`", "FT.CREATE x SCORE 0.5 SCHEMA a TAG": "SCORE other",
    "FT.CREATE x SCHEMA a TEXT WEIGHT -5": "weight", "FT.CREATE x SCHEMA a TEXT PHONETIC dm:en": "PHONETIC is not",
    "FT.CREATE x SCHEMA a VECTOR FLAT 2 TYPE INT8": "INT8 is not", "FT.CREATE x SCHEMA a VECTOR FLAT 2 DIM 2": "Missing",
    "FT.CREATE x PREFIX 9 a SCHEMA a TAG": "for PREFIX", "FT.CREATE x PREFIX 1 a": "No schema", "FT.CREATE x SCHEMA a b": "type",
    "FT.CREATE x SCHEMA" + "".join(" f%d TAG" % i for i in range(65)): "limited to 64", "FT.INFO i\0": "zero byte",
    "FT.ALTER i SCHEMA ADD n TAG": "Duplicate field in schema - n", "FT.SEARCH i * INKEYS 2 x": "for INKEYS",
    "FT.SEARCH i * EXPANDER x": "EXPANDER is not", "FT.SEARCH i * LIMIT 0 -1": "for LIMIT", "FT.SEARCH i * SORTBY x": "`x`",
    "FT.SEARCH i * DIALECT 5": "for DIALECT", "FT.SEARCH i * PARAMS 1 a": "for PARAMS", "FT.SEARCH i * FILTER n 1": "for FILTER",
}
COUNT = "FT.SEARCH i * LIMIT 0 0"


def same(got, wanted, what=""):
    expect(got == wanted, "%s: %.500r, not %.500r" % (what, got, wanted))


def plain(reply):
    if isinstance(reply, dict):
        return {plain(name): plain(value) for name, value in reply.items()}
    if isinstance(reply, list):
        return [plain(each) for each in reply]
    return reply.decode(errors="replace") if isinstance(reply, bytes) else reply


def run(client, line, *more):
    return plain(client.ask(*shlex.split(line), *more))


def answers(client, line, wanted="OK"):
    same(run(client, line), wanted, line)


def refuses(client, line, why, *more):
    reply = run(client, line, *more)
    expect(isinstance(reply, Failure) and why in reply, "%s %.80r: %.200r, not %r" % (line, more, reply, why))


def fill(client):
    answers(client, "FLUSHALL")
    ask_all(client, [("HSET", key, *fields) for key, fields in HASHES.items()])
    answers(client, CREATE)
    return client


def language(_, client):
    for query, *wanted in QUERIES:
        for dialect, keys in ((1, wanted[0]), (2, wanted[-1])):
            reply = run(client, "FT.SEARCH i", query, "NOCONTENT", *PARAMS, "DIALECT", dialect)
            found = None if isinstance(reply, Failure) else "".join(sorted(key[2:] for key in reply[1:]))
            same(found, keys, (query, dialect, reply))
    for why, queries in BAD_QUERIES.items():
        for query in queries:
            refuses(client, "FT.SEARCH i", why, query, *PARAMS, "DIALECT", 2)
    for line, why in BAD_COMMANDS.items():
        refuses(client, line, why)
    same(run(client, "FT.EXPLAIN i", "~@u:%%x%% @k:{*a}=>{$weight: 2}"),
         "INTERSECT {\n  OPTIONAL {\n    TEXT @u within 2 of x\n  }\n  WEIGHT 2 {\n    TAG @k matches *a\n  }\n}\n")
    answers(client, "FT.EXPLAIN i '@k:{a*} -@n:[(1 2]'", "INTERSECT {\n  TAG @k begins a\n  NOT {\n    NUMERIC @n > 1 <= 2\n  }\n}\n")


def replies(server, client):
    answers(client, "FT.SEARCH i -red", [1, "p:4", list(HASHES["p:4"])])
    answers(client, "FT.SEARCH i * SORTBY n DESC LIMIT 1 2 RETURN 5 n u AS w x",
            [4, "p:1", ["n", "1.50", "w", "quick"], "p:2", ["n", "-2"]])
    answers(client, "FT.SEARCH i quick RETURN 2 g k", [1, "p:1", ["g", "13.4,52.5", "k", "Wild, New York"]])
    answers(client, "FT.SEARCH i * SORTBY n RETURN 0", [4, "p:2", "p:1", "p:3", "p:4"])
    answers(client, "FT.SEARCH i * SORTBY n LIMIT %d %d" % (2**63 - 1, 2**63 - 1), [4])
    answers(client, "FT.SEARCH i the NOSTOPWORDS NOCONTENT", [1, "p:1"])
    answers(client, "FT.SEARCH i red INFIELDS 1 u NOCONTENT", [1, "p:3"])
    answers(client, "FT.TAGVALS i k", ["a@b.c", "new york", "tame", "wild"])
    for query in ("*=>[KNN 2 @v $v AS d]", "*=>[KNN 2 @v $v]=>{$YIELD_DISTANCE_AS: d} ", "@v:[VECTOR_RANGE 9 $v]=>{$YIELD_DISTANCE_AS: d}"):
        same(run(client, "FT.SEARCH i '%s' SORTBY d DESC RETURN 1 d DIALECT 2" % query, *PARAMS),
             [2, "p:1", ["d", "9"], "p:2", ["d", "4"]])
    same(run(client, "FT.SEARCH i '*=>[KNN 1 @v $v]' DIALECT 2", *PARAMS)[2][:2], ["__v_score", "4"])
    newer = Client(server, 3)
    row = {"id": "p:3", "extra_attributes": {"u": "red"}, "values": []}
    answers(newer, "FT.SEARCH i blue RETURN 1 u",
            {"attributes": [], "warning": [], "total_results": 1, "format": "STRING", "results": [row]})
    same(run(newer, "FT.SEARCH i blue NOCONTENT")["results"], [{"id": "p:3", "values": []}])
    info = run(newer, "FT.INFO i")
    same([info["num_docs"], info["percent_indexed"], info["index_definition"]["prefixes"]], [4, 1, ["p:"]])
    same(info["attributes"][4], {"identifier": "weight", "attribute": "n", "type": "NUMERIC", "flags": ["SORTABLE"]})
    same(run(client, "COMMAND LIST FILTERBY MODULE search").count("ft.search"), 1)
    for odd in ("12 EUR", "inf"):
        client.ask("HSET", "p:3", "weight", odd, "g", "home")
        answers(client, "FT.SEARCH i 'blue ismissing(@n)' RETURN 3 n weight g DIALECT 2",
                [1, "p:3", ["n", odd, "weight", odd, "g", "home"]])


# The fields of FT.INFO in Redis 7.4, in their order, and those of its nested maps.
INFO_FIELDS = """index_name index_options index_definition attributes num_docs max_doc_id num_terms num_records inverted_sz_mb
    vector_index_sz_mb total_inverted_index_blocks offset_vectors_sz_mb doc_table_size_mb sortable_values_size_mb
    key_table_size_mb tag_overhead_sz_mb text_overhead_sz_mb total_index_memory_sz_mb geoshapes_sz_mb records_per_doc_avg
    bytes_per_record_avg offsets_per_term_avg offset_bits_per_record_avg hash_indexing_failures total_indexing_time indexing
    percent_indexed number_of_uses cleaning gc_stats cursor_stats dialect_stats 'Index Errors' 'field statistics'"""
INFO_PARTS = {
    "index_definition": "key_type prefixes default_score",
    "gc_stats": """bytes_collected total_ms_run total_cycles average_cycle_time_ms last_run_time_ms gc_numeric_trees_missed
        gc_blocks_denied""",
    "cursor_stats": "global_idle global_total index_capacity index_total",
    "dialect_stats": "dialect_1 dialect_2 dialect_3 dialect_4",
    "Index Errors": "'indexing failures' 'last indexing error' 'last indexing error key'",
}


def info_has_the_fields_of_redis(server, client):
    cursor = run(client, "FT.AGGREGATE i * LOAD 1 t WITHCURSOR COUNT 1")[1]
    answers(client, "FT.CREATE own STOPWORDS 1 x SCHEMA t TEXT")
    for reader in (client, Client(server, 3)):
        info = reader.as_map(run(reader, "FT.INFO i"))
        same(list(info), shlex.split(INFO_FIELDS))
        for name, parts in INFO_PARTS.items():
            same(list(reader.as_map(info[name])), shlex.split(parts))
        same(list(reader.as_map(info["cursor_stats"]).values()), [1, 1, 128, 1])
        same(float(info["records_per_doc_avg"]), info["num_records"] / 4)
        same(list(reader.as_map(info["attributes"][6]))[:9],
             "identifier attribute type algorithm data_type dim distance_metric M ef_construction".split())
        same(len(info["field statistics"]), 7)
        same(reader.as_map(info["field statistics"][4]),
             {"identifier": "weight", "attribute": "n", "Index Errors": info["Index Errors"]})
        same(list(reader.as_map(run(reader, "FT.INFO own")))[30:33], ["cursor_stats", "stopwords_list", "dialect_stats"])
    answers(client, "FT.CURSOR DEL i %d" % cursor)


def info_counts_malformed_values(_, client):
    vector = "VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2"

    def failures(index):
        info = client.as_map(run(client, "FT.INFO " + index))
        errors = [client.as_map(client.as_map(field)["Index Errors"]) for field in info["field statistics"]]
        same(info["hash_indexing_failures"], sum(each["indexing failures"] for each in errors))
        same(client.as_map(info["Index Errors"])["last indexing error"], errors[-1]["last indexing error"])
        return [each["indexing failures"] for each in errors], errors[-1]["last indexing error"].split()[-1]

    answers(client, "FT.CREATE hashes PREFIX 1 bad: SCHEMA n NUMERIC k TAG g GEO v " + vector)
    answers(client, "FT.CREATE documents ON JSON PREFIX 1 bad: SCHEMA $.n NUMERIC $.k TAG $.g GEO $.v AS v " + vector)
    ask_all(client, [("FT.SEARCH", index, "*") for index in ("hashes", "documents")])  # These wait for the builds.
    client.ask("HSET", "bad:1", "n", 1, "k", "", "v", bytes(8))
    client.ask("JSON.SET", "bad:2", "$", '{"n":null,"k":[],"g":"1,2","v":[1,2]}')
    same([failures("hashes"), failures("documents")], [([0, 0, 0, 0], "N/A")] * 2)
    client.ask("HSET", "bad:3", "n", "one", "g", "north", "v", bytes(16))
    client.ask("JSON.SET", "bad:4", "$", '{"n":"1","k":[5],"g":"north","v":[1,2,3]}')
    same(run(client, "FT.SEARCH hashes ismissing(@v) NOCONTENT"), [1, "bad:3"])
    ask_all(client, [("HSET", "bad:3", "other", 1), ("JSON.SET", "bad:4", "$.other", 1)])
    client.ask("DEL", "bad:3", "bad:4")
    same(failures("hashes"), ([1, 0, 1, 1], "ismissing(@v)"))
    same(failures("documents"), ([1, 1, 1, 1], "ismissing(@v)"))


def info_shows_the_build(server, client):
    """From the reply on, an index is either being built or complete."""
    ask_all(client, [("HSET", "many:%d" % i, "t", "x") for i in range(3000)])
    for line in ("FT.CREATE many PREFIX 1 many: SCHEMA t TEXT", "FT.ALTER many SCHEMA ADD u TAG"):
        info = client.as_map(ask_all(client, [line.split(), ["FT.INFO", "many"]])[1])
        while info[b"indexing"]:
            expect(float(info[b"percent_indexed"]) < 1, "an index that is being built is not complete")
            info = client.ask_map("FT.INFO", "many")
        same((info[b"num_docs"], float(info[b"percent_indexed"])), (3000, 1))


def helpers_of_redis_py(server, _):
    client = redis.Redis("127.0.0.1", server.port)
    index = client.ft("py")
    fields = [TextField("t"), NumericField("weight", sortable=True), GeoField("g"),
              VectorField("v", "FLAT", {"TYPE": "FLOAT32", "DIM": 2, "DISTANCE_METRIC": "IP", "INITIAL_CAP": 9})]
    for deletes in (False, True):
        index.create_index(fields, stopwords=["blue"], definition=IndexDefinition(["p:"], index_type=IndexType.HASH))
        index.alter_schema_add([TagField("k")])
        same([each.weight for each in index.search(Query("blue fox @k:{wild}").sort_by("weight")).docs], ["-2", "1.50"])
        query = Query("*").add_filter(NumericFilter("weight", 0, "+inf")).add_filter(GeoFilter("g", 13, 52, 99))
        same([each.id for each in index.search(query.no_content()).docs], ["p:1"])
        [nearest] = index.search(Query("*=>[KNN 1 @v $v AS d]").dialect(2), {"v": vector(1, 1)}).docs
        same((nearest.id, nearest.d, index.info()["stopwords_list"]), ("p:3", "-6", [b"blue"]))
        index.dropindex(deletes)
        same(client.dbsize(), 1 if deletes else 5)


def large_queries(_, client):
    """Large queries restart in a pool thread, and the commands after them wait."""
    ask_all(client, [("HSET", "p:x%d" % i, "weight", i, "t", "x y") for i in range(2500)])
    first, behind = ask_all(client, ["FT.SEARCH i x LIMIT 0 9999 RETURN 0".split(), ["DEL", "p:x0"]])
    same((first[0], len(set(first[1:])), behind), (2500, 2500, 1))
    endless = "|".join('"x z%d"' % i for i in range(4000))
    refuses(client, "FT.SEARCH i", "Timeout limit was reached", endless, "TIMEOUT", 1)
    client.ask("HSET", "p:3", "large", "x" * 2**21)
    answers(client, "FT.SEARCH i blue RETURN 1 large", [1, "p:3", ["large", "x" * 2**21]])
    answers(client, "CONFIG SET search-reply-limit 2mb")
    refuses(client, "FT.SEARCH i blue", "search-reply-limit")
    answers(client, "CONFIG SET search-memory-limit 200kb")
    refuses(client, "FT.AGGREGATE i * GROUPBY 1 @n", "search-memory-limit")
    answers(client, "FT.AGGREGATE i x GROUPBY 1 @t", [1, ["t", "x y"]])
    answers(client, "CONFIG SET search-timeout 1 search-memory-limit 256mb")
    for more in ((), ("TIMEOUT", 0), ("TIMEOUT", 10**9)):
        refuses(client, "FT.SEARCH i", "Timeout limit was reached", endless, *more)
    answers(client, "CONFIG SET maxmemory 1")
    answers(client, "FT.DROPINDEX i DD")
    answers(client, "KEYS *", ["other"])
    answers(client, "CONFIG SET search-timeout 0 maxmemory 0")


def under_way(server, watcher, line):
    client = Client(server)
    number = client.ask("CLIENT", "ID")
    client.connection.sendall(line.encode() + b"\r\n")
    until(lambda: "cmd=ft." in run(watcher, "CLIENT LIST ID", number), "the command has begun")
    return client, number


def endless_queries(server, client):
    ask_all(client, [("HSET", "p:x%d" % i, "t", "x " * 200 + "y") for i in range(2500)])
    answers(client, COUNT, [2504])
    endless = "FT.SEARCH i '%s' LIMIT 0 0" % ('"x y" ' * 4000)
    busy = [under_way(server, client, endless) for _ in range(3)]  # occupies all pool threads
    queued, _ = under_way(server, client, "FT.SEARCH i * NOCONTENT LIMIT 0 9999 TIMEOUT 100")
    ask_all(client, [["MULTI"], shlex.split(endless + " TIMEOUT 100")])
    answers(client, "EXEC", ["Timeout limit was reached"])  # so the queued query has timed out too
    for _, number in busy[:2]:
        answers(client, "CLIENT KILL ID %d" % number, 1)
    same(queued.read(), "Timeout limit was reached")
    last, _ = under_way(server, client, endless)
    busy[2][0].connection.sendall(b"EXISTS %01000d\r\n" % 0 * 2000)  # This is more than the usual read-ahead.
    busy[2][0].connection.shutdown(socket.SHUT_WR)
    expect("client has closed" in busy[2][0].read(), "the query of a client that has gone ends")
    same(server.signal(signal.SIGTERM), 0)
    expect("shutting down" in last.read(), "a query ends with the server")
    server.start()


def dropping_spares_strings(server, client):
    keys = ["p:x%d" % i for i in range(5000)]
    ask_all(client, [("HSET", key, "x", 1) for key in keys])
    dropper = Client(server)
    dropper.connection.sendall(b"FT.DROPINDEX i DD\r\n")
    while client.ask("DBSIZE") == len(keys) + len(HASHES):
        pass
    client.ask("MSET", *(word for key in keys[::100] for word in (key, "string")))
    same((dropper.read(), client.ask("DBSIZE")), (b"OK", 50 + 1))


def rivals_alter(server, client):
    rivals = [Client(server) for _ in range(4)]
    for number, rival in enumerate(rivals):
        rival.connection.sendall(b"".join(b"FT.ALTER i SCHEMA ADD f%d_%d TAG\r\n" % (number, i) for i in range(14)))
    same({rival.read() for rival in rivals for _ in range(14)}, {b"OK"})
    same(len(client.ask_map("FT.INFO", "i")[b"attributes"]), 7 + 4 * 14)


def transactions(_, client):
    lines = ["MULTI", "DEL p:1", COUNT, "FT.DROPINDEX i DD", CREATE, "HSET p:9 x y", "FT.ALTER i SCHEMA ADD x TAG",
             "FT.SEARCH i @x:{y}", "FLUSHALL", "FT._LIST"]
    ask_all(client, [line.split() for line in lines])
    answers(client, "EXEC", [1, [3], "OK", "OK", 1, "OK", [1, "p:9", ["x", "y"]], "OK", []])
    ask_all(client, [line.split() for line in ("MULTI", CREATE, "HSET p:1 t x", "FT.INFO i")])
    same(client.as_map(client.ask("EXEC")[2])[b"num_docs"], 1)


def scripts(server, client):
    count = "return redis.call('FT.SEARCH', 'i', '*', 'LIMIT', 0, 0)"
    same(run(client, "EVAL", "redis.call('DEL', 'p:1') " + count, 0), [3])
    same(run(client, "EVAL_RO", count, 0), [3])
    refuses(user_with(server, client, "~q* +@all"), "EVAL", "NOPERM", count, 0)
    # restarts in a pool thread
    twice = "redis.call('FT.CREATE', 'j', 'SCHEMA', 't', 'TEXT') redis.call('FT.DROPINDEX', 'i', 'DD') "
    same(run(client, "EVAL", twice + count.replace("'i'", "'j'"), 0), [1])
    same(run(client, "EVAL", "redis.call('FLUSHDB') return redis.call('FT._LIST')", 0), [])


def user_with(server, admin, rules):
    ask_all(admin, [("ACL SETUSER ann reset on nopass " + rules).split()])
    client = Client(server)
    answers(client, "AUTH ann x")
    return client


def rights(server, client):
    for rules in ("~p:1*", "~p:", "~p:?", "%W~p:*", "~p[:*", "~q* (~p:* +get)"):
        user = user_with(server, client, "+@search " + rules)
        for line in (COUNT, "FT.SEARCH i " + "x" * 5000, "FT.INFO i", "FT.TAGVALS i k", "FT.DROPINDEX i"):
            refuses(user, line, "NOPERM")
        answers(user, "FT._LIST", [])
    same(client.as_map(client.ask("ACL", "LOG", 1)[0])[b"object"], b"i")
    answers(client, "ACL LOG RESET")
    refuses(user, "FT.DROPINDEX i DD", "NOPERM")  # This command runs in the background.
    address = [word for word in client.ask("CLIENT", "INFO").split() if b"laddr=" in word]
    expect(address[0] in client.as_map(client.ask("ACL", "LOG", 1)[0])[b"client-info"], "the log has the addresses")
    for rules in ("%R~p:*", "%R~?*", "%R~*"):
        user = user_with(server, client, "+@search " + rules)
        answers(user, COUNT, [4])
        for line in ("FT.DROPINDEX i DD", "FT.DROP i", "FT.ALTER i SCHEMA ADD x TAG"):
            refuses(user, line, "NOPERM")
    user = user_with(server, client, "+@search ~p:*")
    refuses(user, "FT.CREATE x SCHEMA t TEXT", "NOPERM")
    refuses(user, "FT.CREATE x PREFIX 2 p: o SCHEMA t TEXT", "NOPERM")
    answers(user, "FT.CREATE x PREFIX 1 p:1 SCHEMA t TEXT")


def restarts(server, client):
    for line in ("SAVE", "FT.ALTER i SCHEMA ADD u AS x TAG", "SELECT 1", CREATE, "FLUSHDB"):
        answers(client, line)
    server.signal(signal.SIGKILL)
    server.start()
    client = Client(server)
    answers(client, "FT.SEARCH i 'the @x:{red}' NOCONTENT", [1, "p:3"])
    answers(client, "SELECT 1")
    answers(client, "FT._LIST", [])


def groups(program):
    with Group(program, "--threads", 1, "--search-timeout", 0) as group:
        leader = group.leader()
        fill(leader.client())
        follower = group.followers()[0].client()
        for line in (COUNT, "FT._LIST", CREATE):
            refuses(follower, line, "ASK 0 " + leader.address)
        answers(follower, "READONLY")
        until(lambda: run(follower, COUNT) == [4], "the follower has the index")
        until(lambda: run(leader, "FT.ALIASADD alias i") == "OK", "the leader knows the version of every member")
        until(lambda: run(follower, "FT.SEARCH alias * LIMIT 0 0") == [4], "the follower has the alias")
        cluster = redis.RedisCluster(leader.host, leader.port)
        answers(leader, "CLUSTER HANDOVER")
        same(cluster.ft("i").search("blue").total, 1, "a cluster client follows without a key")
        leader.end()
        leader = group.leader()
        answers(leader, "FT.SEARCH i blue NOCONTENT", [1, "p:3"])
        with Group(program, "--threads", 1, size=1) as other:
            answers(leader, "CLUSTER MEET %s %d" % (other.leader().host, other.leader().port))
            for line in (COUNT, "FT.INFO i", CREATE, "FT.DROPINDEX i DD"):
                refuses(leader, line, "several groups")
            answers(leader, "FT.DROPINDEX i")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--scripts", type=int, default=1)
    parser.add_argument("--group", type=int, default=1)
    options = parser.parse_args()
    cases = [language, replies, info_has_the_fields_of_redis, info_counts_malformed_values, info_shows_the_build,
             helpers_of_redis_py, large_queries,
             endless_queries, dropping_spares_strings, rivals_alter, transactions, rights, restarts]
    with stopped_at_end(ServerProcess(options.server, *"--dir DATA --appendonly yes --threads 2 --search-timeout 0".split())) as server:
        for case in cases + [scripts] * options.scripts:
            print(case.__name__, flush=True)
            case(server, fill(Client(server)))
    if options.group:
        groups(options.server)


if __name__ == "__main__":
    main()
