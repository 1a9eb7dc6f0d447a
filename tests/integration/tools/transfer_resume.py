"""Cases of transfer.py that kill a run several times at the same point. A pipe decides how far each run gets."""

import json
import struct
import subprocess

from group_process import until
from transfer_data import digest, same
from wire import expect

HEADER_SIZE, BLOCK_HEADER_SIZE = 32, 20  # of a dump
LINES = [json.dumps({"key": "key%d" % i, "value": "x" * 300000}).encode() + b"\n" for i in range(9)]
KEYS_PER_BLOCK = 3


def read_state(place):
    try:
        with open(place.path("state")) as file:
            return dict(line.split(" ", 1) for line in file.read().splitlines())
    except FileNotFoundError:
        return {}


def kill_when(place, words, data, has_arrived):
    """Feeds data to a run, and kills the run when its state satisfies has_arrived()."""
    command = place.command(*words, "--state-every", 0)
    with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE, cwd=place.folder, bufsize=0) as run:
        try:
            run.stdin.write(data)
            until(lambda: run.poll() is not None or has_arrived(read_state(place)), "the run has used its input")
        finally:
            run.kill()
            place.said = run.stderr.read().decode()
    expect(run.returncode < 0, "%r ended with %d: %s" % (words, run.returncode, place.said))


def make_dump(place):
    """Returns a dump of LINES, and the part of it that ends with the first block."""
    place.run(0, "import", "--jsonl", "-", "--dir", "source", stdin=None, input=b"".join(LINES))
    dump = place.run(0, "dump", "--dir", "source")
    size = struct.unpack_from("<I", dump, HEADER_SIZE + 8)[0]
    return dump, dump[:HEADER_SIZE + BLOCK_HEADER_SIZE + size]


def repeated_keys_are_not_missed(place):
    """Each run writes the keys of the same block again, which must not look as if the target had lost keys."""
    dump, first_block = make_dump(place)
    server = place.blitzdb()
    for target in ("--dir", "target"), ("-s", server.socket):
        words = ("restore", "--state", "state", *target)
        for runs in range(1, 5):
            kill_when(place, words, first_block, lambda state: state.get("entries") == str(runs * KEYS_PER_BLOCK))
        place.run(0, *words, stdin=None, input=dump)
    same("the targets", [place.digest_of_directory("target"), digest(server)], [place.digest_of_directory("source")] * 2)


def position_never_moves_back(place):
    """A run that is killed before it has read anything new leaves the position where it was."""
    dump, first_block = make_dump(place)
    for source, whole, part in (("restore",), dump, first_block), (("import", "--jsonl", "-"), b"".join(LINES), LINES[0]):
        words = (*source, "--state", "state", "--dir", source[0])
        place.run(4, *words, stdin=None, input=part + b"damaged")
        position = read_state(place)["position"]
        kill_when(place, words, part, lambda state: state["ended"] == "no")
        same("the position", read_state(place)["position"], position)
        place.run(0, *words, stdin=None, input=whole)
        same("the target", place.digest_of_directory(source[0]), place.digest_of_directory("source"))


CASES = [repeated_keys_are_not_missed, position_never_moves_back]
