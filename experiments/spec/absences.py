"""Absences: the values with which a design says that it lacks a typical setting.

An omitted ``restart`` means the usual supervisor, so a draft whose unit has none must state
``restart: null``.
"""

from copy import deepcopy
from functools import cache
from typing import Any, cast

from sengu.experiments.spec.assumptions import typical_defaults
from sengu.experiments.spec.completion import Path, iter_blocks
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.base import StrictModel


def list_absences(design: dict[str, Any]) -> list[tuple[Path, Any]]:
    """Return the paths and values that keep an expanded design from getting a typical setting."""
    absences = []
    for model, context in iter_blocks(deepcopy(design), DesignSpec):
        block = cast(dict[str, Any], context.block)
        for key, rule in typical_defaults(model).items():
            if key not in block and rule.evaluate(context) is not None:
                block[key] = _find_own_default(model, key)  # Later rules may depend on it.
                absences.append(((*context.path, key), deepcopy(block[key])))
    return absences


@cache
def _find_own_default(model: type[StrictModel], key: str) -> Any:
    """Return the spec's default for a key, as a file would have it."""
    name = key.replace("-", "_")
    return model.model_construct().model_dump(mode="json", by_alias=True, include={name})[key]
