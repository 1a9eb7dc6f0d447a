"""Cases of transfer.py with many or large keys. Costs are counted in commands and memory, not in time."""

import json
import subprocess
import time

from group_process import until
from transfer_data import same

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
