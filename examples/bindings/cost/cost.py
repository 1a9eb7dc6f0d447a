#!/usr/bin/python3
"""What a call costs in each language, beside the same call in C: cost.py [--keys N] [--rounds N] [--build FOLDER]

The library is built as a release in FOLDER, and the programs beside this one do the same work: 16-byte keys, 64-byte
values, all keys in an order that jumps about; get and set one by one, then 64 at once. They take turns, the table has
the median of their processor time per key. A language that is not on this machine is left out.
"""

from __future__ import annotations

import argparse
import os
import platform
import shutil
import statistics
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent.parent
sys.path.insert(0, str(HERE.parent / "node"))

import test_node  # noqa: E402

WORK = ("get", "set", "mget", "mset")
TITLES = ("get", "set", "get, 64 at once", "set, 64 at once")


def run(*command: object) -> None:
    subprocess.run([str(word) for word in command], check=True, stdout=subprocess.DEVNULL, stdin=subprocess.DEVNULL)


def build(folder: Path) -> Path:
    """Builds the library and the compiled programs; returns the library."""
    parts = [f"-DBLITZDB_BUILD_{part}=OFF" for part in ("SERVER", "TESTS", "EXAMPLES", "DOCS")]
    run("cmake", "-S", ROOT, "-B", folder, "-DCMAKE_BUILD_TYPE=Release", *parts)
    run("cmake", "--build", folder, "--parallel", os.cpu_count() or 1)
    library = folder / "lib/libblitzdb.so"
    linked = [library, f"-Wl,-rpath,{library.parent}", f"-I{ROOT}/include", f"-I{folder}/include", "-O2"]
    run("cc", "-std=c23", HERE / "cost.c", "-o", folder / "cost_c", *linked)
    run("c++", "-std=c++23", HERE / "cost.cc", "-o", folder / "cost_cpp", *linked)
    return library


def programs(folder: Path) -> dict[str, list[object]]:
    """Name and command of each language that is here."""
    found: dict[str, list[object]] = {"C": [folder / "cost_c"], "C++": [folder / "cost_cpp"]}
    if shutil.which("luajit"):
        found["Lua"] = ["luajit", HERE / "cost_lua.lua"]
    if shutil.which("npm"):
        test_node.prepare(folder / "node")
        shutil.copyfile(HERE / "cost_node.mjs", folder / "node/cost_node.mjs")
        found["Node"] = ["node", folder / "node/cost_node.mjs"]
    found["Python"] = [sys.executable, HERE / "cost_python.py"]
    return found


def measure(program: list[object], keys: int, library: Path) -> dict[str, float]:
    environment = {**os.environ, "BLITZDB_LIBRARY": str(library), "PYTHONDONTWRITEBYTECODE": "1"}
    command = [str(word) for word in (*program, keys)]
    printed = subprocess.run(command, env=environment, check=True, stdout=subprocess.PIPE, text=True).stdout
    return {name: float(cost) for name, cost in (line.split() for line in printed.splitlines())}


def table(results: dict[str, dict[str, float]]) -> str:
    """Nanoseconds of processor time per key, and how many times what C takes."""
    rows = [f"| ns per key | {' | '.join(TITLES)} |", "|---|" + "---:|" * len(TITLES)]
    base = results["C"]
    for language, costs in results.items():
        cells = [f"{costs[name]:.0f} ({costs[name] / base[name]:.1f}x)" for name in WORK]
        rows.append(f"| {language} | {' | '.join(cells)} |")
    return "\n".join(rows)


def machine() -> str:
    model = next(line for line in open("/proc/cpuinfo") if line.startswith("model name")).split(":")[1].strip()
    busy = os.getloadavg()[0]
    kernel = ".".join(platform.release().split(".")[:2])
    return f"{os.cpu_count()} x {model}, {platform.system()} {kernel}, load {busy:.1f} at the end"


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("--keys", type=int, default=1000000)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--build", type=Path, default=ROOT / "build/cost")
    options = parser.parse_args()
    library = build(options.build.resolve())
    languages = programs(options.build.resolve())
    rounds = [
        {language: measure(command, options.keys, library) for language, command in languages.items()}
        for _ in range(options.rounds)
    ]
    medians = {
        language: {name: statistics.median(one[language][name] for one in rounds) for name in WORK}
        for language in languages
    }
    print(table(medians))
    print(f"\n{options.keys} keys, median of {options.rounds}; {machine()}")


if __name__ == "__main__":
    main()
