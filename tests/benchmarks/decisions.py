"""``python -m tests.benchmarks.decisions``: CPU time to decide which of two designs is better.

The baseline is the first release, which simulates a fixed number of years, 100 by default. A pilot
run estimates how many years would decide, since intervals shrink with the square root of the sample
size. The baseline is charged for that many, and at least 100, but not for interim analyses, as if
the number had been known in advance.
"""

import json
import sys
from collections.abc import Sequence
from itertools import product
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple

from sengu.experiments.results.metrics import parse_metric
from sengu.experiments.results.parquet import read_columns
from sengu.experiments.results.statistics.decision import decision_distance
from sengu.experiments.study.decision import DEFAULT_MARGIN
from sengu.experiments.study.stopping import Stopping
from tests.benchmarks.earlier import measure, unpack

FIRST_RELEASE_COMMIT: Final = "814a7c9"
RELEASED_DEFAULT_YEARS: Final = 100
PILOT_YEARS: Final = {"clean-lab": 100, "cloud-2015": 40}
"""The years of the baseline's pilot run, by profile."""

PAIRS: Final = (
    ("deck-redis", "deck-redis-never-moved"),
    ("deck-full", "deck-full-manual"),
    ("deck-full", "deck-full-third-site"),
)
MAX_TIME: Final = "5min"
METRICS: Final = ("downtime", "split-brain")


class Row(NamedTuple):
    """The CPU seconds to a decision, in the first release and now."""

    released_s: float
    now_s: float

    @property
    def speed_up(self) -> float:
        """The speed-up over the first release."""
        return self.released_s / self.now_s


def main() -> int:
    """Run the benchmark and print the results. Always returns 0."""
    rows = []
    print(f"{'CPU s to a decision':<68}{'released':>9}{'now':>7}{'ratio':>8}")
    with TemporaryDirectory(prefix="sengu-released-") as directory:
        unpack(FIRST_RELEASE_COMMIT, Path(directory))
        for pair, profile in product(PAIRS, PILOT_YEARS):
            per_year_s, years = _time_released(Path(directory), pair, profile)
            for metric in METRICS:
                needed = max(RELEASED_DEFAULT_YEARS, years[metric])
                now_s, decision = _time_current(pair, profile, metric)
                row = Row(needed * per_year_s, now_s)
                question = f"{metric} of {' and '.join(pair)}, {profile}"
                print(
                    f"{question:<68}{row.released_s:>9.0f}{now_s:>7.0f}{row.speed_up:>8.1f}  "
                    f"{decision}",
                    flush=True,
                )
                rows.append(row)
    print(f"median: {median(row.speed_up for row in rows):.1f} times faster")
    return 0


def _time_released(
    directory: Path, pair: Sequence[str], profile: str
) -> tuple[float, dict[str, float]]:
    """Return the baseline's CPU seconds per year of both designs, and the years to decide."""
    out, years = directory / f"{'-'.join(pair)}-{profile}", PILOT_YEARS[profile]
    arguments = ["compare", *pair, "--profile", profile, "--years", str(years), "--out", str(out)]
    program = "import sys; sys.path.insert(0, '.'); from experiments.cli import main; main()"
    spent_s, *_ = measure([sys.executable, "-c", program, *arguments, "--workers", "1"], directory)
    columns = [parse_metric(metric).column for metric in METRICS]
    runs = read_columns(out, "runs", ["design", *columns])
    needed = {}
    for metric, column in zip(METRICS, columns, strict=True):
        first, second = (runs[runs["design"] == name][column].to_numpy() for name in pair)
        better, worse = sorted((first, second), key=lambda values: float(values.sum()))
        needed[metric] = (
            years * decision_distance(worse, better, DEFAULT_MARGIN, confidence=0.95) ** 2
        )
    return spent_s / years, needed


def _time_current(pair: Sequence[str], profile: str, metric: str) -> tuple[float, str]:
    """Return this version's CPU seconds to a decision, and the decision.

    If it has not decided within `MAX_TIME`, the time is extrapolated from its last interim
    analysis.
    """
    arguments = ["compare", *pair, "--profile", profile, "--decide", metric, "--max-time", MAX_TIME]
    program = [sys.executable, "-m", "sengu", *arguments, "--workers", "1", "--json"]
    spent_s, *_, printed = measure(program, Path())
    document = json.loads(printed)
    look = Stopping.from_json(document["stopping"]).looks[-1]
    return spent_s * max(1.0, look.worst().share) ** 2, str(document["conclusion"]["decisions"][-1])


if __name__ == "__main__":
    sys.exit(main())
