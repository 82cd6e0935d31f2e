"""The virtual IPs that keepalived manages in a world."""

from collections.abc import Callable

from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.network.connection import Port
from sengu.models.base.stores.fronts import Addresses, Announce, BuildContext, VirtualAddress
from sengu.models.base.system import Lane
from sengu.models.haproxy.proxies import Proxies
from sengu.models.keepalived.spec import TrackScriptSpec, VrrpInstanceSpec
from sengu.models.keepalived.track_script import TrackScript
from sengu.models.keepalived.vrrp import VrrpInstance


def start_keepalived(infra: Infrastructure, context: BuildContext) -> Addresses:
    """Start all instances in the steady state, in which the highest priority holds each address."""

    def start(name: str, spec: VrrpInstanceSpec) -> VirtualAddress:
        return VirtualAddress(
            infra, name, lambda announce: _start_instances(infra, context, name, spec, announce)
        )

    return Addresses(
        (start(*item) for item in sorted(infra.design.keepalived.items())), _build_lane
    )


def _start_instances(
    infra: Infrastructure,
    context: BuildContext,
    name: str,
    spec: VrrpInstanceSpec,
    announce: Announce,
) -> tuple[VrrpInstance, ...]:
    instances = []
    for host in sorted(spec.priority):
        process = infra.table.make("keepalived", host, spec.restart, spec.start_at_boot)
        scripts = tuple(
            TrackScript(
                infra.kernel,
                f"{process.path}/{name}/{script}",
                process,
                script_spec,
                _make_script_check(context, script_spec, host),
            )
            for script, script_spec in sorted(spec.track_script.items())
        )
        process.start()
        instances.append(VrrpInstance(name, process, infra.network, spec, scripts, announce))
    for instance in instances:
        instance.others = tuple(other for other in instances if other is not instance)
    healthy = [candidate for candidate in instances if not candidate.in_fault]
    max(healthy or instances, key=lambda candidate: (candidate.priority, candidate.host)).settle()
    return tuple(instances)


def _make_script_check(
    context: BuildContext, script: TrackScriptSpec, host: str
) -> Callable[[], bool | None]:
    """Return a function that runs a script on a host: True, False, or None for a timeout."""
    if script.of in context.stores:
        port: Port = context.stores[script.of].on_hosts[host]
    elif script.of in context.applications:
        group = context.applications[script.of]
        port = next(instance for instance in group if instance.process.host.name == host)
    else:
        proxies = context.fronts["haproxy"]
        assert isinstance(proxies, Proxies)
        process = proxies.by_host[host].process
        if script.asks == "alive":
            return lambda: process.alive
        return lambda: None if process.listening and not process.running else process.alive
    if script.asks == "alive":
        return lambda: port.process.alive
    question = "" if script.asks == "answers" else script.asks

    def check() -> bool | None:
        if not port.listening:
            return False
        return port.answer(question) if port.process.running else None

    return check


def _build_lane(instance: VrrpInstance, group: str) -> Lane:
    """Return a host's timeline lane: whether it holds the address, and whether others do too."""

    def state() -> str:
        if instance.has_address:
            if not instance.process.alive:
                return "left behind"
            rivals = [other for other in instance.others if other.has_address]
            return "two have it" if rivals else "has the address"
        return instance.process.halt_label or ("fault" if instance.role == "FAULT" else "backup")

    return Lane(instance.process.path, "keepalived", state, group)
