"""Each line of ACL LIST recreates its user on another server: access_round_trip.py --server PROGRAM [--seed N] [--users N]"""

import argparse
import hashlib
import random

from access_cases import PASSWORD, SHA256, Place, check
from access_stream import must
from wire import Failure, client_of, expect

PIECES = [text.encode() for text in "a b * ? [a-c] \\ \" ' ( ) # > ~ % | \\x41 \x01 \x7f \u00e4 \u201c \u2013 \u200b \u200d \ufeff".split(" ")]
PIECES += [b"\xc2\xa0", b"\xa0", b"\xff", b"\xe2\x80\xa8"]
SWITCHES = b"on off sanitize-payload skip-sanitize-payload nopass resetpass clearselectors".split()
PERMISSIONS = b"+@all -@all +@read -@dangerous +get -set +config|get allkeys resetkeys allchannels resetchannels %R~* %W~*".split()


def word(chance):
    return b"".join(chance.choices(PIECES, k=chance.randrange(5)))


def permission(chance):
    sign = chance.choice((b"~", b"%R~", b"%W~", b"%RW~", b"&", b"+echo|", None, None))
    return sign + word(chance) if sign else chance.choice(PERMISSIONS)


def rule(chance):
    selector = b"(%s)" % b" ".join(permission(chance) for _ in range(chance.randrange(4)))
    digest = b"#" + hashlib.sha256(word(chance)).hexdigest().encode()
    return chance.choice((permission(chance), permission(chance), selector, digest, chance.choice(SWITCHES)))


def make_users(admin, chance, count):
    """Creates random users, leaving out the rules that the server refuses."""
    for _ in range(count):
        name = word(chance)
        for _ in range(chance.randrange(12)):
            admin.ask("ACL", "SETUSER", name, rule(chance))
    must(admin, "ACL SETUSER text on +@all >" + PASSWORD, "ACL SETUSER digest on +@all #" + SHA256)


def state(admin):
    names = must(admin, "ACL USERS")
    return list(zip(names, must(admin, "ACL LIST"), [admin.ask("ACL", "GETUSER", name) for name in names]))


def compare(place, wanted, way):
    admin = place.login("digest")
    found = state(admin)
    expect(len(found) == len(wanted), "%s: %d users, not %d" % (way, len(found), len(wanted)))
    for ours, theirs in zip(found, wanted):
        expect(ours == theirs, "%s:\n%r, not\n%r" % (way, ours, theirs))
    place.login("text")
    return admin


def set_users(admin, lines):
    for line in lines:
        reply = admin.ask("ACL", "SETUSER", *line.split(b" ")[1:])
        expect(not isinstance(reply, Failure), "%r: %s" % (line, reply))


def write_lines(place, name, lines):
    with open(place.files.path(name), "wb") as file:
        file.write(b"\n".join(lines))
    return place.files.path(name)


def check_random_users(program, chance, count):
    with Place(program) as source:
        source.start("requirepass " + PASSWORD)
        make_users(source.login("default"), chance, count)
        wanted = state(source.login("default"))
    lines = [line for _, line, _ in wanted]
    with Place(program) as place:
        set_users(place.start(), lines)
        must(compare(place, wanted, "ACL SETUSER"), "CONFIG REWRITE")
        place.restart()
        compare(place, wanted, "CONFIG REWRITE")
        check(client_of(place.server), "PING", "NOAUTH")
        place.login("default")
    with Place(program) as place:
        place.start("aclfile " + write_lines(place, "users", lines), "acl-pubsub-default allchannels")
        must(compare(place, wanted, "ACL file"), "ACL SAVE", "ACL LOAD")
        compare(place, wanted, "ACL SAVE")
    with Place(program) as place:
        place.start("include " + write_lines(place, "users", lines))
        compare(place, wanted, "user lines")


def check_hashes(program):
    with Place(program) as place:
        admin = place.start("aclfile " + place.files.write("users", ""))
        must(admin, "ACL SETUSER digest #" + SHA256, "ACL SETUSER both >%s #%s" % (PASSWORD, SHA256), "ACL SAVE", "ACL LOAD")
        for name in ("digest", "both"):
            line = "user %s off sanitize-payload #%s resetchannels -@all" % (name, SHA256)
            expect(line.encode() in must(admin, "ACL LIST") and line in place.files.read("users"), line)
            expect(admin.ask_map("ACL", "GETUSER", name)[b"passwords"] == [SHA256.encode()], name)
        must(admin, "ACL SETUSER text >" + PASSWORD)
        salted, = admin.ask_map("ACL", "GETUSER", "text")[b"passwords"]
        for sign, left in (("#", [salted]), ("!", [])):
            must(admin, "ACL SETUSER text " + sign + salted.decode())
            expect(admin.ask_map("ACL", "GETUSER", "text")[b"passwords"] == left, sign)
        check(admin, "ACL SETUSER text !" + salted.decode(), "ERR")


def check_default_user(program):
    """The default user of a new server must not keep rights that the copied one lacks."""
    for rules in ("resetpass resetkeys", "resetkeys ~a resetchannels"):
        with Place(program) as source, Place(program) as target:
            lines = must(source.start(), "ACL SETUSER default " + rules, "ACL LIST")
            set_users(target.start(), lines)
            expect(state(target.admin) == state(source.admin), rules)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--users", type=int, default=1000)
    options = parser.parse_args()
    print("seed", options.seed, flush=True)
    check_hashes(options.server)
    check_default_user(options.server)
    check_random_users(options.server, random.Random(options.seed), options.users)


if __name__ == "__main__":
    main()
