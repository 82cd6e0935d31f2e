"""Resolve a path (a pydantic error location or a `FieldError`) to a place in the document.

A `Place` is a node with its parents, so an error can give both the line and "in sentinel 'foo'".
"""

from collections.abc import Iterable
from dataclasses import dataclass

from sengu.experiments.spec.errors import Mark
from sengu.experiments.spec.nodes import ListNode, MappingNode, Node, ScalarNode, recall_spelling
from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.quantities import file_key, format_value
from sengu.models.base.spec.shapes import Shape, child_shape, is_table, spec_classes


@dataclass(frozen=True, slots=True)
class Place:
    """A node with its expected shape and its parent."""

    node: Node
    shape: Shape
    key: str | int | None = None
    key_mark: Mark | None = None
    parent: Place | None = None

    @property
    def mark(self) -> Mark:
        """The position to report in errors; for a list or mapping, the position of its key."""
        if isinstance(self.node, ScalarNode) or self.key_mark is None:
            return self.node.mark
        return self.key_mark

    def child(self, key: str | int) -> Place | None:
        """Return the child with this key or index, or None if the document has none."""
        shape = child_shape(self.shape, key)

        if isinstance(self.node, MappingNode) and isinstance(key, str):
            entry = self.node.entries.get(key)
            if entry is not None:
                return Place(entry.node, shape, key, key_mark=entry.mark, parent=self)
        elif isinstance(self.node, ListNode) and isinstance(key, int):
            items = self.node.items
            if 0 <= key < len(items):
                return Place(items[key], shape, key, parent=self)
        return None


def root_place(node: MappingNode, model: type[StrictModel]) -> Place:
    """Return the root `Place` of a document that is validated against `model`."""
    return Place(node, (model,))


def locate(start: Place, path: Iterable[str | int]) -> Place:
    """Follow `path` from `start` as far as possible, and return the last place reached.

    Elements that are not in the document are skipped: missing keys, and the labels that pydantic
    adds for the members of a union.
    """
    place = start
    for element in path:
        spelled = file_key(element) if isinstance(element, str) else element
        place = place.child(element) or place.child(spelled) or place
    return place


def key_mark(place: Place, key: str) -> Mark:
    """Return the position of `key` in the mapping at `place`."""
    if isinstance(place.node, MappingNode) and key in place.node.entries:
        return place.node.entries[key].mark
    return place.mark


def find_enclosing_block(place: Place) -> Place:
    """Return the nearest mapping at or above `place` whose spec has a `kind`."""
    while place.parent is not None:
        has_kind = any(model.kind for model in spec_classes(place.shape))
        if has_kind and isinstance(place.node, MappingNode):
            return place
        place = place.parent
    return place


def path_text(place: Place, above: Place | None = None) -> str:
    """Format the path from `above` (or the root) to `place`, such as `hosts[2].disk`."""
    text = ""
    while place.parent is not None and place is not above:
        if isinstance(place.key, int):
            text = f"[{place.key}]{text}"
        else:
            written = recall_spelling(place.key_mark, str(place.key))
            text = f".{_key_text(written)}{text}"
        place = place.parent
    return text.removeprefix(".")


def describe_place(place: Place) -> str:
    """Describe the mapping at `place` for an error: `sentinel 'foo'`, `disk of host 'a01'`."""
    kinds = [model.kind for model in spec_classes(place.shape) if model.kind]
    if not kinds:
        return path_text(place)

    kind = kinds[0]
    if name := _find_name(place):
        return f"{kind} {format_value(name)}"
    if place.parent is None:
        return kind
    if isinstance(place.key, int):
        return path_text(place)

    outer = describe_place(find_enclosing_block(place.parent))
    is_outer_named = "'" in outer
    return f"{kind} of {outer}" if is_outer_named else kind


def _find_name(place: Place) -> str:
    named = place.child("name")
    if named is not None and isinstance(named.node, ScalarNode) and named.node.value is not None:
        return str(named.node.value)

    in_table = place.parent is not None and is_table(place.parent.shape)
    return str(place.key) if in_table else ""


def _key_text(key: str) -> str:
    return format_value(key)[1:-1]
