"""The ``vary`` argument: the paths of some settings, and the values of each."""

import re
from collections.abc import Mapping, Sequence
from typing import Final

from sengu.experiments.api.argument_types import Varied
from sengu.experiments.api.arguments import ArgumentError, as_list
from sengu.experiments.api.designs import format_yaml_value
from sengu.experiments.estimate.analysis.sweep.grid import Variation, read_variation
from sengu.experiments.spec.catalogue import read_path
from sengu.experiments.text.parameter_names import FAULT_LASTS
from sengu.models.base.override import parse_override

ONE_DURATION_HINT: Final = "give a single duration in the fault, as in 'hang a at 60s for 10s'"

_EMPTY_VALUE: Final = re.compile(r"[=,]\s*,|,\s*$")


def read_variations(vary: Varied, name: str = "vary") -> list[Variation]:
    """Parse the paths to vary and their values; ``name`` is the argument's name, used in errors."""
    if not vary:
        raise ArgumentError(name, "there is nothing to vary")
    if not isinstance(vary, Mapping):
        return [_parse_variation(text, name) for text in as_list(vary)]
    for path in vary:
        if "=" in path:
            raise ArgumentError(
                name, f"'{path[:60]}': a path cannot contain '='; pass values separately"
            )
    return [_read_values(path, values, name) for path, values in vary.items()]


def _parse_variation(text: str, argument: str) -> Variation:
    """Parse ``path=v1,v2``, and say how to correct it."""
    try:
        return read_variation(text)
    except ValueError as error:
        problem = str(error)

    if _EMPTY_VALUE.search(text):
        problem = f"'{text[:60]}': a value is empty; remove the extra comma"
    elif text.startswith(f"{FAULT_LASTS}="):
        problem = f"'{text[:60]}': expected at least two values; {ONE_DURATION_HINT}"
    raise ArgumentError(argument, problem)


def _read_values(path: str, values: object, argument: str) -> Variation:
    """Read the values of one path: a list, or a dict that names them."""
    names: tuple[str, ...] = ()
    if isinstance(values, Mapping) and values.keys().isdisjoint(("distribution", "law")):
        names = tuple(str(name).strip() for name in values)
        if not names or not all(names) or len(set(names)) < len(names):
            raise ArgumentError(argument, f"'{path[:60]}': each value needs a name of its own")
        values = list(values.values())

    texts = tuple(format_yaml_value(value, path) for value in as_list(values))
    return Variation(path, texts, names)


def refuse_conflicts(settings: Sequence[str], paths: Sequence[str]) -> None:
    """Raise ArgumentError if a path is both set and varied."""
    for setting in settings:
        if read_path(setting) in map(read_path, paths):
            path = parse_override(setting).path
            raise ArgumentError(
                "settings", f"{path[:200]} is also given with --vary; remove one of the two"
            )
