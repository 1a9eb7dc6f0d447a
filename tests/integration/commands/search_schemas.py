#!/usr/bin/python3
"""Tests the options of FT.CREATE, aliases and FT.CONFIG: search_schemas.py --server PROGRAM --cli PROGRAM [--stemming 0|1]"""

import argparse
import os
import signal
import random
import struct
import subprocess

from group_process import ask_all
from search import answers, refuses, run, same, under_way, user_with, vector
from server_process import TIMEOUT_S, ServerProcess, stopped_at_end
from wire import Client, encode


def run_all(client, *lines):
    for line in lines:
        answers(client, line)


def two_indexes(client):
    ask_all(client, [("HSET", "old:1", "k", "x"), ("HSET", "new:1", "k", "x")])
    run_all(client, "FT.CREATE v1 PREFIX 1 old: SCHEMA k TAG", "FT.CREATE v2 PREFIX 1 new: SCHEMA k TAG", "FT.ALIASADD now v1")


def finds(client, name, key):
    answers(client, "FT.SEARCH %s * NOCONTENT" % name, [1, key])


def aliases(server, client, _):
    two_indexes(client)
    finds(client, "now", "old:1")
    answers(client, "FT.TAGVALS now k", ["x"])
    answers(client, "FT.AGGREGATE now * GROUPBY 1 @k", [1, ["k", "x"]])
    answers(client, "FT.ALTER now SCHEMA ADD n NUMERIC")
    info = client.as_map(run(client, "FT.INFO now"))
    same((info["index_name"], len(info["attributes"]), sorted(run(client, "FT._LIST"))), ("v1", 2, ["v1", "v2"]))
    for line, why in {"FT.ALIASADD now v2": "already exists", "FT.ALIASADD v1 v2": "already exists",
                      "FT.ALIASUPDATE v1 v2": "conflicts", "FT.ALIASADD x now": "is an alias itself",
                      "FT.ALIASUPDATE now x": "Unknown index", "FT.ALIASDEL x": "does not exist",
                      "FT.ALIASDEL v1": "does not exist", "FT.ALIASADD '' v1": "1 to 1024",
                      "FT.CREATE now SCHEMA k TAG": "already exists"}.items():
        refuses(client, line, why)
    run_all(client, "FT.ALIASUPDATE now v2", "FT.ALIASUPDATE other v2", "FT.ALIASADD gone v2", "FT.ALIASDEL gone", "SAVE",
            "FT.ALIASADD logged v1", "SWAPDB 0 3")
    refuses(client, "FT.INFO now", "Unknown index")
    server.signal(signal.SIGKILL)
    server.start()
    client = Client(server)
    answers(client, "SELECT 3")
    finds(client, "now", "new:1")
    finds(client, "logged", "old:1")
    refuses(client, "FT.INFO gone", "Unknown index")
    answers(client, "FT.DROPINDEX other DD")
    run_all(client, "FT.CREATE v2 SCHEMA k TAG", "FT.ALIASADD now v2", "FT.ALIASADD other v2")  # They went with their index.
    answers(client, "KEYS *", ["old:1"])
    run_all(client, "FLUSHDB", "FT.CREATE v1 SCHEMA k TAG")
    refuses(client, "FT.INFO logged", "Unknown index")


def dropping_keys_spares_a_new_index(server, client, _):
    """The keys are deleted without the locks, so another client can replace the index meanwhile."""
    count = 20000
    for first in range(0, count, 1000):
        ask_all(client, [("HSET", "old:%d" % number, "k", "x") for number in range(first, first + 1000)])
    run_all(client, "FT.CREATE items PREFIX 1 old: SCHEMA k TAG")
    dropper = Client(server)
    dropper.connection.sendall(encode("FT.DROPINDEX", "items", "DD"))
    while client.ask("DBSIZE") == count:
        pass

    replies = ask_all(client, [("MULTI",), ("FT.DROPINDEX", "items"), "FT.CREATE items PREFIX 1 new: SCHEMA k TAG".split(), ("EXEC",)])

    same(replies[-1][1], b"OK")
    was_first = replies[-1][0] != b"OK"
    same("replaced" in str(dropper.read()), not was_first)
    answers(client, "FT._LIST", ["items"])


def queries_overlap_the_move_of_an_alias(server, client, _):
    """A query that was parsed for one index never runs on another. Here it waits for the build of the first."""
    ask_all(client, [("HSET", "old:%d" % n, "t", " ".join("w%d" % (n * i) for i in range(50))) for n in range(3000)])
    answers(client, """JSON.SET new:1 $ '{"t":"hello"}'""")
    run_all(client, "FT.CREATE v2 ON JSON PREFIX 1 new: SCHEMA $.t AS t TEXT")
    of_the_new_index = client.ask("FT.SEARCH", "v2", "hello")
    run_all(client, "FT.CREATE v1 PREFIX 1 old: SCHEMA t TEXT", "FT.ALIASADD now v1")
    reader, _ = under_way(server, client, "FT.SEARCH now hello")
    answers(client, "FT.ALIASUPDATE now v2")
    reply = reader.read()
    if reply != [0]:
        same(reply, of_the_new_index)


def cursors_survive_the_move_of_an_alias(server, client, _):
    two_indexes(client)
    ask_all(client, [("HSET", "old:%d" % number, "k", "x") for number in range(2, 5)])
    user = user_with(server, client, "+@search ~*")
    cursor, revoked = (run(each, "FT.AGGREGATE now * LOAD 1 k WITHCURSOR COUNT 1")[1] for each in (client, user))
    run_all(client, "FT.ALIASUPDATE now v2", "ACL SETUSER ann resetkeys ~new:*")
    refuses(user, "FT.CURSOR READ now %d" % revoked, "not found")
    refuses(client, "FT.CURSOR READ v2 %d" % cursor, "not found")
    for name in ("now", "v1"):
        answers(client, "FT.CURSOR READ %s %d" % (name, cursor), [[4, ["k", "x"]], cursor])


def aliases_in_transactions(_, client, __):
    two_indexes(client)
    lines = ("MULTI", "FT.ALIASUPDATE now v2", "FT.DROPINDEX v1", "FT.SEARCH now * NOCONTENT")
    ask_all(client, [line.split() for line in lines])
    answers(client, "EXEC", ["OK", "OK", [1, "new:1"]])


def aliases_need_the_rights_to_both_indexes(server, client, _):
    two_indexes(client)
    user = user_with(server, client, "+@search ~new:*")
    for line in ("FT.SEARCH now *", "FT.ALIASDEL now", "FT.ALIASUPDATE now v2", "FT.ALIASADD mine v1", "FT.CONFIG SET TIMEOUT 0"):
        refuses(user, line, "NOPERM")
    answers(user, "FT.ALIASADD mine v2")
    refuses(user_with(server, client, "+@search %R~*"), "FT.ALIASDEL mine", "NOPERM")
    finds(client, "now", "old:1")


def aliases_are_dumped(server, client, options):
    two_indexes(client)
    first, copy, second = (os.path.join(server.folder, name) for name in ("first", "copy", "second"))
    for words in (("dump", "-s", server.socket, "-o", first), ("restore", "--dir", copy, first), ("dump", "--dir", copy, "-o", second)):
        subprocess.run([options.cli, *words], check=True, timeout=TIMEOUT_S)
    answers(client, "FLUSHALL")
    subprocess.run([options.cli, "restore", "-s", server.socket, second], check=True, timeout=TIMEOUT_S)
    finds(client, "now", "old:1")


def settings(server, client, _):
    ask_all(client, [("HSET", "1", "t", "red fox", "v", vector(1)), ("HSET", "2", "t", "blue bird", "v", vector(2))])
    answers(client, "FT.CREATE i SCHEMA t TEXT v VECTOR FLAT 4 DIM 1 DISTANCE_METRIC L2")
    same(run(client, "FT.SEARCH i '*=>[KNN 1 @v $v]' NOCONTENT PARAMS 2 v", vector(2)), [1, "2"], "KNN needs no DIALECT")
    answers(client, "FT.SEARCH i '-red bird' LIMIT 0 0 PARAMS 2 unused 1", [2])
    run_all(client, "FT.CONFIG SET default_dialect 2", "FT.CONFIG SET MAXSEARCHRESULTS -1", "CONFIG SET search-min-prefix 2")
    answers(client, "FT.SEARCH i '-red bird' LIMIT 0 0", [1])
    answers(client, "FT.SEARCH i '-red bird' LIMIT 0 0 DIALECT 1", [2])
    answers(client, "CONFIG GET search-default-dialect", ["search-default-dialect", "2"])
    answers(client, "CONFIG SET search-default-dialect 1 search-timeout 60000")
    answers(client, "FT.CONFIG GET timeout", [["TIMEOUT", "60000"]])
    answers(client, "FT.CONFIG GET none", [])
    newer = Client(server, 3)
    same(run(newer, "FT.CONFIG GET *"), dict(run(client, "FT.CONFIG GET *")))
    same(run(client, "FT.CONFIG HELP ON_TIMEOUT")[0][3:], ["Value", "fail"])
    same(run(newer, "FT.CONFIG HELP *")["DEFAULT_DIALECT"]["Value"], "1")
    for line, why in {"DEFAULT_DIALECT 5": "between", "ON_TIMEOUT RETURN": "no effect", "GC_POLICY x": "GC_POLICY is not"}.items():
        refuses(client, "FT.CONFIG SET " + line, why)


def languages(server, client, options):
    refuses(client, "FT.CREATE i LANGUAGE Klingon SCHEMA t TEXT", "LANGUAGE klingon is not supported")
    if not options.stemming:
        refuses(client, "FT.CREATE i LANGUAGE english SCHEMA t TEXT", "LANGUAGE english is not supported")
        return
    answers(client, "FT.CREATE i LANGUAGE German SCHEMA t TEXT")
    same(run(Client(server, 3), "FT.INFO i")["index_definition"]["default_language"], "german")
    answers(client, "FT.SEARCH i x LANGUAGE GERMAN", [0])
    refuses(client, "FT.SEARCH i x LANGUAGE english", "LANGUAGE other than")


def json_documents(server, client, _):
    ann = '{"name":"Ann runs","age":30,"tags":["a,b","c"],"on":true,"home":{"at":"10,50"},"v":[1,0]}'
    bob = '{"name":"Bob","age":20.5,"tags":[""],"v":[0,1]}'
    run_all(client, "JSON.SET j:1 $ '%s'" % ann, "JSON.SET j:2 $ '%s'" % bob,
            """FT.CREATE i ON JSON PREFIX 1 j: SCHEMA $.name AS name TEXT $.age AS age NUMERIC $.tags[*] AS tags TAG INDEXEMPTY
               $.on TAG $.home.at AS at GEO $.v AS v VECTOR HNSW 6 TYPE FLOAT64 DIM 2 DISTANCE_METRIC L2""")
    client.ask("HSET", "j:3", "name", "Ann")
    for query, wanted in ((r"@tags:{a\,b}", ["j:1"]), ("@tags:{a}", []), ('@tags:{""}', ["j:2"]), (r"@\$\.on:{true}", ["j:1"]),
                          ("@at:[10 50 1 km]", ["j:1"]), ("ann", ["j:1"])):
        same(run(client, "FT.SEARCH i", query, "NOCONTENT")[1:], wanted, query)
    answers(client, "FT.SEARCH i bob", [1, "j:2", ["$", bob]])
    answers(client, "FT.SEARCH i * SORTBY age", [2, "j:2", ["age", "20.5", "$", bob], "j:1", ["age", "30", "$", ann]])
    answers(client, "FT.SEARCH i ann RETURN 9 name tags at $.home AS home $.none none $",
            [1, "j:1", ["name", "Ann runs", "tags", "a,b", "at", "10,50", "home", '{"at":"10,50"}', "$", ann]])
    answers(client, "FT.SEARCH i ann RETURN 3 tags $.age $ SORTBY age DIALECT 3",
            [1, "j:1", ["tags", '["a,b","c"]', "$.age", "[30]", "$", "[%s]" % ann]])
    answers(client, "FT.SEARCH i ann RETURN 1 name HIGHLIGHT", [1, "j:1", ["name", "<b>Ann</b> runs"]])
    same(run(client, "FT.SEARCH i '*=>[KNN 1 @v $v AS d]' PARAMS 2 v", struct.pack("2d", 0, 3)), [1, "j:2", ["d", "4", "$", bob]])
    newer = Client(server, 3)
    same(run(newer, "FT.SEARCH i bob")["results"], [{"id": "j:2", "extra_attributes": {"$": bob}, "values": []}])
    info = run(newer, "FT.INFO i")
    same(info["index_definition"]["key_type"], "JSON")
    same(info["attributes"][2], {"identifier": "$.tags[*]", "attribute": "tags", "type": "TAG", "SEPARATOR": "", "flags": ["INDEXEMPTY"]})
    refuses(client, "FT.CREATE x ON JSON SCHEMA $.[ AS x TAG", "offset")


def costly_paths(_, client, __):
    answers(client, "FT.CREATE i ON JSON SCHEMA $.n AS n NUMERIC")
    client.ask("JSON.SET", "deep", "$", "[" * 100 + "]" * 100)
    refuses(client, "FT.SEARCH i * RETURN 1 $..*..*..*..*..*..absent", "use a simpler path")


def filtered_indexes(server, client, _):
    ask_all(client, [("HSET", "old", "n", 5)])
    run_all(client, "FT.CREATE some FILTER '@n > 1' SCHEMA n NUMERIC", "FT.CREATE later SKIPINITIALSCAN SCHEMA n NUMERIC")
    ask_all(client, [("HSET", "small", "n", 1), ("HSET", "large", "n", 9)])
    answers(client, "FT.SEARCH later * NOCONTENT SORTBY n", [2, "small", "large"])
    answers(client, "FT.ALTER some SCHEMA ADD k TAG")
    answers(client, "FT.SEARCH some * NOCONTENT SORTBY n", [2, "old", "large"])
    same(run(Client(server, 3), "FT.INFO some")["index_definition"]["filter"], "@n > 1")
    refuses(client, "FT.CREATE x FILTER '@n >' SCHEMA n NUMERIC", "offset")


def vector_types(server, client, _):
    packers = {"FLOAT16": lambda x: struct.pack("<e", x), "BFLOAT16": lambda x: struct.pack("<f", x)[2:],
               "FLOAT32": vector, "FLOAT64": lambda x: struct.pack("<d", x)}
    for name, pack in packers.items():
        answers(client, "FT.CREATE {0} SCHEMA {0} AS v VECTOR HNSW 6 DIM 1 TYPE {0} DISTANCE_METRIC L2".format(name))
        ask_all(client, [("HSET", number, name, pack(number)) for number in (1, 2, 4)])
        field = run(Client(server, 3), "FT.INFO " + name)["attributes"][0]
        same((field["algorithm"], field["data_type"], field["dim"]), ("HNSW", name, 1))
        for exact in ("yes", "no"):
            answers(client, "CONFIG SET search-exact-vectors " + exact)
            same(run(client, "FT.SEARCH %s '*=>[KNN 1 @v $v EF_RUNTIME 50 AS d]' RETURN 1 d PARAMS 2 v" % name, pack(3.5)),
                 [1, "4", ["d", "0.25"]])
    same(run(client, "FT.EXPLAIN FLOAT32 '*=>[KNN 1 @v $v EF_RUNTIME 50]' PARAMS 2 v", vector(0)),
         "<WILDCARD>\nKNN 1 @v EF_RUNTIME 50 AS __v_score\n")


def declared_breadth(_, client, __):
    """An EF_RUNTIME that covers all keys makes the search exact."""
    dice = random.Random(1)
    points = [vector(*(dice.gauss(0, 1) for _ in range(16))) for _ in range(6100)]
    answers(client, "FT.CREATE i SCHEMA v VECTOR HNSW 6 DIM 16 DISTANCE_METRIC L2 EF_RUNTIME 9000")
    ask_all(client, [("HSET", key, "v", point) for key, point in enumerate(points[100:])])

    def nearest(option):
        return [run(client, "FT.SEARCH i '*=>[KNN 10 @v $v %s]' NOCONTENT PARAMS 2 v" % option, point) for point in points[:100]]

    exact = nearest("EF_RUNTIME 9000")
    same((nearest("") == exact, nearest("EF_RUNTIME 10") == exact), (True, False))


def suffix_trie_and_signed_parameters(server, client, _):
    answers(client, "FT.CREATE i ON JSON SCHEMA $.t AS t TAG WITHSUFFIXTRIE $.n AS n NUMERIC")
    same(run(Client(server, 3), "FT.INFO i")["attributes"][0]["flags"], ["WITHSUFFIXTRIE"])
    ask_all(client, [("JSON.SET", number, "$", '{"n":%d}' % number) for number in range(-3, 4)])
    for query, value, count in (("[-$a +$a]", 2, 5), ("[(-$a 0]", 2, 2), ("[-$a inf]", -1.5, 2), ("[-$a 0]", "inf", 4)):
        same(run(client, "FT.SEARCH i '@n:%s' LIMIT 0 0 PARAMS 2 a %s" % (query, value)), [count])


def several_distances(_, client, __):
    answers(client, "FT.CREATE i SCHEMA v VECTOR FLAT 4 DIM 1 DISTANCE_METRIC L2 w VECTOR FLAT 4 DIM 1 DISTANCE_METRIC L2")
    ask_all(client, [("HSET", key, "v", vector(key), "w", vector(-key)) for key in (1, 2, 9)])
    ranges = "@v:[VECTOR_RANGE 9 $a]=>{$YIELD_DISTANCE_AS: x} @w:[VECTOR_RANGE 99 $b]=>{$YIELD_DISTANCE_AS: y}"
    parameters = ("PARAMS", 4, "a", vector(0), "b", vector(3))
    same(run(client, "FT.SEARCH i '%s=>[KNN 1 @w $a AS z]' RETURN 3 x y z" % ranges, *parameters), [1, "1", ["x", "1", "y", "16", "z", "1"]])
    rows = run(client, "FT.AGGREGATE i '%s' APPLY @x+@y AS sum SORTBY 2 @sum DESC" % ranges, *parameters)[1:]
    same([client.as_map(row) for row in rows], [{"x": "4", "y": "25", "sum": "29"}, {"x": "1", "y": "16", "sum": "17"}])


def glide_gets_arrays(server, client, _):
    client.ask("HSET", "key", "t", "x")
    answers(client, "FT.CREATE i SCHEMA t TEXT")
    glide = Client(server, 3)
    answers(glide, "CLIENT SETINFO LIB-NAME GlideJS")
    for query in ("x", "x" + " " * 5000):  # The long one runs in a pool thread.
        same(run(glide, "FT.SEARCH i", query), [1, "key", ["t", "x"]])
    answers(glide, "FT.AGGREGATE i * LOAD 1 t", [1, ["t", "x"]])
    answers(glide, "HGETALL key", {"t": "x"})


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--cli", required=True)
    parser.add_argument("--stemming", type=int, default=1)
    options = parser.parse_args()
    cases = [aliases, dropping_keys_spares_a_new_index, queries_overlap_the_move_of_an_alias,
             cursors_survive_the_move_of_an_alias, aliases_in_transactions, aliases_need_the_rights_to_both_indexes,
             aliases_are_dumped, settings, languages, json_documents, costly_paths, filtered_indexes, vector_types,
             declared_breadth, suffix_trie_and_signed_parameters, several_distances, glide_gets_arrays]
    with stopped_at_end(ServerProcess(options.server, *"--dir DATA --appendonly yes --search-timeout 0".split())) as server:
        for case in cases:
            print(case.__name__, flush=True)
            client = Client(server)
            answers(client, "FLUSHALL")
            case(server, client, options)


if __name__ == "__main__":
    main()
