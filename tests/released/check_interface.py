#!/usr/bin/python3
"""Every flag, setting and command of a released version is still there: check_interface.py BIN [RELEASED_FILE]

BIN has the programs. RELEASED_FILE is what this script printed, without it, about the programs of that version: their
options as `--help` names them, the settings of `CONFIG GET *`, and the commands with their subcommands and words.
"""

import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "integration/support"))
from server_process import ServerProcess  # noqa: E402
from wire import client_of  # noqa: E402

PROGRAMS = "benchmark check cli crashtest server top".split()
SUBCOMMANDS = "check dump export import info restore".split()  # of blitzdb-cli; each has its own --help


def options(folder):
    commands = [[f"blitzdb-{name}"] for name in PROGRAMS] + [["blitzdb-cli", name] for name in SUBCOMMANDS]
    for program, *more in commands:
        done = subprocess.run([folder / program, *more, "--help"], capture_output=True, text=True, check=True, timeout=60)
        for line in re.findall(r"^ +(-.*?)(?:  |$)", done.stdout, re.M):
            for option in re.findall(r"(?<![\w-])--?[A-Za-z0-9][\w-]*", line):
                yield " ".join([program, *more, option])


def tokens(arguments):
    """The words that a command's arguments have in COMMAND DOCS, such as EX."""
    for argument in arguments:
        fields = dict(zip(argument[::2], argument[1::2]))
        if b"token" in fields:
            yield fields[b"token"].decode()
        yield from tokens(fields.get(b"arguments", []))


def commands(described):
    for name, fields in zip(described[::2], described[1::2]):
        fields = dict(zip(fields[::2], fields[1::2]))
        yield name.decode()
        for token in tokens(fields.get(b"arguments", [])):
            yield f"{name.decode()} {token}"
        yield from commands(fields.get(b"subcommands", []))


def interface(folder):
    found = set(options(folder))
    server = ServerProcess(str(folder / "blitzdb-server"))
    try:
        client = client_of(server)
        found |= {f"CONFIG {name.decode()}" for name in client.ask("CONFIG", "GET", "*")[::2]}
        found |= {f"COMMAND {name.decode()}" for name in client.ask("COMMAND", "LIST")}
        found |= {f"COMMAND {name}" for name in commands(client.ask("COMMAND", "DOCS"))}
    finally:
        server.stop()
    return found


def main(folder, released=None):
    found = interface(Path(folder).resolve())
    if released is None:
        print(*sorted(found), sep="\n")
        return 0
    missing = sorted(set(Path(released).read_text().splitlines()) - found)
    for name in missing:
        print(f"was released, and is gone: {name}")
    return 1 if missing else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
