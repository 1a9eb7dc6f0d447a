#!/usr/bin/python3
"""The rules of this tree as tests: check_style.py SOURCE_DIR RULE [LIBRARY], or SOURCE_DIR circles FOLDER OBJECTS.

layers      lib/ and server/ include only downwards, pieces do not know each other, lists of sources are complete
circles     the objects made of a folder with a list of layers need nothing of a higher layer, and no files need each
            other in a circle
headers     only *_posix.c reach for the operating system; server and examples use no private header or name
handles     every public function that takes a handle is tested with those of transactions and batches
registered  every test file is named in the CMakeLists.txt of its folder
words       no sleeping, no unfinished business, no path of somebody's machine, no host but those for examples
sizes       lines, functions and files stay readable
format      clang-format would change nothing
symbols     the static library calls the C library's I/O and allocator from *_posix.c only
private     the objects of the server and its tools, separated by colons, need no private symbol of the library
libraft     only libraft_fields.h uses the private fields of libraft
exports     the shared library exports exactly tests/package/symbols.txt

Prints every violation as file:line: text. Exit status 1 if there is one, 77 if a tool is missing.
"""

import re
import shutil
import subprocess
import sys
from pathlib import Path

SKIPPED = 77

# Folders of lib/ that are testable alone because they do not know these others, although they stand before them.
STRANGERS = {"log": {"table", "store", "memory"}}

# Folders whose files are one module together: these may need each other in a circle.
WHOLE_MODULES = {"lib": ("memory", "table"), "server": ("settings", "pubsub")}

STANDARD_HEADERS = set(
    "assert ctype errno float inttypes limits locale math setjmp signal stdalign stdarg stdatomic stdbool stddef "
    "stdint stdio stdlib string time".split()
)
PROCESSOR_HEADERS = set("emmintrin.h smmintrin.h nmmintrin.h wmmintrin.h immintrin.h arm_acle.h arm_neon.h sys/auxv.h".split())
PROCESSOR_HEADERS.add("sys/platform/x86.h")
# The only door to the threads.
HEADER_EXCEPTIONS = {"lib/os/lock.h": {"pthread.h", "semaphore.h"}, "include/blitzdb/snowball.h": {"libstemmer.h"}}
HEADER_EXCEPTIONS["lib/memory/poison.h"] = {"sanitizer/asan_interface.h"}  # It is part of the compiler.

# What only env_posix.c and lock_posix.c may call.
FORBIDDEN_CALLS = re.compile(
    r"^(malloc|calloc|realloc|free|aligned_alloc|posix_memalign|strdup|strndup|asprintf|open|openat|creat|close"
    r"|read|write|pread|pwrite|readv|writev|lseek|fsync|fdatasync|ftruncate|truncate|rename|renameat|unlink"
    r"|unlinkat|remove|mkdir|rmdir|opendir|readdir|closedir|stat|fstat|lstat|fstatat|access|flock|fcntl|ioctl"
    r"|mmap|munmap|madvise|mremap|time|clock|clock_gettime|gettimeofday|rand|srand|random|srandom|getrandom"
    r"|fopen|fclose|fread|fwrite|printf|fprintf|vprintf|vfprintf|puts|putchar|fputs|perror|stdin|stdout|stderr"
    r"|exit|_exit|abort|atexit|raise|kill|system|fork|getpid|getenv|setenv|sleep|usleep|nanosleep|signal"
    r"|sigaction|setlocale|uselocale|pthread_\w+|sysconf|dl\w+)(64)?$"
)

# Folders of files that are not ours to change: packages, and what was released.
OTHERS = {"node_modules", "0.1.0", "0.1.1"}

LINE_MAX = 110
FUNCTION_MAX = 70
FILE_MAX = 600
# Folders of server/tools/, and what each knows beside itself and server/base/: other ones of them, and single headers.
TOOL_FOLDERS = {
    "benchmark": ("common",),
    "check": ("common", "server/raft/storage/audit.h"),
    "cli": ("common", "check", "history", "transfer", "server/process/embedded.h"),
    "common": ("server/transport/tls/certificate_files.h",),
    "crashtest": ("common",),
    "history": ("common", "server/raft/storage/audit.h", "server/raft/storage/history_source.h",
                "server/sharding/recovered_shard.h"),
    "top": ("common",),
    "transfer": ("common", "check", "server/process/replay.h", "server/protocol/rdb/cursor.h",
                 "server/protocol/rdb/rdb_file.h", "server/protocol/rdb/libraries.h", "server/protocol/rdb/rdb_writer.h",
                 "server/protocol/dump/dump_format.h", "server/protocol/dump/index_list.h", "server/protocol/resp.h"),
}
TEXT_SUFFIXES = ".c .cc .h .hpp .py .sh .js .mjs .cjs .ts .lua .txt .cmake .in .md".split()
SOURCE_FOLDERS = ("include", "lib", "server", "examples", "tests")


class Check:
    """One run: the tree, and what was found."""

    def __init__(self, root):
        self.root = root
        self.found = 0

    def report(self, path, line, text):
        where = path.relative_to(self.root) if path.is_absolute() else path
        print(f"{where}:{line}: {text}")
        self.found += 1

    def files(self, *suffixes, folders=SOURCE_FOLDERS):
        for folder in folders:
            for path in sorted((self.root / folder).rglob("*")):
                if path.suffix in suffixes and path.is_file() and not OTHERS.intersection(path.parts):
                    yield path

    def lines(self, path):
        return enumerate(path.read_text(encoding="utf-8").splitlines(), 1)

    def includes(self, path):
        for number, line in self.lines(path):
            match = re.match(r'\s*#\s*include\s*([<"])([^">]+)[">]', line)
            if match:
                yield number, match.group(1) == '"', match.group(2)


def folders_of(check, folder="lib"):
    """The folders in a folder in layer order, lowest first, as its CMakeLists.txt lists them."""
    text = (check.root / folder / "CMakeLists.txt").read_text(encoding="utf-8")
    return re.search(r"set\(folders\s+([^)]*)\)", text).group(1).split()


def layer_of(folders, path):
    """The innermost of the folders that holds a file. The path is relative to the folder that lists them."""
    return next(str(parent) for parent in path.parents if str(parent) in folders)


def files_in_layers(check, folder, *suffixes):
    """The files of all layers. A layer may be a subfolder of another one."""
    return sorted(set(check.files(*suffixes, folders=[f"{folder}/{name}" for name in folders_of(check, folder)])))


def check_layers(check):
    folders = folders_of(check)
    for path in check.files(".c", ".h", folders=("lib",)):
        folder = path.parent.name
        listing = path.parent / "CMakeLists.txt"
        if folder not in folders or (path.suffix == ".c" and path.name not in listing.read_text(encoding="utf-8")):
            check.report(path, 1, "is not in a CMakeLists.txt of lib/")
            continue
        for number, quoted, name in check.includes(path):
            other = name.split("/")[0]
            if not quoted:
                continue
            if other not in folders or not (check.root / "lib" / name).exists():
                check.report(path, number, f"includes {name}, which is no header of lib/")
            elif folders.index(other) > folders.index(folder):
                check.report(path, number, f"lib/{folder}/ includes {name}, which stands above it")
            elif other in STRANGERS.get(folder, ()):
                check.report(path, number, f"lib/{folder}/ and lib/{other}/ must not know each other")
    folders = folders_of(check, "server")
    for path, number, other in needs_by_include(check, "server"):
        if folders.index(layer_of(folders, other)) > folders.index(layer_of(folders, path.relative_to(check.root / "server"))):
            check.report(path, number, f"includes {other}, which stands above it")
    check_tools(check)
    for folder in ("server", "tests/support"):
        for path in check.files(".c", folders=(folder,)):
            listing = nearest_listing(path)
            if not re.search(rf"\b{re.escape(path.name)}\b", listing.read_text(encoding="utf-8")):
                check.report(path, 1, f"is not in {listing.relative_to(check.root)}")


def needs_by_include(check, folder):
    """(file, line, header it includes), the header as a path below the folder."""
    base = check.root / folder
    for path in files_in_layers(check, folder, ".c", ".h"):
        for number, quoted, name in check.includes(path):
            found = [place / name for place in (base, path.parent) if (place / name).exists()]
            if quoted and found:
                yield path, number, found[0].relative_to(base)


def needs_by_symbol(check, folder, objects):
    """(file, symbol, file that defines it), as paths below the folder. The objects are a list, separated by colons, or
    a static library. Its members have the names of their sources and no more, so these need different ones."""
    base = check.root / folder
    paths = files_in_layers(check, folder, ".c")
    names = {path.name: path.relative_to(base) for path in paths}
    listing = subprocess.run(["nm", "-A", *objects.split(":")], capture_output=True, text=True, check=True).stdout
    symbols = []
    for source, kind, name in re.findall(r"(?m)^(?:.*\.dir/|.*:)([\w./-]+\.c)\.o: *[0-9a-f]* +(\w) (\w+)$", listing):
        file = Path(source) if (base / source).exists() else names[Path(source).name]
        symbols.append((file, kind, name))
    definers = {name: file for file, kind, name in symbols if kind.isupper() and kind != "U"}
    for file, kind, name in symbols:
        if kind == "U" and name in definers:
            yield file, name, definers[name]


def circles_in(needs):
    """The largest sets of files of which each needs every other one, if only through others."""

    def reached_from(start):
        reached, waiting = set(), [start]
        while waiting:
            for other in needs.get(waiting.pop(), ()):
                if other not in reached:
                    reached.add(other)
                    waiting.append(other)
        return reached

    reached = {file: reached_from(file) for file in needs}
    return {frozenset(other for other in reached[file] if file in reached.get(other, ())) for file in needs} - {frozenset()}


def check_circles(check, folder, objects):
    """What includes hide, symbols show: a header may declare what a file of a higher layer defines.

    The CMakeLists.txt of the folder has a list `folders` in layer order; files include each other by "folder/file.h", or
    by their bare names inside a folder."""
    folders = folders_of(check, folder)
    base = check.root / folder
    needs = {}
    for path, _, header in needs_by_include(check, folder):
        needs.setdefault(path.relative_to(base).with_suffix(""), set()).add(header.with_suffix(""))
    by_symbol = list(needs_by_symbol(check, folder, objects))
    for file, symbol, definer in by_symbol:
        needs.setdefault(file.with_suffix(""), set()).add(definer.with_suffix(""))
        if folders.index(layer_of(folders, definer)) > folders.index(layer_of(folders, file)):
            check.report(base / file, 1, f"needs {symbol} of {definer}, which stands above it")
    needs = {file: others - {file} for file, others in needs.items()}
    for circle in circles_in(needs):
        inside = {layer_of(folders, file) for file in circle}
        if len(inside) > 1 or not inside <= set(WHOLE_MODULES.get(folder, ())):
            check.report(base, 1, f"has files in a circle: {', '.join(sorted(map(str, circle)))}")
    if not by_symbol:
        check.report(Path(objects), 1, f"has nothing of {folder}/")


def check_tools(check):
    """Each tool includes its own headers, those of server/base/ and those that TOOL_FOLDERS lets it know."""
    for folder in sorted(path.name for path in (check.root / "server/tools").iterdir() if path.is_dir()):
        if folder not in TOOL_FOLDERS:
            check.report(check.root / "server/tools" / folder, 1, "is not in TOOL_FOLDERS of tests/style")
            continue
        folders = [folder] + [name for name in TOOL_FOLDERS[folder] if not name.endswith(".h")]
        roots = [f"server/tools/{name}" for name in folders]
        known = {str(path.relative_to(check.root / root)) for root in roots for path in check.files(".h", folders=(root,))}
        known |= {re.sub("^server/(tools/.*/)?", "", name) for name in TOOL_FOLDERS[folder] if name.endswith(".h")}
        known |= {f"base/{path.name}" for path in check.files(".h", folders=("server/base",))}
        for path in check.files(".c", ".h", folders=(f"server/tools/{folder}",)):
            for number, quoted, name in check.includes(path):
                if quoted and name not in known:
                    others = ", ".join(("server/base", *TOOL_FOLDERS[folder]))
                    check.report(path, number, f"includes {name}; server/tools/{folder}/ sees {others} beside itself")


def nearest_listing(path):
    """The CMakeLists.txt of the file's folder, or of the closest one above it that has one."""
    folders = [folder for folder in path.parents if (folder / "CMakeLists.txt").exists()]
    return folders[0] / "CMakeLists.txt"


def check_headers(check):
    for path in check.files(".c", ".h", folders=("lib", "include")):
        allowed = HEADER_EXCEPTIONS.get(str(path.relative_to(check.root)), set())
        for number, quoted, name in check.includes(path):
            standard = name.endswith(".h") and name[:-2] in STANDARD_HEADERS
            public = name.startswith("blitzdb/")
            if quoted or standard or public or name in allowed | PROCESSOR_HEADERS or path.name.endswith("_posix.c"):
                continue
            check.report(path, number, f"includes <{name}>; only *_posix.c may use the operating system")
        for number, line in check.lines(path):
            if "__builtin_prefetch" in line and path.name != "prefetch.h":
                check.report(path, number, "gcc may remove this prefetch; use base/prefetch.h")
    for folder in ("server", "examples"):
        own = {path.name for path in check.files(".h", folders=(folder,))}
        own |= {str(path.relative_to(check.root / folder)) for path in check.files(".h", folders=(folder,))}
        own |= {name.split("/", 2)[2] for name in own if name.startswith("tools/")}  # relative to a tool's folder
        for path in check.files(".c", ".h", folders=(folder,)):
            for number, quoted, name in check.includes(path):
                if quoted and name not in own:
                    check.report(path, number, f"includes {name}; {folder}/ sees public headers of BlitzDB only")
            for number, line in check.lines(path):
                for name in re.findall(r"\b(?:bzd|BZD)_\w+", line):
                    check.report(path, number, f"uses {name}, which is private to the library")


def check_handles(check):
    listing = check.root / "tests/unit/lib/collections/handle_calls.h"
    tested = set(re.findall(r"(blitzdb_\w+)\(\s*h\b", listing.read_text(encoding="utf-8")))
    aliases = (check.root / "lib/api/db_aliases.c").read_text(encoding="utf-8")
    tested |= set(re.findall(r"(?m)^blitzdb_status (\w+)", aliases))  # each only calls a function that is listed
    for path in check.files(".h", folders=("include",)):
        if path.name == "serve.h":  # is not a part of the library
            continue
        for name in re.findall(r"BLITZDB_API[^;(]*\b(blitzdb_\w+)\([^;]*\bblitzdb \*\w", path.read_text(encoding="utf-8")):
            if name not in tested:
                check.report(listing, 1, f"has no call of {name}; add one that says which handles take it")


def check_registered(check):
    for folder in ("unit", "stress", "crash", "queries", "integration", "fuzz"):
        listing = f"tests/{folder}/CMakeLists.txt"
        text = (check.root / listing).read_text(encoding="utf-8")
        scripts = list(check.files(".py", ".sh", ".js", ".mjs", folders=(f"tests/{folder}",)))
        for path in check.files(".c", folders=(f"tests/{folder}",)):
            name = rf"\b{path.stem}\b"
            if path.stem.startswith(("test_", "fuzz_")):
                function = "unit_test" if folder == "unit" else "fuzz_target"
                module = path.with_name(path.stem[5:]).relative_to(check.root / "tests" / folder)
                name = rf"blitzdb_add_{function}\({module}\b"
            if not re.search(rf"(?m)^[^#\n]*{name}", text):
                check.report(path, 1, f"is not registered in {listing}")
        for path in scripts:
            # A script may be the helper of another one; clients.py puts the names of its clients' together.
            name = path.stem.removeprefix("client_")
            used = any(name in other.read_text(encoding="utf-8") for other in scripts if other != path)
            if path.name not in text and not used:
                check.report(path, 1, f"is not registered in {listing}")


def check_words(check):
    rules = (
        (r"\b(TODO|FIXME|XXX)\b", "unfinished"),
        (r"^\s*#\s*if\s+0\b", "switched off"),
        (r"\b(u|nano|clock_nano)?sleep\s*\(", "sleeps; wait for an event instead"),
        (r"^\s*sleep\s+\S", "sleeps; wait for an event instead"),
        (r"\.disabled\s*=\s*true", "disabled test"),
        (r"(^|[\s\"'=])/(work|home|root)/", "path of one machine"),
        (r"b-seed|[\w-]\.example\b(?!\.(org|com)\b)", "host of one machine"),
    )
    written = [*check.files(*TEXT_SUFFIXES, folders=(*SOURCE_FOLDERS, "docs")), check.root / "README.md"]
    written += [path for path in (check.root / "server/packaging/debian").rglob("*") if path.is_file()]
    for path in written:
        if path == Path(__file__).resolve():
            continue
        for number, line in check.lines(path):
            for pattern, text in rules:
                if re.search(pattern, line):
                    check.report(path, number, f"{text}: {line.strip()}")


def check_sizes(check):
    for path in check.files(".c", ".cc", ".h"):
        start = 1
        count = 0
        for number, line in check.lines(path):
            count = number
            if len(line) > LINE_MAX:
                check.report(path, number, f"{len(line)} columns, {LINE_MAX} is the limit")
            if line == "}" and path.suffix != ".h" and number - start + 1 > FUNCTION_MAX:
                check.report(path, start, f"a function of {number - start + 1} lines, {FUNCTION_MAX} is the limit")
            if re.match(r"[A-Za-z_]", line) and not line.endswith((":", ";")):
                start = number
        if count > FILE_MAX and path.relative_to(check.root).parts[0] != "include":
            check.report(path, 1, f"{count} lines, {FILE_MAX} is the limit")


def check_format(check):
    if shutil.which("clang-format") is None:
        print("clang-format is not installed")
        return SKIPPED
    paths = [str(path) for path in check.files(".c", ".cc", ".h", ".hpp")]
    done = subprocess.run(["clang-format", "--dry-run", "--Werror", *paths], capture_output=True, text=True, check=False)
    for line in done.stderr.splitlines():
        match = re.match(r"(\S+?):(\d+):\d+: error:", line)
        if match:
            check.report(Path(match.group(1)), int(match.group(2)), "clang-format would change this")
    return None


def check_symbols(check, library):
    listing = subprocess.run(["nm", "-u", "-A", library], capture_output=True, text=True, check=True).stdout
    for line in listing.splitlines():
        match = re.match(r".*:([\w.-]+)\.c\.o:\s+[Uw] (\w+)", line)
        if not match or match.group(1).endswith("_posix"):
            continue
        if FORBIDDEN_CALLS.match(match.group(2)):
            check.report(Path(f"lib/{match.group(1)}.c"), 1, f"calls {match.group(2)}; go through env or lock")
    if "env_posix.c.o" not in listing:
        check.report(Path(library), 1, "nm shows no env_posix.c.o")


def check_private(check, objects):
    listing = subprocess.run(["nm", "-u", "-A", *objects.split(":")], capture_output=True, text=True, check=True).stdout
    for file, name in re.findall(r"(?m)^(.*): +[Uw] (bzd_\w+)$", listing):
        check.report(Path(Path(file).name), 1, f"needs {name}, which is private to the library")


def check_libraft(check):
    for path in sorted([*(check.root / "server/raft").rglob("*.[ch]"), *(check.root / "tests/simulation").glob("*.[ch]")]):
        lines = [] if path.name == "libraft_fields.h" else path.read_text(encoding="utf-8").splitlines()
        for number, line in enumerate(lines, 1):
            if re.search(r"(->|\.)raft\.\w|\braft\)?->", line):
                check.report(path, number, "uses a private field of libraft; add a function to libraft_fields.h")


def check_exports(check, library):
    wanted_file = check.root / "tests/package/symbols.txt"
    wanted = set(wanted_file.read_text(encoding="utf-8").split())
    listing = subprocess.run(["nm", "-D", "--defined-only", library], capture_output=True, text=True, check=True).stdout
    found = {line.split()[2].split("@")[0] for line in listing.splitlines() if line.split()[1] != "A"}
    for name in sorted(found):
        if not name.startswith("blitzdb_"):
            check.report(Path(library), 1, f"exports {name}")
    for name in sorted(found - wanted):
        check.report(wanted_file, 1, f"{name} is exported and not listed")
    for name in sorted(wanted - found):
        check.report(wanted_file, 1, f"{name} is listed and not exported")


RULES = {
    "layers": check_layers,
    "circles": check_circles,
    "headers": check_headers,
    "handles": check_handles,
    "registered": check_registered,
    "words": check_words,
    "sizes": check_sizes,
    "format": check_format,
    "symbols": check_symbols,
    "private": check_private,
    "libraft": check_libraft,
    "exports": check_exports,
}


def main(arguments):
    if len(arguments) < 2 or arguments[1] not in RULES:
        sys.exit(__doc__)
    check = Check(Path(arguments[0]).resolve())
    result = RULES[arguments[1]](check, *arguments[2:])
    if check.found > 0:
        print(f"{check.found} violation(s) of the rule '{arguments[1]}'")
    return result if result is not None else int(check.found > 0)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
