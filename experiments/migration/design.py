"""Convert the keys of a design that an earlier version wrote."""

from typing import Any, Final

_CONSUL_VERSIONS: Final = {"2015": "0.5.2", "new": "1.19.2"}
"""The version that each value of ``consul.era`` stood for."""


def migrate_keys(design: dict[str, Any]) -> dict[str, Any]:
    """Return the design of a file or a stored study with ``consul.era`` replaced by ``version``.

    An era that is unknown or contradicts the version stays, so that validation rejects it.
    """
    consul = design.get("consul")
    if not isinstance(consul, dict) or str(consul.get("era")) not in _CONSUL_VERSIONS:
        return design

    migrated = dict(consul)
    era = str(migrated.pop("era"))
    version = migrated.setdefault("version", _CONSUL_VERSIONS[era])

    era_of_version = "2015" if str(version).removeprefix("v").startswith("0.") else "new"
    return {**design, "consul": migrated} if era == era_of_version else design
