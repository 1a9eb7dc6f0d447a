#!/usr/bin/python3
"""Divides sources into batches that can be compiled as one file: unity.py [--tests FOLDER] SOURCE...

Each line of the output is a batch, with semicolons between its sources. The sources of a batch are in one folder, and
their private names and macros do not conflict. A source that is not in the output must be compiled alone.

Some tests intercept the calls of a function with the linker's --wrap, which sees only the calls from other object
files. With --tests, a source that defines such a function is therefore compiled alone.
"""

import argparse
import re
from collections.abc import Iterable
from pathlib import Path

from amalgamate import Source

# A macro in front of an include may configure that header, which a batch reads only once.
CONFIGURES_HEADER = re.compile(r"^#\s*(define|undef)\b.*^#\s*include\b", re.MULTILINE | re.DOTALL)


class Candidate:
    """What decides which other sources a source can be joined with."""

    def __init__(self, path: Path) -> None:
        source = Source(path)
        text = path.read_text(encoding="utf-8")
        self.path = path
        self.private_names = source.names
        self.macros = set(source.macros())
        self.words = set(re.findall(r"\w+", text))
        self.functions = set(re.findall(r"^(?:\w[^=;{]*?\W)?(\w+)\(", text, re.MULTILINE))
        # A pragma would also turn a warning off for the later sources.
        self.needs_own_unit = "#pragma GCC diagnostic" in text or bool(CONFIGURES_HEADER.search(text))

    def conflicts_with(self, other: "Candidate") -> bool:
        return bool(self.private_names & other.private_names or self.macros & other.words or self.words & other.macros)


def batches_of(paths: Iterable[Path], wrapped: frozenset[str] = frozenset()) -> list[list[Path]]:
    """Puts each source into the first batch of its folder with which it has no conflict."""
    batches: list[list[Candidate]] = []
    for candidate in map(Candidate, paths):
        if candidate.needs_own_unit or candidate.functions & wrapped:
            continue
        for batch in batches:
            if batch[0].path.parent == candidate.path.parent and not any(map(candidate.conflicts_with, batch)):
                batch.append(candidate)
                break
        else:
            batches.append([candidate])
    return [[candidate.path for candidate in batch] for batch in batches]


def functions_wrapped_by(tests: Path) -> frozenset[str]:
    texts = (path.read_text(encoding="utf-8") for path in tests.rglob("*.[ch]"))
    return frozenset(name for text in texts for name in re.findall(r"__wrap_(\w+)", text))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tests", type=Path)
    parser.add_argument("sources", type=Path, nargs="+")
    options = parser.parse_args()
    wrapped = functions_wrapped_by(options.tests) if options.tests else frozenset()
    for batch in batches_of(options.sources, wrapped):
        print(*batch, sep=";")


if __name__ == "__main__":
    main()
