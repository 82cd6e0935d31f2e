"""ProxySQL's options, named as in ``mysql_variables`` and its hostgroup tables.

The defaults are from the constructor of ``MySQL_Threads_Handler`` in ``lib/MySQL_Thread.cpp``.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar

from pydantic import Field

from sengu.models.base.spec.base import (
    FieldError,
    Name,
    PositiveDuration,
    StartAtBoot,
    StrictModel,
    SupervisorDelay,
)
from sengu.models.base.spec.blocks import Place, listed, require_distinct_hosts, require_server
from sengu.models.base.system import PlacedProgram
from sengu.models.proxysql.system import INTERVALS, PROXYSQL
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

Weight = Annotated[int, Field(ge=0, le=10_000_000)]


class ProxySqlSpec(StrictModel):
    """Identically configured ProxySQL instances in front of the data store of the same name.

    The store is a `mysql`, `group-replication` or `galera` block; each kind has its own monitor
    options. The defaults are those of ProxySQL 2.
    """

    kind: ClassVar[str] = "proxysql"
    short_form: ClassVar[tuple[str, ...] | None] = ("hosts",)
    units: ClassVar[Mapping[str, str]] = {
        "monitor-galera-healthcheck-interval": "ms",
        "monitor-galera-healthcheck-timeout": "ms",
        "monitor-groupreplication-healthcheck-interval": "ms",
        "monitor-groupreplication-healthcheck-timeout": "ms",
        "monitor-read-only-interval": "ms",
        "monitor-read-only-timeout": "ms",
        "connect-timeout-server-max": "ms",
    }
    hosts: tuple[Name, ...] = Field(min_length=1, examples=[["a", "b"]])
    """The hosts that run ProxySQL: dedicated hosts, or the clients' own."""
    max_writers: int = Field(default=1, ge=1)
    """The number of Galera nodes that receive writes at a time. With `mysql`, all servers that are
    not read-only receive writes.
    """
    weights: dict[Name, Weight] = Field(default={}, examples=[{"a": 1000}])
    """The weight of each node in `mysql_servers`. The node with the highest weight receives the
    writes, and gets them back as soon as it returns. Default: 1 for each node; among equal weights,
    the host that sorts last alphabetically wins
    """
    monitor_galera_healthcheck_interval: PositiveDuration = from_seconds(5)
    """Interval at which ProxySQL checks each Galera node."""
    monitor_galera_healthcheck_timeout: PositiveDuration = from_seconds(0.8)
    """Maximum time that a Galera node may take to respond."""
    monitor_galera_healthcheck_max_timeout_count: int = Field(default=3, ge=1, le=10)
    """The number of consecutive timeouts after which a Galera node is taken offline. A node that
    refuses connections is taken offline immediately.
    """
    monitor_groupreplication_healthcheck_interval: PositiveDuration = from_seconds(5)
    """Interval at which ProxySQL checks each member of a group."""
    monitor_groupreplication_healthcheck_timeout: PositiveDuration = from_seconds(0.8)
    """Maximum time that a member may take to respond."""
    monitor_groupreplication_healthcheck_max_timeout_count: int = Field(default=3, ge=1, le=10)
    """The number of consecutive timeouts after which a member is taken offline."""
    monitor_read_only_interval: PositiveDuration = from_seconds(1)
    """Interval at which ProxySQL checks `read_only` on each server of a `mysql` block."""
    monitor_read_only_timeout: PositiveDuration = from_seconds(0.8)
    """Maximum time that a server may take to respond."""
    monitor_read_only_max_timeout_count: int = Field(default=3, ge=1)
    """The number of consecutive timeouts or refused connections after which a server counts as
    read-only.
    """
    connect_timeout_server_max: PositiveDuration = from_seconds(10)
    """Time that a request waits for a backend before the client gets an error."""
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"

    def related_tunables(
        self, design: DesignSpec, name: str
    ) -> Iterator[tuple[Place, int, tuple[str, str]]]:
        """Yield the check interval of the monitor for its kind of store."""
        key = next(key for block, key in INTERVALS.items() if name in getattr(design, block))
        yield ("proxysql", name, key), getattr(self, key.replace("-", "_")), ("1s", "5s")

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each of its processes with the host that runs it."""
        for number, host in enumerate(self.hosts):
            text = f"ProxySQL, routes to {name}"
            yield PlacedProgram(PROXYSQL, ("hosts", number), "proxysql", host, text)

    def writer_order(self, members: Iterable[str]) -> list[str]:
        """Return the Galera nodes in the order in which they get the writes; see ``weights``."""
        return sorted(members, key=lambda host: (self.weights.get(host, 1), host), reverse=True)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless it routes to MySQL or Galera, and runs once per host."""
        name = str(place[-1])
        known = {*design.mysql, *design.group_replication, *design.galera}
        if name not in known:
            raise FieldError(
                place, f"unknown MySQL or Galera '{name}'; the design has {listed(known)}"
            )
        replicated = design.mysql.get(name)
        if replicated is not None and replicated.slaves and not replicated.starts_read_only:
            message = (
                f"ProxySQL would write to the replicas too; set read-only: yes in mysql '{name}'"
            )
            raise FieldError(place, message)
        servers = [
            program.host
            for program in design.programs()
            if program.group == name and program.system.stores_data
        ]
        require_distinct_hosts(self.hosts, (*place, "hosts"))
        for host in self.weights:
            require_server(host, servers, (*place, "weights", host))
