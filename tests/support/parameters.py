"""Mark tests, or some of their parameters, as slow."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

import pytest


def slow_unless(quick: Callable[[Any], bool], values: Iterable[Any]) -> list[Any]:
    """Return the values as test parameters; those that fail ``quick`` are marked slow."""
    return [
        pytest.param(value, marks=[] if quick(value) else [pytest.mark.slow]) for value in values
    ]


def slow_if(condition: bool) -> Callable[[Any], Any]:
    """Mark a test as slow, or leave it as it is."""
    return pytest.mark.slow if condition else lambda test: test


def one_in(count: int, values: Iterable[Any]) -> list[Any]:
    """Return the values as test parameters, of which only one in ``count`` runs by default.

    The others are marked slow.
    """
    return [
        pytest.param(
            *(value if isinstance(value, tuple) else (value,)),
            marks=[pytest.mark.slow] if number % count else [],
        )
        for number, value in enumerate(values)
    ]
