"""Measured failovers of Redis Sentinel, and what their harness did besides the fault.

Source: ``tests/fidelity/data/redis-real``, README "Set-up" and "Caveats". Simulated trials repeat
what the harness did.
"""

from __future__ import annotations

import csv
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from sengu.experiments.commands.inject.redis_milestones import sentinels_of
from sengu.experiments.simulation.trials.event_log import Value
from sengu.experiments.simulation.trials.trial import Attach, Trial
from sengu.models.sentinel.timers import INFO_CYCLE_NS
from sengu.sim.clock import from_seconds
from sengu.sim.watch import Watch

DATA: Final = Path(__file__).parents[2] / "fidelity" / "data" / "redis-real"
"""The copy in the repository (it is not part of an installed package)."""

OWN: Final = DATA.parent / "own"
"""What we measured ourselves, in the same form."""


OF_2015: Final = DATA.parent / "redis-2.8-real"
"""The same of Redis 2.8.19, the version of the talk."""


class MeasurementsMissing(Exception):
    """There are no measurements where they were looked for; the message says where."""


def read_measured(folder: Path, table: str) -> list[dict[str, str]]:
    """Return the rows of a configuration's CSV; raises MeasurementsMissing without the file."""
    path = folder / f"{table}.csv"
    try:
        with path.open(newline="", encoding="utf-8") as file:
            return list(csv.DictReader(file))
    except OSError:
        raise MeasurementsMissing(
            f"no measurements at {path}; give the folder with --data"
        ) from None


Rows = Sequence[Mapping[str, str]] | Sequence[Mapping[str, Value]]
"""Measured or simulated rows; empty or absent: it did not happen."""


def numbers(rows: Rows, column: str) -> list[float]:
    """Return the values of a column where there is one."""
    found = (row.get(column, "") for row in rows)
    return [float(value) for value in found if value != ""]


def lapses(rows: Rows, later: str, earlier: str) -> list[float]:
    """Return the differences of two columns where both have a value."""
    found = ((row.get(later, ""), row.get(earlier, "")) for row in rows)
    return [float(end) - float(start) for end, start in found if end != "" and start != ""]


Measured = Sequence[Mapping[str, str]]
"""The rows of a configuration's CSV."""

_STRIDE: Final = 61
"""The measured trials are taken in steps of this, coprime to their number: any number of simulated
trials then has the mixture of the measured ones."""

_INFO_AFTER_S: Final = (16.5, 17.5)
"""From the end of the wait for a cluster that is complete to an INFO of its Sentinels, s.

A trial waited until every Sentinel knew the replicas, which it learns by INFO; then for the time
in column ``settle``; then 3 to 4 s for the writer. So how long it settled says where in its cycle
of 10 s an INFO was when the fault struck. The 17.0 s are read off C1_crash_da5 and C3_hostA_down:
+promoted-slave comes early where an INFO fell between the fault and +odown (C1, settled for 16 to
17 s and for more than 21.7 s) or in the last second before it (C3, for 21.0 to 22.9 s) and nowhere
else. The second is that of the writer.
"""


def restarter(measured: Measured) -> Attach:
    """Restart the old master as the harness did, one measured trial after another.

    A fixed 4 s after it had seen the switch in trials 0 to 99, a random time after it in 100 to
    159 (README "Caveats"): the same time after the simulated run's own first switch.
    """

    def attach(trial: Trial) -> None:
        kernel = trial.world.kernel
        (store,) = trial.world.stores.values()
        old = store.first_master
        rank = kernel.claim_rank("inject/harness/restart")
        row = _row_of(trial, measured)
        wait_ns = from_seconds(float(row["t_restart"]) - float(row["switch_first"]))

        def switched() -> bool:
            return any(one.master != old.address for one in sentinels_of(trial))

        def restart(_: bool) -> None:
            kernel.call_at(kernel.now + wait_ns, rank, old.process.start)

        Watch(kernel, "inject/harness/switched", switched, restart, initial=False)

    return attach


def info_after_settling(measured: Measured) -> Attach:
    """Let INFO be where the measured trial's settling time puts it when the fault strikes."""

    def attach(trial: Trial) -> None:
        stream = trial.world.kernel.stream("inject", "harness", "info")
        low_s, high_s = _INFO_AFTER_S
        after_s = stream.uniform() * (high_s - low_s) + low_s
        due_s = after_s - float(_row_of(trial, measured)["settle"])
        first_ns = (trial.fault_ns + from_seconds(due_s)) % INFO_CYCLE_NS
        for sentinel in sentinels_of(trial):
            for view in sentinel.views:
                view.count_info_from(first_ns)

    return attach


def _row_of(trial: Trial, measured: Measured) -> Mapping[str, str]:
    return measured[trial.config.replication * _STRIDE % len(measured)]
