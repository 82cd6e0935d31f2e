"""One instance of an application: its dependencies and its share of successful requests.

Model card: ``docs/models/application.md``. Not modelled: individual requests, their retries, and
requests that need only some of the stores.
"""

from typing import Final, Literal

from sengu.models.application.balancer import Balancer
from sengu.models.application.call import Call
from sengu.models.application.pool import Pool
from sengu.models.application.spec import ApplicationSpec
from sengu.models.base.hosts.process import Process
from sengu.sim.engine import Kernel
from sengu.sim.network import Route
from sengu.sim.state import Entity, computed, state

# The threshold for "all requests": three shares of one third do not sum to exactly 1.
_FULL_SHARE = 1.0 - 1e-9


class Application(Entity):
    """One instance of an application.

    ``name`` identifies the application, and ``path`` the instance. ``to_users`` is the route to the
    public network, or None for internal traffic.

    ``by_store``, ``calls``, ``callers`` and ``balancer`` are set when the world is built.
    ``by_store`` holds the pools of each store. A store has either a single pool, or one pool per
    shard; the shards get equal shares of the requests. ``balancer`` is None without a readiness
    check. ``weight`` is the number of interchangeable instances that this one stands for.
    ``is_worker`` marks an internal instance that needs no caller, such as a background job.
    ``is_drained`` marks one that an operator has taken out of the users' load balancer. While any
    instance is drained, ``relieves`` has all instances of the application.
    """

    name: Final[str]
    process: Final[Process]
    spec: Final[ApplicationSpec]
    to_users: Final[Route | None]
    by_store: tuple[tuple[Pool, ...], ...] = state(())
    calls: tuple[Call, ...] = state(())
    callers: tuple[Call, ...] = state(())
    balancer: Balancer | None = state(None)
    weight: int = state(1)
    is_worker: bool = state(False)
    is_drained: bool = state(False)
    relieves: tuple[Application, ...] = state(())

    def __init__(
        self,
        kernel: Kernel,
        name: str,
        process: Process,
        spec: ApplicationSpec,
        to_users: Route | None = None,
    ) -> None:
        super().__init__(kernel, f"{process.path}/application")
        self.name = name
        self.process = process
        self.spec = spec
        self.to_users = to_users
        process.program = self

    @computed
    def pools(self) -> tuple[Pool, ...]:
        """The connection pools to all of the instance's data stores."""
        return tuple(pool for pools in self.by_store for pool in pools)

    # As seen by users --------------------------------------------------------------------------

    @property
    def is_reachable(self) -> bool:
        """Whether the instance is running, and its users can reach it."""
        return self.process.running and (self.to_users is None or self.to_users.open)

    @property
    def is_withheld(self) -> bool:
        """Whether only the readiness check or an operator keeps requests away from it."""
        is_managed = self.balancer is not None or self.is_drained
        return is_managed and self.is_reachable and not self.is_in_rotation

    @computed
    def is_in_rotation(self) -> bool:
        """Whether the instance receives any requests."""
        return self.request_weight > 0.0

    @computed
    def request_weight(self) -> float:
        """The instance's share of the application's requests, relative to the other instances.

        The users' load balancer spreads requests evenly over the instances that are running,
        reachable and ready. An instance of an internal application receives only what its callers
        send to it, even if it hangs. If no caller is sending to a live instance, the requests are
        spread evenly instead.
        """
        if self.balancer is not None:
            return float(self in self.balancer.targets)
        if self.is_drained:
            return 0.0

        is_internal = self.to_users is None and self.process.alive
        if is_internal and any(call.has_live_backend for call in self.callers):
            return sum(call.rate_to(self) for call in self.callers)

        return float(self.weight) if self.is_reachable else 0.0

    @computed
    def load_factor(self) -> float:
        """The multiple of ``write-rate`` that the instance sends; 0 if no request reaches it."""
        if self._own_load:
            return self._own_load
        return float(self._is_called())

    @property
    def _own_load(self) -> float:
        """The `load_factor` from the instance's users, or from its own work."""
        if self.balancer is not None:
            return self.balancer.load_factor(self)

        has_work = self.to_users is not None or self.is_worker
        return self.weight * self.drain_factor if has_work and self.is_reachable else 0.0

    @property
    def drain_factor(self) -> float:
        """The factor by which operators have changed its load, by draining it or others."""
        if not self.relieves:
            return 1.0

        reachable = [instance for instance in self.relieves if instance.is_reachable]
        remaining = sum(instance.weight for instance in reachable if not instance.is_drained)
        if self.is_drained or not remaining:
            return 0.0
        return sum(instance.weight for instance in reachable) / remaining

    def _is_called(self) -> bool:
        """Return whether a chain of calls leads here from an instance with a load of its own."""
        callees = [self]
        for callee in callees:
            for call in callee.callers:
                caller = call.caller
                if caller in callees or not call.load_on(callee):
                    continue
                if caller._own_load:
                    return True
                callees.append(caller)
        return False

    @computed
    def success_share(self) -> float:
        """The share of the instance's requests that succeed. Each needs all dependencies."""
        return self.success_share_for(())

    def success_share_for(self, call_stack: tuple[str, ...]) -> float:
        """Return the share of requests that succeed; ``call_stack`` holds the callers' paths.

        This is the minimum over the dependencies, not their product, because simultaneous failures
        usually have one cause. Calls may form a cycle; the recursion stops at an instance that is
        already on ``call_stack``.
        """
        share = self.served_share
        if share == 0.0 or self.path in call_stack:
            return share

        for pools in self.by_store:
            store_share = sum(pool.success_share for pool in pools) / len(pools)
            share = min(share, store_share)

        for call in self.calls:
            call_share = call.success_share_for((*call_stack, self.path))
            share = min(share, call_share)

        return 1.0 if share > _FULL_SHARE else share

    @property
    def is_buffering(self) -> bool:
        """Whether any requests are waiting in a buffer."""
        return any(pool.is_buffering for pool in self.pools)

    @property
    def is_slow(self) -> bool:
        """Whether any requests are waiting, in a buffer or for an address that does not answer."""
        return self.is_buffering or any(call.is_slow for call in self.calls)

    # As seen by callers ------------------------------------------------------------------------

    @computed
    def load_per_s(self) -> float:
        """The requests per second that arrive from the instance's callers."""
        return sum(call.load_on(self) for call in self.callers)

    @property
    def is_overloaded(self) -> bool:
        """Whether more requests arrive than the instance can serve."""
        capacity_per_s = self.spec.capacity
        return capacity_per_s is not None and self.load_per_s > capacity_per_s / _FULL_SHARE

    @property
    def served_share(self) -> float:
        """The share of incoming calls that the instance can answer in time."""
        if not self.process.running:
            return 0.0
        if self.is_overloaded and self.spec.capacity is not None:
            return self.spec.capacity / self.load_per_s
        return 1.0

    def health(self) -> Literal["passing", "critical", "hung"]:
        """Return the result of an HTTP health check. An overloaded instance counts as hung."""
        if not self.process.alive:
            return "critical"
        if not self.process.running or self.is_overloaded:
            return "hung"
        return "passing"

    @property
    def listening(self) -> bool:
        """Whether the instance's port is open."""
        return self.process.listening

    def answer(self, question: str) -> bool | None:
        """Return whether a health check passes, or None if it times out."""
        health = self.health()
        if health == "hung":
            return None
        return health == "passing"

    # Process lifecycle -------------------------------------------------------------------------

    def on_start(self) -> None:
        """Do nothing: a new process has no connections."""

    def on_stop(self) -> None:
        """Drop all connections and buffered requests."""
        for pool in self.pools:
            pool.disconnect("stopped")
            if pool.reads is not None:
                pool.reads.disconnect("stopped")
            if pool.buffer is not None:
                pool.buffer.drop()

    def on_resume(self, paused_ns: int) -> None:
        """Do nothing: a connection either survives the pause, or fails at its next use."""
