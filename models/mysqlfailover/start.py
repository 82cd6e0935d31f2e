"""The start-up of mysqlfailover: connect, discover replicas and register.

Source: ``auto_failover`` in ``rpl_admin.py``, and ``check_privileges`` in ``topology.py``. The
latter connects to each candidate, so all must be reachable at start-up.

The tool registers with a row in ``mysql.failover_console`` on the master (``register_instance`` in
``failover_console.py``). The row is not replicated and outlives the tool. A tool that finds such a
row, even its own from before a restart, falls back to ``fail`` mode.
"""

from typing import TYPE_CHECKING, Final

from sengu.models.base.hosts.thread import ProgramExit, Wait, Work
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    from sengu.models.mysqlfailover.tool import MysqlFailover


def register(tool: MysqlFailover, *, clear: bool = False) -> bool:
    """Register on the master, or fall back to ``fail`` mode. Return whether the mode changed.

    ``clear`` removes any existing registration first, as ``--force`` does at start-up.
    """
    if tool.mode == "fail":
        return False

    master = tool.master
    if clear:
        master.failover_console = ""
    if master.failover_console:
        tool.mode = "fail"
        tool.record("failover-mode", mode="fail", registered=master.failover_console)
        return True

    master.failover_console = tool.process.path
    return False


def unregister_slaves(tool: MysqlFailover) -> None:
    """Drop the registration table on all connected replicas, even if another monitor uses it."""
    if tool.mode == "fail":
        return
    for slave in tool.slaves:
        if tool.connections.is_responsive(tool.link(slave)):
            slave.failover_console = ""


def unregister(tool: MysqlFailover) -> None:
    """Drop the registration table on the master, unless the tool is in ``fail`` mode."""
    if tool.mode != "fail":
        tool.master.failover_console = ""


# "Failover console will start in 10 seconds", printed after the fallback to mode fail.
_NOTICE_NS: Final = 10 * NS_PER_S


def start_up(tool: MysqlFailover) -> Work[None]:
    """Run the steps before the loop. Raises ProgramExit if a required server is unreachable."""
    connections = tool.connections
    if tool.exit_reason == "master-unreachable" and tool.process.supervisor is not None:
        # Each further start would fail alike, too slowly for systemd's start limit, so the whole
        # restart loop is simulated as one wait.
        yield Wait(None, lambda: connections.connect_outcome(tool.master) != "silent")
    tool.exit_reason = ""

    connected = yield from connections.connect(tool.master_link)
    if not connected:
        raise ProgramExit("master-unreachable")

    for slave in tool.slaves:
        connected = yield from connections.connect(tool.link(slave))
        if not connected:
            # ``_connect_to_servers`` keeps no object for it, so ``get_health`` never reconnects.
            tool.link(slave).is_abandoned = True
            tool.record("cannot-connect-to-slave", slave=slave.address)
    yield from discover(tool)

    for name in tool.command_line.candidates:
        link = tool.link(tool.servers[name])
        if link.is_current:
            continue
        connected = yield from connections.connect(link)
        if not connected:
            raise ProgramExit("candidate-unreachable")

    unregister_slaves(tool)
    tool.record("registering", server=tool.master.address)
    fell_back = register(tool, clear=tool.command_line.force)
    if fell_back:
        yield from connections.sleep(_NOTICE_NS)

    check_errant(tool)
    tool.record("started", mode=tool.mode, master=tool.master.address)
    tool.phase = "calm"


def discover(tool: MysqlFailover) -> Work[None]:
    """Add the replicas that the master lists, if discovery is enabled."""
    for server in tool.new_slaves():
        connected = yield from tool.connections.connect(tool.link(server))
        if connected:
            tool.slaves = (*tool.slaves, server)
            tool.discovered = (*tool.discovered, server)
            tool.record("discovered", slave=server.address)


def check_errant(tool: MysqlFailover) -> None:
    """Log changes in errant transactions. With ``--pedantic``, exit if there are any."""
    errant = tool.find_errant_replicas()
    if errant != tool.errant_replicas:
        tool.errant_replicas = errant
        if errant:
            tool.record("errant-transactions", slaves=" ".join(errant))

    if errant and tool.spec.pedantic:
        raise ProgramExit("errant-transactions")
