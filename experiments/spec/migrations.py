"""Migrations: convert a design that an earlier release wrote to today's keys, with its meaning.

They run before anything else reads the design, so no other module knows an earlier form.
"""

from __future__ import annotations

from typing import Any, Final

from sengu.experiments.spec.nodes import MappingNode, to_plain, update_node

Tree = dict[str, Any]

_CONSUL_VERSIONS: Final = {"2015": "0.5.2", "new": "1.19.2"}
"""The version that each value of ``consul.era`` stood for."""


def migrate_document(document: MappingNode) -> MappingNode:
    """Return a design file in today's form; the same object if it has that form already."""
    written = to_plain(document)
    migrated = migrate_keys(written)
    if migrated == written:
        return document

    result = update_node(document, migrated, document.mark)
    assert isinstance(result, MappingNode)
    return result


def migrate_keys(design: Tree) -> Tree:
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
