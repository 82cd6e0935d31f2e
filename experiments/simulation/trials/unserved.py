"""The share of the users that an outage affects: how it is measured, and its words.

An application is down as soon as too few of its requests succeed, so many users may be served
throughout an outage.
"""

from collections import Counter
from collections.abc import Iterable
from functools import partial
from typing import Final, NamedTuple

from sengu.experiments.results.formatting import format_percent
from sengu.experiments.simulation.world.service_state import ServiceState
from sengu.experiments.simulation.world.world import World
from sengu.sim.clock import NS_PER_S, to_seconds
from sengu.sim.metering import StateMeter

ALL_USERS: Final = 0.95
"""Heuristic: the share from which an outage affects all users."""

_BRIEF_NS: Final = 5 * NS_PER_S
"""Heuristic: a share that lasts less only shows that clients retry at different times."""

_FRACTIONS: Final = {
    1 / 4: ("a quarter", "1/4"),
    1 / 3: ("a third", "1/3"),
    1 / 2: ("half", "1/2"),
    2 / 3: ("two thirds", "2/3"),
}
"""The shares that have a name, and its short form."""


class UnservedUsers(NamedTuple):
    """The share of users who are not served, and the hosts of their application instances.

    ``hosts`` is empty if all instances are affected.
    """

    share: float
    hosts: tuple[str, ...] = ()


EVERYBODY: Final = UnservedUsers(1.0)


class UnservedPeriod(NamedTuple):
    """A period in which the same users are not served; ``users`` is None while service is up."""

    users: UnservedUsers | None
    start_ns: int
    end_ns: int


class OutagePart(NamedTuple):
    """A part of an outage, with the share of the users who are down; 1 for all of them."""

    share: float
    start_ns: int
    end_ns: int

    @property
    def duration_ns(self) -> int:
        """Its length."""
        return self.end_ns - self.start_ns


class UnservedMeter:
    """A meter that records which users are not served."""

    def __init__(self, world: World, path: str) -> None:
        read = partial(find_unserved_users, world.service)
        self._meter = StateMeter[UnservedUsers | None](world.kernel, path, read, None)
        self._history = self._meter.record_intervals()

    def list_periods(self, start_ns: int, end_ns: int) -> list[UnservedPeriod]:
        """Return the history between two times."""
        self._meter.close()
        return [
            UnservedPeriod(users, max(start, start_ns), min(end, end_ns))
            for users, start, end in self._history
            if end > start_ns and start < end_ns
        ]

    def list_parts(self, start_ns: int, end_ns: int) -> list[OutagePart]:
        """Return the outages between two times, divided wherever the share changes for long."""
        parts: list[OutagePart] = []
        for users, start, end in self.list_periods(start_ns, end_ns):
            if users is None:
                continue

            part = OutagePart(1.0 if users.share >= ALL_USERS else users.share, start, end)
            if parts and parts[-1].end_ns == start:
                shorter, longer = sorted((parts[-1], part), key=lambda each: each.duration_ns)
                if shorter.share == longer.share or shorter.duration_ns < _BRIEF_NS:
                    part = OutagePart(longer.share, parts.pop().start_ns, end)
            parts.append(part)
        return parts


def sum_by_share(parts: Iterable[OutagePart]) -> dict[float, float]:
    """Return the seconds for which each share of the users is down, the longest first."""
    totals_ns = Counter[float]()
    for part in parts:
        totals_ns[part.share] += part.duration_ns
    return {share: to_seconds(total_ns) for share, total_ns in totals_ns.most_common()}


def find_unserved_users(service: ServiceState) -> UnservedUsers | None:
    """Return the users who are not served now; None while service is up."""
    success_shares = service.success_shares
    failing = service.failing_applications
    if not failing:
        return None

    served = sum(success_shares[name] for name in failing) / len(failing)
    share = round(1.0 - served, 2)

    active = [
        instance
        for name in failing
        for instance in service.applications[name]
        if instance.is_in_rotation
    ]
    specs = service.design.applications
    affected = [
        instance for instance in active if instance.success_share < specs[instance.name].down_below
    ]
    if len(affected) == len(active):
        return UnservedUsers(share)

    hosts = {instance.process.host.name for instance in affected}
    return UnservedUsers(share, hosts=tuple(sorted(hosts)))


def name_share(share: float, *, is_short: bool = False) -> str:
    """Name a share of the users, such as ``a third`` or ``40 %``; empty for all of them."""
    if share >= ALL_USERS:
        return ""

    for fraction, (words, short) in _FRACTIONS.items():
        if abs(share - fraction) < 0.01:
            return short if is_short else words
    return format_percent(share)


def name_users(share: float) -> str:
    """Name a share of the users as a subject: ``users``, ``a third of the users``."""
    return "users" if share >= ALL_USERS else f"{name_share(share)} of the users"


def name_outage(share: float, *, is_short: bool = False) -> str:
    """Name an outage for a cell or a bar: ``down``, ``a third down``."""
    return f"{name_share(share, is_short=is_short)} down".lstrip()
