"""The options of mysqlfailover, under their real names, and the sysctls of its host.

Source: ``scripts/mysqlfailover.py`` and ``common/options.py`` of MySQL Utilities 1.5.3 to 1.6.5,
and Linux's tcp(7). ``--connection-timeout`` is omitted because it never reaches the connector.
``--max-position``, ``--seconds-behind`` and ``--report-values`` affect only the report.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Literal, Self, get_args

from pydantic import AfterValidator, Field, model_validator

from sengu.models.base.fencing.names import Action, list_actions
from sengu.models.base.fencing.spec import (
    FencingSpec,
    actions_validator,
    check_abort,
    check_actions,
    warn_if_unmoved,
)
from sengu.models.base.spec.base import (
    DistributionField,
    Duration,
    FieldError,
    Name,
    PositiveDuration,
    StartAtBoot,
    StrictModel,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, listed, require_server
from sengu.models.base.spec.remarks import warn_once
from sengu.models.base.system import PlacedProgram
from sengu.models.consul.spec import HookScript
from sengu.models.mysqlfailover.system import MYSQLFAILOVER
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.distributions import Fixed

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

Version = Literal["1.5.3", "1.6.2", "1.6.5"]
FailoverMode = Literal["auto", "elect", "fail"]

# Effectively hard-coded: the loops read the option "pingtime", which the command line never sets.
PINGTIME_NS = 3 * NS_PER_S

# ping sends one echo per second, and -w 3 ends it after 3 s regardless of the replies.
ECHOES = 3


def _require_whole_seconds(value_ns: int) -> int:
    if value_ns % NS_PER_S:
        raise ValueError("mysqlfailover accepts only whole seconds")
    return value_ns


def _require_minimum_interval(value_ns: int) -> int:
    if value_ns < 5 * NS_PER_S:
        raise ValueError("mysqlfailover requires 5s or more")
    return value_ns


_Action = Literal[Action, HookScript]
_Hook = Annotated[_Action | tuple[_Action, ...] | None, actions_validator(get_args(_Action))]
_Seconds = Annotated[PositiveDuration, AfterValidator(_require_whole_seconds)]
_Interval = Annotated[_Seconds, AfterValidator(_require_minimum_interval)]


class QueryTimes(StrictModel):
    """Durations of the tool's queries on an idle host. These are not options of the tool.

    The defaults, 0.22 s per cycle in total, are inferred from runs of the real loop in which
    servers were removed at 4,000 different moments.
    """

    kind: ClassVar[str] = "query-times"
    alive_check: PositiveDuration = from_seconds(0.005)
    """The liveness check: SHOW DATABASES on the master."""
    errant_check: PositiveDuration = from_seconds(0.041)
    """The check for errant transactions."""
    report_master: PositiveDuration = from_seconds(0.1)
    """The queries that the health report sends to the master."""
    report_slaves: PositiveDuration = from_seconds(0.074)
    """The queries that the health report sends to the replicas."""
    change_master: Duration = from_seconds(0.05)
    """CHANGE MASTER on one replica during a failover."""


class MysqlFailoverSpec(StrictModel):
    """The options of one mysqlfailover process. Servers are identified by their host."""

    kind: ClassVar[str] = "mysqlfailover"
    hypothetical: ClassVar[Mapping[str, str]] = dict.fromkeys(
        ("connector_timeout", "pings", "ping_wait"), "mysqlfailover"
    )
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "interval": ("5s", "1min"),
    }

    version: Version = "1.5.3"
    """The version of MySQL Utilities. 1.5.3 was current at the time of the talk."""
    daemon: YesNo | Literal["nodetach"] = False
    """Run as a daemon instead of a console: `yes` is `--daemon=start`, and `nodetach` stays in the
    foreground. In 1.6.5, SIGTERM to a detached daemon can stop replication.
    """
    master: Name
    """The master given on the command line."""
    slaves: tuple[Name, ...] = ()
    """The replicas, in command-line order. The first eligible one is promoted. This key is
    required unless `discover-slaves-login` is set.
    """
    discover_slaves_login: YesNo = False
    """Discover the master's replicas in each cycle."""
    candidates: tuple[Name, ...] = ()
    """The preferred replicas for promotion, in order."""
    failover_mode: FailoverMode = "auto"
    """`auto` promotes a candidate or any other replica, `elect` promotes only a candidate, and
    `fail` never promotes.
    """
    interval: _Interval = 15 * NS_PER_S
    """The sleep between monitoring cycles, in whole seconds; at least 5. A cycle takes about 3 s
    longer.
    """
    ping: _Seconds = 3 * NS_PER_S
    """Time that the tool waits for replicas to connect after a failover, in whole seconds. It does
    not affect failure detection; see `pings` and `ping-wait`.
    """
    timeout: _Seconds = 300 * NS_PER_S
    """Time that the tool waits for a replica to catch up, in whole seconds."""
    master_fail_retry: _Seconds | None = None
    """An extra wait, in whole seconds, before the master is declared dead. Needs version 1.6.5,
    running as a console.
    """
    script_threshold: int | None = None
    """The lowest exit code at which a script counts as failed. Default: exit codes are ignored"""
    force: YesNo = False
    """Stay in the configured mode even if another monitor is registered on the master, and accept
    a candidate without the replication account.
    """
    pedantic: YesNo = False
    """Exit if a replica is dead, has stopped or has errant transactions."""
    tcp_syn_retries: int = Field(default=6, ge=1, le=8)
    """The sysctl `net.ipv4.tcp_syn_retries` on the tool's host. With 6, a connection attempt times
    out after 131 s, or after 127 s with `network.tcp-syn-linear-timeouts: 0`.
    """
    tcp_retries2: int = Field(default=15, ge=3, le=15)
    """The sysctl `net.ipv4.tcp_retries2` on the tool's host. With 15, an open connection times out
    after 924 s.
    """
    connector_timeout: PositiveDuration | None = None
    """Hypothetical option: a timeout for each connect and read. No version of the tool has one."""
    pings: int = Field(default=3, ge=1, le=100)
    """Hypothetical option: the number of attempts to reconnect to the master. Every version
    hard-codes 3 (`_reconnect_master`). The tool runs two such rounds before a failover.
    """
    ping_wait: PositiveDuration = PINGTIME_NS
    """Hypothetical option: the wait after each failed attempt. Every version hard-codes 3 s."""
    ping_answered: YesNo = True
    """Whether the hosts answer ICMP pings, which a firewall may drop."""
    alias_check: DistributionField = Fixed(0.0)
    """Duration of each of the two rounds of DNS lookups in a failover: negligible if DNS works, 50
    to 70 s if reverse lookups fail.
    """
    query_times: QueryTimes = QueryTimes()
    """Durations of the tool's queries."""

    @model_validator(mode="after")
    def _check_options(self) -> Self:
        if not self.slaves and not self.discover_slaves_login:
            raise FieldError(("slaves",), "list the slaves, or set discover-slaves-login: yes")
        if self.failover_mode == "elect" and not self.candidates:
            raise FieldError(("failover_mode",), "elect needs candidates")
        if self.master in (*self.slaves, *self.candidates):
            raise FieldError(("master",), f"{self.master} is also among its slaves or candidates")

        if self.master_fail_retry is not None:
            if self.version != "1.6.5":
                raise FieldError(
                    ("master_fail_retry",), "this option needs MySQL Utilities 1.6.4 or later"
                )
            if self.daemon:
                raise FieldError(
                    ("master_fail_retry",), "this option has no effect in a daemon; remove it"
                )
        return self

    @property
    def detection_ns(self) -> int:
        """The maximum time to detect a mysqld that refuses connections; 39 s by default.

        It consists of the sleep, two rounds of retries, the wait after "Master may be down", and
        the ICMP ping.
        """
        retry_round_ns = self.pings * self.ping_wait
        return self.interval + 2 * retry_round_ns + 2 * PINGTIME_NS

    @property
    def survives_scripts(self) -> bool:
        """Whether a failed script is only logged (since 1.6.5) instead of terminating the tool."""
        return self.version == "1.6.5"

    @property
    def clears_read_only(self) -> bool:
        """Whether a replica is left writable after the candidate has caught up with it.

        ``set_read_only`` in ``server.py`` has no effect in 1.5.3 and 1.6.2.
        """
        return self.version == "1.6.5"

    @property
    def is_detached(self) -> bool:
        """Whether the tool forks into the background, and writes a pid file."""
        return self.daemon is True

    @property
    def deletes_row_at_exit(self) -> bool:
        """Whether an exit reconnects to delete the registration (``daemonize``, ``daemon.py``)."""
        return self.is_detached and self.version == "1.6.5"


class MonitorSpec(MysqlFailoverSpec):
    """One instance of mysqlfailover, from MySQL Utilities.

    Options and defaults are those of the tool or of its host's kernel. Servers are identified by
    their host.
    """

    short_form: ClassVar[tuple[str, ...] | None] = ("host",)
    other_names: ClassVar[Mapping[str, str]] = dict.fromkeys(
        ("fence", "stonith"), "fencing is a hook action, as in exec-before: power-off-old-master"
    )

    host: Name = Field(examples=["c"])
    """The host that runs mysqlfailover."""
    of: Name
    """The MySQL group to monitor."""
    exec_fail_check: Literal["query-master"] | None = None
    """A script that replaces the tool's own checks. `query-master` sends one query, and starts the
    failover if there is no reply within `fencing.timeout`. Version 1.5.3 never runs it.
    """
    exec_before: _Hook = None
    """The actions that run before the promotion, in order: [fencing](../../models/fencing.md), or
    `deregister-master-db.sh`, which removes the master's `published` name from Consul.
    """
    exec_after: _Hook = None
    """The actions that run after the promotion, such as `register-master-db.sh`, which points the
    `published` name to the new master.
    """
    exec_post_failover: _Hook = None
    """The actions that run 5 s after the failover. They also run, without a new master, before the
    tool exits in `fail` mode.
    """
    register_retry: PositiveDuration | None = None
    """If set, `register-master-db.sh` is repeated until Consul accepts it: on the tool's host, and
    then by SSH on each Consul server in turn. This is the timeout of an attempt, and the pause
    after each round. Default: one attempt through the local agent, whose failure goes unnoticed
    """
    fencing: FencingSpec = FencingSpec()
    """The options of these actions. By default, a failover continues if fencing fails, unless
    `script-threshold` is 1 in a version before 1.6.5.
    """
    restart: DistributionField | None = None
    """The delay before a supervisor restarts the tool. Without a supervisor, the tool stays down
    and the master is unmonitored. The tool restarts in `fail` mode unless `force` is set.
    """
    start_at_boot: StartAtBoot = "always"

    @property
    def hooks(self) -> dict[str, tuple[str, ...]]:
        """The actions of each hook, by the name of its field."""
        names = "exec_before", "exec_after", "exec_post_failover"
        return {name: list_actions(getattr(self, name)) for name in names}

    @property
    def actions(self) -> set[str]:
        """The actions of all hooks."""
        return {*actions for actions in self.hooks.values()}

    @property
    def aborts_unfenced(self) -> bool:
        """Whether the tool exits if it cannot fence the old master before the promotion.

        The script is assumed to exit with 1. Version 1.6.5 only logs that, so a script that is to
        abort the failover must kill the tool.
        """
        if self.fencing.on_failure is not None:
            return self.fencing.on_failure == "abort"
        return self.script_threshold in (0, 1) and not self.survives_scripts

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield the monitor's process, which is named after this block, and its host."""
        text = f"mysqlfailover of {self.of}"
        yield PlacedProgram(MYSQLFAILOVER, ("host",), name, self.host, text, watches=self.of)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless the monitored MySQL group exists and is compatible."""
        watched = design.mysql.get(self.of)
        if watched is None:
            known = listed(design.mysql)
            raise FieldError((*place, "of"), f"unknown mysql '{self.of}'; known groups: {known}")

        for key in ("slaves", "candidates"):
            for number, host in enumerate(getattr(self, key)):
                require_server(host, watched.hosts, (*place, key, number))
        require_server(self.master, watched.hosts, (*place, "master"))

        self._check_scripts(design, place)
        self._check_compatibility(design, place)

    def _check_scripts(self, design: DesignSpec, place: Place) -> None:
        updates_consul = any(script in self.actions for script in get_args(HookScript))
        if updates_consul and design.mysql[self.of].published is None:
            problem = f"the scripts require the key 'published' in mysql '{self.of}'"
            remedy = f"resolver: consul-template (/etc/hosts) or consul (DNS) for {self.of}"
            raise FieldError(place, f"{problem}; it is derived if a client has {remedy}")

        for name, actions in self.hooks.items():
            check_actions(design, (*place, name), actions, self.of, (self.host,))
        check_abort(self.fencing, place, self.hooks["exec_before"], "exec-before")

        if self.exec_fail_check is not None and self.version == "1.5.3":
            raise FieldError(
                (*place, "exec_fail_check"),
                "mysqlfailover 1.5.3 accepts this script but never runs it; use 1.6.2 or later",
            )
        if self.exec_fail_check is not None and self.master_fail_retry is not None:
            warn_once(
                "mysqlfailover does not start with both exec-fail-check and master-fail-retry; "
                "it is simulated as if it did"
            )

        monitors = (other for other in design.mysqlfailover.values() if other.of == self.of)
        all_actions = {*monitor.actions for monitor in monitors}
        warn_if_unmoved(design, self.of, all_actions, "exec-after")

    def _check_compatibility(self, design: DesignSpec, place: Place) -> None:
        watched = design.mysql[self.of]
        if watched.version == "5.7" and self.version in ("1.5.3", "1.6.2"):
            raise FieldError(
                (*place, "version"),
                f"mysqlfailover {self.version} does not work with MySQL 5.7: BUG#22617526, "
                "fixed in 1.6.3",
            )

        if watched.super_read_only and self.failover_mode != "fail":
            # FailoverConsole.unregister_slaves (failover_console.py): DROP TABLE on each slave.
            raise FieldError(
                (*place, "of"),
                "mysqlfailover drops a table on each replica at start, which super-read-only in "
                f"mysql '{self.of}' forbids; use read-only instead",
            )

        if not watched.gtid_mode:
            raise FieldError(
                (*place, "of"), f"mysqlfailover needs gtid-mode: yes in mysql '{self.of}'"
            )
