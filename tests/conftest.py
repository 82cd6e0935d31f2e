"""Settings and fixtures for all tests."""

import math
import os
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from sengu.experiments.display import progress
from sengu.experiments.estimate.annual.batches import forget_outcomes
from sengu.experiments.simulation.recording.garbage import collect_between_runs, freeze_modules
from sengu.sim.state import enforce_rules
from tests.support.estimates import Command
from tests.support.few_trials import one_trial_each
from tests.support.machine import isolate_from_machine

pytest_plugins = ["tests.support.tiers"]

# A background job inherits an ignored SIGINT, and tests that interrupt a study would hang.
signal.signal(signal.SIGINT, signal.default_int_handler)
isolate_from_machine()
# Make models raise if they violate a rule of observable state.
enforce_rules()
# Hypothesis uses the same examples everywhere, and has no deadline that a busy machine could miss.
settings.register_profile("seeded", derandomize=True, database=None, deadline=None)
settings.load_profile("seeded")


def pytest_configure(config: pytest.Config) -> None:
    """Give each xdist worker its own share of the processors.

    A study starts one process per available processor; these would spend seconds on imports and
    then compete with the other workers. Tests of parallelism set their worker count explicitly.
    """
    worker = getattr(config, "workerinput", None)
    if worker and hasattr(os, "sched_setaffinity"):
        index, count = int(worker["workerid"].removeprefix("gw")), worker["workercount"]
        if share := sorted(os.sched_getaffinity(0))[index::count]:
            os.sched_setaffinity(0, share)


def pytest_collection_finish() -> None:
    """Collect garbage as a study's worker does, which saves a fifth of the time."""
    # In its first test, Hypothesis warns unless `gc.get_referrers` finds the owner of its random
    # generator. That function does not see frozen objects, so the first test runs now.
    given(st.none())(lambda value: None)()

    freeze_modules()
    collect_between_runs()


@pytest.fixture(autouse=True)
def _no_time_estimates() -> Iterator[None]:
    """Keep the speed of the machine out of stderr: only a slow one would print an estimate."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(progress, "_WARM_UP_S", math.inf)
        yield


@pytest.fixture(autouse=True)
def _unpatched_outcomes(request: pytest.FixtureRequest) -> Iterator[None]:
    """Let tests share their simulated incidents, except those that may patch a model."""
    forget = forget_outcomes if "monkeypatch" in request.fixturenames else lambda: None
    forget()
    yield
    forget()


@pytest.fixture
def few_trials() -> Iterator[None]:
    """Limit the commands in a test to one trial per fault."""
    with one_trial_each():
        yield


@pytest.fixture
def in_terminal() -> Iterator[Callable[..., subprocess.Popen[str]]]:
    """Start `sengu` in its own process group, as a terminal does; it is killed after the test.

    SIGHUP has its default effect, even if the tests run under `nohup`.
    """
    hangup = getattr(signal, "SIGHUP", signal.SIGINT)
    processes: list[subprocess.Popen[str]] = []
    with ExitStack() as stack:

        def start(*arguments: str, **options: object) -> subprocess.Popen[str]:
            previous_handler = signal.signal(hangup, signal.SIG_DFL)
            process = Command(
                [sys.executable, "-m", "sengu", *arguments],
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                text=True,
                start_new_session=True,
                **options,
            )
            signal.signal(hangup, previous_handler)
            processes.append(stack.enter_context(process))
            return process

        yield start
        for process in processes:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
