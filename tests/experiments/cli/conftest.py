"""Fixtures for the command-line tests: a review page, and a simulated Ctrl-C."""

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

import pytest

from sengu.experiments.cli import main
from sengu.experiments.commands.faults.search import preview
from sengu.experiments.commands.review import review
from sengu.experiments.estimate.annual import estimator
from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.study import execution
from sengu.experiments.study.chunk_files import PackedChunk
from tests.support.few_trials import one_trial_each


@pytest.fixture(scope="module", autouse=True)
def _few_trials() -> Iterator[None]:
    """Run one trial per fault: these tests check wording, not numbers."""
    with one_trial_each():
        yield


@pytest.fixture(scope="session")
def write_page() -> Callable[..., Path]:
    """Return a function that writes the review of two designs, with a fixed date."""

    def write(out: Path, *options: str) -> Path:
        words = ["review", "deck-redis", "deck-redis-never-moved", "--profile", "cloud-2015"]
        words += ["--years", "4", "--horizon", "30d", "--incidents", "1", "--out", str(out)]
        words += [] if "--workers" in options else ["--workers", "1"]
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("SOURCE_DATE_EPOCH", "1440201600")
            # With one trial per fault, a different fault would lead the findings.
            patch.setattr(review, "TRIALS", 2)
            patch.setattr(preview, "BUDGET", 24)
            for name in ("FULL", "ROUGH"):
                patch.setattr(estimator, name, estimator.Effort(1.0, 1, 0.5, years=4))
            assert main([*words, *options]) == 0
        return out

    return write


@pytest.fixture(scope="session")
def page(write_page: Callable[..., Path], tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The page of that review."""
    return write_page(tmp_path_factory.mktemp("review") / "page.html")


@pytest.fixture
def ctrl_c_after() -> Callable[[int], AbstractContextManager[None]]:
    """Return a context manager that interrupts an in-process study after that many chunks."""

    @contextmanager
    def interrupt_after(chunks: int) -> Iterator[None]:
        remaining = [None] * chunks
        original = execution.run_and_pack

        def pack_or_interrupt(orders: tuple[RunConfig, ...]) -> PackedChunk:
            if not remaining:
                raise KeyboardInterrupt
            remaining.pop()
            return original(orders)

        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(execution, "run_and_pack", pack_or_interrupt)
            yield

    return interrupt_after
