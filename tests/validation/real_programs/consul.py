"""Validate the Consul, consul-template and dnsmasq models against 134 trials of a real cluster.

``tests/fidelity/data/consul-real`` describes the trials.
"""

import json
from collections.abc import Callable, Iterator
from functools import cache, partial
from itertools import islice
from pathlib import Path
from typing import Any, Final, NamedTuple

from ruamel.yaml import YAML

from sengu.experiments.commands.inject.planning import plan_trials
from sengu.experiments.simulation.trials.harm import harm_of
from sengu.experiments.simulation.trials.trial import Trial, build_idle_trial, inject_faults
from sengu.experiments.simulation.world.world import World
from sengu.models.application.pool import Pool
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.sim.clock import to_seconds
from sengu.sim.watch import Watch
from tests.validation.real_programs.consul_quantities import read_quantities
from tests.validation.real_programs.hit_rule import describe, is_hit
from tests.validation.report import Fact, Report

DATA: Final = Path(__file__).parents[2] / "fidelity" / "data" / "consul-real"
SCENARIOS: Final[dict[str, dict[str, Any]]] = YAML(typ="safe").load(DATA / "scenarios.yaml")
TRIALS: Final = 120

KNOWN_MISSES: Final = frozenset(
    {
        ("cut-20-majority-east", "web2_tag_down_s"),
        ("cut-20-majority-east", "web2_file_down_s"),
        ("cut-45-majority-west", "web1_dns_fails_s"),
        ("cut-90-majority-west", "web1_dns_right_after_heal_s"),
        ("cut-90-majority-west", "web1_hosts_right_after_heal_s"),
        ("cut-90-majority-west", "web1_tag_down_s"),
        ("cut-90-majority-west", "web1_file_down_s"),
        ("cut-90-majority-west", "web2_dns_right_after_heal_s"),
        ("cut-90-majority-west", "web2_hosts_right_after_heal_s"),
        ("hang-redis-timeout-30", "tag_down_s"),
    }
)
"""The (scenario, quantity) pairs that miss; the README of the data explains them."""

_TAGGED: Final = "master.cache.service.dc1.consul"
_UNTAGGED: Final = "cache.service.dc1.consul"
_WRITES_PER_S: Final = 60.0


class Quantity(NamedTuple):
    """The simulated and the measured values of one quantity of a scenario."""

    name: str
    simulated: list[float]
    measured: list[float]

    @property
    def is_hit(self) -> bool:
        """Whether the values agree, within 1 s or, for lost writes, one second's writes."""
        counts = _WRITES_PER_S if self.name == "lost_writes" else 0.0
        return is_hit(self.simulated, self.measured, 1.0 if self.name.endswith("_s") else counts)


def _make_probes(world: World) -> dict[str, Callable[[], str]]:
    """Return a reader for each series that the lab recorded."""
    consul, names = world.consul, world.names
    assert consul is not None and names is not None

    def dns(host: str) -> str:
        answer = consul.dns.answer(_TAGGED, host)
        return "+".join(answer.addresses) or answer.status.replace("nxdomain", "none")

    def hosts_file(host: str) -> str:
        return "+".join(names.files[host].addresses(_UNTAGGED)) or "none"

    def serf_health(host: str) -> str:
        node = consul.catalogue.node(host)
        return (node and node.serf) or "gone"

    def liveness(process: Process) -> str:
        return "up" if process.alive else "ended"

    def role(server: Server) -> str:
        return "master" if server.accepts_writes else "other"

    def target(pool: Pool) -> str:
        return pool.write_target.process.host.name if pool.write_target else "none"

    probes: dict[str, Callable[[], str]] = {
        "leader": lambda: consul.leader.host if consul.leader else "none"
    }
    probes |= {f"serf@{host}": partial(serf_health, host) for host in consul.agents}
    for host, template in names.templates.items():
        probes[f"dns@{host}"] = partial(dns, host)
        probes[f"hosts@{host}"] = partial(hosts_file, host)
        probes[f"template@{host}"] = partial(liveness, template.process)
    for server in world.stores["cache"].servers.values():
        probes[f"role@{server.process.host.name}"] = partial(role, server)
    for pool in world.service.pools["cache"]:
        instance, host = pool.process.path.split("@")
        probes[f"{instance.rstrip('12')}@{host}"] = partial(target, pool)
    return probes


def _record_timeline(trial: Trial) -> dict[str, Any]:
    """Run a trial, and return its timeline in the format of the measured ones."""
    world = trial.world
    series: dict[str, list[tuple[float, str | None]]] = {"renders@web1": [], "renders@web2": []}

    def append(name: str, value: str | None) -> None:
        series.setdefault(name, []).append((to_seconds(world.kernel.now - trial.fault_ns), value))

    for name, read in _make_probes(world).items():
        Watch[str | None](world.kernel, f"lab/{name}", read, partial(append, name), initial=None)
    inject_faults(trial)
    for record in world.trace.records:
        if record.event == "rendered" and record.time_ns >= trial.fault_ns:
            at_s = to_seconds(record.time_ns - trial.fault_ns)
            series[f"renders@{record.entity.split('@')[1]}"].append((at_s, "rendered"))
    end_s = to_seconds(trial.end_ns - trial.fault_ns)
    return {"series": series, "lost": harm_of(trial)[0].lost, "end": end_s}


def _simulate(scenario: dict[str, Any], trials: int) -> Iterator[dict[str, Any]]:
    """Yield timelines, skipping trials whose first leader is not the scenario's."""
    settings = [f"{key}={json.dumps(value)}" for key, value in scenario.get("set", {}).items()]
    until = f"{scenario['until']}s"
    design, faults = str(DATA / "cache.yaml"), scenario["faults"]
    _, configs = plan_trials(design, faults, trials=8 * trials, until=until, settings=settings)
    for trial in map(build_idle_trial, configs):
        consul = trial.world.consul
        assert consul is not None and consul.leader is not None
        if scenario.get("leader") in (None, consul.leader.host):
            yield _record_timeline(trial)


@cache
def _read_timelines() -> list[dict[str, Any]]:
    return [*map(json.loads, (DATA / "timelines.jsonl").read_text(encoding="utf-8").splitlines())]


def compare(name: str, trials: int = TRIALS) -> list[Quantity]:
    """Simulate a scenario, and return each of its quantities beside the measured values."""
    scenario = SCENARIOS[name]
    read = partial(read_quantities, scenario)
    simulated = [*map(read, islice(_simulate(scenario, trials), trials))]
    measured = [read(trial) for trial in _read_timelines() if trial["scenario"] == name]
    return [
        Quantity(key, [row[key] for row in simulated], [row[key] for row in measured])
        for key in measured[0]
    ]


def validate_consul(trials: int = TRIALS) -> list[Report]:
    """Return a report for each scenario. Known misses are counted separately, and do not fail."""
    reports = []
    for name in SCENARIOS:
        facts = []
        for quantity in compare(name, trials):
            text = f"{quantity.name}: {describe(quantity.simulated, quantity.measured)}"
            facts.append(Fact(text, quantity.is_hit, (name, quantity.name) in KNOWN_MISSES))
        reports.append(Report(name, facts=facts))
    return reports
