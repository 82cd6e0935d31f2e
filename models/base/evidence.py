"""Levels of evidence: how well a model is known to agree with its real program."""

from enum import StrEnum
from typing import NamedTuple


class Level(StrEnum):
    """The strongest evidence for the behaviour that determines a model's results."""

    PREDICTED = "predicted"
    """The model predicted measurements that it was not fitted to."""
    FITTED = "fitted"
    """The model agrees with measurements that were available while it was built."""
    SOURCE_ONLY = "source only"
    """The model follows source code or manuals, and was never compared with the real program."""


class Evidence(NamedTuple):
    """The evidence for a program's model; ``basis`` describes what was and was not validated."""

    program: str
    level: Level
    basis: str
