#!/usr/bin/python3
"""The Node binding's tests, beside the packages they need: test_node.py FOLDER, with BLITZDB_LIBRARY set.

The binding is copied into FOLDER, which is part of a build, and what its package.json names is installed there once.
Then the types are checked, the calls are tested, and the example is run. Exit status 77: npm is not on this machine.
"""

import fcntl
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
FILES = ["package.json", *(path.name for pattern in ("*.cjs", "*.mjs", "*.ts") for path in HERE.glob(pattern))]


def run(folder, *command):
    subprocess.run(command, cwd=folder, check=True, stdin=subprocess.DEVNULL, timeout=500)


def is_installed(folder, package, version):
    description = folder / "node_modules" / package / "package.json"
    return description.exists() and json.loads(description.read_text())["version"] == version


def prepare(folder):
    """Copies the binding and installs its packages; for the other scripts that run it, too."""
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # two tests may come at once
        prepare_alone(folder)


def prepare_alone(folder):
    for name in FILES:
        shutil.copyfile(HERE / name, folder / name)
    described = json.loads((HERE / "package.json").read_text())
    packages = {**described["dependencies"], **described["devDependencies"]}
    if not all(is_installed(folder, package, version) for package, version in packages.items()):
        run(folder, "npm", "install", "--no-audit", "--no-fund", "--no-package-lock", "--loglevel", "error")


def main(folder):
    if shutil.which("npm") is None:
        print("npm is not on this machine")
        return 77
    folder = Path(folder).resolve()
    prepare(folder)
    types = "--noEmit --strict --target esnext --module nodenext --lib esnext".split()
    run(folder, "node", "node_modules/typescript/bin/tsc", *types, "test_types.ts")
    for name in ("blitzdb", "read_view"):
        run(folder, "node", "--expose-gc", f"test_{name}.mjs")
    for name in ("arguments", "collections", "documents", "exit", "operations", "waits"):
        run(folder, "node", f"test_{name}.mjs")
    if Path(os.environ["BLITZDB_LIBRARY"]).with_name("libblitzdb-serve.so").exists():  # built with the server only
        run(folder, "node", "test_serve.mjs")
    with tempfile.TemporaryDirectory(prefix="blitzdb-test-") as place:
        command = ["node", str(folder / "example.mjs")]
        printed = subprocess.run(command, cwd=place, check=True, stdout=subprocess.PIPE, text=True, timeout=60).stdout
    expected = (HERE / "example.txt").read_text()
    if printed != expected:
        print(f"the example prints\n{printed}instead of\n{expected}")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
