"""Cases of transfer.py with many or large keys. Costs are counted in commands and memory, not in time."""

import json
import os
import subprocess
import sys
import time

from group_process import until
from transfer_data import same
from transfer_rdb import LATER, payload_of
from wire import client_of, encode, expect

CASES = []


def case(function):
    CASES.append(function)
    return function


def import_entries(place, status, entries, *target):
    lines = "".join(json.dumps(entry) + "\n" for entry in entries).encode()
    place.run(status, "import", "--jsonl", "-", "--no-state", *target, stdin=None, input=lines)


@case
def directory_with_expiring_keys(place):
    """An export has each key once, although other keys expire meanwhile. Redis refuses a repeated key."""
    end_ms = int(time.time() * 1000) + 5000
    lasting = [{"key": "lasting%d" % i, "value": "x" * 1000} for i in range(3000)]
    expiring = [{"key": str(i), "value": "", "expire_at_ms": end_ms - 2000} for i in range(100000)]
    import_entries(place, 0, lasting + expiring, "--dir", "data")
    command, exports = place.command("export", "--dir", "data", "--format", "rdb", "--quiet"), []
    for _ in range(6):  # Each export stops in the middle of its iteration, because its pipe is full.
        exports.append(subprocess.Popen(command, stdout=subprocess.PIPE, cwd=place.folder))
        exports[-1].stdout.peek()
    until(lambda: time.time() * 1000 > end_ms, "the keys have long expired")
    counts = []
    for export in exports:
        with export:
            counts.append(export.stdout.read().count(b"lasting"))
    same("the keys without an expiry", counts, [len(lasting)] * len(exports))


def usage_of(place, *words):
    """Runs a subcommand, and returns the resources that it has used."""
    sanitizer = os.environ.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=1"  # It would keep freed memory.
    # A child inherits the peak memory of its parent, so a small process starts the tool.
    script = (
        "import os, sys; _, status, usage = os.wait4(os.spawnv(os.P_NOWAIT, sys.argv[1], sys.argv[1:]), 0);"
        "print(usage.ru_maxrss // 1024, usage.ru_minflt); sys.exit(status != 0)"
    )
    output = subprocess.check_output(
        [sys.executable, "-c", script, *place.command(*words, "--quiet")],
        cwd=place.folder,
        env={**os.environ, "ASAN_OPTIONS": sanitizer},
    )
    return dict(zip(("peak_mib", "page_faults"), map(int, output.split())))


@case
def log_with_flushes(place):
    """The replay of an AOF does not keep the keys that were flushed."""
    def peak_mib(*removal):
        with open(place.path("log.aof"), "wb") as file:
            file.write((encode("SETRANGE", "k", 2 << 20, "x") + encode(*removal)) * 100)
        return usage_of(place, "import", "--aof", "log.aof", "--dir", "data")["peak_mib"]

    limit = peak_mib("DEL", "k") + 64
    for flush in ("FLUSHALL", "FLUSHDB", "FLUSHALL ASYNC", "flushdb async"):
        found = peak_mib(*flush.split())
        expect(found < limit, "%s: %d MiB" % (flush, found))


def stream_of(values):
    return [{"id": "%d-1" % i, "fields": [{"field": "f", "value": value}]} for i, value in enumerate(values)]


@case
def many_small_streams(place):
    """The memory in which a stream is loaded is reused for the next one."""
    faults = []
    pending = [{"id": "%d-1" % i, "consumer": "c", "delivered_ms": 1, "deliveries": 1} for i in range(5)]
    group = [{"group": "g", "last_id": "4-1"}, {"consumer": "c", "seen_ms": 1}, *pending]
    for count in (1500, 3000):
        streams = ({"key": str(i), "stream": stream_of(["x" * 12] * 5) + group} for i in range(count))
        import_entries(place, 0, streams, "--dir", count)
        place.run(0, "dump", "--dir", count, "-o", "all.dump")
        faults.append(usage_of(place, "export", "--dump", "all.dump", "-o", "all.jsonl")["page_faults"])
    # Without the reuse, a stream costs over 20 faults. AddressSanitizer alone causes about 0.7.
    expect(faults[1] - faults[0] < 2 * 1500, "page faults: %r" % faults)


def calls_of(client, command):
    return int(client.ask("INFO", "commandstats").split(b"cmdstat_%s:calls=" % command)[1].split(b",")[0])


@case
def medium_streams(place):
    """A stream is sent with one command, unless it has a value that servers encode in different ways."""
    streams = {"plain": ["x" * 100] * 1000, "near": ["x" * 16377, "x" * 16379], "odd": ["x" * 16378, "y"]}
    for server in (place.redis("--sanitize-dump-payload", "yes"), place.blitzdb()):
        entries = ({"key": key, "stream": stream_of(values)} for key, values in streams.items())
        import_entries(place, 0, entries, "-s", server.socket)
        client = client_of(server)
        same("calls of XADD", calls_of(client, b"xadd"), len(streams["odd"]))
        for key, values in streams.items():
            found = [fields[1].decode() for _, fields in client.ask("XREVRANGE", key, "+", "-")]
            same(key, found, values[::-1])


@case
def repeated_field_of_a_large_hash(place):
    """A repeated name is found at any distance, whether or not the field expires."""
    fields = [{"field": str(i), "value": ""} for i in range(40000)]
    for target in (("-s", place.blitzdb().socket), ("--dir", "data")):
        for repeated in (fields[0], fields[-1], {**fields[-1], "expire_at_ms": LATER}):
            import_entries(place, 4, [{"key": "h", "hash": fields + [repeated]}], *target)
            expect("twice" in place.said, place.said)
        import_entries(place, 0, [{"key": "h", "hash": fields}], *target)
        same("the fields", len(json.loads(place.run(0, "export", *target))["hash"]), len(fields))


@case
def commands_of_a_large_key(place):
    """The commands of a key are not collected in memory. Each of them repeats the name of the key."""
    peaks = []
    for size in (1, 2000):
        import_entries(place, 0, [{"key": "k" * size, "stream": stream_of("x" * 50000)}], "--dir", size)
        peaks.append(usage_of(place, "export", "--dir", size, "--format", "resp", "-o", "out")["peak_mib"])
    expect(peaks[1] < peaks[0] + 32, "MiB: %r" % peaks)


@case
def back_references(place):
    """An LZF reference may overlap its own output, but must stay within the string."""
    client = client_of(place.blitzdb())

    def restore(packed, size):
        payload = payload_of(bytes([0, 0xC3, len(packed), size]) + packed)
        return client.ask("RESTORE", "k", 0, payload, "REPLACE")

    start, tail = b"0123456789", b"abcdefghi"
    for distance in range(1, 11):
        for length in range(9, 26):
            packed = b"\x09" + start + bytes([0xE0, length - 9, distance - 1]) + b"\x08" + tail
            wanted = start + (start[-distance:] * length)[:length] + tail
            same(packed, (restore(packed, len(wanted)), client.ask("GET", "k")), (b"OK", wanted))
    wrong = [(packed[:cut], len(wanted)) for cut in range(len(packed))]
    wrong += [(packed, size) for size in range(len(wanted))]
    for packed, size in wrong + [(packed + b"\0", len(wanted)), (b"\0a\x20\1", 4)]:
        same((packed, size), restore(packed, size), "ERR Bad data format")
