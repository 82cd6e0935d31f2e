"""Options of a Galera cluster, by the names of ``wsrep_provider_options``; dots are signs here.

Source of the defaults: ``gcomm/src/defaults.cpp`` of Galera 4. The distributions are no options of
Galera: measured with MariaDB 10.11 and a small database (``tests/fidelity/data/galera``).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar

from pydantic import Field, model_validator

from sengu.models.base.spec.base import (
    DistributionField,
    FieldError,
    Name,
    PositiveDuration,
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
    """A Galera cluster of MariaDB servers, or a Percona XtraDB Cluster. Each node takes writes.

    Defaults are those of Galera 4.
    """

    kind: ClassVar[str] = "galera"
    short_form: ClassVar[tuple[str, ...] | None] = ("members",)
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "evs_suspect_timeout": ("3s", "30s"),
        "evs_keepalive_period": ("1s", "1s"),  # a longer one keeps the other from being short
    }
    other_names: ClassVar[Mapping[str, str]] = {
        "nodes": "members",
        "servers": "members",
        "hosts": "members",
        "arbitrator": "garbd",
        "arbitrators": "garbd",
        "pc-weight": "write weights, such as {a: 2}",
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
    """The hosts of its nodes. Clients that may choose write to the first one that works."""
    garbd: tuple[Name, ...] = ()
    """The hosts of arbitrators (`garbd`), which vote and have no data."""
    weights: dict[Name, Weight] = Field(default={}, examples=[{"a": 2}])
    """`pc.weight` by host: how many votes a node has. Default: 1 for each"""
    evs_suspect_timeout: PositiveDuration = from_seconds(5)
    """After so long a silence a node is suspected. All writes wait until it is given up."""
    evs_inactive_timeout: PositiveDuration = from_seconds(15)
    """After so long a silence a node is given up whatever the others hold of it: it matters where
    it is the shorter one."""
    evs_inactive_check_period: PositiveDuration = from_seconds(0.5)
    """How often a node looks for silent ones: at most half of `evs-suspect-timeout`."""
    evs_keepalive_period: PositiveDuration = from_seconds(1)
    """How often a node speaks if it has nothing to say. Galera does not start if it is more than a
    third of `evs-suspect-timeout`."""
    evs_join_retrans_period: PositiveDuration = from_seconds(1)
    """How long the nodes wait for each other when they agree on who is left."""
    gmcast_peer_timeout: PositiveDuration = from_seconds(3)
    """After so long a silence a connection is closed. If others reach both ends, they pass the
    messages on."""
    pc_ignore_sb: YesNo = False
    """Go on to take writes with exactly half of the votes. Then both halves do."""
    pc_ignore_quorum: YesNo = False
    """Go on to take writes with any number of votes."""
    pc_recovery: YesNo = True
    """Whether a node that has crashed knows the last members of the cluster, so that they go on by
    themselves when all of them are back."""
    begins_alone: tuple[Name, ...] = ()
    """The hosts whose `wsrep_cluster_address` names no other node (`gcomm://`). Such a node does
    not start again after a crash: it would begin a new cluster."""
    restart: SupervisorDelay = None
    start_time: DistributionField = Uniform(0.9, 1.5)
    """Time from a start until a node has found the others."""
    ist_time: DistributionField = Uniform(1.0, 1.9)
    """Time until a node that was started has what it has missed. It grows with that."""

    @property
    def hosts(self) -> tuple[str, ...]:
        """The hosts of its servers, sorted."""
        return tuple(sorted(self.members))

    @model_validator(mode="after")
    def _speaks_often_enough(self) -> GaleraSpec:
        """``check_range`` of both periods in ``evs_proto.cpp``."""
        if self.evs_inactive_check_period > self.evs_suspect_timeout // 2 + 1:
            problem = "more than half of evs-suspect-timeout: Galera does not start"
            raise FieldError(("evs_inactive_check_period",), problem)
        if self.evs_keepalive_period > self.evs_suspect_timeout // 3 + 1:
            told = "more than a third of evs-suspect-timeout: Galera does not start"
            raise FieldError(("evs_keepalive_period",), told)
        return self

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Where its servers and arbitrators run."""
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
        """Raise FieldError if two of its nodes share a host, or a weight is nobody's."""
        voters = (*self.members, *self.garbd)
        require_distinct_hosts(self.members, (*place, "members"))
        require_distinct_hosts(voters, (*place, "garbd"))
        for host in self.weights:
            require_server(host, voters, (*place, "weights", host))
        for number, host in enumerate(self.begins_alone):
            require_server(host, self.members, (*place, "begins-alone", number))
