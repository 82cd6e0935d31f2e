"""The syntax of SQL statements in each version of MySQL.

Source: "CHANGE REPLICATION SOURCE TO" and "What Is New in MySQL 8.4" in the manuals. Version 8.0
means 8.0.26 and later, which accept the old keywords and most of the new ones.
"""

from typing import Final, Literal

Version = Literal["5.6", "5.7", "8.0", "8.4"]

_SINCE_8: Final = {
    "CHANGE MASTER TO": "CHANGE REPLICATION SOURCE TO",
    # caching_sha2_password, the default, needs the public key unless the connection uses TLS.
    "MASTER_AUTO_POSITION=1": "SOURCE_AUTO_POSITION=1, GET_SOURCE_PUBLIC_KEY=1",
    "MASTER_": "SOURCE_",
    " SLAVE": " REPLICA",
}
_SINCE_8_4: Final = {"SHOW MASTER STATUS": "SHOW BINARY LOG STATUS", **_SINCE_8}
_REPLACEMENTS: Final = {"8.0": _SINCE_8, "8.4": _SINCE_8_4}


def default_net_timeout_s(version: str) -> int:
    """Return the default ``slave_net_timeout``: 1 h before 5.7.7, then 1 min (WL#8320)."""
    return 3600 if version == "5.6" else 60


def command_for_version(command: str, version: str) -> str:
    """Translate a statement into the syntax of a version."""
    replacements = _REPLACEMENTS.get(version, {})
    for old, new in replacements.items():
        command = command.replace(old, new)
    return command


MAJOR_UPGRADE_WARNING: Final = (
    "To undo an upgrade to a new major release, you must restore a backup. Before the upgrade, "
    "run util.checkForServerUpgrade() in MySQL Shell, which lists what you must change first."
)
"""Source: "Downgrading MySQL" and "Preparing Your Installation for Upgrade" in the manual."""
