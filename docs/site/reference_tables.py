#!/usr/bin/python3
"""Rewrites the reference tables of the manual from the server's declarations.

    reference_tables.py SERVER [--check]

The settings come from the table in server/settings/config_table.c, and the commands from COMMAND DOCS of the program
SERVER. Each table replaces the text between a "generated: NAME" comment and the next "end of generated text" comment.
With --check, no file is changed, and the exit status is 1 if a page is out of date.
"""

import argparse
import re
import socket
import subprocess
import sys
import tempfile
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any

ROOT = Path(__file__).resolve().parents[2]
STRING = r'(?:"[^"]*"\s*)+|NULL'
# The last five members of struct bzs_setting are the default, the refusal, the value, the help and who may change it.
ROW = re.compile(rf'\{{"([a-z-]+)",[^}}]*?,\s+({STRING}),\s+(?:{STRING}),\s+({STRING}),\s+({STRING}),\s+(BZS_\w+)\}}')
# These commands accept only one harmless form, such as REPLICAOF NO ONE, so the manual counts them as refused.
MOSTLY_REFUSED = {"replicaof", "script|debug", "slaveof"}


@dataclass
class Setting:
    name: str
    value: str
    default: str
    is_live: bool
    meaning: str


def text_of(literal: str) -> str:
    return "".join(re.findall(r'"([^"]*)"', literal))


def read_settings() -> dict[str, list[Setting]]:
    """Returns the settings of each section. A default that depends on other settings is at the end of the help."""
    parts = re.split(r"/\* Section: (.*) \*/", (ROOT / "server/settings/config_table.c").read_text(encoding="utf-8"))
    sections = defaultdict(list)
    for section, rows in zip(parts[1::2], parts[2::2]):
        for name, default, value, help_text, change in ROW.findall(rows):
            meaning, _, described = text_of(help_text).partition(" (default: ")
            default = text_of(default) or described.removesuffix(")")
            sections[section].append(Setting(name, text_of(value), default, change == "BZS_CHANGES", meaning))
    return sections


def markdown_table(titles: list[str], rows: list[list[str]]) -> str:
    head, *body = ("| " + " | ".join(cells) + " |" for cells in [titles, *rows])
    return "\n".join(["", head, "|---" * len(titles) + "|", *body, "", ""])


def settings_as_markdown(settings: list[Setting]) -> str:
    rows = [
        [f"`{one.name}`", one.value.replace("|", ", "), one.default, "yes" if one.is_live else "no", one.meaning]
        for one in settings
    ]
    return markdown_table(["Setting", "Value", "Default", "Live", "Meaning"], rows)


def settings_as_mdoc(settings: list[Setting]) -> str:
    lines = [".Bl -tag -width Ds"]
    for one in settings:
        lines.append(f".It Cm {one.name} Ar {one.value.replace('|', ' | ')}" + (" No *" if one.is_live else ""))
        lines += [re.sub(r"`([^`]*)`", r"\\fB\1\\fP", sentence) for sentence in re.split(r"(?<=\.) ", one.meaning)]
        if one.default:
            lines.append(f"Default: {one.default}.")
    return "\n".join([*lines, ".El", ""])


def read_reply(stream: IO[bytes]) -> Any:
    """Reads one RESP3 reply. A scalar is returned as text."""
    line = stream.readline().decode().rstrip()
    kind, rest = line[0], line[1:]
    if kind == "$":
        return stream.read(int(rest) + 2)[:-2].decode()
    if kind == "%":
        return {read_reply(stream): read_reply(stream) for _ in range(int(rest))}
    return [read_reply(stream) for _ in range(int(rest))] if kind in "*~" else rest


def read_commands(program: str) -> dict[str, Any]:
    """Starts a server on a private socket, and returns its reply to COMMAND DOCS."""
    with tempfile.TemporaryDirectory(prefix="blitzdb-") as folder, socket.socket(socket.AF_UNIX) as client:
        path = f"{folder}/socket"
        with subprocess.Popen([program, "--bind", "", "--unixsocket", path], stdout=subprocess.PIPE) as server:
            try:
                if not any(b"Ready to accept" in line for line in server.stdout or ()):
                    sys.exit(f"{program} did not start")
                client.connect(path)
                client.sendall(b"HELLO 3\r\nCOMMAND DOCS\r\n")
                with client.makefile("rb") as stream:
                    read_reply(stream)
                    return read_reply(stream)
            finally:
                server.terminate()
                server.communicate()


def supported(commands: dict[str, Any]) -> list[str]:
    refused = {name for name, docs in commands.items() if docs["summary"].startswith("Refused")}
    return sorted(commands.keys() - refused - MOSTLY_REFUSED)


def commands_as_markdown(commands: dict[str, Any]) -> str:
    families = defaultdict(list)
    for name in supported(commands):
        children = ", ".join(child.partition("|")[2] for child in supported(commands[name].get("subcommands", {})))
        families[commands[name]["group"]].append((f"{name} ({children})" if children else name).upper())
    return markdown_table(["Family", "Commands"], [[family, ", ".join(families[family])] for family in sorted(families)])


def with_tables(page: str, text: str, tables: dict[str, str]) -> str:
    for name, table in tables.items():
        place = re.search(rf"generated: {name}(?: -->)?\n((?s:.*?))^.*end of generated text", text, re.MULTILINE)
        if place is None:
            sys.exit(f'{page} needs the comments "generated: {name}" and "end of generated text"')
        text = text[: place.start(1)] + table + text[place.end(1) :]
    return text


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--check", action="store_true")
    options = parser.parse_args()
    sections = read_settings()
    pages = {
        "docs/settings.md": {name: settings_as_markdown(rows) for name, rows in sections.items()},
        "server/packaging/man/blitzdb.conf.5": {name: settings_as_mdoc(rows) for name, rows in sections.items()},
        "docs/commands.md": {"Commands": commands_as_markdown(read_commands(options.server))},
    }
    status = 0
    for page, tables in pages.items():
        old = (ROOT / page).read_text(encoding="utf-8")
        new = with_tables(page, old, tables)
        if new != old and options.check:
            print(f"{page} is out of date. Run: python3 {__file__} {options.server}")
            status = 1
        elif new != old:
            (ROOT / page).write_text(new, encoding="utf-8")
    return status


if __name__ == "__main__":
    sys.exit(main())
