#!/usr/bin/python3
"""What the server tells about itself, beside what Redis tells: COMMAND INFO, COMMAND DOCS, COMMAND GETKEYS, INFO.

    introspection.py --server build/dev/bin/blitzdb-server [--redis redis-server]

Every command that both have must look the same to a client's library: arity, flags, positions of keys, key
specifications, categories, tips, group, version, arguments. Summaries, complexities and histories are our own words;
they must be there. Fields of INFO that Redis has and we do not are written down here.

Beside Redis 8 only the commands on data that are new or have changed since 7.0 are compared.
"""

import argparse
import re
import sys

sys.dont_write_bytecode = True
from collection_stream import CollectionGenerator  # noqa: E402
from redis_process import RedisProcess, need_redis, redis_release  # noqa: E402
from server_process import ServerProcess  # noqa: E402
from wire import Client, client_of, expect  # noqa: E402

# What differs on purpose: (command, what) -> why.
DELIBERATE = {
    ("client|reply", "flags"): "no_multi: muted answers would be missing in that of EXEC",
    ("client|kill", "arguments"): "MAXAGE is of Redis 7.4",
    ("client|kill", "versions"): "the same",
    ("client|list", "versions"): "fields of Redis 7.2 and 7.4",
    ("xadd", "arguments"): "no IDMP and IDMPAUTO",
    ("xreadgroup", "arguments"): "no CLAIM",
    ("xinfo|stream", "versions"): "the fields of Redis 7.2",
    **{
        (name, "flags"): "without noscript, as in Redis 7.2"
        for name in "blpop brpop blmove brpoplpush bzpopmin bzpopmax wait".split()
    },
}

# Commands with other arguments than in Redis 7.0, and those that it lacks.
NEWER = {b"zrank", b"zrevrank", b"hscan", b"set", b"bitop", b"delex", b"digest", b"msetex"} | set(
    b"hexpire hpexpire hexpireat hpexpireat httl hpttl hexpiretime hpexpiretime hpersist hgetdel hgetex hsetex".split()
)
NEWER |= set(b"xadd xtrim xclaim xsetid xreadgroup xdelex xackdel xinfo|consumers xinfo|stream".split())
NEWER |= set(b"zunion zunionstore zinter zinterstore".split())
NEWER |= {b"xgroup|" + name for name in b"create createconsumer delconsumer destroy setid".split()}
# Of these groups all commands must be there.
GROUPS = {b"hash", b"set", b"sorted-set", b"list", b"geo", b"hyperloglog", b"stream"}

SECTIONS = "server clients memory persistence stats replication cpu modules cluster keyspace".split()

# Fields of INFO that Redis has and this server has not: none.
ABSENT_FIELDS = set()

# Words that Redis uses for its own keeping of commands, and that no library acts upon.
INTERNAL_FLAGS = {b"syscmd"}

# Asked of both, with the same answer.
GETKEYS = """
set a b|nosuch a|set a|ping a|mset a 1 b 2|mset a 1 b|eval x 2 a b|eval x 5 a b|eval x 0|eval x abc a|eval x -1 a|copy a b
del a b|object encoding a|memory usage a|object foo a|rename a b|watch a b|eval_ro x 1 a|fcall f 1 k a|subscribe a|getex a
touch a|get a|set a b get|set a b keepttl|msetnx a 1 b 2|lcs a b|bitop and a b c|bitfield a get u8 0|bitfield a set u8 0 1
set a b ifeq c|delex a|delex a ifne b|msetex 2 a 1 b 2 nx|msetex 3 a 1 b 2|msetex 2 a 1 b|msetex 0 a 1
xread count 1 streams a streams 0 0|xread streams a b c|xreadgroup group streams streams streams a >|xinfo groups a
publish a b|config get a|client id a|sort a|sort a store b|sort a by store get limit limit 0 1 store b store c|sort a limit store
""".replace("\n", "|").strip("|").split("|")


def as_dict(pairs):
    return dict(zip(pairs[::2], pairs[1::2]))


def described(entry):
    """An entry of COMMAND INFO without order and without notes."""
    name, arity, flags, first, last, step, categories, tips, keys, children = entry
    specifications = []
    for each in keys:
        fields = as_dict(each)
        fields.pop(b"notes", None)
        fields[b"flags"] = sorted(fields[b"flags"])
        specifications.append(sorted(fields.items()))
    return {
        "arity": arity,
        "flags": set(flags),
        "keys": (first, last, step),
        "categories": set(categories),
        "tips": sorted(tips),
        "specifications": specifications,
        "subcommands": sorted(child[0] for child in children),
    }


def arguments_of(entries):
    """Arguments of COMMAND DOCS without summaries, in a form that can be compared."""
    found = []
    for entry in entries:
        fields = as_dict(entry)
        fields.pop(b"summary", None)
        fields.pop(b"display_text", None)
        if b"flags" in fields:
            fields[b"flags"] = sorted(fields[b"flags"])
        if b"arguments" in fields:
            fields[b"arguments"] = arguments_of(fields[b"arguments"])
        found.append(sorted(fields.items()))
    return found


def documented(document):
    fields = as_dict(document)
    return {
        "since": fields[b"since"],
        "group": fields[b"group"],
        "arguments": arguments_of(fields.get(b"arguments", [])),
        "versions": [version for version, _ in fields.get(b"history", [])],
        "deprecated": fields.get(b"deprecated_since"),
        "doc_flags": set(fields.get(b"doc_flags", [])) - INTERNAL_FLAGS,
    }


def all_commands(client):
    entries = client.ask("COMMAND")
    return {entry[0]: entry for parent in entries for entry in [parent] + parent[9]}


def all_documents(client):
    found = {}
    for name, document in as_dict(client.ask("COMMAND", "DOCS")).items():
        found[name] = document
        found.update(as_dict(as_dict(document).get(b"subcommands", [])))
    return found


def compare(what, ours, theirs, read, parts):
    """Compares every entry that both have; returns how many there are and the differences."""
    both = sorted(set(ours) & set(theirs))
    differences = []
    for name in both:
        mine, other = read(ours[name]), read(theirs[name])
        for part in parts:
            if part == "subcommands":  # theirs must be there, and there may be more
                differs = not set(other[part]) <= set(mine[part])
            else:
                differs = mine[part] != other[part]
            if differs and (name.decode(), part) not in DELIBERATE:
                differences.append("%s %s: %s is %r, not %r" % (what, name.decode(), part, mine[part], other[part]))
    return len(both), differences


def check_commands(ours, theirs, is_newer):
    chosen = lambda entries: {name: entry for name, entry in entries.items() if (name in NEWER) == is_newer}
    mine, other = chosen(all_commands(ours)), chosen(all_commands(theirs))
    parts = ["arity", "flags", "keys", "categories", "tips", "specifications", "subcommands"]
    count, differences = compare("COMMAND INFO", mine, other, described, parts)
    expect(count >= (len(NEWER) if is_newer else 250), "only %d commands in common" % count)
    documents, their_documents = chosen(all_documents(ours)), chosen(all_documents(theirs))
    wanted = {name for name, document in their_documents.items() if as_dict(document)[b"group"] in GROUPS}
    differences += ["%s is missing" % name.decode() for name in sorted(wanted - set(mine))]
    parts = ["since", "group", "arguments", "versions", "deprecated", "doc_flags"]
    documented_count, more = compare("COMMAND DOCS", documents, their_documents, documented, parts)
    expect(documented_count == count and set(documents) == set(mine), "every command is documented")
    for name, document in documents.items():
        fields = as_dict(document)
        takes_arguments = abs(mine[name][1]) > name.count(b"|") + 1 and not mine[name][9] and name not in their_documents
        if takes_arguments and b"arguments" not in fields:
            more.append("COMMAND DOCS %s has no arguments" % name.decode())
        for field in (b"summary", b"complexity"):
            if not fields.get(field):
                more.append("COMMAND DOCS %s has no %s" % (name.decode(), field.decode()))
        if name in their_documents and fields[b"summary"] == as_dict(their_documents[name])[b"summary"]:
            more.append("COMMAND DOCS %s: the summary is not ours" % name.decode())
    return count, differences + more


def check_getkeys(ours, theirs, is_newer):
    generator = CollectionGenerator(1)
    commands = [words.encode().split() for words in GETKEYS] + [generator.form()[-1] for _ in range(1500)]
    commands = [command for command in commands if (command[0].lower() in NEWER) == is_newer]
    commands = [command for command in commands if command[0].lower() != b"pfmerge" or len(command) > 2]  # 7.0 finds none
    differences = []
    for command in commands:
        for asked in ("GETKEYS", "GETKEYSANDFLAGS"):
            mine, other = (each.ask("COMMAND", asked, *command) for each in (ours, theirs))
            if mine != other:
                differences.append("COMMAND %s %r: %r, not %r" % (asked, b" ".join(command), mine, other))
    return len(commands) * 2, differences


def info_fields(client, section):
    """Names in an INFO section, without the numbers of databases and the names of commands."""
    return set(client.info(section))


def check_info(ours, theirs):
    """Every field that Redis shows of its own is there, in the same section."""
    ours.ask("SET", "k", "v")
    theirs.ask("SET", "k", "v")
    count, differences = 0, []
    for section in SECTIONS:
        names = info_fields(theirs, section)
        count += len(names)
        for name in sorted(names - info_fields(ours, section)):
            if name not in ABSENT_FIELDS:
                differences.append("INFO %s has no %s" % (section, name))
    for section in ("default", "all", "everything", None):
        asked = [section] if section else []
        headings = [re.findall(r"(?m)^# (\w+)\r$", each.ask("INFO", *asked).decode()) for each in (ours, theirs)]
        if headings[0] != headings[1]:
            differences.append("INFO %s shows %r, not %r" % (section, headings[0], headings[1]))
    for client in (ours, theirs):
        client.ask("GET")
        client.ask("GET", "k")
    for section, name in (("commandstats", "cmdstat_get"), ("errorstats", "errorstat_ERR")):
        mine, other = [re.findall(r"(\w+)=", each.info(section)[name]) for each in (ours, theirs)]
        if mine != other:
            differences.append("INFO %s: %s has %r, not %r" % (section, name, mine, other))
    mine, other = [
        re.findall(r"(p[\d.]+)=", each.info("latencystats")["latency_percentiles_usec_get"]) for each in (ours, theirs)
    ]
    if mine != other:
        differences.append("INFO latencystats: %r, not %r" % (mine, other))
    return count, differences


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--redis", default="redis-server", type=need_redis, help="the reference, Redis 7.0 or 8.8")
    options = parser.parse_args()
    server = ServerProcess(options.server, "--threads", "2")
    redis = RedisProcess(program=options.redis)
    differences = []
    try:
        ours, theirs = Client(server), client_of(redis)
        is_newer = redis_release(options.redis) >= (8, 0)
        checks = {"commands": check_commands(ours, theirs, is_newer), "getkeys": check_getkeys(ours, theirs, is_newer)}
        if not is_newer:
            checks["info"] = check_info(ours, theirs)
        for name, (count, found) in checks.items():
            print("%s: %d compared, %d differences" % (name, count, len(found)))
            differences += found
    finally:
        redis.stop()
        server.stop()
    for difference in differences:
        print(difference)
    sys.exit(len(differences) > 0)


if __name__ == "__main__":
    main()
