"""System descriptor for mysqlfailover: labels, timeline lanes and proposed changes."""

from collections.abc import Iterator
from functools import reduce
from math import ceil
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import (
    choose_manager_host,
    combine,
    propose_host_move,
    propose_supervisor,
)
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.fencing.changes import (
    HookSetting,
    propose_address_move,
    propose_power_off,
)
from sengu.models.base.fencing.names import ACTIONS, MAKE_WRITABLE, MOVE_ADDRESS
from sengu.models.base.override import quote_name
from sengu.models.base.system import ChangeKind, Fields, ProposedChange, System, label_by_name
from sengu.models.mysqlfailover.client_advice import has_static_clients, propose_master_name
from sengu.models.mysqlfailover.registration_advice import (
    add_retry,
    list_missing_retry,
    list_retry_settings,
    propose_register_retry,
)
from sengu.sim.clock import NS_PER_S, format_duration

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

_TCP_RETRIES: Final = {"tcp_retries2": 5, "tcp_syn_retries": 2}
"""Heuristic: with these sysctls, a query or a connection attempt fails within about 13 s."""

_RESTART_MARGIN: Final = 1.5
_RESTART_GRID_S: Final = 10
"""Heuristic: a restart waits this multiple of the longest detection, rounded up to this grid."""


def propose_tcp_timeouts(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose fewer TCP retries on the tool's host, because its connector has no timeout."""
    for name, monitor in design.mysqlfailover.items():
        sysctls = []
        settings = []
        for key, count in _TCP_RETRIES.items():
            if getattr(monitor, key) > count:
                sysctls.append(f"{key} to {count}")
                settings.append(f"mysqlfailover.{name}.{key.replace('_', '-')}={count}")

        if settings:
            in_full = [f"net.ipv4.{sysctl}" for sysctl in sysctls]
            yield ProposedChange(
                # Another change may move the tool, so only the steps name the host.
                text=f"Set {' and '.join(in_full)} on the host of mysqlfailover",
                brief=f"Set {' and '.join(sysctls)} on mysqlfailover's host",
                settings=tuple(settings),
                labels=("shorter TCP timeouts",),
                kind=ChangeKind.TIMER,
            )


def propose_fail_check(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a check script with a timeout, which replaces the second round of reconnects."""
    for name, monitor in design.mysqlfailover.items():
        ignores_script = monitor.version == "1.5.3"
        if ignores_script or monitor.exec_fail_check is not None:
            continue

        settings = []
        instead = ""
        if monitor.master_fail_retry is not None:
            # The tool refuses both options together.
            instead = ", in place of --master-fail-retry"
            settings.append(f"mysqlfailover.{name}.master-fail-retry=null")
        settings.append(f"mysqlfailover.{name}.exec-fail-check=query-master")

        timeout = format_duration(monitor.fencing.timeout)
        yield ProposedChange(
            text=f"Check the master of {monitor.of} with an --exec-fail-check script that has a "
            f"timeout of {timeout}{instead}",
            brief=f"Check {monitor.of} with an --exec-fail-check script (timeout {timeout})"
            + instead,
            settings=tuple(settings),
            labels=("an --exec-fail-check script",),
            kind=ChangeKind.TIMER,
        )


def propose_forced_restart(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a supervisor, with the options without which the tool does not survive a restart.

    A console dies without a terminal, a stale pid file blocks a detached daemon, and without
    ``--force`` the tool restarts in mode fail.
    """
    for change in propose_supervisor(design, system):
        path = change.overrides[0].parent
        monitor = design.mysqlfailover[path.removeprefix("mysqlfailover.")]
        text = f"{change.text}, with --daemon=nodetach --force"
        settings = [*change.settings, f"{path}.force=yes", f"{path}.daemon=nodetach"]
        if monitor.master_fail_retry is not None:  # A daemon ignores it.
            text += ", and without --master-fail-retry"
            settings.append(f"{path}.master-fail-retry=null")
        yield change._replace(text=text, settings=tuple(settings))


def propose_force(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose ``--force`` for good, and a daemon in the foreground, which needs it.

    Only a detached daemon of 1.6.5 unregisters at a clean stop, and so stops the replicas
    (``shutdown.py``). Any other tool finds its own registration, and restarts in mode fail.
    """
    for name, monitor in design.mysqlfailover.items():
        subject = "mysqlfailover" if len(design.mysqlfailover) == 1 else f"mysqlfailover {name}"
        force = ProposedChange(
            text=f"Always start {subject} with --force",
            settings=(f"mysqlfailover.{name}.force=yes",),
            note="with --force, a second monitor of the same servers does not yield, and both fail "
            "over. After each failover, put the new master into the command",
            labels=("--force",),
            kind=ChangeKind.PROTECTION,
        )
        if not monitor.force and monitor.failover_mode != "fail":
            yield force

        if monitor.deletes_row_at_exit:
            foreground = ProposedChange(
                text=f"Run {subject} with --daemon=nodetach",
                settings=(f"mysqlfailover.{name}.daemon=nodetach",),
                against="lost writes",
                labels=("--daemon=nodetach",),
                kind=ChangeKind.PROTECTION,
            )
            yield foreground if monitor.force else combine(foreground, force)


def _label_exit(event: str, fields: Fields) -> str:
    return f"exit: {fields['reason']}"


def propose_own_host(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose moving each monitor that is likely to be lost together with the master."""
    for name in design.mysqlfailover:
        yield from _propose_own_host(design, name)


def _propose_own_host(design: DesignSpec, name: str) -> Iterator[ProposedChange]:
    monitor = design.mysqlfailover[name]
    group = design.mysql[monitor.of]
    succession = (group.master, *monitor.candidates, *monitor.slaves, *group.hosts)

    host = choose_manager_host(design, monitor.host, succession)
    if host:
        move = f"mysqlfailover.{name}.host={quote_name(host)}"
        change = ProposedChange(
            text=f"Run mysqlfailover on {host} instead of {monitor.host}",
            settings=(move,),
            labels=(f"mysqlfailover on {host}",),
            kind=ChangeKind.MOVE,
        )
        yield add_retry(change, list_missing_retry(design, name))


def _propose_read_only_start(
    design: DesignSpec, name: str, hook_settings: tuple[str, ...]
) -> Iterator[ProposedChange]:
    """Propose that a server returns read-only, and only after the tool has replaced it."""
    store = design.mysqlfailover[name].of
    actions = []
    if design.mysql[store].read_only is not True:
        read_only = ProposedChange(
            text=f"Start each server of {store} read-only, and make the new master writable "
            "in --exec-after",
            brief=f"Start {store} read-only, and make a new master writable in --exec-after",
            settings=(f"mysql.{store}.read-only=yes", *hook_settings),
            against="split brain",
            labels=("read_only at start",),
            kind=ChangeKind.PROTECTION,
        )
        actions.append(read_only)

    actions += _propose_restart_delay(design, name)
    if actions:
        yield reduce(combine, actions)


def _propose_restart_delay(design: DesignSpec, name: str) -> Iterator[ProposedChange]:
    """Propose a restart that outlasts the detection of a crash.

    A master that answers again before the tool has given up stays the master, but is read-only.
    """
    monitor = design.mysqlfailover[name]
    restart = design.mysql[monitor.of].restart
    detection_s = (monitor.detection_ns + (monitor.master_fail_retry or 0)) / NS_PER_S
    if restart is None or restart.cdf(detection_s) == 0 or monitor.failover_mode == "fail":
        return

    delay_s = _RESTART_GRID_S * ceil(_RESTART_MARGIN * detection_s / _RESTART_GRID_S)
    yield ProposedChange(
        text=f"Restart a crashed mysqld of {monitor.of} only after {delay_s} s",
        brief=f"Delay restarts of {monitor.of} by {delay_s} s",
        settings=(f"mysql.{monitor.of}.restart={delay_s}s",),
        labels=("a delayed restart",),
        kind=ChangeKind.PROTECTION,
    )


def propose_hooks(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose the hook actions that the tool lacks: fencing, and completing the promotion."""
    for name, spec in design.mysqlfailover.items():
        before = HookSetting(f"mysqlfailover.{name}", "exec-before", spec.exec_before)
        after = HookSetting(before.block, "exec-after", spec.exec_after)
        group = design.mysql[spec.of]

        is_made_writable = MAKE_WRITABLE in spec.actions
        writable = () if is_made_writable else (after.prepend(MAKE_WRITABLE),)
        if group.starts_read_only and writable:
            text = f"Turn read_only off on the new master of {spec.of} in --exec-after"
            yield ProposedChange(
                text, writable, labels=("a hook that ends read_only",), kind=ChangeKind.PROTECTION
            )

        yield from _propose_read_only_start(design, name, writable)

        retry = list_retry_settings(design, name)
        fences = [
            add_retry(fence, retry) if fence.needs_power_control else fence
            for fence in propose_power_off(spec.of, before, spec.fencing)
        ]
        if spec.host != group.master:
            yield from fences
        else:
            # The tool would power off its own host, so it must move first.
            moves = _propose_own_host(design, name)
            for move, fence in zip(moves, fences, strict=False):
                yield combine(move, fence)._replace(against=fence.against)

        if MOVE_ADDRESS not in spec.actions:
            yield from propose_address_move(design, spec.of, after)
            if has_static_clients(design, spec.of):
                yield from propose_master_name(design, spec.of, after)


MYSQLFAILOVER: Final = System(
    singular="mysqlfailover",
    plural="mysqlfailover",
    letter="F",
    role="mysqlfailover, which monitors MySQL and promotes a replica",
    name="mysqlfailover",
    evidence=Evidence(
        "mysqlfailover",
        Level.PREDICTED,
        "Whole failovers of 1.6.5, with and without fencing, were predicted and then measured. "
        "Start-up and shutdown are less accurate.",
    ),
    unit="mysqlfailover",
    package="mysql-utilities",
    faults=FaultCoverage(simulated="slow names", unmodelled="loss delay fsync stall latent"),
    omits="Missing privileges and a mix of host names and IP addresses are left out.",
    selector="mysqlfailover",
    lanes={
        "monitor": {
            "calm": "nominal",
            "suspects": "suspicious",
            "failing-over": "acting",
            "starting": "starting",
            "mode fail": "wrong",
            "frozen": "frozen",
            "gone": "failed",
        }
    },
    observer_lanes={"monitor": "mysqlfailover"},
    marks={
        "master-may-be-down": label_by_name,
        "master-is-confirmed-down": label_by_name,
        "no-candidate-found": label_by_name,
        "candidate-unreachable": label_by_name,
        "script-failed": label_by_name,
        "exec-before": label_by_name,
        "exec-after": label_by_name,
        "failover-complete": label_by_name,
        "exit": _label_exit,
        **dict.fromkeys(ACTIONS, label_by_name),
    },
    milestones={
        "db_suspected": "master-may-be-down",
        "db_confirmed": "master-is-confirmed-down",
        "db_exec_before": "exec-before",
        "db_exec_after": "exec-after",
        "db_failover_complete": "failover-complete",
        "db_monitor_exit": "exit",
    },
    facts=(
        "query-times",
        "tcp-retries2",
        "tcp-syn-retries",
        "fencing",
        "connector-timeout",
        "pings",
        "ping-wait",
        "register-retry",
        "daemon",
        "force",
    ),
    changes=(
        propose_own_host,
        propose_hooks,
        propose_register_retry,
        propose_tcp_timeouts,
        propose_fail_check,
        propose_host_move,
        propose_forced_restart,
        propose_force,
    ),
)
