"""Log message patterns of keepalived: ``vrrp.c``, ``vrrp_track.c`` and ``vrrp_scheduler.c``."""

from __future__ import annotations

from typing import Final

from sengu.models.base.log_lines import LogLine, ProgramLog

KEEPALIVED_LOG: Final = ProgramLog(
    "keepalived",
    tags=("Keepalived_vrrp", "Keepalived"),
    # Version 1 writes "VRRP_Instance(name)" where later versions write "(name)".
    form=(
        r"\w{3} \w{3} [ \d]\d \d\d:\d\d:\d\d \d{4}: (?:VRRP_Instance(?=\())?|VRRP_Instance(?=\()"
    ),
    values=lambda event_fields, context: {"instance": context.group, "file": "keepalived.conf"},
    lines=(
        LogLine(
            "Entering MASTER STATE", "({instance}) Entering MASTER STATE", "published",
            at="Entering MASTER STATE",
        ),
        LogLine(
            "Entering BACKUP STATE", "({instance}) Entering BACKUP STATE", "withdrawn",
            at="Entering BACKUP STATE",
        ),
        LogLine(
            "Entering FAULT STATE", "({instance}) Entering FAULT STATE", "withdrawn",
            at="Entering FAULT STATE",
        ),
        LogLine("Entering FAULT STATE", "({instance}): entering FAULT state", "withdrawn"),
        LogLine("Entering FAULT STATE", "({instance}) entering FAULT state", "withdrawn"),
        LogLine("script-failed", "VRRP_Script({script}) failed"),
        LogLine("script-succeeded", "VRRP_Script({script}) succeeded"),
        # Two hosts hold the address, and one does not receive the other's advertisements.
        LogLine("rival", "({instance}) Received advert from {rival} with lower priority {number}"),
        LogLine("late", "A thread timer expired {seconds} seconds ago", "hung"),
        LogLine("priority", "({instance}) Changing effective priority from {old} to {new}"),
        # The same message for an included file is not fatal: keepalived skips that file.
        LogLine(
            "skips-file",
            "Configuration file '{file...}' is not a regular non-executable file - skipping",
        ),
        LogLine(
            "refuses-file",
            "Configuration file '{file...}' is not a regular non-executable file",
            "refused", at="refuses-file",
        ),
    ),
)  # fmt: skip
