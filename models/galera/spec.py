"""Options of a Galera cluster, named as in ``wsrep_provider_options``, with hyphens for dots.

The defaults are from ``gcomm/src/defaults.cpp`` of Galera 4. The distributions are not Galera
options; they were measured with MariaDB 10.11 and a small database
(``tests/fidelity/data/galera``).
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar

from pydantic import Field, model_validator

from sengu.models.base.spec.base import (
    DistributionField,
    FieldError,
    Name,
    PositiveDuration,
    StartAtBoot,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, require_distinct_hosts, require_server
from sengu.models.base.system import PlacedProgram
from sengu.models.galera.system import GALERA, GARBD
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Uniform

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

Weight = Annotated[int, Field(ge=0, le=255)]


class GaleraSpec(StrictModel):
    """A Galera cluster of MariaDB servers, or a Percona XtraDB Cluster. Every node accepts writes.

    The defaults are those of Galera 4.
    """

    kind: ClassVar[str] = "galera"
    short_form: ClassVar[tuple[str, ...] | None] = ("members",)
    write_guards: ClassVar[tuple[str, ...]] = ("pc-ignore-sb", "pc-ignore-quorum")
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "evs_suspect_timeout": ("3s", "30s"),
        "evs_keepalive_period": ("1s", "1s"),  # a longer one rules out a short suspect timeout
    }
    other_names: ClassVar[Mapping[str, str]] = {
        "nodes": "members",
        "servers": "members",
        "hosts": "members",
        "arbitrator": "garbd",
        "arbitrators": "garbd",
        "pc-weight": "use weights, such as {a: 2}",
        **{
            name: name.replace(".", "-").replace("_", "-")
            for name in (
                *("evs.suspect_timeout", "evs.inactive_timeout", "evs.keepalive_period"),
                *("evs.inactive_check_period", "evs.join_retrans_period", "gmcast.peer_timeout"),
                *("pc.ignore_sb", "pc.ignore_quorum", "pc.recovery"),
            )
        },
    }
    members: tuple[Name, ...] = Field(min_length=1, max_length=16, examples=[["a", "b", "c"]])
    """The hosts of the nodes. A client with a list of hosts writes to the first available one."""
    garbd: tuple[Name, ...] = ()
    """The hosts of arbitrators (`garbd`), which vote but store no data."""
    weights: dict[Name, Weight] = Field(default={}, examples=[{"a": 2}])
    """`pc.weight` by host: the number of votes of each node. Default: 1 for each"""
    evs_suspect_timeout: PositiveDuration = from_seconds(5)
    """Maximum time that a node may be unresponsive before it is suspected. All writes block until
    it is removed.
    """
    evs_inactive_timeout: PositiveDuration = from_seconds(15)
    """Maximum time that a node may be unresponsive before it is removed unconditionally. It matters
    only if it is shorter than `evs-suspect-timeout`.
    """
    evs_inactive_check_period: PositiveDuration = from_seconds(0.5)
    """Interval at which a node checks for unresponsive nodes; at most half of
    `evs-suspect-timeout`.
    """
    evs_keepalive_period: PositiveDuration = from_seconds(1)
    """Interval at which an idle node sends a keepalive. Galera does not start if this is more than
    a third of `evs-suspect-timeout`.
    """
    evs_join_retrans_period: PositiveDuration = from_seconds(1)
    """The interval between join messages while the nodes agree on a new view."""
    gmcast_peer_timeout: PositiveDuration = from_seconds(3)
    """Maximum time that a connection may be silent before it is closed. Nodes that reach both ends
    then relay the messages.
    """
    pc_ignore_sb: YesNo = False
    """Keep accepting writes with exactly half of the votes. In a partition, both halves then accept
    writes.
    """
    pc_ignore_quorum: YesNo = False
    """Keep accepting writes with any number of votes."""
    pc_recovery: YesNo = True
    """Remember the last primary view across a crash, so that the cluster recovers by itself once
    all its members are back.
    """
    begins_alone: tuple[Name, ...] = ()
    """The hosts whose `wsrep_cluster_address` lists no other node (`gcomm://`). Such a node fails
    to restart after a crash, because it tries to bootstrap a new cluster.
    """
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"
    start_time: DistributionField = Uniform(0.9, 1.5)
    """Time from a start until a node has connected to the others."""
    ist_time: DistributionField = Uniform(1.0, 1.9)
    """Time for a restarted node to receive the writes that it missed (IST). It grows with their
    number.
    """

    @property
    def hosts(self) -> tuple[str, ...]:
        """The hosts of the servers, sorted."""
        return tuple(sorted(self.members))

    @model_validator(mode="after")
    def _validate_periods(self) -> GaleraSpec:
        """Apply ``check_range`` of ``evs_proto.cpp`` to both periods."""
        if self.evs_inactive_check_period > self.evs_suspect_timeout // 2 + 1:
            problem = "Galera does not start if this exceeds half of evs-suspect-timeout"
            raise FieldError(("evs_inactive_check_period",), problem)
        if self.evs_keepalive_period > self.evs_suspect_timeout // 3 + 1:
            message = "Galera does not start if this exceeds a third of evs-suspect-timeout"
            raise FieldError(("evs_keepalive_period",), message)
        return self

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield its servers and arbitrators, each with its host."""
        first = self.members[0]
        for number, host in enumerate(self.members):
            yield PlacedProgram(
                GALERA,
                ("members", number),
                "mysql",
                host,
                f"Galera {name}",
                copies=first if number else "",
            )
        for number, host in enumerate(self.garbd):
            text = f"garbd, votes for {name}"
            yield PlacedProgram(GARBD, ("garbd", number), "garbd", host, text)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError if two nodes share a host, or an option names an unknown node."""
        voters = (*self.members, *self.garbd)
        require_distinct_hosts(self.members, (*place, "members"))
        require_distinct_hosts(voters, (*place, "garbd"))
        for host in self.weights:
            require_server(host, voters, (*place, "weights", host))
        for number, host in enumerate(self.begins_alone):
            require_server(host, self.members, (*place, "begins-alone", number))
