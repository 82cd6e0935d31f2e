"""A pytest plugin that splits the tests that are not slow into a quick and a long tier.

The test functions in `tests/long_tests.txt` get the marker `long`. All others are quick, so a stale
list can make `make test` slower, but cannot drop a test. `make tiers` rewrites the list.
"""

from collections import defaultdict
from collections.abc import Generator, Iterable, Mapping
from itertools import groupby
from pathlib import Path
from time import perf_counter
from typing import Any, Final, NamedTuple

import pytest

LIST: Final = "tests/long_tests.txt"
HEADER: Final = "# The tests that `make test` leaves to `make long`. Written by `make tiers`."

QUICK_BUDGET_S: Final = 260.0
"""The total duration of the quick tier. Two workers share it, after installing and collecting."""

_LISTED: Final = pytest.StashKey[set[str]]()
_CACHE_KEY: Final = "tiers/timings"


class Timing(NamedTuple):
    """The duration of a test, and whether it has the marker `quick`."""

    duration_s: float
    is_pinned: bool = False


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the option that `make tiers` uses."""
    parser.addoption("--record-tiers", action="store_true", help=f"time the tests; write {LIST}")


def pytest_configure(config: pytest.Config) -> None:
    """Read the list, and time the tests if asked to."""
    config.stash[_LISTED] = read_list(config.rootpath / LIST)
    if config.getoption("record_tiers"):
        config.pluginmanager.register(Recorder(config))


def pytest_itemcollected(item: pytest.Item) -> None:
    """Mark a listed test as long, unless it is marked slow or quick."""
    has_tier = item.get_closest_marker("slow") or item.get_closest_marker("quick")
    if not has_tier and _function_of(item.nodeid) in item.config.stash[_LISTED]:
        item.add_marker("long")


def _function_of(test: str) -> str:
    return test.partition("[")[0]


def read_list(path: Path) -> set[str]:
    """Return the functions in a list: each is indented below the name of its file."""
    functions, file = set(), ""
    for line in path.read_text(encoding="utf-8").splitlines() if path.exists() else ():
        if line.startswith(" "):
            functions.add(f"{file}::{line.strip()}")
        else:
            file = line
    return functions


def format_list(functions: Iterable[str]) -> str:
    """Return the text that `read_list` reads."""
    lines, pairs = [HEADER], sorted(function.split("::", 1) for function in functions)
    for file, group in groupby(pairs, key=lambda pair: pair[0]):
        lines += [file, *(f"  {name}" for _, name in group)]
    return "\n".join([*lines, ""])


def select_long(timings: Mapping[str, Timing], budget_s: float) -> list[str]:
    """Fill the budget with the functions that take least per test, and return the others."""
    durations_s = defaultdict[str, list[float]](list)
    for test, (duration_s, is_pinned) in timings.items():
        if is_pinned:
            budget_s -= duration_s
        else:
            durations_s[_function_of(test)].append(duration_s)
    long = []
    for function, own_s in sorted(durations_s.items(), key=lambda it: sum(it[1]) / len(it[1])):
        budget_s -= sum(own_s)
        if budget_s < 0:
            long.append(function)
    return long


class Recorder:
    """Times each test, and rewrites the list from these and the earlier timings in pytest's cache.

    Each user of a shared fixture is charged its whole set-up, since any of them may be the first.
    """

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._fixtures_s: dict[tuple[str, str], float] = {}
        self._timings: dict[str, Timing] = {}

    @pytest.hookimpl(wrapper=True)
    def pytest_fixture_setup(self, fixturedef: pytest.FixtureDef) -> Generator[None, Any, Any]:
        """Time a fixture that outlives one test."""
        began_s = perf_counter()
        value = yield
        if fixturedef.scope != "function":
            self._fixtures_s[fixturedef.baseid, fixturedef.argname] = perf_counter() - began_s
        return value

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self, item: pytest.Function) -> Generator[None, Any, Any]:
        """Add a timing to each report, which carries it from a worker to the main process."""
        report = yield
        duration_s, is_pinned = report.duration, bool(item.get_closest_marker("quick"))
        if report.when == "setup" and not is_pinned:
            shared_s = sum(
                fixture_s
                for (place, name), fixture_s in self._fixtures_s.items()
                if name in item.fixturenames and item.nodeid.startswith(place)
            )
            duration_s = max(duration_s, shared_s)
        report.timing = [duration_s, is_pinned]
        return report

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Add up the set-up, call and teardown of a test."""
        duration_s, is_pinned = getattr(report, "timing", (report.duration, False))
        so_far_s = self._timings.get(report.nodeid, Timing(0.0)).duration_s
        self._timings[report.nodeid] = Timing(so_far_s + duration_s, is_pinned)

    def pytest_sessionfinish(self, exitstatus: int) -> None:
        """Write the list, unless this is a worker or the run was cut short."""
        config, ran_all = self._config, (pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED)
        if exitstatus in ran_all and not hasattr(config, "workerinput"):
            timings = config.cache.get(_CACHE_KEY, {}) | self._timings
            config.cache.set(_CACHE_KEY, timings)
            text = format_list(select_long(timings, QUICK_BUDGET_S))
            (config.rootpath / LIST).write_text(text, encoding="utf-8")
