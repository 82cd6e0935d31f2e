"""Speculative execution: simulate trials in parallel that a search asks for one by one.

The searches for causes and fixes decide after each trial what to try next. A prefetched outcome
only replaces the very same survey, so a wrong guess costs time but changes no result.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from sengu.experiments.fmea.survey import FaultOutcome, TrialBatch, survey_with

if TYPE_CHECKING:
    from sengu.experiments.fmea.failure_modes import FailureMode
    from sengu.experiments.simulation.maps import MapInOrder
    from sengu.models.assembly.design.design import DesignSpec


class Prefetcher:
    """A store of the outcomes that were simulated ahead of need."""

    def __init__(self) -> None:
        self._surveys: dict[object, list[FaultOutcome]] = {}

    def prefetch(self, map_over: MapInOrder, batches: Iterable[TrialBatch]) -> None:
        """Survey the fault of each batch on its own."""
        by_key = {_identify(batch): batch for batch in batches}
        new = {key: batch for key, batch in by_key.items() if key not in self._surveys}
        self._surveys.update(zip(new, map_over(_try_survey, new.values()), strict=True))

    def survey(
        self, map_over: MapInOrder, design: DesignSpec, faults: Sequence[FailureMode], seeds: range
    ) -> list[FaultOutcome]:
        """Return `survey_with`, without simulating it again if it was prefetched."""
        if self._surveys and len(faults) == 1:
            key = _identify(TrialBatch(design, seeds, faults[0]))
            if outcomes := self._surveys.pop(key, None):
                return outcomes
        return survey_with(map_over, design, faults, seeds)


def _identify(batch: TrialBatch) -> object:
    return batch.design.model_dump_json(), batch.seeds, batch.fault


def _try_survey(batch: TrialBatch) -> list[FaultOutcome]:
    try:
        return survey_with(map, batch.design, [batch.fault], batch.seeds)
    except Exception:
        return []  # If the search needs this trial, it runs again and raises there.
