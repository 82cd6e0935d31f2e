"""`Results.split_brain_risk` was released as a method, so its estimate can also be called."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from sengu.experiments.api.annual_results import Estimates
from sengu.experiments.results.statistics.interval import Interval
from sengu.sim.process_lock import exclusive

if TYPE_CHECKING:
    import pandas as pd


class _Method:
    _method: Callable[[str | None], pd.DataFrame]

    @exclusive
    def __call__(self, longer_than: str | None = None) -> pd.DataFrame:
        """Return the share of whole years with a split brain longer than this, as a data frame."""
        return self._method(longer_than)


class _CallableInterval(_Method, Interval):
    pass


class _CallableEstimates(_Method, Estimates):
    pass


def make_callable(
    risk: Interval | Estimates, method: Callable[[str | None], pd.DataFrame]
) -> Interval | Estimates:
    """Return a copy of the estimate that calls ``method`` when it is called."""
    copy = (
        _CallableInterval(**vars(risk)) if isinstance(risk, Interval) else _CallableEstimates(risk)
    )
    copy._method = method
    return copy
