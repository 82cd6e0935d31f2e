"""Log message patterns of PostgreSQL 12 to 18: ``postmaster.c`` and ``xlog.c``.

Only English logs are supported: with another ``lc_messages``, the server translates them.
"""

from __future__ import annotations

from typing import Final

from sengu.models.base.log_lines import LogLine, ProgramLog

POSTGRESQL_LOG: Final = ProgramLog(
    "postgresql",
    tags=("postgres", "postgresql"),
    # The message follows any log_line_prefix, and also the SQLSTATE if log_error_verbosity is
    # verbose. In csvlog, it always follows the SQLSTATE.
    form=(
        r".*?(?:\b(?:LOG|ERROR|FATAL|PANIC|WARNING|DETAIL):  (?:[0-9A-Z]{5}: )?"
        r"|,(?:LOG|ERROR|FATAL|PANIC),\w{5},\"+)"
    ),
    level="LOG",
    begins="{at:%Y-%m-%d %H:%M:%S}.{ms}{zone} [{pid}] {level}:  ",
    file="postgresql/postgresql-15-main.log",
    values=lambda event_fields, context: {
        "process": "server process",
        "signal": "9",
        "file": "pg_wal/xlogtemp.1407",
    },
    lines=(
        LogLine(
            "starts", "starting PostgreSQL ", "starts", at="started",
            suffix="15.10 (Debian 15.10-0+deb12u1) on x86_64-pc-linux-gnu",
        ),
        LogLine("promoting", "received promote request", at="promoted"),
        LogLine(
            "accepts-writes", "database system is ready to accept connections", "promoted",
            at="writable",
        ),
        LogLine(
            "standby", "database system is ready to accept read-only connections", "follows",
            at="readable",
        ),
        LogLine("standby", "database system is ready to accept read only connections", "follows"),
        LogLine("standby", "entering standby mode", "follows"),
        LogLine("standby", "started streaming WAL from primary at", "follows"),
        # Until this line, commits wait if a synchronous standby is required.
        LogLine("synchronous", 'standby "{standby}" is now a synchronous standby'),
        LogLine("synchronous", 'standby "{standby}" is now a candidate for quorum'),
        LogLine("sync-changed", 'parameter "synchronous_standby_names" changed'),
        LogLine("sync-changed", 'parameter "synchronous_standby_names" removed'),
        LogLine("stops", "received fast shutdown request", "steps down", at="shutdown mode=fast"),
        LogLine("stops", "received smart shutdown request", "steps down"),
        LogLine(
            "stops", "received immediate shutdown request", "steps down",
            at="shutdown mode=immediate",
        ),
        LogLine("stopped", "database system is shut down", at="exited"),
        # After a PANIC, the process calls abort().
        LogLine("aborts", "{process...} (PID {pid}) was terminated by signal 6: ", "crashed"),
        # The crash of a backend, a parallel worker or the checkpointer ends all other processes.
        LogLine(
            "killed", "{process...} (PID {pid}) was terminated by signal {signal}", "killed",
            at="crashed", suffix=": Killed",
        ),
        LogLine("restarts", "all server processes terminated; reinitializing", at="crashed"),
        LogLine(
            "crashed", "database system was interrupted; last known up at", "crashed",
            at="recovers", suffix=" {then}",
        ),
        LogLine(
            "crashed", "database system was not properly shut down", "crashed", at="recovers",
            suffix="; automatic recovery in progress",
        ),
        LogLine(
            "too-many", "sorry, too many clients already", "overloaded", setting="max_connections",
            at="refuses-logins", level="FATAL",
        ),
        LogLine(
            "too-many",
            "remaining connection slots are reserved",
            "overloaded",
            setting="max_connections",
        ),
        LogLine(
            "wraparound", "database is not accepting commands", "held back",
            setting="autovacuum_freeze_max_age",
        ),
        LogLine("refuses-write", "cannot execute {statement...} in a read-only transaction"),
        LogLine("no-memory", "could not fork new process", "held back"),
        # Also logged by a reload when a parameter needs a restart; the server keeps running.
        LogLine("reloads-in-part", 'configuration file "{file...}" contains errors; '),
        LogLine(
            "refuses-file", 'configuration file "{file...}" contains errors', "refused",
            at="refuses-file", level="FATAL",
        ),
        LogLine(
            "loses-standby", "terminating walsender process due to replication timeout", "cut off"
        ),
        LogLine(
            "disk-full", 'could not write to file "{file...}": No space left on device',
            "full disk", at="no-space-left", level="PANIC",
        ),
        LogLine("disk-full", "{what...}: No space left on device", "full disk"),
        # The client's log quotes the same line.
        LogLine(
            "duplicate", "Key ({column...})=({value...}) already exists",
            shared_id="{column}={value}"
        ),
    ),
)  # fmt: skip
