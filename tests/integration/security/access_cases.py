"""Rights that change while they are used, logins, and users in files: access_cases.py --server PROGRAM [CASE...]"""

import argparse
import concurrent.futures
import contextlib
import hashlib
import pathlib
import signal

from access_stream import as_text, ask_all, must
from attack_tools import wait_until
from server_process import stopped_at_end
from setting_cases import ConfiguredServer, Files
from wire import Failure, client_of, encode, expect, receive_rest

PASSWORD = "correct-horse-battery-staple"
SHA256 = hashlib.sha256(PASSWORD.encode()).hexdigest()
NO_KEY = "NOPERM No permissions to access a key"


def check(client, line, wanted):
    """Checks a reply. A text in `wanted` is the beginning of an error. Without a line, it only reads the next reply."""
    reply = client.ask(*line.split()) if line else client.read()
    is_right = isinstance(reply, Failure) and reply.startswith(wanted) if isinstance(wanted, str) else reply == wanted
    expect(is_right, "%s: %r, not %r" % (line, reply, wanted))


def send(client, *lines):
    client.connection.sendall(b"".join(encode(*line.split()) for line in lines))


def ends(client):
    expect(receive_rest(client.connection) == b"", "the connection ends without another word")


class Place(contextlib.ExitStack):
    """A folder, a server with its configuration in it, and `admin`, a client of the default user."""

    def __init__(self, program):
        super().__init__()
        self.program, self.files = program, self.enter_context(Files())

    def start(self, *lines):
        server = ConfiguredServer(self.program, self.files.write("conf", "\n".join(lines) + "\n"), "--threads", "3")
        self.server = self.enter_context(stopped_at_end(server))
        self.admin = client_of(server)
        return self.admin

    def restart(self):
        expect(self.server.signal(signal.SIGTERM) == 0, "the server ends")
        self.server.start()
        self.admin = client_of(self.server)

    def login(self, name="u", password=PASSWORD):
        client = client_of(self.server)
        must(client, ("AUTH", name, password))
        return client

    def user(self, rules="+@all ~* &*"):
        must(self.admin, "ACL SETUSER u reset on nopass " + rules)
        return self.login()

    def waiting(self, *lines):
        user = self.user()
        send(user, *lines)
        wait_until(lambda: self.admin.info("clients")["blocked_clients"] == "1", "it waits")
        return user


def case_lost_before_exec(place):
    admin = place.start()
    for rule, line, reason in (("-set", "SET k v", "execute the command or subcommand"),
                               ("resetkeys ~n", "SET k v", "touch the specified keys"),
                               ("resetchannels", "PUBLISH c m", "access one of the channels used as arguments")):
        user = place.user()
        must(user, "MULTI", line, "ECHO rest")
        must(admin, "ACL SETUSER u " + rule)
        check(user, "EXEC", ["NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. "
                             "This command is no longer allowed for the following reason: no permission to " + reason, b"rest"])
        must(user, "MULTI", "INCR n")
        check(user, line, "NOPERM")
        check(user, "EXEC", "EXECABORT")
        check(admin, "DBSIZE", 0)
    must(place.user(), "MULTI", "ACL SETUSER u -set", "SET k v", "EXEC")
    check(admin, "DBSIZE", 0)


def case_pipelines(place):
    """Consecutive GETs and SETs take a fast path through the server, and so does the default user."""
    admin = place.start()
    for name, client in (("u", place.user()), ("default", admin)):
        run = [("SET", key, "v") for key in "aaba" * 8] + [("GET", key) for key in "aaba" * 8]
        replies = ask_all(client, [*run, ("ACL", "SETUSER", name, "resetkeys", "~a"), *run])
        expect([reply == NO_KEY for reply in replies] == [False] * 65 + [words[1] == "b" for words in run], replies)


def case_keys_behind_options(place):
    """A repeated option, or a name that looks like an option, must not hide a key from the check."""
    admin = place.start()
    must(admin, "GEOADD own 1 1 store", "XADD other 1 f v", "XGROUP CREATE other streams 0", "XGROUP CREATE other own 0")
    user, before = place.user("+@all ~own* ~store ~streams"), must(admin, "DUMP other")
    lines = ["SORT own ALPHA " + options for options in ("STORE own2 STORE other", "STORE store STORE other", "STORE other BY store")]
    for search in ("GEORADIUS own 1 1 9 km ", "GEORADIUSBYMEMBER own store 9 km "):
        lines += [search + "%s %s %s other" % (first, key, last)
                  for first in ("STORE", "STOREDIST") for key in ("own2", "store") for last in ("STORE", "STOREDIST")]
    lines += ["XREADGROUP %s GROUP %s STREAMS other >" % (options, names)
              for options in ("", "COUNT 1", "NOACK COUNT 1", "GROUP own own") for names in ("streams own", "own streams")]
    for line in lines:
        check(user, line, NO_KEY)
    check(user, "SORT own BY oth*", "ERR BY option of SORT denied")
    check(user, "SORT_RO own ALPHA GET oth*", "ERR GET option of SORT denied")
    check(admin, "DUMP other", before)


def case_lost_while_subscribed(place):
    admin = place.start()
    for verb, publish in (("SUBSCRIBE", "PUBLISH"), ("PSUBSCRIBE", "PUBLISH"), ("SSUBSCRIBE", "SPUBLISH")):
        loser, keeper = place.user("+@all &a* &a &b"), place.login()
        check(loser, verb + " a c", "NOPERM No permissions to access a channel")
        check(loser, "PSUBSCRIBE ab*", "NOPERM")
        must(loser, verb + " a")
        must(keeper, verb + " b")
        must(admin, "ACL SETUSER u resetchannels (&b)", publish + " a late", publish + " b news")
        ends(loser)
        expect(keeper.read()[-1] == b"news", "who keeps the right stays")
        keeper.close()


def case_lost_while_blocked(place):
    admin = place.start()
    for line, gift, size in (("BLPOP k 0", "RPUSH k v", "LLEN k"), ("BLMOVE k to LEFT LEFT 0", "RPUSH k v", "LLEN k"),
                             ("BZPOPMIN k 0", "ZADD k 1 v", "ZCARD k"), ("XREAD BLOCK 0 STREAMS k $", "XADD k 1 f v", "XLEN k")):
        for change in ("SETUSER u resetkeys", "SETUSER u -@blocking", "DELUSER u"):
            user = place.waiting(line)
            expect(must(admin, "ACL " + change, gift, size) == 1, "%s takes nothing after %s" % (line, change))
            if "DEL" in change:
                ends(user)
            else:
                check(user, None, "NOPERM")
            must(admin, "DEL k")
            wait_until(lambda: admin.info("clients")["blocked_clients"] == "0", "nobody waits")


def case_lost_while_paused(place):
    admin = place.start()
    must(admin, "CLIENT PAUSE 1000000 WRITE")
    user = place.user()
    send(user, "PING", "SET k v")
    check(user, None, b"PONG")
    must(admin, "ACL SETUSER u resetkeys", "CLIENT UNPAUSE")
    check(user, None, NO_KEY)


def case_deleted(place):
    """The connections of a deleted user are closed whatever they are doing, even if the user is recreated at once."""
    admin = place.start()
    users = [place.user() for _ in range(4)]
    for user, line in zip(users, ("PING", "MULTI", "SUBSCRIBE c", "CLIENT TRACKING ON")):
        must(user, line)
    must(admin, "ACL DELUSER u", "ACL SETUSER u on nopass +@all &*", "PUBLISH c late")
    for user in users:
        ends(user)
    user = place.user()
    send(user, "ACL DELUSER u nobody", "SET k v")
    expect(receive_rest(user.connection) == b":1\r\n", "who deletes the own user gets that answer and no other")
    check(admin, "DBSIZE", 0)
    check(admin, "ACL DELUSER default", "ERR The 'default' user cannot be removed")
    user = place.user()
    check(admin, "CLIENT KILL USER u", 1)
    ends(user)


def case_logins(place):
    admin = place.start()
    must(admin, "ACL SETUSER u on >one >two +@all")
    user = place.login("u", "one")
    must(admin, "ACL SETUSER u <one")
    for wrong in ("AUTH u one", "AUTH U two", "HELLO 2 AUTH nobody two"):
        check(user, wrong, "WRONGPASS")
        check(user, "ACL WHOAMI", b"u")
    expect(must(user, "RESET", "ACL WHOAMI") == b"default", "RESET logs out")
    expect(b" user=u " in must(user, "HELLO 2 AUTH u two", "CLIENT INFO"), "HELLO logs in")
    must(admin, "ACL SETUSER u off", "ACL SETUSER default off")
    check(user, "AUTH u two", "WRONGPASS")
    check(user, "PING", b"PONG")
    check(client_of(place.server), "GET k", "NOAUTH")
    log = [as_text(admin.as_map(entry)) for entry in admin.ask("ACL", "LOG")]
    expect([(entry["count"], entry["reason"], entry["username"]) for entry in log]
           == [(2, "auth", "u"), (1, "auth", "nobody"), (1, "auth", "U")], log)


def case_file(place):
    path = place.files.write("users", "user u on #%s %%R~a* &c -@all +get +select|1 (+set ~b*)\n\nuser gone on nopass\n" % SHA256)
    admin = place.start("aclfile " + path)
    user, gone = place.login(), place.login("gone")
    check(user, "AUTH u " + SHA256, "WRONGPASS")
    check(user, "GET b", NO_KEY)
    must(admin, "ACL SETUSER v on >other ~\"quoted\\' (~a(b)c +get)", "ACL SAVE")
    listed, saved = must(admin, "ACL LIST"), place.files.read("users")
    for bad in ("user x +nothing", "x", "user", "user new", "user x (+get", "user x #12"):
        place.files.write("users", "user new on\n%s\n" % bad)
        check(admin, "ACL LOAD", "ERR")
        check(admin, "ACL LIST", listed)
    status, said = place.server.refuse(place.server.config, "--port", "0")
    expect(status != 0 and path + ":2" in said, said)
    place.files.write("users", "user u on nopass +get ~b\n")
    must(admin, "ACL LOAD")
    ends(gone)
    check(user, "GET a", NO_KEY)
    place.files.write("users", saved)
    place.restart()
    check(place.admin, "ACL LIST", listed)
    must(place.login(), "SET b 1", "GET a", "AUTH v other")


def case_first_logins(place):
    """Commands after AUTH wait for the slow hash, and do not count against the limits for unauthenticated clients."""
    must(place.start("aclfile " + place.files.write("users", "")), "ACL SETUSER u on +set ~* >" + PASSWORD, "ACL SAVE")
    place.restart()
    commands = [("AUTH", "u", PASSWORD)] + [("SET", "k", bytes(20000))] * 50
    with concurrent.futures.ThreadPoolExecutor(30) as pool:
        list(pool.map(lambda client: must(client, *commands), [client_of(place.server) for _ in range(30)]))


def case_configuration(place):
    admin = place.start("user u on #%s +publish (+get ~a)" % SHA256, "user gone on", "acl-pubsub-default allchannels")
    must(place.login(), "PUBLISH c m", "GET a")
    for verb in ("SAVE", "LOAD"):
        check(admin, "ACL " + verb, "ERR")
    listed = must(admin, "ACL SETUSER v on >other resetchannels ~\"quoted\\'", "ACL DELUSER gone", "CONFIG REWRITE", "ACL LIST")
    place.restart()
    check(place.admin, "ACL LIST", listed)
    place.login("v", "other")
    for text in ("user u +nothing", "user u\nuser u", "user u\naclfile " + place.files.write("users", ""), "aclfile " + place.files.path("none")):
        expect(place.server.refuse(place.files.write("bad", text + "\n"), "--port", "0")[0] != 0, text)


def case_rewritten_users_keep_their_meaning(place):
    admin = place.start("user u on nopass +@all")
    listed = must(admin, "CONFIG SET acl-pubsub-default allchannels", "CONFIG REWRITE", "ACL LIST")
    place.server.arguments += ("--user", "v", "on", "nopass", "resetchannels")
    place.restart()
    check(place.admin, "ACL LIST", listed + [b"user v on nopass sanitize-payload resetchannels -@all"])
    listed = must(place.admin, "ACL SETUSER w on", "CONFIG REWRITE", "ACL LIST")
    place.restart()  # Now the file has the user of the command line too.
    check(place.admin, "ACL LIST", listed)
    expect(place.server.refuse("--port", "0", "--user", "v", "on", "--user", "v", "off")[0] != 0, "two options for one user")


def case_passwords_stay_secret(place):
    """Neither a password nor its fast hash is shown or stored, and two users' equal passwords look different."""
    admin = place.start("aclfile " + place.files.write("users", ""), "loglevel debug", "slowlog-log-slower-than 0")
    monitor = client_of(place.server)
    must(monitor, "MONITOR")
    must(admin, "ACL SETUSER u on +@all >" + PASSWORD, "MULTI", "ACL SETUSER v on +@all >" + PASSWORD, "EXEC")
    check(admin, "AUTH nobody " + PASSWORD, "WRONGPASS")
    check(admin, "ACL SETUSER u >%s bad" % PASSWORD, "ERR")
    must(admin, "HELLO 2 AUTH u " + PASSWORD, "ACL SAVE", "CONFIG REWRITE")
    lines = ("ACL LIST", "ACL GETUSER u", "ACL LOG", "SLOWLOG GET -1", "CONFIG GET *", "CLIENT LIST", "INFO everything", "ECHO last")
    shown = [must(admin, line) for line in lines] + [monitor.read()]
    while b'"last"' not in shown[-1]:
        shown.append(monitor.read())
    place.server.signal(signal.SIGTERM)
    shown += [place.server.said(), *(path.read_text() for path in pathlib.Path(place.files.path("")).iterdir())]
    for text in map(str, shown):
        expect(PASSWORD not in text and SHA256 not in text, text)
    expect(len({line.split(" ", 2)[2] for line in place.files.read("users").splitlines()}) == 3, "each has its salt")


def case_threads(place):
    """Every thread sees each change atomically, and no later than its reply."""
    place.start("aclfile " + place.files.write("users", ""))
    place.user("+@all ~a")

    def use():
        user = place.login()
        for _ in range(100):
            replies = ask_all(user, [("INCR", "a"), ("MSET", "b", 1, "c", 1), ("SORT", "a"), ("ACL", "LOG", 1)] * 4)
            expect(all(isinstance(reply, int) for reply in replies[::4]) and set(replies[1::4]) == {NO_KEY}, replies)

    def change(own):
        admin = client_of(place.server)
        for _ in range(50):
            must(admin, "ACL SETUSER u reset ~* resetkeys on nopass +@all ~a ~" + own, "ACL SETUSER %s on nopass +ping" % own)
            user = place.login(own)
            must(admin, "ACL SETUSER %s -ping" % own)
            check(user, "PING", "NOPERM")
            must(admin, "ACL LIST", "CLIENT LIST", "ACL LOG RESET", "ACL DELUSER " + own)
            ends(user)
        must(admin, "ACL SAVE")

    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        for work in [pool.submit(use) for _ in range(3)] + [pool.submit(change, own) for own in "bc"]:
            work.result()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("cases", nargs="*", default=[name[5:] for name in globals() if name.startswith("case_")])
    options = parser.parse_args()
    for name in options.cases:
        print(name, flush=True)
        with Place(options.server) as place:
            globals()["case_" + name](place)


if __name__ == "__main__":
    main()
