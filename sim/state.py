"""Observable state: what a guard reads is recorded, and the guard is checked again when it changes.

A sleeping ticker must wake when its next tick matters. A call "wake up" in the models would be
forgotten somewhere, so there is none. An :class:`Entity` declares its attributes. While a *reader*
(a guard, a watch, a computed cell) is evaluated, every declared attribute that it reads notes the
reader down. When such an attribute gets another value, the kernel checks the reader again, once, at
the end of the event. Each note serves once: the check reads again, and so notes the reader down
again.

Four kinds of attribute, and no others (slots make any other name an ``AttributeError``):

===========================  =====================================================================
``role: str = state("x")``   observable; any immutable value
``n: int = hidden(0)``       mutable, and no guard may read it
``host: Final[Host]``        constant, set once in ``__init__`` (mypy holds this)
``@computed`` method         cached aggregate over state, with cut-off; pure, no arguments
===========================  =====================================================================

:func:`enforce_rules` turns what breaks them into an error, in audits and in the tests.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from types import FunctionType
from typing import TYPE_CHECKING, Any, Final, Generic, NamedTuple, Protocol, TypeVar, cast, overload

if TYPE_CHECKING:
    from sengu.sim.engine import Kernel

T = TypeVar("T")
E = TypeVar("E", bound="Entity")


class StateError(RuntimeError):
    """A model broke a rule of observable state; the message says which and where."""


class Reader(Protocol):
    """An evaluation whose reads are recorded: it is notified once when any of them changes."""

    def invalidate(self) -> None:
        """Note that something read has changed; must not evaluate anything now."""


class Rechecked(Reader, Protocol):
    """A reader that is evaluated again at the end of an event."""

    def recheck(self) -> bool:
        """Evaluate again; return whether it has to respond to the outcome."""


R = TypeVar("R", bound=Rechecked)


# One kernel runs at a time (`process_lock`; workers are processes), so one global is enough. It
# makes a read cost a comparison and nothing more when nobody is looking.
_reader: Reader | None = None


def recheck(readers: Iterable[R]) -> list[R]:
    """Recheck each reader, noting it down at every observable attribute that it reads.

    Returns those that have to respond.
    """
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
    """An attribute as the class body declares it, before the metaclass turns it into a property."""

    default: object
    observable: bool


def state(default: T) -> T:
    """Declare an observable attribute; its values must be immutable and compare with ``==``."""
    return cast("T", _Declared(default, observable=True))


def hidden(default: T) -> T:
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
        noted = self.its_readers
        if noted:
            self.its_readers = {}
            for reader in noted:
                reader.invalidate()

    return property(_specialise_accessor(read, name), _specialise_accessor(write, name))


_rules_are_enforced = False


def enforce_rules() -> None:
    """From now on, in this process, raise StateError where a model breaks a rule of its state.

    A guard reads a hidden attribute (nothing would wake it when that changes), or assigns one that
    is observable; an observable attribute gets a value that can change unseen. Audits and the
    tests look out for these; a study does without: that takes 6 % off a year's instructions.
    """
    global _rules_are_enforced
    if not _rules_are_enforced:
        _rules_are_enforced = True
        kinds: list[type[Entity]] = [Entity]
        while kinds:
            kind = kinds.pop()
            kind.enforce_rules()
            kinds += kind.__subclasses__()


def _strictly_observable(plain: property, held: Any, name: str) -> property:
    value_of = held.__get__
    assign = cast("Callable[[Any, object], None]", plain.fset)

    def write(self: Any, new: object) -> None:
        if _reader is not None and value_of(self) != new:
            raise StateError(f"{self.path}.{name} was assigned while {_reader} was evaluated")
        if isinstance(new, list | dict | set) and value_of(self) != new:
            raise StateError(f"{self.path}.{name}: a {type(new).__name__} can change unseen")
        assign(self, new)

    return property(plain.fget, write)


def _strictly_hidden(held: Any, name: str) -> property:
    value_of = held.__get__

    def read(self: Any) -> object:
        if _reader is not None:
            raise StateError(f"{_reader} reads {self.path}.{name}, which is not observable state")
        return value_of(self)

    return property(read, held.__set__)


def _specialise_accessor(accessor: Callable[..., object], name: str) -> Callable[..., Any]:
    """Return ``accessor`` with the slots of attribute ``name`` for ``its_value`` and the like.

    Reads of state are what a run does most, and a slot that the code names is read faster than one
    that ``attrgetter`` or ``getattr`` looks up (a recorded read takes 68 ns instead of 109).
    """
    code = accessor.__code__
    own = {f"its_{part}": f"{name}_{part}" for part in ("value", "readers", "cell")}
    return FunctionType(
        code.replace(co_names=tuple(own.get(word, word) for word in code.co_names)),
        accessor.__globals__,
        accessor.__name__,
        closure=accessor.__closure__,
    )


# What a cell has read: is as it was; includes a cell that may differ by now; has changed.
_FRESH: Final = 0
_DOUBTFUL: Final = 1
_STALE: Final = 2


class _Cell(Generic[T]):
    """The cached value of one computed attribute of one entity; itself a reader and read.

    ``sources`` are the cells that it read, in that order. A cell above one that went stale is only
    doubtful: it is computed again if a source turns out to differ, and not otherwise (cut-off).
    """

    __slots__ = ("compute", "entity", "readers", "sources", "standing", "unfresh", "value")

    unfresh: Final[list[_Cell[Any]]]

    def __init__(self, entity: Entity, compute: Callable[[Any], T]) -> None:
        self.entity = entity
        self.compute = compute
        self.readers: dict[Reader, None] = {}
        self.sources: list[_Cell[Any]] = []
        self.standing = _STALE
        self.unfresh = entity.kernel.stale_cells
        self.value: T | None = None
        if entity.kernel.engine == "audit":
            entity.kernel.cells.append(self)

    def invalidate(self) -> None:
        """Note that something read has changed; every cell above is doubtful at once."""
        if self.standing == _FRESH:
            self.doubt()
        self.standing = _STALE

    def doubt(self) -> None:
        """Note that a cell below this fresh one, and so its value and those above, may differ."""
        self.standing = _DOUBTFUL
        watched = False
        for reader in self.readers:
            if type(reader) is _Cell:
                if not reader.standing:
                    reader.doubt()
            else:
                watched = True
        # A cell that only cells read is made right when one of them asks.
        if watched:
            self.unfresh.append(self)

    def refresh(self) -> None:
        """Make the value right again, computing only what must be."""
        if self.standing == _DOUBTFUL:
            for source in self.sources:
                if source.standing:
                    source.refresh()
                    # A source that differs has said so by ``invalidate``.
                    if self.standing == _STALE:
                        break
            else:
                self.standing = _FRESH
                return
        self._pull()

    def _pull(self) -> None:
        """Compute the value again; readers are notified only if it differs."""
        global _reader
        # Stale until it is there: a source that comes out different meanwhile is read anyway.
        self.standing = _STALE
        self.sources = []
        outer, _reader = _reader, self
        try:
            new = self.compute(self.entity)
        finally:
            _reader = outer
        self.standing = _FRESH
        if new == self.value:
            return
        self.value = new
        noted, self.readers = self.readers, {}
        for reader in noted:
            reader.invalidate()

    def retire(self) -> None:
        """Hold nothing more, as the entity is gone; whoever has read the value reads again."""
        noted, self.readers, self.sources = self.readers, {}, []
        self.standing = _STALE
        for reader in noted:
            reader.invalidate()
        del self.entity

    def __repr__(self) -> str:
        return f"computed {self.entity.path}.{getattr(self.compute, '__name__', '?')}"


class computed(Generic[E, T]):  # noqa: N801  (used as a decorator, like ``property``)
    """A pure aggregate over observable state, cached until something that it read changes.

    Use it where many guards read a whole collection. One that changes as often as its inputs saves
    nothing: make that a property.

    The naive engine calls the function at every read instead, so that it stays an oracle for the
    caching too. The metaclass replaces it by a property.
    """

    def __init__(self, compute: Callable[[E], T]) -> None:
        self.compute = compute

    @overload
    def __get__(self, entity: None, owner: type) -> computed[E, T]: ...

    @overload
    def __get__(self, entity: E, owner: type) -> T: ...

    def __get__(self, entity: E | None, owner: type) -> T | computed[E, T]:
        raise StateError(f"{owner.__name__}: a computed attribute belongs to an Entity")


def _computed_property(name: str, compute: Callable[[Any], object]) -> property:
    def read(self: Any) -> object:
        cell = self.its_cell
        if cell is None:
            if not self.kernel.skips_ticks:
                return compute(self)
            cell = self.its_cell = _Cell(self, compute)
        if cell.standing:
            cell.refresh()
        if _reader is not None:
            cell.readers[_reader] = None
            if type(_reader) is _Cell:
                _reader.sources.append(cell)
        return cell.value

    return property(_specialise_accessor(read, name), doc=compute.__doc__)


# Among the first values of an entity's slots: a dict of its own, in which readers are noted.
_NO_READERS: Final = object()


def _filler(first: dict[str, object]) -> Callable[[Entity], None]:
    """Return a function that gives the slots of a new entity their ``first`` values.

    Written out slot by slot, as ``dataclasses`` writes an ``__init__``: a run makes thousands of
    entities, and ``setattr`` in a loop takes twice as long.
    """
    lines = [f"self.{slot} = {'{}' if first[slot] is _NO_READERS else slot}" for slot in first]
    namespace: dict[str, Any] = dict(first)
    exec("def fill(self):\n    " + "\n    ".join(lines or ["pass"]), namespace)
    return cast("Callable[[Entity], None]", namespace["fill"])


class EntityType(type):
    """Turns the declarations of an :class:`Entity` class into slots and properties."""

    declared: dict[str, _Declared]
    """What the class itself declares with ``state`` and ``hidden``."""
    _first: dict[str, object]
    _fill: Callable[[Entity], None]
    _cells: tuple[str, ...]

    def __new__(cls, name: str, bases: tuple[type, ...], body: dict[str, Any]) -> EntityType:
        declared = {key: item for key, item in body.items() if isinstance(item, _Declared)}
        cells = {key: item for key, item in body.items() if isinstance(item, computed)}
        constants = []
        for key, annotation in body.get("__annotations__", {}).items():
            if key in declared:
                continue
            if not str(annotation).startswith(("Final", "typing.Final", "ClassVar")):
                raise StateError(f"{name}.{key} is neither state, hidden nor Final")
            if not str(annotation).startswith("ClassVar"):
                constants.append(key)
        own: dict[str, object] = {}
        for key, item in declared.items():
            if item.observable:
                own |= {f"{key}_value": item.default, f"{key}_readers": _NO_READERS}
                body[key] = _observable_property(key)
            else:
                own[key] = item.default
                del body[key]
        for key, cell in cells.items():
            own[f"{key}_cell"] = None
            body[key] = _computed_property(key, cell.compute)
        body["__slots__"] = (*constants, *own)
        made = super().__new__(cls, name, bases, body)
        made.declared = declared
        made._first = (getattr(bases[0], "_first", {}) if bases else {}) | own
        made._fill = _filler(made._first)
        made._cells = tuple(slot for slot in made._first if slot.endswith("_cell"))
        if _rules_are_enforced:
            made.enforce_rules()
        return made

    def enforce_rules(cls) -> None:
        """Have the attributes that this class declares look at what is done to them."""
        own = dict(vars(cls))
        for name, item in cls.declared.items():
            if item.observable:
                strict = _strictly_observable(own[name], own[f"{name}_value"], name)
            else:
                strict = _strictly_hidden(own[name], name)
            setattr(cls, name, strict)


class Entity(metaclass=EntityType):
    """A named thing of the world with declared attributes.

    ``path`` is its unique name (``redis/a01``): it keys its random streams and its rank among
    simultaneous events, so it must not depend on the order in which things are built.
    """

    kernel: Final[Kernel]
    path: Final[str]

    def __init__(self, kernel: Kernel, path: str) -> None:
        self.kernel = kernel
        self.path = path
        type(self)._fill(self)

    def retire(self) -> None:
        """It is gone for good: what it has read must not keep it in memory."""
        for slot in type(self)._cells:
            if getattr(self, slot) is not None:
                getattr(self, slot).retire()
                setattr(self, slot, None)

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.path}>"
