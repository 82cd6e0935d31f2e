"""Explain why a name keeps sending callers to a failed instance, or clients to an old master."""

from collections.abc import Iterable
from typing import get_args

from sengu.experiments.simulation.trials.master_terms import master_cause
from sengu.experiments.simulation.world.world import World
from sengu.models.application.call import Call
from sengu.models.application.pool import Pool
from sengu.models.application.spec import VipProvider
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.connection import End
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.models.base.stores.failover import describe_lost_majority


def describe_stale_name(world: World, backend: Process) -> Cause:
    """Return why callers still use ``backend`` while they reach a healthy instance, if so."""
    calls = (call for caller in world.instances for call in caller.calls)
    for call in calls:
        is_used = any(target.share and target.backend.process is backend for target in call.shares)
        has_alternative = any(
            peer.process is not backend and peer.process.running and peer.success_share == 1.0
            for peer in world.service.applications[call.callee]
            if world.network.route(call.process.host.name, peer.process.host.name).open
        )
        if not (is_used and has_alternative and call.spec.resolver in ("consul", "system")):
            continue

        if cause := _describe_failed_fallback(world, call, backend):
            return cause
        if _uses_static_hosts_file(world, call):
            return Cause(
                f"the first line for {call.callee} in the hosts file points to an unavailable "
                "instance, and callers try no other",
                key=f"hosts-file-first-line/{call.callee}",
            )
        if _is_lost(world, backend) and (gap := _describe_consul_gap(world, call.process)):
            name = f"the name of {call.callee}"
            text = f"{name} still points to an unavailable instance, because its callers {{}}"
            return Cause(text, (gap,), key=f"stale-instance-name/{call.callee}")
    return NO_CAUSE


def resolves_to_master(world: World, pool: Pool) -> bool:
    """Return whether a pool has the address of a writable master.

    A replaced master beyond a partition does not count: only the new address would help.
    """
    manager = world.managers[pool.store]
    masters = {*pool.resolution.servers} & {*manager.store.writable_masters}
    for master in masters:
        is_reachable = world.network.route(pool.process.host.name, master.process.host.name).open
        if is_reachable or not manager.is_superseded(master):
            return True
    return False


def describe_stale_master_name(world: World, pool: Pool) -> Cause:
    """Return why the name that a pool looks up is not that of the writable master, if so."""
    if pool.spec.resolver not in ("consul", "system") or resolves_to_master(world, pool):
        return NO_CAUSE

    name = f"the name of {pool.store}"
    if pool.spec.runtime == "nginx":
        return Cause(
            f"clients resolve {name} only at start-up, and keep the old master's address",
            key=f"master-resolved-once/{pool.store}",
        )
    if _uses_static_hosts_file(world, pool):
        return Cause(
            f"the hosts file still lists the old master of {pool.store}",
            key=f"hosts-file-old-master/{pool.store}",
        )

    if pool.resolution.servers:
        text = f"a $master accepts writes, but {name} still points to the old master"
        key = f"stale-name/{pool.store}"
    else:
        text = f"a $master accepts writes, but {name} does not resolve"
        key = f"empty-name/{pool.store}"

    if agent := describe_halted_agent(world, pool.process):
        return master_cause(text + ", because {}", (agent,), key=f"{key}/agent")

    gap = _describe_consul_gap(world, pool.process)
    if not gap:
        return master_cause(text, key=key)

    # Without any leader, the one attempt to register the new master fails too.
    group = world.service.design.mysql.get(pool.store)
    has_hook = group and group.published
    if has_hook and world.consul and world.consul.leader is None:
        text += ", because its clients and the scripts that register it {}"
        return master_cause(text, (gap,), key=f"{key}/hooks")
    return master_cause(text + ", because its clients {}", (gap,), key=f"{key}/clients")


def describe_stale_arp(world: World, clients: Iterable[Pool | Call]) -> Cause:
    """Report that a client could reach a virtual IP, but sends to a host that has released it."""
    for client in clients:
        if client.spec.resolver not in get_args(VipProvider):
            continue

        address = world.directory.address(client.spec)
        host = client.process.host.name
        is_available = any(
            holder.has_address
            and holder.process.host.running
            and world.network.route(host, holder.host).open
            for holder in address.holders
        )
        if not is_available or address.entries[host].host is not None:
            continue

        cause = Cause(
            "clients keep a stale ARP entry for the virtual IP", key="stale-arp", kind="stale-arp"
        )
        if client.spec.resolver == "keepalived":
            return cause.suspecting("higher_prio_send_advert")
        return cause
    return NO_CAUSE


def describe_lost_naming(world: World, pool: Pool) -> Cause:
    """Report that Consul has no majority, if a pool needs it to find a new master."""
    is_needed = pool.spec.resolver in ("consul", "system") and not pool.spec.haproxy
    if world.consul is None or not is_needed or _uses_static_hosts_file(world, pool):
        return NO_CAUSE

    servers = [server.process for server in world.consul.servers.values()]
    hosts = [server.host.name for server in servers if server.running]
    for host in hosts:
        votes = sum(other == host or world.network.route(host, other).open for other in hosts)
        if 2 * votes > len(servers):
            return NO_CAUSE
    return describe_lost_majority(servers, "Consul servers")


def describe_halted_agent(world: World, client: Process) -> Cause:
    """Report that the Consul agent on a client's host is not running, if so."""
    agent = world.consul.agents.get(client.host.name) if world.consul else None
    if agent is None or agent.process.running:
        return NO_CAUSE
    if agent.process.alive:
        return Cause("the local Consul agent hangs", key="consul-agent-hung")
    return Cause("the local Consul agent is down", key="consul-agent-down")


def _is_lost(world: World, backend: Process) -> bool:
    """Return whether no other host can use a backend, so that any Consul leader would remove it.

    A backend beyond a partition may stay in the catalogue even if its callers reach the leader.
    """
    if not backend.running:
        return True

    host = backend.host.name
    others = (other for other in world.hosts if other != host)
    return not any(world.network.route(other, host).open for other in others)


def _uses_static_hosts_file(world: World, client: Call | Pool) -> bool:
    hosts_file = world.service.design.hosts_file
    if hosts_file is None or client.spec.resolver != "system":
        return False

    target = client.store if isinstance(client, Pool) else client.callee
    name = client.spec.lookup or target
    return name in hosts_file.entries


def _describe_consul_gap(world: World, client: Process) -> Cause:
    """Return why Consul cannot update a client's names, as a predicate, if it cannot."""
    consul = world.consul
    if consul is None:
        return NO_CAUSE

    reachable = [
        server
        for server in consul.servers.values()
        if server.process.running and world.network.route(client.host.name, server.host).open
    ]
    if consul.leader in reachable:
        return NO_CAUSE

    total = len(consul.servers)
    majority = total // 2 + 1
    if len(reachable) >= majority:
        return Cause("cannot reach a Consul leader", key="no-consul-leader")
    text = "cannot reach a Consul leader: they reach {} of {} servers, and a quorum is {}"
    return Cause(text, (len(reachable), total, majority), key="no-consul-quorum")


def _describe_failed_fallback(world: World, call: Call, backend: Process) -> Cause:
    """Return why a caller that knows other addresses, or knew them, stays with ``backend``."""
    spec = call.spec
    name = call.callee

    if spec.tries_next_address and len(call.resolve()) > 1:
        if End(call.process, world.network).call(backend) == "hung":
            text = (
                f"a hung instance of {name} still accepts connections, so callers do not try the "
                "next address"
            )
            if spec.library.fail_timeout_ns:
                cause = Cause(f"{text} in time", key=f"late-fallback/{name}")
                return cause.suspecting("read-timeout")
            return Cause(text, key=f"no-fallback/{name}")
        if call.dial.blocker is not None:
            text = f"requests time out before they try the next address of {name}"
            return Cause(text, key=f"timeout-before-fallback/{name}").suspecting("connect-timeout")

    if spec.runtime == "nginx" and not _uses_static_hosts_file(world, call):
        return Cause(
            f"callers resolve the name of {name} only at start-up",
            key=f"instance-resolved-once/{name}",
        )
    return NO_CAUSE
