"""Observable state: attribute reads are tracked, and readers are re-evaluated after a change.

A sleeping ticker must wake when its next tick matters. Explicit wake-up calls would be easy to
forget, so the kernel tracks dependencies instead. While a *reader* (a guard, watch or computed
cell) is evaluated, it subscribes to every observable attribute that it reads. When one of them
changes, the kernel re-evaluates the reader once, at the end of the event. Subscriptions are
one-shot, and each evaluation renews them.

An :class:`Entity` has four kinds of attribute. Any other name raises ``AttributeError``.

===========================  ==============================================================
``role: str = state("x")``   observable; any immutable value
``n: int = hidden(0)``       mutable; guards may not read it
``host: Final[Host]``        constant, set in ``__init__`` (checked by mypy)
``@computed`` method         cached pure function of state, without arguments
===========================  ==============================================================

:func:`enforce_rules` turns violations into errors. Audits and tests enable it.
"""

from annotationlib import Format, call_annotate_function, get_annotate_from_class_namespace
from collections.abc import Callable, Iterable
from types import FunctionType
from typing import TYPE_CHECKING, Any, Final, NamedTuple, Protocol, cast, overload

lazy from sengu.sim.checkpoint import AppendOnly

if TYPE_CHECKING:
    from sengu.sim.engine import Kernel


class StateError(RuntimeError):
    """Raised if a model violates a rule of observable state."""


class Reader(Protocol):
    """A computation that is notified once when any state that it read changes."""

    def invalidate(self) -> None:
        """Record that a dependency has changed, without evaluating anything."""


class Rechecked(Reader, Protocol):
    """A reader that is re-evaluated at the end of an event."""

    def recheck(self) -> bool:
        """Re-evaluate, and return whether the result needs a response."""


# Only one kernel runs at a time in a process (`process_lock`), so a global is enough. An untracked
# read then costs a single comparison.
_reader: Reader | None = None


def recheck[R: Rechecked](readers: Iterable[R]) -> list[R]:
    """Re-evaluate the readers with dependency tracking, and return those that must respond."""
    global _reader
    responding = []
    try:
        for reader in readers:
            _reader = reader
            if reader.recheck():
                responding.append(reader)
    finally:
        _reader = None
    return responding


class _Declared(NamedTuple):
    """An attribute declaration in a class body, which the metaclass turns into a property."""

    default: object
    observable: bool


def state[T](default: T) -> T:
    """Declare an observable attribute; its values must be immutable and compare with ``==``."""
    return cast("T", _Declared(default, observable=True))


def hidden[T](default: T) -> T:
    """Declare a mutable attribute that no guard may read (caches, handles, bookkeeping)."""
    return cast("T", _Declared(default, observable=False))


def _observable_property(name: str) -> property:
    def read(self: Any) -> object:
        if _reader is not None:
            self.its_readers[_reader] = None
        return self.its_value

    def write(self: Any, new: object) -> None:
        if self.its_value == new:
            return
        self.its_value = new
        subscribers = self.its_readers
        if subscribers:
            self.its_readers = {}
            for reader in subscribers:
                reader.invalidate()

    return property(_specialise_accessor(read, name), _specialise_accessor(write, name))


_rules_are_enforced = False

_MUTABLE: Final = (list, dict, set)


def enforce_rules() -> None:
    """Enable the checks that raise StateError on any misuse of state in this process.

    A guard must not read a hidden attribute, because changes to that attribute would not wake it. A
    guard must not assign an observable attribute either, and observable state must not hold a
    mutable value. Audits and tests enable these checks. Studies do not, which saves 6 % of their
    instructions.
    """
    global _rules_are_enforced
    if not _rules_are_enforced:
        _rules_are_enforced = True
        classes: list[type[Entity]] = [Entity]
        while classes:
            entity_class = classes.pop()
            entity_class.enforce_rules()
            classes += entity_class.__subclasses__()


def _checked_observable_property(plain: property, slot: Any, name: str) -> property:
    value_of = slot.__get__
    assign = cast("Callable[[Any, object], None]", plain.fset)

    def write(self: Any, new: object) -> None:
        if value_of(self) == new:
            return
        if _reader is not None:
            raise StateError(f"{self.path}.{name} was assigned while {_reader} was evaluated")
        if isinstance(new, _MUTABLE):
            raise StateError(f"{self.path}.{name}: a {type(new).__name__} is mutable")
        assign(self, new)

    return property(plain.fget, write)


def _checked_hidden_property(slot: Any, name: str) -> property:
    value_of = slot.__get__

    def read(self: Any) -> object:
        if _reader is not None:
            raise StateError(f"{_reader} reads {self.path}.{name}, which is not observable state")
        return value_of(self)

    return property(read, slot.__set__)


def _specialise_accessor(accessor: Callable[..., object], name: str) -> Callable[..., Any]:
    """Copy ``accessor``, renaming ``its_value`` and the like to the slots of attribute ``name``.

    State reads dominate a run, and direct slot access is faster than ``attrgetter`` or ``getattr``:
    a tracked read takes 68 ns instead of 109 ns.
    """
    code = accessor.__code__
    renames = {f"its_{part}": f"{name}_{part}" for part in ("value", "readers", "cell")}
    return FunctionType(
        code.replace(co_names=tuple(renames.get(symbol, symbol) for symbol in code.co_names)),
        accessor.__globals__,
        accessor.__name__,
        closure=accessor.__closure__,
    )


# The status of a cell: up to date; depends on a cell that may have changed; has a changed input.
_FRESH: Final = 0
_MAYBE_STALE: Final = 1
_STALE: Final = 2


class _Cell[T]:
    """The cached value of a computed attribute, with its dependencies and its readers.

    ``sources`` are the cells that it read, in order. When a source goes stale, this cell is only
    marked as maybe stale, and is recomputed only if the source's value really changes (early
    cutoff).
    """

    __slots__ = ("compute", "entity", "readers", "sources", "stale_cells", "status", "value")

    compute: Final[Callable[[Any], Any]]
    readers: AppendOnly[dict[Reader, None]]
    sources: AppendOnly[list[_Cell[Any]]]
    stale_cells: Final[list[_Cell[Any]]]

    def __init__(self, entity: Entity, compute: Callable[[Any], T]) -> None:
        self.entity = entity
        self.compute = compute
        self.readers = {}
        self.sources = []
        self.status = _STALE
        self.stale_cells = entity.kernel.stale_cells
        self.value: T | None = None
        if entity.kernel.engine == "audit":
            entity.kernel.cells.append(self)

    def invalidate(self) -> None:
        """Mark this cell as stale, and all cells that depend on it as maybe stale."""
        if self.status == _FRESH:
            self.mark_maybe_stale()
        self.status = _STALE

    def mark_maybe_stale(self) -> None:
        """Mark this fresh cell, and all cells that depend on it, as maybe stale."""
        self.status = _MAYBE_STALE
        watched = False
        for reader in self.readers:
            if type(reader) is _Cell:
                if not reader.status:
                    reader.mark_maybe_stale()
            else:
                watched = True
        # A cell that only other cells read is refreshed lazily.
        if watched:
            self.stale_cells.append(self)

    def refresh(self) -> None:
        """Bring the value up to date, recomputing as little as possible."""
        if self.status == _MAYBE_STALE:
            for source in self.sources:
                if source.status:
                    source.refresh()
                    # A source whose value changed has called ``invalidate``.
                    if self.status == _STALE:
                        break
            else:
                self.status = _FRESH
                return
        self._recompute()

    def _recompute(self) -> None:
        """Recompute the value, and notify readers if it changed."""
        global _reader
        # Stay stale while computing: a source that changes meanwhile is being read anyway.
        self.status = _STALE
        self.sources = []
        outer, _reader = _reader, self
        try:
            new = self.compute(self.entity)
        finally:
            _reader = outer
        self.status = _FRESH
        if new == self.value:
            return
        self.value = new
        subscribers, self.readers = self.readers, {}
        for reader in subscribers:
            reader.invalidate()

    def retire(self) -> None:
        """Release all references of a retired entity, and invalidate the readers."""
        subscribers, self.readers, self.sources = self.readers, {}, []
        self.status = _STALE
        for reader in subscribers:
            reader.invalidate()
        del self.entity

    def __repr__(self) -> str:
        return f"computed {self.entity.path}.{getattr(self.compute, '__name__', '?')}"


class computed[E: Entity, T]:  # noqa: N801  (used as a decorator, like ``property``)
    """Decorator for a pure function of observable state, cached until a dependency changes.

    Use this decorator where many guards read a whole collection. If the value changes as often as
    its inputs, a plain property is just as fast.

    The naive engine calls the function at every read, so it also checks the caching. The metaclass
    replaces the decorator with a property.
    """

    def __init__(self, compute: Callable[[E], T]) -> None:
        self.compute = compute

    @overload
    def __get__(self, entity: None, owner: type) -> computed[E, T]: ...

    @overload
    def __get__(self, entity: E, owner: type) -> T: ...

    def __get__(self, entity: E | None, owner: type) -> T | computed[E, T]:
        raise StateError(f"{owner.__name__}: only an Entity can have computed attributes")


def _computed_property(name: str, compute: Callable[[Any], object]) -> property:
    def read(self: Any) -> object:
        cell = self.its_cell
        if cell is None:
            if not self.kernel.skips_ticks:
                return compute(self)
            cell = self.its_cell = _Cell(self, compute)
        if cell.status:
            cell.refresh()
        if _reader is not None:
            cell.readers[_reader] = None
            if type(_reader) is _Cell:
                _reader.sources.append(cell)
        return cell.value

    return property(_specialise_accessor(read, name), doc=compute.__doc__)


# Sentinel default: the slot gets a new, empty dict of readers.
_NO_READERS: Final = sentinel("_NO_READERS")


def _make_initializer(defaults: dict[str, object]) -> Callable[[Entity], None]:
    """Generate a function that assigns the ``defaults`` to the slots of a new entity.

    The code is generated, as in ``dataclasses``, because a run creates thousands of entities and
    ``setattr`` in a loop is twice as slow.
    """
    lines = [
        f"self.{slot} = {'{}' if defaults[slot] is _NO_READERS else slot}" for slot in defaults
    ]
    namespace: dict[str, Any] = dict(defaults)
    exec("def fill(self):\n    " + "\n    ".join(lines or ["pass"]), namespace)
    return cast("Callable[[Entity], None]", namespace["fill"])


def _read_annotations(body: dict[str, Any]) -> dict[str, str]:
    """Return the annotations of a class body as text, without evaluating them."""
    if annotate := get_annotate_from_class_namespace(body):
        return call_annotate_function(annotate, Format.STRING)

    # A module with ``from __future__ import annotations`` has them as text already.
    return dict(body.get("__annotations__", {}))


class EntityType(type):
    """Metaclass that turns the declarations of an :class:`Entity` into slots and properties."""

    declared: dict[str, _Declared]
    """The ``state`` and ``hidden`` attributes that this class declares, excluding inherited ones.
    """
    _defaults: dict[str, object]
    _initialize: Callable[[Entity], None]
    _cells: tuple[str, ...]

    def __new__(cls, name: str, bases: tuple[type, ...], body: dict[str, Any]) -> EntityType:
        declared = {key: item for key, item in body.items() if isinstance(item, _Declared)}
        cells = {key: item for key, item in body.items() if isinstance(item, computed)}
        constants = []
        annotations = body["__annotations__"] = _read_annotations(body)
        for key, annotation in annotations.items():
            if key in declared:
                continue
            if not annotation.startswith(("Final", "typing.Final", "ClassVar")):
                raise StateError(f"{name}.{key} is neither state, hidden nor Final")
            if not annotation.startswith("ClassVar"):
                constants.append(key)
        defaults: dict[str, object] = {}
        for key, item in declared.items():
            if item.observable:
                defaults |= {f"{key}_value": item.default, f"{key}_readers": _NO_READERS}
                body[key] = _observable_property(key)
                annotations[f"{key}_readers"] = "AppendOnly[dict]"
            else:
                defaults[key] = item.default
                del body[key]
        for key, cell in cells.items():
            defaults[f"{key}_cell"] = None
            body[key] = _computed_property(key, cell.compute)
        body["__slots__"] = (*constants, *defaults)
        entity_class = super().__new__(cls, name, bases, body)
        entity_class.declared = declared
        entity_class._defaults = (getattr(bases[0], "_defaults", {}) if bases else {}) | defaults
        entity_class._initialize = _make_initializer(entity_class._defaults)
        entity_class._cells = tuple(
            slot for slot in entity_class._defaults if slot.endswith("_cell")
        )
        if _rules_are_enforced:
            entity_class.enforce_rules()
        return entity_class

    def enforce_rules(cls) -> None:
        """Replace the attributes that this class declares with versions that check each access."""
        members = dict(vars(cls))
        for name, item in cls.declared.items():
            if item.observable:
                strict = _checked_observable_property(members[name], members[f"{name}_value"], name)
            else:
                strict = _checked_hidden_property(members[name], name)
            setattr(cls, name, strict)


class Entity(metaclass=EntityType):
    """A named simulation object with declared attributes.

    ``path`` is its unique name, such as ``redis/a01``. It keys the entity's random streams and its
    rank among simultaneous events, so it must not depend on the build order.
    """

    kernel: Final[Kernel]
    path: Final[str]

    def __init__(self, kernel: Kernel, path: str) -> None:
        self.kernel = kernel
        self.path = path
        type(self)._initialize(self)

    def retire(self) -> None:
        """Release the computed cells, so that their inputs do not keep this entity alive."""
        for slot in type(self)._cells:
            if getattr(self, slot) is not None:
                getattr(self, slot).retire()
                setattr(self, slot, None)

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.path}>"


class Derived[T](Entity):
    """A `computed` value outside a class, such as one term of a sum over many entities."""

    function: Final[Callable[[], Any]]

    def __init__(self, kernel: Kernel, path: str, function: Callable[[], T]) -> None:
        super().__init__(kernel, path)
        self.function = function

    @computed
    def value(self) -> T:
        """The function's result, cached until state that it read changes."""
        value: T = self.function()
        return value
