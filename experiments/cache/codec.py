"""Convert records to JSON data and back, exactly. Unlike pickle, decoding can run no other code.

A scalar stands for itself. Anything else is a list: the name of its type, then its items.
"""

import dataclasses
from collections.abc import Callable, Iterable
from contextlib import suppress
from enum import Enum
from functools import cache
from ipaddress import IPv4Interface
from typing import Any, Final, TypeAliasType, get_args, get_type_hints

from pydantic import BaseModel
lazy import numpy as np

_SCALARS: Final = frozenset((type(None), bool, int, float, str))

_ARRAY_TYPES: Final = ("float64", "int64")

_CONTAINERS: Final[dict[str, Callable[[list[Any]], object]]] = {
    "tuple": tuple,
    "list": list,
    "dict": dict,
    "frozendict": frozendict,
    "frozenset": frozenset,
    "range": lambda items: range(*items),
    # `sengu check` imports this module, and must not wait for NumPy.
    "ndarray": lambda items: _build_array(*items),
    "float64": lambda items: np.float64(*items),
}


class Uncacheable(Exception):
    """Raised for a value that data cannot describe completely, such as a user's own class."""


def encode(value: Any) -> Any:
    """Return a value as JSON data; raises Uncacheable."""
    kind = type(value)
    if kind in _SCALARS:
        return value
    if kind is frozenset:
        return [kind.__name__, *sorted(map(encode, value), key=repr)]
    return [kind.__name__, *map(encode, _list_items(value))]


def _list_items(value: Any) -> Iterable[object]:
    kind: type = type(value)
    if kind is tuple or kind is list:
        return tuple(value)
    if kind is dict or kind is frozendict:
        return tuple(value.items())
    if (names := list_fields(kind)) is not None:
        return [getattr(value, name) for name in names]
    is_numpy = kind.__module__ == "numpy" and kind.__name__ in _CONTAINERS
    if is_numpy and isinstance(value, float):
        return [float(value)]
    # An array of another layout would be summed in another order after decoding.
    if is_numpy and value.dtype.name in _ARRAY_TYPES and value.flags.c_contiguous:
        return value.dtype.name, value.shape, value.tobytes().hex()
    if isinstance(value, Enum):
        return [value.value]
    if kind is range:
        return value.start, value.stop, value.step
    if kind is IPv4Interface:
        return [str(value)]
    raise Uncacheable(kind.__name__)


def _build_array(dtype: str, shape: tuple[int, ...], digits: str) -> object:
    if dtype not in _ARRAY_TYPES:
        raise ValueError(f"an array of {dtype}")
    flat = np.frombuffer(bytes.fromhex(digits), dtype)
    return flat.reshape(shape).copy()


@cache
def list_fields(kind: type) -> tuple[str, ...] | None:
    """Return the fields of one of sengu's own record types; None for any other type."""
    if not kind.__module__.startswith("sengu."):
        return None
    if issubclass(kind, BaseModel):
        return tuple(kind.model_fields)
    if dataclasses.is_dataclass(kind) and not hasattr(kind, "_fields"):
        return tuple(field.name for field in dataclasses.fields(kind))
    return getattr(kind, "_fields", None)


class Decoder:
    """The inverse of `encode`. It builds only the records that occur in some type annotations.

    It follows the fields of a record, unless they name a type that only a type checker imports.
    """

    def __init__(self, *annotations: object) -> None:
        self._builders = dict(_CONTAINERS)
        self._records: set[type] = set()
        for annotation in annotations:
            self._add_records(annotation)

    def decode(self, data: Any) -> Any:
        """Return a value; raises LookupError, TypeError or ValueError for other data."""
        if type(data) is not list:
            return data
        name, *items = data
        return self._builders[name]([*map(self.decode, items)])

    def _add_records(self, annotation: object) -> None:
        if isinstance(annotation, TypeAliasType):
            annotation = annotation.__value__
        for argument in get_args(annotation):
            self._add_records(argument)
        if not isinstance(annotation, type) or annotation in self._records:
            return
        if issubclass(annotation, Enum):
            self._builders[annotation.__name__] = lambda items: annotation(*items)
        if (names := list_fields(annotation)) is None:
            return

        def build(items: list[Any]) -> object:
            return annotation(**dict(zip(names, items, strict=True)))

        assert annotation.__name__ not in self._builders, "two records have the same name"
        self._builders[annotation.__name__] = build
        self._records.add(annotation)
        with suppress(NameError):
            for field_annotation in get_type_hints(annotation).values():
                self._add_records(field_annotation)
