"""Compare the compressed years and the Consul scenarios with their saved predictions.

``python -m tests.validation.chains.years [FIGURE]`` prints both comparisons as Markdown, and draws
the years if a file is named. ``tests/fidelity/data/compressed-years`` describes the trials.
"""

import csv
import sys
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from statistics import fmean
from typing import Final

from matplotlib.figure import Figure

from sengu.experiments.figures import palette
from sengu.experiments.figures.style import figure_style
from tests.validation.chains.outcomes import Chain, parse_chain
from tests.validation.real_programs.hit_rule import describe, is_hit

DATA: Final = Path(__file__).parents[2] / "fidelity" / "data" / "compressed-years"
METRICS: Final = {
    "down_s": "downtime (s)",
    "two_masters_s": "split brain (s)",
    "lost": "lost writes",
}

_COLOURS: Final = (palette.DOWN, palette.SPLIT_BRAIN, palette.LOST_WRITES)
_WRITES_PER_S: Final = 20.0

Samples = Mapping[str, Mapping[str, Sequence[float]]]
"""The values of all trials, by chain and metric."""


def read_chains(name: str) -> dict[str, Chain]:
    """Return the chains of ``years`` or ``scenarios``, by name."""
    with (DATA / f"{name}.csv").open(newline="", encoding="utf-8") as lines:
        return {row["chain"]: parse_chain(row) for row in csv.DictReader(lines)}


def read_samples(name: str) -> Samples:
    """Return the metrics in a file of trials, such as ``years-measured``."""
    samples: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
    with (DATA / f"{name}.csv").open(newline="", encoding="utf-8") as lines:
        for row in csv.DictReader(lines):
            for metric, value in row.items():
                if metric in METRICS or metric.startswith("app"):
                    samples[row["chain"]][metric].append(float(value))
    return samples


def sum_means(samples: Samples, metric: str) -> float:
    """Return the sum of a metric's mean over all chains."""
    return sum(fmean(metrics[metric]) for metrics in samples.values())


def find_scenario_misses(predicted: Samples, measured: Samples) -> Iterator[tuple[str, str]]:
    """Yield the (scenario, metric) pairs that miss under the rule of ``hit_rule``."""
    for name, metrics in measured.items():
        for metric, values in metrics.items():
            if not is_hit(
                predicted[name][metric], values, _WRITES_PER_S if metric == "lost" else 1
            ):
                yield name, metric


def _format_year_table(predicted: Samples, measured: Samples) -> Iterator[str]:
    yield f"| year | {' | '.join(f'{label}: predicted | measured' for label in METRICS.values())} |"
    yield "| --- " * (1 + 2 * len(METRICS)) + "|"
    for name, metrics in measured.items():
        cells = []
        for metric in METRICS:
            values, value = predicted[name][metric], fmean(metrics[metric])
            cells += [f"{min(values):.0f}-{max(values):.0f} ({fmean(values):.0f})", f"{value:.0f}"]
        yield f"| {name} | {' | '.join(cells)} |"
    sums = [(sum_means(predicted, metric), sum_means(measured, metric)) for metric in METRICS]
    cells = [f"{mean:.0f} | {real:.0f} ({real / mean - 1:+.1%})" for mean, real in sums]
    yield f"| sum | {' | '.join(cells)} |"


def draw_years(predicted: Samples, measured: Samples, file: Path) -> None:
    """Draw each year's predicted range as a bar, and its measured total as a dot."""
    chains = read_chains("years")
    labels = []
    for name in measured:
        interval_s = chains[name].design.removeprefix("consul-").removesuffix("s")
        labels.append(f"Schedule {name[5:-1]}, checks every {interval_s} s")

    with figure_style(11):
        figure = Figure(figsize=(10, 3.8), layout="constrained")
        axes = figure.subplots(1, len(METRICS), sharey=True)
        for ax, (metric, label), colour in zip(axes, METRICS.items(), _COLOURS, strict=True):
            samples = [predicted[name][metric] for name in measured]
            lows, widths = [*map(min, samples)], [max(row) - min(row) for row in samples]
            ax.barh(labels, widths, 0.6, left=lows, color=colour, edgecolor=colour, alpha=0.55)
            values = [fmean(metrics[metric]) for metrics in measured.values()]
            ax.plot(values, labels, "o", color=palette.INK, markersize=4)
            ax.set(xlabel=label, xlim=(0, 1.05 * max(*values, *map(max, samples))))
        axes[0].invert_yaxis()
        figure.suptitle("Compressed years: predicted range (bar) and real servers (dot)")
        figure.savefig(file, dpi=110)


def main(arguments: Sequence[str]) -> None:
    """Print the comparisons, and draw the figure if it is asked for."""
    predicted, measured = read_samples("years-predicted"), read_samples("years-measured")
    print(*_format_year_table(predicted, measured), "", sep="\n")
    for file in arguments:
        draw_years(predicted, measured, Path(file))
    predicted, measured = read_samples("scenarios-predicted"), read_samples("scenarios-measured")
    misses = [*find_scenario_misses(predicted, measured)]
    count = sum(map(len, measured.values()))
    print(f"{count - len(misses)} of {count} quantities of the scenarios agree. The others:\n")
    for name, metric in misses:
        print(f"- {name}, `{metric}`: {describe(predicted[name][metric], measured[name][metric])}")


if __name__ == "__main__":
    main(sys.argv[1:])
