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

        # `Results` hides the property of its base class with this descriptor.
        inherited_property = vars(AnnualResults)["split_brain_risk"]
        risk = inherited_property.fget(instance)

        callable_risk: _Method
        if isinstance(risk, Interval):
            callable_risk = _CallableInterval(**vars(risk))
        else:
            callable_risk = _CallableEstimates(risk)
        callable_risk._method = partial(self.__func__, instance)
        return callable_risk
