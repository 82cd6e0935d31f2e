"""Mark tests, or some of their parameters, as slow."""

from collections.abc import Callable, Iterable
from itertools import chain, repeat
from typing import Any

import pytest


def slow_unless(quick: Callable[[Any], bool], values: Iterable[Any]) -> list[Any]:
    """Return the values as test parameters; those that fail ``quick`` are marked slow."""
    return [
        pytest.param(value, marks=[] if quick(value) else [pytest.mark.slow]) for value in values
    ]


def seeds_by_tier(seeds: Iterable[int], *, merge: int, nightly: int) -> list[Any]:
    """Return seeds as test parameters: the first for every merge, the next for `make slow`.

    Only the campaign runs the rest.
    """
    tiers = [[]] * merge + [[pytest.mark.slow]] * nightly
    marks = chain(tiers, repeat([pytest.mark.slow, pytest.mark.campaign]))
    return [pytest.param(seed, marks=next(marks)) for seed in seeds]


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
