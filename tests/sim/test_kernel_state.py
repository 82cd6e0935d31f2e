"""Observable state: dependency tracking, caching and misuse."""

from collections.abc import Callable
from typing import Any, Final

import pytest

from sengu.sim.engine import AuditError, Kernel
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, StateError, computed, hidden, recheck, state
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch


class Lamp(Entity):
    lit: bool = state(False)
    colour: str = state("red")
    switched: int = hidden(0)
    room: Final[str]

    def __init__(self, kernel: Kernel, path: str) -> None:
        super().__init__(kernel, path)
        self.room = "attic"


class House(Entity):
    lamps: Final[tuple[Lamp, ...]]
    computations: Final[list[int]]
    evaluations: Final[list[int]]

    def __init__(self, kernel: Kernel, lamps: tuple[Lamp, ...]) -> None:
        super().__init__(kernel, "house")
        self.lamps = lamps
        self.computations = []
        self.evaluations = []

    @computed
    def any_lit(self) -> bool:
        """Whether a lamp is lit."""
        self.computations.append(1)
        return any(lamp.lit for lamp in self.lamps)

    @computed
    def appearance(self) -> str:
        """A cell that depends on another cell."""
        self.evaluations.append(1)
        return "inhabited" if self.any_lit else "empty"


class CountingReader:
    """A reader that counts its notifications; ``recheck`` evaluates ``read``."""

    def __init__(self, read: Callable[[], object]) -> None:
        self.notifications = 0
        self.read = read
        self.seen: object = None

    def invalidate(self) -> None:
        self.notifications += 1

    def recheck(self) -> bool:
        self.seen = self.read()
        return False


@pytest.fixture
def kernel() -> Kernel:
    return Kernel()


@pytest.fixture
def lamp(kernel: Kernel) -> Lamp:
    return Lamp(kernel, "lamp")


def test_a_reader_is_notified_once(lamp: Lamp) -> None:
    """If this fails, tickers would not wake, or would be re-evaluated needlessly."""
    reader = CountingReader(lambda: lamp.lit)
    recheck([reader])
    lamp.lit = False
    lamp.colour = "blue"
    assert reader.notifications == 0
    lamp.lit = True
    lamp.lit = False
    assert reader.notifications == 1


def test_reading_outside_an_evaluation_records_nothing(lamp: Lamp) -> None:
    """If this fails, an ordinary read would be tracked as if a guard had made it."""
    reader = CountingReader(lambda: lamp.room)
    recheck([reader])
    assert reader.seen == "attic"
    assert lamp.lit is False
    lamp.lit = True
    assert reader.notifications == 0


def test_an_undeclared_attribute_raises(lamp: Lamp) -> None:
    """If this fails, a misspelt attribute would hide mutable data from the kernel."""
    untyped: Any = lamp
    with pytest.raises(AttributeError):
        untyped.lid = True
    with pytest.raises(AttributeError):
        assert untyped.lid


def test_an_undeclared_annotation_raises_when_the_class_is_made() -> None:
    """If this fails, a class could have mutable attributes that never wake a guard."""
    with pytest.raises(StateError, match=r"Open\.n is neither state, hidden nor Final"):

        class Open(Entity):
            n: int


def test_a_guard_cannot_read_hidden_data(kernel: Kernel, lamp: Lamp) -> None:
    """If this fails, a guard could depend on state that never wakes it."""
    Ticker(kernel, "tick", Regular(0, 1), lambda: lamp.switched, lambda: None)
    with pytest.raises(StateError, match=r"guard of ticker tick reads lamp\.switched"):
        kernel.settle()
    assert lamp.switched == 0


def test_a_guard_cannot_assign(kernel: Kernel, lamp: Lamp) -> None:
    """If this fails, evaluating a guard would change the world, differently under each engine."""

    def assigns() -> bool:
        lamp.lit = True
        return False

    Watch(kernel, "looking", assigns, lambda new: None, initial=False)
    with pytest.raises(StateError, match=r"lamp\.lit was assigned while watch looking"):
        kernel.settle()


@pytest.mark.parametrize("mutable", [[1], {1: 2}, {1}])
def test_a_mutable_value_is_rejected(lamp: Lamp, mutable: Any) -> None:
    """If this fails, appending to a list would change a guard's result without waking it."""
    with pytest.raises(StateError, match="is mutable"):
        lamp.colour = mutable


def test_tracking_stops_after_an_error(lamp: Lamp) -> None:
    """If this fails, after a guard raised, every later read would be attributed to it."""

    def fails() -> bool:
        raise ZeroDivisionError

    reader = CountingReader(fails)
    with pytest.raises(ZeroDivisionError):
        recheck([reader])
    assert lamp.lit is False
    lamp.lit = True
    assert reader.notifications == 0


def test_a_computed_cell_is_cached_with_early_cutoff(kernel: Kernel, lamp: Lamp) -> None:
    """If this fails, aggregates would be recomputed, or would wake their readers, needlessly."""
    other = Lamp(kernel, "other")
    house = House(kernel, (lamp, other))
    seen: list[str] = []
    Watch(kernel, "street", lambda: house.appearance, seen.append, initial="empty")
    kernel.settle()
    lamp.lit = True
    assert house.appearance == "inhabited"
    kernel.settle()
    computed_so_far = len(house.computations)
    assert house.appearance == "inhabited"
    assert len(house.computations) == computed_so_far
    other.lit = True
    kernel.settle()
    assert seen == ["inhabited"]
    lamp.lit = other.lit = False
    kernel.settle()
    assert seen == ["inhabited", "empty"]


def test_a_cell_is_not_recomputed_if_its_source_is_unchanged(kernel: Kernel, lamp: Lamp) -> None:
    """If this fails, each change of a host would recompute every aggregate that depends on it."""
    other = Lamp(kernel, "other")
    house = House(kernel, (other, lamp))
    Watch(kernel, "street", lambda: house.appearance, lambda _: None, initial="empty")
    lamp.lit = True
    kernel.settle()
    evaluated_so_far, computed_so_far = len(house.evaluations), len(house.computations)
    other.lit = True
    kernel.settle()
    assert len(house.computations) == computed_so_far + 1
    assert len(house.evaluations) == evaluated_so_far
    other.lit = lamp.lit = False
    assert house.appearance == "empty"


class Diamond(Entity):
    """``sum`` reads two cells that read the same lamp."""

    lamp: Final[Lamp]
    computations: Final[list[int]]

    def __init__(self, kernel: Kernel, lamp: Lamp) -> None:
        super().__init__(kernel, "diamond")
        self.lamp = lamp
        self.computations = []

    @computed
    def left(self) -> int:
        """One side."""
        return int(self.lamp.lit)

    @computed
    def right(self) -> int:
        """The other side."""
        return 2 * int(self.lamp.lit)

    @computed
    def sum(self) -> float:
        """The sum of both sides, divided by the length of the lamp's colour."""
        self.computations.append(1)
        return (self.left + self.right) / len(self.lamp.colour)


def test_a_diamond_dependency_is_computed_once(kernel: Kernel, lamp: Lamp) -> None:
    """If this fails, the sources that a cell refreshes while computing would make it
    stale again.
    """
    diamond = Diamond(kernel, lamp)
    seen: list[float] = []
    Watch(kernel, "looker", lambda: diamond.sum, seen.append, initial=0.0)
    kernel.settle()
    computed_so_far = len(diamond.computations)
    lamp.lit = True
    kernel.settle()
    assert seen[-1] > 0
    assert len(diamond.computations) == computed_so_far + 1


def test_a_cell_that_could_not_be_computed_fails_again(kernel: Kernel, lamp: Lamp) -> None:
    """If this fails, a cell whose function raised would return its previous value."""
    diamond = Diamond(kernel, lamp)
    assert diamond.sum == 0
    lamp.colour = ""
    for _ in range(2):
        with pytest.raises(ZeroDivisionError):
            _ = diamond.sum


def test_a_computed_attribute_belongs_to_an_entity() -> None:
    """If this fails, a computed attribute of a plain class would silently never be cached."""

    class Plain:
        total = computed(lambda self: 1)

    with pytest.raises(StateError, match="only an Entity"):
        _ = Plain().total


def test_the_naive_engine_does_not_cache() -> None:
    """If this fails, the reference engine would share the caching that it is meant to check."""
    kernel = Kernel(engine="naive")
    house = House(kernel, (Lamp(kernel, "lamp"),))
    assert [house.appearance, house.appearance] == ["empty", "empty"]
    assert len(house.computations) == 2


def test_the_audit_finds_a_write_that_bypasses_the_property() -> None:
    """If this fails, the audit would not check computed cells."""
    kernel = Kernel(engine="audit")
    lamp = Lamp(kernel, "lamp")
    house = House(kernel, (lamp,))
    assert house.appearance == "empty"
    untyped: Any = lamp
    untyped.lit_value = True
    with pytest.raises(AuditError, match="any_lit has the stale value False"):
        kernel.settle()


def test_an_entity_needs_no_future_import() -> None:
    """A user's model would lose its constants, and its undeclared attributes would pass."""
    source = """
class Pump(Entity):
    is_on: bool = state(False)
    tank: Final[DefinedLater]
"""
    names = {"Entity": Entity, "Final": Final, "state": state}
    exec(compile(source, "model.py", "exec", dont_inherit=True), names)
    assert {*names["Pump"].__slots__} == {"tank", "is_on_value", "is_on_readers"}

    undeclared = compile(source + "    litres: int", "model.py", "exec", dont_inherit=True)
    with pytest.raises(StateError, match="litres is neither state, hidden nor Final"):
        exec(undeclared, names)
