"""`Results.split_brain_risk` was released as a method, so its estimate can also be called."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any

from sengu.experiments.api.annual_results import AnnualResults, Estimates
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


class RiskAttribute(staticmethod):  # type: ignore[type-arg]
    """The released function on the class, and a callable estimate on an instance."""

    def __get__(self, instance: Any, owner: type | None = None) -> Any:
        if instance is None:
            return self.__func__
        risk = vars(AnnualResults)["split_brain_risk"].fget(instance)
        is_single = isinstance(risk, Interval)
        copy = _CallableInterval(**vars(risk)) if is_single else _CallableEstimates(risk)
        copy._method = partial(self.__func__, instance)
        return copy
