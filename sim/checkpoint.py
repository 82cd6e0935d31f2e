"""Snapshot and restore a world, so that it can be reused without being rebuilt.

A world is a graph of thousands of objects. A checkpoint traverses it and saves every attribute,
container entry and closure variable. Restoring writes them back in place. Most containers are empty
or `AppendOnly`; they are written only if their length has changed.

State that cannot be restored, such as a generator, an iterator, a ``functools.cache`` or the fields
of another C type, raises SnapshotError. Modules and classes are not saved, so they must hold no
state of a world: a cache at that level may only map immutable values to immutable values.

Objects are handled in batches of one type, so that the loops run in C. Their contents are read
through their public interfaces, as `gc.get_referents` may omit some.
"""

import builtins
from annotationlib import Format, get_annotations
from collections import defaultdict, deque
from collections.abc import Callable, Iterable
from enum import Enum
from functools import cache, cached_property, partial
from itertools import chain, compress, filterfalse, repeat
from operator import attrgetter, call, ne
from types import (
    BuiltinFunctionType,
    CellType,
    FunctionType,
    MappingProxyType,
    MethodType,
    ModuleType,
    NoneType,
)
from typing import Annotated, Any, Final, NamedTuple

type AppendOnly[T] = Annotated[T, "AppendOnly"]
"""Marks, in a class body, a dict or list whose entries are never changed or removed.

A checkpoint saves only its length. The attribute may still be assigned another container.
"""

_STATELESS: Final = (str, bytes, int, float, NoneType, type, ModuleType, Enum)
"""Types at which the traversal stops. It also stops at frozen pydantic models, such as a design."""

_IMMUTABLE_CONTAINERS: Final = (tuple, frozenset, frozendict, MappingProxyType)

_BOUND_ATTRIBUTES: Final[dict[type, tuple[str, ...]]] = {
    MethodType: ("__self__", "__func__"),
    BuiltinFunctionType: ("__self__",),
    partial: ("func", "args", "keywords"),
}
"""The read-only attributes in which each kind of bound callable has its references."""

_CONTAINERS: Final = (dict, set, list, deque)

_WORD: Final = tuple.__itemsize__


class SnapshotError(TypeError):
    """Raised if an object has state that cannot be restored."""


class Checkpoint:
    """Snapshot of all mutable state reachable from a root object; may raise SnapshotError.

    Attributes:
        size: The number of objects that it covers.
    """

    def __init__(self, root: object) -> None:
        self._empty: list[Any] = []
        self._append_only: list[Any] = []
        # To restore another container, call its clear method, then its fill method with its copy.
        self._clears: list[Callable[[], None]] = []
        self._fills: list[Callable[[Any], None]] = []
        self._copies: list[object] = []
        self._cells: list[tuple[CellType, object]] = []
        self._slots: defaultdict[_Writer, list[tuple[object, ...]]] = defaultdict(list)
        self._unassigned: list[tuple[object, str]] = []
        self._visited: dict[int, object] = {id(vars(builtins)): builtins}
        self._traverse(root)
        self.size = len(self._visited)
        self._visited.clear()
        self._lengths = list(map(len, self._append_only))

    def restore(self) -> None:
        """Restore every object to its saved state."""
        for container in filter(None, self._empty):
            container.clear()
        has_grown = map(ne, map(len, self._append_only), self._lengths, strict=True)
        for index in compress(range(len(self._lengths)), has_grown):
            container = self._append_only[index]
            remove_last = container.popitem if isinstance(container, dict) else container.pop
            for _ in range(len(container) - self._lengths[index]):
                remove_last()
        deque(map(call, self._clears), maxlen=0)
        deque(map(call, self._fills, self._copies, strict=True), maxlen=0)
        for cell, value in self._cells:
            cell.cell_contents = value
        for write, rows in self._slots.items():
            write(rows)
        for obj, name in self._unassigned:
            if hasattr(obj, name):
                delattr(obj, name)

    def _traverse(self, root: object) -> None:
        visited, pending = self._visited, [root]
        while pending:
            batches: defaultdict[type, list[Any]] = defaultdict(list)
            # Most objects are numbers or strings, which have no saver.
            for obj in compress(pending, map(_SAVERS.__getitem__, map(type, pending))):
                if (address := id(obj)) not in visited:
                    visited[address] = obj
                    batches[type(obj)].append(obj)
            pending = []
            for cls, objects in batches.items():
                pending += _SAVERS[cls](self, objects)  # type: ignore[misc]

    # Each of these methods saves objects of one type, and returns the objects that they reference.

    def _save_functions(self, functions: list[FunctionType]) -> Iterable[object]:
        references: list[object] = []
        for function in functions:
            references += function.__closure__ or ()
            references += function.__defaults__, function.__kwdefaults__
            # The globals of a user's script belong to its world, not to an imported module.
            if "__spec__" not in function.__globals__:
                references.append(function.__globals__)
        return references

    def _save_cells(self, cells: list[CellType]) -> Iterable[object]:
        try:
            values = [cell.cell_contents for cell in cells]
        except ValueError:
            raise SnapshotError("a closure variable has not been assigned yet") from None
        self._cells += zip(cells, values, strict=True)
        return values

    def _save_containers(self, containers: list[Any]) -> Iterable[object]:
        cls = type(containers[0])
        filled = list(filter(None, containers))
        self._empty += filterfalse(None, containers)
        self._clears += map(attrgetter("clear"), filled)
        if issubclass(cls, dict | set):
            self._fills += map(attrgetter("update"), filled)
            self._copies += map(dict if issubclass(cls, dict) else set, filled)
        else:
            self._fills += map(attrgetter("extend"), filled)
            self._copies += map(tuple, filled)

        references = _list_contents(filled)
        if issubclass(cls, defaultdict):
            references += map(attrgetter("default_factory"), containers)
        if cls not in _CONTAINERS:
            references += self._save_attributes(containers)
        return references

    def _save_frozen(self, objects: list[object]) -> Iterable[object]:
        cls: Any = type(objects[0])
        references = _list_contents(objects) if issubclass(cls, _IMMUTABLE_CONTAINERS) else []
        for name in _name_frozen_attributes(cls):
            references += map(getattr, objects, repeat(name), repeat(None))
        if cls.__dictoffset__:
            references += chain.from_iterable(map(dict.values, map(vars, objects)))
        return references

    def _save_attributes(self, objects: list[Any]) -> Iterable[object]:
        cls: Any = type(objects[0])
        layout = _layout(cls)
        try:
            references = self._save_slots(layout, objects)
        except AttributeError:
            references = []
            for obj in objects:
                unassigned = frozenset(name for name in _slot_names(cls) if not hasattr(obj, name))
                self._unassigned += ((obj, name) for name in unassigned)
                references += self._save_slots(_layout(cls, unassigned), [obj])
        if cls.__dictoffset__:
            references += map(vars, objects)
        return references

    def _save_slots(self, layout: _Layout, objects: list[object]) -> list[object]:
        rows, references, append_only = layout.read(objects)
        if layout.write is not None:
            self._slots[layout.write] += rows
        self._append_only += append_only
        self._visited.update(zip(map(id, append_only), append_only, strict=True))
        return references + _list_contents(append_only)


def _list_contents(containers: list[Any]) -> list[object]:
    """Return the items of some containers; those of a mapping are its keys and its values."""
    contents = [*chain.from_iterable(containers)]
    for container in containers:
        if isinstance(container, (dict, frozendict, MappingProxyType)):
            contents += container.values()
    return contents


@cache
def _name_frozen_attributes(cls: type) -> tuple[str, ...]:
    """Return the attributes of an immutable type that are not in its ``__dict__``."""
    bound = (name for base in cls.__mro__ for name in _BOUND_ATTRIBUTES.get(base, ()))
    return (*bound, *_slot_names(cls))


_Saver = Callable[[Checkpoint, list[Any]], Iterable[object]]
_Writer = Callable[[list[tuple[object, ...]]], None]


class _SaverCache(dict[type, _Saver | None]):
    """Map from a type to the function that saves its instances, or None if they are stateless."""

    def __missing__(self, cls: type) -> _Saver | None:
        self[cls] = _find_saver(cls)
        return self[cls]


_SAVERS: Final = _SaverCache()


def _find_saver(cls: type) -> _Saver | None:
    """Return the function that saves instances of a type, or None if they are stateless."""
    if issubclass(cls, _STATELESS) or getattr(cls, "model_config", {}).get("frozen"):
        return None
    if cls is FunctionType:
        return Checkpoint._save_functions
    if cls is CellType:
        return Checkpoint._save_cells
    if issubclass(cls, _CONTAINERS):
        return Checkpoint._save_containers
    parameters = getattr(cls, "__dataclass_params__", None)
    is_frozen = parameters is not None and parameters.frozen and not _has_cached_property(cls)
    if issubclass(cls, (*_IMMUTABLE_CONTAINERS, *_BOUND_ATTRIBUTES)) or is_frozen:
        return Checkpoint._save_frozen
    if _count_visible_words(cls) < cls.__basicsize__ // _WORD:
        raise SnapshotError(f"{cls.__module__}.{cls.__qualname__} has state outside its attributes")
    return Checkpoint._save_attributes


def _has_cached_property(cls: type) -> bool:
    members = (member for base in cls.__mro__ for member in vars(base).values())
    return any(isinstance(member, cached_property) for member in members)


def _count_visible_words(cls: type) -> int:
    """Return the size, in words, that an instance's Python-visible attributes account for."""
    slots = sum(len(vars(base).get("__slots__", ())) for base in cls.__mro__)
    return (
        object.__basicsize__ // _WORD
        + slots
        + (cls.__dictoffset__ > 0)
        + (cls.__weakrefoffset__ > 0)
    )


class _Layout(NamedTuple):
    """Accessors for the instances of a type. A row is an object and its slots that are not `Final`.

    Attributes:
        read: returns the rows of some objects, the values of their slots other than `AppendOnly`
            containers, and these containers.
        write: assigns the slots from rows; None if all are `Final`.
    """

    read: Callable[[list[object]], tuple[list[tuple[object, ...]], list[object], list[object]]]
    write: _Writer | None


@cache
def _layout(cls: type, unassigned: frozenset[str] = frozenset()) -> _Layout:
    """Generate accessors for the slots of a type, except the ``unassigned`` ones.

    The writer is generated code, as in `state.py`, because a world has ten thousand slots and
    ``setattr`` is three times slower. Each type gets its own, which the interpreter specialises.
    """
    declared = (get_annotations(base, format=Format.STRING) for base in reversed(cls.__mro__))
    hints = {name: hint for annotations in declared for name, hint in annotations.items()}
    append_only = [name for name, hint in hints.items() if "AppendOnly[" in hint]
    names = [name for name in _slot_names(cls) if name not in unassigned]
    mutable = [name for name in names if not hints.get(name, "").startswith("Final")]
    getters = {name: attrgetter(name) for name in (*names, *append_only)}
    others = [name for name in names if name not in append_only]

    def read(objects: list[object]) -> tuple[list[tuple[object, ...]], list[object], list[object]]:
        columns = {name: [*map(getter, objects)] for name, getter in getters.items()}
        return (
            [*zip(objects, *map(columns.__getitem__, mutable), strict=True)],
            [*chain.from_iterable(map(columns.__getitem__, others))],
            [*chain.from_iterable(map(columns.__getitem__, append_only))],
        )

    namespace: dict[str, Any] = {}
    if mutable:
        targets = ", ".join(f"obj.{name}" for name in mutable)
        exec(f"def write(rows):\n    for obj, {targets} in rows:\n        pass", namespace)
    return _Layout(read, namespace.get("write"))


@cache
def _slot_names(cls: type) -> list[str]:
    """Return the slot names of a type and its bases, except ``__dict__`` and ``__weakref__``."""
    names = []
    for base in cls.__mro__:
        slots = vars(base).get("__slots__", ())
        if isinstance(slots, str):
            slots = [slots]
        for name in slots:
            if not name.startswith("__"):
                names.append(name)
            elif not name.endswith("__"):  # Python mangles a private name.
                names.append(f"_{base.__name__.lstrip('_')}{name}")
    return names
