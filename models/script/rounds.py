"""Detect when a script's loop is periodic, and skip its identical rounds.

A watchdog sends the same request every second and gets the same reply for months. Once a script
returns to an earlier state (``fingerprint.py``) without side effects, it will keep cycling. It then
sleeps until a reply would change, and replays the current round up to that instant with the
recorded replies. The result is identical to simulating every round.
"""

from collections.abc import Callable
from typing import Final

from sengu.models.script.request import Outcome, Request
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, hidden, state
from sengu.sim.watch import Watch

MAX_STEPS: Final = 4096
"""The longest cycle to search for, in steps. The search restarts after each side effect."""

MAX_COMPARED_BYTES: Final = 8_000_000
"""The bytes of state to compare before giving up, which takes about half a second.

A script with a growing list reaches this limit quickly, and is then simulated in full.
"""

type OutcomesByRequest = dict[tuple[str, str], tuple[Request, Outcome]]


class Rounds(Entity):
    """The cycle detector for a script's loop. A *round* is one repetition of the cycle.

    ``anchor`` is the fingerprint of an earlier state, and ``outcomes`` holds the outcome of each
    request made since then. While the script sleeps, ``expected_outcomes`` holds those outcomes,
    ``since_ns`` is when the sleep began, and ``round_ns`` is the length of a round.
    ``expected_outcomes`` is None while the script is awake.
    """

    can_skip: Final[bool]
    is_running: Final[Callable[[], bool]]
    outcome_of: Final[Callable[[Request], Outcome]]
    expected_outcomes: tuple[tuple[Request, Outcome], ...] | None = state(None)
    outcomes: OutcomesByRequest = hidden({})
    has_side_effect: bool = hidden(False)
    position: tuple[int, ...] = hidden(())
    anchor: bytes | None = hidden(None)
    anchor_ns: int = hidden(0)
    steps_left: int = hidden(0)
    search_length: int = hidden(1)
    compared_bytes: int = hidden(0)
    since_ns: int = hidden(0)
    round_ns: int = hidden(0)

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        can_skip: bool,
        is_running: Callable[[], bool],
        outcome_of: Callable[[Request], Outcome],
        wake: Callable[[], None],
    ) -> None:
        """Create the detector. It calls ``wake`` when an outcome changes or the process pauses.

        ``can_skip`` must be false unless a fingerprint captures all of the script's state.
        """
        super().__init__(kernel, path)
        self.can_skip = can_skip and kernel.skips_ticks
        self.is_running = is_running
        self.outcome_of = outcome_of
        if self.can_skip:

            def on_change(differs: bool) -> None:
                if differs:
                    wake()

            Watch(kernel, f"{path}/differs", self._has_outcome_changed, on_change, initial=False)

    def reset(self) -> None:
        """Restart the detection, after a side effect or a restart of the script."""
        self.expected_outcomes, self.outcomes, self.position = None, {}, ()
        self.steps_left, self.search_length = 0, 1
        self.has_side_effect = True

    def observe(self, request: Request) -> Outcome:
        """Return the current outcome of a request, and record it."""
        outcome = self.outcome_of(request)
        if self.outcomes.setdefault(request.key, (request, outcome))[1] != outcome:
            self.reset()
        return outcome

    def has_repeated(
        self, position: tuple[int, ...], take_fingerprint: Callable[[], bytes | None]
    ) -> bool:
        """Return whether the script is back in an earlier state (Brent's algorithm).

        Call this whenever the script waits. ``position`` distinguishes most states, and is much
        cheaper to compute than the fingerprint that ``take_fingerprint`` returns.
        """
        had_side_effect, self.has_side_effect = self.has_side_effect, False
        if (
            had_side_effect
            or not self.can_skip
            or self.search_length > MAX_STEPS
            or self.compared_bytes > MAX_COMPARED_BYTES
        ):
            return False
        now = self.kernel.now
        if (
            position == self.position
            and now > self.anchor_ns
            and self._snapshot(take_fingerprint) == self.anchor
        ):
            self.since_ns, self.round_ns, self.compared_bytes = now, now - self.anchor_ns, 0
            self.expected_outcomes = tuple(self.outcomes.values())
            return True
        if self.steps_left == 0:
            self.position, self.anchor, self.anchor_ns, self.outcomes = (
                position,
                take_fingerprint(),
                now,
                {},
            )
            self.steps_left = self.search_length
            self.search_length = (
                2 * self.search_length if self.anchor is not None else 2 * MAX_STEPS
            )
        self.steps_left -= 1
        return False

    def _snapshot(self, take_fingerprint: Callable[[], bytes | None]) -> bytes:
        """Return the script's fingerprint or, on failure, a value that matches no other."""
        snapshot = take_fingerprint() or b"?"
        self.compared_bytes += len(snapshot)
        return snapshot

    def _has_outcome_changed(self) -> bool:
        expected_outcomes = self.expected_outcomes
        return expected_outcomes is not None and not (
            self.is_running()
            and all(self.outcome_of(request) == outcome for request, outcome in expected_outcomes)
        )
