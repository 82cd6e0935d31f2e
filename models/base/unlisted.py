"""Leave members out of `dir`, so that tab completion offers only what the manual teaches."""

from collections.abc import Callable
from typing import Any


def unlisted[C: type](*names: str) -> Callable[[C], C]:
    """Leave members out of `dir`, for the instances of a class and of its subclasses."""

    def decorate(cls: C) -> C:
        inherited: Callable[[Any], Any] = getattr(cls, "__dir__")  # noqa: B009

        def list_members(self: object) -> list[str]:
            return [name for name in inherited(self) if name not in names]

        setattr(cls, "__dir__", list_members)  # noqa: B010
        return cls

    return decorate
