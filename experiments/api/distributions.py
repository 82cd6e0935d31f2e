"""Convert SciPy distributions and series of durations to the mappings of design files."""

import math
from typing import Any, Final

lazy import numpy as np

from sengu.experiments.api.arguments import ArgumentError, Durations
from sengu.sim.clock import format_duration, from_seconds

_CALLS: Final = {
    "expon": "expon(scale=3600)",
    "weibull_min": "weibull_min(1.5, scale=3600)",
    "lognorm": "lognorm(0.8, scale=3600)",
    "gamma": "gamma(2, scale=3600)",
    "erlang": "erlang(2, scale=3600)",
    "uniform": "uniform(loc=60, scale=120)",
}
"""The families of ``scipy.stats`` that sengu has, each with a call that works."""

_SAMPLE: Final = "pd.to_timedelta(seconds, unit='s')"


def convert_distributions(value: Any, path: str = "") -> Any:
    """Replace each distribution in a result of `to_builtin`; ``path`` ends in the value's key.

    Raises ValueError for a SciPy distribution that sengu cannot represent.
    """
    is_parameter = path.rpartition(".")[2] == "values"
    if isinstance(value, Durations) and not is_parameter:
        return {"distribution": "empirical", "values": [*value]}
    if isinstance(value, dict):
        return {name: convert_distributions(inner, name) for name, inner in value.items()}
    if isinstance(value, list | tuple):
        return [convert_distributions(item) for item in value]

    is_scipy = any(kind.__module__.startswith("scipy.stats") for kind in type(value).__mro__)
    return _convert_scipy(value) if is_scipy else value


def _convert_scipy(frozen: Any) -> dict[str, object]:
    """Convert a frozen distribution of seconds."""
    family = _read_family(frozen)
    parameters = _read_parameters(frozen)
    loc_s = parameters.pop("loc")
    scale_s = parameters.pop("scale")

    if loc_s < 0 or (loc_s and family != "uniform"):
        raise ArgumentError(
            "",
            f"scipy.stats.{family} has loc={loc_s:g}, which sengu cannot represent; fit with "
            f"floc=0, or write {_CALLS[family]}, in seconds",
        )

    scale = _format_seconds(scale_s)
    match family:
        case "expon":
            return {"distribution": "exponential", "mean": scale}
        case "weibull_min":
            return {"distribution": "weibull", "shape": parameters["c"], "scale": scale}
        case "lognorm":
            return {"distribution": "lognormal", "median": scale, "log-sd": parameters["s"]}
        case "uniform":
            high = _format_seconds(loc_s + scale_s)
            return {"distribution": "uniform", "low": _format_seconds(loc_s), "high": high}
        case _:
            mean = _format_seconds(parameters["a"] * scale_s)
            return {"distribution": "gamma", "shape": parameters["a"], "mean": mean}


def _read_family(value: Any) -> str:
    """Return the name of a frozen distribution; raise ValueError for any that sengu lacks."""
    generator = getattr(value, "dist", value)
    family = str(getattr(generator, "name", type(value).__name__))
    if family not in _CALLS:
        raise ArgumentError(
            "",
            f"sengu cannot use scipy.stats.{family}; use one of {', '.join(_CALLS)}, as in "
            f"{_CALLS['lognorm']}, in seconds, or pass a sample: {_SAMPLE}",
        )
    if generator is value:
        raise ArgumentError(
            "", f"scipy.stats.{family} has no parameters; write {_CALLS[family]}, in seconds"
        )
    return family


def _read_parameters(frozen: Any) -> dict[str, float]:
    """Return the shape, ``loc`` and ``scale``, whether they were given by position or by name."""
    family = frozen.dist.name
    names = filter(None, (frozen.dist.shapes, "loc", "scale"))
    given = {"loc": 0, "scale": 1} | dict(zip(names, frozen.args, strict=False)) | frozen.kwds

    parameters = {}
    for name, value in given.items():
        try:
            # `float` would take a duration's nanoseconds for seconds.
            is_time = np.asarray(value).dtype.kind in "mM"
            number = math.nan if is_time else float(value)
        except TypeError, ValueError:
            number = math.nan

        is_valid = math.isfinite(number) and (number > 0 or name == "loc")
        if not is_valid:
            raise ArgumentError(
                "",
                f"{name} of scipy.stats.{family} must be one positive number; "
                f"write {_CALLS[family]}, in seconds",
            )
        parameters[name] = number
    return parameters


def _format_seconds(seconds: float) -> str:
    return format_duration(from_seconds(seconds))
