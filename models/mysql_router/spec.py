"""Options of MySQL Router, named as in ``mysqlrouter.conf``.

The defaults are those that ``mysqlrouter --bootstrap`` writes, and ``kDefaultMetadataTTLCluster``
in ``cluster_metadata.h``.
"""

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, ClassVar

from pydantic import Field

from sengu.models.base.spec.base import (
    FieldError,
    Name,
    PositiveDuration,
    StartAtBoot,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, listed, require_distinct_hosts
from sengu.models.base.system import PlacedProgram
from sengu.models.mysql_router.system import MYSQL_ROUTER
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class MySqlRouterSpec(StrictModel):
    """The MySQL Routers of a group, each with the same configuration.

    Defaults are those of MySQL Router 8.0.
    """

    kind: ClassVar[str] = "mysql-router"
    short_form: ClassVar[tuple[str, ...] | None] = ("hosts",)
    hosts: tuple[Name, ...] = Field(min_length=1, examples=[["a", "b"]])
    """The hosts that run Router, usually the application's hosts."""
    ttl: PositiveDuration = from_seconds(0.5)
    """Interval at which Router refreshes its metadata to find the primary."""
    use_gr_notifications: YesNo = False
    """Also refresh as soon as the group reports a change. `--bootstrap` then sets `ttl` to 60 s."""
    connect_timeout: PositiveDuration = from_seconds(5)
    """The timeout for connecting to a member."""
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each of its processes with the host that runs it."""
        for number, host in enumerate(self.hosts):
            text = f"MySQL Router, routes to {name}"
            yield PlacedProgram(MYSQL_ROUTER, ("hosts", number), "mysqlrouter", host, text)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless it routes to a replication group, and runs once per host."""
        name = str(place[-1])
        if name not in design.group_replication:
            known = listed(design.group_replication)
            raise FieldError(place, f"unknown group-replication '{name}'; the design has {known}")
        require_distinct_hosts(self.hosts, (*place, "hosts"))
