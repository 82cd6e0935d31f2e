"""The design block of an application, and checks that its dependencies are reachable."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, ClassVar, get_args

from sengu.models.application.spec import ApplicationSpec, CallSpec, StoreUseSpec, VipProvider
from sengu.models.application.system import APPLICATION
from sengu.models.base.spec.base import FieldError, Probability, SupervisorDelay
from sengu.models.base.spec.blocks import Place, listed
from sengu.models.base.system import PlacedProgram

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class ApplicationGroupSpec(ApplicationSpec):
    """An application, its instances and its dependencies.

    It must have `stores` or `calls`, or be called by another application.
    """

    short_form: ClassVar[tuple[str, ...] | None] = ("instances",)
    down_below: Probability = 0.95
    """A second counts as *down* if the share of successful requests is below this value. The
    default is an assumption; no published threshold is known.
    """
    restart: SupervisorDelay = None

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each instance of the application, with its host."""
        for instance, host in self.instances.items():
            place = ("instances", instance)
            yield PlacedProgram(APPLICATION, place, instance, host, f"{name} ({instance})")

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless the application's dependencies exist and can be resolved."""
        name = str(place[-1])
        called = any(name in other.calls for other in design.applications.values())
        hosts = [*self.instances.values()]
        for instance, host in self.instances.items():
            if called and hosts.count(host) > 1:
                message = (
                    f"'{name}' has two instances on '{host}'; "
                    "an application that others call can have only one instance per host"
                )
                raise FieldError((*place, "instances", instance), message)
        if name in design.stores:
            message = f"'{name}' is already the name of a data store; rename one of them"
            raise FieldError(place, message)
        if not self.stores and not self.calls and not called:
            hint = "" if design.stores else "; add a data store, such as redis: [a, b]"
            message = (
                f"application '{name}' has no dependencies; it needs 'stores' or 'calls'{hint}"
            )
            raise FieldError(place, message)
        for store, use in self.stores.items():
            _check_store(design, (*place, "stores", store), store, use)
        for callee, call in self.calls.items():
            call_place = (*place, "calls", callee)
            if callee not in design.applications or callee == name:
                others = listed(other for other in design.applications if other != name)
                raise FieldError(
                    call_place, f"cannot call '{callee}'; the other applications are: {others}"
                )
            if call.resolver in get_args(VipProvider):
                _check_address(design, call_place, call)
            _check_lookup(design, call_place, callee, call)


def _check_store(design: DesignSpec, place: Place, store: str, use: StoreUseSpec) -> None:
    """Raise FieldError unless the store exists and supports the chosen resolver."""
    if store not in design.used_stores:
        known = listed(design.used_stores)
        raise FieldError(place, f"unknown data store '{store}'; available: {known}")
    if (use.resolver == "cluster") != (store in design.redis_cluster):
        message = "resolver 'cluster' must be used for redis-cluster stores, and only for them"
        raise FieldError((*place, "resolver"), message)
    if use.resolver == "sentinel" and store not in design.sentinel:
        raise FieldError((*place, "resolver"), "resolver 'sentinel' needs a sentinel block")
    for resolver, block in (("router", "mysql-router"), ("proxysql", "proxysql")):
        if use.resolver == resolver and store not in getattr(design, block.replace("-", "_")):
            raise FieldError((*place, "resolver"), f"'{store}' has no {block} block")
    if use.reads is not None and use.reads.haproxy is not None:
        _check_listen(design, (*place, "reads", "haproxy"), use.reads.haproxy, store)
    if use.resolver in get_args(VipProvider):
        _check_address(design, place, use)
    if use.resolver == "endpoint" and store not in design.endpoint:
        hint = f"endpoint: {{{store}: kubernetes}}"
        raise FieldError(
            (*place, "resolver"), f"'{store}' has no endpoint; add one, such as {hint}"
        )
    _check_lookup(design, place, store, use)


def _check_lookup(
    design: DesignSpec, place: Place, name: str, use: StoreUseSpec | CallSpec
) -> None:
    """Raise FieldError unless a store or application is reachable by proxy or by name."""
    if use.resolver == "system" and design.has_hosts_entry(use.lookup or name):
        if use.lookup not in (None, name):
            message = f"the lookup '{use.lookup}' refers to a different service than '{name}'"
            raise FieldError((*place, "lookup"), message)
        return
    if use.resolver == "system" and design.names is None:
        problem = f"resolver 'system' needs a hosts-file entry for '{name}', or a names block"
        remedy = "for a hosts file that is generated from Consul, write consul-template"
        raise FieldError((*place, "resolver"), f"{problem}; {remedy}")
    if use.haproxy is not None:
        _check_listen(design, (*place, "haproxy"), use.haproxy, name)
    if use.resolver in ("consul", "system", "consul-template"):
        # With a consul block, `consul-template` has been replaced by its long form.
        if design.consul is None or use.resolver == "consul-template":
            message = f"resolver '{use.resolver}' needs a consul block, such as consul: [a, b, c]"
            raise FieldError((*place, "resolver"), message)
        if use.lookup is None and design.service_of(name) is None:
            remedy = f"add {name}: {{}} to consul.services"
            if name not in (*design.redis, *design.applications):
                remedy = "only Redis and MySQL masters are published, so choose another resolver"
            raise FieldError((*place, "resolver"), f"consul has no service for '{name}'; {remedy}")


def _check_listen(design: DesignSpec, place: Place, listen: str, name: str) -> None:
    sections = {
        key: section for proxy in design.haproxy.values() for key, section in proxy.listen.items()
    }
    if listen not in sections:
        raise FieldError(
            place, f"unknown HAProxy listen section '{listen}'; available: {listed(sections)}"
        )
    if sections[listen].of != name:
        raise FieldError(place, f"'{listen}' routes to '{sections[listen].of}', not to '{name}'")


def _check_address(design: DesignSpec, place: Place, use: StoreUseSpec | CallSpec) -> None:
    addresses = getattr(design, use.resolver.replace("-", "_"))
    known = listed(addresses)
    if use.lookup is None and len(addresses) != 1:
        raise FieldError(
            (*place, "resolver"),
            f"set 'lookup' to choose a {use.resolver} address; available: {known}",
        )
    if use.lookup is not None and use.lookup not in addresses:
        message = f"unknown {use.resolver} address '{use.lookup}'; available: {known}"
        raise FieldError((*place, "lookup"), message)
    address = addresses[use.lookup or next(iter(addresses))]
    for proxy in design.haproxy.values():
        missing = [host for host in address.hosts if host not in proxy.hosts]
        if use.haproxy in proxy.listen and missing:
            text = f"'{use.haproxy}' does not run on {listed(missing)}, which can hold the address"
            raise FieldError((*place, "haproxy"), text)
