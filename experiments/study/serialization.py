"""Designs and profiles as JSON that reads back bit for bit, and where two such documents differ.

YAML rounds the parameters of distributions to the nanosecond, and the scale of a Weibull
distribution that is given by its mean may lie between two of them. Here every float keeps all its
digits, and the values of a trace are written out, so a study needs none of the files that it was
begun with.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator, Mapping
from typing import Any, Final, TypeVar

from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.quantities import file_key
from sengu.sim import laws
from sengu.sim.distributions import Distribution

LAW: Final = "=law"
"""The key that marks a distribution; no name in a spec may contain its sign."""

_LAWS: Final[dict[str, Any]] = {
    name: law for name, law in vars(laws).items() if dataclasses.is_dataclass(law)
}
_SHOWN: Final = 60

M = TypeVar("M", bound=StrictModel)


def to_json(spec: StrictModel) -> Any:
    """Return the spec as what JSON can hold, every default filled in."""
    return _written(spec, spec.model_dump(mode="json", by_alias=True))


def from_json(document: Any, model: type[M]) -> M:
    """Return the spec that a document of :func:`to_json` holds.

    Raises ValueError for a distribution that cannot be read back, or for what the model refuses.
    """
    return model.model_validate(_read(document))


def _written(value: Any, dumped: Any) -> Any:
    """``value`` for JSON; ``dumped`` is what pydantic writes for it."""
    if isinstance(value, StrictModel):
        keys = {name: file_key(name) for name in type(value).model_fields}
        return {key: _written(getattr(value, name), dumped[key]) for name, key in keys.items()}
    if isinstance(value, Mapping):
        return {key: _written(item, dumped[key]) for key, item in value.items()}
    if isinstance(value, tuple):
        return [_written(*pair) for pair in zip(value, dumped, strict=True)]
    if hasattr(value, "sample_ns"):
        return _law_document(value)
    return dumped


def _law_document(law: Distribution) -> dict[str, Any]:
    name = type(law).__name__
    if _LAWS.get(name) is not type(law):
        return {LAW: name, "text": repr(law)}
    fields = dataclasses.fields(_LAWS[name])
    return {LAW: name, **{one.name: _parameter(getattr(law, one.name)) for one in fields}}


def _parameter(value: Any) -> Any:
    if isinstance(value, tuple):
        return [_parameter(item) for item in value]
    return _law_document(value) if hasattr(value, "sample_ns") else value


def _read(document: Any) -> Any:
    if isinstance(document, list):
        return tuple(_read(item) for item in document)
    if not isinstance(document, dict):
        return document
    values = {key: _read(item) for key, item in document.items()}
    return _law(values) if LAW in values else values


def _law(values: dict[str, Any]) -> Distribution:
    name = values.pop(LAW)
    if name not in _LAWS:
        raise ValueError(f"the law {str(name)[:_SHOWN]} cannot be read back")
    try:
        law: Distribution = _LAWS[name](**values)
    except TypeError:
        raise ValueError(f"{name} has other parameters than {', '.join(values)}") from None
    for parameter, value in values.items():
        # A mixture divides its weights by their sum, which would move them by a bit once more.
        object.__setattr__(law, parameter, value)
    return law


def differences(there: Any, here: Any, path: str = "") -> Iterator[str]:
    """Yield ``path: x there, y here`` for each value in which two documents differ."""
    if isinstance(there, dict) and isinstance(here, dict) and LAW not in {*there, *here}:
        for key in dict.fromkeys([*there, *here]):
            inner = f"{path}.{key}" if path else str(key)
            yield from differences(there.get(key), here.get(key), inner)
    elif there != here:
        yield f"{path}: {_shown(there)} there, {_shown(here)} here"


def _shown(value: Any) -> str:
    if value is None:
        return "nothing"
    if isinstance(value, dict) and LAW in value:
        parameters = ", ".join(f"{key}={item}" for key, item in value.items() if key != LAW)
        value = f"{value[LAW]}({parameters})"
    text = " ".join(str(value).split())
    return text if len(text) <= _SHOWN else f"{text[:_SHOWN]}..."
