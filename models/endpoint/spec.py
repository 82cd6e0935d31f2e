"""Options of an endpoint: a name or address that follows the master of a data store."""

from __future__ import annotations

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

# What managed databases say of their failovers. A service says no more than a typical time: that is
# stated here, and not simulated.
VALUES: Final[dict[str, dict[str, Any]]] = {
    # Amazon RDS User Guide, "Failing over a Multi-AZ DB instance": typically 60 to 120 s.
    # Its replica serves no reads ("Multi-AZ DB instance deployments").
    "rds-multi-az": {
        "failover": {"law": "uniform", "low": "60s", "high": "120s"},
        "readable-stand-bys": False,
    },
    # "Failing over a Multi-AZ DB cluster": typically under 35 s, here the longest of them.
    "rds-multi-az-cluster": {"failover": "35s"},
    # Amazon Aurora User Guide, "High availability for Amazon Aurora": typically less than 60 s, and
    # often less than 30 s, with a replica; here the longer half. Its names have a ttl of 5 s
    # (AWS re:Post, "aurora-mysql-redirected-endpoint-writer"), as those of RDS are taken to have.
    "aurora": {"failover": {"law": "uniform", "low": "30s", "high": "60s"}},
    # Cloud SQL, "About high availability": it begins after some 60 s without a heartbeat, and takes
    # a few seconds more, which nobody states. So this is the least. The address stays.
    "cloud-sql": {"failover": "60s", "leads-by": "address", "readable-stand-bys": False},
    # Kubernetes, "Virtual IPs and Service Proxies": a Service leads new connections to the pods
    # that its selector names, such as the one with the label of the primary.
    "kubernetes": {"leads-by": "service"},
}
"""By provider, the values of an endpoint's options that the design does not give."""

if TYPE_CHECKING:
    Provider = str
else:
    Provider = Literal[tuple(VALUES)]


Way = Literal["name", "service", "address"]


class EndpointSpec(StrictModel):
    """An address that leads to the master of the data store of the same name, wherever that is.

    It is a name in DNS, a Service of Kubernetes, or that of a managed database. Who promotes a
    replica of a managed one is not simulated: `failover` states how long that takes.
    """

    kind: ClassVar[str] = "endpoint"
    short_form: ClassVar[tuple[str, ...] | None] = ("provider",)
    provider: Provider | None = None
    """Whose typical failover time, and way to lead clients, hold where no value is given:
    a managed database, or `kubernetes`, where something else promotes a replica"""
    failover: DistributionField | None = None
    """How long it takes from the loss of the master until a replica takes writes. Default: that
    which `provider` states, or nobody promotes by itself"""
    leads_by: Way = "name"
    """What moves: a `name` in DNS, which others keep for a while; a `service`, which leads new
    connections to the new master at once; or the `address` itself, whose new host refuses old
    connections. With the other two, those stay with the old server"""
    ttl: Duration = from_seconds(5)
    """How long name servers keep a `name`."""
    readable_stand_bys: YesNo = True
    """Whether clients can connect to a replica of a managed database. Then who finds the old
    master, by a name that was kept, stays with a server that takes no writes"""
    other_names: ClassVar[Mapping[str, str]] = {
        **dict.fromkeys(
            ("primary", "master", "replicas", "hosts"),
            "the servers stand in the block of the data store, under the same name",
        ),
        "failover-time": "failover",
        "service": "leads-by: service",
    }
    runs_beside: ClassVar[tuple[str, ...]] = ("redis", "mysql", "postgresql")

    @model_validator(mode="before")
    @classmethod
    def _as_its_provider(cls, values: Any) -> Any:
        """Take what is not given from the provider."""
        if not isinstance(values, dict) or str(values.get("provider")) not in VALUES:
            return values
        given = {file_key(key) for key in values}
        own = VALUES[values["provider"]]
        return values | {key: value for key, value in own.items() if key not in given}

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Nothing that a drawing shows, on the hosts of the store."""
        for host in hosts:
            yield PlacedProgram(ENDPOINT, (), "endpoint", host)

    def in_words(self, name: str) -> str:
        """Its stated behaviour, for a reader of results; empty if there is none."""
        if self.failover is None:
            return ""
        whose = f"as {self.provider} states it" if self.provider else "as the design states it"
        took = distribution_to_text(self.failover)
        return f"a failover of {name} takes {took}, {whose}; that time is not simulated"

    def check_beside(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless it leads to a store, whose failover is nobody else's."""
        name = str(place[-1])
        servers = [one for one in design.programs() if one.group == name and one.system.stores_data]
        if not servers:
            known = listed(design.stores)
            raise FieldError(place, f"endpoint '{name}' leads to no data store; there is {known}")
        if self.failover is None:
            return
        watched = {monitor.of for monitor in design.mysqlfailover.values()} | {*design.orchestrator}
        if name in {*design.patroni, *design.cloudnative_pg, *design.sentinel, *watched}:
            told = f"something else promotes a replica of '{name}' already; leave failover out"
            raise FieldError(place, told)
        if len(servers) == 1:
            raise FieldError(place, f"'{name}' has no replica that a failover could promote")
