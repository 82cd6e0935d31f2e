"""Address fallback: which backend a new connection reaches, and how long that takes.

A refused address costs no time, and a silent one costs a connect timeout. The host of a hung
process accepts the connection, so the search ends there unless the client retries after a read
timeout.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.models.application.spec import SYN_TIMEOUT_NS, CallSpec
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.arp import ARP_TIMEOUT_NS
from sengu.models.base.network.connection import CallOutcome
from sengu.sim.clock import FOREVER_NS, NS_PER_S

if TYPE_CHECKING:
    from sengu.models.application.application import Application

Outcome = CallOutcome | Literal["unreachable"]
"""The outcome of connecting to an address; ``unreachable`` means that ARP fails."""

GO_MIN_ATTEMPT_NS: Final = 2 * NS_PER_S
"""The least time that Go gives an address (``saneMinimum`` in ``net/dial.go``)."""

CURL_LATENESS_NS: Final = NS_PER_S
"""A fit: after a timeout, curl 7.88 connects to the next address this much later, although that
address's time is already running. If it has no more time than this, the request fails.
"""


class BackendShare(NamedTuple):
    """A backend, the probability that a request tries it first, and an optional proxy."""

    backend: Application
    share: float
    proxy: Process | None = None
    is_ordered: bool = False
    """Whether the backends are always tried in the same order."""


class Dial(NamedTuple):
    """The result of opening a connection now.

    Attributes:
        reached: the backends at which the search ends, with their shares.
        delays: each possible duration of the search in ns, with its probability; shortest first.
        blocker: the first address that delays the search, if any.
    """

    reached: tuple[BackendShare, ...]
    delays: tuple[tuple[int, float], ...] = ((0, 1.0),)
    blocker: BackendShare | None = None

    def shares_within(self, deadline_ns: int) -> tuple[BackendShare, ...]:
        """Return where requests end up: those that miss the deadline stay at the blocker."""
        p_late = sum(p for delay_ns, p in self.delays if delay_ns >= deadline_ns)
        if self.blocker is None or not p_late:
            return self.reached
        in_time = scale(self.reached, 1.0 - p_late) if self.delays[0][0] < deadline_ns else ()
        return (self.blocker._replace(share=p_late), *in_time)


def scale(targets: Sequence[BackendShare], total: float) -> tuple[BackendShare, ...]:
    """Scale the shares so that they sum to ``total``. If all are zero, they become equal."""
    weight = sum(target.share for target in targets)
    return tuple(
        target._replace(share=total * target.share / weight if weight else total / len(targets))
        for target in targets
    )


def dial(spec: CallSpec, outcomes: Sequence[tuple[BackendShare, Outcome]]) -> Dial:
    """Try the addresses in turn; ``outcomes`` has the result of connecting to each."""
    accepted = ("answered",) if spec.library.fail_timeout_ns else ("answered", "hung")
    reached = [target for target, outcome in outcomes if outcome in accepted]
    if not reached:
        return Dial(tuple(target for target, _ in outcomes))
    is_ordered = reached[0].is_ordered
    if is_ordered:
        reached = reached[:1]
    else:
        outcomes = sorted(outcomes, key=lambda pair: -pair[0].share)
    # Each address that costs time, with the number of addresses that are left at its turn.
    slow: list[tuple[BackendShare, Outcome, int]] = []
    for index, (target, outcome) in enumerate(outcomes):
        if is_ordered and target is reached[0]:
            break
        if outcome not in (*accepted, "refused"):
            slow.append((target, outcome, len(outcomes) - (index if is_ordered else len(slow))))
    elapsed_ns = [0]
    for _, outcome, left in slow:
        elapsed_ns.append(elapsed_ns[-1] + attempt_ns(spec, outcome, elapsed_ns[-1], left))
    blockers = [target for target, _, _ in slow]
    ends = [*[0.0] * len(slow), 1.0] if is_ordered else _p_skipped(blockers, reached)
    delays = tuple((delay_ns, p) for delay_ns, p in zip(elapsed_ns, ends, strict=True) if p)
    return Dial(scale(reached, 1.0), delays, next(iter(blockers), None))


def attempt_ns(spec: CallSpec, outcome: Outcome, elapsed_ns: int = 0, addresses: int = 1) -> int:
    """Return the time until the client gives up on an address; `FOREVER_NS` if on all of them.

    ``elapsed_ns`` were spent on earlier addresses, and ``addresses`` are left, including this one.
    """
    if outcome == "refused":
        return 0
    if outcome == "hung":
        return spec.read_timeout
    kernel_ns = ARP_TIMEOUT_NS if outcome == "unreachable" else SYN_TIMEOUT_NS
    per_address = spec.library.per_address
    if per_address == "all":
        return min(spec.connect_timeout, kernel_ns)
    if per_address == "half":
        return _curl_attempt_ns(spec, kernel_ns, elapsed_ns, addresses)
    left_ns = spec.connect_timeout - elapsed_ns
    wait_ns = min(max(left_ns // addresses, GO_MIN_ATTEMPT_NS), kernel_ns)
    return wait_ns if wait_ns < left_ns else FOREVER_NS


def _curl_attempt_ns(spec: CallSpec, kernel_ns: int, elapsed_ns: int, addresses: int) -> int:
    """Return `attempt_ns` for curl, whose late start counts once towards the total delay."""
    left_ns = spec.connect_limit_ns - max(elapsed_ns - CURL_LATENESS_NS, 0)
    wait_ns = min(left_ns // 2, kernel_ns)
    next_ns = (left_ns - wait_ns) // (2 if addresses > 2 else 1)
    if next_ns <= CURL_LATENESS_NS:
        return FOREVER_NS
    return wait_ns + (0 if elapsed_ns else CURL_LATENESS_NS)


def _p_skipped(slow: Sequence[BackendShare], reached: Sequence[BackendShare]) -> Iterator[float]:
    """Yield the probability that a search in random order skips 0, 1, ... of the slow addresses."""
    weight, p_left = sum(target.share for target in reached), 1.0
    for index in range(len(slow)):
        total = weight + sum(target.share for target in slow[index:])
        p_ends = weight / total if total else len(reached) / (len(reached) + len(slow) - index)
        yield p_left * p_ends
        p_left *= 1.0 - p_ends
    yield p_left
