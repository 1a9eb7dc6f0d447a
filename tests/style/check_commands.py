#!/usr/bin/python3
"""Every data command has a public function: check_commands.py SOURCE_DIR DATA_COMMANDS LIBRARY OBJDUMP NM.

docs/commands.md is the table of commands and functions. DATA_COMMANDS is a program that contains all handlers and
lists those of the data commands. The test fails unless

- the page names exactly these commands, each of them once;
- each function of a row is declared in the header beside it, and the shared library exports it;
- the machine code of each handler refers to a function of its row, directly or through other functions of the server;
- each function of a row is used in that way by one of its commands;
- each Python method on the page exists in the binding.

A row under the heading "Commands without a function" gives a reason instead.
"""

import importlib
import re
import subprocess
import sys
from pathlib import Path

PAGE = "docs/commands.md"
EXCEPTIONS = "## Commands without a function"


def output_of(*command):
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE).stdout


class Program:
    """The functions of a program by their addresses, and the functions that each one refers to."""

    def __init__(self, path, objdump):
        self.names, self.references = {}, {}
        listing = output_of(objdump, "--disassemble", "--no-show-raw-insn", path)
        parts = re.split(r"\n([0-9a-f]+) <([^>@]+)[^>]*>:\n", listing)
        for address, name, code in zip(parts[1::3], parts[2::3], parts[3::3]):
            self.names[int(address, 16)] = name
            targets = re.findall(r" ([0-9a-f]+) <[^>+]+>$", code, re.MULTILINE)
            self.references[int(address, 16)] = {int(target, 16) for target in targets}
        origin = next(address for address, name in self.names.items() if name == "bzs_families_declare")
        lines = (line.split() for line in output_of(path).splitlines())
        self.handlers = {name.replace("|", " ").upper(): origin + int(offset) for name, offset in lines}

    def functions_of(self, command):
        """Returns the public functions that a handler reaches. What they call in the library does not count."""
        found, seen, waiting = set(), set(), [self.handlers[command]]
        while waiting:
            address = waiting.pop()
            name = self.names.get(address, "")
            if name.startswith("blitzdb_"):
                found.add(name.split(".")[0])
            elif name and address not in seen:
                seen.add(address)
                waiting += self.references[address]
        return found


def rows_of(text):
    """Yields the commands, the functions and the headers of each row."""
    for line in text.splitlines():
        cells = line.split("|")[1:]
        if line.startswith("| `"):
            yield (re.findall(r"`([^`]+)`", cells[0]), re.findall(r"`(blitzdb_\w+)\(\)`", cells[1]),
                   re.findall(r"`(\w+\.h)`", "".join(cells[2:3])))


def faults_of_function(function, headers, root, exported):
    paths = [root / "include/blitzdb" / header for header in headers]
    declaration = re.compile(rf"^BLITZDB_API[^;]*\b{function}\(", re.MULTILINE)
    if not any(path.is_file() and declaration.search(path.read_text(encoding="utf-8")) for path in paths):
        yield f"{function}() is not declared in the header of its row"
    if function not in exported:
        yield f"{function}() is not exported"


def faults_of_methods(root, table):
    sys.dont_write_bytecode = True
    sys.path.insert(0, str(root / "examples/bindings/python"))
    binding = importlib.import_module("blitzdb")
    for owner, method in re.findall(r"`([A-Z]\w+)\.(\w+)\(\)`", table):
        if not hasattr(getattr(binding, owner, None), method):
            yield f"the Python binding has no {owner}.{method}()"


def faults(root, program, exported):
    table, exceptions = (root / PAGE).read_text(encoding="utf-8").split(EXCEPTIONS)
    listed = [command for commands, _, _ in rows_of(table + exceptions) for command in commands]
    for command in sorted(set(listed) | set(program.handlers)):
        if command not in program.handlers:
            yield f"{command} is not a data command of the server"
        elif listed.count(command) != 1:
            yield f"{command} needs one row, and has {listed.count(command)}"
    yield from faults_of_methods(root, table)
    for commands, functions, headers in rows_of(table):
        reached = {command: program.functions_of(command) for command in commands if command in program.handlers}
        for command, used in reached.items():
            if not used.intersection(functions):
                yield f"the handler of {command} calls no function of its row, only {', '.join(sorted(used))}"
        for function in functions:
            yield from faults_of_function(function, headers, root, exported)
            if not any(function in used for used in reached.values()):
                yield f"no handler of {', '.join(commands)} calls {function}()"


def main(root, data_commands, library, objdump, nm):
    exported = {line.split()[-1].split("@")[0] for line in output_of(nm, "--dynamic", "--defined-only", library).splitlines()}
    found = list(faults(Path(root), Program(data_commands, objdump), exported))
    for fault in found:
        print(f"{PAGE}: {fault}")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) == 6 else __doc__)
