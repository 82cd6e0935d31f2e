"""A maintenance round: reboot hosts or upgrade programs, one at a time.

Operators wait between the steps. The order of the steps and the condition that the operators wait
for determine whether writes stop for seconds or for minutes.
"""

from collections.abc import Collection, Generator, Sequence
from typing import Any, Final, Literal, NamedTuple

from sengu.experiments.simulation.world.host_work import (
    downgrade_command,
    find_package_processes,
    reboot_commands,
    upgrade_commands,
)
from sengu.experiments.simulation.world.planned_moves import (
    ManualAddressMoves,
    move_leader,
    preemption_commands,
)
from sengu.models.assembly.faults.kinds import build_effect
from sengu.models.assembly.faults.options import FaultOptions
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.hosts.process import Process
from sengu.models.base.stores.fronts import Addresses
from sengu.models.base.stores.store import Store
from sengu.models.base.system import HEALTHY_STYLES
from sengu.sim.clock import to_seconds
from sengu.sim.distributions import Distribution
from sengu.sim.environment import Environment
from sengu.sim.faults import SCRIPT, Effect
lazy from sengu.experiments.simulation.world.world import World

WaitCondition = Literal["answers", "in-step", "served"]
"""The condition that must hold before the next step starts.

- "answers": the target responds.
- "in-step": in addition, all replicas are in sync.
- "served": in addition, all clients can write, and new connections would reach the master.
"""

SwitchoverMode = Literal["no", "plain", "safely"]
"""The handling of a master before its host goes down.

- "no": nothing.
- "plain": a switchover.
- "safely": a switchover, with writes stopped first if the manager would otherwise lose some.
"""

_STYLES: Final = {kind: styles for system in SYSTEMS for kind, styles in system.lanes.items()}

STEP_TIMEOUT_S: Final = 600.0
"""The time that operators wait for one step before they abandon the round (an assumption)."""

_REPAIR_AFTER_S: Final = 60.0
"""The time after which operators repair replicas that do not follow their master (an assumption).
"""

_POLL_S: Final = 0.5
_FAST_POLL_S: Final = 0.05

_Activity = Generator[Any, Any]


class RolloutPolicy(NamedTuple):
    """The strategy of a maintenance round.

    Attributes:
        masters_first: whether the targets that affect a master go first, which is the naive order.
        hands_over: the default switchover mode.
        waits: the condition that operators wait for between steps.
        own: (store, mode) pairs that override ``hands_over`` for individual stores.
        paused: whether Patroni is in maintenance mode during the round.
    """

    masters_first: bool
    hands_over: SwitchoverMode
    waits: WaitCondition
    own: tuple[tuple[str, SwitchoverMode], ...] = ()
    paused: bool = False

    def switchover_mode(self, store: str) -> SwitchoverMode:
        """Return the switchover mode of a store."""
        return dict(self.own).get(store, self.hands_over)


CAREFUL: Final = RolloutPolicy(masters_first=False, hands_over="safely", waits="served")
CARELESS: Final = RolloutPolicy(masters_first=True, hands_over="no", waits="answers")


WorkKind = Literal["reboot", "down", "reload"]
"""The operation on each target.

A host gets ``reboot``. A program upgrade is ``down``, or ``reload`` if the program never stops.
"""


class Work(NamedTuple):
    """The maintenance operation that is performed on each target.

    ``lasts`` is the downtime of a host (None for its boot time) or the time to unpack a new
    version. ``leader`` is the host of the Consul leader at the start, if that is needed.
    """

    kind: WorkKind
    targets: tuple[str, ...]
    lasts: Distribution | None
    leader: str = ""


class StartedStep(NamedTuple):
    """A step that has started, with ``kind`` and ``target`` as in a fault.

    ``masters`` lists the stores whose master is affected, and ``old`` and ``to`` are the old and
    new master of a switchover. ``typed`` holds the commands that the operator runs, and ``back``
    the rollback command. The kinds ``pause`` and ``resume`` apply to the manager of a store.
    """

    kind: str
    target: str
    at_ns: int
    masters: tuple[str, ...] = ()
    old: str = ""
    to: str = ""
    typed: tuple[str, ...] = ()
    back: str = ""


class Round:
    """One maintenance round.

    ``steps`` lists the steps started so far, and ``over`` is true once the round has ended. If
    ``given_up``, something did not recover and the remaining steps were skipped.
    """

    def __init__(
        self, world: World, work: Work, policy: RolloutPolicy, cause: str = SCRIPT
    ) -> None:
        """Prepare a round whose consequences are attributed to ``cause``."""
        self.world = world
        self.work = work
        self.policy = policy
        self.cause = cause

        self.steps: list[StartedStep] = []
        self.over = False
        self.given_up = False
        self.ended_ns = 0

        self.addresses: Final = ManualAddressMoves(world, cause)
        self.path: Final = f"planned/{cause}"
        self.env: Final = Environment(world.kernel, self.path)

    def begin(self) -> None:
        """Start the round now."""
        self.env.process(self._run())

    # Step by step ------------------------------------------------------------------------------

    def _run(self) -> _Activity:
        """Run the round, attributing all downtime to it until it ends."""
        board = self.world.board
        no_effect = Effect(lambda: None, lambda: None)
        round_fault = board.begin(self.cause, "planned-work", self.work.kind, no_effect)
        remaining = sorted(
            self.work.targets, key=lambda name: (not self.find_affected_masters(name), name)
        )
        yield from self._pause(True)

        while remaining and not self.given_up:
            if self.policy.masters_first:
                target = remaining[0]
            else:
                target = self._pick_least_disruptive(remaining)
            step_targets = self._step_targets(target)
            remaining = [name for name in remaining if name not in step_targets]

            for name in self.find_affected_masters(target):
                yield from self._hand_over(name, target)
            if not self.given_up:
                yield from self._maintain(target, remaining)
            for name in self.addresses.waiting_stores():
                yield from self._hand_over(name, target)

        self.addresses.start_all()
        yield from self._pause(False)
        board.end(round_fault)
        self.over = True
        self.ended_ns = self.world.kernel.now

    def _pick_least_disruptive(self, remaining: Sequence[str]) -> str:
        """Return the least disruptive target. Leaders go last, so that each moves only once.

        Agents that run on every host are upgraded after their servers, as in Consul's upgrade
        guide.
        """
        programs = self.world.service.design.programs()
        agents = {f"{program.process}@{program.host}" for program in programs if not program.text}

        def disruption(target: str) -> tuple[bool, int, int, str]:
            masters = self.find_affected_masters(target)
            return target in agents, len(masters), self._count_roles(target), target

        return min(remaining, key=disruption)

    def _count_roles(self, target: str) -> int:
        """Count the virtual IPs on a target's host, plus 1 if it has the Consul leader.

        Consul's leadership cannot be moved in advance.
        """
        host = target.rpartition("@")[2]
        fronts = [front for front in self.world.frontends.values() if isinstance(front, Addresses)]
        holders = [*vip.holders for front in fronts for vip in front.values()]

        roles = sum(1 for holder in holders if holder.has_address and holder.host == host)
        if consul_leader_host(self.world) == host:
            roles += 1
        return roles

    def _step_targets(self, target: str) -> tuple[str, ...]:
        """Return the targets of one step: a host, or all its processes from the same package."""
        if self.work.kind == "reboot":
            return (target,)
        return find_package_processes(self.world.service.design, target)

    def _pause(self, paused: bool) -> _Activity:
        """Put the managers into maintenance mode, or take them out of it."""
        if not self.policy.paused:
            return

        for name, manager in sorted(self.world.managers.items()):
            if commands := manager.pause(paused):
                self._add_step("pause" if paused else "resume", name, masters=(), typed=commands)
                yield from self._wait(name)

    def _hand_over(self, name: str, target: str) -> _Activity:
        """Switch a store over before the work on ``target``, if the policy and the store allow."""
        runbook = self.world.runbooks[name]
        manager = self.world.managers[name]
        mode = self.policy.switchover_mode(name)
        candidate = runbook.candidate()

        if self.given_up or mode == "no":
            return
        if candidate is None or len(runbook.store.writable_masters) != 1:
            return
        if self.work.kind == "down" and not manager.can_switch_to_newer:
            return

        (old,) = runbook.store.writable_masters
        runbook.undoes = ""
        self._add_step("switchover", name, masters=(name,), old=old.address, to=candidate.address)

        options = FaultOptions(fenced=mode == "safely" and not manager.has_lossless_switchover)
        effect = build_effect(self.cause, "switchover", name, self.world.targets, options)
        fault = self.world.board.begin(self.cause, "switchover", name, effect, 0)

        deadline_s = self.env.now + _REPAIR_AFTER_S
        for _ in self.addresses.move_address(name, old, candidate):
            if self.env.now > deadline_s:
                break
            yield self.env.timeout(_FAST_POLL_S)

        yield from self._wait(target)
        self.steps[-1] = self.steps[-1]._replace(back=runbook.undoes)
        self.world.board.end(fault)

    def _maintain(self, target: str, remaining: Sequence[str]) -> _Activity:
        """Stop the target, wait until it has exited, and start it again when the work is done."""
        kind = self.work.kind
        board = self.world.board
        design = self.world.service.design

        if kind == "reboot":
            commands = list(reboot_commands(design, target))
        else:
            commands = list(upgrade_commands(design, target))
        if not self.policy.masters_first:
            commands = [
                *move_leader(self.world, target, remaining),
                *commands,
                *preemption_commands(self.world, target),
            ]

        step_targets = self._step_targets(target)
        if self.policy.waits != "answers":
            for _, manager in sorted(self.world.managers.items()):
                before, after = manager.prepare_maintenance(step_targets)
                commands = [*before, *commands, *after]

        manual = self._list_manual_starts(step_targets)
        commands += (f"# start {process.path}, which does not start at boot" for process in manual)

        masters = self.find_affected_masters(target)
        self._add_step(kind, " and ".join(step_targets), masters, typed=tuple(commands))
        if kind != "reboot":
            self.steps[-1] = self.steps[-1]._replace(back=downgrade_command(design, target))

        effects = {
            name: build_effect(self.cause, kind, name, self.world.targets) for name in step_targets
        }
        faults = [board.begin(self.cause, kind, name, effect) for name, effect in effects.items()]
        while kind != "reload" and any(map(self._is_up, step_targets)):
            yield self.env.timeout(_FAST_POLL_S)

        stream = self.world.kernel.stream(self.path, target, "lasts")
        lasts = self.work.lasts or design.hosts[target].boot
        yield self.env.timeout(to_seconds(lasts.sample_ns(stream)))

        for fault in faults:
            board.end(fault)
        for process in manual:
            process.start()
        yield from self._wait(target)

    def _list_manual_starts(self, hosts: Collection[str]) -> list[Process]:
        """Return the processes that the operator must start after a reboot of these hosts."""
        return [
            process
            for process in self.world.processes.values()
            if process.host.name in hosts and process.boot and process.boot_policy != "always"
        ]

    def _add_step(
        self,
        kind: str,
        target: str,
        masters: tuple[str, ...],
        typed: tuple[str, ...] = (),
        old: str = "",
        to: str = "",
    ) -> None:
        now = self.world.kernel.now
        step = StartedStep(kind, target, at_ns=now, masters=masters, old=old, to=to, typed=typed)
        self.steps.append(step)

    # Between two steps -------------------------------------------------------------------------

    def _wait(self, target: str) -> _Activity:
        """Wait until the next step may start, and record any commands issued in the meantime."""
        yield from self._poll(target)

        step = self.steps[-1]
        typed = list(step.typed)
        for _, runbook in sorted(self.world.runbooks.items()):
            typed += runbook.take_commands()
        self.steps[-1] = step._replace(typed=tuple(typed))

    def _poll(self, target: str) -> _Activity:
        begun_s = self.env.now
        has_repaired = False
        if self.policy.waits == "answers":
            draw = self.world.kernel.stream(self.path, target, "looks").uniform()
            yield self.env.timeout(2 * _POLL_S * draw)

        while not self._may_continue(target):
            waited_s = self.env.now - begun_s
            if waited_s > STEP_TIMEOUT_S:
                self.given_up = True
                return

            if waited_s > _REPAIR_AFTER_S and not has_repaired and self.policy.waits != "answers":
                has_repaired = True
                self._repair_replicas()
            yield self.env.timeout(_POLL_S)

    def _repair_replicas(self) -> None:
        for _, runbook in sorted(self.world.runbooks.items()):
            if runbook.misconfigured_servers() and runbook.store.writable_masters:
                runbook.reconfigure()

    def _may_continue(self, target: str) -> bool:
        if self.policy.waits == "answers":
            return self._is_up(target)

        has_recovered = self._is_everything_running() and self._are_stores_in_sync()
        if not has_recovered or not self.addresses.is_settled:
            return False
        return self.policy.waits == "in-step" or self._are_clients_served()

    def _is_up(self, target: str) -> bool:
        process = self.world.processes.get(target)
        return process.alive if process is not None else self.world.hosts[target].running

    def _is_everything_running(self) -> bool:
        """Return whether all enabled programs run and all clusters are healthy."""
        styles = (_STYLES[lane.kind][lane.read()] for lane in self.world.cluster_lanes)
        if any(style not in HEALTHY_STYLES for style in styles):
            return False

        # Autopilot removes a server after a long absence, and restores its vote only later.
        consul = self.world.clusters.get("consul")
        servers = consul.servers.values() if consul is not None else ()
        if any(server.suffrage != "voter" for server in servers):
            return False

        return all(_is_running_if_enabled(process) for process in self.world.processes.values())

    def _are_stores_in_sync(self) -> bool:
        """Return whether each store has exactly one master, with all other servers in sync."""
        return all(self._is_in_sync(store) for store in self.world.stores.values())

    def _is_in_sync(self, store: Store) -> bool:
        if len(store.writable_masters) != 1 or self.world.runbooks[store.name].planned:
            return False
        if not self.world.managers[store.name].reports_all_healthy:
            return False

        (master,) = store.writable_masters
        in_sync = {replica.address for replica in store.in_sync_replicas(master)}
        return len(in_sync) == len(store.servers) - 1

    def _are_clients_served(self) -> bool:
        """Return whether each client can write, and would reconnect to the same server."""
        for pools in self.world.service.pools.values():
            for pool in pools:
                resolution = pool.resolution
                server = pool.write_target
                resolves_to_server = resolution.checks_role or {*resolution.servers} == {server}
                if pool.process.running and (server is None or not resolves_to_server):
                    return False
        return True

    # Masters -----------------------------------------------------------------------------------

    def find_affected_masters(self, target: str) -> tuple[str, ...]:
        """Return the sorted names of the stores whose master would stop with the target."""
        step_targets = self._step_targets(target)
        affected = []
        for name in sorted(self.world.stores):
            if any(self._stops_master(name, member) for member in step_targets):
                affected.append(name)
        return tuple(affected)

    def _stops_master(self, name: str, target: str) -> bool:
        for server in self.world.stores[name].writable_masters:
            process = server.process
            if target in (process.host.name, process.path):
                return True

            managers = [program.process for program in self.world.managers[name].programs]
            local_managers = {manager.path for manager in managers if manager.host is process.host}
            is_started_by_manager = process.boot is None
            if is_started_by_manager and target in local_managers:
                return True
        return False


def consul_leader_host(world: World) -> str:
    """Return the host of the Consul leader, or an empty string if there is none."""
    consul = world.consul
    if consul is None or consul.leader is None:
        return ""
    return consul.leader.process.host.name


def _is_running_if_enabled(process: Process) -> bool:
    return process.running or not process.enabled or process.boot is None
