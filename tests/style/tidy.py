"""Runs clang-tidy on every source that a build compiles.

Most of clang-tidy's time goes into the headers, which it reads again for every source. The sources of a folder of the
library or the server are therefore joined into batches. If a batch has a finding, its sources are checked one by one,
and only that result counts. Tests and examples are not joined, because most of them are programs of their own.

A clean batch is not checked again, so two kinds of findings can be missed. One is a shadowed name, which the build
reports instead. The other is a signal handler's call of a function in another source of the batch.
"""

import json
import shlex
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "lib"))
from unity import batches_of  # noqa: E402

JOINED_FOLDERS = (ROOT / "lib", ROOT / "server")


def options_of(entry):
    """Returns the compiler's options for a source. They also apply to a copy of it in another folder."""
    words = shlex.split(entry["command"])
    return (*words[1 : words.index("-o")], "-iquote", str(Path(entry["file"]).parent))


def is_product(path):
    return any(path.is_relative_to(folder) for folder in JOINED_FOLDERS)


def text_of(batch):
    """Joins sources. Each ends with an #undef, after which clang-tidy allows the same includes again."""
    return "".join(path.read_text(encoding="utf-8") + "#undef NOTHING\n" for path in batch)


def is_clean(program, build):
    """Prints the findings, and returns true if there are none."""

    def check(paths, options, output=None):
        command = [program, "--quiet", f"--config-file={ROOT / '.clang-tidy'}", *paths, "--", *options]
        # On its standard error, clang-tidy only counts the findings that it does not show.
        return subprocess.run(command, stdout=output, stderr=subprocess.DEVNULL, check=False).returncode == 0

    groups = {}
    for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
        if not entry["file"].startswith(str(build)):
            groups.setdefault(options_of(entry), set()).add(Path(entry["file"]))
    joined = build / "lint_batch.c"
    clean = True
    for options, paths in groups.items():
        for batch in batches_of(filter(is_product, sorted(paths))):
            joined.write_text(text_of(batch), encoding="utf-8")
            # One source may shadow a name of another. The build itself checks each source for that.
            if check([joined], (*options, "-Wno-shadow"), subprocess.DEVNULL):
                paths.difference_update(batch)
        if paths and not check(sorted(paths), options):
            clean = False
    return clean
