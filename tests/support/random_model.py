"""Random models that exercise only the kernel, on a time grid so coarse that ties are common."""

from collections.abc import Callable
from typing import Final

from sengu.sim.alarm import Alarm
from sengu.sim.engine import Engine, Kernel
from sengu.sim.grid import Grid, Paired, Regular, RoundedUp, Shuffled
from sengu.sim.state import Entity, computed, state
from sengu.sim.streams import Stream, Streams
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch

Log = list[tuple[int, str, int]]
MAX_LOG_LINES: Final = 20_000


class Knob(Entity):
    """State that events change and guards read."""

    value: int = state(0)
    other: int = state(0)


class Lower(Entity):
    """A first layer of computed cells over knobs."""

    knobs: Final[tuple[Knob, ...]]

    def __init__(self, kernel: Kernel, path: str, knobs: tuple[Knob, ...]) -> None:
        super().__init__(kernel, path)
        self.knobs = knobs

    @computed
    def smallest(self) -> int:
        """The minimum of the knobs, which changes far less often than they do."""
        return min(knob.value for knob in self.knobs)


class Upper(Entity):
    """A second layer, which reads the first through a changing index."""

    lower: Final[tuple[Lower, ...]]
    knob: Final[Knob]

    def __init__(self, kernel: Kernel, path: str, lower: tuple[Lower, ...], knob: Knob) -> None:
        super().__init__(kernel, path)
        self.lower = lower
        self.knob = knob

    @computed
    def chosen(self) -> int:
        """The value of the lower cell that the knob currently selects."""
        return self.lower[self.knob.other % len(self.lower)].smallest


class RandomModel:
    """Knobs changed by random events, with tickers, alarms and watches that change other knobs.

    Every action is appended to ``log``, so a test can also see what a seed has exercised.
    """

    def __init__(self, kernel: Kernel, seed: int) -> None:
        self.kernel = kernel
        self.log: Log = []
        draw = Streams(seed, 0).stream("shape")
        self.draw = draw
        self.knobs = tuple(Knob(kernel, f"knob/{n}") for n in range(draw.between(2, 6)))
        self.lower = tuple(
            Lower(
                kernel, f"lower/{n}", tuple(self._choose_knob() for _ in range(draw.between(1, 4)))
            )
            for n in range(2)
        )
        self.upper = Upper(kernel, "upper", self.lower, self.knobs[0])
        self.watches: list[Watch[int]] = []
        self.alarms = tuple(Alarm(kernel, f"alarm/{n}") for n in range(2))
        for n in range(draw.between(2, 7)):
            self._add_ticker(n)
        for n in range(draw.between(0, 6)):
            self._add_watch(n)
        self._schedule_changes(seed)

    def change_outside_events(self) -> None:
        """Change and read state outside any event, as building a world does."""
        for _ in range(self.draw.between(0, 4)):
            knob = self._choose_knob()
            knob.value = self.draw.between(0, 4)
            self._log("outside", self.upper.chosen)
            knob.other = self.draw.between(0, 3)
        if self.draw.between(0, 2):
            self.alarms[0].arm(self.kernel.now + self.draw.between(0, 4))

    def _log(self, action: str, value: int) -> None:
        self.log.append((self.kernel.now, action, value))
        # Ten times the longest normal log. A deliberately broken kernel may loop at one instant.
        assert len(self.log) < MAX_LOG_LINES, "the model does not terminate"

    def _choose_knob(self) -> Knob:
        return self.draw.choice(self.knobs)

    def _make_condition(self) -> Callable[[], int]:
        """Return a random short-circuiting condition over cells and alarms."""
        a, b = self._choose_knob(), self._choose_knob()
        alarm = self.draw.choice(self.alarms)
        level = self.draw.between(0, 3)
        forms: tuple[Callable[[], int], ...] = (
            lambda: a.value > level and b.value != a.other,
            lambda: a.value == level or self.upper.chosen > level,
            lambda: alarm.due and a.other != b.value,
            lambda: self.knobs[a.value % len(self.knobs)].other == level,
            lambda: self.lower[b.other % 2].smallest < a.value,
            lambda: self.upper.chosen % 2 == b.other % 2,
        )
        return self.draw.choice(forms)

    def _make_grid(self, n: int) -> Grid:
        phase, period = self.draw.between(0, 5), self.draw.between(1, 6)
        regular = Regular(phase, period)
        stream: Stream = self.kernel.stream("grid", str(n))
        kinds: tuple[Grid, ...] = (
            regular,
            regular,
            Shuffled(phase, (1, 2, 3, 1), stream),
            Paired(phase, 2, 5, stream),
            RoundedUp(Regular(phase, 7), Shuffled(1, (1, 2, 2), stream)),
        )
        grid = self.draw.choice(kinds)
        self._log(f"grid {type(grid).__name__}", n)
        return grid

    def _add_ticker(self, n: int) -> None:
        guard, target = self._make_condition(), self._choose_knob()
        modulus = self.draw.between(2, 5)
        after = self._choose_side_effect(f"tick/{n}", modulus, lambda: ticker)

        def act() -> None:
            self._log(f"tick/{n}", self.upper.chosen)
            target.value = (target.value + 1) % modulus
            # Read cells in the middle of the event, just after they have become stale.
            self._log("middle", self.upper.chosen + self.lower[1].smallest)
            after(target)

        ticker = Ticker(self.kernel, f"tick/{n}", self._make_grid(n), guard, act)

    def _choose_side_effect(
        self, path: str, modulus: int, ticker: Callable[[], Ticker]
    ) -> Callable[[Knob], None]:
        """Choose a random side effect for a ticker."""
        alarm = self.draw.choice(self.alarms)
        soon = self._make_cascade(path, lambda other: (other + 1) % 3)

        def arm(_: Knob) -> None:
            self._log("arm", alarm.due)
            alarm.arm(self.kernel.now + modulus - 2)

        def disarm(_: Knob) -> None:
            self._log("disarm", alarm.due)
            alarm.disarm()

        def turn(target: Knob) -> None:
            target.other = (target.other + 1) % modulus

        def reschedule_ticks(_: Knob) -> None:
            self._log("reschedule_ticks", modulus)
            ticker().reschedule_ticks(Regular(self.kernel.now + modulus - 2, modulus))

        def retire(_: Knob) -> None:
            self._log("retire", modulus)
            ticker().retire()
            if self.watches:
                self.watches[0].retire()

        return self.draw.choice(
            (arm, arm, disarm, turn, turn, soon, soon, reschedule_ticks, retire)
        )

    def _make_cascade(self, path: str, turned: Callable[[int], int]) -> Callable[[Knob], None]:
        """Return a zero-delay cascade: an event of another rank at this very instant."""
        rank = self.kernel.claim_rank(f"soon/{path}")

        def cascade(target: Knob) -> None:
            def turn() -> None:
                self._log(f"soon/{path}", target.value)
                target.other = turned(target.other)

            self.kernel.call_at(self.kernel.now, rank, turn)

        return cascade

    def _add_watch(self, n: int) -> None:
        """Add a random watch. Reactions only increase values, so settling terminates."""
        reading, target = self._make_condition(), self._choose_knob()
        alarm, wait = self.draw.choice(self.alarms), self.draw.between(1, 4)
        kind = self.draw.between(0, 4)
        soon = self._make_cascade(f"watch/{n}", lambda other: max(other, 2))

        def react(new: int) -> None:
            self._log(f"watch/{n}", int(new))
            if kind == 0 and new:
                target.other = max(target.other, 2)
            elif kind == 1 and new:
                target.value = max(target.value, wait)
            elif kind == 2 and new:
                alarm.arm(self.kernel.now + wait)
            elif kind == 3 and new:
                soon(target)

        self.watches.append(Watch(self.kernel, f"watch/{n}", reading, react, initial=0))

    def _schedule_changes(self, seed: int) -> None:
        """Schedule the random external events that drive the model."""
        draw = Streams(seed, 1).stream("turns")
        for n in range(25):
            knob = draw.choice(self.knobs)
            value, at = draw.between(0, 4), draw.between(0, 150)

            def turn(knob: Knob = knob, value: int = value, n: int = n) -> None:
                self._log(f"turn/{n}", value)
                knob.value = value

            self.kernel.call_at(at, self.kernel.claim_rank(f"turn/{n}"), turn)


def run_model(seed: int, engine: Engine) -> Log:
    """Return the log of the random model ``seed`` under ``engine``."""
    kernel = Kernel(engine=engine, seed=seed)
    model = RandomModel(kernel, seed)
    model.change_outside_events()
    kernel.run_until(80)
    model.change_outside_events()
    kernel.run_until(160)
    return model.log
