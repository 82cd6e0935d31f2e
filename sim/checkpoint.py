"""Puts a world back to where it was, so that it can begin again without being built again.

A world is some thousand objects that refer to each other. A checkpoint finds them all and notes
what each holds: attributes, entries, the variables of closures. To go back is to give each object
what it held. What has come since is forgotten. That takes a tenth of the time of building a world.

What cannot be given back is refused: the place of a generator, or what a type hides in C.
"""

from __future__ import annotations

import copyreg
import gc
from collections import deque
from collections.abc import Callable, Collection, Iterable
from enum import Enum
from functools import cache, partial
from hashlib import blake2b
from itertools import count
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

_UNCHANGING: Final = (
    *(str, bytes, int, float, NoneType, type, ModuleType, Enum),
    # Copied and never added to (streams.py).
    blake2b,
    # That numbers go on does not matter: only their order does.
    count,
    # What it has kept is as right after a return.
    type(cache(id)),
)
"""Where the search ends; and at a frozen model of pydantic: nobody changes a design."""

_REFERRING: Final = (tuple, frozenset, MappingProxyType, MethodType, BuiltinFunctionType, partial)
"""These refer to the same things for ever."""

_WORD: Final = tuple.__itemsize__


class SnapshotError(TypeError):
    """An object has a state that nobody can give back to it."""


class Checkpoint:
    """Snapshot of all mutable state reachable from a root object; may raise SnapshotError."""

    def __init__(self, root: object) -> None:
        # What empties each container, what fills it again, and with what.
        self._empty: list[Callable[[], None]] = []
        self._fill: list[Callable[[Any], None]] = []
        self._held: list[object] = []
        self._variables: list[tuple[CellType, object]] = []
        self._slots: dict[Callable[[list[tuple[object, ...]]], None], list[tuple[object, ...]]] = {}
        known: dict[int, object] = {}
        found: list[Any] = [root]
        while found:
            one = found.pop()
            # Most that is found is a number or a name.
            if (note := _NOTING[type(one)]) is not None and id(one) not in known:
                known[id(one)] = one
                found += note(self, one)

    def restore(self) -> None:
        """Give all objects what they held."""
        # Whoever tries thousands of faults spends a quarter of the time here. So as much as can be
        # is looped over in C.
        deque(map(call, self._empty), maxlen=0)
        deque(map(call, self._fill, self._held), maxlen=0)
        for variable, value in self._variables:
            variable.cell_contents = value
        for write, rows in self._slots.items():
            write(rows)

    # Each of these notes what an object holds, and returns what it refers to.

    def _function(self, one: FunctionType) -> Iterable[object]:
        return (*(one.__closure__ or ()), one.__defaults__, one.__kwdefaults__)

    def _variable(self, one: CellType) -> Iterable[object]:
        try:
            value = one.cell_contents
        except ValueError:
            raise SnapshotError("a variable of a closure has no value yet") from None
        self._variables.append((one, value))
        return (value,)

    def _mapping(self, one: dict[object, object]) -> Iterable[object]:
        self._contents(one.clear, one.update, one.copy())
        return (*one, *one.values())

    def _set(self, one: set[object]) -> Iterable[object]:
        self._contents(one.clear, one.update, one.copy())
        return one

    def _sequence(self, one: list[object] | deque[object]) -> Iterable[object]:
        self._contents(one.clear, one.extend, list(one))
        return one

    def _contents(
        self, empty: Callable[[], None], fill: Callable[[Any], None], held: Collection[object]
    ) -> None:
        self._empty.append(empty)
        if held:
            self._fill.append(fill)
            self._held.append(held)

    def _frozen(self, one: object) -> Iterable[object]:
        return gc.get_referents(one)

    def _attributes(self, one: object) -> Iterable[object]:
        kind = type(one)
        slots = _slots(kind)  # type: ignore[arg-type]
        try:
            row, constant = slots.row(one), slots.constant(one)
        except AttributeError:
            # A slot that is not set yet is not read before it is set.
            there = frozenset(name for name in _slot_names(kind) if hasattr(one, name))
            slots = _slots(kind, there)  # type: ignore[arg-type]
            row, constant = slots.row(one), slots.constant(one)
        if len(row) > 1:
            self._slots.setdefault(slots.write, []).append(row)
        return (*row[1:], *constant[1:], getattr(one, "__dict__", None))


Note = Callable[[Checkpoint, Any], Iterable[object]]


class _Noting(dict[type, Note | None]):
    """The function that snapshots objects of a type; None if they have no state."""

    def __missing__(self, kind: type) -> Note | None:
        self[kind] = _noting(kind)
        return self[kind]


_NOTING: Final = _Noting()


def _noting(kind: type) -> Note | None:
    """Return what notes objects of a type, None if there is nothing to note."""
    if issubclass(kind, _UNCHANGING) or getattr(kind, "model_config", {}).get("frozen"):
        return None
    if kind is FunctionType:
        return Checkpoint._function
    if kind is CellType:
        return Checkpoint._variable
    if issubclass(kind, dict):
        return Checkpoint._mapping
    if issubclass(kind, set):
        return Checkpoint._set
    if issubclass(kind, list | deque):
        return Checkpoint._sequence
    parameters = getattr(kind, "__dataclass_params__", None)
    if issubclass(kind, _REFERRING) or (parameters is not None and parameters.frozen):
        return Checkpoint._frozen
    if _words_explained(kind) < kind.__basicsize__ // _WORD:
        raise SnapshotError(f"{kind.__module__}.{kind.__qualname__} holds more than attributes")
    return Checkpoint._attributes


def _words_explained(kind: type) -> int:
    """How many words an object takes with the attributes that Python shows."""
    slots = sum(len(vars(base).get("__slots__", ())) for base in kind.__mro__)
    return (
        object.__basicsize__ // _WORD
        + slots
        + (kind.__dictoffset__ > 0)
        + (kind.__weakrefoffset__ > 0)
    )


class _Slots(NamedTuple):
    """Accessors for the slots of a type; the first of a row is the object itself.

    Attributes:
        row: reads those that may change.
        constant: reads those that are declared `Final`: set once, when an object is made.
        write: gives those that may change what rows have.
    """

    row: Callable[[object], tuple[object, ...]]
    constant: Callable[[object], tuple[object, ...]]
    write: Callable[[list[tuple[object, ...]]], None]


@cache
def _slots(kind: type, there: frozenset[str] | None = None) -> _Slots:
    """The slots of a type, or some of them.

    Written out, as in `state.py`: a world has ten thousand, and ``setattr`` takes three times as
    long. One for each type, as Python learns where the attributes of one type are.
    """
    declared = (vars(base).get("__annotations__", {}) for base in kind.__mro__)
    notes = {name: str(note) for some in declared for name, note in some.items()}
    names = [name for name in _slot_names(kind) if there is None or name in there]
    constant = [name for name in names if notes.get(name, "").startswith("Final")]
    changing = [name for name in names if name not in constant]

    def listed(some: list[str], before: str) -> str:
        return ", ".join(["one", *(f"{before}{name}" for name in some)])

    namespace: dict[str, Any] = {}
    exec(
        f"def row(one):\n    return ({listed(changing, 'one.')},)\n"
        f"def constant(one):\n    return ({listed(constant, 'one.')},)\n"
        f"def write(rows):\n    for {listed(changing, 'new_')}, in rows:\n        "
        + ("; ".join(f"one.{name} = new_{name}" for name in changing) or "pass"),
        namespace,
    )
    return _Slots(namespace["row"], namespace["constant"], namespace["write"])


def _slot_names(kind: type) -> list[str]:
    """The slots of a type and of those below it, but for what Python itself has there."""
    names: list[str] = copyreg._slotnames(kind)  # type: ignore[attr-defined]
    return names
