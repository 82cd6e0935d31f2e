"""The mysqlfailover instances of a MySQL group, acting as its failover manager."""

from collections.abc import Collection, Iterator, Mapping
from typing import ClassVar, Final

from sengu.models.base.fencing.actions import Fencing
from sengu.models.base.fencing.names import MAKE_WRITABLE
from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.network.server import Server
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.models.base.stores.failover import MaintenanceCommands, ManagerOf
from sengu.models.base.stores.stages import Stage
from sengu.models.base.stores.store import Clusters
from sengu.models.base.system import Lane
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.consul.spec import REGISTER_SCRIPT, HooksSpec
from sengu.models.mysql.semisync import describe_blocked_replica
from sengu.models.mysql.store import MySqlStore
from sengu.models.mysqlfailover.hooks import ActionScript, ConsulScripts, Hooks, MasterQuery
from sengu.models.mysqlfailover.restart import (
    list_final_commands,
    list_stop_commands,
    start_command,
)
from sengu.models.mysqlfailover.spec import MonitorSpec
from sengu.models.mysqlfailover.tool import MysqlFailover
from sengu.sim.network import Network


class FailoverMonitors(ManagerOf[MySqlStore]):
    """The mysqlfailover instances that monitor one group."""

    title: ClassVar[str] = "mysqlfailover"
    network: Final[Network]
    programs: Final[tuple[MysqlFailover, ...]]
    specs: Final[Mapping[str, MonitorSpec]]

    def __init__(self, infra: Infrastructure, store: MySqlStore, clusters: Clusters) -> None:
        """Start the monitors in the steady state."""
        super().__init__(infra, store)
        self.network = infra.network
        self.specs = infra.design.mysqlfailover
        consul: ConsulCluster | None = clusters.get("consul")
        self.fencing = Fencing(infra, store)

        tools = []
        for name, spec in sorted(infra.design.mysqlfailover.items()):
            if spec.of != store.name:
                continue

            process = infra.table.make(name, spec.host, spec.restart, spec.start_at_boot)
            published = store.spec.published
            scripts = _bind_scripts(spec, consul, published) if consul and published else None
            hooks = _create_hooks(spec, self.fencing, scripts)
            if MAKE_WRITABLE in spec.actions:
                store.first_master.read_only = False

            tool = MysqlFailover(process, infra.network, spec, store.on_hosts, hooks)
            process.start()
            tool.settle()
            tools.append(tool)
        self.programs = tuple(tools)

    # Measurement -------------------------------------------------------------------------------

    def would_promote(self, replica: Server, lost_host: str) -> bool:
        """Return whether operators, or a monitor on another host, would replace the master."""
        if self.has_manual_failover:
            return True
        return any(_would_replace(tool, lost_host) for tool in self.programs)

    @property
    def stage(self) -> Stage:
        """The stage of the most advanced monitor.

        A hung monitor counts because it will resume. A monitor does not count if it has exited, is
        in ``fail`` mode, or can still log in to the master that it monitors.
        """
        phases = {tool.phase for tool in self.programs if _can_fail_over(tool)}
        if "failing-over" in phases:
            return "promote"
        if "suspects" in phases:
            return "agree"
        return "detect" if "calm" in phases else "repair"

    @property
    def obstacle(self) -> Cause:
        """The reason why no monitor can fail over, if there is one."""
        if any(tool.is_blocked for tool in self.programs):
            return describe_blocked_replica(self.store.servers.values())

        modes = {tool.mode for tool in self.programs if tool.process.alive}
        is_down = all(tool.phase in ("gone", "starting") for tool in self.programs)
        if is_down and self.fencing is not None and self.fencing.obstacle:
            return self.fencing.obstacle

        if not modes:
            hosts = tuple(tool.process.host.name for tool in self.programs)
            if all(tool.process.host.down for tool in self.programs):
                return Cause(
                    "mysqlfailover on {} died with its host",
                    (hosts,),
                    key="mysqlfailover-host-down",
                )
            return Cause("mysqlfailover on {} is not running", (hosts,), key="mysqlfailover-down")

        if modes == {"fail"}:
            return Cause(
                "mysqlfailover is in mode fail, so it promotes no replica",
                key="mysqlfailover-mode-fail",
            )
        return NO_CAUSE

    @property
    def detects_hung_server(self) -> bool:
        """Whether a monitor's queries have a timeout; see ``connections.py``."""
        return any(tool.spec.connector_timeout is not None for tool in self.programs)

    @property
    def detection_gap(self) -> Cause:
        """The reason for slow detection of a silent master: queries have no timeout."""
        if self.detects_hung_server:
            return NO_CAUSE

        reaches_master = all(self._can_reach(tool, tool.master) for tool in self.programs)
        if reaches_master and all(tool.master.process.host.running for tool in self.programs):
            return NO_CAUSE

        return Cause(
            "its query to an unresponsive host blocks until TCP times out",
            key="tcp-timeout",
            brief="waiting for a TCP timeout",
        )

    @property
    def detection_ns(self) -> int:
        """The maximum time that the slowest monitor needs to detect a dead mysqld, in ns.

        This bound holds while the master's host answers. Detecting a silent host takes about 15
        minutes, which counts as a missed failure.
        """
        return max(tool.spec.detection_ns for tool in self.programs)

    @property
    def lanes(self) -> tuple[Lane, ...]:
        """The timeline lanes of the monitors."""
        return tuple(_build_lane(tool) for tool in self.programs)

    # For operators --------------------------------------------------------------------------------

    def find_hook_host(self, script: str, master: Server) -> str:
        """Return the host of a reachable monitor with this hook.

        Without any monitor that publishes the master, the operator uses a copy on the master.
        """
        reachable = (tool for tool in self.programs if self._can_reach(tool, master))
        specs = (self.specs[tool.process.runs] for tool in reachable)
        publishers = [spec for spec in specs if REGISTER_SCRIPT in spec.actions]
        if not publishers:
            return super().find_hook_host(script, master)

        return next((spec.host for spec in publishers if script in spec.actions), "")

    def programs_to_restart(self, master: Server) -> tuple[str, ...]:
        """Return the reachable monitors that would not fail over from this master."""
        paths = []
        for tool in self.programs:
            can_restart = self._can_reach(tool, master) and not tool.process.held_down
            if can_restart and _needs_restart(tool, master):
                paths.append(tool.process.path)
        return tuple(paths)

    def _can_reach(self, tool: MysqlFailover, master: Server) -> bool:
        """Return whether the monitor's host is up and can reach the master."""
        own_host = tool.process.host
        master_host = master.process.host
        return own_host.running and self.network.route(own_host.name, master_host.name).open

    def restart(self, master: Server) -> None:
        """Restart each monitor with --force and the current topology, and move any address."""
        if self.fencing is not None:
            self.fencing.has_aborted = False
            self.fencing.place_addresses(master)

        for tool in self.programs:
            slaves = _list_slaves(tool, master)
            if slaves and self._can_reach(tool, master):
                tool.restart_with(master.process.host.name, slaves)

    def restart_commands(self, master: Server) -> tuple[str, ...]:
        """Return the shell commands that correspond to `restart`."""
        commands: list[str] = []
        for tool in self.programs:
            host = tool.process.host.name
            commands += list_stop_commands(host, tool.spec, _describe_roles(tool, master))
            commands.append(start_command(host))
            commands += list_final_commands(host, tool.spec)
        return tuple(commands)

    def prepare_maintenance(self, targets: Collection[str]) -> MaintenanceCommands:
        """Kill the monitors that the work would send SIGTERM, and force their next start."""
        master = self.store.authoritative
        before: list[str] = []
        after: list[str] = []
        for tool in self.programs:
            host = tool.process.host.name
            if host not in targets and tool.process.path not in targets:
                continue

            tool.kill_for_restart()
            new_roles = ""
            if master is not None and master.process.host.name != tool.command_line.master:
                new_roles = _describe_roles(tool, master)
                tool.set_roles(master.process.host.name, _list_slaves(tool, master))

            before += list_stop_commands(host, tool.spec, new_roles)
            after += list_final_commands(host, tool.spec)
        return MaintenanceCommands(tuple(before), tuple(after))


def _describe_roles(tool: MysqlFailover, master: Server) -> str:
    """Return the changes to the command line for a new master.

    It must leave --slaves. Otherwise the tool fails with "The master and one of the slaves are the
    same host and port" (``scripts/mysqlfailover.py`` of MySQL Utilities 1.5.3).
    """
    new = master.process.host.name
    slaves = ",".join(name for name in _list_hosts(tool) if name != new)
    return f"set --master={new} --slaves={slaves}, and remove {new} from --candidates"


def _list_slaves(tool: MysqlFailover, master: Server) -> tuple[str, ...]:
    """Return the hosts that replicate from ``master``, in their configured order."""
    return tuple(host for host in _list_hosts(tool) if tool.servers[host].master is master)


def _list_hosts(tool: MysqlFailover) -> list[str]:
    """Return all servers in their configured order, which decides the next promotion."""
    configured = (tool.spec.master, *tool.spec.slaves)
    return list(dict.fromkeys((*configured, *tool.servers)))


def _would_replace(tool: MysqlFailover, lost_host: str) -> bool:
    """Return whether this monitor would fail over if a host were lost."""
    survives = tool.process.running and tool.process.host.name != lost_host
    if not survives or tool.mode == "fail":
        return False

    can_promote = tool.has_usable_slave and not any(
        slave.is_sql_thread_blocked for slave in tool.slaves
    )
    return can_promote and tool.master.process.host.name == lost_host


def _needs_restart(tool: MysqlFailover, master: Server) -> bool:
    if not tool.process.alive or tool.is_blocked:
        return True

    ignores_slave = any(tool.link(slave).is_abandoned and slave.listening for slave in tool.slaves)
    if ignores_slave:
        return True

    has_fallen_back = tool.mode == "fail" and tool.spec.failover_mode != "fail"
    if has_fallen_back:
        return True

    return tool.phase in ("calm", "starting") and tool.master.address != master.address


def _can_fail_over(tool: MysqlFailover) -> bool:
    """Return whether this monitor is failing over, or could still start a failover."""
    if not tool.process.alive or tool.is_blocked:
        return False
    if tool.phase == "failing-over":
        return True
    return tool.mode != "fail" and tool.connections.connect_outcome(tool.master) != "open"


def _bind_scripts(spec: MonitorSpec, consul: ConsulCluster, names: HooksSpec) -> ConsulScripts:
    """Return the Consul scripts of a monitor, with the agents that they call."""
    local = consul.http(spec.host)
    if spec.register_retry is None:
        return ConsulScripts(names, local)

    servers = tuple(map(consul.http, consul.servers))
    return ConsulScripts(names, local, servers, spec.register_retry)


def _create_hooks(spec: MonitorSpec, fencing: Fencing, consul: ConsulScripts | None) -> Hooks:
    """Create the scripts that a design names."""
    scripts = {}
    for name, actions in spec.hooks.items():
        if actions:
            aborts = name == "exec_before" and spec.aborts_unfenced
            scripts[name] = ActionScript(actions, fencing, spec.fencing, consul, aborts=aborts)

    fail_check = MasterQuery(spec.fencing.timeout) if spec.exec_fail_check else None
    return Hooks(exec_fail_check=fail_check, **scripts)


def start_mysqlfailover(
    infra: Infrastructure, stores: Mapping[str, MySqlStore], clusters: Clusters
) -> Iterator[FailoverMonitors]:
    """Start the monitors of each MySQL group that has any."""
    monitored = {monitor.of for monitor in infra.design.mysqlfailover.values()}
    for name in sorted(monitored):
        yield FailoverMonitors(infra, stores[name], clusters)


def _build_lane(tool: MysqlFailover) -> Lane:
    """Return a monitor's timeline lane, which shows its phase, or that it is in ``fail`` mode."""

    def phase() -> str:
        if tool.process.alive and not tool.process.running:
            return "frozen"
        # In fail mode the tool keeps monitoring, and exits at the master's next failure.
        if tool.phase == "calm" and tool.mode == "fail":
            return "mode fail"
        return tool.phase

    return Lane(tool.process.path, "monitor", phase)
