#!/usr/bin/python3
"""The bindings as packages: test_install.py python|node|lua [FOLDER], with BLITZDB_LIBRARY set.

Each binding is installed offline by the tool of its language: Python's by pip from a git repository, Node's by npm
from the packed folder, and Lua's by luarocks. Then its example runs in an empty folder. FOLDER is that of
test_node.py, which has the dependencies of the Node package.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent


def run(*command, **more):
    """Returns what the command prints. If it fails, all of its output is shown."""
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=120, **more)
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))} ends with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


def install_python(place):
    clone = place / "clone"
    shutil.copytree(HERE / "python", clone / "examples/bindings/python")
    git = ("git", "-C", clone, "-c", "user.name=test", "-c", "user.email=test@example.org")
    run(*git, "init", "--quiet")
    run(*git, "add", ".")
    run(*git, "commit", "--quiet", "--message", "all")
    url = f"git+file://{clone}#subdirectory=examples/bindings/python"
    pip = (sys.executable, "-m", "pip", "--isolated", "--disable-pip-version-check", "install", "--no-index")
    run(*pip, "--target", place / "site", url)
    return (sys.executable, "example.py"), {"PYTHONPATH": str(place / "site")}


def install_node(place, folder):
    sys.path.insert(0, str(HERE / "node"))
    import test_node

    test_node.prepare(Path(folder).resolve())
    for name in ("koffi", "@koromix"):
        shutil.copytree(Path(folder, "node_modules", name), place / "node_modules" / name)
    (place / "package.json").write_text("{}")
    packed = run("npm", "pack", "--silent", "--pack-destination", place, HERE / "node").strip()
    quick = ("--offline", "--cache", place / "cache", "--ignore-scripts", "--omit=dev", "--no-audit", "--no-fund")
    run("npm", "install", *quick, f"./{packed}", cwd=place)
    return ("node", "example.mjs"), {}


def install_lua(place):
    shutil.copytree(HERE / "lua", place / "lua")
    run("luarocks", "--lua-version", "5.1", "make", "--tree", place / "tree", cwd=place / "lua")
    return ("luajit", "example.lua"), {"LUA_PATH": f"{place}/tree/share/lua/5.1/?.lua"}


def main(language, *more):
    with tempfile.TemporaryDirectory(prefix="blitzdb-test-") as name:
        place = Path(name)
        command, surroundings = globals()[f"install_{language}"](place, *more)
        for example in (HERE / language).glob("example.*"):
            shutil.copy(example, place)
        printed = run(*command, cwd=place, env=os.environ | surroundings)
        expected = (place / "example.txt").read_text()
    if printed != expected:
        sys.exit(f"the example prints\n{printed}instead of\n{expected}")


if __name__ == "__main__":
    main(*sys.argv[1:])
