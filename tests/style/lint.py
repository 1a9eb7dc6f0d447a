#!/usr/bin/python3
"""The usual linters over the whole tree: lint.py BUILD_DIR

clang-tidy reads every source that the build compiles (tidy.py), shellcheck the shell scripts, flake8 all Python
(flake8.ini), mypy the Python that is no test (mypy.ini), and tsc the console's page. TypeScript is checked where its
binding is tested. Exit status 1 if one of them finds something, 77 if one is missing.
"""

import re
import shutil
import subprocess
import sys
from pathlib import Path

import tidy
from check_style import OTHERS, SKIPPED

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
# Debian's, whatever else is first in the path: others know other rules.
TOOLS = {name: shutil.which(name, path="/usr/bin") for name in ("clang-tidy-22", "shellcheck", "flake8", "mypy", "tsc")}
SHELL = re.compile(rb"#!\s*\S*\b(env )?(ba)?sh\b|# shellcheck shell=")


def shell_scripts():
    """Files that begin as a shell script does, whatever they are called."""
    for folder in (".ci", "docs", "examples", "lib", "server", "tests"):
        for path in sorted((ROOT / folder).rglob("*")):
            if path.is_file() and not OTHERS.intersection(path.parts):
                with open(path, "rb") as file:
                    if SHELL.match(file.readline(80)):
                        yield str(path)


def main(folder):
    build = Path(folder).resolve()
    missing = [name for name, path in TOOLS.items() if path is None]
    if missing:
        print("not installed:", *missing)
        return SKIPPED
    commands = (
        [TOOLS["shellcheck"], "--external-sources", *shell_scripts()],
        [TOOLS["flake8"], "--config", str(HERE / "flake8.ini")],
        [
            *(TOOLS["mypy"], "--config-file", str(HERE / "mypy.ini")),
            *("--no-error-summary", "--cache-dir", str(build / "mypy")),
        ],
        [TOOLS["tsc"], "--project", "server/admin/console/page/jsconfig.json"],
    )
    clean = [subprocess.run(command, cwd=ROOT, check=False).returncode == 0 for command in commands]
    clean.append(tidy.is_clean(TOOLS["clang-tidy-22"], build))
    return int(not all(clean))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
