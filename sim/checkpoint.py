"""Snapshot and restore a world, so that it can be reused without being rebuilt.

A world is a graph of a few thousand objects. A checkpoint traverses it and saves every attribute,
container entry and closure variable. Restoring writes them back in place, which takes a tenth of
the time of building a world.

State that cannot be restored, such as a generator, an iterator, a ``functools.cache`` or the fields
of another C type, raises SnapshotError. Modules and classes are not saved, so they must hold no
state of a world: a cache at that level may only map immutable values to immutable values.
"""

from __future__ import annotations

import builtins
import copyreg
import gc
from collections import deque
from collections.abc import Callable, Collection, Iterable
from enum import Enum
from functools import cache, cached_property, partial
from operator import call
from types import (
    BuiltinFunctionType,
    CellType,
    FunctionType,
    MappingProxyType,
    MethodType,
    ModuleType,
    NoneType,
)
from typing import Any, Final, NamedTuple

_STATELESS: Final = (str, bytes, int, float, NoneType, type, ModuleType, Enum)
"""Types at which the traversal stops. It also stops at frozen pydantic models, such as a design."""

_IMMUTABLE_CONTAINERS: Final = (
    tuple,
    frozenset,
    MappingProxyType,
    MethodType,
    BuiltinFunctionType,
    partial,
)
"""Types whose references never change."""

_WORD: Final = tuple.__itemsize__


class SnapshotError(TypeError):
    """Raised if an object has state that cannot be restored."""


class Checkpoint:
    """Snapshot of all mutable state reachable from a root object; may raise SnapshotError."""

    def __init__(self, root: object) -> None:
        # To restore a container, call its clear method, then its fill method with the saved
        # contents.
        self._clears: list[Callable[[], None]] = []
        self._fills: list[Callable[[Any], None]] = []
        self._saved_contents: list[object] = []
        self._cells: list[tuple[CellType, object]] = []
        self._slots: dict[Callable[[list[tuple[object, ...]]], None], list[tuple[object, ...]]] = {}
        self._unassigned: list[tuple[object, str]] = []
        visited: dict[int, object] = {id(vars(builtins)): builtins}
        pending: list[Any] = [root]
        while pending:
            obj = pending.pop()
            # Most objects are numbers or strings.
            if (save := _SAVERS[type(obj)]) is not None and id(obj) not in visited:
                visited[id(obj)] = obj
                pending += save(self, obj)

    def restore(self) -> None:
        """Restore every object to its saved state."""
        # A fault search spends a quarter of its time here, so the loops run in C where possible.
        deque(map(call, self._clears), maxlen=0)
        deque(map(call, self._fills, self._saved_contents), maxlen=0)
        for cell, value in self._cells:
            cell.cell_contents = value
        for write, rows in self._slots.items():
            write(rows)
        for obj, name in self._unassigned:
            if hasattr(obj, name):
                delattr(obj, name)

    # Each of these methods saves an object's state and returns the objects that it references.

    def _save_function(self, obj: FunctionType) -> Iterable[object]:
        # The globals of a user's script belong to its world, not to an imported module.
        own_globals = None if "__spec__" in obj.__globals__ else obj.__globals__
        return (*(obj.__closure__ or ()), obj.__defaults__, obj.__kwdefaults__, own_globals)

    def _save_cell(self, obj: CellType) -> Iterable[object]:
        try:
            value = obj.cell_contents
        except ValueError:
            raise SnapshotError("a closure variable has not been assigned yet") from None
        self._cells.append((obj, value))
        return (value,)

    def _save_mapping(self, obj: dict[object, object]) -> Iterable[object]:
        self._save_contents(obj.clear, obj.update, obj.copy())
        return (*obj, *obj.values(), *self._save_subclass_state(obj))

    def _save_set(self, obj: set[object]) -> Iterable[object]:
        self._save_contents(obj.clear, obj.update, obj.copy())
        return (*obj, *self._save_subclass_state(obj))

    def _save_sequence(self, obj: list[object] | deque[object]) -> Iterable[object]:
        self._save_contents(obj.clear, obj.extend, list(obj))
        return (*obj, *self._save_subclass_state(obj))

    def _save_subclass_state(self, obj: object) -> Iterable[object]:
        if type(obj) in (dict, list, set, deque):
            return ()
        return (*self._save_attributes(obj), getattr(obj, "default_factory", None))

    def _save_contents(
        self, clear: Callable[[], None], fill: Callable[[Any], None], contents: Collection[object]
    ) -> None:
        self._clears.append(clear)
        if contents:
            self._fills.append(fill)
            self._saved_contents.append(contents)

    def _save_frozen(self, obj: object) -> Iterable[object]:
        return gc.get_referents(obj)

    def _save_attributes(self, obj: object) -> Iterable[object]:
        cls = type(obj)
        slots = _slots(cls)  # type: ignore[arg-type]
        try:
            row, constant = slots.row(obj), slots.constant(obj)
        except AttributeError:
            assigned = frozenset(name for name in _slot_names(cls) if hasattr(obj, name))
            self._unassigned += ((obj, name) for name in _slot_names(cls) if name not in assigned)
            slots = _slots(cls, assigned)  # type: ignore[arg-type]
            row, constant = slots.row(obj), slots.constant(obj)
        if len(row) > 1:
            self._slots.setdefault(slots.write, []).append(row)
        return (*row[1:], *constant[1:], getattr(obj, "__dict__", None))


Saver = Callable[[Checkpoint, Any], Iterable[object]]


class _SaverCache(dict[type, Saver | None]):
    """Map from a type to the function that saves its instances, or None if they are stateless."""

    def __missing__(self, cls: type) -> Saver | None:
        self[cls] = _find_saver(cls)
        return self[cls]


_SAVERS: Final = _SaverCache()


def _find_saver(cls: type) -> Saver | None:
    """Return the function that saves instances of a type, or None if they are stateless."""
    if issubclass(cls, _STATELESS) or getattr(cls, "model_config", {}).get("frozen"):
        return None
    if cls is FunctionType:
        return Checkpoint._save_function
    if cls is CellType:
        return Checkpoint._save_cell
    if issubclass(cls, dict):
        return Checkpoint._save_mapping
    if issubclass(cls, set):
        return Checkpoint._save_set
    if issubclass(cls, list | deque):
        return Checkpoint._save_sequence
    parameters = getattr(cls, "__dataclass_params__", None)
    is_frozen = parameters is not None and parameters.frozen and not _has_cached_property(cls)
    if issubclass(cls, _IMMUTABLE_CONTAINERS) or is_frozen:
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


class _Slots(NamedTuple):
    """Accessors for the slots of a type. A row is the object followed by its slot values.

    Attributes:
        row: reads the mutable slots.
        constant: reads the slots declared `Final`.
        write: assigns the mutable slots from a list of rows.
    """

    row: Callable[[object], tuple[object, ...]]
    constant: Callable[[object], tuple[object, ...]]
    write: Callable[[list[tuple[object, ...]]], None]


@cache
def _slots(cls: type, assigned: frozenset[str] | None = None) -> _Slots:
    """Generate accessors for the slots of a type, or only for the ``assigned`` ones.

    The code is generated, as in `state.py`, because a world has ten thousand slots and ``setattr``
    is three times slower. Each type gets its own functions so that the interpreter can specialise
    them.
    """
    declared = (vars(base).get("__annotations__", {}) for base in cls.__mro__)
    hints = {name: str(hint) for annotations in declared for name, hint in annotations.items()}
    names = [name for name in _slot_names(cls) if assigned is None or name in assigned]
    constant = [name for name in names if hints.get(name, "").startswith("Final")]
    mutable = [name for name in names if name not in constant]

    def join(slots: list[str], prefix: str) -> str:
        return ", ".join(["obj", *(f"{prefix}{name}" for name in slots)])

    namespace: dict[str, Any] = {}
    exec(
        f"def row(obj):\n    return ({join(mutable, 'obj.')},)\n"
        f"def constant(obj):\n    return ({join(constant, 'obj.')},)\n"
        f"def write(rows):\n    for {join(mutable, 'new_')}, in rows:\n        "
        + ("; ".join(f"obj.{name} = new_{name}" for name in mutable) or "pass"),
        namespace,
    )
    return _Slots(namespace["row"], namespace["constant"], namespace["write"])


def _slot_names(cls: type) -> list[str]:
    """Return the slot names of a type and its bases, except ``__dict__`` and ``__weakref__``."""
    names: list[str] = copyreg._slotnames(cls)  # type: ignore[attr-defined]
    return names
