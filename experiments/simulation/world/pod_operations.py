"""Planned operations on pods: the switchover before an eviction, and rolling updates.

A Kubernetes operator switches over when a node is drained, while its disruption budget blocks the
eviction. A ``preStop`` hook runs at every graceful deletion of its pod, including ``kubectl delete
pod`` ("Container Lifecycle Hooks" in the Kubernetes documentation).
"""

from collections.abc import Callable, Generator
from typing import Any, Final

from sengu.models.assembly.faults.kinds import build_effect
from sengu.models.base.network.server import Server
from sengu.models.base.stores.runbook import Runbook
from sengu.models.cloudnative_pg.instance import Instance
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.environment import Environment
lazy from sengu.experiments.simulation.world.world import World

_HOOK_NS: Final = from_seconds(30)
"""``terminationGracePeriodSeconds``: the longest that a hook can delay its pod's termination."""
_BUDGET_NS: Final = from_seconds(1200)
"""The longest time for which a Kubernetes operator's disruption budget blocks a drain (Zalando's
``master_pod_move_timeout``).
"""
_READINESS_DELAY_S: Final = 10.0
"""The delay until the readiness probe reports that a server is ready (an assumption)."""
_STALLED_S: Final = 1800
"""A rolling update is abandoned if one of its steps takes this long (an assumption)."""


def has_hook(world: World, pod: str) -> bool:
    """Return whether this pod has a ``preStop`` hook that switches its master over."""
    return any(_uses_hook(world, pod, runbook) for runbook in _replicated_runbooks(world, pod))


def blocks_drain(world: World, pod: str) -> bool:
    """Return whether a PodDisruptionBudget blocks the drain of a lone CloudNativePG instance."""
    design = world.service.design
    is_alone = any(design.postgresql[name].hosts == (pod,) for name in design.cloudnative_pg)
    return is_alone and design.hosts[pod].hands_over is not None


def _uses_hook(world: World, pod: str, runbook: Runbook) -> bool:
    """Return whether a hook does the switchover (Redis), not a Kubernetes operator (PostgreSQL)."""
    design = world.service.design
    mode = design.hosts[pod].hands_over
    if not mode:
        return False

    is_shard = runbook.store.name in design.stores_in("redis_cluster")
    return mode == "plain" or is_shard or not runbook.manager.has_lossless_switchover


def _replicated_runbooks(world: World, pod: str) -> list[Runbook]:
    """Return the runbooks of the stores that have servers both in this pod and elsewhere."""
    return [
        runbook
        for _, runbook in sorted(world.runbooks.items())
        if runbook.store.server_on(pod) is not None and len(runbook.store.servers) > 1
    ]


def _master_hosts(runbook: Runbook) -> list[str]:
    return [master.process.host.name for master in runbook.store.writable_masters]


def may_evict(world: World, pod: str, waited_ns: int) -> bool:
    """Return whether the pod may be stopped now, and start any switchover that must come first."""
    mode = world.service.design.hosts[pod].hands_over
    if not mode:
        return True

    is_allowed = True
    for runbook in _replicated_runbooks(world, pod):
        manager = runbook.manager
        is_hook = _uses_hook(world, pod, runbook)
        if waited_ns < _BUDGET_NS and _is_last_spare_replica(world, pod, runbook):
            return False

        has_moved = any(
            master.process.host.name != pod and manager.reports_as_master(master)
            for master in runbook.store.writable_masters
        )
        limit_ns = _HOOK_NS if is_hook else _BUDGET_NS
        if has_moved or waited_ns >= limit_ns:
            continue

        is_allowed = False
        has_run_hook = is_hook and waited_ns > 0  # A hook runs only once.
        if not has_run_hook:
            fenced = mode == "safely" and not manager.has_lossless_switchover
            _switch_over(runbook, pod, fenced=fenced)
    return is_allowed


def _is_last_spare_replica(world: World, pod: str, runbook: Runbook) -> bool:
    """Return whether evicting this pod would exceed CloudNativePG's budget of one replica.

    Source: ``BuildReplicasPodDisruptionBudget`` in ``pkg/specs/poddisruptionbudget.go``.
    """
    if runbook.store.name not in world.service.design.cloudnative_pg:
        return False

    servers = runbook.store.on_hosts
    unavailable = {
        host
        for host, server in servers.items()
        if server.process.host.halting or not runbook.manager.accepts(server)
    }
    is_ready_replica = pod not in unavailable and not servers[pod].is_master
    return is_ready_replica and len(servers) > 2 and bool(unavailable)


def _switch_over(runbook: Runbook, pod: str, *, fenced: bool) -> None:
    """Ask the manager to move the master away from the pod, if that is possible now."""
    manager = runbook.manager
    replica = next(filter(manager.accepts, runbook.in_sync_replicas()), None)
    if _master_hosts(runbook) != [pod] or replica is None or manager.is_promoting:
        return

    if manager.request_switchover(replica) and fenced:
        # Keep the hook's commands out of the runbook.
        typed = runbook.typed
        final_commands = runbook.final_commands
        runbook.stop_writes()
        runbook.typed = typed
        runbook.final_commands = final_commands


class RollingUpdate:
    """A rolling update, which replaces the pods of a store one at a time, replicas first.

    Each pod is replaced once the previous one is ready. A new pod starts after its host's ``boot``
    time.

    Sources: ``rolloutRequiredInstances`` of CloudNativePG 1.30, ``recreatePods`` of Zalando's
    operator, and ``rolloutInstances`` of Crunchy Data's operator.
    """

    def __init__(self, world: World, store: str) -> None:
        self.world = world
        self.runbook = world.runbooks[store]
        self.path = f"rolling-update/{store}"
        self.env = Environment(world.kernel, self.path)
        self.is_running = False

    def begin(self, cause: str) -> None:
        """Start an update, unless one is in progress."""
        if not self.is_running:
            self.is_running = True
            self.env.process(self._update(cause))

    def _update(self, cause: str) -> Generator[Any, Any]:
        remaining = [*self.runbook.store.servers.values()]
        cluster = self.world.service.design.cloudnative_pg.get(self.runbook.store.name)
        is_supervised = cluster is not None and cluster.primary_update_strategy == "supervised"

        while remaining:
            server = max(remaining, key=lambda pod: (not pod.is_master, pod.address))
            remaining.remove(server)
            if server.is_master and is_supervised:
                server.record("awaits-supervised-switchover")
                break
            became_ready = yield from self._replace(server, cause)
            if not became_ready:
                break

        self.is_running = False

    def _replace(self, server: Server, cause: str) -> Generator[Any, Any, bool]:
        """Replace the pod of a server, and return whether the new one became ready."""
        world = self.world
        runbook = self.runbook
        host = server.process.host

        def has_moved() -> bool:
            _switch_over(runbook, host.name, fenced=False)
            is_elsewhere = _master_hosts(runbook) not in ([], [host.name])
            return is_elsewhere and not runbook.manager.is_promoting

        def is_ready() -> bool:
            is_in_sync = server in runbook.in_sync_replicas() and runbook.manager.accepts(server)
            return is_in_sync or server in runbook.store.writable_masters

        is_replicated_master = server.is_master and len(runbook.store.servers) > 1
        if is_replicated_master and self._prepare_master_deletion(host.name):
            has_switched_over = yield from self._wait_until(has_moved)
            if not has_switched_over:
                return False

        eviction = build_effect(cause, "evict", host.name, world.targets)
        fault = world.board.begin(cause, "evict", host.name, eviction)
        yield from self._wait_until(lambda: not host.running)

        boot = world.service.design.hosts[host.name].boot
        boot_ns = boot.sample_ns(world.kernel.stream(self.path, "boot"))
        yield self.env.timeout(to_seconds(boot_ns))
        world.board.end(fault)

        became_ready = yield from self._wait_until(is_ready)
        yield self.env.timeout(_READINESS_DELAY_S)
        return became_ready

    def _prepare_master_deletion(self, pod: str) -> bool:
        """Prepare to delete the master's pod; return whether its operator switches over first."""
        design = self.world.service.design
        name = self.runbook.store.name
        if name not in design.cloudnative_pg:
            return name in design.patroni
        if design.cloudnative_pg[name].primary_update_method == "switchover":
            return True

        instance = self.world.processes[f"instance-manager@{pod}"].program
        assert isinstance(instance, Instance)
        instance.expect_restart()
        return False

    def _wait_until(self, is_done: Callable[[], bool]) -> Generator[Any, Any, bool]:
        """Poll once a second; return False if the step has stalled."""
        for _ in range(_STALLED_S):
            if is_done():
                return True
            yield self.env.timeout(1.0)
        return False
