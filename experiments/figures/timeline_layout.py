"""The lanes of a timeline, and which of them are shown if there is not room for all."""

from collections import Counter
from collections.abc import Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

lazy import pandas as pd

from sengu.experiments.simulation.timeline.states import STATES
from sengu.models.base.system import HEALTHY_STYLES

if TYPE_CHECKING:
    from sengu.experiments.figures.timeline_marks import EventMark

USERS_KIND: Final = "class"
HARM_KINDS: Final = (USERS_KIND, "split-brain")
"""The kinds of the lanes that show the impact. They are always shown, on top and in this order."""

Span = tuple[float, float]
"""The start and end of an interval, in the unit of the axis."""

_HARMFUL_STATES: Final = ("down", "split-brain", "degraded")

_SERVER_KINDS: Final = ("process", "postgresql", "galera", "group-replication")
_COORDINATOR_KINDS: Final = ("monitor", "consul", "etcd", "kubernetes")
"""The kinds whose one lane is a whole service, without which there is no failover."""
_ELECTION_S: Final = 60.0
"""Heuristic: such a service may be unavailable for this long in an election or a restart."""
_MAX_SERVERS: Final = 6
"""The number of data servers that get priority, because their lanes show which one was master."""

# The lanes with the lowest ranks are shown.
_MASTER_RANK: Final = -1
_EXPLANATORY_RANK: Final = 0
_SERVER_RANK: Final = 1


class StateBar(NamedTuple):
    """An interval that a lane spends in one state, in the unit of the axis.

    In an outage, ``share`` is that of the users who are down.
    """

    state: str
    start: float
    end: float
    share: float = 1.0


class Lane(NamedTuple):
    """A row of the timeline: the states of the users, a host or a program, and its log events."""

    name: str
    kind: str
    bars: list[StateBar]
    marks: list[EventMark]
    is_cut_short: bool = False

    @property
    def shows_impact(self) -> bool:
        """Whether this is the lane of the users or of the split brain."""
        return self.kind in HARM_KINDS

    def is_ongoing(self, bar: StateBar) -> bool:
        """Return whether a harm continues beyond the timeline, so that its length is unknown."""
        return self.is_cut_short and self.is_harmful(bar) and bar is self.bars[-1]

    def is_harmful(self, bar: StateBar) -> bool:
        """Return whether one of its bars is an outage, degraded service or a split brain."""
        return self.shows_impact and bar.state in _HARMFUL_STATES


class _Candidate(NamedTuple):
    """The facts that decide whether a lane is shown.

    Attributes:
        is_quiet: whether it adds no information.
        was_master: whether it is a data server that was master at some time, and is not quiet.
        blocked_failover: whether it is a coordinator that failed for longer than an election.
    """

    name: str
    kind: str
    unhealthy_s: float
    mark_count: int
    is_quiet: bool
    was_master: bool
    blocked_failover: bool


def select_lanes(
    intervals: pd.DataFrame, marks: pd.DataFrame, limit: int, named: Sequence[str] = ()
) -> list[str]:
    """Return the names of the ``limit`` most informative lanes, from top to bottom.

    The lanes of the impact are chosen first, then the ``named`` ones, then the others by rank
    (see `_rank_lanes`). Below the impact, the chosen lanes keep their order in ``intervals``.
    """
    candidates = _list_candidates(intervals, marks)
    ranks = _rank_lanes(candidates)

    # From the top: the users, the split brain, and all other lanes.
    tiers = {}
    for lane in candidates:
        shows_impact = lane.kind in HARM_KINDS
        tiers[lane.name] = HARM_KINDS.index(lane.kind) if shows_impact else len(HARM_KINDS)

    places = dict.fromkeys(ranks, len(named)) | {name: place for place, name in enumerate(named)}
    by_priority = sorted(ranks, key=lambda name: (tiers[name], places[name], ranks[name]))
    selected = by_priority[:limit]

    in_given_order = [lane.name for lane in candidates if lane.name in selected]
    return sorted(in_given_order, key=lambda name: tiers[name])


def _list_candidates(intervals: pd.DataFrame, marks: pd.DataFrame) -> list[_Candidate]:
    """Summarise each lane, in the order of ``intervals``."""
    mark_counts = Counter(marks["lane"])
    is_host_down = (intervals["kind"] == "host") & (intervals["state"] == "down")
    dead_hosts = [lane.removeprefix("host ") for lane in intervals["lane"][is_host_down]]

    candidates = []
    for key, rows in intervals.groupby("lane", sort=False):
        name = str(key)
        kind = str(rows["kind"].iloc[0])
        is_server = kind in _SERVER_KINDS

        styles = rows["state"].map(dict(STATES.get(kind, {})))
        lengths_s = rows["end_s"] - rows["start_s"]
        unhealthy_s = float(lengths_s[~styles.isin(HEALTHY_STYLES)].sum())
        failed_s = float(lengths_s[styles.isin(("failed", "frozen"))].sum())
        has_led = bool(styles.isin(("leading", "doubled")).any())

        is_uneventful = rows["state"].nunique() == 1 and not unhealthy_s and not mark_counts[name]
        # A monitor or client that dies with its host adds no information.
        is_on_dead_host = any(name.endswith(f"@{host}") for host in dead_hosts)
        is_quiet = is_uneventful or (is_on_dead_host and not is_server)

        candidate = _Candidate(
            name=name,
            kind=kind,
            unhealthy_s=unhealthy_s,
            mark_count=mark_counts[name],
            is_quiet=is_quiet,
            was_master=is_server and has_led and not is_quiet,
            blocked_failover=kind in _COORDINATOR_KINDS and failed_s > _ELECTION_S,
        )
        candidates.append(candidate)
    return candidates


def _rank_lanes(candidates: Sequence[_Candidate]) -> dict[str, int]:
    """Return the rank of each lane by name, with the most eventful lane first.

    From the lowest rank to the highest:

    1. Old and new masters.
    2. Lanes that explain the incident: the first faulty host, the lane with the most marks, and a
       coordinator that blocked the failover.
    3. The other data servers.
    4. The remaining lanes, taking one of each kind in turn.
    5. The quiet ones of those.
    """
    busiest = _find_busiest(candidates)
    most_eventful_first = sorted(
        candidates, key=lambda lane: (lane.is_quiet, -lane.unhealthy_s, -lane.mark_count)
    )

    ranks = {}
    kind_counts: Counter[str] = Counter()
    for lane in most_eventful_first:
        kind_counts[lane.kind] += 1
        turn = kind_counts[lane.kind]
        is_first_faulty_host = lane.kind == "host" and turn == 1 and not lane.is_quiet

        if lane.was_master:
            ranks[lane.name] = _MASTER_RANK
        elif lane.kind in _SERVER_KINDS and turn <= _MAX_SERVERS:
            ranks[lane.name] = _SERVER_RANK
        elif is_first_faulty_host or lane is busiest or lane.blocked_failover:
            ranks[lane.name] = _EXPLANATORY_RANK
        elif not lane.is_quiet:
            ranks[lane.name] = _SERVER_RANK + turn
        else:
            ranks[lane.name] = _SERVER_RANK + len(candidates) + turn
    return ranks


def _find_busiest(candidates: Sequence[_Candidate]) -> _Candidate | None:
    """Return the host or program with the most marks; None if none has any."""
    # Consul logs each member that fails, which says little about the failover.
    ignored_kinds = (*HARM_KINDS, "consul")
    marked = [lane for lane in candidates if lane.mark_count and lane.kind not in ignored_kinds]
    return max(marked, key=lambda lane: lane.mark_count, default=None)
