"""Garbage collection policy of a process that simulates many runs."""

from __future__ import annotations

import gc
from typing import Final

_OBJECTS_OF_MANY_RUNS: Final = 1_000_000
"""The allocation threshold for automatic collection; a world has tens of thousands of objects."""


def freeze_modules() -> None:
    """Exclude all existing objects, mainly imported modules, from future garbage collections.

    A run makes and drops a hundred thousand objects, and each full collection would examine the
    modules again: measured 4 to 18 % of a year's CPU.
    """
    gc.collect()
    gc.freeze()


def collect_between_runs() -> None:
    """Collect garbage only between runs from now on.

    A run creates almost no garbage until it ends; collecting during it cost 6 % of the CPU time.
    """
    gc.set_threshold(_OBJECTS_OF_MANY_RUNS, *gc.get_threshold()[1:])


def collect_after_run() -> None:
    """Free the memory of a world, whose parts refer to each other.

    Does nothing before :func:`collect_between_runs`: in a process with many other objects, such as
    a notebook's, Python decides when to collect.
    """
    if gc.get_threshold()[0] == _OBJECTS_OF_MANY_RUNS:
        # A run imports modules too, the first of a process several hundred. To examine them each
        # time took 7 % of a year's CPU under cloud-2015, and 28 % under clean-lab.
        freeze_modules()


def collect_after_trial() -> None:
    """Collect only the youngest generation, which spares the worlds that are reused.

    Does nothing before :func:`collect_between_runs`.
    """
    if gc.get_threshold()[0] == _OBJECTS_OF_MANY_RUNS:
        gc.collect(0)
