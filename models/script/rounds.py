"""Detect when a script's loop is periodic, and skip its identical rounds.

A watchdog sends the same request every second and gets the same reply for months. Once a script
returns to an earlier state (``fingerprint.py``) without side effects, it will keep cycling. It then
sleeps until a reply would change, and replays the current round up to that instant with the
recorded replies. The result is identical to simulating every round.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, TypeAlias

from sengu.models.script.request import Outcome, Request
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, hidden, state
from sengu.sim.watch import Watch

MAX_STEPS: Final = 4096
"""The longest cycle to search for, in steps. The search restarts after each side effect."""

MAX_COMPARED_BYTES: Final = 8_000_000
"""The bytes of state to compare before giving up, about half a second's work.

A growing list reaches this quickly, and the script is then simulated in full.
"""

Seen: TypeAlias = dict[tuple[str, str], tuple[Request, Outcome]]


class Rounds(Entity):
    """The cycle detector for a script's loop. A *round* is one repetition of the cycle.

    ``seen`` holds the outcome of each request since the state ``anchor``. While the script sleeps,
    ``rest`` holds those outcomes, ``since_ns`` the start of the sleep and ``round_ns`` the length
    of a round. Otherwise ``rest`` is None.
    """

    can_skip: Final[bool]
    runs: Final[Callable[[], bool]]
    outcome_of: Final[Callable[[Request], Outcome]]
    rest: tuple[tuple[Request, Outcome], ...] | None = state(None)
    seen: Seen = hidden({})
    has_side_effect: bool = hidden(False)
    position: tuple[int, ...] = hidden(())
    anchor: bytes | None = hidden(None)
    anchor_ns: int = hidden(0)
    steps: int = hidden(0)
    power: int = hidden(1)
    compared: int = hidden(0)
    since_ns: int = hidden(0)
    round_ns: int = hidden(0)

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        can_skip: bool,
        runs: Callable[[], bool],
        outcome_of: Callable[[Request], Outcome],
        wake: Callable[[], None],
    ) -> None:
        """Create the detector. It calls ``wake`` when an outcome changes or the process pauses.

        ``can_skip`` must be false unless a fingerprint captures all of the script's state.
        """
        super().__init__(kernel, path)
        self.can_skip = can_skip and kernel.skips_ticks
        self.runs = runs
        self.outcome_of = outcome_of
        if self.can_skip:

            def on_change(differs: bool) -> None:
                if differs:
                    wake()

            Watch(kernel, f"{path}/differs", self._has_outcome_changed, on_change, initial=False)

    def begin(self) -> None:
        """Restart the detection, after a side effect or a restart of the script."""
        self.rest, self.seen, self.position = None, {}, ()
        self.steps, self.power = 0, 1
        self.has_side_effect = True

    def look(self, request: Request) -> Outcome:
        """Return the current outcome of a request, and record it."""
        outcome = self.outcome_of(request)
        if self.seen.setdefault(request.key, (request, outcome))[1] != outcome:
            self.begin()
        return outcome

    def has_repeated(self, position: tuple[int, ...], memory: Callable[[], bytes | None]) -> bool:
        """Return whether the script is back in an earlier state (Brent's algorithm).

        Call this whenever it waits. ``position`` distinguishes most states, and is much cheaper
        than the fingerprint that ``memory`` returns.
        """
        acted, self.has_side_effect = self.has_side_effect, False
        if (
            acted
            or not self.can_skip
            or self.power > MAX_STEPS
            or self.compared > MAX_COMPARED_BYTES
        ):
            return False
        now = self.kernel.now
        if (
            position == self.position
            and now > self.anchor_ns
            and self._snapshot(memory) == self.anchor
        ):
            self.since_ns, self.round_ns, self.compared = now, now - self.anchor_ns, 0
            self.rest = tuple(self.seen.values())
            return True
        if self.steps == 0:
            self.position, self.anchor, self.anchor_ns, self.seen = position, memory(), now, {}
            self.steps = self.power
            self.power = 2 * self.power if self.anchor is not None else 2 * MAX_STEPS
        self.steps -= 1
        return False

    def _snapshot(self, memory: Callable[[], bytes | None]) -> bytes:
        """Return the script's fingerprint or, on failure, a value that matches no other."""
        snapshot = memory() or b"?"
        self.compared += len(snapshot)
        return snapshot

    def _has_outcome_changed(self) -> bool:
        rest = self.rest
        return rest is not None and not (
            self.runs() and all(self.outcome_of(request) == outcome for request, outcome in rest)
        )
