"""Log message patterns of systemd and the kernel.

From systemd's ``service.c``, ``job.c`` and ``manager.c`` and Linux's ``oom_kill.c``,
``hung_task.c`` and ``watchdog.c``. Before version 250 systemd names a unit by its description only.
"""

from __future__ import annotations

from typing import Final

from sengu.models.base.log_lines import LogLine, ProgramLog

KERNEL: Final = "kernel"
"""The ``level`` that marks a line as written by the kernel rather than by systemd."""

HOST_LOG: Final = ProgramLog(
    "host",
    tags=("systemd", "kernel", "systemd-journald", "systemd-logind", "systemd-shutdown"),
    # The kernel's uptime, or the timestamp of `dmesg -T`, a format that Apache and PHP use too.
    form=r"\[(?: *\d+\.\d+|\w{3} \w{3} [ \d]\d \d\d:\d\d:\d\d \d{4})\] ",
    known_by=("Linux version", "oom-kill", "soft lockup", "blocked for more than", "Link is "),
    values=lambda event_fields, context: {"signal": "9/KILL", "count": "1", "seconds": "120"},
    lines=(
        LogLine(
            "killed", "{unit}: Main process exited, code=killed, status={signal}", "killed",
            at="unit killed",
        ),
        LogLine("killed", "{unit}: Main process exited, code=dumped, status={signal}", "killed"),
        LogLine("killed", "{unit}: A process of this unit has been killed by the OOM", "killed"),
        LogLine("killed", "{unit}: Failed with result 'oom-kill'", "killed"),
        LogLine("killed", "Out of memory: Killed process {pid} ({program})", "killed"),
        LogLine(
            "killed", "Memory cgroup out of memory: Killed process {pid} ({program})", "killed"
        ),
        # Older kernels log this before they kill the process.
        LogLine("killed", "Out of memory: Kill process {pid} ({program})", "killed"),
        LogLine("killed", "Memory cgroup out of memory: Kill process {pid} ({program})", "killed"),
        LogLine("exits", "{unit}: Main process exited, code=exited, status={status}"),
        LogLine(
            "restarts", "{unit}: Scheduled restart job, restart counter is at {count}", "restarts",
            at="unit started-again", suffix=".",
        ),
        # StartLimitBurst was reached, whatever the reason.
        LogLine(
            "gives-up", "{unit}: Start request repeated too quickly", at="unit start-limit-hit",
            suffix=".",
        ),
        LogLine("does-not-start", "Failed to start {unit...}", at="unit refused"),
        LogLine("stops", "Stopping {unit...}...", "ordered", at="unit stopped"),
        LogLine("started", "Started {unit...}", "starts", at="unit started", suffix="."),
        LogLine(
            "reboots", "Reached target reboot.target", "shuts down", at="host reboots",
            suffix=" - System Reboot.",
        ),
        LogLine("reboots", "Reached target Reboot", "shuts down"),
        LogLine("reboots", "Reached target System Reboot", "shuts down"),
        LogLine("reboots", "Reached target System Power Off", "shuts down"),
        LogLine(
            "reboots", "Reached target poweroff.target", "shuts down", at="host powers-off",
            suffix=" - System Power Off.",
        ),
        LogLine("reboots", "The system will reboot now!", "shuts down"),
        LogLine("reboots", "System is rebooting", "shuts down"),
        LogLine("reboots", "System is powering down", "shuts down"),
        LogLine(
            "boots", "Linux version ", "boots", at="host boots", level=KERNEL,
            suffix="6.1.0-28-amd64 (debian-kernel@lists.debian.org) #1 SMP PREEMPT_DYNAMIC",
        ),
        # A per-user systemd manager also logs "Startup finished" at each login, but only the system
        # manager includes the kernel's time.
        LogLine("boots", "Startup finished in {time} (kernel)", "boots"),
        LogLine("boots", "Reached target local-fs-pre.target", "boots"),
        LogLine(
            "stood-still", "watchdog: BUG: soft lockup - CPU#{cpu} stuck for {time}!", "hung"
        ),
        LogLine(
            "slow-disk", "INFO: task {task} blocked for more than {seconds} seconds", "slow disk",
            at="host blocks", level=KERNEL, suffix=".",
        ),
        LogLine("disk-fails", "I/O error, dev {device}", "slow disk"),
        LogLine("disk-full", "{what...}: No space left on device", "full disk"),
        LogLine("link-down", "{device...} Link is Down", "cut off"),
    ),
)  # fmt: skip
