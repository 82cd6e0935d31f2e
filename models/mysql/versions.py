"""The syntax of SQL statements in each version of MySQL.

Source: "CHANGE REPLICATION SOURCE TO" and "What Is New in MySQL 8.4" in the manuals. Version 8.0
means 8.0.26 and later, which accept the old keywords and most of the new ones.
"""

import re
from typing import Final, Literal

from sengu.models.base.spec.remarks import warn_once

Version = Literal["5.6", "5.7", "8.0", "8.4"]

_RELEASE: Final = re.compile(r"v?(\d{1,3})(?:\.(\d{1,3}))?(?:\.(\d{1,3}))?(?:-[\w.+~-]+)?")
"""A release, as ``SELECT VERSION()`` prints it: ``8.4.5``, ``5.7.44-log``."""

_NOT_MYSQL: Final = re.compile(r"v?(?:[01267]|5\.[89]|\d{3})\b")
_MARIADB: Final = re.compile(r"v?1\d\b|.*mariadb")
_FIRST_MODELLED_PATCH: Final = {"5.7": 8, "8.0": 26}

_SINCE_8: Final = {
    "CHANGE MASTER TO": "CHANGE REPLICATION SOURCE TO",
    # caching_sha2_password, the default, needs the public key unless the connection uses TLS.
    "MASTER_AUTO_POSITION=1": "SOURCE_AUTO_POSITION=1, GET_SOURCE_PUBLIC_KEY=1",
    "MASTER_": "SOURCE_",
    " SLAVE": " REPLICA",
}
_SINCE_8_4: Final = {"SHOW MASTER STATUS": "SHOW BINARY LOG STATUS", **_SINCE_8}
_REPLACEMENTS: Final = {"8.0": _SINCE_8, "8.4": _SINCE_8_4}


def read_version(value: object) -> Version:
    """Return the simulated series of any release of MySQL, and warn if that is another one."""
    text = str(value).strip().lower()
    release = _RELEASE.fullmatch(text)
    if _MARIADB.match(text):
        raise ValueError(
            "for MariaDB, write version: 5.7 with its defaults, sync-binlog: 0 and "
            "rpl-semi-sync-master-wait-point: AFTER_COMMIT"
        )
    if release is None or _NOT_MYSQL.match(text):
        raise ValueError("write a release of MySQL, such as 5.7, 8.0 or 8.4.5")

    major, minor, patch = release.groups()
    series = _find_nearest_series(int(major), int(minor) if minor else None)
    first_patch = _FIRST_MODELLED_PATCH.get(series, 0)
    if series != f"{major}.{minor}":
        warn_once(f"MySQL {text} is simulated as {series}")
    elif patch and int(patch) < first_patch:
        warn_once(f"MySQL {text} is simulated as {series}.{first_patch}")
    return series


def _find_nearest_series(major: int, minor: int | None) -> Version:
    """Return the series that stands for a release; without ``minor``, for the last of a major."""
    if major >= 8:
        return "8.0" if (major, minor) == (8, 0) else "8.4"
    return "5.7" if major == 5 and minor in (7, None) else "5.6"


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
