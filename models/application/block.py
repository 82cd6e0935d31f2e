"""The design block of an application, and checks that its dependencies are reachable."""

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, ClassVar, get_args

from sengu.models.application.spec import ApplicationSpec, CallSpec, StoreUseSpec, VipProvider
from sengu.models.application.system import APPLICATION
from sengu.models.base.spec.base import FieldError, Probability, StartAtBoot, SupervisorDelay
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
    start_at_boot: StartAtBoot = "always"

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each instance of the application, with its host."""
        for instance, host in self.instances.items():
            place = ("instances", instance)
            yield PlacedProgram(APPLICATION, place, instance, host, f"{name} ({instance})")

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless the application's dependencies exist and can be resolved."""
        name = str(place[-1])
        is_called = any(name in other.calls for other in design.applications.values())
        if is_called:
            self._check_one_instance_per_host(name, place)

        if name in design.stores:
            message = f"'{name}' is already the name of a data store; rename one of them"
            raise FieldError(place, message)

        if not (self.stores or self.calls or is_called):
            message = f"application '{name}' has no dependencies; it needs 'stores' or 'calls'"
            if not design.stores:
                message += "; add a data store, such as redis: [a, b]"
            raise FieldError(place, message)

        for store, use in self.stores.items():
            _check_store(design, (*place, "stores", store), store, use)
        for callee, call in self.calls.items():
            _check_call(design, (*place, "calls", callee), name, callee, call)

    def _check_one_instance_per_host(self, name: str, place: Place) -> None:
        hosts = list(self.instances.values())
        for instance, host in self.instances.items():
            if hosts.count(host) > 1:
                message = (
                    f"'{name}' has two instances on '{host}'; "
                    "an application that others call can have only one instance per host"
                )
                raise FieldError((*place, "instances", instance), message)


def _check_call(design: DesignSpec, place: Place, caller: str, callee: str, call: CallSpec) -> None:
    """Raise FieldError unless the callee is another application that the caller can find."""
    others = [name for name in design.applications if name != caller]
    if callee not in others:
        message = f"cannot call '{callee}'; the other applications are: {listed(others)}"
        raise FieldError(place, message)

    if call.resolver in get_args(VipProvider):
        _check_address(design, place, call)
    _check_lookup(design, place, callee, call)


def _check_store(design: DesignSpec, place: Place, store: str, use: StoreUseSpec) -> None:
    """Raise FieldError unless the store exists and supports the chosen resolver."""
    if store not in design.used_stores:
        known = listed(design.used_stores)
        raise FieldError(place, f"unknown data store '{store}'; available: {known}")

    resolver_place = (*place, "resolver")
    is_cluster = store in design.redis_cluster
    if (use.resolver == "cluster") != is_cluster:
        message = "resolver 'cluster' must be used for redis-cluster stores, and only for them"
        raise FieldError(resolver_place, message)
    if use.resolver == "sentinel" and store not in design.sentinel:
        raise FieldError(resolver_place, "resolver 'sentinel' needs a sentinel block")
    if use.resolver == "router" and store not in design.mysql_router:
        raise FieldError(resolver_place, f"'{store}' has no mysql-router block")
    if use.resolver == "proxysql" and store not in design.proxysql:
        raise FieldError(resolver_place, f"'{store}' has no proxysql block")

    if use.reads is not None and use.reads.haproxy is not None:
        _check_listen(design, (*place, "reads", "haproxy"), use.reads.haproxy, store)

    if use.resolver in get_args(VipProvider):
        _check_address(design, place, use)
    if use.resolver == "endpoint" and store not in design.endpoint:
        hint = f"endpoint: {{{store}: kubernetes}}"
        raise FieldError(resolver_place, f"'{store}' has no endpoint; add one, such as {hint}")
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

    is_short_name = use.lookup is not None and not use.lookup.rstrip(".").endswith(".consul")
    needs_template = use.resolver == "consul-template" or (
        use.resolver == "system" and is_short_name
    )
    if needs_template and design.names is not None and not design.generates_hosts_file:
        problem = f"the name of '{name}' needs consul-template, which is null in names"
        raise FieldError((*place, "resolver"), f"{problem}; remove that, or use resolver consul")

    if use.haproxy is not None:
        _check_listen(design, (*place, "haproxy"), use.haproxy, name)
    if use.resolver in ("consul", "system", "consul-template"):
        _check_service(design, (*place, "resolver"), name, use)


def _check_service(
    design: DesignSpec, place: Place, name: str, use: StoreUseSpec | CallSpec
) -> None:
    """Raise FieldError unless the design has Consul, and the client has a name to look up."""
    # With a consul block, `consul-template` has been replaced by its long form.
    if design.consul is None or use.resolver == "consul-template":
        message = f"resolver '{use.resolver}' needs a consul block, such as consul: [a, b, c]"
        raise FieldError(place, message)

    if use.lookup is None and design.service_of(name) is None:
        if name in design.redis or name in design.applications:
            remedy = f"add {name}: {{}} to consul.services"
        else:
            remedy = "only Redis and MySQL masters are published, so choose another resolver"
        raise FieldError(place, f"consul has no service for '{name}'; {remedy}")


def _check_listen(design: DesignSpec, place: Place, listen: str, name: str) -> None:
    """Raise FieldError unless the HAProxy section ``listen`` exists and routes to ``name``."""
    targets = {}
    for proxy in design.haproxy.values():
        for key, section in proxy.listen.items():
            targets[key] = section.of

    if listen not in targets:
        message = f"unknown HAProxy listen section '{listen}'; available: {listed(targets)}"
        raise FieldError(place, message)
    if targets[listen] != name:
        raise FieldError(place, f"'{listen}' routes to '{targets[listen]}', not to '{name}'")


def _check_address(design: DesignSpec, place: Place, use: StoreUseSpec | CallSpec) -> None:
    """Raise FieldError unless the virtual IP exists, and all its hosts run the client's proxy."""
    addresses = getattr(design, use.resolver.replace("-", "_"))
    known = listed(addresses)
    if use.lookup is None and len(addresses) != 1:
        message = f"set 'lookup' to choose a {use.resolver} address; available: {known}"
        raise FieldError((*place, "resolver"), message)
    if use.lookup is not None and use.lookup not in addresses:
        message = f"unknown {use.resolver} address '{use.lookup}'; available: {known}"
        raise FieldError((*place, "lookup"), message)

    name = use.lookup or next(iter(addresses))
    address = addresses[name]
    for proxy in design.haproxy.values():
        missing = [host for host in address.hosts if host not in proxy.hosts]
        if use.haproxy in proxy.listen and missing:
            text = f"'{use.haproxy}' does not run on {listed(missing)}, which can hold the address"
            raise FieldError((*place, "haproxy"), text)
