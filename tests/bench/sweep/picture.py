"""Draws the distribution of the ratios, and names the workloads that lose. Equal results give an equal file."""

import statistics
from pathlib import Path

from plot import OWN, STYLES, plt

from .model import Result
from .report import floor_ratios, ratios, worst_first

NAMED_MAX = 12
LOG_COLOR, FLOOR_COLOR = "#0072B2", "#999999"


def draw_distribution(axes: plt.Axes, results: list[Result]) -> None:
    for label, figures, color, style in (
        ("without the log", ratios([result for result in results if not result.has_log]), STYLES[OWN][0], "-"),
        ("with the log", ratios([result for result in results if result.has_log]), LOG_COLOR, "--"),
        ("floor: PING for each command", floor_ratios(results), FLOOR_COLOR, ":"),
    ):
        if figures:
            axes.plot([100 * (rank + 0.5) / len(figures) for rank in range(len(figures))], figures, style, color=color,
                      label=f"{label} ({statistics.geometric_mean(figures):.2f})")
    axes.axhline(1, color="black", linewidth=0.8)
    axes.set(xlim=(0, 100), ylim=(0, max(1.7, 1.05 * ratios(results)[-1])), ylabel="server CPU for a command, Redis = 1",
             xlabel=f"% of the {len(ratios(results))} rows, from best to worst")
    axes.spines[["top", "right"]].set_visible(False)
    axes.legend(loc="upper left", frameon=False, title="geometric mean in brackets", alignment="left")


def name_losers(axes: plt.Axes, results: list[Result]) -> None:
    """Lists the worst row of each workload that takes more CPU time than on Redis."""
    losers = [result for result in worst_first(results) if (result.ratio or 0) > 1]
    worst: dict[str, Result] = {}
    for result in losers:
        worst.setdefault(result.workload, result)
    lines = [f"{result.ratio:.2f}  {result.title}" for result in list(worst.values())[:NAMED_MAX]]
    if len(worst) > NAMED_MAX:
        lines.append(f"and {len(worst) - NAMED_MAX} more workloads")
    axes.axis("off")
    axes.text(0, 1, f"Rows above 1: {len(losers)}" + (". The worst of each workload:" if losers else ""), va="top", weight="bold")
    axes.text(0, 0.92, "\n".join(lines), va="top", linespacing=1.6)


def draw(path: Path, results: list[Result]) -> None:
    plt.rcParams.update({"svg.hashsalt": "blitzdb", "svg.fonttype": "none", "font.size": 9})
    figure, (left, right) = plt.subplots(1, 2, figsize=(9, 3.6), layout="constrained", gridspec_kw={"width_ratios": (5, 4)})
    draw_distribution(left, results)
    name_losers(right, results)
    figure.savefig(path, metadata={"Date": None} if path.suffix == ".svg" else None)
