#!/usr/bin/python3
"""Tests the options of FT.CREATE, aliases and FT.CONFIG: search_schemas.py --server PROGRAM --cli PROGRAM [--stemming 0|1]"""

import argparse
import os
import signal
import subprocess

from group_process import ask_all
from search import answers, refuses, run, same, user_with, vector
from server_process import TIMEOUT_S, ServerProcess, stopped_at_end
from wire import Client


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


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--cli", required=True)
    parser.add_argument("--stemming", type=int, default=1)
    options = parser.parse_args()
    cases = [aliases, aliases_in_transactions, aliases_need_the_rights_to_both_indexes, aliases_are_dumped, settings, languages]
    with stopped_at_end(ServerProcess(options.server, *"--dir DATA --appendonly yes --search-timeout 0".split())) as server:
        for case in cases:
            print(case.__name__, flush=True)
            client = Client(server)
            answers(client, "FLUSHALL")
            case(server, client, options)


if __name__ == "__main__":
    main()
