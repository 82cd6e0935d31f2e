"""`--set path=value`: override one value of a document from the command line.

A path selects mapping entries by key, and list items by index. Overrides are applied before
validation, so their values are checked like those from a file. Keys that the new value supersedes
are removed: for example, a new mean replaces the event count from which the old mean was derived.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import lru_cache
from typing import Final

from sengu.experiments.phrases import pluralise
from sengu.experiments.spec.errors import Mark, SpecError
from sengu.experiments.spec.host_aliases import resolve_aliases
from sengu.experiments.spec.nodes import (
    Entry,
    ListNode,
    MappingNode,
    Node,
    ScalarNode,
    record_spelling,
    relocate,
    to_plain,
)
from sengu.experiments.spec.positions import Place, path_text, root_place
from sengu.experiments.spec.short_forms import exponential, is_mean
from sengu.experiments.spec.yaml_document import parse_value
from sengu.models.base.override import Override, parse_override
from sengu.models.base.spec.assumed import TIMEOUTS
from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.host_ranges import expand_range
from sengu.models.base.spec.quantities import format_value
from sengu.models.base.spec.shapes import (
    Shape,
    child_shape,
    is_table,
    known_key,
    known_keys,
    spec_classes,
)
from sengu.sim.clock import format_duration, from_seconds
from sengu.sim.distributions import (
    Distribution,
    compatible_keys,
    distribution_from_mapping,
    rename_distribution_key,
)
from sengu.sim.suggestions import did_you_mean

_SET: Final = "--set "
"""The prefix that marks the source position of a value as an override."""

_FAMILIES_WITH_MEAN: Final = ("weibull", "gamma", "lognormal")
"""The distributions that take a mean and one further parameter."""


def apply_override(document: MappingNode, model: type[StrictModel], text: str) -> MappingNode:
    """Return a copy of `document` with the override `text` (`path=value`) applied.

    The value is parsed as YAML. The last key of the path may be new (an option left at its
    default); its parents must exist, or be option groups of `model`. Raises `SpecError` for an
    invalid path, with that path in place of a file name.
    """
    override = parse_override(text)
    mark = override_mark(text)
    parts = override.keys
    if "=" not in text or not all(parts):
        raise mark.error("expected path=value, such as sentinel.foo.quorum=2")

    top = root_place(document, model)
    if known_key(parts[0], top.shape) not in {*document.entries, *known_keys(top.shape)}:
        _reject_misplaced_path(top, parts, mark)

    node = _parse_override_value(override.value, mark)
    for expanded in _expand_path(override.path, mark):
        path, value = resolve_aliases(document, expanded.split("."), node)
        document = set_value(document, model, path, value)
    return document


@lru_cache(maxsize=4096)
def read_override(text: str, model: type[StrictModel]) -> Override:
    """Parse an override, and give each key of its path the canonical spelling."""
    override = parse_override(text)
    shape: Shape = (model,)
    keys = []
    for written in override.keys:
        keys.append(known_key(written, shape))
        shape = child_shape(shape, keys[-1]) or shape  # An unknown key continues a dotted name.
    return override._replace(keys=tuple(keys))


def read_value(text: str) -> object:
    """Return the value of an override as dicts, lists and scalars. Raises `SpecError`."""
    node = _parse_override_value(parse_override(text).value, override_mark(text))
    return to_plain(node)


def is_replaced(text: str, later: Iterable[str], model: type[StrictModel]) -> bool:
    """Return whether one of some later overrides replaces the whole value of an override."""
    keys = read_override(text, model).keys
    return any(read_override(other, model).replaces(keys) for other in later)


def _expand_path(path: str, mark: Mark) -> list[str]:
    """Expand the ranges in a path such as `hosts.app[01-20].boot`."""
    try:
        return expand_range(path)
    except ValueError as error:
        raise mark.error(str(error)) from None


def set_value(
    document: MappingNode, model: type[StrictModel], path: Sequence[str], value: Node
) -> MappingNode:
    """Return a copy of `document` with `value` at `path`, whose parent blocks must exist."""
    changed = _replace(root_place(document, model), [*path], value, value.mark)
    assert isinstance(changed, MappingNode)
    return changed


def override_mark(text: str) -> Mark:
    """Return the position for errors in an override: `--set path`."""
    path = parse_override(text).path
    return Mark(f"{_SET}{format_value(path, limit=200)[1:-1]}", 0, 0)


@lru_cache(maxsize=256)
def _parse_override_value(text: str, mark: Mark) -> Node:
    if not text.strip():
        raise mark.error("no value after '='; write null for no value, or '' for an empty string")

    try:
        node = parse_value(text, mark.source)
    except SpecError as error:
        raise mark.error(f"{error.message} (in the value {format_value(text)})") from None
    return ScalarNode(None, mark) if node is None else relocate(node, mark)


def _replace(place: Place, parts: list[str], value: Node, mark: Mark) -> Node:
    """Return the node at `place`, with `value` set at the relative path `parts`."""
    if not parts:
        return value
    match place.node:
        case MappingNode():
            return _replace_in_mapping(place, place.node, parts, value, mark)
        case ListNode():
            return _replace_in_list(place, place.node, parts, value, mark)
        case ScalarNode(value=None) if spec_classes(place.shape):
            # Setting a key of a block that is turned off, as by `operator: null`, turns it on.
            return _replace(replace(place, node=MappingNode({}, mark)), parts, value, mark)
        case ScalarNode():
            parent = path_text(place)
            raise mark.error(
                f"no {format_value(parts[0])} under '{parent}', which is a single value"
            )


def _replace_in_mapping(
    place: Place, node: MappingNode, parts: list[str], value: Node, mark: Mark
) -> MappingNode:
    written, rest = _match_key(node.entries, parts)
    if rest and written not in node.entries and _is_name(place, ".".join(parts)):
        written = ".".join(parts)
        rest = []

    key = known_key(written, place.shape)
    if Distribution in place.shape:
        (key,) = rename_distribution_key({key: value})
        node = MappingNode(rename_distribution_key(node.entries), node.mark)
        node = _leave_exponential(node, key, value)
        place = replace(place, node=node)

    # `mtbf=30d` changes the mean of an existing distribution, and is otherwise exponential.
    child = place.child(key)
    if not rest and is_mean(written, key, value):
        has_distribution = child is not None and isinstance(child.node, MappingNode)
        if has_distribution:
            rest = ["mean"]
        else:
            value = exponential(value)

    if child is None:
        # A missing group or table is created; a missing entry of a table is a mistyped name.
        shape = child_shape(place.shape, key)
        may_create = not is_table(place.shape) and (spec_classes(shape) or is_table(shape))
        if rest and not may_create:
            _reject_misplaced_path(place, parts, mark)
            raise _unknown_key_error(place, key, [*node.entries, *known_keys(place.shape)], mark)
        if not rest and isinstance(value, ScalarNode) and _cannot_take(place, key):
            _reject_misplaced_path(place, parts, mark)
        child = Place(MappingNode({}, mark), shape, key=key, key_mark=mark, parent=place)

    # If the whole value is replaced, its key no longer has a position in the file either.
    key_mark = child.key_mark if rest and child.key_mark else mark
    key_mark = record_spelling(replace(key_mark, alias=None), key, written)
    child = replace(child, key_mark=key_mark)
    new_entry = Entry(key_mark, _replace(child, rest, value, mark))

    entries: Mapping[str, Entry] = {**node.entries, key: new_entry}
    adds_client = key == "client" and key not in node.entries
    if adds_client and _is_in_draft(place):
        entries = {name: entry for name, entry in entries.items() if not _is_assumed(name, entry)}
    if not rest:
        entries = _drop_superseded(place.shape, entries, key, old=node.entries.get(key))
    return MappingNode(entries, node.mark)


def _leave_exponential(node: MappingNode, key: str, value: Node) -> MappingNode:
    """Reduce an exponential distribution to its mean, if ``key`` sets a shape or another family.

    A shape alone makes it a Weibull distribution. Any other node is returned unchanged.
    """
    is_other_family = key == "distribution" and to_plain(value) in _FAMILIES_WITH_MEAN
    if key != "shape" and not is_other_family:
        return node

    parameters = {name: to_plain(entry.node) for name, entry in node.entries.items()}
    if parameters.setdefault("distribution", "exponential") != "exponential":
        return node
    try:
        mean_s = distribution_from_mapping(parameters).mean_s
    except ValueError:
        return node  # Validation reports it, with its position.

    mark = value.mark
    derived_mean = Entry(mark, ScalarNode(format_duration(from_seconds(mean_s)), mark))
    family = Entry(mark, ScalarNode("weibull", mark))
    mean = node.entries.get("mean", derived_mean)
    return MappingNode({"distribution": family, "mean": mean}, node.mark)


def _is_name(place: Place, key: str) -> bool:
    """Return whether a table's new key is a name with dots that the document has elsewhere."""
    if not is_table(place.shape):
        return False
    return any(block.key == key for block in _walk_blocks(_find_root(place)))


def _find_root(place: Place) -> Place:
    while place.parent:
        place = place.parent
    return place


def _is_in_draft(place: Place) -> bool:
    """Return whether the document was drafted from configuration files."""
    return _find_root(place).child("provenance") is not None


def _is_assumed(key: str, entry: Entry) -> bool:
    """Return whether an entry is a draft's assumed timeout, which setting `client` removes."""
    is_from_file = not entry.node.mark.source.startswith(_SET)
    return is_from_file and key in TIMEOUTS and to_plain(entry.node) == TIMEOUTS[key]


def _drop_superseded(
    shape: Shape, entries: Mapping[str, Entry], key: str, old: Entry | None
) -> Mapping[str, Entry]:
    """Remove the entries of a block that conflict with the new value of ``key``, after ``old``."""
    if Distribution in shape and key != "distribution":
        family = entries.get("distribution")
        name = "exponential" if family is None else to_plain(family.node)
        overridden_keys = {
            parameter for parameter, entry in entries.items() if entry.mark.source.startswith(_SET)
        }
        remaining = compatible_keys(key, entries, overridden_keys, name)

        mark = entries[key].mark
        kept = {parameter: entry for parameter, entry in entries.items() if parameter in remaining}
        return {"distribution": Entry(mark, ScalarNode(name, mark)), **kept}

    if old is not None and to_plain(old.node) == to_plain(entries[key].node):
        return entries

    superseded: set[str] = set()
    for model in spec_classes(shape):
        superseded.update(model.conflicting_keys.get(key, ()))
    return {option: entry for option, entry in entries.items() if option not in superseded}


def _replace_in_list(
    place: Place, node: ListNode, parts: list[str], value: Node, mark: Mark
) -> ListNode:
    key, *rest = parts
    if not key.isdecimal():
        raise _unknown_key_error(place, key, [], mark)

    index = int(key) if len(key) < 10 else -1
    child = place.child(index)
    if child is None:
        number = format_value(key)[1:-1]
        size = pluralise(len(node.items), "item")
        raise mark.error(f"no item {number} under '{path_text(place)}', which has {size}")

    items = list(node.items)
    items[index] = _replace(child, rest, value, mark)
    return ListNode(tuple(items), node.mark)


def _match_key(known: Mapping[str, object], parts: list[str]) -> tuple[str, list[str]]:
    """Split `parts` into the longest known key and the rest; keys may contain dots."""
    for length in range(len(parts), 0, -1):
        key = ".".join(parts[:length])
        if key in known:
            return key, parts[length:]
    return parts[0], parts[1:]


def _cannot_take(place: Place, key: str) -> bool:
    """Return whether a scalar has no place under this key, and no spec has a hint for it."""
    if is_table(place.shape):
        return bool(spec_classes(child_shape(place.shape, "")))

    terms = [*model.other_names for model in spec_classes(place.shape)]
    return key not in (*known_keys(place.shape), *terms)


def _has_path(place: Place, parts: Sequence[str]) -> bool:
    """Return whether a path exists below a place, in the document or as a default."""
    if not parts:
        return True

    key = known_key(parts[0], place.shape)
    child = place.child(key)
    if child is None and key in known_keys(place.shape):
        empty = MappingNode({}, place.mark)
        child = Place(empty, child_shape(place.shape, key), key, place.mark, place)
    return child is not None and _has_path(child, parts[1:])


def _reject_misplaced_path(place: Place, parts: Sequence[str], mark: Mark) -> None:
    """Raise SpecError with a suggestion if this path belongs to a nested block."""
    key = parts[0]
    blocks = (block for block in _walk_blocks(place) if _has_path(block, parts))
    candidates = [".".join((path_text(block), *parts)) for block in blocks]
    if not candidates:
        return

    suggestion = " or ".join(candidates[:2])
    if len(candidates) > 2:
        suggestion += f" (of {len(candidates)} matches)"
    raise mark.error(f"{_describe_absence(place, key)}; did you mean --set {suggestion}?")


def _walk_blocks(place: Place) -> Iterator[Place]:
    """Yield the blocks below a place, breadth first."""
    blocks = [place]
    while blocks:
        children = []
        for block in blocks:
            if isinstance(block.node, MappingNode):
                children += [block.child(key) for key in block.node.entries]

        blocks = [child for child in children if child is not None]
        yield from blocks


def _unknown_key_error(place: Place, key: str, known: list[str], mark: Mark) -> SpecError:
    return mark.error(_describe_absence(place, key) + did_you_mean(key, known))


def _describe_absence(place: Place, key: str) -> str:
    parent = path_text(place)
    location = f"under '{parent}'" if parent else "at the top level"
    return f"no {format_value(key)} {location}"
