"""The system record of applications: labels, timeline lanes and proposed changes."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.application.call_advice import (
    propose_generated_names,
    propose_next_address,
    propose_no_dns_cache,
)
from sengu.models.application.driver_options import (
    find_connect_option,
    find_driver,
    find_role_option,
    find_timeout_option,
)
from sengu.models.base.changes import (
    describe_location,
    new_host,
    propose_host_move,
    propose_supervisor,
)
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.override import format_name_table
from sengu.models.base.system import ChangeKind, ProposedChange, System, format_possessive
from sengu.sim.clock import NS_PER_S
lazy from sengu.models.application.spec import ApplicationSpec

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

_ADVISED_TIMEOUT_NS: Final = 30 * NS_PER_S
"""The timeout for an unresponsive host that `sengu check` recommends."""

_READ_TIMEOUTS_S: Final = (30, 5)
"""Heuristic: the first of these that is less than half of the present timeout is proposed."""

_STOPS_AT_SILENT_HOST: Final = {
    "pgx": "this needs pgx 5, since pgx 4 never gets past an unresponsive host",
    "activerecord": "this needs pg 1.6, since older gems never get past an unresponsive host",
}
"""The clients whose older versions the model does not describe; see its card."""


def propose_master_discovery(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose master discovery for clients that use a fixed address or a Consul name."""
    for name, application in design.applications.items():
        for store, use in application.stores.items():
            if use.resolver not in ("fixed", "consul", "system") or use.haproxy is not None:
                continue

            if store in design.sentinel and use.runtime != "nginx":
                yield _propose_sentinel_client(design, name, store)
            elif use.resolver == "fixed" and store in design.postgresql:
                yield from _propose_host_list(design, name, store)


def _propose_sentinel_client(design: DesignSpec, application: str, store: str) -> ProposedChange:
    use = design.applications[application].stores[store]
    path = f"applications.{application}.stores.{store}"

    # Resolver `sentinel` accepts neither a lookup nor a runtime.
    overrides = []
    if use.lookup:
        overrides.append(f"{path}.lookup=null")
    if use.runtime != "libc":
        overrides.append(f"{path}.runtime=libc")
    overrides.append(f"{path}.resolver=sentinel")

    return ProposedChange(
        f"Make the clients of {application} ask the Sentinels for the master",
        tuple(overrides),
        labels=("master discovery",),
        kind=ChangeKind.CLIENT,
    )


def _propose_host_list(
    design: DesignSpec, application: str, store: str
) -> Iterator[ProposedChange]:
    if not design.postgresql[store].replicas:
        return

    client = design.applications[application].stores[store].client
    role_option = find_role_option(find_driver(design, store, client))
    if role_option:
        yield ProposedChange(
            f"Give the clients of {application} a list of all hosts, with {role_option}",
            (f"applications.{application}.stores.{store}.resolver=hosts",),
            note=_STOPS_AT_SILENT_HOST.get(client or "", ""),
            labels=("master discovery",),
            kind=ChangeKind.CLIENT,
        )


def propose_client_timeout(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose client timeouts, so that a silent host is given up before the TCP timeouts."""
    for name, application in design.applications.items():
        for store in application.stores:
            if timeouts := _list_missing_timeouts(design, name, store):
                yield ProposedChange(
                    f"Set {' and '.join(timeouts)} in the clients of {name}",
                    tuple(timeouts.values()),
                    labels=("client timeouts",),
                    kind=ChangeKind.CLIENT,
                )


def _list_missing_timeouts(design: DesignSpec, application: str, store: str) -> dict[str, str]:
    """Return the override for each option. A client that drops a dead host may try it again."""
    use = design.applications[application].stores[store]
    path = f"applications.{application}.stores.{store}"
    driver = find_driver(design, store, use.client)
    timeouts = {}

    option, key = find_timeout_option(driver)
    silence_ns = min(use.read_timeout, use.tcp_user_timeout)
    if key and silence_ns > _ADVISED_TIMEOUT_NS:
        timeouts[option] = f"{path}.{key}=30s"

    option, duration = find_connect_option(driver)
    if duration and use.connect_timeout > _ADVISED_TIMEOUT_NS:
        timeouts[option] = f"{path}.connect-timeout={duration}"
    return timeouts


def propose_read_timeout(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a shorter read timeout, which also ends the wait for a server that hangs."""
    for name, application in design.applications.items():
        for store, use in application.stores.items():
            timeout_s = _choose_read_timeout_s(use.read_timeout)
            if timeout_s and use.client is None:
                yield ProposedChange(
                    f"Set a read timeout of {timeout_s} s for {store} in the clients of {name}",
                    (f"applications.{name}.stores.{store}.read-timeout={timeout_s}s",),
                    price=f"queries that take longer than {timeout_s} s fail",
                    kind=ChangeKind.CLIENT,
                )


def _choose_read_timeout_s(present_ns: int) -> int | None:
    for timeout_s in _READ_TIMEOUTS_S:
        if present_ns > 2 * timeout_s * NS_PER_S:
            return timeout_s
    return None


def propose_fresh_lookups(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a lookup for each connection, where a runtime never repeats its first lookup."""
    for name, application in design.applications.items():
        for key, uses in (("stores", application.stores), ("calls", application.calls)):
            for target, use in uses.items():
                if use.runtime != "nginx":
                    continue
                yield ProposedChange(
                    f"Make {name} resolve the name of {target} for each new connection",
                    (f"applications.{name}.{key}.{target}.runtime=libc",),
                    labels=("fresh lookups",),
                    kind=ChangeKind.CLIENT,
                )


def propose_reconnect(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose reconnecting after a read-only error, where a DNS name points to the master."""
    uses = []
    for name, application in design.applications.items():
        for store, use in application.stores.items():
            stays_connected = not use.leaves_on_read_only and use.max_lifetime is None
            if use.resolver == "system" and stays_connected:
                uses.append((name, store))

    if uses:
        names = " and ".join(dict.fromkeys(name for name, _ in uses))
        stores = " and ".join(dict.fromkeys(store for _, store in uses))
        yield ProposedChange(
            "Make the clients reconnect after a read-only error",
            tuple(
                f"applications.{name}.stores.{store}.leaves-on-read-only=yes"
                for name, store in uses
            ),
            labels=("reconnects",),
            brief=f"Make {names} reconnect to {stores} after a read-only error",
            kind=ChangeKind.CLIENT,
        )


def propose_readiness_check(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose routing users away from instances that cannot reach their data stores.

    The check fails open, or it would prolong every failover by its ``rise`` checks.
    """
    names = []
    hosts: set[str] = set()
    for name, application in design.applications.items():
        lacks_check = application.traffic == "public" and application.readiness_check is None
        known_hosts = set(application.instances.values()) - design.assumed_hosts
        if application.stores and lacks_check and len(known_hosts) > 1:
            names.append(name)
            hosts |= known_hosts
    if not names:
        return

    subject = " and ".join(names)
    yield ProposedChange(
        f"Give the load balancer of {subject} a fail-open readiness check that writes to the data "
        "store",
        tuple(f"applications.{name}.readiness-check={{fail-open: yes}}" for name in names),
        struck=(*sorted(hosts), *design.sites),
        note="in a split brain, it can send more writes to the master that loses them",
        labels=("a readiness check that writes",),
        requires=f"a load balancer in front of {subject}, which sengu assumes",
        brief=f"Give {format_possessive(subject)} load balancer a fail-open readiness check "
        "that writes",
        kind=ChangeKind.CLIENT,
    )


def propose_instance(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose one more instance of an application that has only one, or a limited capacity.

    Rates are per instance, so they are scaled to keep the total load.
    """
    for name, application in design.applications.items():
        hosts = list(application.instances.values())
        has_spare = len(hosts) > 1 and application.capacity is None
        if has_spare or hosts[0] in design.assumed_hosts:
            continue

        sites = [design.hosts[host].site for host in hosts]
        emptiest_site = min(design.sites, key=sites.count)
        added, host_override = new_host(emptiest_site)
        instances = {**application.instances, f"{name}-new": added}

        overrides = [host_override]
        for path, rate in _list_rates(application):
            scaled_rate = rate * len(hosts) / len(instances)
            overrides.append(f"applications.{name}.{path}={scaled_rate:g}/s")
        overrides.append(f"applications.{name}.instances={format_name_table(instances)}")

        yield ProposedChange(
            f"Add an instance of {name} on a new host {describe_location(design, emptiest_site)}",
            tuple(overrides),
            struck=(*hosts, *sites),
            labels=(f"a new instance of {name}",),
            changes_topology=True,
            new_hosts=(added,),
            kind=ChangeKind.MOVE,
        )


def _list_rates(application: ApplicationSpec) -> Iterator[tuple[str, float]]:
    """Yield the relative path and the value of each rate of one instance."""
    for store, use in application.stores.items():
        yield f"stores.{store}.write-rate", use.write_rate
        if use.reads:
            yield f"stores.{store}.reads.rate", use.reads.rate
    for target, call in application.calls.items():
        yield f"calls.{target}.request-rate", call.request_rate


APPLICATION: Final = System(
    singular="application instance",
    plural="application instances",
    letter="A",
    shares_hosts=True,
    role="application",
    name="application",
    routes_clients=True,
    evidence=Evidence(
        "client libraries",
        Level.FITTED,
        "Compared with real database clients during a failover, and with seven HTTP clients. "
        "Connector/J was not tested.",
    ),
    faults=FaultCoverage(
        simulated="loss names",
        unmodelled="delay slow latent",
        harmless="fsync stall",
        reason="Applications are assumed to keep all data in stores (The Twelve-Factor App, VI).",
    ),
    omits=(
        "Individual requests, retries, latency and queues are not simulated: an application is "
        "modelled as a request rate and the share of requests that succeed. Every request needs "
        "all of the application's dependencies."
    ),
    selector="applications",
    lanes={
        "application": {
            "ok": "nominal",
            "some fail": "alarmed",
            "failing": "failed",
            "stale": "recovering",
        },
        "load": {"none": "idle", "some": "nominal", "all": "nominal", "overloaded": "failed"},
    },
    observer_lanes={"application": "application", "load": "load"},
    facts=(
        "traffic",
        "calls",
        "runtime",
        "read-timeout",
        "tcp-user-timeout",
        "connects-on-demand",
        "pool-size",
        "min-idle",
        "pipeline",
        "newest-first",
        "notices-closed",
        "connects-in-turn",
        "request-time",
        "passes-silent-hosts",
        "buffer",
        "fail-open",
    ),
    changes=(
        propose_master_discovery,
        propose_host_move,
        propose_client_timeout,
        propose_read_timeout,
        propose_fresh_lookups,
        propose_reconnect,
        propose_next_address,
        propose_generated_names,
        propose_no_dns_cache,
        propose_supervisor,
        propose_readiness_check,
        propose_instance,
    ),
)
