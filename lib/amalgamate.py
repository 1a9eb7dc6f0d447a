#!/usr/bin/python3
"""Makes the single-file build, blitzdb.h and blitzdb.c, of the public headers and the sources of the library.

    amalgamate.py OUTPUT_DIR VERSION LICENSE INCLUDE_DIR... -- SOURCE_DIR SOURCE...

blitzdb.h is all public headers, blitzdb.h first, each with what it includes in front of it. blitzdb.c is all
private headers and then all sources, in the order given. Sources are compiled apart everywhere else, so two of them
may use one name for something of their own (`static` functions and data, tags, types, enumerators); such a name gets
that of its source in front: `settle` of arena_drain.c becomes `arena_drain_settle`. A macro ends with its source.
blitzdb.d says what the two were made of, for the build.

It reads C as this tree writes it, not all of C: what it gets wrong does not compile, and tests/package compiles it.
"""

from __future__ import annotations

import re
import sys
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

TOKEN = re.compile(
    r"""(?P<space>\s+|/\*.*?\*/|//[^\n]*)
      | (?P<directive>^[ \t]*\#(?:[^\n\\]|\\.)*)
      | (?P<text>"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*')
      | (?P<name>[A-Za-z_]\w*)
      | (?P<number>\.?\d[\w.]*)
      | (?P<mark>->|\.\.\.|.)""",
    re.VERBOSE | re.DOTALL | re.MULTILINE,
)
INCLUDE = re.compile(r'[ \t]*#[ \t]*include[ \t]*([<"])([^>"]+)[>"]')
DEFINE = re.compile(r"[ \t]*#[ \t]*define[ \t]+(\w+)")
TAG_WORDS = {"struct", "union", "enum"}
# What stands before a parenthesis and is not the name of a function.
NOT_FUNCTIONS = {"__attribute__", "_Alignas", "_Static_assert", "_Atomic"}

Token = tuple[str, str]

HEADER_HEAD = """\
/* BlitzDB {version}: the public headers in one file. Compile blitzdb.c, which belongs to it, with your program:
 *
 *     cc -std=c23 app.c blitzdb.c -pthread
 *
 * This file is generated; its parts are in include/blitzdb/ of BlitzDB.
 *
{license}
 */
#ifndef BLITZDB_SINGLE_FILE_H
#define BLITZDB_SINGLE_FILE_H

/* What stands before each function. For a shared library made of blitzdb.c, say how it exports. */
#ifndef BLITZDB_API
#define BLITZDB_API
#endif
"""

SOURCE_HEAD = """\
/* BlitzDB {version}: the library in one file, to be compiled with your program. blitzdb.h says how.
 *
 * This file is generated; its parts are in lib/ of BlitzDB. Assertions on the library's own bugs are on with
 * -DBLITZDB_DEBUG.
 *
{license}
 */
#if __STDC_VERSION__ < 202311L
#error "blitzdb.c is written in C23. Compile it with GCC 16, or with Clang 22 and -std=c23."
#endif
#if !defined(_GNU_SOURCE)
#define _GNU_SOURCE /* the names of POSIX and Linux, which strict C hides */
#endif
#if !defined(BLITZDB_DEBUG) && !defined(NDEBUG)
#define NDEBUG
#endif
#if defined(__GNUC__) && !defined(__clang__)
/* Otherwise gcc may mistake an address in some optimized loops for a null pointer, and remove needed calls. */
#pragma GCC optimize("no-delete-null-pointer-checks")
#endif

#include "blitzdb.h"
"""


def tokens_of(text: str) -> list[Token]:
    """(kind, text) of everything in the text; put together they are the text again."""
    return [(match.lastgroup or "", match.group()) for match in TOKEN.finditer(text)]


def declarations_of(tokens: list[Token]) -> list[list[str]]:
    """The declarations of a file, each as a list of texts without space, comments and directives."""
    found: list[list[str]] = []
    current: list[str] = []
    depth, is_body = 0, False
    for kind, text in tokens:
        if kind in ("space", "directive"):
            continue
        if text == "{" and depth == 0:
            is_body = bool(current) and current[-1] == ")" and not set(current) & {"=", "typedef"}
        current.append(text)
        depth += (text in "({[") - (text in ")}]")
        if depth == 0 and (text == ";" or (text == "}" and is_body)):
            found.append(current)
            current, is_body = [], False
    return found


def outermost(declaration: list[str]) -> Iterator[str]:
    """The texts outside of any bracket, an opening one standing for all that it holds."""
    depth = 0
    for text in declaration:
        if depth == 0:
            yield text
        depth += (text in "({[") - (text in ")}]")


def names_defined_by(declaration: list[str]) -> Iterator[str]:
    """Names that belong to one source alone when this is in it: tags, enumerators, types, static things."""
    for before, name, after in zip(declaration, declaration[1:], declaration[2:]):
        if before in TAG_WORDS and after == "{":
            yield name
    for start, text in enumerate(declaration):
        if text == "enum" and "{" in declaration[start + 1 : start + 3]:
            yield from enumerators_in(declaration[start:])
    if {"static", "typedef"} & set(outermost(declaration)):
        yield declared_name(declaration)


def enumerators_in(declaration: list[str]) -> Iterator[str]:
    for before, name in zip(declaration, declaration[1:]):
        if before == "}":
            return
        if before in ("{", ",") and name.isidentifier():
            yield name


def declared_name(declaration: list[str]) -> str:
    """What a declaration of one thing declares: the name before its parameters, its value or its end."""
    first = declaration.index("(") if "(" in declaration else 0
    if declaration[0] == "typedef" and declaration[first : first + 2] == ["(", "*"]:
        return declaration[first + 2]
    flat = [text for text in outermost(declaration) if text not in ")}]"]
    for before, text in zip(flat, flat[1:]):
        if text in "(=[;" and before.isidentifier() and before not in NOT_FUNCTIONS:
            return before
    # A pointer to a function: the name is in brackets, behind a star.
    return declaration[declaration.index("*") + 1]


def members_in(tokens: list[Token]) -> Iterator[int]:
    """Positions of the names of members where a structure is defined: nothing but the structure knows them."""
    solid = [(at, text) for at, (kind, text) in enumerate(tokens) if kind not in ("space", "directive")]
    texts = [text for _, text in solid]
    opened = []
    for number, (at, text) in enumerate(solid):
        if text == "{":
            opened.append(bool({"struct", "union"} & set(texts[max(0, number - 2) : number])))
        elif text == "}":
            opened.pop()
        elif opened and opened[-1] and text.isidentifier():
            if texts[number + 1] in ";,[:" or (texts[number - 1] == "*" and texts[number + 1] == ")"):
                yield at


class Source:
    """One file of C."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.tokens = tokens_of(path.read_text(encoding="utf-8"))
        self.names = {name for decl in declarations_of(self.tokens) for name in names_defined_by(decl)}

    def includes(self) -> Iterator[tuple[int, bool, str]]:
        """(where it stands among the tokens, whether it is in quotes, its name) of every include."""
        for at, (kind, text) in enumerate(self.tokens):
            match = INCLUDE.match(text) if kind == "directive" else None
            if match:
                yield at, match.group(1) == '"', match.group(2)

    def rename(self, names: set[str]) -> None:
        """Puts the name of the file before these names wherever they are not members."""
        prefix = self.path.stem + "_"
        members = set(members_in(self.tokens))
        before = ""

        def renamed(match: re.Match[str]) -> str:
            return prefix + match[0] if match[0] in names else match[0]

        for at, (kind, text) in enumerate(self.tokens):
            if kind == "name" and text in names and before not in (".", "->") and at not in members:
                self.tokens[at] = (kind, prefix + text)
            elif kind == "directive" and not INCLUDE.match(text):
                self.tokens[at] = (kind, re.sub(r"\w+", renamed, text))
            if kind != "space":
                before = text

    def body(self) -> str:
        """The text without the includes that the single file answers itself."""
        dropped = {at for at, quoted, name in self.includes() if quoted or name.startswith("blitzdb/")}
        kept = "".join(text for at, (_, text) in enumerate(self.tokens) if at not in dropped)
        return re.sub(r"\n{3,}", "\n\n", kept).strip() + "\n"

    def macros(self) -> list[str]:
        found = (DEFINE.match(text) for kind, text in self.tokens if kind == "directive")
        return sorted({match.group(1) for match in found if match})


def in_order(roots: Iterable[Path], find: Callable[[bool, str], Path | None]) -> list[Source]:
    """These files and all that they include, each behind what it includes and only once.

    find(quoted, name) gives the path of an include, or None if it is none of ours."""
    done, order = set(), []

    def visit(path: Path) -> None:
        if path in done:
            return
        done.add(path)
        source = Source(path)
        for _, quoted, name in source.includes():
            below = find(quoted, name)
            if below is not None:
                visit(below)
        order.append(source)

    for root in roots:
        visit(root)
    return order


def public_headers(folders: list[Path]) -> list[Source]:
    """All of them but export.h, which HEADER_HEAD stands for, and those that need another library."""
    paths = sorted(path for folder in folders for path in (folder / "blitzdb").glob("*.h"))
    by_name = {f"blitzdb/{path.name}": path for path in paths if path.name not in ("export.h", "serve.h", "snowball.h")}
    roots = [by_name["blitzdb/blitzdb.h"], *by_name.values()]
    return in_order(roots, lambda quoted, name: by_name.get(f"blitzdb/{name}" if quoted else name))


def private_headers(folder: Path, paths: list[Path]) -> list[Source]:
    ordered = in_order(paths, lambda quoted, name: folder / name if quoted else None)
    return [source for source in ordered if source.path.suffix == ".h"]


def section(file: Source) -> str:
    title = file.path.name
    ends = "".join(f"#undef {name}\n" for name in file.macros()) if file.path.suffix == ".c" else ""
    return f"\n/* ==== {title} {'=' * (98 - len(title))} */\n\n{file.body()}" + ("\n" + ends if ends else "")


def give_each_its_names(headers: list[Source], sources: list[Source]) -> None:
    used = Counter(name for file in [*headers, *sources] for name in file.names)
    everywhere = {text for file in [*headers, *sources] for kind, text in file.tokens if kind == "name"}
    for source in sources:
        shared = {name for name in source.names if used[name] > 1}
        taken = {f"{source.path.stem}_{name}" for name in shared} & everywhere
        if taken:
            sys.exit(f"{source.path}: {', '.join(sorted(taken))} exists already")
        source.rename(shared)


def main(arguments: list[str]) -> None:
    if "--" not in arguments or arguments.index("--") < 4:
        sys.exit(__doc__)
    end = arguments.index("--")
    output = Path(arguments[0])
    terms = Path(arguments[2]).read_text(encoding="utf-8").strip().splitlines()
    head = {"version": arguments[1], "license": "\n".join(f" * {line}".rstrip() for line in terms)}
    public = public_headers([Path(folder) for folder in arguments[3:end]])
    sources = [Source(Path(path)) for path in arguments[end + 2 :]]
    private = private_headers(Path(arguments[end + 1]), [source.path for source in sources])
    give_each_its_names(private, sources)

    output.mkdir(parents=True, exist_ok=True)
    header = HEADER_HEAD.format(**head) + "".join(map(section, public)) + "\n#endif\n"
    source = SOURCE_HEAD.format(**head) + "".join(map(section, [*private, *sources]))
    inputs = " ".join(str(file.path) for file in [*public, *private, *sources])
    (output / "blitzdb.h").write_text(header, encoding="utf-8")
    (output / "blitzdb.c").write_text(source, encoding="utf-8")
    (output / "blitzdb.d").write_text(f"{output / 'blitzdb.c'}: {inputs}\n", encoding="utf-8")


if __name__ == "__main__":
    main(sys.argv[1:])
