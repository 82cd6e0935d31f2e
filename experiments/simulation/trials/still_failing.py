"""Diagnose what is still failing at the end of a trial."""

from typing import Final

from sengu.experiments.simulation.world.service_state import AvailabilityClass
from sengu.experiments.simulation.world.world import World
from sengu.models.application.application import Application
from sengu.models.application.pool import Pool

FAILING: Final[frozenset[AvailabilityClass]] = frozenset({"down", "degraded", "split-brain"})
"""The availability classes in which requests fail, or writes will be lost later."""


def describe_failures(world: World) -> dict[str, str]:
    """Return why requests fail or writes will be lost, by the path of each affected process.

    Also reports a split brain that users do not notice. Dead instances are not reported while all
    requests succeed.
    """
    if world.service.availability_class not in FAILING:
        return {}

    reasons = {}
    for store in world.stores.values():
        if len(store.writable_masters) > 1:
            for master in store.writable_masters:
                reasons[master.address] = "both accept writes"

    for instance in world.instances:
        if reason := _describe_failure(world, instance):
            reasons[instance.process.path] = reason
    return reasons


def _describe_failure(world: World, instance: Application) -> str:
    if not instance.process.running:
        return "not running"

    for pool in instance.pools:
        if reason := _describe_pool_failure(world, pool):
            return reason

    if instance.is_overloaded:
        return "receives more requests than it can serve"

    for call in instance.calls:
        if call.success_share_for(()) < 1.0:
            lookup = instance.spec.calls[call.callee].lookup
            unknown_name = _describe_unknown_name(world, call.callee, lookup)
            return unknown_name or f"calls to {call.callee} fail"
    return ""


def _describe_unknown_name(world: World, target: str, lookup: str | None) -> str:
    """Return why the name ``lookup`` never resolves, or an empty string if the name is valid."""
    design = world.service.design
    consul = world.consul
    if lookup is None or consul is None:
        return ""

    answer = consul.dns.answer(lookup, min(consul.agents))
    if answer.addresses:
        return ""

    service = design.service_of(target)
    if service is None or design.consul is None:
        text = f"the name {lookup} does not resolve; Consul has no service for {target}"
        return text if ".service." in lookup else ""

    correct_name = design.consul.format_dns_name(service)
    if lookup == correct_name:
        return ""
    return f"the name {lookup} does not resolve; use {correct_name}"


def _describe_pool_failure(world: World, pool: Pool) -> str:
    if blocking := pool.blocking_server:
        return f"{blocking.address} {blocking.refusal.reason}"

    server = pool.server
    if server is None:
        if unknown := _describe_unknown_name(world, pool.store, pool.spec.lookup):
            return unknown
        addresses = " or ".join(candidate.address for candidate in pool.resolution.servers)
        if addresses:
            return f"no connection to {addresses}"
        return f"cannot find a master of {pool.store}"

    if pool.write_target is not None:
        replaced = world.managers[pool.store].is_superseded(server)
        return f"writes to {server.address}, which has been replaced" if replaced else ""
    if pool.reached_server is None:
        return f"no answer from {server.address}"
    if server.is_master:
        return f"{server.address} {server.refusal.reason}"

    candidates = pool.resolution.servers
    if server in candidates and not any(candidate.is_master for candidate in candidates):
        return f"uses an address that still routes to {server.address}, which is not the master"
    return f"keeps its connection to {server.address}, which is no longer the master"
