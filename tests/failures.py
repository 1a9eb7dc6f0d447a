#!/usr/bin/python3
"""Shows the failed tests of a preset: failures.py PRESET [COMMAND...], after ctest has written build/PRESET/junit.xml.

It prints the output of each failed test, followed by the command that repeats that test alone. COMMAND is the prefix
that a test command needs on this machine.

failures.py --digest PRESET prints only a few lines for each failed test, for a log of which only the end is kept.
"""

import re
import shlex
import sys
import xml.etree.ElementTree as ElementTree
from collections.abc import Iterator
from pathlib import Path

# Lines that name the fault, but are followed by much other output.
FINDING = re.compile(r"^SUMMARY: \w+Sanitizer|runtime error:|Assertion .* failed|^\[FAIL\]")
SEED = re.compile(r"(?i)seed[ =:]+\d")
FRAME = re.compile(r'^File "(?:.*/)?tests/(.*)", line (\d+), in (.*)')
# One of the two accesses of a data race, with the top of its stack. The summary line names only the first.
ACCESS = re.compile(r"(?im)^ *((?:previous )?(?:atomic )?(?:read|write)) of size .*\n((?: *#\d+ .*\n){1,5})")
NATIVE_FRAME = re.compile(r"#\d+ (\S+) (?:\S*/)?(\S+)")
LINE_SIZE_MAX = 300


def repeating(preset: str, name: str, output: str, prefix: list[str]) -> str:
    """The command for a test; one that says which case of Criterion failed is repeated with that case only."""
    case = re.search(r"(?m)^\[FAIL\] (\w+)::(\w+):", output)
    program = Path(f"build/{preset}/bin/test_{name.removeprefix('unit/')}")
    if case and name.startswith("unit/") and program.exists():
        return shlex.join([*prefix, str(program), "--filter", "/".join(case.groups())])
    return shlex.join([*prefix, "ctest", "--preset", preset, "-R", f"^{re.escape(name)}$"])


def failed_tests(preset: str) -> Iterator[tuple[str, str, str]]:
    """Yields the name, a heading and the output of each test that failed or was skipped."""
    for test in ElementTree.parse(f"build/{preset}/junit.xml").iter("testcase"):
        if test.get("status") == "run":
            continue
        name = test.get("name", "")
        seconds = float(test.get("time", 0))
        outcome = f"failed after {seconds:.0f} s" if test.get("status") == "fail" else "was skipped"
        yield name, f"{preset}: {name} {outcome}", (test.findtext("system-out") or "").rstrip()


def racing_accesses(output: str) -> Iterator[str]:
    """Yields one line for each access of the first data race."""
    for kind, stack in ACCESS.findall(output)[:2]:
        yield f"{kind} in " + " < ".join(" ".join(frame) for frame in NATIVE_FRAME.findall(stack))


def essentials(output: str) -> list[str]:
    """Returns the first finding of a checker, the last seed, the calls of a Python traceback, and the last lines."""
    lines = [line.strip() for line in output.splitlines() if line.strip(" ^~")]
    findings = [line for line in lines if FINDING.search(line)]
    seeds = [line for line in lines if SEED.search(line)]
    frames = [f"{Path(frame[1]).name}:{frame[2]}" for frame in map(FRAME.match, lines) if frame]
    calls = ["at " + " > ".join(frames[-8:])] if frames else []
    last = lines[-2:] if frames else lines[-3:]
    return list(dict.fromkeys([*findings[:1], *racing_accesses(output), *seeds[-1:], *calls, *last]))


def print_digest(preset: str) -> None:
    """Prints at most eight lines for each failed test."""
    for _, heading, output in failed_tests(preset):
        print(heading)
        for line in essentials(output):
            print("    " + line[:LINE_SIZE_MAX])


def print_outputs(preset: str, *prefix: str) -> None:
    """Prints the whole output of each failed test."""
    for name, heading, output in failed_tests(preset):
        print(f"== {heading}\n{output}\n== repeat it: {repeating(preset, name, output, list(prefix))}")


if __name__ == "__main__":
    if sys.argv[1] == "--digest":
        print_digest(sys.argv[2])
    else:
        print_outputs(*sys.argv[1:])
