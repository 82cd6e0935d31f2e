"""Hints for attribute names that users know from other libraries, such as ``savefig``."""

from collections.abc import Callable, Mapping
from typing import Any

from sengu.models.base.tracebacks import shorten


def hint_attributes[C: type](plural: str, hints: Mapping[str, str]) -> Callable[[C], C]:
    """Add a hint to the AttributeError of a class. Each key has names, separated by spaces."""
    by_name = {name: f": {hint}" for names, hint in hints.items() for name in names.split()}

    def refuse(self: object, name: str) -> Any:
        if hasattr(type(self), name):
            # A property has raised AttributeError; do not hide its cause.
            return object.__getattribute__(self, name)
        message = f"{plural} have no '{name}'{by_name.get(name, '')}"
        error = AttributeError(message, name=name, obj=self)
        if name in by_name:
            shorten(error)
        raise error

    def decorate(cls: C) -> C:
        setattr(cls, "__getattr__", refuse)  # noqa: B010
        return cls

    return decorate
