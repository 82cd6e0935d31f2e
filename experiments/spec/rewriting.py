"""Round-trip YAML editing: change a design, preserving its comments, order and short forms.

A change is applied to the expanded design (no short forms or ranges), and then merged into the
text. A block whose text does not expand to the expected result is rewritten from scratch.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from copy import deepcopy
from difflib import SequenceMatcher
from io import StringIO
from pathlib import PurePath
from typing import Any, Final

from ruamel.yaml import YAML
from ruamel.yaml.comments import CommentedMap, CommentedSeq

from sengu.experiments.spec.catalogue import is_path
from sengu.experiments.spec.completion import complete_document
from sengu.experiments.spec.load import override_value
from sengu.experiments.spec.nodes import MappingNode, to_plain
from sengu.experiments.spec.ranges import expand_ranges, mask_ranges, unmask_ranges
from sengu.experiments.spec.short_forms import expand_short_forms
from sengu.experiments.spec.yaml_document import parse_document
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.files.errors import SpecError
from sengu.models.base.spec.host_ranges import (
    compress_names,
    compress_table,
    expand_range,
    is_range,
)
from sengu.models.base.spec.shapes import Shape, child_shape, known_key

Path = tuple[str | int, ...]
Tree = dict[str, Any]

_LINE_WIDTH: Final = 1_000_000
"""A line width large enough that the user's lines are never wrapped."""


def apply_settings(text: str, settings: Sequence[str]) -> str:
    """Apply settings as ``--set`` does; raises SpecError for an unknown path."""
    document = parse_document(text, "design")
    short = complete_document(document, DesignSpec).short
    after = document
    for setting in settings:
        after = override_value(after, DesignSpec, setting, short)
    return _rewrite(text, _expand(document), _expand(after))


def anchor_paths(text: str, folder: PurePath) -> str:
    """Prefix ``folder`` to the relative paths of trace files and of ``extends``."""

    def anchor(node: Any) -> Any:
        if isinstance(node, list):
            for item in node:
                anchor(item)
        elif isinstance(node, dict):
            for key, value in node.items():
                is_trace = key == "file" and "trace" in node.values()
                if is_trace or (key == "extends" and is_path(str(value))):
                    node[key] = str(folder / value)
                anchor(value)
        return node

    base = _round_trip(text, lambda node: node)
    anchored = _round_trip(text, anchor)
    return text if anchored == base else _restore_lines(text, base, anchored)


def format_document(document: MappingNode) -> str:
    """Write a document that has no text of its own, with a line for each top-level block."""
    blocks = {key: _to_flow_style(to_plain(entry.node)) for key, entry in document.entries.items()}
    return _round_trip("{}", lambda _: CommentedMap(blocks))


def edit_tree(text: str, change: Callable[[Tree], object]) -> str:
    """Apply a function that changes the expanded design in place.

    The tree includes assumed blocks, such as etcd; they are written only if they change.
    """
    document = parse_document(text, "design")
    before = _expand(document)
    after = deepcopy(before)
    assumed = {
        path[0]: value
        for path, value, _ in complete_document(document, DesignSpec).assumptions
        if len(path) == 1 and path[0] not in after and isinstance(value, dict)
    }
    after |= deepcopy(assumed)
    change(after)
    for key, value in assumed.items():
        if after.get(key) == value:
            del after[key]
    return _rewrite(text, before, after)


def locate_in_tree(tree: Tree, place: Path) -> tuple[Any, str | int]:
    """Return the container and key that a path refers to; raise ValueError if it is missing."""
    *parents, last = (str(place[0]).replace("_", "-"), *place[1:])
    container: Any = tree
    try:
        for key in parents:
            container = container[key]
        container[last]
    except (KeyError, IndexError, TypeError):
        raise ValueError(f"{'.'.join(map(str, place))} is not in the design file") from None
    return container, last


def _expand(document: MappingNode) -> Tree:
    tree = to_plain(expand_short_forms(expand_ranges(document, DesignSpec), DesignSpec))
    assert isinstance(tree, dict)
    return tree


def _rewrite(text: str, before: Tree, after: Tree) -> str:
    """Change the text so that it expands to ``after`` instead of ``before``."""
    base = _round_trip(text, lambda node: node)
    result = _round_trip(text, lambda node: _merge(node, before, after, (DesignSpec,)))
    if differing := _find_differing_blocks(result, after):

        def replace_blocks(node: CommentedMap) -> CommentedMap:
            names = {known_key(str(key), (DesignSpec,)): key for key in node}
            node.update(
                {
                    names.get(key, key): _to_flow_style(after[key])
                    for key in differing & after.keys()
                }
            )
            return node

        result = _round_trip(result, replace_blocks)
    restored = _restore_lines(text, base, result)
    return result if _find_differing_blocks(restored, after) else restored


def _find_differing_blocks(text: str, target: Tree) -> set[str]:
    """Return the top-level blocks in which a text differs from the target tree."""
    try:
        actual, expected = _normalise(_expand(parse_document(text, "design"))), _normalise(target)
    except SpecError:
        return {*target}
    return {key for key in {*actual, *expected} if actual.get(key) != expected.get(key)}


def _normalise(tree: Any) -> Any:
    """Normalise a tree: drop empty containers and the numbering of programs."""
    if _is_numbered(tree):
        return sorted(tree.values())
    if isinstance(tree, dict):
        inner = {key: _normalise(value) for key, value in tree.items()}
        return {key: value for key, value in inner.items() if value not in ([], {})}
    return [_normalise(item) for item in tree] if isinstance(tree, list) else tree


def _is_numbered(tree: Any) -> bool:
    """Return whether a value is an expanded list of hosts, such as ``{s1: a, s2: b}``."""
    return (
        isinstance(tree, dict)
        and all(key[-1:].isdecimal() and isinstance(item, str) for key, item in tree.items())
        and len({key.rstrip("0123456789") for key in tree}) == 1
    )


def _restore_lines(text: str, base: str, result: str) -> str:
    """Restore the user's own formatting in the lines that the change has not touched.

    ``base`` is the text after a round trip without a change. Full-line comments survive even if the
    entry before them is removed.
    """
    original, old, new = (version.splitlines() for version in (text, base, result))
    head = next((number + 1 for number, line in enumerate(original) if line.rstrip() == "---"), 0)
    lines, original = original[:head], original[head:]
    if len(original) != len(old):
        return result
    for opcode, first, last, start, end in SequenceMatcher(None, old, new, False).get_opcodes():
        if opcode == "equal":
            lines += original[first:last]
        else:
            comments = (line for line in old[first:last] if line.strip()[:1] in ("", "#"))
            lines += [*new[start:end], *(line for line in comments if line not in new[start:end])]
    return "\n".join(lines) + "\n"


def _round_trip(text: str, change: Callable[[CommentedMap], object]) -> str:
    yaml = YAML()
    yaml.preserve_quotes, yaml.width = True, _LINE_WIDTH
    keys, dashes = (_detect_indent(text, pattern) for pattern in (r"[^-\s#]", "- "))
    yaml.indent(mapping=keys or 2, sequence=dashes + 2, offset=dashes)
    out = StringIO()
    yaml.dump(change(yaml.load(mask_ranges(text))), out)
    return unmask_ranges(out.getvalue())


def _detect_indent(text: str, pattern: str) -> int:
    """Return the indentation, relative to its key, of the first line matching ``pattern``."""
    without_comments = re.sub(r"(?m)(^|\s)#.*$", "", text)
    match = re.search(rf"(?m)^( *)\S.*: *\n(?: *\n)*\1( *){pattern}", without_comments)
    return len(match[2]) if match else 0


def _merge(node: Any, before: Any, after: Any, shape: Shape) -> Any:
    """Three-way merge: apply the change from ``before`` to ``after`` to a YAML node."""
    if before == after:
        return node
    if isinstance(node, CommentedMap) and isinstance(before, dict) and isinstance(after, dict):
        return _merge_mapping(node, before, after, shape)
    if isinstance(node, CommentedSeq) and any(isinstance(item, list) for item in node):
        # Lists in a list, such as shards.
        if isinstance(before, list) and isinstance(after, list) and len(node) == len(after):
            node[:] = [
                _merge(*row, child_shape(shape, 0)) for row in zip(node, before, after, strict=True)
            ]
            return node
        return _to_flow_style(after)
    actual, names, new_names = (
        [*_list_host_names(node)],
        [*_list_host_names(before)],
        [*_list_host_names(after)],
    )
    if _is_numbered(before) and sorted(actual) == sorted(names):
        # Expansion sorts the hosts. In the text, a new host takes the position of a removed host.
        new = [item for item in new_names if item not in actual]
        new_names = [
            item if item in new_names else new.pop(0) if new else "" for item in actual
        ] + new
        names, new_names = actual, [*filter(None, new_names)]
    if not (new_names and all((*actual, *new_names)) and actual == names):
        return _to_flow_style(after)
    has_range = any(
        is_range(unmask_ranges(str(item))) for item in (node if isinstance(node, list) else [node])
    )
    target = [mask_ranges(item) for item in compress_names(new_names)] if has_range else new_names
    if not isinstance(node, CommentedSeq):
        return target[0] if len(target) == 1 else _to_flow_style(target)
    # Update the items one by one, because each may have a comment.
    for index in reversed(range(len(node))):
        if len(node) > len(target) and node[index] not in target:
            del node[index]
    for index, item in enumerate(target):
        if index < len(node):
            node[index] = item
        else:
            node.append(item)
    return node


def _merge_mapping(
    node: CommentedMap, before: dict[str, Any], after: dict[str, Any], shape: Shape
) -> Any:
    for key in [item for item in node if is_range(unmask_ranges(str(item)))]:
        names = expand_range(unmask_ranges(str(key)))
        if any(before.get(name) != after.get(name) for name in names):
            range_position, comment = [*node].index(key), node.ca.items.pop(key, None)
            del node[key]
            entries = compress_table(
                {name: _to_short_form(after[name]) for name in names if name in after}
            )
            for offset, (name, value) in enumerate(entries.items()):
                node.insert(range_position + offset, mask_ranges(name), value)
            if entries and comment:
                node.ca.items[mask_ranges([*entries][-1])] = comment
        before = {key: item for key, item in before.items() if key not in names}
        after = {key: item for key, item in after.items() if key not in names}
    existing_keys = {known_key(str(key), shape): key for key in node}
    removed, added = before.keys() - after.keys(), after.keys() - before.keys()
    if len(removed) == len(added) == 1 and (old := min(removed)) in node:
        # A renamed entry keeps its position, its form and its comment.
        new, position, comment = min(added), [*node].index(old), node.ca.items.pop(old, None)
        node.insert(position, new, node.pop(old))
        node.ca.items.update({new: comment} if comment else {})
        before, existing_keys = before | {new: before[old]}, existing_keys | {new: new}
    for key in removed:
        node.pop(existing_keys.get(key, key), None)
    for key, value in after.items():
        if key in existing_keys:
            current = node[existing_keys[key]]
            merge = _merge_hosts if (key, shape) == ("hosts", (DesignSpec,)) else _merge
            node[existing_keys[key]] = merge(
                current, before.get(key), value, child_shape(shape, key)
            )
        elif key not in before or before[key] != value:
            node[key] = _to_short_form(value)
    return node


def _merge_hosts(node: Any, before: Any, after: Any, shape: Shape) -> Any:
    """Merge the ``hosts`` block. Hosts that are listed by site stay so, if they have no options."""
    is_by_site = isinstance(node, dict) and any(isinstance(item, list) for item in node.values())
    if is_by_site and all([*host] == ["site"] for host in after.values()):
        return _merge(node, _group_by_site(before), _group_by_site(after), shape)
    return _merge(node, before, after, shape)


def _group_by_site(hosts: Tree) -> Tree:
    sites: Tree = {}
    for name, host in hosts.items():
        sites.setdefault(host["site"], []).append(name)
    return sites


def _to_short_form(value: Any) -> Any:
    """Return the short form of a value; a host that has only a site becomes ``db1: fra``."""
    if isinstance(value, dict) and [*value] == ["site"]:
        return value["site"]
    return _to_flow_style(value)


def _list_host_names(value: Any) -> Iterator[str]:
    """Yield the strings in a value, in order, with ranges expanded."""
    if isinstance(value, dict):
        value = [*value.values()]
    if isinstance(value, list):
        for item in value:
            yield from _list_host_names(item)
    elif isinstance(value, str):
        yield from expand_range(unmask_ranges(str(value)))
    else:
        yield ""  # a number or null, which a list of names cannot express


def _to_flow_style(value: Any) -> Any:
    """Convert a new value to flow style, on one line."""
    if isinstance(value, dict):
        result: Any = CommentedMap({key: _to_flow_style(item) for key, item in value.items()})
    elif isinstance(value, list):
        result = CommentedSeq(_to_flow_style(item) for item in value)
    else:
        return value
    result.fa.set_flow_style()
    return result
