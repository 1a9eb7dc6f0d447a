"""Writes the results as a CSV file and as text."""

import csv
import statistics
from dataclasses import astuple, fields
from pathlib import Path
from typing import Iterator, Optional

from .model import Result

WORST_SHOWN = 15
HEADING = f"{'':58}{'CPU us for a command':^27}{'to Redis':^16}{'resident MiB':^18}\n" \
          f"{'row':58}{'BlitzDB':>9}{'floor':>9}{'Redis':>9}{'BlitzDB':>9}{'floor':>7}{'BlitzDB':>9}{'Redis':>9}"


def write_csv(path: Path, results: list[Result]) -> None:
    with open(path, "w", newline="", encoding="utf-8") as file:
        writer = csv.writer(file)
        writer.writerow(field.name for field in fields(Result))
        for result in results:
            writer.writerow(round(value, 4) if isinstance(value, float) else value for value in astuple(result))


def read_csv(path: Path) -> list[Result]:
    with open(path, newline="", encoding="utf-8") as file:
        _, *rows = csv.reader(file)
    return [Result(workload, int(size), unit, has_log == "True", float(own_us), float(floor_us), float(own_mib),
                   *(float(figure) for figure in of_peer if figure))
            for workload, size, unit, has_log, own_us, floor_us, own_mib, *of_peer in rows]


def line_of(result: Result) -> str:
    def cell(figure: Optional[float], width: int = 9) -> str:
        return ("-" if figure is None else f"{figure:.2f}").rjust(width)

    return (f"{result.title:58}{cell(result.own_us)}{cell(result.floor_us)}{cell(result.peer_us)}"
            f"{cell(result.ratio)}{cell(result.floor_ratio, 7)}{cell(result.own_mib)}{cell(result.peer_mib)}")


def ratios(results: list[Result]) -> list[float]:
    return sorted(result.ratio for result in results if result.ratio is not None)


def floor_ratios(results: list[Result]) -> list[float]:
    return sorted(result.floor_ratio for result in results if result.floor_ratio is not None)


def worst_first(results: list[Result]) -> list[Result]:
    """Returns the rows that have a peer, by descending ratio."""
    return sorted((result for result in results if result.ratio is not None), key=lambda result: -(result.ratio or 0))


def summary(results: list[Result]) -> Iterator[str]:
    """Yields the worst rows, and the distribution of the ratios."""
    compared = worst_first(results)
    yield f"\nThe worst of the {len(compared)} rows that Redis can run too:\n{HEADING}"
    yield from map(line_of, compared[:WORST_SHOWN])
    yield "\n| to Redis | rows | geometric mean | median | worst | rows above 1 |\n|---|---|---|---|---|---|"
    for title, figures in (
        ("CPU", ratios(results)),
        ("CPU without the log", ratios([result for result in results if not result.has_log])),
        ("CPU with the log", ratios([result for result in results if result.has_log])),
        ("CPU of the floor", floor_ratios(results)),
        ("resident memory", [result.own_mib / result.peer_mib for result in results if result.peer_mib]),
    ):
        if figures:
            yield (f"| {title} | {len(figures)} | {statistics.geometric_mean(figures):.2f} | {statistics.median(figures):.2f} "
                   f"| {max(figures):.2f} | {sum(figure > 1 for figure in figures)} |")
