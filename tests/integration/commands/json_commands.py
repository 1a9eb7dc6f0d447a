#!/usr/bin/python3
"""Tests the JSON commands: json_commands.py --server PROGRAM [--scripts 0|1] [--group 0|1]"""

import argparse
import itertools
import json
import shlex
import threading

import redis
from group_process import Group, ask_all, until
from server_process import ServerProcess, stopped_at_end
from wire import Client, Failure, encode, expect

DOCUMENT = '{"s":"ab","n":1,"r":2.0,"b":true,"z":null,"a":[1,"x",[2]],"e":[],"o":{"s":"c","n":5,"a":[7]}}'
NO_KEY = Failure("a key that doesn't exist")
NO_PATH = Failure("does not exist")


class Protocols(tuple):
    """The replies in RESP2 and in RESP3."""


def by_protocol(resp2, resp3):
    return Protocols((resp2, resp3))


# Each row runs on a fresh copy of DOCUMENT in the key k. It has a command and its reply, and if the command changes
# something, a path and the new text of its matches. A Failure is a part of the error.
ROWS = [
    ("GET k", DOCUMENT), ("GET k $", "[%s]" % DOCUMENT), ("GET k .o.n", "5"), ("GET k ..n", "1"), ("GET k $..n", "[1,5]"),
    ("GET k $.x", "[]"), ("GET k n .x", Failure("ERR Path '.x' does not exist")), ("GET none", None), ("GET k $x", NO_PATH),
    ("GET k n r", '{"n":1,"r":2.0}'), ("GET k n $.x", '{"n":[1],"$.x":[]}'), ("GET k NOESCAPE FORMAT STRING s", '"ab"'),
    ("GET k INDENT - o NEWLINE / SPACE _", '{/-"s":_"c",/-"n":_5,/-"a":_[/--7/-]/}'), ("GET k space", NO_PATH),
    ("GET k FORMAT EXPAND", Failure("FORMAT")), ("GET k $.a[", Failure("at position 5")), ("GET k ''", Failure("at position 1")),
    ("MGET k none text k $.n", ["[1]", None, None, "[1]"]), ("MGET k n", ["1"]), ("MGET k x", [None]),
    ("MGET k k $[", Failure("at position 3")),
    ("SET k $..n 0", "OK", "$..n", "[0,0]"), ("SET k o.x [1]", "OK", "$.o.x", "[[1]]"), ("SET k . 1 XX", "OK", "$", "[1]"),
    ("SET k $.x 1 NX", "OK", "$.x", "[1]"), ("SET k $.x 1 XX", None), ("SET k $.n 2 NX", None), ("SET k $ 1 NX", None),
    ("SET k $.x.y 1", None), ("SET k $.a[3] 1", Failure("out of range")), ("SET none $ 1 XX", None),
    ("SET none $.a 1", Failure("ERR new objects must be created at the root")), ("SET k $ 1 NX XX", Failure("syntax")),
    ("SET k $.n '[1,\n x]'", Failure("ERR expected value at line 2 column 2")), ("SET k $ ''", Failure("line 1")),
    ("SET k $ 1 FPHA FP16", Failure("FPHA")), ("SET k $..x 1", Failure("wrong static path")), ("SET k a:b['*'] 1", None),
    ("MSET k $.x {} k $.x.y 2", "OK", "$.x", '[{"y":2}]'), ("MSET k $.n 2 k $.n x", Failure("expected value")),
    ("MSET k $.n 2 k $.x.y 1", Failure("'$.x.y' does not")), ("MSET k $.n 2 none $.a 1", Failure("at the root")),
    ("MSET k $.n 2 k", Failure("wrong number")),
    ("""MERGE k $.o '{"s":null,"a":1,"x":2}'""", "OK", "$.o", '[{"n":5,"a":1,"x":2}]'), ("MERGE k $.x.y 1", None),
    ("DEL k $..n", 2, "$..n", "[]"), ("FORGET k a[0]", 1, "$.a", '[["x",[2]]]'), ("DEL k", 1, "$", None),
    ("DEL k $.x", 0), ("DEL none", 0), ("DEL k $.a[-9]", 0),
    ("CLEAR k $.o.*", 2, "$.o", '[{"s":"c","n":0,"a":[]}]'), ("CLEAR k", 1, "$", "[{}]"), ("CLEAR k e", 0), ("CLEAR none", NO_KEY),
    ("TOGGLE k $['b','n']", [0, None], "$.b", "[false]"), ("TOGGLE k b", "false", "$.b", "[false]"),
    ("TOGGLE k n", Failure("not a bool")), ("TOGGLE none $", NO_KEY),
    ("TYPE k", by_protocol("object", ["object"])), ("TYPE none $", by_protocol(None, [None])), ("TYPE k x", by_protocol(None, [None])),
    ("TYPE k $.*", by_protocol(kinds := "string integer number boolean null array array object".split(), [kinds])),
    ("NUMINCRBY k $['n','s','r'] 2", by_protocol("[3,null,4.0]", [3, None, 4.0]), "$['n','r']", "[3,4.0]"),
    ("NUMMULTBY k ..n 0.5", by_protocol("2.5", [0.5, 2.5]), "$..n", "[0.5,2.5]"),
    ("NUMPOWBY k o.n 3", by_protocol("125", [125]), "$.o.n", "[125]"), ("NUMINCRBY k $.x 1", by_protocol("[]", [])),
    ("NUMINCRBY k s 1", by_protocol(Failure("does not contains a number"), [None])), ("NUMINCRBY none $ 1", NO_KEY),
    ("NUMMULTBY k $.r 1e308", Failure("not a number")), ("NUMINCRBY k $.n true", Failure("ERR")),
    ("""STRAPPEND k $.o.* '"é"'""", [3, None, None], "$.o.s", '["cé"]'), ("""STRAPPEND k ..s '"d"'""", 2, "$..s", '["abd","cd"]'),
    ("""STRAPPEND k '"d"'""", Failure("not a string")), ("STRAPPEND k s 1", Failure("ERR")),
    ("STRLEN k $.o.*", [1, None, None]), ("STRLEN k ..s", 2), ("STRLEN k x", NO_PATH), ("STRLEN none", None), ("STRLEN none $", NO_KEY),
    ("STRLEN k n", Failure("expected string but found integer")),
    ("ARRAPPEND k $..a 8 9", [5, 3], "$.o.a", "[[7,8,9]]"), ("ARRAPPEND k * 8", 1, "$.a[-1]", "[8]"), ("ARRAPPEND k $.n 1", [None]),
    ("ARRAPPEND k n 1", Failure("not an array")), ("ARRAPPEND k a 1 x", Failure("expected value")),
    ("ARRINSERT k $..a -1 8", [4, 2], "$..a", '[[1,"x",8,[2]],[8,7]]'), ("ARRINSERT k $..a 2 8", Failure("out of bounds")),
    ("ARRINSERT k a x 8", Failure("not an integer")),
    ("ARRPOP k $['a','e','n']", ["[2]", None, None], "$.a", '[[1,"x"]]'), ("ARRPOP k a -9", "1", "$.a", '[["x",[2]]]'),
    ("ARRPOP k e", None), ("ARRPOP k", Failure("not an array")),
    ("ARRTRIM k $..a 1 1", [1, 0], "$..a", '[["x"],[]]'), ("ARRTRIM k a -2 99", 2, "$.a", '[["x",[2]]]'),
    ("ARRINDEX k $['a','e','n'] [2]", [2, -1, None]), ("ARRINDEX k a 1.0", -1), ("ARRINDEX k a 1 1", -1), ("ARRINDEX k a [2] 0 2", -1),
    ("ARRINDEX k a [2] -1 0", 2), ("ARRINDEX k n 1", Failure("expected array")), ("ARRINDEX none $ 1", NO_PATH),
    ("ARRLEN k $.o.*", [None, None, 1]), ("ARRLEN k a", 3), ("ARRLEN k", Failure("not an array")), ("ARRLEN none", None),
    ("OBJKEYS k $['a','o']", [None, ["s", "n", "a"]]), ("OBJKEYS k ['o','o']", ["s", "n", "a"]), ("OBJKEYS k x", None),
    ("OBJKEYS k a", Failure("not an object")), ("OBJKEYS none $", NO_KEY),
    ("OBJLEN k", 8), ("OBJLEN k $['a','o']", [None, 3]), ("OBJLEN k x", None), ("OBJLEN none $", NO_PATH),
    ("RESP k o", ["{", "s", "c", "n", 5, "a", ["[", 7]]), ("RESP k x", NO_PATH), ("RESP none", None),
    ("RESP k $['b','z','r']", by_protocol(["true", None, "2"], ["true", None, 2.0])),
    ("DEBUG MEMORY none", 0), ("DEBUG MEMORY none $", []), ("DEBUG MEMORY k x", NO_PATH),
]


def same(reply, wanted, what=""):
    """Compares types too, so that 1 differs from 1.0."""
    if isinstance(wanted, Failure):
        is_same = isinstance(reply, Failure) and wanted in reply
    else:
        is_same = not isinstance(reply, Failure) and repr(decoded(reply)) == repr(wanted)
    expect(is_same, "%s: %.300r, not %.300r" % (what, reply, wanted))


def decoded(reply):
    if isinstance(reply, list):
        return [decoded(part) for part in reply]
    return reply.decode() if isinstance(reply, bytes) else reply


def words_of(line):
    """Splits at blanks. Only a quote at the start of a word quotes it."""
    return [word[1:-1] if word[0] == "'" else word for word in shlex.split(line, posix=False)]


def answers(client, line, wanted="OK"):
    same(client.ask(*words_of(line)), wanted, line)


def run_rows(client, run, listener=None):
    """A command that changes nothing must leave the document as it was, and must send no event."""
    answers(client, "SET text x")
    for line, wanted, *change in ROWS:
        same(client.ask("JSON.SET", "k", "$", DOCUMENT), "OK")
        words = words_of("JSON." + line)
        same(run(words), wanted[client.protocol - 2] if isinstance(wanted, Protocols) else wanted, line)
        path, text = change or (".", DOCUMENT)
        same(client.ask("JSON.GET", "k", path), text, "after " + line)
        if listener:
            client.ask("PUBLISH", "__keyspace@0__:k", "end")
            event = words[0].lower().replace("forget", "del")
            events = ["json.set"] + [event] * bool(change) * (2 if event == "json.mset" else 1)
            same(list(iter(lambda: listener.read()[2], b"end")), events, "the events of " + line)
    answers(client, "EXISTS none", 0)


def replies_and_events(server, client):
    listener = Client(server)
    answers(client, "CONFIG SET notify-keyspace-events Kd")
    listener.ask("SUBSCRIBE", "__keyspace@0__:k")
    run_rows(client, lambda words: client.ask(*words), listener)
    client.ask("CONFIG", "SET", "notify-keyspace-events", "")
    listener.close()


def transactions(server, _):
    client = Client(server, 3)

    def in_transaction(words):
        client.connection.sendall(encode("MULTI") + encode(*words) + encode("EXEC"))
        same([client.read(), client.read()], ["OK", "QUEUED"])
        return client.read()[0]

    run_rows(client, in_transaction)
    answers(client, "WATCH k")
    answers(Client(server), "JSON.NUMINCRBY k n 1", "2")
    answers(client, "MULTI")
    answers(client, "EXEC", None)


def scripts(_, client):
    script = """local reply = redis.pcall(unpack(ARGV))
        if type(reply) == 'table' and reply.ok then return reply.ok end return reply"""
    run_rows(client, lambda words: client.ask("EVAL", script, 3, "k", "none", "text", *words))


def other_types(server, client):
    answers(client, "SET k x")
    for line, _, *change in ROWS:
        words = words_of("JSON." + line)
        if words[1] == "k" and change:
            same(client.ask(*words), Failure("WRONGTYPE Existing key has wrong Redis type"), line)
    for name in "GET TYPE STRLEN OBJKEYS RESP".split():
        answers(client, "JSON.%s k" % name, Failure("WRONGTYPE"))
    answers(client, "JSON.SET d $ [1]")
    for line in ("GET d", "HLEN d", "LLEN d", "APPEND d x", "SADD d x", "XLEN d", "SORT d"):
        answers(client, line, Failure("WRONGTYPE"))


def key_commands(_, client):
    for line, wanted in [
        ("JSON.SET k $ [1]", "OK"), ("SET text x", "OK"), ("TYPE k", "ReJSON-RL"), ("OBJECT ENCODING k", "raw"),
        ("SCAN 0 TYPE ReJSON-RL COUNT 100000", ["0", ["k"]]), ("EXPIREAT k 4000000000", 1), ("JSON.SET k $ [2]", "OK"),
        ("COPY k copy", 1), ("JSON.ARRAPPEND k . 3", 2), ("RENAME k moved", "OK"), ("EXPIRETIME moved", 4000000000),
        ("JSON.MGET k copy moved .", [None, "[2]", "[2,3]"]), ("JSON.DEL moved $[*]", 2), ("JSON.GET moved", "[]"),
    ]:
        answers(client, line, wanted)
    client.ask("JSON.SET", "k", "$", json.dumps({"a": "x" * 50000}))
    sizes = [client.ask("MEMORY", "USAGE", "k"), *client.ask("JSON.DEBUG", "MEMORY", "k", "$.a")]
    expect(all(50000 <= size < 100000 for size in sizes), sizes)


def introspection(server, _):
    client = Client(server, 3)
    modules = client.ask("MODULE", "LIST")
    expect(b"ReJSON" in [module[b"name"] for module in modules], modules)
    same(client.ask("HELLO")[b"modules"], modules)
    expect(b"module:name=ReJSON,ver=20800," in client.ask("INFO"), "INFO names the module")
    names = set(client.ask("ACL", "CAT", "json"))
    same(sorted(client.ask("COMMAND", "LIST", "FILTERBY", "MODULE", "ReJSON")), decoded(sorted(names | {b"json.debug"})))
    same(client.ask("COMMAND", "DOCS", "JSON.SET")[b"json.set"][b"group"], "json")
    answers(client, "COMMAND GETKEYS JSON.MSET a $ 1 b $ 2", ["a", "b"])
    answers(client, "COMMAND GETKEYS JSON.MGET a b $", ["a", "b"])
    answers(client, "COMMAND GETKEYS JSON.DEBUG MEMORY a $", ["a"])


def permissions(server, client):
    answers(client, "ACL SETUSER u on nopass +@json ~mine:* %R~read:* %W~write:*")
    user = Client(server)
    answers(user, "AUTH u x")
    answers(user, "JSON.SET mine:1 $ 1")
    answers(user, "JSON.MGET mine:1 read:1 .", ["1", None])
    for line in ("GET mine:1", "JSON.SET read:1 $ 1", "JSON.MGET mine:1 k .", "JSON.MSET mine:1 $ 1 k $ 1", "JSON.ARRPOP write:1"):
        answers(user, line, Failure("NOPERM"))


def tracking(server, client):
    listener, reader = Client(server), Client(server)
    reader.ask("CLIENT", "TRACKING", "ON", "REDIRECT", listener.ask("CLIENT", "ID"))
    listener.ask("SUBSCRIBE", "__redis__:invalidate")
    answers(client, "JSON.MSET a $ [1] b $ [1]")
    answers(reader, "JSON.MGET a b .", ["[1]", "[1]"])
    answers(client, "JSON.ARRAPPEND a $[0] 2", [None])
    answers(client, "JSON.ARRAPPEND b $ 2", [2])
    same(listener.read()[2], ["b"])


def large_documents(server, client):
    """These commands run in the job pool, and their filters read values that are stored in pieces."""
    items = [{"id": number, "name": "item %d" % number} for number in range(20000)]
    document = {"items": items, "texts": ["ab" * 20000 + "c", "ab" * 20000], "copy": items[:1000], "same": [items[:1000]]}
    same(client.ask("JSON.SET", "k", "$", json.dumps(document)), "OK")
    expect(json.loads(client.ask("JSON.GET", "k")) == document, "the document comes back")
    answers(client, 'JSON.GET k $.items[?(@.name=~"1999[89]$")].id', "[19998,19999]")
    answers(client, "JSON.GET k $.items[-19999::9000].id", "[1,9001,18001]")
    answers(client, 'JSON.STRLEN k $.texts[?(@=~"^(ab)+c")]', [40001])
    answers(client, "JSON.STRLEN k $.texts[?(@<$.texts[0])]", [40000])
    answers(client, "JSON.ARRLEN k $.same[?(@==$.copy)]", [1000])
    answers(client, "JSON.DEL k $.items[?(@.id>=10)]", 19990)
    answers(client, "JSON.ARRLEN k items", 10)
    answers(client, "JSON.SET deep $ " + "[" * 128 + "]" * 128)
    answers(client, "JSON.SET deep $ " + "[" * 129 + "]" * 129, Failure("column 129"))
    answers(client, "JSON.CLEAR deep $" + "..*" * 9 + ".a", Failure("too much work"))
    answers(client, "JSON.GET deep $" + ".a" * 9000, Failure("longer than 16384"))


def many_keys_at_one_moment(server, client):
    """With this many keys, JSON.MGET runs in the job pool while a worker runs the writes."""
    is_done = threading.Event()

    def write():
        writer, numbers = Client(server), itertools.count()
        while not is_done.is_set():
            ask_all(writer, [("JSON.MSET", "a", "$", number, "b", "$", number) for number in itertools.islice(numbers, 50)])

    thread = threading.Thread(target=write)
    thread.start()
    try:
        for _ in range(30):
            first, *_, last = client.ask("JSON.MGET", "a", *["none"] * 3000, "b", ".")
            expect(first == last, "JSON.MGET saw half of a JSON.MSET")
    finally:
        is_done.set()
        thread.join()


def redis_py(server, _):
    documents = redis.Redis(port=server.port).json()
    expect(documents.set("k", "$", {"a": [1], "b": True}), "set")
    same([documents.arrappend("k", "$.a", {"c": None}), documents.toggle("k", ".b")], [[2], False])
    same(documents.get("k"), {"a": [1, {"c": None}], "b": False})


def glide(server, _):
    client = Client(server, 3)
    answers(client, "CLIENT SETINFO LIB-NAME GlideJS")
    answers(client, "JSON.SET k $ 1")
    answers(client, "JSON.NUMINCRBY k $ 1", "[2]")
    answers(client, "JSON.TYPE k $", ["integer"])


def groups(program):
    """A follower reads several keys, and applies what the leader has changed."""
    with Group(program, "--threads", 1) as group:
        leader = group.leader().client()
        answers(leader, "JSON.MSET {k}a $ [1] {k}b $ 2")
        answers(leader, "JSON.ARRAPPEND {k}a $ 3", [2])
        answers(leader, "JSON.MGET {k}a {k}b .", ["[1,3]", "2"])
        reader = group.followers()[0].client()
        answers(reader, "READONLY")
        until(lambda: reader.ask("JSON.MGET", "{k}a", "{k}b", ".") == [b"[1,3]", b"2"], "the follower has both documents")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--scripts", type=int, default=1)
    parser.add_argument("--group", type=int, default=1)
    options = parser.parse_args()
    cases = [replies_and_events, transactions, other_types, key_commands, introspection, permissions, tracking,
             large_documents, many_keys_at_one_moment, redis_py, glide]
    with stopped_at_end(ServerProcess(options.server, "--threads", "2")) as server:
        for case in cases + [scripts] * options.scripts:
            print(case.__name__, flush=True)
            client = Client(server)
            answers(client, "FLUSHALL")
            case(server, client)
    if options.group:
        groups(options.server)


if __name__ == "__main__":
    main()
