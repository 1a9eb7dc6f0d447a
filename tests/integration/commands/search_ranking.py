#!/usr/bin/python3
"""Tests ranked text search, and compares it with Debian's RediSearch 1.2: search_ranking.py --server PROGRAM"""

import argparse
import math
import random

from group_process import ask_all
from redis_process import RedisProcess
from search import answers, refuses, run, same
from server_process import ServerProcess, stopped_at_end
from wire import Client, connect, expect

MODULE = "/usr/lib/redis/modules/redisearch.so"
PAGES = {
    "a": ("title", "Running dogs", "body", "A dog runs home", "n", 3),
    "b": ("title", "Cats", "body", "dog dog dog", "n", 1),
    "c": ("title", "Birds", "body", "one dog among many other words in here", "code", "runs", "n", 2),
    "d": ("title", "", "body", "nothing"),
}


def fill(client):
    answers(client, "FLUSHALL")
    answers(client, "FT.CREATE i SCHEMA title TEXT WEIGHT 5 INDEXEMPTY body AS text TEXT WITHSUFFIXTRIE code TEXT NOSTEM n NUMERIC")
    ask_all(client, [("HSET", key, *fields) for key, fields in PAGES.items()])
    return client


def keys(client, query, *options):
    reply = run(client, "FT.SEARCH i", query, "NOCONTENT", "DIALECT", 2, *options)
    expect(isinstance(reply, list), "%s: %s" % (query, reply))
    return "".join(reply[1:])


def scores(client, query, *options):
    reply = run(client, "FT.SEARCH i", query, "NOCONTENT", "WITHSCORES", "LIMIT", 0, 1000, *options)
    return dict(zip(reply[1::2], map(float, reply[2::2])))


def order(_, client):
    for query, wanted in (("dog", "abc"), ("@text:dog", "bac"), ("dog ~birds", "cab"), ("cats | birds", "bc"),
                          ("cats | birds=>{$weight: 9}", "cb"), ("~birds", "cabd")):
        same(keys(client, query), wanted, query)
    same([keys(client, "@text:dog", "LIMIT", at, 1) for at in range(3)], list("bac"))
    same(keys(client, "dog", "SORTBY", "n"), "bca")


def scorers(server, client):
    def near(got, wanted):
        expect(math.isclose(got, wanted, rel_tol=1e-4), "%r is not %r" % (got, wanted))

    bm25 = math.log(1 + 3.5 / 1.5) * 5 * 2.2 / (5 + 1.2 * (0.25 + 0.75 * 4 / (21 / 4)))
    tfidf = 5 * math.log2(1 + 4)
    for name, wanted in (("BM25STD", bm25), ("bm25", bm25), ("BM25STD.TANH", math.tanh(bm25 / 4)), ("BM25STD.NORM", 1),
                         ("TFIDF", tfidf / 3), ("TFIDF.DOCNORM", tfidf / 4), ("DISMAX", 5), ("DOCSCORE", 1)):
        near(scores(client, "cats", "SCORER", name)["b"], wanted)
    near(scores(client, "cats=>{$weight: 0.5}")["b"], bm25 / 2)
    refuses(client, "FT.SEARCH i dog SCORER best", "No such scorer best")
    line = "FT.SEARCH i cats SCORER DISMAX WITHSCORES WITHSORTKEYS RETURN 1 title"
    answers(client, line + " SORTBY n", [1, "b", "5", "#1", ["title", "Cats"]])
    same(run(Client(server, 3), line)["results"],
         [{"id": "b", "score": 5, "sortkey": None, "extra_attributes": {"title": "Cats"}, "values": []}])


def phrases(_, client):
    """A phrase may omit the stop words of a text, but no other word."""
    ask_all(client, [("HSET", "e", "title", "The Bank OF the Americas"), ("HSET", "f", "title", "bank north americas of")])
    for query, wanted in (('"bank americas"', "e"), ('@title:"bank of americas"', "e"), ('"bank of the americas"', "e"),
                          ('"bank the of americas"', ""), ('"of bank"', ""), ('"americas of"', "f"), ('"of americas"', "e")):
        same(keys(client, query), wanted, query)
    same(keys(client, '"bank americas"', "NOSTOPWORDS"), "")
    # Trying every start in the run of stop words would take a billion steps.
    ask_all(client, [("HSET", "g", "title", "fox " + "a " * 50000 + "dog a the dog the a the fox")])
    for query, wanted in (('"a fox"', "g"), ('"dog a fox"', "g"), ('"a a fox"', ""), ('"fox the dog"', "")):
        same(keys(client, query), wanted, query)
    answers(client, "FT.DROPINDEX i")
    answers(client, "FT.CREATE i STOPWORDS 1 north SCHEMA title TEXT")
    same(keys(client, '"bank americas"'), "f")


def stems(_, client):
    for query, wanted in (("@title:runs", "a"), ('@title:"runs"', ""), ('"dog run"', ""), ('"dog runs"', "a"), ("@code:run", ""),
                          ("@code:runs", "c"), ('@title:""', "d"), ("@title:''", "d"), ('""', "d")):
        same(keys(client, query), wanted, query)
    same((keys(client, "bird"), keys(client, "bird", "VERBATIM"), keys(client, "bird", "LANGUAGE", "english")), ("c", "", "c"))
    answers(client, "FT.EXPLAIN i @title:dog VERBATIM", "TEXT @title has exactly dog\n")
    client.ask("HSET", "e", "t", "Häuser", "u", "cats")
    for lines, query in ((["FT.CREATE i LANGUAGE german SCHEMA t TEXT"], "haus"),
                         (["FT.CREATE i SCHEMA n NUMERIC", "FT.ALTER i SCHEMA ADD u TEXT"], "cat")):
        for line in ["FT.DROPINDEX i", *lines]:
            answers(client, line)
        same(keys(client, query), "e", lines)


def highlights(_, client):
    answers(client, "FT.SEARCH i 'dog home' HIGHLIGHT",
            [1, "a", ["title", "Running <b>dogs</b>", "body", "A <b>dog</b> runs <b>home</b>", "n", "3"]])
    answers(client, "FT.SEARCH i 'run* home' RETURN 3 title text n HIGHLIGHT FIELDS 2 text n TAGS [ ]",
            [1, "a", ["title", "Running dogs", "text", "A dog [runs] [home]", "n", "3"]])
    refuses(client, "FT.SEARCH i dog HIGHLIGHT FIELDS 1 x", "`x`")
    refuses(client, "FT.SEARCH i dog HIGHLIGHT TAGS [", "for TAGS")


def summaries(_, client):
    client.ask("HSET", "e", "title", "fox news", "body", " a b c fox d e f g h\n foxes, fox i j fox k", "code", " x y  z w")
    for options, title, text, code in (
            ("", "fox news... ", "a b c fox d e f g h\n foxes, fox i j fox k... ", "x y  z w"),
            ("LEN 3 SEPARATOR | HIGHLIGHT TAGS [ ]", "[fox] news|", "c [fox] d|h\n [foxes], [fox]|j [fox] k|", "x y  z"),
            ("FIELDS 1 text FRAGS 2 LEN 1 HIGHLIGHT FIELDS 1 title", "<b>fox</b> news", "fox... foxes,... ", " x y  z w")):
        answers(client, "FT.SEARCH i fox SUMMARIZE " + options, [1, "e", ["title", title, "body", text, "code", code]])
    answers(client, "FT.SEARCH i nothing RETURN 1 title SUMMARIZE", [1, "d", ["title", ""]])
    refuses(client, "FT.SEARCH i fox SUMMARIZE LEN 0", "for LEN")


def listed_keys(_, client):
    for options, wanted in (("4 d c a missing", [2, "a", "c"]), ("3 c a a", [2, "a", "c"]), ("2 b c LIMIT 1 1", [2, "c"]),
                            ("2 a c SORTBY n LIMIT 0 1", [2, "c"]), ("1 b LIMIT 0 0", [1]), ("0", [0])):
        answers(client, "FT.SEARCH i dog NOCONTENT INKEYS " + options, wanted)
    answers(client, "FT.CREATE v SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2")
    for key, vector in (("near", "abcA"), ("far", "abcB"), ("farthest", "abcC")):
        client.ask("HSET", key, "v", vector)
    answers(client, "FT.SEARCH v '*=>[KNN 1 @v $v]' PARAMS 2 v abcA NOCONTENT INKEYS 2 farthest far", [1, "far"])


def word_order(_, client):
    """SLOP and INORDER are accepted where they cannot change the matches."""
    for query in ("*", "dog @n:[2 3]", "cats | birds", '"dog runs"'):
        same(keys(client, query, "SLOP", 0, "INORDER"), keys(client, query), query)
    same(keys(client, "home dog", "SLOP", -1), "a")
    refuses(client, "FT.SEARCH i 'home dog' INORDER", "INORDER between words is not")
    refuses(client, "FT.SEARCH i 'cats | (home dog)' SLOP 1", "SLOP between words is not")


def booleans(_, client):
    answers(client, "FT.CREATE j ON JSON SCHEMA $.on AS on TAG")
    for key, value in (("x", "true"), ("y", "false"), ("z", '"true"')):
        client.ask("JSON.SET", key, "$", '{"on":%s}' % value)
    answers(client, "FT.SEARCH j * RETURN 1 on SORTBY on", [3, "y", ["on", "0"], "x", ["on", "1"], "z", ["on", "true"]])
    answers(client, "FT.SEARCH j @on:{false} RETURN 1 on DIALECT 3", [1, "y", ["on", "[false]"]])
    answers(client, "FT.AGGREGATE j * LOAD 2 @__key @on FILTER @on==1", [1, ["__key", "x", "on", "1"]])
    answers(client, "FT.CREATE off ON JSON FILTER @on==0 SCHEMA $.on AS on TAG")
    answers(client, "FT.SEARCH off * NOCONTENT", [1, "y"])


def declarations(server, client):
    answers(client, "FT.ALTER i SKIPINITIALSCAN SCHEMA ADD more TEXT WEIGHT 0.5")
    fields = run(Client(server, 3), "FT.INFO i")["attributes"]
    same([(field.get("WEIGHT"), field["flags"]) for field in fields],
         [(5, ["INDEXEMPTY"]), (1, ["WITHSUFFIXTRIE"]), (1, ["NOSTEM"]), (None, []), (0.5, [])])


WORDS = """run runs running runner walk walked walking connect connected connection connections study studies studied
    quick quickly house houses housing river rivers mountain carry carries general generally""".split()


def load_both(client, peer, schema, texts):
    for each in (client, peer):
        answers(each, "FLUSHALL")
        answers(each, "FT.CREATE i SCHEMA " + schema)
    ask_all(client, [("HSET", key, "t", t, "u", u) for key, (t, u) in texts.items()])
    ask_all(peer, [("FT.ADD", "i", key, 1, "FIELDS", "t", t, "u", u) for key, (t, u) in texts.items()])


def beside_redisearch(_, client):
    """That version has no BM25STD, rounds the IDF, does not stem a negated word, and takes stems for fuzzy matches."""
    chance = random.Random(1)
    texts = {"k%d" % i: [" ".join(chance.choices(WORDS, k=chance.randint(1, most))) for most in (2, 6)] for i in range(120)}
    with stopped_at_end(RedisProcess("--loadmodule", MODULE, "SAFEMODE", "TIMEOUT", "0")) as process:
        peer = Client(process, connection=connect(process, unix=True))
        load_both(client, peer, "t TEXT WEIGHT 3 u TEXT", texts)
        for word, other in zip(WORDS, chance.sample(WORDS, len(WORDS))):
            for form in ("{0}", "{0} {1}", "{0}|{1}", '{0} -"{1}"', "{0} ~{1}", "{2}*"):
                query = form.format(word, other, word[:3])
                same(sorted(scores(client, query)), sorted(scores(peer, query)), query)
            for query in (word, "%s %s" % (word, other), "%s|%s" % (word, other)):
                ours, theirs = (scores(each, query, "VERBATIM", "SCORER", "DISMAX") for each in (client, peer))
                same(ours, theirs, "the weighted frequencies of " + query)
        load_both(client, peer, "u TEXT NOSTEM", texts)
        for word in WORDS:
            fuzzy = "%" + word[:-1] + "x%"
            same(sorted(scores(client, fuzzy)), sorted(scores(peer, fuzzy)), fuzzy)
            ours, theirs = (scores(each, word, "VERBATIM", "SCORER", "TFIDF") for each in (client, peer))
            same(ranks(ours), ranks(theirs), "the order of " + word)


def ranks(scored):
    return {key: sum(other > score * 1.001 for other in scored.values()) for key, score in scored.items()}


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    options = parser.parse_args()
    with stopped_at_end(ServerProcess(options.server, "--search-timeout", "0")) as server:
        for case in (order, scorers, phrases, stems, highlights, summaries, listed_keys, word_order, booleans, declarations,
                     beside_redisearch):
            print(case.__name__, flush=True)
            case(server, fill(Client(server)))


if __name__ == "__main__":
    main()
