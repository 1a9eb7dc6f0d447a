#!/usr/bin/python3
"""What the bindings say of the library is what its headers say: check_declarations.py LIBRARY CC INCLUDE_DIR...

Functions, structures with every offset, numbers behind names, and the version are compared with what cffi makes of
the headers, for Python, Node and Lua. C++ includes the headers. Exit status 77: python3-cffi is missing.
"""

import ctypes
import json
import re
import sys
from inspect import ismodule
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE / "python"), str(HERE.parent.parent / "tests/package")]

try:
    import cffi
except ImportError:
    print("needs python3-cffi")
    sys.exit(77)

from check_ffi import preprocessed  # noqa: E402

import blitzdb  # noqa: E402
import blitzdb.library  # noqa: E402

SIGNED = {1: "i8", 4: "i32", 8: "i64"}
UNSIGNED = {4: "u32", 8: "u64"}
# The tables of names and numbers that every binding has, and how these names begin in the headers.
TABLES = {
    "CONDITIONS": "IF_", "DURABILITIES": "DURABILITY_", "EVICTIONS": "EVICTION_", "TYPES": "TYPE_", "ONLY": "ONLY_",
    "RANGE_KINDS": "RANGE_", "RANGE_FLAGS": "RANGE_", "ENDS": "LIST_", "COMBINATIONS": "", "AGGREGATES": "AGGREGATE_",
    "STREAM_FLAGS": "STREAM_", "KEY_FLAGS": "KEYS_", "FIELD_KINDS": "FIELD_", "FIELD_FLAGS": "FIELD_",
    "FORMATS": "NUMBER_", "METRICS": "METRIC_", "INDEX_FLAGS": "INDEX_", "DATUM_KINDS": "DATUM_", "TESTS": "TEST_",
    "FILTER_FLAGS": "FILTER_", "COLUMN_KINDS": "COLUMN_", "BITMAP_FLAGS": "BITMAP_", "BITMAP_OPERATIONS": "BITMAP_",
    "BITFIELD_OPERATIONS": "BITFIELD_", "OVERFLOWS": "BITFIELD_", "GEO_FLAGS": "GEO_", "SORTED_ENDS": "SORTED_SET_",
    "STREAM_STARTS": "STREAM_START_", "READ_FLAGS": "STREAM_", "SORT_FLAGS": "SORT_",
    "QUERY_FLAGS": "QUERY_", "SEARCH_FLAGS": "SEARCH_", "SCORERS": "SCORER_", "JSON_OPERATIONS": "JSON_",
}


class Headers:
    """The headers, as cffi reads them."""

    def __init__(self, text, library):
        self.ffi = cffi.FFI()
        self.ffi.cdef(text)
        self.library = self.ffi.dlopen(library)
        self.statements = {normal(statement) for statement in statements_of(text)}

    def kind(self, kind):
        """One of ptr, void, f64, i32, u32, i64, u64, or bytes and a number."""
        if kind.kind in ("pointer", "function"):
            return "ptr"
        if kind.kind == "array":
            return f"bytes{self.ffi.sizeof(kind)}"
        if kind.kind == "void" or kind.cname == "double":
            return {"double": "f64"}.get(kind.cname, "void")
        is_signed = int(self.ffi.cast(kind, -1)) < 0
        return (SIGNED if is_signed else UNSIGNED)[self.ffi.sizeof(kind)]

    def function(self, name):
        """Kinds of the result and the arguments."""
        kind = self.ffi.typeof(getattr(self.library, name))
        return [self.kind(kind.result)] + [self.kind(argument) for argument in kind.args]

    def structure(self, name):
        """Name, offset and kind of each field, and the size."""
        fields = []
        for field, where in self.ffi.typeof(name).fields:
            if where.type.kind == "struct":
                fields += inside(field, where.offset, self.structure(where.type.cname)[0])
            elif where.type.kind == "array" and where.type.item.kind == "struct":
                inner, size = self.structure(where.type.item.cname)
                for index in range(where.type.length):
                    fields += inside(f"{field}_{index}", where.offset + index * size, inner)
            else:
                fields.append((field, where.offset, self.kind(where.type)))
        return fields, self.ffi.sizeof(name)

    def number(self, name):
        return getattr(self.library, "BLITZDB_" + re.sub(r"-|(?<=[a-z])(?=[A-Z])", "_", name).upper())


def inside(outer, offset, fields):
    """Returns the fields of a nested structure as fields of the outer one."""
    return [(f"{outer}_{name}", offset + at, kind) for name, at, kind in fields]


def statements_of(text):
    """The declarations of a text of C: cut at semicolons outside of braces."""
    start = depth = 0
    for at, character in enumerate(text):
        depth += {"{": 1, "}": -1}.get(character, 0)
        if character == ";" and depth == 0:
            yield text[start:at]
            start = at + 1


def normal(statement):
    return " ".join(re.findall(r"\w+|[^\w\s]", statement))


class Check:
    def __init__(self, headers):
        self.headers = headers
        self.wrong = 0
        self.compared = 0

    def equal(self, what, found, wanted):
        self.compared += 1
        if found != wanted:
            print(f"{what}: the binding says {found}, the headers {wanted}")
            self.wrong += 1

    def numbers(self, language, tables):
        for table, prefix in TABLES.items():
            names = tables[table]
            assert names, f"{language}: nothing found for {prefix}"
            for name, number in names.items():
                self.equal(f"{language} {prefix}{name}", number, self.headers.number(prefix + name))

    def version(self, language, found):
        whole = self.headers.ffi.string(self.headers.library.blitzdb_version()).decode()
        self.equal(f"{language} version", found, whole)


def kind_of_ctypes(kind):
    if kind is None:
        return "void"
    if hasattr(kind, "contents") or kind in (ctypes.c_void_p, ctypes.c_char_p):
        return "ptr"
    if issubclass(kind, ctypes.Array):
        return f"bytes{ctypes.sizeof(kind)}"
    if kind is ctypes.c_double:
        return "f64"
    return (SIGNED if kind(-1).value < 0 else UNSIGNED)[ctypes.sizeof(kind)]


def fields_of_ctypes(structure):
    for field, kind in structure._fields_:
        offset = getattr(structure, field).offset
        if issubclass(kind, ctypes.Structure):
            yield from inside(field, offset, fields_of_ctypes(kind))
        elif issubclass(kind, ctypes.Array) and issubclass(kind._type_, ctypes.Structure):
            for index in range(kind._length_):
                yield from inside(f"{field}_{index}", offset + index * ctypes.sizeof(kind._type_), fields_of_ctypes(kind._type_))
        else:
            yield field, offset, kind_of_ctypes(kind)


def check_python(check):
    for name, result, arguments in blitzdb.library.FUNCTIONS:
        found = [kind_of_ctypes(result)] + [kind_of_ctypes(argument) for argument in arguments]
        check.equal(f"Python blitzdb_{name}()", found, check.headers.function("blitzdb_" + name))
    for name, structure in blitzdb.library.STRUCTURES.items():
        fields = list(fields_of_ctypes(structure))
        check.equal(f"Python {name}", (fields, ctypes.sizeof(structure)), check.headers.structure(name))
    kinds = {
        "CONDITIONS": blitzdb.Condition, "DURABILITIES": blitzdb.Durability, "EVICTIONS": blitzdb.Eviction,
        "ONLY": blitzdb.Only, "ENDS": blitzdb.End, "COMBINATIONS": blitzdb.Combination, "AGGREGATES": blitzdb.Aggregate,
    }
    tables = {name: table for module in vars(blitzdb).values() if ismodule(module) for name, table in vars(module).items()}
    check.numbers("Python", tables | {table: kind.__members__ for table, kind in kinds.items()})
    check.version("Python", "%d.%d.%d" % blitzdb.library.VERSION)


KINDS_OF_KOFFI = {"int": "i32", "unsigned int": "u32", "uint32_t": "u32", "int64_t": "i64", "uint64_t": "u64"}
KINDS_OF_KOFFI.update({"size_t": "u64", "double": "f64", "void": "void"})


def kind_of_koffi(text):
    text = re.sub(r"\bconst\b", "", text).strip()
    return "ptr" if "*" in text else KINDS_OF_KOFFI[text]


def table_of(text, name):
    """A table of names and numbers in a source of JavaScript or Lua."""
    body = re.search(rf"\b{name} = {{(.*?)}}", text, re.S).group(1)
    pairs = re.findall(r"(?:\[\"([\w-]+)\"\]|'([\w-]+)'|(\w+))\s*[:=]\s*(\d+)", body)
    return {"".join(names): int(number) for *names, number in pairs}


def check_tables(check, language, text):
    check.numbers(language, {name: table_of(text, name) for name in TABLES})


def text_of(*paths):
    return "".join((HERE / path).read_text() for path in paths)


def check_node(check):
    text = (HERE / "node/library.cjs").read_text()
    prototypes = re.search(r"PROTOTYPES = `(.*?)`", text, re.S).group(1)
    for statement in statements_of(prototypes):
        result, name, arguments = re.fullmatch(r"\s*(.*?)(blitzdb_\w+)\((.*)\)", statement).groups()
        found = [kind_of_koffi(result)]
        if arguments != "void":
            found += [kind_of_koffi(re.sub(r"\w+$", "", argument)) for argument in arguments.split(",")]
        check.equal(f"Node {name}()", found, check.headers.function(name))
    body = re.search(r"STRUCTURES = {(.*?)\n};", text, re.S).group(1)
    for name, fields in re.findall(r"(blitzdb_\w+): ['`](.*?)['`]", body, re.S):
        at, found = 0, []
        for field, kind in re.findall(r"(\w+):(\w+)", fields):
            size = 4 if kind in ("u32", "i32") else 8
            at += -at % size
            found.append((field, at, kind))
            at += size
        check.equal(f"Node {name}", (found, at + -at % 8), check.headers.structure(name))
    check_tables(check, "Node", text_of(*sorted(HERE.glob("node/*.cjs"))))
    check.equal("Node ERROR_BYTES", int(re.search(r"ERROR_BYTES = (\d+)", text).group(1)),
                check.headers.ffi.sizeof("blitzdb_error"))
    check.version("Node", re.search(r"VERSION = '([\d.]+)'", text).group(1))
    check.version("Node package", json.loads((HERE / "node/package.json").read_text())["version"])


def check_lua(check):
    text = text_of("lua/blitzdb.lua", *sorted(HERE.glob("lua/blitzdb/*.lua")))
    for statement in statements_of(re.search(r"ffi\.cdef \[\[(.*?)\]\]", text, re.S).group(1)):
        found = normal(statement)
        opaque = re.fullmatch(r"typedef struct (\w+) (\w+)", found)
        is_known = found in check.headers.statements or (opaque and check.headers.ffi.typeof(opaque.group(2)))
        check.equal(f"Lua: {found}", bool(is_known), True)
    check_tables(check, "Lua", text)
    check.version("Lua", re.search(r'VERSION = "([\d.]+)"', text).group(1))


def main(library, compiler, *folders):
    check = Check(Headers(preprocessed(compiler, folders), library))
    check_python(check)
    check_node(check)
    check_lua(check)
    print(f"{check.compared} declarations compared, {check.wrong} wrong")
    return 1 if check.wrong or check.compared < 200 else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
