"""Old names that keep working, and members that `dir` omits.

Tab completion should offer only what the manual teaches. A released name therefore stays as an
alias, and both aliases and the members that only the command line needs are left out of `dir`.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import wraps
from inspect import getattr_static, isfunction
from operator import attrgetter
from typing import Any, Final, TypeVar

C = TypeVar("C", bound=type)

ARGUMENT_ALIASES: Final[Mapping[str, str]] = {
    "profiles": "profile",
    "under": "profile",
    "of": "design",
    "into": "design",
    "base": "design",
    "promise": "slo",
}
"""The released keyword arguments of public functions, with their current names."""


def aliases(**current_names: str) -> Callable[[C], C]:
    """Give a class old names for its members: ``@aliases(old="current")``."""

    def decorate(cls: C) -> C:
        for old, current in current_names.items():
            setattr(cls, old, _forward_to(current, getattr_static(cls, current, None)))
        return unlisted(*current_names)(cls)

    return decorate


def unlisted(*names: str) -> Callable[[C], C]:
    """Leave members out of `dir`, for the instances of a class and of its subclasses."""

    def decorate(cls: C) -> C:
        inherited: Callable[[Any], Any] = getattr(cls, "__dir__")  # noqa: B009

        def list_members(self: object) -> list[str]:
            return [name for name in inherited(self) if name not in names]

        setattr(cls, "__dir__", list_members)  # noqa: B010
        return cls

    return decorate


def _forward_to(name: str, member: object) -> object:
    """Return a method or a property that looks up ``name``, so that subclasses can override it."""
    if not isfunction(member):
        return property(attrgetter(name), doc=f"An alias of `{name}`.")

    @wraps(member)
    def method(self: object, *args: Any, **kwargs: Any) -> Any:
        return getattr(self, name)(*args, **kwargs)

    return method
