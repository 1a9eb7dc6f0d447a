"""Cases of transfer.py about runs that were begun differently, and about what comes from outside and makes no
sense."""

import os
import shutil
import signal
import socket
import threading
import time

from transfer_data import digest
from wire import client_of, expect

TIMEOUT_S = 60
CASES = []


def case(function):
    CASES.append(function)
    return function


def crc32c(data):
    checksum = 0xFFFFFFFF
    for byte in data:
        checksum ^= byte
        for _ in range(8):
            checksum = (checksum >> 1) ^ (0x82F63B78 if checksum & 1 else 0)
    return checksum ^ 0xFFFFFFFF


def write_lines(place, name, *lines):
    with open(place.path(name), "w") as file:
        file.write("".join(line + "\n" for line in lines))


def import_piped(place, status, name, *words):
    """Imports lines through a pipe. Unlike a file, it is imported up to a wrong line, which leaves a state behind."""
    with open(place.path(name), "rb") as file:
        place.run(status, "import", "--jsonl", "-", *words, stdin=None, input=file.read())


@case
def source_started_anew(place):
    """What another run of the source had in its keyspaces says nothing about this one."""
    source = place.redis()
    for keyspace in (0, 1):
        client = client_of(source)
        client.ask("SELECT", keyspace)
        client.ask("SET", "key%d" % keyspace, "value")
    state = (
        "blitzdb transfer 3\nfrom server %s, all keyspaces, match *\nto directory target\nto-run -\nmode empty\n"
        "position run 0123 keyspace 1 cursor 7\nentries 1\nleft-out 0\nput 0\nended yes\n" % source.socket
    ).encode()
    with open(place.path("blitzdb-import.state"), "wb") as file:
        file.write(state + b"crc32c %08x\n" % crc32c(state))
    place.run(0, "import", "--from", "unix://" + source.socket, "--dir", "target")
    expect(place.digest_of_directory("target") == digest(source), "a keyspace was taken for done: " + place.said)


@case
def lines_changed(place):
    """JSON lines that are no longer those whose import was begun are refused."""
    write_lines(place, "lines", '{"key":"a","value":"1"}', '{"key":"b","value":"2"}', "wrong")
    words = ("lines", "--dir", "target")
    import_piped(place, 4, *words)
    write_lines(place, "lines", '{"key":"x","value":"1"}', '{"key":"y","value":"2"}', '{"key":"z","value":"3"}')
    import_piped(place, 1, *words)
    expect("standard input: not the lines whose import was begun" in place.said, place.said)
    write_lines(place, "lines", '{"key":"a","value":"1"}', '{"key":"b","value":"2"}', '{"key":"z","value":"3"}')
    import_piped(place, 0, *words)
    found = place.run(0, "export", "--dir", "target", "--quiet")
    expect(found.count(b"\n") == 3, found)


@case
def choice_of_the_first_run(place):
    """A state carries the choice of its run, and makes a target its own only if something was put there."""
    old, gone, wrong = '{"key":"a","value":"old"}', '{"key":"g","value":"","expire_at_ms":1000000000000}', "wrong"
    write_lines(place, "old", old)
    place.run(0, "import", "--jsonl", "old", "--dir", "target")
    write_lines(place, "new", '{"key":"b","value":"new"}', wrong)
    words = ("new", "--dir", "target")
    import_piped(place, 4, *words, "--skip-existing")
    import_piped(place, 1, *words)
    expect("begun with another choice of --replace and --skip-existing (skip-existing)" in place.said, place.said)
    import_piped(place, 4, *words, "--skip-existing")
    os.remove(place.path("blitzdb-import.state"))

    write_lines(place, "new", wrong)
    words = ("new", "--dir", "empty")
    import_piped(place, 4, *words)
    place.run(0, "import", "--jsonl", "old", "--dir", "empty", "--no-state")
    write_lines(place, "new", '{"key":"a","value":"new"}')
    import_piped(place, 1, *words)
    expect("empty: holds 1 keys already" in place.said, place.said)
    expect(b'"old"' in place.run(0, "export", "--dir", "empty", "--quiet"), "it was overwritten")

    write_lines(place, "new", gone, gone, wrong)
    words = ("new", "--dir", "expired")
    import_piped(place, 4, *words)
    write_lines(place, "new", gone, gone, old)
    import_piped(place, 0, *words)
    expect("imported 1 key," in place.said, place.said)


@case
def torn_log(place):
    """What is left out of a log because a crash tore its end is told, with status 3; nothing is changed."""
    server = place.blitzdb("--dir", "DATA", "--appendfsync", "always")
    for value in ("first", "second" * 50):
        client_of(server).ask("SET", value[:9], value)
    server.process.kill()
    server.process.wait(TIMEOUT_S)
    shutil.copytree(server.data, place.path("torn"))
    place.run(0, "info", "torn")
    expect("torn write" not in place.said, place.said)
    name = place.path("torn/" + next(name for name in os.listdir(place.path("torn")) if name.startswith("log-")))
    with open(name, "r+b") as file:
        log = file.read()
        file.seek(log.index(b"second" * 50))
        file.write(b"X")
    for words in (("dump", "-o", "x"), ("export", "-o", "y"), ("info",)):
        place.run(3, *words, "--quiet", "--dir", "torn")
        expect("torn: the log ends with " in place.said and " bytes of a torn write" in place.said, place.said)
    expect(place.run(0, "export", "--dump", "x", "--quiet").count(b"\n") == 1, "the first key is there")


class StrangeServer:
    """A source without PEXPIRETIME that holds one key, and answers PTTL and TIME with what it is given."""

    def __init__(self, path, pttl, seconds):
        self.answers = {
            b"HELLO": b"-ERR unknown command\r\n",
            b"INFO": self.bulk(b"run_id:abc\r\ndb0:keys=1,expires=1\r\n"),
            b"SCAN": b"*2\r\n" + self.bulk(b"0") + b"*1\r\n" + self.bulk(b"k"),
            b"STRLEN": b":5\r\n",
            b"PEXPIRETIME": b"-ERR unknown command\r\n",
            b"FUNCTION": b"-ERR unknown command\r\n",
            b"PTTL": b"+QUEUED\r\n",
            b"GET": b"+QUEUED\r\n",
            b"TIME": b"+QUEUED\r\n",
            b"EXEC": b"*3\r\n:%d\r\n" % pttl + self.bulk(b"hello") + b"*2\r\n" + self.bulk(b"%d" % seconds) + self.bulk(b"0"),
        }
        self.door = socket.socket(socket.AF_UNIX)
        self.door.bind(path)
        self.door.listen()
        self.thread = threading.Thread(target=self.serve, daemon=True)
        self.thread.start()

    @staticmethod
    def bulk(data):
        return b"$%d\r\n%s\r\n" % (len(data), data)

    def serve(self):
        with self.door, self.door.accept()[0] as connection, connection.makefile("rb") as file:
            for line in file:
                words = []
                for _ in range(int(line[1:])):
                    size = int(file.readline()[1:])
                    words.append(file.read(size + 2)[:size])
                connection.sendall(self.answers.get(words[0].upper(), b"+OK\r\n"))


@case
def strange_times(place):
    """Times of a server that no clock can show are refused."""
    huge = 2**63 - 1
    for number, (pttl, seconds, what) in enumerate(((huge, 1764157000, "PTTL"), (5, huge, "EXEC"), (5, -huge, "EXEC"))):
        StrangeServer(place.path("strange%d" % number), pttl, seconds)
        place.run(1, "dump", "-s", "strange%d" % number, "-o", "x")
        expect("unexpected reply to %s" % what in place.said, place.said)
    StrangeServer(place.path("right"), 5000, int(time.time()))
    place.run(0, "dump", "-s", "right", "-o", "x")


def catches_interrupt(process):
    with open("/proc/%d/status" % process.pid) as file:
        caught = file.read().split("SigCgt:")[1].split("\n")[0]
    return int(caught, 16) >> (signal.SIGINT - 1) & 1 == 1


def reads_target(process):
    folder = "/proc/%d/fd" % process.pid
    try:
        return any("/target/" in os.readlink(os.path.join(folder, name)) for name in os.listdir(folder))
    except OSError:  # it has ended, or closed one
        return False


@case
def interrupted_readers(place):
    """One Ctrl-C ends check and info, too."""
    write_lines(place, "lines", *('{"key":"key%d","value":"value"}' % number for number in range(100000)))
    place.run(0, "import", "--jsonl", "lines", "--dir", "target", "--quiet")
    expect(interrupt_until(place, "info", catches_interrupt, 130), "info does not end at once")
    # Its files are open, so it is past the beginning, where it could not have caught the signal yet.
    expect(interrupt_until(place, "check", reads_target, -signal.SIGINT), "check does not end at once")


def interrupt_until(place, subcommand, is_at_work, wanted):
    """Whether it ends like this; it may be done before the signal arrives, so it has some tries."""
    for _ in range(20):
        process = place.start(subcommand, "target")
        while process.poll() is None and not is_at_work(process):
            pass
        process.send_signal(signal.SIGINT)
        process.communicate(timeout=TIMEOUT_S)
        if process.returncode == wanted:
            return True
    return False


def unknown_type(place):
    """A key that only its server understands is left out, and that is said. It takes the vector sets of Redis 8."""
    source = place.redis()
    client = client_of(source)
    client.ask("MSET", "a", 1, "z", 2)
    wanted = digest(source)
    expect(client.ask("VADD", "vectors", "VALUES", 1, 1, "element") == 1, "a vector set")
    for words in (("import", "--from", "unix://" + source.socket, "--dir", "target"), ("dump", "-s", source.socket, "-o", "all.dump")):
        place.run(3, *words)
        expect("left out: 1 x key of type vectorset" in place.said, place.said)
    expect(place.digest_of_directory("target") == wanted, "the other keys have arrived")
    place.run(0, "dump", "-s", source.socket, "--pattern", "?", "-o", "some.dump")
