"""Log message patterns of vip-manager: ``basicConfigurer.go`` and ``ip_manager.go``.

It logs with Go's ``log`` before version 2, and with zap since.
"""

from __future__ import annotations

from typing import Final

from sengu.models.base.log_lines import LogLine, ProgramLog

VIP_MANAGER_LOG: Final = ProgramLog(
    "vip_manager",
    tags=("vip-manager",),
    form=(
        r"\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d\S*\s+"
        r"(?:(?:DEBUG|INFO|WARN|ERROR|debug|info|warn|error)\s+)?"
    ),
    known_by=(", desired ", ", must be ", "Configuring address ", "Removing address "),
    begins="{at:%Y-%m-%d %H:%M:%S}.{ms}\t{level}\t",
    values=lambda event_fields, context: {"address": "192.0.2.50/24", "interface": "eth0"},
    lines=(
        LogLine(
            "Configuring address", "Configuring address {address} on {interface}", "published",
            at="Configuring address",
        ),
        LogLine(
            "Removing address", "Removing address {address} on {interface}", "withdrawn",
            at="Removing address",
        ),
        LogLine("no-leader", "Failed to get {what...} from etcd", "cut off"),
    ),
)  # fmt: skip
