#!/usr/bin/python3
"""Shows the failed tests of a preset: failures.py PRESET [COMMAND...], after ctest has written build/PRESET/junit.xml.

It prints the output of each failed test, followed by the command that repeats that test alone. COMMAND is the prefix
that a test command needs on this machine.
"""

import re
import shlex
import sys
import xml.etree.ElementTree as ElementTree
from pathlib import Path


def repeating(preset: str, name: str, output: str, prefix: list[str]) -> str:
    """The command for a test; one that says which case of Criterion failed is repeated with that case only."""
    case = re.search(r"(?m)^\[FAIL\] (\w+)::(\w+):", output)
    program = Path(f"build/{preset}/bin/test_{name.removeprefix('unit/')}")
    if case and name.startswith("unit/") and program.exists():
        return shlex.join([*prefix, str(program), "--filter", "/".join(case.groups())])
    return shlex.join([*prefix, "ctest", "--preset", preset, "-R", f"^{re.escape(name)}$"])


def main(preset: str, *prefix: str) -> None:
    """Prints one part for each test that failed or was skipped."""
    for test in ElementTree.parse(f"build/{preset}/junit.xml").iter("testcase"):
        if test.get("status") == "run":
            continue
        name = test.get("name", "")
        output = (test.findtext("system-out") or "").rstrip()
        command = repeating(preset, name, output, list(prefix))
        seconds = float(test.get("time", 0))
        outcome = f"failed after {seconds:.0f} s" if test.get("status") == "fail" else "was skipped"
        print(f"== {preset}: {name} {outcome}\n{output}\n== repeat it: {command}")


if __name__ == "__main__":
    main(*sys.argv[1:])
