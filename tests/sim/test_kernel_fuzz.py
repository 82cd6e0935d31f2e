"""Fuzz the kernel with random models full of ties, and check that the fuzzing detects bugs."""

import sys
from collections.abc import Callable
from functools import cache
from heapq import heappop
from itertools import pairwise
from typing import Any

import pytest

from sengu.sim import state
from sengu.sim.engine import AuditError, Kernel
from sengu.sim.state import _FRESH, _MAYBE_STALE, _Cell, recheck
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch
from tests.support.parameters import slow_unless
from tests.support.random_model import Log, run_model

CHUNK = 250
MODELS = 1000
AUDITED = 250
TRIED_ON_BROKEN_KERNELS = 300

EXERCISED = (
    *("grid Regular", "grid Shuffled", "grid Paired", "grid RoundedUp"),
    *(
        "tick",
        "middle",
        "watch",
        "turn",
        "soon",
        "arm",
        "disarm",
        "reschedule_ticks",
        "retire",
        "outside",
    ),
)


@cache
def naive_log(seed: int) -> Log:
    return run_model(seed, "naive")


@pytest.mark.parametrize("first", slow_unless(lambda first: first < CHUNK, range(0, MODELS, CHUNK)))
def test_fast_equals_naive(first: int) -> None:
    """If this fails, the kernel would skip a relevant tick, or order a tie differently after
    skipping.
    """
    differing = [
        seed for seed in range(first, first + CHUNK) if run_model(seed, "fast") != naive_log(seed)
    ]
    assert not differing


def test_audit_is_clean() -> None:
    """If this fails, the audit would reject a correct kernel, or a ticker would miss its tick."""
    for seed in range(MODELS, MODELS + AUDITED):
        assert run_model(seed, "audit") == naive_log(seed)


def test_everything_is_exercised() -> None:
    """If this fails, the random models would no longer exercise some feature of the kernel."""
    lines = [*naive_log(seed) for seed in range(CHUNK)]
    kinds = {action.partition("/")[0] for _, action, _ in lines}
    assert kinds == set(EXERCISED)
    crowded = sum(
        before[0] == after[0] and before[1] != after[1] for before, after in pairwise(lines)
    )
    assert crowded > len(lines) / 2


# Deliberately broken kernels ----------------------------------------------------------------------


def _always_next_period(self: Ticker) -> None:
    now = self.kernel.now
    self._next_tick = self.kernel.call_at(self.grid.first_tick_after(now), self.rank, self._tick)


def _rank_of_current_event(self: Kernel) -> None:
    at_ns, rank, _, scheduled = heappop(self._calls)
    self.now = at_ns
    if scheduled.call is not None:
        self.instant, self.rank_served = at_ns, rank
        scheduled.call()
        self.settle()


def _invalidate_only_this_cell(self: _Cell[Any]) -> None:
    if not self.status:
        self.status = _MAYBE_STALE
        self.entity.kernel.stale_cells.append(self)


def _ignore_maybe_stale(self: _Cell[Any]) -> None:
    if self.status == _MAYBE_STALE:
        self.status = _FRESH
    else:
        _REFRESH(self)


def _stale_until_settled(self: _Cell[Any]) -> None:
    is_read = sys._getframe(1).f_code.co_name == "read"
    if self.value is None or not is_read:
        _REFRESH(self)


def _untracked_after_first_check(self: Ticker) -> None:
    if self._next_tick is None and not self._retired:
        first = self.path not in _SEEN.setdefault(self.kernel, set())
        _SEEN[self.kernel].add(self.path)
        if not first:
            state._reader = None
        if self.guard():
            _SEEN[self.kernel].discard(self.path)
            self._schedule()


def _reactions_between_readings(self: Watch[Any]) -> bool:
    if _READ_WATCH(self):
        state._reader = None
        self.respond()
    return False


def _one_round_only(self: Kernel) -> None:
    pending, self.unsettled = self.unsettled, {}
    for sleeper in pending:
        for responding in recheck([sleeper]):
            responding.respond()


_REFRESH: Callable[[_Cell[Any]], None] = _Cell.refresh
_READ_WATCH: Callable[[Watch[Any]], bool] = Watch.recheck
_SEEN: dict[Kernel, set[str]] = {}

BROKEN: list[tuple[type, str, Callable[..., object]]] = [
    (Ticker, "_schedule", _always_next_period),
    (Ticker, "recheck", _untracked_after_first_check),
    (Kernel, "step", _rank_of_current_event),
    (_Cell, "mark_maybe_stale", _invalidate_only_this_cell),
    (_Cell, "refresh", _ignore_maybe_stale),
    (_Cell, "refresh", _stale_until_settled),
    (Watch, "recheck", _reactions_between_readings),
    (Kernel, "settle", _one_round_only),
]


def _is_detected(seed: int) -> bool:
    """Return whether a model exposes the bug, by a different log or a violated invariant."""
    try:
        return run_model(seed, "fast") != naive_log(seed)
    except AssertionError, ValueError:
        return True


@pytest.mark.parametrize(
    ("owner", "name", "broken"), BROKEN, ids=[broken.__name__[1:] for *_, broken in BROKEN]
)
def test_a_broken_kernel_is_found(
    owner: type, name: str, broken: Callable[..., object], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, the fuzzing would miss a known kind of kernel bug."""
    detected = 0
    for seed in range(TRIED_ON_BROKEN_KERNELS):
        naive_log(seed)
        with monkeypatch.context() as patch:
            patch.setattr(owner, name, broken)
            detected += _is_detected(seed)
        # The hardest bug shows in 30 of 300 models.
        if detected == 10:
            return
    pytest.fail(f"only {detected} of {TRIED_ON_BROKEN_KERNELS} models show it")


def test_the_audit_finds_a_ticker_that_was_not_woken(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, the audit engine would miss the very mistake that it exists to find."""
    monkeypatch.setattr(Ticker, "invalidate", lambda self: None)
    with pytest.raises(AuditError, match="is asleep although its guard is true"):
        for seed in range(TRIED_ON_BROKEN_KERNELS):
            run_model(seed, "audit")
