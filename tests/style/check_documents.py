#!/usr/bin/python3
"""README.md, the pages in docs/ and those beside the examples say what is true: check_documents.py RULE SOURCE_DIR
[BUILD_DIR CMAKE].

links      every relative link leads to a file, every anchor to a heading
files      every file of the tree that is named in `code`, or in a comment of debian/, exists
quotes     every block of c, cpp, python, js, ts, lua or cmake, and every example in a comment of the public headers,
           stands, as it is, in a file that is compiled or run
options    every --option behind the name of one of our programs is in its --help
commands   every sh block in docs/ has a mark, and those marked to be run are run, each page in a folder of its own
           that looks like the top of a clone, with the programs and the installed library of BUILD_DIR

The mark is a line above the block: <!-- run --> or <!-- not run: the reason -->. The sh blocks of README.md are run
by tests/package/stranger.sh. A block without a language, or of console, only shows something.
"""

import os
import re
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

QUOTED = {
    "c": (".c", ".h"),
    "cpp": (".cpp", ".cc", ".hpp", ".h"),
    "python": (".py",),
    "js": (".js", ".mjs", ".cjs"),
    "javascript": (".js", ".mjs", ".cjs"),
    "ts": (".ts", ".mts"),
    "lua": (".lua",),
    "cmake": (".txt", ".cmake"),
}
QUOTED_FROM = ("examples", "tests/package")
PACKAGES = "server/packaging/debian"  # which are built where that folder is named debian/
FOLDERS = "debian|docs|examples|include|lib|server|tests"
# One of our programs where a command begins, and what follows it.
COMMAND = r"(?:^|[`|;&(]|\$ )\s*(?:[\w./$-]*/)?(blitzdb-[a-z]+)(?![\w./-])((?:(?!blitzdb-)[^`\n|;&#])*)"
# These are the subcommands of blitzdb-cli. Each has its own --help.
SUBCOMMANDS = {"check", "dump", "export", "history", "import", "info", "recover", "restore"}


class Check:
    def __init__(self, root):
        self.root = root
        self.found = 0
        tracked = [root / "README.md", *sorted((root / "docs").glob("*.md")), *sorted((root / "examples").rglob("*.md"))]
        self.pages = {path: path.read_text(encoding="utf-8") for path in tracked if "node_modules" not in path.parts}

    def report(self, path, line, text):
        print(f"{path.relative_to(self.root)}:{line}: {text}")
        self.found += 1


def blocks(text):
    """(line, language, lines, the line above) of every fenced block."""
    lines = text.splitlines()
    begin = None
    for number, line in enumerate(lines, 1):
        fence = re.match(r"\s*```(\w*)\s*$", line)
        if not fence:
            continue
        if begin is None:
            begin, language = number, fence.group(1)
        else:
            above = next((before.strip() for before in reversed(lines[: begin - 1]) if before.strip()), "")
            yield begin, language, lines[begin : number - 1], above
            begin = None


def prose(text):
    """Line by line, what stands outside of fenced blocks; empty lines stand for them."""
    inside = False
    for number, line in enumerate(text.splitlines(), 1):
        if re.match(r"\s*```", line):
            inside = not inside
        yield number, "" if inside else line


def anchors(text):
    """The anchors that a reader of the pages makes of the headings."""
    found = set()
    for _, line in prose(text):
        heading = re.match(r"#+\s+(.*?)\s*(?:\{#([\w-]+)\})?\s*$", line)
        if heading:
            words = re.sub(r"[`*]|\[([^]]*)\]\([^)]*\)", r"\1", heading.group(1)).lower()
            found |= {re.sub(r"[^\w\- ]", "", words).replace(" ", "-"), heading.group(2)}
    return found


def check_links(check):
    for path, text in check.pages.items():
        for number, line in prose(text):
            for target in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`]*`", "", line)):
                if re.match(r"[a-z]+:", target):
                    continue
                name, _, anchor = target.partition("#")
                file = path if not name else path.parent / name
                if not file.exists():
                    check.report(path, number, f"link to {target}: there is no such file")
                elif anchor and path.parent.name == "docs":
                    check.report(path, number, f"link to {target}: doxygen cannot link to a heading; link to the page")
                elif anchor and anchor not in anchors(file.read_text(encoding="utf-8")):
                    check.report(path, number, f"link to {target}: there is no such heading")


def expanded(pattern):
    """a/{b,c}.h is two names."""
    braces = re.search(r"\{([^{}]*)\}", pattern)
    if not braces:
        return [pattern]
    return [
        name
        for part in braces.group(1).split(",")
        for name in expanded(pattern[: braces.start()] + part + pattern[braces.end() :])
    ]


def named_files(check):
    """(path, line, pattern) of the files of the tree that the pages and the comments of debian/ name."""
    for path, text in check.pages.items():
        for number, line in prose(text):
            for word in " ".join(re.findall(r"`([^`]+)`", line)).split():
                if re.fullmatch(rf"({FOLDERS})/[\w./*{{}},-]*", word):
                    yield path, number, word
    for path in sorted(path for path in (check.root / PACKAGES).rglob("*") if path.is_file()):
        for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
            if line.startswith("#") and not line.startswith("#!"):
                for word in re.findall(rf"(?<![\w/.-])(?:{FOLDERS})/[\w./*-]+", line):
                    yield path, number, word


def check_files(check):
    for path, number, word in named_files(check):
        for name in expanded(word.rstrip(".,:")):
            if not any(check.root.glob(re.sub("^debian/", f"{PACKAGES}/", name).rstrip("/"))):
                check.report(path, number, f"{name} is named, but not there")


def dedented(lines):
    margin = min((len(line) - len(line.lstrip()) for line in lines if line.strip()), default=0)
    return [line[margin:].rstrip() for line in lines]


def stands_in(block, source):
    """True if the lines of the block stand in the source one behind the other, whatever their common margin."""
    first = block[0].strip()
    for at, line in enumerate(source):
        if line.strip() == first and dedented(source[at : at + len(block)]) == block:
            return True
    return False


def examples_in_headers(text):
    """(line, lines) of what is indented in the comments behind an empty line, as code is."""
    for code in re.finditer(r"(?m)(?<=^ \*\n)(?: \*     .*\n)+", text):
        yield text.count("\n", 0, code.start()) + 1, [line[3:] for line in code.group().splitlines()]


def quotes(check):
    """(path, line, language, lines) of all code that is to be found elsewhere."""
    for path, text in check.pages.items():
        for number, language, lines, _ in blocks(text):
            if language in QUOTED and lines:
                yield path, number, language, lines
    for path in (check.root / "include").rglob("*.h"):
        for number, lines in examples_in_headers(path.read_text(encoding="utf-8")):
            yield path, number, "c", lines


def check_quotes(check):
    sources = {}
    for folder in QUOTED_FROM:
        for file in (check.root / folder).rglob("*"):
            if file.is_file() and "node_modules" not in file.parts and file.suffix:
                sources.setdefault(file.suffix, []).append(file)
    for path, number, language, lines in quotes(check):
        candidates = [file for suffix in QUOTED[language] for file in sources.get(suffix, [])]
        block = dedented(lines)
        if not any(stands_in(block, file.read_text(encoding="utf-8").splitlines()) for file in candidates):
            check.report(path, number, f"this {language} stands in no file of {' or '.join(QUOTED_FROM)}: quote one")


def help_of(program, subcommand, known):
    """The options that a program's --help names."""
    if (program, subcommand) not in known:
        command = [program, *([subcommand] if subcommand else []), "--help"]
        done = subprocess.run(
            command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=20
        )
        known[program, subcommand] = set(re.findall(r"(?<![\w-])--([a-z][a-z0-9-]*)", done.stdout))
    return known[program, subcommand]


def check_options(check, build):
    known = {}
    for path, text in check.pages.items():
        for number, line in enumerate(text.splitlines(), 1):
            for name, rest in re.findall(COMMAND, line):
                program = Path(build, "bin", name)
                used = re.findall(r"(?<![\w-])--([a-z][a-z0-9-]*)", rest.split(" -- ")[0])
                if not used:
                    continue
                if not program.exists():
                    check.report(path, number, f"there is no {name}")
                    continue
                words = SUBCOMMANDS.intersection(rest.split()) if name == "blitzdb-cli" else set()
                told = set.union(*(help_of(str(program), word, known) for word in ("", *words)))
                for option in used:
                    if option not in told | {"help", "version"}:
                        check.report(path, number, f"{name} has no --{option}")


def environment(build, cmake, folder):
    """The installed library and the programs come first."""
    prefix = f"{folder}/installed"
    subprocess.run([cmake, "--install", build, "--prefix", prefix], stdout=subprocess.DEVNULL, check=True)
    pkgconfig = next(Path(prefix).rglob("blitzdb.pc")).parent
    libraries = str(pkgconfig.parent)
    return os.environ | {
        "PATH": f"{prefix}/bin:{os.environ['PATH']}",
        "PKG_CONFIG_PATH": str(pkgconfig),
        "LD_LIBRARY_PATH": libraries,
        "MANPATH": f"{prefix}/share/man:",
    }


def end_servers(place):
    """Nothing goes on behind a page whose commands failed before they ended their server."""
    for path in place.glob("*.sock"):
        with socket.socket(socket.AF_UNIX) as door:
            try:
                door.connect(str(path))
                door.sendall(b"SHUTDOWN NOSAVE\r\n")
            except OSError:
                pass  # it has ended


def run_page(check, path, marked, surroundings, folder):
    """The blocks of a page as one script, which ends at the first command that fails."""
    place = Path(folder, path.stem)
    place.mkdir()
    for entry in check.root.iterdir():
        if entry.name not in ("build", ".git"):
            (place / entry.name).symlink_to(entry)
    script = "set -eu\n" + "\n".join(line for _, lines in marked for line in lines)
    try:
        done = subprocess.run(
            ["sh", "-c", script], cwd=place, env=surroundings, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120,
        )  # fmt: skip
    except subprocess.TimeoutExpired:
        check.report(path, marked[0][0], "the commands of this page do not end")
        return
    finally:
        end_servers(place)
    if done.returncode != 0:
        check.report(path, marked[0][0], f"the commands of this page fail:\n{done.stdout}")


def check_commands(check, build, cmake):
    with tempfile.TemporaryDirectory(prefix="blitzdb-test-") as folder:
        surroundings = None
        for path, text in check.pages.items():
            if path.name == "README.md":
                continue
            marked = []
            for number, language, lines, above in blocks(text):
                if language != "sh":
                    continue
                if above == "<!-- run -->":
                    marked.append((number, lines))
                elif not re.fullmatch(r"<!-- not run: .{5,} -->", above):
                    check.report(path, number, "above this block stands neither <!-- run --> nor <!-- not run: why -->")
            if marked:
                surroundings = surroundings or environment(build, cmake, folder)
                run_page(check, path, marked, surroundings, folder)


def main(rule, root, *more):
    check = Check(Path(root).resolve())
    globals()[f"check_{rule}"](check, *more)
    return 1 if check.found else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
