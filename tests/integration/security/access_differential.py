"""Random users are allowed, refused, shown and logged as in Redis.

    access_differential.py --server PROGRAM --redis OLDER --redis NEWER [--count DECISIONS] [--seed N]

Where the releases of Redis disagree, either will do. KNOWN has the differences that docs/security.md names.
"""

import argparse
import collections
import contextlib
import random
import re
import sys

from access_stream import CHANNELS, LIBRARY, MAKERS, Commands, as_text, ask_all, must, ways
from redis_process import RedisProcess, need_redis
from server_process import ServerProcess, stopped_at_end
from wire import Client, Failure, connect, encode, expect

DRY_RUNS, REAL_RUNS, VARIANTS = 300, 24, 12  # for each user, for each user, of each command
KEYS = ("*", "a:*", "a:*", "b:*", "?:s*", "[^a]:*", "*[gt]", "a:hash", "A:*", "a\\:*", "")
SWITCHES = "allkeys resetkeys allchannels resetchannels allcommands nocommands +@all -@all AllKeys +@READ +GET".split()
OF_USERS = "on off nopass resetpass reset clearselectors ON".split()
FIRST_ARGUMENTS = ("+select|0", "+select|1", "+echo|M", "+get|a:string", "+publish|news")
BAD = ("", "x", "+", "-", "+@", "+@nothing", "+nothing", "-select|0", "+get|", "+|get", "+config|nothing", "+nothing|x",
       "+config|get|x", "%X~a", "~a b", "&a b", "(", ")", "(+get", "((+get))", "(on)", "(nopass)", "(reset)", "#12",
       "#" + "A" * 64, "!" + "a" * 64, "!x", "<absent")

# Each row has a description, and patterns for the command and for our reply.
KNOWN = (
    ("the pattern * is listed so that it can be read back", "^ACL LIST", r"%RW~\* "),
    ("needs both rights to its key", r"\b(xreadgroup|xclaim|xautoclaim|pfdebug) ", "to access .* key"),
    ("not in @blocking before Redis 8", "^wait(aof)? ", "OK|to run"),
)


def refusal(reply):
    """Extracts what a reply says about permissions. Other tests compare the rest."""
    if isinstance(reply, list):
        return next(filter(None, map(refusal, reply)), None)
    return reply if isinstance(reply, Failure) and re.search("NOPERM|ACL|can't (run|access|publish)", reply) else None


def log_of(entries):
    return [[entry[name] for name in (b"count", b"reason", b"context", b"object", b"username")] for entry in entries]


def clients_of(servers):
    return [Client(server, 3, connect(server, unix=True)) for server in servers]


class Comparison:
    def __init__(self, servers, chance):
        self.servers, self.chance, self.admins = servers, chance, clients_of(servers)
        self.verdicts, self.decisions = collections.Counter(), collections.Counter()
        self.commands = Commands(self.admins[0], chance)
        table = self.commands.table
        names = [set(as_text(admin.ask("COMMAND", "LIST"))) for admin in self.admins]
        self.names = sorted(set.intersection(*names))
        self.families = [name.split("|")[0] for name in self.names if "|" in name]
        self.categories = sorted(as_text(self.admins[1].ask("ACL", "CAT")))
        made = [self.commands.make(name) for name in table if name in names[-1] for _ in range(VARIANTS)]
        self.dry_runs = [(words, encode("ACL", "DRYRUN", "u", *words)) for words in made]
        # Only commands that work on keys or publish are really run, so nothing reconfigures the server or makes it
        # connect.
        self.harmless = [name for name, about in table.items() if name in self.names and "@admin" not in about["categories"]
                         and (about["has_keys"] and about["group"] in (*MAKERS, "generic") or name.endswith("publish"))]
        for admin in self.admins:
            must(admin, ("FUNCTION", "LOAD", LIBRARY))

    def permission(self):
        choice = self.chance.choice
        return choice((
            choice("++-") + "@" + choice(self.categories), choice("+-") + choice(self.names),
            choice("+-") + choice(self.families), choice(("~", "%R~", "%W~", "%RW~", "%wr~")) + choice(KEYS),
            choice(("%R~", "%W~")) + choice(KEYS), "&" + choice(CHANNELS), choice(SWITCHES), choice(FIRST_ARGUMENTS)))

    def permissions(self):
        return ["+@all"] * (self.chance.random() < 0.3) + [self.permission() for _ in range(self.chance.randrange(6))]

    def rules(self):
        rules, luck = self.permissions(), self.chance.random()
        if luck < 0.25:
            selector = "(%s)" % " ".join(self.permissions())
            return rules + self.chance.choice(([selector], selector.split()))
        if luck < 0.6:
            rules.insert(self.chance.randint(0, len(rules)), self.chance.choice(BAD if luck < 0.5 else OF_USERS))
        return rules

    def judge(self, words, ours, *theirs):
        if ours in theirs:
            return
        known = (what for what, command, reply in KNOWN
                 if re.search(command, " ".join(map(str, words)), re.I) and re.search(reply, str(ours)))
        what = next(known, "different")
        self.verdicts[what] += 1
        if what == "different" and self.verdicts[what] <= 1000:
            print("%r\n  blitzdb: %r\n  redis:   %r\n  rules:   %r" % (words, ours, theirs, self.given))

    def compare(self, *words, view=as_text):
        replies = [view(admin.ask(*words)) for admin in self.admins]
        self.judge(words, *replies)
        return replies

    def make_user(self):
        """Creates a random user. Returns false if the servers have not accepted the same rules."""
        self.given = []
        self.compare("ACL", "DELUSER", "u")
        self.compare("ACL", "SETUSER", "u")
        for _ in range(self.chance.randint(2, 6)):
            rules = self.rules()
            taken = {reply == "OK" for reply in self.compare("ACL", "SETUSER", "u", *rules)}
            if len(taken) > 1:
                return False
            self.given += rules * taken.pop()
        return True

    def show(self):
        self.compare("ACL", "GETUSER", "u")
        self.compare("ACL", "LIST", view=lambda lines: lines[1:])  # after the default user

    def run_dry(self):
        commands, encoded = zip(*self.chance.sample(self.dry_runs, DRY_RUNS))
        for admin in self.admins:
            admin.connection.sendall(b"".join(encoded))
        replies = [[admin.read() for _ in commands] for admin in self.admins]
        for row in zip(commands, *replies):
            self.judge(*row)
        self.decisions.update(reply.split()[-1].decode() for reply in replies[0] if isinstance(reply, bytes))

    def run_really(self):
        for admin in self.admins:
            must(admin, "ACL SETUSER u on nopass +multi +exec +eval +fcall", "ACL LOG RESET", "FLUSHDB")
        commands = [("AUTH", "u", "any")]
        for name in self.chance.sample(self.harmless, REAL_RUNS):
            may_wait = "@blocking" in self.commands.table[name]["categories"]
            words = self.commands.make(name)
            # With several streams, the known difference of XREADGROUP can show in the log alone. Dry runs cover that form.
            while name == "xreadgroup" and self.commands.times > 1:
                words = self.commands.make(name)
            commands += self.chance.choice(ways(words)[may_wait:])
        users = clients_of(self.servers)
        known = self.verdicts.total()
        for row in zip(commands, *(map(refusal, ask_all(user, commands)) for user in users)):
            self.judge(*row)
        self.decisions["really run"] += REAL_RUNS
        if self.verdicts.total() == known:
            self.compare("ACL", "LOG", REAL_RUNS, view=log_of)
        for user in users:
            user.close()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--redis", required=True, action="append", type=need_redis)
    parser.add_argument("--count", type=int, default=100000)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(stopped_at_end(ServerProcess(options.server, "--threads", "2")))]
        servers += [stack.enter_context(stopped_at_end(RedisProcess(program=name))) for name in options.redis]
        comparison = Comparison(servers, random.Random(options.seed))
        while comparison.decisions.total() < options.count and comparison.verdicts["different"] < 1000:
            if comparison.make_user():
                comparison.show()
                comparison.run_dry()
                comparison.run_really()
    print("decisions", dict(comparison.decisions), "differences", dict(comparison.verdicts))
    expect(all(comparison.decisions[kind] for kind in ("OK", "command", "key", "channel")), "every kind of decision")
    sys.exit(comparison.verdicts["different"] > 0)


if __name__ == "__main__":
    main()
