"""Generates random commands from the server's own command table, and the data that they work on."""

from wire import Failure, encode, expect

SECRET = "s3cr3t"
CHANNELS = ("news", "news.eu", "news.*", "chat", "*")
CALL = "return redis.pcall(unpack(ARGV))"
LIBRARY = "#!lua name=access\nredis.register_function('call', function(_, words) return redis.pcall(unpack(words)) end)"

# For each command family, the command that creates the key K with the value V in it.
MAKERS = {
    "string": "SET K V EXAT 4000000000",
    "bitmap": "SET K 12",
    "hash": "HSET K m V n 1",
    "list": "RPUSH K V m V n V",
    "set": "SADD K m V",
    "sorted-set": "ZADD K 0 V 1 m 2 V",
    "geo": "GEOADD K 1 1 m 1 1 V",
    "hyperloglog": "PFADD K V",
    "stream": "XADD K 1 f V|XADD K 2 f V|XGROUP CREATE K m 0|XREADGROUP GROUP m m COUNT 1 STREAMS K >",
    "json": 'JSON.SET K $ {"secret":"V","list":[1,2,3],"number":2,"flag":true}',
}
# Sample words for an argument, by its name or else by its type. No command blocks for longer than a millisecond.
WORDS = {
    "integer": "0 1 1 2 -1", "double": "0 1 2", "unix-time": "1 4100000000000", "string": "m m n new",
    "pattern": "* # a:string a:* a:hash->* b:*", "channel": " ".join(CHANNELS), "shardchannel": " ".join(CHANNELS),
    "timeout": "0.001", "milliseconds": "1", "id": "0 1 1 9 >", "last-id": "9", "max-deleted-id": "0",
    "start": "0 0 -", "end": "-1 +", "stop": "-1 0", "min": "0 -", "max": "9 +", "threshold": "0 1",
    "min-idle-time": "0", "encoding": "u8", "group": "m m m new", "function": "call", "script": "return",
    "host": "127.0.0.1", "ip": "127.0.0.1", "port": "0", "subcommand": "todense",
}
JSON_WORDS = {"path": "$ $.* $.* $..*", "value": '"x" 3 3'}
COUNTS = ("numkeys", "numfields", "numids")


def ask_all(client, commands):
    client.connection.sendall(b"".join(encode(*words) for words in commands))
    return [client.read() for _ in commands]


def must(client, *commands):
    replies = ask_all(client, [words.split() if isinstance(words, str) else words for words in commands])
    expect(not any(isinstance(reply, Failure) for reply in replies), (commands, replies))
    return replies[-1]


def making(prefix, value):
    """The commands that make a key of each kind."""
    return [[{"K": prefix + kind, "V": value}.get(word, word.replace('"V"', '"%s"' % value)) for word in line.split()]
            for kind, lines in MAKERS.items() for line in lines.split("|")]


def as_text(reply):
    if isinstance(reply, dict):
        return {as_text(name): as_text(value) for name, value in reply.items()}
    if isinstance(reply, list):
        return [as_text(part) for part in reply]
    return reply.decode("latin-1") if isinstance(reply, bytes) else reply


def table_of(client):
    """Returns the documentation of all runnable commands by name, with `categories` and `has_keys` added."""
    table = {}
    for name, about in as_text(client.ask("COMMAND", "DOCS")).items():
        table |= about.get("subcommands", {name: about})
    for name, info in zip(table, as_text(client.ask("COMMAND", "INFO", *table))):
        table[name] |= {"categories": info[6], "has_keys": any("not_key" not in spec["flags"] for spec in info[8])}
    return dict(sorted(table.items()))


class Commands:
    """Generates commands from their grammar. Keys begin with a: or b:, and most have the type that the command expects."""

    def __init__(self, client, chance):
        self.table = table_of(client)
        self.chance = chance
        self.words = {name: words.split() for name, words in WORDS.items()}
        self.words["serialized-value"] = [ask_all(client, [("SET", "k", "v"), ("DUMP", "k"), ("DEL", "k")])[1]]

    def make(self, name):
        about = self.table[name]
        self.group, self.times, self.is_counted = about["group"], self.chance.choice((1, 1, 2, 3)), False
        self.plainness = self.chance.choice((0.4, 0.7, 0.95))
        return name.split("|") + self.sequence(about.get("arguments", ()))

    def sequence(self, arguments):
        words = []
        for argument in arguments:
            flags = argument.get("flags", ())
            if "optional" in flags and not self.is_counted and self.chance.random() < self.plainness:
                continue
            for turn in range(self.times if "multiple" in flags else 1):
                if "token" in argument and (turn == 0 or "multiple_token" in flags):
                    words.append(argument["token"] if self.chance.random() < 0.5 else argument["token"].lower())
                words += self.value(argument)
        return words

    def value(self, argument):
        kind, name, choice = argument["type"], argument["name"], self.chance.choice
        self.is_counted = name in COUNTS
        if self.is_counted:
            return [self.times]
        if kind == "oneof":
            return self.sequence([choice(argument["arguments"])])
        if kind in ("block", "pure-token"):
            return self.sequence(argument.get("arguments", ()))
        if kind == "key":
            fits = self.group in MAKERS and self.chance.random() < 0.7
            return [choice(("a:", "b:")) + (self.group if fits else choice((*MAKERS, "bitmap", "new", "new", "new")))]
        if kind == "pattern" and self.group == "pubsub":
            return [choice(CHANNELS)]
        if self.group == "json" and name in JSON_WORDS:
            return [choice(JSON_WORDS[name].split())]
        return [choice(self.words.get(name) or self.words[kind])]


def ways(words):
    """Returns a command in four forms: plain, in a transaction, in a script and in a function."""
    return [words], [["MULTI"], words, ["EXEC"]], [["EVAL", CALL, 0, *words]], [["FCALL", "call", 0, *words]]
