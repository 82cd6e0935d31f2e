"""Address fallback: which backend a new connection reaches, and how long that takes.

A refused address costs no time, and a silent one costs a connect timeout. The host of a hung
process accepts the connection, so the search ends there unless the client retries after a read
timeout.
"""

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

        late = self.blocker._replace(share=p_late)
        shortest_delay_ns, _ = self.delays[0]
        if shortest_delay_ns >= deadline_ns:
            return (late,)
        return (late, *scale(self.reached, 1.0 - p_late))


def scale(targets: Sequence[BackendShare], total: float) -> tuple[BackendShare, ...]:
    """Scale the shares so that they sum to ``total``. If all are zero, they become equal."""
    weight = sum(target.share for target in targets)
    if not weight:
        return tuple(target._replace(share=total / len(targets)) for target in targets)
    return tuple(target._replace(share=total * target.share / weight) for target in targets)


def dial(spec: CallSpec, outcomes: Sequence[tuple[BackendShare, Outcome]]) -> Dial:
    """Try the addresses in turn; ``outcomes`` has the result of connecting to each."""
    retries_after_read_timeout = bool(spec.library.fail_timeout_ns)
    accepted = ("answered",) if retries_after_read_timeout else ("answered", "hung")
    reached = [target for target, outcome in outcomes if outcome in accepted]
    if not reached:
        return Dial(tuple(target for target, _ in outcomes))

    is_ordered = reached[0].is_ordered
    if is_ordered:
        reached = reached[:1]
    else:
        outcomes = sorted(outcomes, key=lambda pair: -pair[0].share)

    # Find the addresses that cost time, and the total delay after none, one, ... of them.
    blockers: list[BackendShare] = []
    delays_ns = [0]
    for index, (target, outcome) in enumerate(outcomes):
        if is_ordered and target is reached[0]:
            break
        if outcome in accepted or outcome == "refused":
            continue

        tried = index if is_ordered else len(blockers)
        elapsed_ns = delays_ns[-1]
        wait_ns = attempt_ns(spec, outcome, elapsed_ns, addresses=len(outcomes) - tried)
        blockers.append(target)
        delays_ns.append(elapsed_ns + wait_ns)

    if is_ordered:
        delays = [(delays_ns[-1], 1.0)]
    else:
        distribution = zip(delays_ns, _p_skipped(blockers, reached), strict=True)
        delays = [(delay_ns, p) for delay_ns, p in distribution if p]

    first_blocker = blockers[0] if blockers else None
    return Dial(reached=scale(reached, 1.0), delays=tuple(delays), blocker=first_blocker)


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

    # Go divides the remaining time equally among the remaining addresses.
    left_ns = spec.connect_timeout - elapsed_ns
    part_ns = max(left_ns // addresses, GO_MIN_ATTEMPT_NS)
    wait_ns = min(part_ns, kernel_ns)
    return wait_ns if wait_ns < left_ns else FOREVER_NS


def _curl_attempt_ns(spec: CallSpec, kernel_ns: int, elapsed_ns: int, addresses: int) -> int:
    """Return `attempt_ns` for curl, whose late start counts once towards the total delay."""
    spent_ns = max(elapsed_ns - CURL_LATENESS_NS, 0)
    left_ns = spec.connect_limit_ns - spent_ns
    wait_ns = min(left_ns // 2, kernel_ns)

    # The next address gets half of the rest, unless it is the last.
    next_ns = left_ns - wait_ns
    if addresses > 2:
        next_ns //= 2
    if next_ns <= CURL_LATENESS_NS:
        return FOREVER_NS

    is_first_timeout = elapsed_ns == 0
    return wait_ns + CURL_LATENESS_NS if is_first_timeout else wait_ns


def _p_skipped(slow: Sequence[BackendShare], reached: Sequence[BackendShare]) -> Iterator[float]:
    """Yield the probability that a search in random order skips 0, 1, ... of the slow addresses."""
    reached_weight = sum(target.share for target in reached)
    p_searching = 1.0
    for skipped in range(len(slow)):
        untried = slow[skipped:]
        total_weight = reached_weight + sum(target.share for target in untried)
        if total_weight:
            p_ends = reached_weight / total_weight
        else:
            p_ends = len(reached) / (len(reached) + len(untried))

        yield p_searching * p_ends
        p_searching *= 1.0 - p_ends

    yield p_searching
