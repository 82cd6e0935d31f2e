"""Measured Redis Sentinel failovers, and the harness actions that simulated trials repeat.

Source: "Setup" and "Limits" in the README of ``tests/fidelity/data/redis-real``.
"""

import csv
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from sengu.experiments.commands.inject.redis_milestones import get_sentinels
from sengu.experiments.simulation.trials.event_log import Value
from sengu.experiments.simulation.trials.trial import Attach, Trial
from sengu.models.sentinel.timers import INFO_NS, MEAN_WAIT_NS, TURNAROUND_NS
from sengu.sim.clock import from_seconds
from sengu.sim.watch import Watch

DATA: Final = Path(__file__).parents[2] / "fidelity" / "data" / "redis-real"
"""The copy in the repository; it is not part of an installed package."""

OWN: Final = DATA.parent / "own"
"""The project's own measurements, in the same format."""


OF_2015: Final = DATA.parent / "redis-2.8-real"
"""The measurements of Redis 2.8.19, the version of the talk."""


class MeasurementsMissing(Exception):
    """Raised when a file of measurements cannot be read."""


def read_measured(directory: Path, table: str) -> list[dict[str, str]]:
    """Return the rows of a configuration's CSV; raises MeasurementsMissing without the file."""
    path = directory / f"{table}.csv"
    try:
        with path.open(newline="", encoding="utf-8") as file:
            return list(csv.DictReader(file))
    except OSError:
        raise MeasurementsMissing(
            f"no measurements at {path}; pass their directory with --data"
        ) from None


Rows = Sequence[Mapping[str, str]] | Sequence[Mapping[str, Value]]
"""Measured or simulated rows. An empty or absent value means that the event did not occur."""


def read_numbers(rows: Rows, column: str) -> list[float]:
    """Return the non-empty values of a column."""
    values = (row.get(column, "") for row in rows)
    return [float(value) for value in values if value != ""]


def compute_intervals(rows: Rows, later: str, earlier: str) -> list[float]:
    """Return the differences of two columns where both have a value."""
    pairs = ((row.get(later, ""), row.get(earlier, "")) for row in rows)
    return [float(end) - float(start) for end, start in pairs if end != "" and start != ""]


Measured = Sequence[Mapping[str, str]]
"""The rows of a configuration's CSV."""

_STRIDE: Final = 61
"""The stride through the measured trials. It is coprime to their number, so any number of simulated
trials has the same mixture.
"""

_INFO_AFTER_S: Final = (16.5, 17.5)
"""The seconds from the end of the wait for a complete cluster to an INFO of its Sentinels.

A trial waited until every Sentinel had learned of the replicas by INFO, then for the time in the
column ``settle``, and then 3 to 4 s for the writer. So the settling time determines the phase of
the 10 s INFO cycle at the fault. The 17.0 s are fitted to C1_crash_da5 and C3_hostA_down. There,
+promoted-slave is early only if an INFO fell between the fault and +odown (C1: settled for 16 to 17
s, or over 21.7 s), or in the last second before it (C3: 21.0 to 22.9 s). The extra second is the
writer's.
"""


def make_restart_hook(measured: Measured) -> Attach:
    """Return a hook that restarts the old master with the delays of the measured trials.

    The delay after the switch was 4 s in trials 0 to 99, and random in trials 100 to 159 (README,
    "Limits"). The same delay is applied after the simulated run's first switch.
    """

    def attach(trial: Trial) -> None:
        kernel = trial.world.kernel
        (store,) = trial.world.stores.values()
        old = store.first_master
        rank = kernel.claim_rank("inject/harness/restart")
        row = _get_measured_row(trial, measured)
        wait_ns = from_seconds(float(row["t_restart"]) - float(row["switch_first"]))

        def has_switched() -> bool:
            return any(sentinel.master != old.address for sentinel in get_sentinels(trial))

        def restart(_: bool) -> None:
            kernel.call_at(kernel.now + wait_ns, rank, old.process.start)

        Watch(kernel, "inject/harness/switched", has_switched, restart, initial=False)

    return attach


def make_info_phase_hook(measured: Measured) -> Attach:
    """Return a hook that sets the phase of INFO from the measured trial's settling time."""

    def attach(trial: Trial) -> None:
        stream = trial.world.kernel.stream("inject", "harness", "info")
        low_s, high_s = _INFO_AFTER_S
        after_s = stream.uniform() * (high_s - low_s) + low_s
        due_s = after_s - float(_get_measured_row(trial, measured)["settle"])
        cycle_ns = INFO_NS + TURNAROUND_NS + MEAN_WAIT_NS
        first_ns = (trial.fault_ns + from_seconds(due_s)) % cycle_ns
        for sentinel in get_sentinels(trial):
            for view in sentinel.views:
                view.reschedule_info(first_ns)

    return attach


def _get_measured_row(trial: Trial, measured: Measured) -> Mapping[str, str]:
    return measured[trial.config.replication * _STRIDE % len(measured)]
