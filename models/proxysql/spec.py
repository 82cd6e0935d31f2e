"""Options of ProxySQL, by the names of ``mysql_variables`` and its hostgroups.

Source of the defaults: the constructor of ``MySQL_Threads_Handler`` in ``lib/MySQL_Thread.cpp``.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar

from pydantic import Field

from sengu.models.base.spec.base import (
    FieldError,
    Name,
    PositiveDuration,
    StrictModel,
    SupervisorDelay,
)
from sengu.models.base.spec.blocks import Place, listed, require_one_per_host, require_server
from sengu.models.base.system import PlacedProgram
from sengu.models.proxysql.system import INTERVALS, PROXYSQL
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

Weight = Annotated[int, Field(ge=0, le=10_000_000)]


class ProxySqlSpec(StrictModel):
    """The ProxySQLs before the data store of the same name, each with the same configuration.

    That is a `mysql`, a `group-replication` or a `galera`. Each kind has a monitor with options of
    its own. Defaults are those of ProxySQL 2.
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
    """Where it runs: on hosts of its own, or on those of its clients."""
    max_writers: int = Field(default=1, ge=1)
    """To how many nodes of Galera it sends writes at a time. Of a `mysql` all get writes that are
    not read-only."""
    weights: dict[Name, Weight] = Field(default={}, examples=[{"a": 1000}])
    """The weight of each node in `mysql_servers`: the heaviest is written to, and again as soon as
    it is back. Default: 1 for each; of equal ones the last by name"""
    monitor_galera_healthcheck_interval: PositiveDuration = from_seconds(5)
    """How often it asks each node."""
    monitor_galera_healthcheck_timeout: PositiveDuration = from_seconds(0.8)
    """How long a node may take to answer."""
    monitor_galera_healthcheck_max_timeout_count: int = Field(default=3, ge=1, le=10)
    """After how many checks in a row without an answer a node gets no more clients. One that
    refuses is left out at once."""
    monitor_groupreplication_healthcheck_interval: PositiveDuration = from_seconds(5)
    """The same for the members of a group."""
    monitor_groupreplication_healthcheck_timeout: PositiveDuration = from_seconds(0.8)
    """How long a member may take to answer."""
    monitor_groupreplication_healthcheck_max_timeout_count: int = Field(default=3, ge=1, le=10)
    """After how many checks in a row without an answer a member gets no more clients."""
    monitor_read_only_interval: PositiveDuration = from_seconds(1)
    """How often it asks each server of a `mysql` whether it is read-only."""
    monitor_read_only_timeout: PositiveDuration = from_seconds(0.8)
    """How long a server may take to answer."""
    monitor_read_only_max_timeout_count: int = Field(default=3, ge=1)
    """After how many checks in a row without an answer, or refused, a server counts as
    read-only."""
    connect_timeout_server_max: PositiveDuration = from_seconds(10)
    """How long a request waits for a node, until its client gets an error."""
    restart: SupervisorDelay = None

    def worth_choosing_beside(
        self, design: DesignSpec, name: str
    ) -> Iterator[tuple[Place, int, tuple[str, str]]]:
        """The interval of the one monitor that asks its store."""
        key = next(key for block, key in INTERVALS.items() if name in getattr(design, block))
        yield ("proxysql", name, key), getattr(self, key.replace("-", "_")), ("1s", "5s")

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield its programs, each with its host."""
        for number, host in enumerate(self.hosts):
            text = f"ProxySQL, leads to {name}"
            yield PlacedProgram(PROXYSQL, ("hosts", number), "proxysql", host, text)

    def writer_order(self, members: Iterable[str]) -> list[str]:
        """Return the nodes of Galera in the order in which they get the writes: see ``weights``."""
        return sorted(members, key=lambda host: (self.weights.get(host, 1), host), reverse=True)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless it leads to MySQL or Galera, and is alone on its hosts."""
        name = str(place[-1])
        known = {*design.mysql, *design.group_replication, *design.galera}
        if name not in known:
            raise FieldError(
                place, f"no MySQL or Galera is called '{name}'; there is {listed(known)}"
            )
        replicated = design.mysql.get(name)
        if replicated is not None and replicated.slaves and not replicated.starts_read_only:
            told = (
                f"ProxySQL would write to the replicas too; write read-only: yes in mysql '{name}'"
            )
            raise FieldError(place, told)
        servers = [
            one.host for one in design.programs() if one.group == name and one.system.stores_data
        ]
        require_one_per_host("ProxySQL of", design.proxysql, place)
        for host in self.weights:
            require_server(host, servers, (*place, "weights", host))
