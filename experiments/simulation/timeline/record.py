"""`Timeline`: the record that a figure draws. ``timeline.py`` runs the trial behind it."""

from collections.abc import Mapping
from dataclasses import dataclass

lazy import pandas as pd


@dataclass(frozen=True)
class Timeline:
    """The lanes and marks of an incident. ``origin_s`` is the time shown as 0.

    ``named`` are the lanes of the programs that blocked users, and of scripts, by priority.
    ``downtime_by_share_s`` has the downtime of each share of the users, the longest first.
    ``is_cut_short`` says that a harm was still going on when the trial ended.
    """

    intervals: pd.DataFrame
    marks: pd.DataFrame
    origin_s: float
    named: tuple[str, ...] = ()
    downtime_by_share_s: Mapping[float, float] = frozendict()
    is_cut_short: bool = False
