"""Options of an etcd cluster, named after etcd's flags.

Source: ``NewConfig`` in ``embed/config.go`` of etcd 3.4.23.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import ClassVar

from pydantic import Field, model_validator

from sengu.models.base.spec.base import (
    FieldError,
    Name,
    PositiveDuration,
    StartAtBoot,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.system import PlacedProgram
from sengu.models.etcd.system import ETCD
from sengu.sim.clock import format_duration, from_seconds

# ``maxElectionMs`` in embed/config.go.
_MAX_ELECTION_TIMEOUT_NS = from_seconds(50)


class EtcdSpec(StrictModel):
    """The etcd cluster that Patroni uses as its DCS.

    Options are named after etcd's flags, with the defaults of etcd 3.4.
    """

    kind: ClassVar[str] = "etcd"
    units: ClassVar[Mapping[str, str]] = {"heartbeat-interval": "ms", "election-timeout": "ms"}
    short_form: ClassVar[tuple[str, ...] | None] = ("members",)
    members: tuple[Name, ...] = Field(min_length=1, examples=[["a", "b", "c"]])
    """The hosts that run a member."""
    heartbeat_interval: PositiveDuration = from_seconds(0.1)
    """The interval between the leader's heartbeats."""
    election_timeout: PositiveDuration = from_seconds(1)
    """Time that a member waits for a heartbeat before it starts an election. The actual wait is
    random, between one and two times this value.
    """
    pre_vote: YesNo = False
    """Check that an election can be won before starting it, as etcd 3.5 and later do by default. In
    3.4, a member that returns from a partition forces the leader to step down.
    """
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"

    @model_validator(mode="after")
    def _validate_timers(self) -> EtcdSpec:
        """Reject what etcd rejects at startup (``Validate`` in ``embed/config.go``)."""
        if 5 * self.heartbeat_interval > self.election_timeout:
            minimum = format_duration(5 * self.heartbeat_interval)
            raise FieldError(
                ("election_timeout",),
                f"etcd requires at least 5 times heartbeat-interval, which is {minimum}",
            )
        if self.election_timeout > _MAX_ELECTION_TIMEOUT_NS:
            raise FieldError(("election_timeout",), "etcd allows at most 50s")
        return self

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each of its processes with the host that runs it."""
        for number, host in enumerate(self.members):
            yield PlacedProgram(ETCD, ("members", number), "etcd", host, "etcd member")
