"""Start a sampled fault in a world, and decide on the at-boot faults that follow it."""

from bisect import bisect_left
from itertools import accumulate

from sengu.experiments.estimate.annual.sampling import Injection
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.simulation.recording.driven_world import DrivenWorld
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.simulation.world.patch_days import begin_round
from sengu.models.assembly.faults.effects import site_fault_stream
from sengu.sim.fault_sources import TriggeredSource

Armed = dict[TriggeredSource, int]
"""The at-boot faults that occur at the next boot of their hosts, with the boots so far."""


def inject(run: DrivenWorld, source: IncidentSource, injection: Injection) -> Armed:
    """Start a fault; for an at-boot fault, start one that boots its host."""
    if source.follows:
        return _inject_at_boot(run, source, injection)
    for host in source.exposed_hosts:
        stream = site_fault_stream(run.kernel, source.cause, source.target, host)
        stream.put(float(host in injection.spared))
    armed = _arm(run, source, injection)
    _start(run, source, injection.quantile)
    return armed


def count_boot_faults(armed: Armed) -> int:
    """Return how many of the armed faults have occurred."""
    return sum(source.triggers > boots for source, boots in armed.items())


def _inject_at_boot(run: DrivenWorld, source: IncidentSource, injection: Injection) -> Armed:
    """Draw the fault that boots the host, and decide whether the at-boot fault follows it.

    That fault may boot more hosts. Their at-boot faults are drawn if they come earlier in the
    world's order, and else suppressed. The harms that each adds then sum to the harm of all.
    """
    boot_sources = list(run.world.boot_sources.items())
    own, host = boot_sources[source.number]
    bounds = list(accumulate(source.follows_shares))
    position = run.kernel.stream("annual", "boot").uniform_at(injection.nonce) * bounds[-1]
    earlier = source.follows[bisect_left(bounds, position)]
    if earlier.exposed_hosts:
        site_fault_stream(run.kernel, earlier.cause, earlier.target, host).put(0.0)
    armed = {}
    for later, its_host in boot_sources[source.number + 1 :]:
        if its_host in earlier.booted_hosts:
            later.decide_next(occurs=False)
    own.decide_next(occurs=injection.has_boot_faults)
    if injection.has_boot_faults:
        armed[own] = own.triggers
        if injection.quantile is not None and own.lifecycle.duration_source:
            _, stream = own.lifecycle.duration_source
            stream.put(injection.quantile)
    _start(run, earlier, None)
    return armed


def _arm(run: DrivenWorld, source: IncidentSource, injection: Injection) -> Armed:
    """Draw the at-boot faults of the hosts that a fault boots, or suppress them."""
    armed = {}
    for boot_source, host in run.world.boot_sources.items():
        if host not in source.booted_hosts:
            continue
        if not injection.has_boot_faults:
            boot_source.decide_next(occurs=False)
        elif boot_source.is_next_drawn:
            armed[boot_source] = boot_source.triggers
    return armed


def _start(run: DrivenWorld, source: IncidentSource, quantile: float | None) -> None:
    if work := source.planned:
        begin_round(run.world, source.cause, work, resolve_targets(work, run.world.service.design))
        run.kernel.run_until(run.kernel.now + 1)
    else:
        run.trigger(source.number, quantile)
