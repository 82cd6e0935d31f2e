"""Thread safety: concurrent calls give the same results as serial ones."""

import inspect
import sys
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import cached_property

import pytest

import sengu
from sengu.sim.process_lock import PROCESS_LOCK, Exclusive, suspend_lock


@pytest.fixture
def frequent_switches() -> Iterator[None]:
    """Switch threads in the middle of every event."""
    interval_s = sys.getswitchinterval()
    sys.setswitchinterval(1e-5)
    yield
    sys.setswitchinterval(interval_s)


def _study(seed: int) -> object:
    results = sengu.run(
        "sentinel-3-hosts", "cloud-2015", years=2, horizon="120d", seed=seed, workers=1
    )
    return results.tables.runs.to_csv()


def _lazy_trace(seed: int) -> object:
    trials = sengu.inject("sentinel-3-hosts", "kill redis@a at 60s", trials=2, seed=seed, workers=1)
    return trials.trace(1).to_dict(), str(trials)


def _picture(seed: int) -> object:
    trials = sengu.inject("sentinel-2-hosts", "kill redis@a at 60s", seed=seed, workers=1)
    return trials.figure(size=("slide", "document")[seed % 2]).png(20)


@pytest.mark.usefixtures("frequent_switches")
@pytest.mark.parametrize("call", [_study, _lazy_trace, _picture])
def test_threads_get_the_results_of_serial_calls(call: Callable[[int], object]) -> None:
    """If this fails, a web service that calls sengu from a thread pool would silently get wrong
    numbers.
    """
    serial = [call(seed) for seed in (1, 2)]
    with ThreadPoolExecutor(2) as pool:
        assert list(pool.map(call, (1, 2))) == serial


def _is_locked() -> bool:
    """Return whether another thread would have to wait for the lock."""

    def probe() -> bool:
        if is_free := PROCESS_LOCK.acquire(blocking=False):
            PROCESS_LOCK.release()
        return not is_free

    with ThreadPoolExecutor(1) as pool:
        return pool.submit(probe).result()


def test_every_kind_of_member_holds_the_lock() -> None:
    """If this fails, a property or a generator of an answer would simulate while another thread
    does.
    """

    class Lazy(Exclusive):
        def method(self) -> bool:
            return _is_locked()

        @classmethod
        def factory(cls) -> bool:
            return _is_locked()

        @property
        def plain(self) -> bool:
            return _is_locked()

        @cached_property
        def cached(self) -> bool:
            return _is_locked()

        def steps(self) -> Iterator[bool]:
            yield _is_locked()
            yield _is_locked()

        def wait(self) -> tuple[bool, bool]:
            with PROCESS_LOCK, suspend_lock():
                during = _is_locked()
            return during, _is_locked()

    lazy = Lazy()
    assert [lazy.method(), Lazy.factory(), lazy.plain, lazy.cached] == [True] * 4
    assert [(inside, _is_locked()) for inside in lazy.steps()] == [(True, False)] * 2
    assert lazy.wait() == (False, True)


_PLAIN_DATA = {"designs", "profiles", "Estimates", "Findings", "Interval", "__version__"}
"""Public names that neither simulate nor draw."""


@pytest.mark.parametrize("name", sorted({*sengu.__all__} - _PLAIN_DATA))
def test_every_public_name_takes_the_lock(name: str) -> None:
    """If this fails, a new function or result class would give wrong numbers under threads."""
    public = getattr(sengu, name)
    if not inspect.isclass(public):
        waiting = threading.Thread(target=_call_wrongly, args=(public,))
        with PROCESS_LOCK:
            waiting.start()
            waiting.join(0.05)
            assert waiting.is_alive()
        waiting.join()
    elif not issubclass(public, Exception):
        own = [base for base in public.__mro__ if base.__module__.startswith("sengu.")]
        assert [base for base in own if not issubclass(base, Exclusive)] == []


def _call_wrongly(function: Callable[..., object]) -> None:
    with pytest.raises(TypeError, match="argument"):
        function(no_such_argument=1)
