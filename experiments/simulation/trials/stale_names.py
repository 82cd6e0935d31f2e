"""Explain why a name keeps sending callers to one failed instance of an application."""

from __future__ import annotations

from sengu.experiments.simulation.world.world import World
from sengu.models.application.call import Call
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.connection import End


def describe_stale_name(world: World, backend: Process) -> str:
    """Return why callers still use ``backend`` while another instance is healthy, or ""."""
    for call in (call for caller in world.instances for call in caller.calls):
        is_used = any(target.share and target.backend.process is backend for target in call.shares)
        has_alternative = any(
            peer.process is not backend and peer.process.running and peer.success_share == 1.0
            for peer in world.service.applications[call.callee]
        )
        if not (is_used and has_alternative and call.spec.resolver in ("consul", "system")):
            continue
        if cause := _describe_failed_fallback(world, call, backend):
            return cause
        if _uses_static_hosts_file(world, call):
            return (
                f"the first line for {call.callee} in the hosts file points to an unavailable "
                "instance, and callers try no other"
            )
        if _lacks_consul_leader(world, call):
            return (
                f"the name of {call.callee} still points to an unavailable instance, "
                "because its callers cannot reach a Consul leader"
            )
    return ""


def _uses_static_hosts_file(world: World, call: Call) -> bool:
    hosts_file = world.service.design.hosts_file
    is_listed = hosts_file is not None and (call.spec.lookup or call.callee) in hosts_file.entries
    return is_listed and call.spec.resolver == "system"


def _lacks_consul_leader(world: World, call: Call) -> bool:
    if world.consul is None:
        return False
    leader = world.consul.leader
    return leader is None or not world.network.route(call.process.host.name, leader.host).open


def _describe_failed_fallback(world: World, call: Call, backend: Process) -> str:
    """Return why a caller that knows other addresses, or knew them, stays with ``backend``."""
    spec, name = call.spec, call.callee
    if spec.tries_next_address and len(call.resolve()) > 1:
        if End(call.process, world.network).call(backend) == "hung":
            option = " in time (read-timeout)" if spec.library.fail_timeout_ns else ""
            return (
                f"a hung instance of {name} still accepts connections, so callers do not try the "
                f"next address{option}"
            )
        if call.dial.blocker is not None:
            return f"requests time out before they try the next address of {name} (connect-timeout)"
    if spec.runtime == "nginx" and not _uses_static_hosts_file(world, call):
        return f"callers resolve the name of {name} only at start-up"
    return ""
