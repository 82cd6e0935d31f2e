"""Options of a group, by my.cnf's own names; where 8.0 and 8.4 differ, ``version`` decides.

Source of the defaults: the MySQL Reference Manual, "Responses to Failure Detection and Network
Partitioning"; WL#13773 and WL#13706 (8.0.21), and the manual of MySQL Shell 8.4, "Configuring
Failover Consistency". The distributions are no options of MySQL. Their defaults are measured with
MySQL 8.4.2 and a small database (``tests/fidelity/data/mysql-group``); a real one takes longer for
some.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Literal

from pydantic import Field

from sengu.models.base.spec.base import (
    DistributionField,
    Duration,
    Name,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, require_distinct_hosts, require_server
from sengu.models.base.system import PlacedProgram
from sengu.models.group_replication.system import GROUP_REPLICATION
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Uniform

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

Version = Literal["8.0", "8.4"]
ExitAction = Literal["READ_ONLY", "OFFLINE_MODE", "ABORT_SERVER"]
Consistency = Literal[
    "EVENTUAL", "BEFORE_ON_PRIMARY_FAILOVER", "BEFORE", "AFTER", "BEFORE_AND_AFTER"
]
Weight = Annotated[int, Field(ge=0, le=100)]


class GroupReplicationSpec(StrictModel):
    """A group of MySQL servers that choose their primary themselves, as in an InnoDB Cluster.

    One of them takes writes (single-primary mode). Defaults are those of MySQL 8.4, and of 8.0 from
    8.0.21 on.
    """

    kind: ClassVar[str] = "group-replication"
    short_form: ClassVar[tuple[str, ...] | None] = ("members",)
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "group_replication_member_expel_timeout": ("0s", "30s")
    }
    tunable_values: ClassVar[Mapping[str, tuple[str, ...]]] = {
        "group-replication-member-expel-timeout": ("0s", "5s", "30s")
    }
    units: ClassVar[Mapping[str, str]] = {
        "group-replication-member-expel-timeout": "s",
        "group-replication-unreachable-majority-timeout": "s",
    }
    other_names: ClassVar[Mapping[str, str]] = {
        "servers": "members",
        "hosts": "members",
        "primary": "write it as the first of members",
        "group-replication-single-primary-mode": "a group has one primary here; leave it out",
        "group-replication-member-weight": "write member-weights, such as {a: 80}",
        "member-expel-timeout": "group-replication-member-expel-timeout",
    }
    members: tuple[Name, ...] = Field(min_length=1, max_length=9, examples=[["a", "b", "c"]])
    """The hosts of its servers, that of the first primary before the others. Up to 9."""
    version: Version = "8.4"
    """The version, which decides some of the defaults below. `8.0` stands for 8.0.21 and later."""
    group_replication_member_expel_timeout: Duration = from_seconds(5)
    """How long a member that is suspected may take to answer, until it is expelled. It is suspected
    after 5 s of silence, and MySQL looks only every 15 s whether this time is over: so 1 s to 15 s
    are the same, and 0 s is much sooner."""
    group_replication_unreachable_majority_timeout: Duration = 0
    """How long a member waits for a majority, until it gives up the writes that wait, and leaves.
    With `0s` it waits for ever."""
    group_replication_autorejoin_tries: int = Field(default=3, ge=0, le=2016)
    """How often a member that was expelled tries to come back, every 5 min. With 0, somebody must
    start its replication."""
    group_replication_exit_state_action: ExitAction | None = None
    """What a server does that is out of the group for good: refuse writes, refuse clients too, or
    end. Default: `OFFLINE_MODE`, in 8.0 `READ_ONLY`"""
    group_replication_consistency: Consistency | None = None
    """What a transaction waits for. With `AFTER` and `BEFORE_AND_AFTER`, each write waits until all
    members have it: one that is silent stops them until it is expelled. Default:
    `BEFORE_ON_PRIMARY_FAILOVER`, in 8.0 `EVENTUAL`"""
    group_replication_start_on_boot: YesNo = True
    """Whether a server joins the group when it starts."""
    member_weights: dict[Name, Weight] = Field(default={}, examples=[{"a": 80}])
    """`group_replication_member_weight` by host: of those that could be the next primary, the one
    with the highest is. Default: 50 for each"""
    super_read_only: YesNo = False
    """What a server does outside of the group: with `no` it takes writes, also after a start that
    has found no group."""
    restart: SupervisorDelay = None
    start_time: DistributionField = Uniform(1.6, 2.8)
    """Time from a start until it accepts connections, after an orderly shutdown."""
    crash_recovery: DistributionField = Uniform(1.9, 3.7)
    """The same after a crash. It grows with the redo log."""
    join_time: DistributionField | None = None
    """Time until the group has admitted a server that asks to join. Default: up to 20 s, by the
    reconnect backoff of the other members"""
    recovery_time: DistributionField = Uniform(1.0, 4.0)
    """Time until a server that was taken in has what it has missed. It grows with that."""
    applier_lag: DistributionField = Uniform(0.001, 0.02)
    """How far the tables of a secondary are behind: a new primary takes no write before it has
    caught up. `transactions_behind` and its like tell yours; a long transaction makes it long."""

    @property
    def hosts(self) -> tuple[str, ...]:
        """The hosts of its servers, sorted."""
        return tuple(sorted(self.members))

    @property
    def exit_state_action(self) -> ExitAction:
        """What a server does that is out of the group for good."""
        given = self.group_replication_exit_state_action
        return given or ("READ_ONLY" if self.version == "8.0" else "OFFLINE_MODE")

    @property
    def waits_for_all(self) -> bool:
        """Whether each write waits for every member."""
        return self.group_replication_consistency in ("AFTER", "BEFORE_AND_AFTER")

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Where its servers run."""
        text = f"MySQL {name}"
        first = self.members[0]
        for number, host in enumerate(self.members):
            role = "secondary" if number else "primary"
            yield PlacedProgram(
                GROUP_REPLICATION,
                ("members", number),
                "mysql",
                host,
                f"{text}, {role}",
                copies=first if number else "",
            )

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError if two of its servers share a host, or a weight is nobody's."""
        require_distinct_hosts(self.hosts, (*place, "members"))
        for host in self.member_weights:
            require_server(host, self.members, (*place, "member-weights", host))
