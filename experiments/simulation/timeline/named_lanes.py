"""The lanes of the programs that the causes of a trial name, so that its timeline shows them."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.simulation.timeline.selection import LaneInterval, is_eventful
from sengu.models.assembly.systems import SYSTEMS

if TYPE_CHECKING:
    from sengu.experiments.simulation.timeline.marks import MarkedEvent
    from sengu.experiments.simulation.world.world import World
    from sengu.models.base.stores.cause import Factor

_PROGRAMS: Final = {kind: system.name for system in SYSTEMS for kind in system.lanes}

_TITLES: Final = {
    "cloudnative_pg": "CloudNativePG|the operator",
    "cluster-bus": "the cluster",
    "names": "consul-template|dnsmasq",
    "name": "the name of|clients' name",
}
"""The words for a kind of lane in a cause, where they are not the name of its system."""


class _Candidate(NamedTuple):
    """A lane of a named program. The fields are in order of priority; the greatest is shown."""

    is_on_named_host: bool
    marks: int
    is_eventful: bool
    lane: str


def find_named_lanes(
    world: World,
    causes: Iterable[Factor],
    rows: Mapping[str, Sequence[LaneInterval]],
    marks: Iterable[MarkedEvent],
) -> list[str]:
    """Return a lane for each program that a cause names.

    Of several instances, that is the one on the named host, or else the one with most to show.
    """
    mark_counts = Counter(mark.lane for mark in marks)
    named: list[str] = []

    for store, cause in causes:
        foreign = set(_list_foreign_lanes(world, store))
        candidates = defaultdict(list)
        for lane, bars in rows.items():
            if not bars or lane in foreign:
                continue

            kind = bars[0].kind
            process_pattern = re.escape(lane.replace("@", " on "))
            is_exact = "@" in lane and _mentions(cause.text, process_pattern)
            if is_exact or _mentions(cause.text, _name_program(lane, kind)):
                candidate = _Candidate(is_exact, mark_counts[lane], is_eventful(bars), lane)
                candidates[kind].append(candidate)

        for rivals in candidates.values():
            named.append(max(rivals).lane)
    return list(dict.fromkeys(named))


def _list_foreign_lanes(world: World, store: str) -> Iterator[str]:
    """Yield the lanes of the failover managers that serve only other data stores."""
    if store in world.managers:
        own = {lane.name for lane in world.managers[store].lanes}
        for manager in world.managers.values():
            yield from (lane.name for lane in manager.lanes if lane.name not in own)


def _name_program(lane: str, kind: str) -> str:
    """Return a pattern for the program of a lane; empty if its kind does not identify one."""
    if kind == "application":
        return re.escape(re.split("@| on ", lane)[0])
    if kind in ("process", "load"):
        return ""
    return _TITLES.get(kind, _PROGRAMS.get(kind, ""))


def _mentions(text: str, pattern: str) -> bool:
    if not pattern:
        return False
    whole_word = rf"(?<![\w-])({pattern})s?(?![\w-])"
    return re.search(whole_word, text, re.IGNORECASE) is not None
