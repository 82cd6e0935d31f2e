"""A buffer in which requests wait while the store is unreachable, instead of failing at once.

The idea is from kenjiskywalker's talk at YAPC::Asia Tokyo 2015, slide 92, where it was proposed but
not built. Requests arrive at a steady rate. The first one fails when the buffer is full or the
oldest request times out, whichever comes first. After that, requests fail as fast as they arrive.
Requests that are still waiting when the store recovers succeed.
"""

from collections.abc import Callable
from typing import Final, Literal, NamedTuple

from sengu.models.application.spec import BufferSpec
from sengu.sim.alarm import Alarm
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, hidden, state
from sengu.sim.watch import Watch

Demand = Literal["served", "unserved", "halted"]
"""Whether the store serves the instance; ``halted`` if the instance itself is not running."""


class OutageCost(NamedTuple):
    """The cost of an outage so far, in waiting requests, failed requests and seconds waited."""

    waiting: float = 0.0
    failed_late: float = 0.0
    waited_s: float = 0.0


class Buffer(Entity):
    """A queue of requests that wait during an outage instead of failing.

    ``filling`` is true while the store is unavailable, and stays true if the instance hangs during
    that time. ``saved`` counts the requests that were answered late instead of failing.
    """

    spec: Final[BufferSpec]
    rate_per_s: Final[float]
    demand: Final[Callable[[], Demand]]
    exhausted: Final[Alarm]
    filling: bool = state(False)
    since_ns: int = hidden(0)
    saved: float = hidden(0.0)
    past_cost: OutageCost = hidden(OutageCost())

    def __init__(
        self,
        kernel: Kernel,
        owner: str,
        spec: BufferSpec,
        rate_per_s: float,
        demand: Callable[[], Demand],
    ) -> None:
        super().__init__(kernel, f"{owner}/buffer")
        self.spec = spec
        self.rate_per_s = rate_per_s
        self.demand = demand
        self.exhausted = Alarm(kernel, f"{self.path}/spent")

        served: Demand = "served"
        Watch(kernel, f"{self.path}/need", demand, self._on_demand_change, initial=served)

    @property
    def max_outage_ns(self) -> int:
        """The longest outage in which no request fails, in ns."""
        time_to_fill_ns = from_seconds(self.spec.size / self.rate_per_s)
        return min(self.spec.timeout, time_to_fill_ns)

    @property
    def is_buffering(self) -> bool:
        """Whether requests are waiting and none has failed yet."""
        return self.demand() == "unserved" and self.filling and not self.exhausted.due

    @property
    def late_failures(self) -> float:
        """The number of requests so far that waited and then failed."""
        return self.past_cost.failed_late + self._current_cost().failed_late

    @property
    def waited_s(self) -> float:
        """The total waiting time so far, in request-seconds.

        Each waiting request occupies a thread.
        """
        return self.past_cost.waited_s + self._current_cost().waited_s

    def _on_demand_change(self, demand: Demand) -> None:
        """Start or end an outage. A hung instance keeps its waiting requests."""
        if demand == "unserved" and not self.filling:
            self.since_ns = self.kernel.now
            self.filling = True
            self.exhausted.arm(self.kernel.now + self.max_outage_ns)
        elif demand == "served" and self.filling:
            cost = self._current_cost()
            self.saved += cost.waiting
            self._close_outage(cost.failed_late, cost.waited_s)

    def drop(self) -> None:
        """Fail all waiting requests, because the process has died."""
        cost = self._current_cost()
        self._close_outage(cost.waiting + cost.failed_late, cost.waited_s)

    def _close_outage(self, failed_late: float, waited_s: float) -> None:
        self.past_cost = OutageCost(
            failed_late=self.past_cost.failed_late + failed_late,
            waited_s=self.past_cost.waited_s + waited_s,
        )
        self.filling = False
        self.exhausted.disarm()

    def _current_cost(self) -> OutageCost:
        """Return the cost of the current outage so far."""
        if not self.filling:
            return OutageCost()

        outage_s = to_seconds(self.kernel.now - self.since_ns)
        admitted = self._count_admitted(outage_s)
        timed_out = self._count_admitted(outage_s - to_seconds(self.spec.timeout))

        # The total wait is the area under the queue length, which rises linearly and then is flat.
        depth_s = to_seconds(self.max_outage_ns)
        filling_s = min(outage_s, depth_s)
        full_s = outage_s - filling_s
        waited_s = self.rate_per_s * (filling_s**2 / 2 + depth_s * full_s)

        return OutageCost(waiting=admitted - timed_out, failed_late=timed_out, waited_s=waited_s)

    def _count_admitted(self, after_s: float) -> float:
        """Return how many requests were admitted in the first ``after_s`` of the outage.

        A full buffer stays full, because each request that times out makes room for another. The
        admissions therefore repeat with the period of the timeout.
        """
        if after_s <= 0.0:
            return 0.0

        periods, rest_s = divmod(after_s, to_seconds(self.spec.timeout))
        depth_s = to_seconds(self.max_outage_ns)
        admitting_s = periods * depth_s + min(rest_s, depth_s)
        return self.rate_per_s * admitting_s
