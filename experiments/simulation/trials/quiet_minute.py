"""Simulate a short time without faults, to check that a design works at all."""

from collections.abc import Mapping
from typing import Final, NamedTuple

from sengu.experiments.simulation.trials.still_failing import describe_failures
from sengu.experiments.simulation.trials.trial import TrialConfig, build_idle_trial, run_trial
from sengu.experiments.simulation.world.world import World
from sengu.models.application.application import Application
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import NS_PER_S

_LASTS_NS: Final = 60 * NS_PER_S

_RENEWALS: Final = 20
"""Heuristic: after this many connections in a row, a client has met each server of a proxy."""


class Failure(NamedTuple):
    """The reason why a design fails without any fault, and the path of the key responsible."""

    reason: str
    path: tuple[str, ...]


def failure_without_faults(design: DesignSpec) -> Failure | None:
    """Return why a design is down or in split brain without any fault; None if it is healthy."""
    world = run_trial(TrialConfig(design, (), _LASTS_NS)).world
    if world.service.availability_class not in ("down", "split-brain"):
        return None

    reasons = describe_failures(world)
    for name, instances in world.applications.items():
        for instance in instances:
            if reason := reasons.get(instance.process.path):
                return _failure(world, design, name, instance, reason)
    return Failure(f"the availability class is {world.service.availability_class}", ())


def is_protected_without_faults(design: DesignSpec) -> bool:
    """Return whether a healthy design would survive the loss of any one master or backend host."""
    return run_trial(TrialConfig(design, (), _LASTS_NS)).world.service.is_protected


def splits_without_faults(design: DesignSpec) -> bool:
    """Return whether clients cause a split brain merely by renewing their connections."""
    lifetime_ns = 0
    for application in design.applications.values():
        for use in application.stores.values():
            lifetime_ns = max(lifetime_ns, use.max_lifetime or 0)
    if not lifetime_ns:
        return False

    world = build_idle_trial(TrialConfig(design, (), _RENEWALS * lifetime_ns)).world
    for renewal in range(1, _RENEWALS + 1):
        world.kernel.run_until(renewal * lifetime_ns)
        if world.service.availability_class == "split-brain":
            return True
    return False


def _failure(
    world: World, design: DesignSpec, name: str, instance: Application, reason: str
) -> Failure:
    """Attribute the failure of an instance to a store, a callee or the application itself."""
    for pool in instance.pools:
        if pool.write_target is None:
            server = pool.server or pool.blocking_server
            option = server.refusal.option if server is not None and server.is_master else ""
            path = _find_option_path(design, pool.store, option)
            return Failure(
                f"{name} cannot write to {pool.store}: {reason}",
                path or ("applications", name, "stores", pool.store),
            )

    for call in instance.calls:
        if not call.shares:
            path = "applications", name, "calls", call.callee
            return Failure(f"{name} cannot serve requests: {reason}", path)

    calls = (spec.calls[name] for spec in design.applications.values() if name in spec.calls)
    has_idle_peer = any(not peer.load_per_s for peer in world.applications[name])
    uses_first_address = any(call.resolver == "system" for call in calls)
    if instance.is_overloaded and has_idle_peer and uses_first_address:
        reason = (
            f"one instance {reason} while another is idle, because callers use the first address "
            "of a name. Spread them with a load balancer or 'resolver: consul'"
        )
    return Failure(f"{name} cannot serve requests: {reason}", ("applications", name))


def _find_option_path(design: DesignSpec, store: str, option: str) -> tuple[str, ...]:
    """Return the path of a store's option, in whichever block defines it."""
    for key in type(design).model_fields:
        block = getattr(design, key)
        if option and isinstance(block, Mapping) and hasattr(block.get(store), option):
            return key, store, option
    return ()
