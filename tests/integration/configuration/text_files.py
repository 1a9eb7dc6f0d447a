"""Every kind of text file is understood or refused, never misread: text_files.py --server PROGRAM --cli PROGRAM [CASE...]"""

import argparse
import subprocess

from access_cases import Place, check
from access_stream import must
from server_process import TIMEOUT_S
from wire import client_of, encode, expect

BOM = "\ufeff"
FAILED, DAMAGED = 1, 4


def equivalent_forms(lines):
    """Yields the bytes of files that all mean the same as these lines."""
    for ending in ("\n", "\r\n", "\r", "\r\r\n"):
        yield ending.join(lines).encode()
        yield (BOM + ending.join(lines) + ending).encode()
    yield "".join(BOM + line + " \t\n" for line in lines).encode()


def refused_forms(lines, checks_characters=True):
    """Yields the bytes of files that must be refused, with the line number and a part of the message."""
    text = "\n".join(lines)
    for encoding in ("utf-16", "utf-16-le", "utf-16-be", "utf-32"):
        yield text.encode(encoding), 1, "save the file as UTF-8"
    yield text.encode() + b"\0\0", len(lines), "zero byte"
    for character in "\u00a0\u200b\u200e\u2028\u3000\ufeff" * checks_characters:
        yield (text + character + "\r\n").encode(), len(lines), "U+%04X in column %d" % (ord(character), len(lines[-1]) + 1)


def write(place, name, data):
    with open(place.files.path(name), "wb") as file:
        file.write(data)
    return place.files.path(name)


def expect_refusal(message, name, number, reason):
    expect("%s:%d: " % (name, number) in message and reason in message, "%s:%d, %s: %s" % (name, number, reason, message))
    expect("secret" not in message, "the message shows the password: " + message)


def run_cli(place, *arguments, data=b""):
    done = subprocess.run([place.cli, *arguments, "-s", place.server.socket], input=data, capture_output=True,
                          cwd=place.files.path(""), timeout=TIMEOUT_S)
    return done.returncode, done.stderr.decode()


def case_acl_file(place):
    lines = ["# users", "user other off", "user default on ~* &* +@all >secret"]
    admin = place.start("aclfile " + write(place, "users", ("\r".join(lines) + "\r").encode()))
    check(admin, "PING", "NOAUTH")
    must(admin, "AUTH secret")
    for data in equivalent_forms(lines):
        write(place, "users", data)
        expect(must(admin, "ACL LOAD", "AUTH secret", "ACL USERS") == [b"default", b"other"], data)
    hidden = [("\u2028".join(lines).encode(), 1, "U+2028"), ("user a on >\u201csecret\u201d".encode(), 1, "U+201C")]
    for data, number, reason in [*refused_forms(lines), *hidden]:
        write(place, "users", data)
        expect_refusal(str(admin.ask("ACL", "LOAD")), "users", number, reason)
    status, said = place.server.refuse(place.server.config, "--port", "0")
    expect(status != 0, said)
    expect_refusal(said, "users", 1, "U+201C")


def case_configuration(place):
    lines = ["# settings", "timeout 700", "requirepass secret"]
    place.start()
    for data in equivalent_forms(lines):
        write(place, "conf", data)
        place.restart()
        must(place.admin, "AUTH secret", "CONFIG SET timeout 800", "CONFIG REWRITE")
        expect(place.files.read("conf").replace(BOM, "").split() == "# settings timeout 800 requirepass secret".split(), data)
    outer = place.files.write("outer", "include conf\n")
    for data, number, reason in refused_forms(lines):
        write(place, "conf", data)
        expect_refusal(place.server.refuse(outer, "--check-config")[1], "conf", number, reason)
        expect_refusal(str(place.admin.ask("CONFIG", "REWRITE")), "conf", number, reason)


def case_quoted_directives(place):
    write(place, "inner", b"timeout 600\n")
    admin = place.start("timeout 700\n'include' inner\n" + '"user" gone on\n')
    must(admin, "CONFIG SET timeout 800", "ACL DELUSER gone", "CONFIG REWRITE")
    place.restart()
    check(place.admin, "ACL USERS", [b"default"])
    check(place.admin, "CONFIG GET timeout", [b"timeout", b"800"])


def case_commands(place):
    lines = ["DEL list", 'RPUSH list "a\rb"', "RPUSH list c"]
    admin = place.start()
    for data in equivalent_forms(lines):
        expect(run_cli(place, "-e", data=data) == (0, ""), data)
        check(admin, "LRANGE list 0 -1", [b"a\rb", b"c"])
        must(admin, "DEL list")
    for data, number, reason in refused_forms(["PING", "SET key secret"]):
        status, said = run_cli(place, data=data)
        expect(status == FAILED, data)
        expect_refusal(said, "standard input", number, reason)
    expect_refusal(run_cli(place, "--pipe", data="SET key 1\r\n".encode("utf-16"))[1], "standard input", 1, "UTF-16")
    check(admin, "DBSIZE", 0)


def case_script(place):
    admin = place.start()
    script = "#!lua flags=no-writes\nreturn redis.call('SET', 'key', 1)\n"
    expect(run_cli(place, "-e", "--eval", write(place, "script", (BOM + script).encode()))[0] == FAILED, "the flags apply")
    expect_refusal(run_cli(place, "--eval", write(place, "script", script.encode("utf-16")))[1], "script", 1, "UTF-16")
    check(admin, "DBSIZE", 0)


def check_import(place, option, name, lines, checks_characters):
    """The lines import the keys a and b."""
    place.start()
    for data in equivalent_forms(lines):
        status, said = run_cli(place, "import", option, write(place, name, data), "--no-state")
        expect(status == 0, "%r: %s" % (data, said))
        check(client_of(place.server), "DEL a b", 2)
    for data, number, reason in refused_forms(lines, checks_characters):
        status, said = run_cli(place, "import", option, write(place, name, data), "--no-state", "--replace")
        expect(status == DAMAGED, "%r: %s" % (data, said))
        expect_refusal(said, name, number, reason)


def case_manifest(place):
    write(place, "base.aof", encode("SET", "a", 1))
    write(place, "incr.aof", encode("SET", "b", 2))
    check_import(place, "--aof", "log.manifest", ["file base.aof seq 1 type b", "file incr.aof seq 1 type i"], True)
    for second, reason in (("file incr.aof seq 2 type b", "only one base"),
                           ("file incr.aof seq 1 type i\nfile base.aof seq 1 type i", "same sequence number"),
                           ("file incr.aof seq 1 type i file base.aof seq 2 type i", "a line of its own")):
        path = place.files.write("log.manifest", "file base.aof seq 1 type b\n" + second)
        expect_refusal(run_cli(place, "import", "--aof", path, "--no-state")[1], path, 2 + second.count("\n"), reason)


def case_json_lines(place):
    check_import(place, "--jsonl", "lines", ['{"key":"a","value":"\u00a0"}', '{"key":"b","value":"2"}'], False)


def case_resume_state(place):
    admin = place.start()
    words = ("import", "--jsonl", "-", "--state", "state")  # A damaged file would be refused before its first key.
    first = b'{"key":"a","value":"1"}\r\n'
    expect(run_cli(place, *words, data=first + b"broken\r\n")[0] == DAMAGED, "the import stops at the second line")
    lines = place.files.read("state").splitlines()
    repaired = first + b'{"key":"b","value":"2"}\r\n'
    for data, number, reason in refused_forms(lines, False):
        write(place, "state", data)
        expect_refusal(run_cli(place, *words, data=repaired)[1], "state", number, reason)
    write(place, "state", (BOM + "\r\n".join(lines)).encode())
    status, said = run_cli(place, *words, data=repaired)
    expect(status == 0, said)
    check(admin, "DBSIZE", 2)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--cli", required=True)
    parser.add_argument("cases", nargs="*", default=[name[5:] for name in globals() if name.startswith("case_")])
    options = parser.parse_args()
    for name in options.cases:
        print(name, flush=True)
        with Place(options.server) as place:
            place.cli = options.cli
            globals()["case_" + name](place)


if __name__ == "__main__":
    main()
