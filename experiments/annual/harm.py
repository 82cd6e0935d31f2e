"""The harms that the annual estimate measures, by name and as vectors."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from typing import Final

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.results.metrics import LONG_SPLIT_BRAIN_S
from sengu.experiments.simulation.recording.recorder import Incident, Recorder
from sengu.sim.clock import to_seconds

Floats = NDArray[np.float64]

MEASURED: Final = (
    "down_s",
    "split_brain_s",
    "writes_lost",
    "needless_failovers",
    "split_unserved_s",
    "split_written_s",
    "long_split_brains",
)
"""The first entries of a harm vector; the lost writes of each data store follow.

``down_s`` is the headline downtime, of which ``split_unserved_s`` fall into a split brain.
``split_written_s`` is the part of a split brain in which clients write to both masters.
``long_split_brains`` counts the incidents with a split brain longer than `LONG_SPLIT_BRAIN_S`.
"""

_DERIVED: Final = {
    "class_down_s": {"down_s": 1.0, "split_unserved_s": -1.0},
    "trouble_s": {"down_s": 1.0, "split_unserved_s": -1.0, "split_brain_s": 1.0},
}
"""Downtime outside split brain, and time in which the service is down or split."""

NEGLIGIBLE: Final = {"down_s": 6.0, "split_brain_s": 1.0, "writes_lost": 1.0}
"""Heuristic: nobody changes a design for less of a harm a year than this."""


def read_harm(recorder: Recorder) -> Floats:
    """Return the harm that a closed recorder has measured."""
    lost = [store.lost_writes for store in recorder.world.stores.values()]
    return np.array(
        [
            recorder.unserved_s,
            recorder.class_seconds("split-brain"),
            sum(lost),
            recorder.failovers.needless_count,
            recorder.split_unserved_s,
            recorder.split_written_s,
            sum(_split_brain_s(incident) > LONG_SPLIT_BRAIN_S for incident in recorder.incidents),
            *lost,
        ]
    )


def split_by_incident(recorder: Recorder) -> Iterator[Floats]:
    """Yield the harm vector of each incident of a closed recorder.

    Needless failovers and written split brain are known only in total, and are shared pro rata.
    """
    totals = recorder.totals()
    failovers = totals["failovers_true"] + totals["failovers_false"]
    needless_share = totals["failovers_needless"] / max(failovers, 1)
    written_share = recorder.split_written_s / (recorder.class_seconds("split-brain") or 1.0)
    for incident in recorder.incidents:
        split_s = _split_brain_s(incident)
        lost = [max(0.0, writes) for writes in incident.writes_lost_of.values()]
        yield np.array(
            [
                incident.unserved_s,
                split_s,
                sum(lost),
                needless_share * (incident.failovers_true + incident.failovers_false),
                to_seconds(incident.split_unserved_ns),
                written_share * split_s,
                split_s > LONG_SPLIT_BRAIN_S,
                *lost,
            ]
        )


def _split_brain_s(incident: Incident) -> float:
    return to_seconds(incident.seconds_ns.get("split-brain", 0))


@cache
def coefficients_of(harm: str, stores: tuple[str, ...]) -> Floats:
    """Return the vector whose product with a harm vector is the harm of that name.

    ``writes_lost:NAME`` names the lost writes of one data store.
    """
    names = [*MEASURED, *(f"writes_lost:{store}" for store in stores)]
    coefficients = np.zeros(len(names))
    for name, coefficient in _DERIVED.get(harm, {harm: 1.0}).items():
        coefficients[names.index(name)] = coefficient
    return coefficients
