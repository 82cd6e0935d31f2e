"""The failover procedure, step by step, including how each step fails.

Source: ``failover`` in ``topology.py``, followed by ``run_auto_failover`` in ``rpl_admin.py``. The
main consequences:

- The tool connects to the candidates without error handling, so it exits if one of them is down.
- It promotes the first eligible server, not the most advanced one. That server fetches missing
  transactions from the others, but a timeout of this step is ignored.
- Only a hook can stop the old master from accepting writes.
- Any exception terminates the tool and leaves the topology half changed.

In the model, only CHANGE MASTER, waits and name lookups take time.
"""

from typing import TYPE_CHECKING, Final

from sengu.models.base.hosts.thread import ProgramExit, Wait, Work
from sengu.models.mysql.server import MySqlServer
from sengu.models.mysqlfailover.hooks import run_script
from sengu.models.mysqlfailover.start import discover, register, unregister_slaves
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    from sengu.models.mysqlfailover.tool import MysqlFailover

# "Failover console will restart in 5 seconds", hard-coded.
_PAUSE_NS: Final = 5 * NS_PER_S


def fail_over(tool: MysqlFailover) -> Work[None]:
    """Promote a new master. Raises ProgramExit on failure, or if the mode is ``fail``."""
    old = tool.master
    tool.record("master-is-confirmed-down", master=old.address)
    tool.master_link.close()

    if tool.mode == "fail":
        tool.record("failover-not-enabled")
        yield from _run_post_failover(tool, old, None)
        raise ProgramExit("mode-fail")

    tool.record("failover-starting", mode=tool.mode)
    new = yield from _choose_candidate(tool)
    tool.record("will-become-the-new-master", server=new.address)

    yield from _check_slaves_status(tool)
    yield from _prepare_candidate(tool, new)
    tool.record("creating-replication-user", server=new.address)
    yield from _await_sql_thread(tool, new)

    # From here on the tool regards the new server as the master, even if a later step fails.
    tool.watched = new
    connected = yield from tool.connections.connect(tool.link(new))
    if not connected:
        raise ProgramExit("new-master-unreachable")

    yield from run_script(tool, "exec-before", tool.hooks.exec_before, old, new)
    yield from _switch_slaves(tool, new)
    yield from run_script(tool, "exec-after", tool.hooks.exec_after, old, new)

    yield from _check_slaves(tool, new)
    tool.record("failover-complete", master=new.address)
    yield from _finish(tool, old, new)


# Steps 1 and 2: choose the candidate -------------------------------------------------------------


def _choose_candidate(tool: MysqlFailover) -> Work[MySqlServer]:
    """Return the first eligible candidate (``find_best_slave``).

    In mode auto, fall back to the first eligible replica.
    """
    connections = tool.connections
    for name in tool.command_line.candidates:
        candidate = tool.servers[name]
        connected = yield from connections.connect(tool.link(candidate))
        if not connected:
            tool.record("candidate-unreachable", server=candidate.address)
            raise ProgramExit("candidate-unreachable")
        if _is_eligible(tool, candidate):
            return candidate
        tool.record("candidate-not-eligible", server=candidate.address)

    if tool.mode == "auto":
        for slave in tool.slaves:
            answered = yield from connections.ask(tool.link(slave))
            if answered and _is_eligible(tool, slave):
                return slave

    tool.record("no-candidate-found")
    raise ProgramExit("no-candidate-found")


def _is_eligible(tool: MysqlFailover, server: MySqlServer) -> bool:
    """With ``--force``, a missing account is only a warning (``_check_candidate_eligibility``)."""
    return server.is_eligible or tool.command_line.force


# Steps 4 and 5: check the replicas and catch up --------------------------------------------------


def _live_slaves(tool: MysqlFailover) -> Work[tuple[MySqlServer, ...]]:
    """Return the replicas that answer a query. A silent one blocks the tool until TCP times out."""
    live: list[MySqlServer] = []
    for slave in tool.slaves:
        answered = yield from tool.connections.ask(tool.link(slave))
        if answered:
            live.append(slave)
    return tuple(live)


def _check_slaves_status(tool: MysqlFailover) -> Work[None]:
    """Warn about dead or stopped replicas. With ``--pedantic``, exit if there are any."""
    live = yield from _live_slaves(tool)
    for slave in tool.slaves:
        if slave not in live:
            problem = "not-alive"
        elif slave.master is None:
            problem = "no-slave"
        elif slave.relay_wait_ns() is None:
            problem = "sql-thread"
        else:
            continue

        tool.record("slave-problem", slave=slave.address, problem=problem)
        if tool.spec.pedantic:
            raise ProgramExit("slave-problem")


def _prepare_candidate(tool: MysqlFailover, new: MySqlServer) -> Work[None]:
    """Fetch missing transactions from each live replica (``_prepare_candidate_for_failover``)."""
    tool.record("preparing-candidate", server=new.address)
    yield from _check_aliases(tool)

    for slave in tool.slaves:
        answered = yield from tool.connections.ask(tool.link(slave))
        if not answered:
            continue

        wait_ns = slave.relay_wait_ns()
        if wait_ns is not None:
            yield from tool.connections.sleep(min(wait_ns, tool.spec.timeout))
            yield from _query(tool, slave, "relay-log-wait")
        if slave is not new:
            yield from _catch_up(tool, new, slave)


def _catch_up(tool: MysqlFailover, new: MySqlServer, slave: MySqlServer) -> Work[None]:
    sources = new.count_missing_sources(slave)
    if not sources:
        return

    yield from _query(tool, new, "catch-up")
    yield from _stop_slave(tool, new)

    # FLUSH TABLES WITH READ LOCK on the replica has no timeout.
    yield from _query(tool, slave, "flush-tables")
    needed_ns = new.fetch_from(slave)
    if tool.spec.clears_read_only and slave.read_only:
        slave.set_read_only(False)

    # --timeout applies to each source UUID in turn.
    limit_ns = sources * tool.spec.timeout
    tool.record("catching-up", server=new.address, source=slave.address)
    yield from tool.connections.sleep(min(needed_ns, limit_ns))
    if needed_ns > limit_ns:
        # The wait returns -1, which the tool ignores, so the remaining transactions are lost.
        tool.record("catch-up-timed-out", server=new.address, source=slave.address)

    yield from _query(tool, new, "catch-up")
    yield from _stop_slave(tool, new)


def _await_sql_thread(tool: MysqlFailover, slave: MySqlServer) -> Work[None]:
    """Wait without a timeout for the SQL thread's commit, as CREATE USER and STOP SLAVE do."""
    if slave.is_sql_thread_blocked:
        tool.record("statement-blocked", slave=slave.address)
        yield Wait(None, lambda: not slave.is_sql_thread_blocked)


def _stop_slave(tool: MysqlFailover, slave: MySqlServer) -> Work[None]:
    yield from _await_sql_thread(tool, slave)
    if slave.process.alive:
        slave.stop_slave()


def _check_aliases(tool: MysqlFailover) -> Work[None]:
    """Wait for the forward and reverse DNS lookups of ``is_alias`` in ``server.py``."""
    stream = tool.kernel.stream(tool.path, "alias-check")
    yield from tool.connections.sleep(tool.spec.alias_check.sample_ns(stream))


def _query(tool: MysqlFailover, server: MySqlServer, step: str) -> Work[None]:
    """Send a statement without error handling. Raises ProgramExit if it fails."""
    answered = yield from tool.connections.ask(tool.link(server))
    if not answered:
        raise ProgramExit(f"{step}-failed")


# Steps 8 to 11: switch the replicas --------------------------------------------------------------


def _switch_slaves(tool: MysqlFailover, new: MySqlServer) -> Work[None]:
    tool.record("stopping-slaves")
    for slave in (yield from _live_slaves(tool)):
        yield from _stop_slave(tool, slave)

    yield from _check_aliases(tool)
    tool.slaves = tuple(slave for slave in tool.slaves if slave is not new)
    tool.discovered = tuple(slave for slave in tool.discovered if slave is not new)

    tool.record("switching-slaves-to-new-master")
    for slave in (yield from _live_slaves(tool)):
        slow_factor = tool.process.host.slow_factor * slave.process.host.slow_factor
        takes_ns = round(tool.spec.query_times.change_master * slow_factor)
        yield from tool.connections.sleep(takes_ns)
        yield from _query(tool, slave, "change-master")
        slave.change_master(new)

    yield from _query(tool, new, "reset-slave-all")
    tool.record("disconnecting-new-master-as-slave", server=new.address)
    new.stop_slave()
    new.reset_slave_all()

    tool.record("starting-slaves")
    for slave in (yield from _live_slaves(tool)):
        slave.start_slave()


# Steps 13 and 14: check and register -------------------------------------------------------------


def _check_slaves(tool: MysqlFailover, new: MySqlServer) -> Work[None]:
    """Wait up to ``--ping`` seconds for each replica to connect (``_check_all_slaves``).

    The real check cannot fail, because its loop ends before the branch that reports an error.
    """
    network = tool.connections.network
    for slave in (yield from _live_slaves(tool)):
        route = network.route(slave.process.host.name, new.process.host.name)
        can_connect = route.open and new.process.running and new.listening
        if not can_connect:
            yield from tool.connections.sleep(tool.spec.ping)


def _finish(tool: MysqlFailover, old: MySqlServer, new: MySqlServer) -> Work[None]:
    tool.slaves = tuple(slave for slave in tool.slaves if slave not in tool.discovered)
    tool.discovered = ()
    yield from discover(tool)

    yield Wait(tool.kernel.now + _PAUSE_NS)
    yield from _run_post_failover(tool, old, new)

    unregister_slaves(tool)
    tool.record("registering", server=new.address)
    yield from _query(tool, new, "register")
    register(tool)


def _run_post_failover(
    tool: MysqlFailover, old: MySqlServer, new: MySqlServer | None
) -> Work[None]:
    yield from run_script(tool, "exec-post-failover", tool.hooks.exec_post_failover, old, new)
