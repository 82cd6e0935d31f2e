"""Old names that keep working, and members that `dir` omits.

Tab completion should offer only what the manual teaches. A released name therefore stays as an
alias, and both aliases and the members that only the command line needs are left out of `dir`.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import wraps
from inspect import Parameter, getattr_static, getdoc, isfunction, signature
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

_RELEASED_PARAMETERS: Final[Mapping[str, str]] = {
    **dict.fromkeys(("faults", "improve"), "of"),
    **dict.fromkeys(("sensitivity", "sweep"), "base"),
    **dict.fromkeys(("resume", "review", "run"), "promise"),
    "inject": "into",
}
"""The old keyword in the released signature of each public function."""


def keep_released_signature(function: Callable[..., Any]) -> None:
    """Show a function's old keyword to `inspect`, which `mock.create_autospec` relies on.

    A positional parameter has room for only one name, and keeps the released one.
    """
    if (old := _RELEASED_PARAMETERS.get(function.__name__)) is None:
        return
    declared, name = signature(function), ARGUMENT_ALIASES[old]
    parameters = dict(declared.parameters)
    is_positional = parameters[name].kind is not Parameter.KEYWORD_ONLY
    parameters[name if is_positional else old] = parameters[name].replace(name=old)
    vars(function)["__signature__"] = declared.replace(parameters=[*parameters.values()])
    function.__doc__ = f"{getdoc(function)}\n\n``{old}`` is the old name of ``{name}``; both work."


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
