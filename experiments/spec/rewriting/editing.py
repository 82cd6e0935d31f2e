"""Apply settings and other changes to the text of a design."""

from collections.abc import Callable, Sequence
from copy import deepcopy
from pathlib import PurePath
from typing import Any

from sengu.experiments.spec.catalogue import EXTENDS, is_path
from sengu.experiments.spec.completion import complete_document
from sengu.experiments.spec.load import override_value
from sengu.experiments.spec.migrations import migrate_document
from sengu.experiments.spec.nodes import MappingNode, to_plain
from sengu.experiments.spec.ranges import expand_ranges
from sengu.experiments.spec.rewriting.alignment import list_entries
from sengu.experiments.spec.rewriting.layout import format_entry
from sengu.experiments.spec.rewriting.source import is_same
from sengu.experiments.spec.rewriting.splicing import splice_value
from sengu.experiments.spec.rewriting.user_forms import express_design
from sengu.experiments.spec.short_forms import expand_short_forms
from sengu.experiments.spec.yaml_document import parse_document
from sengu.models.assembly.design.design import DesignSpec

Path = tuple[str | int, ...]
Tree = dict[str, Any]


def apply_settings(text: str, settings: Sequence[str]) -> str:
    """Apply settings as ``--set`` does; raises SpecError for an unknown path."""
    document = parse_document(text, "design")
    changed = migrate_document(document)
    for setting in settings:
        changed = override_value(changed, DesignSpec, setting)

    new = express_design(to_plain(document), _expand(changed), may_renumber=False)
    return _write(text, new)


def edit_tree(text: str, change: Callable[[Tree], object]) -> str:
    """Apply a function that changes the expanded design in place.

    The tree includes assumed blocks, such as etcd; they are written only if they change.
    """
    document = parse_document(text, "design")
    migrated = migrate_document(document)
    completed = complete_document(migrated, DesignSpec)
    tree = _expand(migrated)
    assumed = {
        path[0]: value
        for path, value, _ in completed.assumptions
        if len(path) == 1 and path[0] not in tree and isinstance(value, dict)
    }

    tree |= deepcopy(assumed)
    change(tree)
    for key, value in assumed.items():
        if tree.get(key) == value:
            del tree[key]

    new = express_design(to_plain(document), tree, may_renumber=True)
    return _write(text, new)


def anchor_paths(text: str, folder: PurePath) -> str:
    """Prefix ``folder`` to the relative paths of trace files and of ``extends``."""

    def anchor(node: Any) -> Any:
        if isinstance(node, list):
            return [anchor(item) for item in node]
        if not isinstance(node, dict):
            return node

        anchored = {key: anchor(value) for key, value in node.items()}
        for key, value in node.items():
            is_trace = key == "file" and "trace" in node.values()
            is_base = key == EXTENDS and is_path(str(value))
            if isinstance(value, str) and (is_trace or is_base):
                anchored[key] = str(folder / value)
        return anchored

    return _write(text, anchor(to_plain(parse_document(text, "design"))))


def format_document(document: MappingNode) -> str:
    """Write a document that has no text of its own, with a line for each top-level block."""
    blocks = list_entries(to_plain(document))
    return "".join(f"{format_entry(block, in_flow=False)}\n" for block in blocks)


def locate_in_tree(tree: Tree, place: Path) -> tuple[Any, str | int]:
    """Return the container and key that a path refers to; raise ValueError if it is missing."""
    *parents, last = (str(place[0]).replace("_", "-"), *place[1:])
    container: Any = tree
    try:
        for key in parents:
            container = container[key]
        container[last]
    except KeyError, IndexError, TypeError:
        raise ValueError(f"{'.'.join(map(str, place))} is not in the design file") from None
    return container, last


def _expand(document: MappingNode) -> Tree:
    tree: Tree = to_plain(expand_short_forms(expand_ranges(document, DesignSpec), DesignSpec))
    return tree


def _write(text: str, tree: Tree) -> str:
    """Return the text with a new value; raise SpecError rather than return a damaged file."""
    document = parse_document(text, "design")
    if is_same(to_plain(document), tree):
        return text

    edited = splice_value(text, tree)
    if not is_same(to_plain(parse_document(edited, "the edited design")), tree):
        raise document.mark.error("this change does not fit the layout of the file")
    return edited
