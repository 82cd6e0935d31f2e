"""Episodes of split brain: the splits of one data store that follow each other closely."""

from dataclasses import dataclass
from typing import Final

from sengu.sim.clock import NS_PER_S

MAX_GAP_NS: Final = 15 * 60 * NS_PER_S
"""Heuristic: splits that are less far apart form one episode, so that flapping counts."""


@dataclass
class SplitEpisode:
    """The latest episode of one data store: its time with two masters, and the end of that time."""

    split_ns: int = 0
    end_ns: int = 0

    def add(self, start_ns: int, end_ns: int) -> None:
        """Add a split, which continues the episode or begins a new one."""
        if start_ns - self.end_ns >= MAX_GAP_NS:
            self.split_ns = 0
        self.split_ns += end_ns - start_ns
        self.end_ns = end_ns
