"""Migrations: convert a design that an earlier release wrote to today's keys, with its meaning.

They run before anything else reads the design, so no other module knows an earlier form.
"""

from copy import deepcopy
from functools import reduce
from operator import getitem
from typing import Any, Final

from sengu.experiments.migration.design import migrate_keys
from sengu.experiments.spec.absences import list_absences
from sengu.experiments.spec.assumptions import required_defaults
from sengu.experiments.spec.completion import TITLE_PATH, fill_defaults
from sengu.experiments.spec.nodes import MappingNode, to_plain, update_node
from sengu.experiments.spec.publishing import derive_publishing
from sengu.experiments.spec.ranges import expand_ranges
from sengu.experiments.spec.short_forms import expand_short_forms
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.sourced import DRAFT_FORMAT

Tree = dict[str, Any]

_ALWAYS_SUPERVISED: Final = (("consul", "servers"), ("etcd", "members"))
"""The blocks that got a supervisor even in a draft, if they had only this key."""


def migrate_document(document: MappingNode) -> MappingNode:
    """Return a design file in today's form; the same object if it has that form already."""
    written = to_plain(document)
    migrated = migrate_keys(written)
    if migrated != written:
        document = _update(document, migrated)

    provenance = written.get("provenance")
    is_old_draft = isinstance(provenance, dict) and "format" not in provenance
    return _migrate_draft(document) if is_old_draft else document


def _migrate_draft(document: MappingNode) -> MappingNode:
    """State each absence that a draft of the first format expressed by omitting the key."""
    document = expand_ranges(document, DesignSpec)
    draft = to_plain(document)

    # A draft whose user added a short form, or removed a required key, had today's defaults.
    has_short_forms = to_plain(expand_short_forms(document, DesignSpec)) != draft
    if not has_short_forms and not _lacks_required_key(draft):
        for (*parents, key), value in list_absences(draft):
            block = reduce(getitem, parents, draft)
            if (*parents, *block) not in _ALWAYS_SUPERVISED:
                block[key] = value

    draft["provenance"]["format"] = DRAFT_FORMAT
    return _update(document, draft)


def _lacks_required_key(design: Tree) -> bool:
    completed = deepcopy(design)
    list(derive_publishing(completed))

    assumptions = fill_defaults(completed, DesignSpec, required_defaults)
    return any(assumption.path != TITLE_PATH for assumption in assumptions)


def _update(document: MappingNode, design: Tree) -> MappingNode:
    updated = update_node(document, design, document.mark)
    assert isinstance(updated, MappingNode)
    return updated
