"""Reorders the machine code of a server with BOLT, so that its common paths occupy few pages.

    pgo_layout.py BOLT TRAINING SERVER OUTPUT

A server that waits for each request has usually lost its cache and TLB entries when the next one arrives. The compiler
spreads the code of such a request over megabytes, because it inlines rare paths into the same functions.

pgo_build.cmake links SERVER for this purpose and runs this program. TRAINING is tests/bench/pgo_training.py.
"""

import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path

# The loops of large commands run far more often than anything else, but their position hardly matters. With this weight,
# the paths of short requests decide the layout.
SHORT_REQUEST_WEIGHT = 3000

LAYOUT_OPTIONS = (
    "-reorder-blocks=ext-tsp", "-reorder-functions=cdsort",
    # Each function is split into a hot, a warm and a cold part.
    "-split-functions", "-split-strategy=cdsplit", "-split-all-cold",
    # All code is rewritten in place, so the program needs no new segment (pgo_layout.ld).
    "-lite=0", "-use-old-text", "-no-huge-pages", "-align-text=4096",
    "-update-debug-sections",
)


def run(*command: str | Path) -> None:
    subprocess.run(command, check=True)


def count_branches(profiles: Path, *training: str | Path) -> Counter[str]:
    """Runs a training, and sums the files that its servers have written. Each line is a branch and its count."""
    run(*training)
    counts: Counter[str] = Counter()
    for profile in profiles.iterdir():
        for line in profile.read_text().splitlines():
            branch, _, count = line.rpartition(" ")
            counts[branch] += int(count)
        profile.unlink()
    if not counts:
        sys.exit("The training has left no profile for BOLT.")
    return counts


def instrument(bolt: str, server: str, instrumented: Path, profiles: Path) -> None:
    """The instrumented code does not fit into the reserved space, so BOLT gets a copy without the symbols that mark it."""
    copy = instrumented.with_suffix(".copy")
    run("objcopy", "--strip-symbol=__bolt_reserved_start", "--strip-symbol=__bolt_reserved_end", server, copy)
    run(bolt, copy, "-o", instrumented, "-lite=0", "-instrument", f"-instrumentation-file={profiles}/server",
        "-instrumentation-file-append-pid")


def reorder(bolt: str, training: str, server: str, output: str, folder: Path) -> None:
    instrumented, profiles, profile = folder / "server", folder / "profiles", folder / "profile.fdata"
    profiles.mkdir()
    instrument(bolt, server, instrumented, profiles)
    counts = count_branches(profiles, sys.executable, training, instrumented, "--waves", "5")
    for branch, count in count_branches(profiles, sys.executable, training, instrumented, "--short-requests").items():
        counts[branch] += count * SHORT_REQUEST_WEIGHT
    profile.write_text("".join(f"{branch} {count}\n" for branch, count in counts.items()))
    run(bolt, server, "-o", output, f"-data={profile}", *LAYOUT_OPTIONS)


def main() -> None:
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    bolt, training, server, output = sys.argv[1:]
    with tempfile.TemporaryDirectory(dir=Path(output).absolute().parent) as folder:
        reorder(bolt, training, server, output, Path(folder))
    # BOLT can overlook a reference to code that it moves, so the new server has to run every workload once.
    run(sys.executable, training, output, "--waves", "1")


if __name__ == "__main__":
    main()
