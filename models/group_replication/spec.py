"""Options of a replication group, named as in my.cnf; ``version`` selects 8.0 or 8.4 defaults.

The defaults are from the MySQL Reference Manual, "Responses to Failure Detection and Network
Partitioning"; WL#13773 and WL#13706 (8.0.21); and the MySQL Shell 8.4 manual, "Configuring Failover
Consistency". The distributions are not MySQL options. Their defaults were measured with MySQL 8.4.2
and a small database (``tests/fidelity/data/mysql-group``); some operations take longer with a
larger database.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Final, Literal

from pydantic import BeforeValidator, Field

from sengu.models.base.spec.base import (
    RELEASE_SCHEMA,
    DistributionField,
    Duration,
    Name,
    StartAtBoot,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, require_distinct_hosts, require_server
from sengu.models.base.spec.remarks import warn_once
from sengu.models.base.system import PlacedProgram
from sengu.models.group_replication.system import GROUP_REPLICATION
from sengu.models.mysql.versions import read_version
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

_DEFAULT_WEIGHT: Final = 50


def _read_version(value: object) -> str:
    series = read_version(value)
    if series == "5.7":
        warn_once(f"Group Replication of MySQL {value} is simulated as 8.0")
        return "8.0"
    return series


class GroupReplicationSpec(StrictModel):
    """A group of MySQL servers that elect their own primary, as in an InnoDB Cluster.

    One server accepts writes (single-primary mode). The defaults are those of MySQL 8.4, and of 8.0
    since 8.0.21.
    """

    kind: ClassVar[str] = "group-replication"
    short_form: ClassVar[tuple[str, ...] | None] = ("members",)
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "group_replication_member_expel_timeout": ("0s", "30s")
    }
    safeguards: ClassVar = ({"super-read-only": "yes"},)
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
        "primary": "list the primary first in 'members'",
        "group-replication-single-primary-mode": "single-primary mode is assumed; remove this key",
        "group-replication-member-weight": "use member-weights, such as {a: 80}",
        "member-expel-timeout": "group-replication-member-expel-timeout",
    }
    members: tuple[Name, ...] = Field(min_length=1, max_length=9, examples=[["a", "b", "c"]])
    """The hosts of the members, at most 9. The first is the initial primary."""
    version: Annotated[Version, BeforeValidator(_read_version), RELEASE_SCHEMA] = "8.4"
    """The MySQL version, which determines some of the defaults below. `8.0` means 8.0.21 and later.
    Any release since 8.1, such as `9.4`, is simulated as `8.4`.
    """
    group_replication_member_expel_timeout: Duration = from_seconds(5)
    """Maximum time that a suspected member may stay unresponsive before it is expelled. A member is
    suspected after 5 s, and MySQL checks this timeout only every 15 s. All values from 1 s to 15 s
    therefore behave the same, and 0 s is much faster.
    """
    group_replication_unreachable_majority_timeout: Duration = 0
    """Time that a member without a majority waits before it rolls back pending writes and leaves
    the group. With `0s` it waits forever.
    """
    group_replication_autorejoin_tries: int = Field(default=3, ge=0, le=2016)
    """The number of times that an expelled member tries to rejoin, at 5 min intervals. With 0, an
    operator must restart Group Replication on it.
    """
    group_replication_exit_state_action: ExitAction | None = None
    """The action of a server once it has left the group permanently: reject writes, reject
    connections too, or shut down. Default: `OFFLINE_MODE` (`READ_ONLY` in 8.0)
    """
    group_replication_consistency: Consistency | None = None
    """The consistency level of transactions. With `AFTER` and `BEFORE_AND_AFTER`, each write waits
    for all members, so an unresponsive member blocks writes until it is expelled. Default:
    `BEFORE_ON_PRIMARY_FAILOVER` (`EVENTUAL` in 8.0)
    """
    group_replication_start_on_boot: YesNo = True
    """Whether a server joins the group when it starts."""
    member_weights: dict[Name, Weight] = Field(default={}, examples=[{"a": 80}])
    """`group_replication_member_weight` by host. The eligible member with the highest weight
    becomes the next primary. Default: 50 for each host
    """
    super_read_only: YesNo = False
    """Whether a server is read-only while it is outside the group. With `no`, a server that finds
    no group at startup accepts writes.
    """
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"
    start_time: DistributionField = Uniform(1.6, 2.8)
    """Time until the server accepts connections after a clean restart."""
    crash_recovery: DistributionField = Uniform(1.9, 3.7)
    """Startup time of the server after a crash. It grows with the redo log."""
    join_time: DistributionField | None = None
    """Time until the group admits a joining server. Default: up to 20 s, depending on the other
    members' reconnect backoff
    """
    recovery_time: DistributionField = Uniform(1.0, 4.0)
    """Time that a joining server takes to fetch the transactions that it missed. The more it
    missed, the longer this takes.
    """
    applier_lag: DistributionField = Uniform(0.001, 0.02)
    """The apply lag of a secondary. A new primary accepts no writes until it has caught up. Long
    transactions increase the lag. To measure it, use metrics such as `transactions_behind`.
    """

    @property
    def hosts(self) -> tuple[str, ...]:
        """The hosts of the servers, sorted."""
        return tuple(sorted(self.members))

    @property
    def has_equal_candidates(self) -> bool:
        """Whether two members can stand for election with equal weights, so that UUIDs decide."""
        weights = [self.weight_of(host) for host in self.members]
        return len(weights) > 2 and len(set(weights)) < len(weights)

    @property
    def exit_state_action(self) -> ExitAction:
        """The effective ``group_replication_exit_state_action``."""
        configured = self.group_replication_exit_state_action
        return configured or ("READ_ONLY" if self.version == "8.0" else "OFFLINE_MODE")

    @property
    def consistency(self) -> Consistency:
        """The effective ``group_replication_consistency``."""
        configured = self.group_replication_consistency
        return configured or ("EVENTUAL" if self.version == "8.0" else "BEFORE_ON_PRIMARY_FAILOVER")

    @property
    def waits_for_all_members(self) -> bool:
        """Whether each write waits for every member."""
        return self.consistency in ("AFTER", "BEFORE_AND_AFTER")

    def weight_of(self, host: str) -> int:
        """Return the effective ``group_replication_member_weight`` of a member."""
        return self.member_weights.get(host, _DEFAULT_WEIGHT)

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield its servers, each with its host."""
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
        """Raise FieldError if two servers share a host, or a weight names an unknown server."""
        require_distinct_hosts(self.hosts, (*place, "members"))
        for host in self.member_weights:
            require_server(host, self.members, (*place, "member-weights", host))
