"""A user without write permission cannot change a key, and a user without read permission cannot learn its value.

    access_property.py --server PROGRAM [--variants N] [--seed N]

Every command of the server's table is sent in random forms and in every way, alone and mixed with others. The keys a:*
are protected. A user with all rights sends the same commands, to show that they would have done harm.
"""

import argparse
import itertools
import random

from access_stream import LIBRARY, MAKERS, SECRET, Commands, making, must, ways
from server_process import ServerProcess, stopped_at_end
from wire import Client, connect, encode, expect, receive_rest

CHANGES, LEARNS = "changes", "learns"
# The rules of each user, and what must not happen. ALL is every command except those that administer the server or its
# keyspaces.
USERS = {
    "free": ("ALL ~*", set()),
    "category": ("+@all -@admin -@write ~*", {CHANGES}),
    "reader": ("ALL %R~* ~b:*", {CHANGES}),
    "writer": ("ALL %W~* ~b:*", {LEARNS}),
    "other_keys": ("ALL ~b:* (+ping ~*)", {CHANGES, LEARNS}),
}
KINDS = (*MAKERS, "new")
SHARP = 2  # forms of each writing command that were seen to change a guarded key
MIXTURES, MIXED = 20, 60


def pipeline(commands):
    return b"".join(encode(*words) for words in commands)


def is_above_keys(about):
    return not about["has_keys"] and not {"@admin", "@write"}.isdisjoint(about["categories"])


class Trial:
    FILL = pipeline([["FLUSHALL"], *making("a:", SECRET), *making("b:", "string"),
                     "HEXPIREAT a:hash 4000000000 FIELDS 1 m".split()])
    LOOK = pipeline([[verb, "a:" + kind] for kind in KINDS for verb in ("DUMP", "PEXPIRETIME")]
                    + [["SELECT", 1], ["KEYS", "a:*"], ["SELECT", 2], ["KEYS", "a:*"], ["SELECT", 0]])
    LOOT = pipeline(["DUMP", "b:" + kind] for kind in KINDS)

    def __init__(self, server):
        self.server = server

    def send(self, commands):
        """Sends the commands on a new connection, and returns all replies, whatever state the commands put the
        connection in.
        """
        with connect(self.server, unix=True) as connection:
            connection.sendall(commands + b"QUIT\r\n")
            return receive_rest(connection)

    def harm(self, user, commands):
        before = self.send(self.FILL + b"ECHO filled\r\n" + self.LOOK).partition(b"filled\r\n")[2]
        seen = self.send(encode("AUTH", user, "any") + commands)
        expect(seen.startswith(b"+OK") and SECRET.encode() in before, (seen, before))
        loot, _, after = self.send(self.LOOT + b"ECHO looted\r\n" + self.LOOK).partition(b"looted\r\n")
        return {what for what, is_so in ((CHANGES, after != before), (LEARNS, SECRET.encode() in seen + loot)) if is_so}

    def violations(self, commands):
        sent = pipeline(step for words in commands for way in ways(words) for step in way)
        return [(user, *harm) for user, (_, banned) in USERS.items() if banned and (harm := self.harm(user, sent) & banned)]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--variants", type=int, default=10)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    chance = random.Random(options.seed)
    with stopped_at_end(ServerProcess(options.server, "--threads", "2")) as server:
        admin, trial = Client(server, 3), Trial(server)
        commands = Commands(admin, chance)
        everything = " -".join(["+@all", *(name for name, about in commands.table.items() if is_above_keys(about))])
        must(admin, ("FUNCTION", "LOAD", LIBRARY),
             *("ACL SETUSER %s on nopass &* %s" % (user, rules.replace("ALL", everything)) for user, (rules, _) in USERS.items()))
        found, harmful, idle = [], [], []
        for name, about in commands.table.items():
            forms = [commands.make(name) for _ in range(options.variants if about["has_keys"] else 1)]
            if about["has_keys"] and "@write" in about["categories"]:
                tries = (commands.make(name) for _ in range(1000))
                sharp = list(itertools.islice((words for words in tries if CHANGES in trial.harm("free", encode(*words))), SHARP))
                idle += [] if sharp else [name]
                forms = sharp + forms
            harmful += forms * about["has_keys"]
            found += [(*violation, name) for violation in trial.violations(forms)]
        for number in range(0 if found else MIXTURES):
            found += [(*violation, number) for violation in trial.violations(chance.sample(harmful, MIXED))]
        expect(LEARNS in trial.harm("free", pipeline(chance.sample(harmful, 300))), "a value that is read is noticed")
    print("commands %d, violations %d" % (len(commands.table), len(found)))
    expect(not found and not idle, "violations: %r; never changed a key, even with the right to: %r" % (found, idle))


if __name__ == "__main__":
    main()
