"""Check the printed causes of a finding against meters of their own in the replayed trial."""

import re
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import Final

import sengu
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.simulation.trials.harm import harm_of
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.simulation.world.world import World
from sengu.sim.clock import parse_duration, to_seconds
from sengu.sim.metering import StateMeter

_LONG_S: Final = 90.0
"""A store that fails for this long during an outage must have a cause."""


def list_false_causes(finding: Finding, design: sengu.Design) -> Iterator[str]:
    """Yield what is wrong or missing in the causes of a finding in a design with several stores."""
    spec = sengu.Design.of(design, finding.settings).spec
    if len(spec.used_stores) < 2 or not finding.reason or finding.harm == "lost redundancy":
        return
    named = {
        store: text
        for label, text in finding.details
        if label.startswith("Cause for ")
        for store in re.split(", | and ", label.removeprefix("Cause for "))
    }
    for store, text in named.items():
        hosts = {each.host for each in spec.programs() if each.group in spec.parts_of(store)}
        for host in re.findall(r"(?:the master on|promotes) ([\w-]+)", text):
            if host in spec.hosts and host not in hosts:
                yield f"{host} is no server of {store}"
    if finding.harm == "split brain":
        return
    script = parse_script(spec, finding.outcome.orders)
    operators = finding.outcome.mode.operators
    people = sengu.profile(operators).spec.people if operators else None
    until_ns = parse_duration(finding.outcome.until)
    config = TrialConfig(spec, script, until_ns, finding.seed, people=people)
    if finding.harm == "lost writes":
        yield from _list_false_losses(config, named)
        return
    conditions = {name: partial(_fails, spec.parts_of(name)) for name in spec.used_stores}
    seconds = _measure(config, {**conditions, "": _lacks_consul_leader})
    for store in spec.used_stores:
        is_named = not named.keys().isdisjoint((store, *spec.parts_of(store)))
        if is_named and not seconds[store]:
            yield f"{store} has a cause, but works"
        if not is_named and seconds[store] >= _LONG_S:
            yield f"{store} fails for {seconds[store]:.0f} s without a cause"
    if "could be published" in finding.cause and not seconds[""]:
        yield "Consul has a leader"


def _list_false_losses(config: TrialConfig, named: Iterable[str]) -> Iterator[str]:
    lost = {harm.store: harm.lost for harm in harm_of(run_trial(config))}
    parts_of = {name: config.design.parts_of(name) for name in named}
    for name, parts in parts_of.items():
        if not any(lost[part] for part in parts):
            yield f"{name} has a cause, but loses nothing"

    explained = {*parts for parts in parts_of.values()}
    for store, writes in lost.items():
        if store not in explained and writes >= 1:
            yield f"{store} loses {writes:.0f} writes without a cause"


def _fails(parts: tuple[str, ...], world: World) -> bool:
    """Return whether a store has no master, or fails the requests of an instance that is used."""
    return any(
        not world.stores[pool.store].writable_masters
        or (pool.success_share < 0.999 and (instance.is_in_rotation or instance.is_withheld))
        for instance in world.instances
        for pool in instance.pools
        if pool.store in parts
    )


def _lacks_consul_leader(world: World) -> bool:
    return world.consul is not None and world.consul.leader is None


def _measure(
    config: TrialConfig, conditions: dict[str, Callable[[World], bool]]
) -> dict[str, float]:
    """Return the seconds of a trial's outage for which each condition holds."""
    meters = {}

    def holds(world: World, name: str) -> bool:
        return bool(world.service.failing_applications) and conditions[name](world)

    def attach(trial: Trial) -> None:
        for name in conditions:
            read = partial(holds, trial.world, name)
            meters[name] = StateMeter(trial.world.kernel, f"audit/{name}", read, initial=False)

    run_trial(config, attach)
    for meter in meters.values():
        meter.close()
    return {name: to_seconds(meter.totals_ns.get(True, 0)) for name, meter in meters.items()}
