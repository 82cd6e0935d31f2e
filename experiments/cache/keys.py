"""Hashes of the arguments of cached functions. Each function here may raise Uncacheable."""

import json
from collections.abc import Callable, Collection
from hashlib import sha256
from typing import Final

from pydantic import BaseModel

from sengu.experiments.cache.codec import Uncacheable, encode
from sengu.models.base.spec.cache import cache_per_design
lazy from sengu.models.assembly.design.design import DesignSpec

PROSE_FIELDS: Final = ("title", "description")
"""The fields of a design or a profile that no simulation reads."""


def hash_value(value: object) -> str:
    """Hash plain data and records. The order of a mapping counts, and that of a set does not."""
    return sha256(json.dumps(encode(value)).encode()).hexdigest()


def hash_spec(spec: BaseModel, *, omit: Collection[str]) -> str:
    """Hash all but some fields of a spec. Defaults and the values of trace files are included."""
    names = (name for name in type(spec).model_fields if name not in omit)
    return hash_value({name: getattr(spec, name) for name in names})


def name_function(function: Callable[..., object]) -> str:
    """Return the full name of a function, if it is one of sengu's own and not a closure."""
    name = f"{function.__module__}.{getattr(function, '__qualname__', '<unnamed>')}"
    if not name.startswith("sengu.") or "<" in name:
        raise Uncacheable(name)
    return name


@cache_per_design
def hash_design(design: DesignSpec) -> str:
    """Hash a design, unless it has scripts: they may read anything."""
    if design.scripts:
        raise Uncacheable("scripts")
    return hash_spec(design, omit=(*PROSE_FIELDS, "constraints", "priorities"))
