"""Round-trip YAML editing: change a design, preserving its comments, order and short forms.

A change is applied to the expanded design (no short forms or ranges), and then merged into the
text. A block whose text does not expand to the wanted result is rewritten from scratch.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from copy import deepcopy
from difflib import SequenceMatcher
from io import StringIO
from typing import Any, Final

from ruamel.yaml import YAML
from ruamel.yaml.comments import CommentedMap, CommentedSeq

from sengu.experiments.spec.completion import complete_document
from sengu.experiments.spec.load import override_value
from sengu.experiments.spec.nodes import MappingNode, plain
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
"""Never wrap the user's lines."""


def with_settings(text: str, settings: Sequence[str]) -> str:
    """Apply settings as ``--set`` does; raises SpecError for an unknown path."""
    document = parse_document(text, "design")
    short = complete_document(document, DesignSpec).short
    now = document
    for setting in settings:
        now = override_value(now, DesignSpec, setting, short)
    return _rewrite(text, _expand(document), _expand(now))


def edited(text: str, change: Callable[[Tree], object]) -> str:
    """Apply a function that changes the expanded design in place.

    The tree includes assumed blocks, such as etcd; they are written only if they change.
    """
    document = parse_document(text, "design")
    before = _expand(document)
    now = deepcopy(before)
    assumed = {
        path[0]: value
        for path, value, _ in complete_document(document, DesignSpec).assumptions
        if len(path) == 1 and path[0] not in now and isinstance(value, dict)
    }
    now |= deepcopy(assumed)
    change(now)
    for key, value in assumed.items():
        if now.get(key) == value:
            del now[key]
    return _rewrite(text, before, now)


def place_in(tree: Tree, place: Path) -> tuple[Any, str | int]:
    """Return the container of a path and the key in it; raises ValueError if there is none."""
    *around, last = (str(place[0]).replace("_", "-"), *place[1:])
    inner: Any = tree
    try:
        for key in around:
            inner = inner[key]
        inner[last]
    except (KeyError, IndexError, TypeError):
        raise ValueError(f"there is no {'.'.join(map(str, place))} in the text") from None
    return inner, last


def _expand(document: MappingNode) -> Tree:
    tree = plain(expand_short_forms(expand_ranges(document, DesignSpec), DesignSpec))
    assert isinstance(tree, dict)
    return tree


def _rewrite(text: str, before: Tree, now: Tree) -> str:
    """Change the text so that it expands to ``now`` instead of ``before``."""
    base = _round_trip(text, lambda node: node)
    result = _round_trip(text, lambda node: _merge(node, before, now, (DesignSpec,)))
    if differing := _differing_blocks(result, now):

        def replace_blocks(node: CommentedMap) -> CommentedMap:
            names = {known_key(str(key), (DesignSpec,)): key for key in node}
            node.update(
                {names.get(key, key): _flow_style(now[key]) for key in differing & now.keys()}
            )
            return node

        result = _round_trip(result, replace_blocks)
    closest = _restore_lines(text, base, result)
    return result if _differing_blocks(closest, now) else closest


def _differing_blocks(text: str, wanted: Tree) -> set[str]:
    """Return the top-level blocks in which a text differs from the wanted tree."""
    try:
        actual, expected = _normalise(_expand(parse_document(text, "design"))), _normalise(wanted)
    except SpecError:
        return {*wanted}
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
    """Return whether this is an expanded list of hosts: ``{s1: a, s2: b}``."""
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
    own, old, new = (version.splitlines() for version in (text, base, result))
    head = next((number + 1 for number, line in enumerate(own) if line.rstrip() == "---"), 0)
    lines, own = own[:head], own[head:]
    if len(own) != len(old):
        return result
    for opcode, first, last, start, end in SequenceMatcher(None, old, new, False).get_opcodes():
        if opcode == "equal":
            lines += own[first:last]
        else:
            comments = (line for line in old[first:last] if line.strip()[:1] in ("", "#"))
            lines += [*new[start:end], *(line for line in comments if line not in new[start:end])]
    return "\n".join(lines) + "\n"


def _round_trip(text: str, change: Callable[[CommentedMap], object]) -> str:
    yaml = YAML()
    yaml.preserve_quotes, yaml.width = True, _LINE_WIDTH
    keys, dashes = (_indent(text, begins) for begins in (r"[^-\s#]", "- "))
    yaml.indent(mapping=keys or 2, sequence=dashes + 2, offset=dashes)
    out = StringIO()
    yaml.dump(change(yaml.load(mask_ranges(text))), out)
    return unmask_ranges(out.getvalue())


def _indent(text: str, begins: str) -> int:
    """Return the indentation, relative to its key, of the first line matching ``begins``."""
    bare = re.sub(r"(?m)(^|\s)#.*$", "", text)
    match = re.search(rf"(?m)^( *)\S.*: *\n(?: *\n)*\1( *){begins}", bare)
    return len(match[2]) if match else 0


def _merge(node: Any, before: Any, now: Any, shape: Shape) -> Any:
    """Three-way merge: apply the change from ``before`` to ``now`` to a YAML node."""
    if before == now:
        return node
    if isinstance(node, CommentedMap) and isinstance(before, dict) and isinstance(now, dict):
        return _merge_mapping(node, before, now, shape)
    if isinstance(node, CommentedSeq) and any(isinstance(item, list) for item in node):
        # Lists in a list, such as shards.
        if isinstance(before, list) and isinstance(now, list) and len(node) == len(now):
            node[:] = [
                _merge(*row, child_shape(shape, 0)) for row in zip(node, before, now, strict=True)
            ]
            return node
        return _flow_style(now)
    actual, names, others = [*_names(node)], [*_names(before)], [*_names(now)]
    if _is_numbered(before) and sorted(actual) == sorted(names):
        # Expansion sorts the hosts. In the text, a new one takes the position of a removed one.
        new = [item for item in others if item not in actual]
        others = [item if item in others else new.pop(0) if new else "" for item in actual] + new
        names, others = actual, [*filter(None, others)]
    if not (others and all((*actual, *others)) and actual == names):
        return _flow_style(now)
    has_range = any(
        is_range(unmask_ranges(str(item))) for item in (node if isinstance(node, list) else [node])
    )
    wanted = [mask_ranges(item) for item in compress_names(others)] if has_range else others
    if not isinstance(node, CommentedSeq):
        return wanted[0] if len(wanted) == 1 else _flow_style(wanted)
    # Item by item, as each may have a comment.
    for place in reversed(range(len(node))):
        if len(node) > len(wanted) and node[place] not in wanted:
            del node[place]
    for place, item in enumerate(wanted):
        if place < len(node):
            node[place] = item
        else:
            node.append(item)
    return node


def _merge_mapping(
    node: CommentedMap, before: dict[str, Any], now: dict[str, Any], shape: Shape
) -> Any:
    for key in [item for item in node if is_range(unmask_ranges(str(item)))]:
        names = expand_range(unmask_ranges(str(key)))
        if any(before.get(name) != now.get(name) for name in names):
            place, comment = [*node].index(key), node.ca.items.pop(key, None)
            del node[key]
            each = compress_table({name: _short(now[name]) for name in names if name in now})
            for offset, (name, value) in enumerate(each.items()):
                node.insert(place + offset, mask_ranges(name), value)
            if each and comment:
                node.ca.items[mask_ranges([*each][-1])] = comment
        before = {key: item for key, item in before.items() if key not in names}
        now = {key: item for key, item in now.items() if key not in names}
    written = {known_key(str(key), shape): key for key in node}
    removed, added = before.keys() - now.keys(), now.keys() - before.keys()
    if len(removed) == len(added) == 1 and (old := min(removed)) in node:
        # A renamed entry keeps its position, its form and its comment.
        new, position, comment = min(added), [*node].index(old), node.ca.items.pop(old, None)
        node.insert(position, new, node.pop(old))
        node.ca.items.update({new: comment} if comment else {})
        before, written = before | {new: before[old]}, written | {new: new}
    for key in removed:
        node.pop(written.get(key, key), None)
    for key, value in now.items():
        if key in written:
            current = node[written[key]]
            node[written[key]] = _merge(current, before.get(key), value, child_shape(shape, key))
        elif key not in before or before[key] != value:
            node[key] = _short(value)
    return node


def _short(value: Any) -> Any:
    """Write a host that has only a site in short form: ``db1: fra``."""
    if isinstance(value, dict) and [*value] == ["site"]:
        return value["site"]
    return _flow_style(value)


def _names(value: Any) -> Iterator[str]:
    """Yield the strings in a value, in order, with ranges expanded."""
    if isinstance(value, dict):
        value = [*value.values()]
    if isinstance(value, list):
        for item in value:
            yield from _names(item)
    elif isinstance(value, str):
        yield from expand_range(unmask_ranges(str(value)))
    else:
        yield ""  # a number or null, which a list of names cannot express


def _flow_style(value: Any) -> Any:
    """Convert a new value to flow style, on one line."""
    if isinstance(value, dict):
        result: Any = CommentedMap({key: _flow_style(item) for key, item in value.items()})
    elif isinstance(value, list):
        result = CommentedSeq(_flow_style(item) for item in value)
    else:
        return value
    result.fa.set_flow_style()
    return result
