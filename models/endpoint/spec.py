"""Options of an endpoint: a name or address that follows the master of a data store."""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any, ClassVar, Final, Literal

from pydantic import model_validator

from sengu.models.base.spec.base import DistributionField, Duration, FieldError, StrictModel, YesNo
from sengu.models.base.spec.blocks import Place, listed
from sengu.models.base.spec.quantities import file_key
from sengu.models.base.system import PlacedProgram
from sengu.models.endpoint.system import ENDPOINT
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import distribution_to_text

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

# Providers document only a typical failover time, so it is an input here and not simulated.
PROVIDER_DEFAULTS: Final[dict[str, dict[str, Any]]] = {
    # Amazon RDS User Guide, "Failing over a Multi-AZ DB instance": typically 60 to 120 s.
    # Its replica serves no reads ("Multi-AZ DB instance deployments").
    "rds-multi-az": {
        "failover": {"distribution": "uniform", "low": "60s", "high": "120s"},
        "readable-stand-bys": False,
    },
    # "Failing over a Multi-AZ DB cluster": typically under 35 s; this is the upper bound.
    "rds-multi-az-cluster": {"failover": "35s"},
    # Amazon Aurora User Guide, "High availability for Amazon Aurora": with a replica, typically
    # less than 60 s and often less than 30 s; the default is the range between the two. Aurora's
    # DNS names have a TTL of 5 s (AWS re:Post, "aurora-mysql-redirected-endpoint-writer"), which is
    # assumed for RDS too.
    "aurora": {"failover": {"distribution": "uniform", "low": "30s", "high": "60s"}},
    # Cloud SQL, "About high availability": a failover starts after about 60 s without a heartbeat,
    # and takes an unspecified few seconds more, so this is a lower bound. The address is kept.
    "cloud-sql": {"failover": "60s", "leads-by": "address", "readable-stand-bys": False},
    # Kubernetes, "Virtual IPs and Service Proxies": a Service routes new connections to the pods
    # that match its selector, such as the one with the primary label.
    "kubernetes": {"leads-by": "service"},
}
"""The default options of an endpoint, by provider."""

if TYPE_CHECKING:
    Provider = str
else:
    Provider = Literal[tuple(PROVIDER_DEFAULTS)]


Routing = Literal["name", "service", "address"]


class EndpointSpec(StrictModel):
    """An address that always routes to the master of the data store of the same name.

    It is a DNS name, a Kubernetes Service, or the endpoint of a managed database. The failover of a
    managed database is not simulated: `failover` states how long it takes.
    """

    kind: ClassVar[str] = "endpoint"
    short_form: ClassVar[tuple[str, ...] | None] = ("provider",)
    provider: Provider | None = None
    """The provider whose failover time and routing are used as defaults. It is a managed database,
    or `kubernetes`, which leaves promotion to another program.
    """
    failover: DistributionField | None = None
    """The time from the loss of the master until a replica accepts writes. Default: the documented
    time of `provider`; without a provider, no replica is promoted
    """
    leads_by: Routing = "name"
    """The route from clients to the new master: a DNS `name`, which resolvers cache; a `service`,
    which routes new connections immediately; or an `address` that moves to the new master, which
    resets old connections. With `name` and `service`, old connections stay on the old server.
    """
    ttl: Duration = from_seconds(5)
    """Time for which name servers cache a `name`."""
    readable_stand_bys: YesNo = True
    """Whether clients can connect to a replica of a managed database. If so, a client with a stale
    DNS entry can get stuck on the old master, which is now read-only.
    """
    other_names: ClassVar[Mapping[str, str]] = {
        **dict.fromkeys(
            ("primary", "master", "replicas", "hosts"),
            "list the servers in a data store block with the same name",
        ),
        "failover-time": "failover",
        "service": "leads-by: service",
    }
    host_blocks: ClassVar[tuple[str, ...]] = ("redis", "mysql", "postgresql")

    @model_validator(mode="before")
    @classmethod
    def _apply_provider_defaults(cls, values: Any) -> Any:
        """Fill in omitted options from the provider's defaults."""
        if not isinstance(values, dict) or str(values.get("provider")) not in PROVIDER_DEFAULTS:
            return values
        keys = {file_key(key) for key in values}
        defaults = PROVIDER_DEFAULTS[values["provider"]]
        return values | {key: value for key, value in defaults.items() if key not in keys}

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield a hidden program for each host of the store."""
        for host in hosts:
            yield PlacedProgram(ENDPOINT, (), "endpoint", host)

    def describe_failover_time(self, name: str) -> str:
        """Return a note on the stated failover time; empty if there is none."""
        if self.failover is None:
            return ""
        origin = f"as documented for {self.provider}" if self.provider else "as set in the design"
        duration = distribution_to_text(self.failover)
        return (
            f"a failover of {name} takes {duration}, {origin}; this duration is an input, not a "
            "simulation result"
        )

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError if the store is unknown, or if ``failover`` cannot apply to it."""
        name = str(place[-1])
        servers = [
            program
            for program in design.programs()
            if program.group == name and program.system.stores_data
        ]
        if not servers:
            known = listed(design.stores)
            raise FieldError(
                place, f"endpoint '{name}' matches no data store; the design has {known}"
            )
        if self.failover is None:
            return
        watched = {monitor.of for monitor in design.mysqlfailover.values()} | {*design.orchestrator}
        if name in {*design.patroni, *design.cloudnative_pg, *design.sentinel, *watched}:
            message = f"'{name}' already has a failover manager; remove failover"
            raise FieldError(place, message)
        if len(servers) == 1:
            raise FieldError(place, f"'{name}' has no replica that a failover could promote")
