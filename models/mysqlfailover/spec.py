"""Options of mysqlfailover, under its own names, and those of its host.

Source: MySQL Utilities 1.5.3 to 1.6.5, ``scripts/mysqlfailover.py`` and ``common/options.py``; for
timeouts of the operating system, Linux's tcp(7). ``--connection-timeout`` is not offered, as it
never reaches the connector, nor is what only colours the report (``--max-position``,
``--seconds-behind``, ``--report-values``).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Literal, Self

from pydantic import AfterValidator, Field, model_validator

from sengu.models.base.spec.base import (
    DistributionField,
    Duration,
    FieldError,
    Name,
    PositiveDuration,
    StrictModel,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, listed, require_server
from sengu.models.base.system import PlacedProgram
from sengu.models.mysqlfailover.system import MYSQLFAILOVER
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.distributions import Fixed

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

Version = Literal["1.5.3", "1.6.2", "1.6.5"]
FailoverMode = Literal["auto", "elect", "fail"]

# Hard-coded: the loops read the option key "pingtime", which the command line never sets.
PINGTIME_NS = 3 * NS_PER_S

# ping sends an echo a second; -w 3 ends it after 3 s whatever came back.
ECHOES = 3


def _whole_seconds(value_ns: int) -> int:
    if value_ns % NS_PER_S:
        raise ValueError("the tool takes whole seconds")
    return value_ns


def _at_least_five(value_ns: int) -> int:
    if value_ns < 5 * NS_PER_S:
        raise ValueError("the tool's own parser wants 5s or more")
    return value_ns


_Seconds = Annotated[PositiveDuration, AfterValidator(_whole_seconds)]
_Interval = Annotated[_Seconds, AfterValidator(_at_least_five)]


class QueryTimes(StrictModel):
    """How long the tool's queries take on an idle host. These are not options of the tool.

    The defaults are inferred from runs of the tool's own loop against servers that were taken away
    at 4,000 moments: together they take 0.22 s a loop.
    """

    kind: ClassVar[str] = "query-times"
    alive_check: PositiveDuration = from_seconds(0.005)
    """SHOW DATABASES on the master, by which it is found alive."""
    errant_check: PositiveDuration = from_seconds(0.041)
    """Comparing the transactions of master and slaves."""
    report_master: PositiveDuration = from_seconds(0.1)
    """The queries of the health report on the master."""
    report_slaves: PositiveDuration = from_seconds(0.074)
    """The queries of the health report on the slaves."""
    change_master: Duration = from_seconds(0.05)
    """CHANGE MASTER on one slave, in a failover."""


class MysqlFailoverSpec(StrictModel):
    """One mysqlfailover, which names servers by their host."""

    kind: ClassVar[str] = "mysqlfailover"
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "interval": ("5s", "1min"),
    }
    version: Version = "1.5.3"
    """The version of MySQL Utilities. 1.5.3 was current when the talk was given."""
    daemon: YesNo = False
    """Run as a daemon (`--daemon`) instead of a console."""
    master: Name
    """The master that its command line names."""
    slaves: tuple[Name, ...] = ()
    """The slaves, in the order of the command line; the first that can be promoted is. Required
    without `discover-slaves-login`."""
    discover_slaves_login: YesNo = False
    """Ask the master for its slaves in each loop."""
    candidates: tuple[Name, ...] = ()
    """The slaves to promote before all others, in this order."""
    failover_mode: FailoverMode = "auto"
    """`auto` promotes a candidate or another slave, `elect` a candidate only, `fail` nobody."""
    interval: _Interval = 15 * NS_PER_S
    """Sleep between two loops, whole seconds from 5 on. A loop takes about 3 s more."""
    ping: _Seconds = 3 * NS_PER_S
    """Whole seconds for a check of the slaves after a failover. It does not change how a failed
    master is found: `pings` and `ping-wait` do."""
    timeout: _Seconds = 300 * NS_PER_S
    """How long it waits for a slave to catch up, in whole seconds."""
    master_fail_retry: _Seconds | None = None
    """A further wait, in whole seconds, before the master is given up. Version 1.6.5 as a console
    has it."""
    script_threshold: int | None = None
    """From this exit code on, a script counts as failed. Default: exit codes change nothing"""
    force: YesNo = False
    """Start with full powers although another monitor is registered on the master."""
    pedantic: YesNo = False
    """Exit when a slave is in trouble."""
    tcp_syn_retries: int = Field(default=6, ge=1, le=8)
    """Linux's sysctl on its host: with 6, an attempt to connect gives up after 131 s, and after 127
    s with `network.tcp-syn-linear-timeouts: 0`."""
    tcp_retries2: int = Field(default=15, ge=3, le=15)
    """Linux's sysctl on its host: with 15, an open connection gives up after 924 s."""
    connector_timeout: PositiveDuration | None = None
    """A timeout for each connect and each read, to see what it would change: no version of the tool
    has one."""
    pings: int = Field(default=3, ge=1, le=100)
    """What-if: how many times it tries to reconnect to the master before it gives up. Every version
    hard-codes 3 (`_reconnect_master`). The loop runs this retry twice before a failover."""
    ping_wait: PositiveDuration = PINGTIME_NS
    """What-if: the wait after each of these tries that fails. Every version hard-codes 3 s."""
    ping_answered: YesNo = True
    """Whether the hosts answer a ping; a firewall may drop it."""
    alias_check: DistributionField = Fixed(0.0)
    """How long one of the two rounds of DNS look-ups in a failover takes: nothing with clean DNS,
    50 to 70 s where reverse look-ups fail."""
    query_times: QueryTimes = QueryTimes()
    """How long its queries take."""

    @model_validator(mode="after")
    def _as_the_parser_wants(self) -> Self:
        if not self.slaves and not self.discover_slaves_login:
            raise FieldError(("slaves",), "name the slaves, or discover-slaves-login: yes")
        if self.failover_mode == "elect" and not self.candidates:
            raise FieldError(("failover_mode",), "elect needs candidates")
        if self.master in (*self.slaves, *self.candidates):
            raise FieldError(("master",), f"{self.master} is also among its slaves or candidates")
        if self.master_fail_retry is not None:
            if self.version != "1.6.5":
                raise FieldError(("master_fail_retry",), "came with 1.6.4")
            if self.daemon:
                raise FieldError(("master_fail_retry",), "has no effect in a daemon; leave it out")
        return self

    @property
    def detection_ns(self) -> int:
        """The longest time to detect a mysqld that refuses connections; 39 s by default.

        The sleep, two rounds of retries, and between them "Master may be down" and the ICMP ping.
        """
        return self.interval + 2 * self.pings * self.ping_wait + 2 * PINGTIME_NS

    @property
    def survives_scripts(self) -> bool:
        """Whether a script over the threshold is logged only (>= 1.6.5) and not the tool's end."""
        return self.version == "1.6.5"

    @property
    def reconnects_to_unregister(self) -> bool:
        """Whether a normal stop takes its row away although the master is disconnected."""
        return self.version == "1.6.5"


class MonitorSpec(MysqlFailoverSpec):
    """One mysqlfailover of MySQL Utilities, under its own option names.

    Defaults are the tool's own, or those of its host's kernel. It names servers by their host.
    """

    short_form: ClassVar[tuple[str, ...] | None] = ("host",)
    host: Name = Field(examples=["c"])
    """Where it runs."""
    of: Name
    """The MySQL group that it watches."""
    exec_before: Literal["deregister-master-db.sh"] | None = None
    """Script that it runs before a promotion: takes the master's name out of Consul. Needs
    `published` in the MySQL group."""
    exec_after: Literal["register-master-db.sh"] | None = None
    """Script that it runs after a promotion: gives the name to the new master. Needs
    `published`."""
    restart: DistributionField | None = None
    """How long a supervisor takes to start it again. Without it, it stays dead, and nothing watches
    the master. It comes back in mode `fail` unless `force` is on."""

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Where it runs, under its own name."""
        text = f"mysqlfailover of {self.of}"
        yield PlacedProgram(MYSQLFAILOVER, ("host",), name, self.host, text, watches=self.of)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless it can watch its MySQL."""
        watched = design.mysql.get(self.of)
        if watched is None:
            known = listed(design.mysql)
            raise FieldError((*place, "of"), f"unknown mysql '{self.of}'; there is {known}")
        for key in ("slaves", "candidates"):
            for number, host in enumerate(getattr(self, key)):
                require_server(host, watched.hosts, (*place, key, number))
        require_server(self.master, watched.hosts, (*place, "master"))
        if (self.exec_before or self.exec_after) and watched.published is None:
            raise FieldError(place, f"the scripts need the names of mysql '{self.of}': published")
        if watched.version == "5.7" and self.version in ("1.5.3", "1.6.2"):
            raise FieldError(
                (*place, "version"),
                f"mysqlfailover {self.version} does not work with MySQL 5.7: BUG#22617526, "
                "mended in 1.6.3",
            )
        if watched.super_read_only and self.failover_mode != "fail":
            # FailoverConsole.unregister_slaves (failover_console.py): DROP TABLE on each slave.
            raise FieldError(
                (*place, "of"),
                f"mysqlfailover drops a table on each slave when it starts, and super-read-only of "
                f"mysql '{self.of}' refuses that; write read-only there",
            )
        if not watched.gtid_mode:
            raise FieldError(
                (*place, "of"), f"mysqlfailover needs gtid-mode: yes in mysql '{self.of}'"
            )
