"""The block of an application in a design: its instances, and whether it finds what it needs."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, ClassVar, get_args

from sengu.models.application.spec import ApplicationSpec, CallSpec, Mover, StoreUseSpec
from sengu.models.application.system import APPLICATION
from sengu.models.base.spec.base import FieldError, Probability, SupervisorDelay
from sengu.models.base.spec.blocks import Place, listed
from sengu.models.base.system import PlacedProgram

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class ApplicationGroupSpec(ApplicationSpec):
    """An application, its instances, and what it depends on.

    It has `stores` or `calls`, or another application calls it.
    """

    short_form: ClassVar[tuple[str, ...] | None] = ("instances",)
    down_below: Probability = 0.95
    """A second counts as *down* while less than this share of the requests succeeds. The default is
    an assumption: nobody has published a limit."""
    restart: SupervisorDelay = None

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield its instances, each with its host."""
        for instance, host in self.instances.items():
            place = ("instances", instance)
            yield PlacedProgram(APPLICATION, place, instance, host, f"{name} ({instance})")

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless it depends on what is there, and finds it."""
        name = str(place[-1])
        called = any(name in other.calls for other in design.applications.values())
        hosts = [*self.instances.values()]
        for instance, host in self.instances.items():
            if called and hosts.count(host) > 1:
                told = f"'{name}' is called by address, and '{host}' has two of its instances"
                raise FieldError((*place, "instances", instance), told)
        if name in design.stores:
            raise FieldError(place, f"a data store is called '{name}' too; rename one of them")
        if not self.stores and not self.calls and not called:
            hint = "" if design.stores else "; add a data store, such as redis: [a, b]"
            told = f"application '{name}' needs stores or calls: it depends on nothing{hint}"
            raise FieldError(place, told)
        for store, use in self.stores.items():
            _check_use(design, (*place, "stores", store), store, use)
        for callee, call in self.calls.items():
            here = (*place, "calls", callee)
            if callee not in design.applications or callee == name:
                others = listed(other for other in design.applications if other != name)
                raise FieldError(
                    here, f"no application '{callee}' to call; the others are {others}"
                )
            if call.resolver in get_args(Mover):
                _has_an_address(design, here, call)
            _check_way(design, here, callee, call)


def _check_use(design: DesignSpec, place: Place, store: str, use: StoreUseSpec) -> None:
    """Raise FieldError unless this store is there and can be found as it says."""
    if store not in design.used_stores:
        known = listed(design.used_stores)
        raise FieldError(place, f"unknown data store '{store}'; there is {known}")
    if (use.resolver == "cluster") != (store in design.redis_cluster):
        told = "resolver 'cluster' is for a redis-cluster, and only"
        raise FieldError((*place, "resolver"), told)
    if use.resolver == "sentinel" and store not in design.sentinel:
        raise FieldError((*place, "resolver"), "resolver 'sentinel' needs a sentinel block")
    for resolver, block in (("router", "mysql-router"), ("proxysql", "proxysql")):
        if use.resolver == resolver and store not in getattr(design, block.replace("-", "_")):
            raise FieldError((*place, "resolver"), f"'{store}' has no {block}")
    if use.reads is not None and use.reads.haproxy is not None:
        _goes_through(design, (*place, "reads", "haproxy"), use.reads.haproxy, store)
    if use.resolver in get_args(Mover):
        _has_an_address(design, place, use)
    if use.resolver == "endpoint" and store not in design.endpoint:
        hint = f"endpoint: {{{store}: kubernetes}}"
        raise FieldError(
            (*place, "resolver"), f"'{store}' has no endpoint; add one, such as {hint}"
        )
    _check_way(design, place, store, use)


def _check_way(design: DesignSpec, place: Place, name: str, way: StoreUseSpec | CallSpec) -> None:
    """Raise FieldError unless a store or application can be reached by its proxy and its name."""
    if way.resolver == "system" and design.has_hosts_entry(way.lookup or name):
        if way.lookup not in (None, name):
            raise FieldError((*place, "lookup"), f"'{way.lookup}' is another service than '{name}'")
        return
    if way.resolver == "system" and design.names is None:
        message = f"resolver 'system' needs a hosts-file entry for '{name}', or a names block"
        raise FieldError((*place, "resolver"), message)
    if way.haproxy is not None:
        _goes_through(design, (*place, "haproxy"), way.haproxy, name)
    if way.lookup is None and way.resolver in ("consul", "system"):
        if design.consul is None:
            told = f"resolver '{way.resolver}' needs a consul block, such as consul: [a, b, c]"
            raise FieldError((*place, "resolver"), told)
        if design.service_of(name) is None:
            told = f"consul has no service of '{name}'; add one, or say lookup"
            raise FieldError((*place, "resolver"), told)


def _goes_through(design: DesignSpec, place: Place, listen: str, name: str) -> None:
    sections = {n: one for proxy in design.haproxy.values() for n, one in proxy.listen.items()}
    if listen not in sections:
        raise FieldError(place, f"no HAProxy listens as '{listen}'; there is {listed(sections)}")
    if sections[listen].of != name:
        raise FieldError(place, f"'{listen}' leads to '{sections[listen].of}', not to '{name}'")


def _has_an_address(design: DesignSpec, place: Place, use: StoreUseSpec | CallSpec) -> None:
    addresses = getattr(design, use.resolver.replace("-", "_"))
    known = listed(addresses)
    if use.lookup is None and len(addresses) != 1:
        raise FieldError(
            (*place, "resolver"), f"say by lookup which {use.resolver}; there is {known}"
        )
    if use.lookup is not None and use.lookup not in addresses:
        raise FieldError((*place, "lookup"), f"no {use.resolver} '{use.lookup}'; there is {known}")
    address = addresses[use.lookup or next(iter(addresses))]
    for proxy in design.haproxy.values():
        lacking = [host for host in address.hosts if host not in proxy.hosts]
        if use.haproxy in proxy.listen and lacking:
            text = f"'{use.haproxy}' does not run on {listed(lacking)}, which may have the address"
            raise FieldError((*place, "haproxy"), text)
