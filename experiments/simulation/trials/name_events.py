"""Trace events for the names that applications look up: DNS answers and hosts-file entries.

The models compute both on demand, so no event exists unless a trial attaches these watches.
Simulated years never do.
"""

from collections.abc import Callable

from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.watch import Watch


def list_resolved_names(design: DesignSpec) -> list[tuple[str, str]]:
    """Return (host, name) for each name that an application resolves by DNS or hosts file."""
    pairs: set[tuple[str, str]] = set()
    for application in design.applications.values():
        uses = [(target, use.resolver, use.lookup) for target, use in application.stores.items()]
        uses += [(target, use.resolver, use.lookup) for target, use in application.calls.items()]

        for target, resolver, lookup in uses:
            service = design.service_of(target)
            name = lookup
            if name is None and service is not None and design.consul is not None:
                name = design.consul.format_dns_name(service)
            if name is not None and resolver in ("consul", "system"):
                pairs.update((host, name) for host in application.instances.values())
    return sorted(pairs)


def trace_names(trial: Trial) -> None:
    """Trace each change of a looked-up name, on the hosts that look it up.

    ``dns-answer`` is the answer of the host's Consul agent, with sorted addresses. ``hosts-entry``
    lists the addresses in the hosts file, from the top. An address is the name of a host.
    """
    for host, name in list_resolved_names(trial.config.design):
        _trace_name(trial, host, name)


def _trace_name(trial: Trial, host: str, name: str) -> None:
    world = trial.world
    consul = world.consul
    names = world.names

    def trace(entity: str, event: str, read: Callable[[], dict[str, str]]) -> None:
        def record(fields: dict[str, str]) -> None:
            world.trace.add(world.kernel.now, entity, event, name=name, **fields)

        Watch(world.kernel, f"inject/{entity}/{name}", read, record, initial=read())

    def dns_answer() -> dict[str, str]:
        assert consul is not None
        answer = consul.dns.answer(name, host)
        return {"status": answer.status, "addresses": ",".join(answer.addresses)}

    if consul is not None:
        trace(f"consul@{host}", "dns-answer", dns_answer)
    if names is not None:
        file = names.files[host]
        trace(f"hosts@{host}", "hosts-entry", lambda: {"addresses": ",".join(file.addresses(name))})
