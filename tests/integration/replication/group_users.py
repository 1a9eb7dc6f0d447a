#!/usr/bin/python3
"""Tests that a Raft group with group-replicate-users-and-scripts has one set of users and scripts.

    group_users.py --server build/dev/bin/blitzdb-server [--cli build/dev/bin/blitzdb-cli] [--scripts 0] [--old SERVER] [CASE ...]
"""

import argparse
import contextlib
import hashlib
import pathlib
import select
import subprocess
import sys

sys.dont_write_bytecode = True
from group_process import Group, Member, ask_all, until  # noqa: E402
from server_process import TIMEOUT_S, ServerProcess, stopped_at_end  # noqa: E402
from wire import Client, Failure, encode, expect  # noqa: E402

SETTING = "--group-replicate-users-and-scripts"
SECRET = ("--group-secret", "0123456789abcdef")
ALL = ("~*", "&*", "+@all")


def digest(password):
    return "#" + hashlib.sha256(password.encode()).hexdigest()


class FileMember(Member):
    """A member with an ACL file. The test itself logs in as `test`, whose password never changes."""

    login = ("test", "test")

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.file = pathlib.Path(self.folder, "users.acl")
        self.write_users("user default on >first ~* &* +@all", "user former on >former ~* &* +@all")
        self.arguments += ["--aclfile", self.file]

    def write_users(self, *lines):
        self.file.write_text("".join(line + "\n" for line in ("user test on %s ~* &* +@all" % digest("test"), *lines)))


def new_group(options, *arguments, **more):
    return Group(options.server, SETTING, "yes", *SECRET, *arguments, member=FileMember, **more)


def equal(got, wanted):
    expect(got == wanted, "%.300r is not %.300r" % (got, wanted))


def fails(reply, beginning):
    expect(isinstance(reply, Failure) and reply.startswith(beginning), "%r is not %s" % (reply, beginning))


def logged_in(member, *login):
    client = member.client()
    equal(client.ask("AUTH", *login), b"OK")
    return client


def accepts(member, *login):
    return member.ask("AUTH", *login) == b"OK"


def is_closed(client):
    try:
        return client.reader.read(1) == b""
    except ConnectionError:
        return True


def await_same_users(group):
    """Waits until all members have the leader's users, and returns them."""

    def common():
        lists = [member.attempt(lambda: member.ask("ACL", "LIST")) for member in group.awake()]
        return all(each == lists[0] for each in lists) and lists[0]

    equal(group.leader().ask("ACL", "DELUSER", "nobody"), 0)  # This waits until the group has stored its users.
    return until(common, "all members have the same users")


def hand_over(group, successor):
    equal(group.leader().ask("CLUSTER", "HANDOVER", successor.address), b"OK")
    equal(group.settle(), successor)
    return successor


def position(member):
    return int(member.info()["master_repl_offset"])


def changes_reach_open_connections(group, leader, follower):
    pipeline = [("ACL", "SETUSER", "app", "on", ">app", "~a*", "&news", "+@all"), ("AUTH", "app", "app"), ("SET", "a", 1)]
    ask_all(leader.client(), pipeline)
    await_same_users(group)
    reader, subscriber = logged_in(follower, "app", "app"), logged_in(follower, "app", "app")
    reader.ask("READONLY")
    until(lambda: reader.ask("GET", "a") == b"1", "the follower has the key")
    subscriber.ask("SUBSCRIBE", "news")
    equal(leader.ask("ACL", "SETUSER", "app", "-get", "resetchannels", "resetpass", ">other"), b"OK")
    expect(is_closed(subscriber), "a subscriber that has lost its channel is disconnected")
    fails(reader.ask("GET", "a"), "NOPERM")
    own = logged_in(leader, "app", "other")
    equal(own.ask("ACL", "DELUSER", "app", "app", "absent"), 1)
    expect(is_closed(own), "a client that deletes its own user is disconnected after the reply")
    expect(is_closed(reader), "the client of a deleted user is disconnected")


def bad_changes_are_refused(group, leader, follower):
    before = await_same_users(group)
    for words in ("ACL SETUSER x on", "ACL DELUSER former", "ACL LOAD", "CONFIG SET requirepass x"):
        reply = follower.ask(*words.split())
        fails(reply, "READONLY")
        expect(reply.endswith(leader.address), "the error names the leader: " + reply)
        client = leader.client()
        ask_all(client, [("MULTI",), words.split()])
        fails(client.ask("EXEC")[0], "ERR Replicated users cannot be changed inside a transaction")
    equal(follower.ask("CONFIG", "SET", "timeout", 0), b"OK")
    fails(leader.ask("CONFIG", "SET", "timeout", 5, "requirepass", "x"), "ERR CONFIG SET failed")
    fails(leader.ask("ACL", "SETUSER", "former", "off", "+nonsense"), "ERR Error in ACL SETUSER modifier '+nonsense'")
    fails(leader.ask("ACL", "DELUSER", "former", "default"), "ERR The 'default' user")
    leader.write_users("user broken +nonsense")
    fails(leader.ask("ACL", "LOAD"), "ERR")
    leader.write_users()
    equal(await_same_users(group), before)


def files_are_loaded_and_saved(group, leader, follower):
    odd = r'user "\"odd\xc2\xa0" on nopass %RW~* %R~x (~a &b +get) (%W~c +select|1)'
    leader.write_users("user default on >loaded ~* &* +@all", odd)
    equal(leader.ask("ACL", "LOAD"), b"OK")
    users = await_same_users(group)
    equal(follower.ask("ACL", "USERS"), [b'"odd\xc2\xa0', b"default", b"test"])
    equal(follower.ask("ACL", "SAVE"), b"OK")
    equal(follower.file.read_bytes().splitlines(), users)
    admin = logged_in(leader, "loaded")
    equal(ask_all(admin, [("CONFIG", "SET", "requirepass", "changed"), ("PING",)]), [b"OK", b"PONG"])
    await_same_users(group)
    expect(accepts(follower, "changed") and not accepts(follower, "loaded"), "requirepass is replicated")


def a_change_costs_its_size(group, leader, follower):
    rules = ["~%d%s" % (number, "k" * 200) for number in range(10)]
    leader.write_users(*["user u%d on %s" % (number, " ".join(rules)) for number in range(200)])
    equal(leader.ask("ACL", "LOAD"), b"OK")
    before = position(leader)
    equal(leader.ask("ACL", "SETUSER", "small", "on"), b"OK")
    expect(position(leader) - before < 1000, "one small user took %d bytes" % (position(leader) - before))
    leader.write_users()
    equal(leader.ask("ACL", "LOAD"), b"OK")
    ask_all(leader.client(), [("ACL", "SETUSER", "busy", "reset", "~%d" % number, *rules) for number in range(40)])
    await_same_users(group)
    saved = pathlib.Path(follower.data, "group", "users")
    until(lambda: saved.stat().st_size < 20000, "old changes are dropped")


def users_are_not_data(group, leader, follower, options):
    listener = leader.client()
    ask_all(listener, [("FLUSHALL",), ("CONFIG", "SET", "notify-keyspace-events", "KEA"), ("PSUBSCRIBE", "*")])
    limit = ("CONFIG", "SET", "maxmemory-policy", "allkeys-random", "maxmemory")
    ask_all(leader.client(), [(*limit, 1), ("ACL", "SETUSER", "kept", "on", ">plain-secret"), (*limit, 0), ("FLUSHALL",)])
    equal(ask_all(leader.client(), [("KEYS", "*"), ("DUMP", "blitzdb.users"), ("PUBLISH", "end", "")]), [[], None, 1])
    equal(listener.read()[2], b"end")
    await_same_users(group)
    expect(accepts(follower, "kept", "plain-secret"), "the user outlives eviction and FLUSHALL")
    if options.cli:
        leader.ask("SET", "key", "visible")
        command = [options.cli, "dump", "-p", str(leader.port), "--user", "test", "--pass", "test"]
        dump = subprocess.run(command, check=True, capture_output=True, timeout=TIMEOUT_S).stdout
        expect(b"visible" in dump and b"argon2id" not in dump and b"kept" not in dump, "the dump is %r" % dump)
    for path in pathlib.Path(follower.data).rglob("*"):
        expect(not path.is_file() or b"plain-secret" not in path.read_bytes(), "%s holds a password" % path)
    equal(pathlib.Path(follower.data, "group", "users").stat().st_mode & 0o777, 0o600)


def commands_change_all_members(options):
    with new_group(options) as group:
        await_same_users(group)
        members = group, group.leader(), group.followers()[0]
        changes_reach_open_connections(*members)
        bad_changes_are_refused(*members)
        files_are_loaded_and_saved(*members)
        a_change_costs_its_size(*members)
        users_are_not_data(*members, options)


def a_follower_shows_and_saves_recent_changes(leader, follower):
    for name in (b"one", b"two", b"three"):
        equal(leader.ask("ACL", "SETUSER", name), b"OK")
        equal(follower.ask("ACL", "SAVE"), b"OK")
        expect(b"user %s " % name in follower.file.read_bytes(), "the file has the new user")
    replies = ask_all(follower.client(), [("ACL", "DELUSER", "one"), ("ACL", "GETUSER", "one"), ("PING",)])
    equal(replies, [1, None, b"PONG"])
    equal(follower.ask("ACL", "DELUSER", "two"), 1)
    expect(b"two" not in follower.ask("ACL", "USERS"), "another connection sees the change")


def a_login_outlasts_switching_its_user_off(group, follower):
    equal(follower.ask("ACL", "SETUSER", "leaver", "on", "nopass", *ALL), b"OK")
    client = logged_in(follower, "leaver", "any")
    equal(follower.ask("ACL", "SETUSER", "leaver", "off"), b"OK")
    await_same_users(group)
    equal(client.ask("INCR", "left"), 1)
    expect(not accepts(follower, "leaver", "any"), "a new login is refused")


def a_follower_forwards_changes(options):
    with new_group(options, "--group-forward", "yes") as group:
        await_same_users(group)
        follower, other = group.followers()
        a_follower_shows_and_saves_recent_changes(group.leader(), follower)
        a_login_outlasts_switching_its_user_off(group, other)
        changes = [("ACL", "SETUSER", "app", "on", ">app", *ALL), ("CONFIG", "SET", "requirepass", "new"), ("ACL", "USERS")]
        equal(ask_all(follower.client(), changes)[:2], [b"OK", b"OK"])
        await_same_users(group)
        expect(accepts(other, "new"), "the password reaches all members")
        client = logged_in(other, "app", "app")
        equal(ask_all(client, [("INCR", "a"), ("AUTH", "new"), ("INCR", "a"), ("AUTH", "app", "app")]), [1, b"OK", 2, b"OK"])
        equal(follower.ask("ACL", "DELUSER", "app"), 1)
        expect(is_closed(client), "a forwarded client of a deleted user is disconnected")


def the_follower_decides_every_login(options):
    """Here the users are not replicated, and only the follower has a password."""
    with Group(options.server, "--group-forward", "yes", *SECRET, size=2) as group:
        follower = group.followers()[0]
        admin = follower.client()
        equal(admin.ask("CONFIG", "SET", "requirepass", "word"), b"OK")
        client = logged_in(follower, "word")
        equal(client.ask("INCR", "n"), 1)
        for login in (("AUTH", "default", "any"), ("HELLO", 2, "AUTH", "default", "any")):
            _, refusal, end = (client.ask(*command) for command in (["MULTI"], login, ["EXEC"]))
            fails(refusal, "ERR '%s' would run on the leader" % login[0].lower())
            fails(end, "EXECABORT")
        client.connection.sendall(b"RESET\r\nINCR n\r\nCONFIG GET port\r\nAUTH word\r\nINCR n\r\n")
        replies = [client.read() for _ in range(5)]
        for refusal in replies[1:3]:
            fails(refusal, "NOAUTH")
        equal(replies[3:], [b"OK", 2])
        equal(admin.ask("CONFIG", "SET", "requirepass", ""), b"OK")
        equal(ask_all(client, [("INFO", "none"), ("RESET",), ("INCR", "n")])[1:], [b"RESET", 3])


def a_new_password_works_at_once(options):
    with new_group(options, "--group-forward", "yes") as group:
        await_same_users(group)
        admin, followers = group.leader().client(), group.followers()
        for number, follower in enumerate(followers * 2):
            client, word = Client(follower), "word%d" % number
            equal(admin.ask("ACL", "SETUSER", "app", "on", "resetpass", digest(word), *ALL), b"OK")
            equal(ask_all(client, [("AUTH", "app", word), ("SET", "a", "x" * 100000)]), [b"OK", b"OK"])
            fails(client.ask("AUTH", "app", "wrong"), "WRONGPASS")
        equal(followers[0].info("stats")["acl_access_denied_auth"], "2")

        equal(admin.ask("CONFIG", "SET", "requirepass", ""), b"OK")
        await_same_users(group)
        client = Client(followers[0])
        fails(client.ask("AUTH", "early"), "ERR AUTH <password> called without")
        equal(admin.ask("CONFIG", "SET", "requirepass", "early"), b"OK")
        equal(ask_all(client, [("AUTH", "early"), ("DEL", "a")]), [b"OK", 1])


def new_rights_work_at_once(options):
    with new_group(options, "--group-forward", "yes", election_ms=2000) as group:
        await_same_users(group)
        follower, other = group.followers()
        admin = follower.client()
        equal(admin.ask("ACL", "SETUSER", "app", "on", digest("app"), "+@all"), b"OK")
        reader = logged_in(follower, "app", "app")
        reader.ask("READONLY")
        for key in ("a", "b", "c"):
            writer = logged_in(other, "app", "app")
            equal(admin.ask("ACL", "SETUSER", "app", "~read-" + key), b"OK")
            equal(reader.ask("GET", "read-" + key), None)
            equal(admin.ask("ACL", "SETUSER", "app", "~" + key), b"OK")
            equal(ask_all(writer, [("MULTI",), ("INCR", key), ("EXEC",)])[2], [1])
        fails(reader.ask("GET", "denied"), "NOPERM")
        equal(follower.info("stats")["acl_access_denied_key"], "1")


def a_login_sees_a_forwarded_change(options):
    with new_group(options, "--group-forward", "yes", election_ms=2000) as group:
        await_same_users(group)
        follower = group.followers()[0]
        admin = follower.client()
        for key in ("a", "b", "c"):
            ask_all(admin, [("ACL", "DELUSER", "absent", "app"), ("ACL", "SETUSER", "app", "on", digest("app"), *ALL)])
            client = logged_in(follower, "app", "app")
            await_same_users(group)
            equal(client.ask("INCR", key), 1)
        for change, login in (("CONFIG SET requirepass new", "first"), ("ACL SETUSER former off", "former former"),
                              ("ACL LOAD", "app app")):
            expect(accepts(follower, *login.split()), "the password works before " + change)
            equal(admin.ask(*change.split()), b"OK")
            fails(Client(follower).ask("AUTH", *login.split()), "WRONGPASS")


def a_denied_change_delays_no_login(options):
    with new_group(options, "--group-forward", "yes", "--threads", 1) as group:
        leader, follower = group.leader(), group.followers()[0]
        equal(leader.ask("ACL", "SETUSER", "app", "on", "nopass", *ALL, "-acl"), b"OK")
        await_same_users(group)
        denied, newcomer, observer = logged_in(follower, "app", "any"), follower.client(), follower.client()
        equal(denied.ask("SET", "k", 1), b"OK")  # This opens a tunnel.
        fails(denied.ask("ACL", "LOAD"), "NOPERM")
        leader.pause()  # A login that waits for the leader's users now keeps waiting.
        newcomer.connection.sendall(encode("AUTH", "app", "any"))
        for _ in range(2):  # The second reply follows the iteration that has handled the login.
            equal(observer.ask("PING"), b"PONG")
        expect(select.select([newcomer.connection], [], [], 0)[0], "the login is answered at once")
        leader.resume()
        equal(newcomer.read(), b"OK")


def a_password_without_a_secret_is_reported(options):
    with Group(options.server, SETTING, "yes", size=2) as group:
        leader, follower, advice = group.leader(), group.followers()[0], "set the same 'group-secret'"
        await_same_users(group)
        expect(advice not in follower.said(), "an open group needs no secret")
        equal(leader.ask("CONFIG", "SET", "requirepass", "word"), b"OK")
        until(lambda: advice in leader.said() and advice in follower.said(), "all members name the fix")


def an_uncommitted_grant_never_applies(options):
    with new_group(options, election_ms=1000) as group:
        await_same_users(group)
        old, followers = group.leader(), group.followers()
        admin = old.client()
        equal(admin.ask("ACL", "DELUSER", "former"), 1)
        before = admin.ask("ACL", "LIST")
        for follower in followers:
            follower.kill()
        admin.connection.sendall(encode("ACL", "SETUSER", "intruder", "on", "nopass", *ALL))
        while not select.select([admin.connection], [], [], 0.01)[0]:
            equal(old.ask("ACL", "LIST"), before)
        expect(admin.reader.read(1) in (b"", b"-"), "the change is not acknowledged")
        equal(old.ask("ACL", "LIST"), before)
        old.pause()
        for follower in followers:
            follower.start()
        until(lambda: group.leader().attempt(lambda: group.leader().ask("SET", "a", 1)) == b"OK", "a new leader serves")
        expect(not accepts(group.leader(), "former", "former"), "a leader that serves has all committed changes")
        old.resume()
        group.settle()
        equal(await_same_users(group), before)


def a_member_never_falls_back_to_its_files(options):
    with new_group(options, "--group-journal-size", 1024, election_ms=1000) as group:
        await_same_users(group)
        leader, (absent, emptied) = group.leader(), group.followers()
        ask_all(leader.client(), [("ACL", "DELUSER", "former"), ("CONFIG", "SET", "requirepass", "second")])
        await_same_users(group)
        absent.end()
        equal(leader.ask("CONFIG", "SET", "requirepass", "third"), b"OK")
        users = await_same_users(group)
        group.end()

        # Without a quorum, a member lets in the users that it knew last, but shows them no data.
        absent.start()
        expect(not accepts(absent, "first") and not accepts(absent, "former", "former"), "the file does not apply")
        outdated, current = logged_in(absent, "second"), absent.client()
        for words in ("GET a", "DBSIZE", "SUBSCRIBE news", "ACL SETUSER former on"):
            fails(outdated.ask(*words.split()), "CLUSTERDOWN")
        leader.start()
        emptied.start()
        expect(is_closed(outdated), "a login with a revoked password ends")
        equal(current.ask("PING"), b"PONG")
        group.settle()
        equal(await_same_users(group), users)
        expect("the user 'former' of this member's files differs" in absent.said(), "the log explains it")

        # An empty member has only its files, until it has installed a snapshot.
        leader = hand_over(group, absent)
        ask_all(leader.client(), [("SET", "a", "x" * 2000)] * 3)
        until(lambda: leader.ask("SAVE") == b"OK", "the leader has a snapshot")
        emptied.wipe()
        leader.pause()
        emptied.start()
        former = logged_in(emptied, "former", "former")
        leader.resume()
        expect(is_closed(former), "a login as a deleted user ends")
        group.settle()
        equal(await_same_users(group), users)
        expect("fetching a Raft snapshot" in emptied.said(), "the users came with a snapshot")


def a_lost_password_can_be_reset(options):
    with new_group(options, election_ms=1000) as group:
        await_same_users(group)
        leader = group.leader()
        ask_all(leader.client(), [("SET", "a", 1), ("CONFIG", "SET", "requirepass", "forgotten")])
        followers = group.followers()
        for follower in followers:
            follower.write_users("user default on >remembered ~* &* +@all")
            follower.arguments += [SETTING, "reset"]
            follower.restart()
            group.settle()
        leader.restart()
        until(lambda: leader.attempt(lambda: accepts(leader, "remembered")), "the former leader has the new password")
        equal(logged_in(group.settle(), "remembered").ask("GET", "a"), b"1")
        expect(any("have replaced the group's users" in each.said() for each in followers), "the log reports it")


def users_stay_in_their_group(options):
    with new_group(options, size=1) as one, new_group(options, size=1) as two:
        source, target = one.leader(), two.leader()
        ask_all(source.client(), [("ACL", "SETUSER", "app", "on", ">app"), ("SET", "a", 1)])
        before = await_same_users(two)
        equal(source.ask("CLUSTER", "MEET", target.host, target.port), b"OK")
        until(lambda: source.ask("CLUSTER", "MOVE", 0, 16383, target.address) == b"OK", "the slots begin to migrate")
        until(lambda: str(source.ask("GET", "a")).startswith("MOVED"), "the source has given the slots away")
        until(lambda: target.ask("GET", "a") == b"1", "the key has migrated")
        equal(await_same_users(two), before)
        expect(accepts(source, "app", "app"), "the source keeps its users")


def sha(script):
    return hashlib.sha1(script.encode()).hexdigest()


def known(member, *scripts):
    return member.ask("SCRIPT", "EXISTS", *map(sha, scripts))


def scripts_reach_all_members(options):
    with new_group(options, "--script-cache-size", "64kb") as group:
        await_same_users(group)
        leader, (follower, other) = group.leader(), group.followers()
        loaded, evaluated, local, queued, empty = "return 1", "return 2", "return 3", "return 4", ""
        ask_all(leader.client(), [("SCRIPT", "LOAD", loaded), ("SCRIPT", "LOAD", empty), ("EVAL_RO", evaluated, 0)])
        ask_all(leader.client(), [("MULTI",), ("SCRIPT", "LOAD", queued), ("EXEC",), ("FLUSHALL",)])
        equal(follower.ask("SCRIPT", "LOAD", local), sha(local).encode())
        until(lambda: known(other, loaded, evaluated, queued, empty, local) == [1, 1, 1, 1, 0], "the scripts arrive")
        leader = hand_over(group, follower)
        runs = [("EVALSHA", sha(script).upper(), 0) for script in (loaded, evaluated, local)]
        equal(ask_all(leader.client(), runs), [1, 2, 3])
        until(lambda: known(other, local) == [1], "a script that only the new leader knew is stored when it runs")

        # Ever new scripts push out older evaluated ones, but no loaded ones.
        flood = ["return %d" % number for number in range(100, 400)]
        ask_all(leader.client(), [("EVAL", script, 0) for script in flood])
        until(lambda: known(other, evaluated) == [0], "the oldest evaluated script is dropped")
        # SCRIPT EXISTS is not atomic. Asking for the oldest first could count both a script and the one that evicts it.
        expect(sum(known(other, *reversed(flood))) <= 32, "evaluated scripts use a quarter of script-cache-size")
        equal(known(other, loaded, queued), [1, 1])

        group.end()
        for member in group.members:
            member.start()
        leader, followers = group.settle(), group.followers()
        equal(leader.ask("EVALSHA", sha(loaded), 0), 1)
        readers = [follower.client() for follower in followers]
        for reader in readers:
            reader.ask("READONLY")
            until(lambda: reader.ask("EVALSHA_RO", sha(loaded), 0) == 1, "a follower runs the script")
        equal(leader.ask("SCRIPT", "FLUSH"), b"OK")
        fails(leader.ask("EVALSHA", sha(loaded), 0), "NOSCRIPT")
        for reader in readers:
            until(lambda: str(reader.ask("EVALSHA_RO", sha(loaded), 0)).startswith("NOSCRIPT"), "the flush arrives")

        client = leader.client()
        ask_all(client, [("CONFIG", "SET", "script-cache-size", "1mb"), ("SET", "k", 1), ("WAIT", 2, 0)])
        followers[0].pause()
        offloaded = ("SCRIPT", "LOAD", "return 5" + " " * 70000)
        expect(ask_all(client, [offloaded, ("WAIT", 2, 200)])[1] < 2, "WAIT does not count a member that lacks the script")
        followers[1].pause()
        client.connection.sendall(encode("SCRIPT", "LOAD", loaded))
        expect(client.reader.read(1) in (b"", b"-"), "SCRIPT LOAD is not acknowledged without a quorum")
        for follower in followers:
            follower.resume()


def a_single_server_ignores_the_setting(options):
    with stopped_at_end(ServerProcess(options.server, SETTING, "yes")) as server, contextlib.closing(Client(server)) as client:
        equal(ask_all(client, [("MULTI",), ("ACL", "SETUSER", "app"), ("EXEC",)])[2], [b"OK"])


def a_released_member_carries_the_users(options):
    """A 0.1.1 member keeps its own users, but passes on those of the group in its log and its snapshots."""
    group = new_group(options, election_ms=1000)
    old = group.members[0]
    new_arguments, old.program = old.arguments, options.old
    old.arguments = [word for word in new_arguments if word not in (SETTING, "yes")]
    with group:
        leader = hand_over(group, group.members[1])
        ask_all(leader.client(), [("ACL", "SETUSER", "app", "on", ">app"), ("SET", "a", 1)])
        leader.ask("SCRIPT", "LOAD", "return 1")
        hand_over(group, old)
        equal(ask_all(old.client(), [("INCR", "a"), ("SAVE",), ("ACL", "GETUSER", "app")]), [2, b"OK", None])
        old.end()
        old.program, old.arguments = options.server, new_arguments
        old.start()
        group.settle()
        await_same_users(group)
        expect(accepts(old, "app", "app"), "the upgraded member has the user")
        equal(known(old, "return 1"), [options.scripts])


def waits_cover_changes_of_users(options):
    changes = [("ACL", "SETUSER", "app"), ("ACL", "DELUSER", "app"), ("CONFIG", "SET", "requirepass", "new"), ("ACL", "LOAD")]
    with new_group(options) as group:
        client, follower = group.leader().client(), group.followers()[0]
        for change in changes + [("SCRIPT", "FLUSH")] * options.scripts:
            ask_all(client, [("SET", "k", 1), ("WAIT", 2, 0)])
            follower.pause()
            equal(ask_all(client, [change, ("WAIT", 1, 0), ("WAITAOF", 0, 1, 0)])[1:], [1, [1, 1]])
            follower.resume()


CASES = [
    commands_change_all_members,
    a_follower_forwards_changes,
    the_follower_decides_every_login,
    a_new_password_works_at_once,
    new_rights_work_at_once,
    a_login_sees_a_forwarded_change,
    a_denied_change_delays_no_login,
    waits_cover_changes_of_users,
    a_password_without_a_secret_is_reported,
    an_uncommitted_grant_never_applies,
    a_member_never_falls_back_to_its_files,
    a_lost_password_can_be_reset,
    users_stay_in_their_group,
    a_single_server_ignores_the_setting,
]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--cli")
    parser.add_argument("--scripts", type=int, default=1)
    parser.add_argument("--old")
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    cases = [a_released_member_carries_the_users] if options.old else CASES + [scripts_reach_all_members] * options.scripts
    for case in cases:
        if not options.cases or case.__name__ in options.cases:
            case(options)
            print("ok", case.__name__, flush=True)


if __name__ == "__main__":
    main()
