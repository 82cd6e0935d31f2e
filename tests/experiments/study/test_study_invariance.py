"""Results do not depend on key order, unused hosts, workers, chunks or hash seeds."""

import json
import os
import subprocess
import sys
from functools import cache
from pathlib import Path
from typing import Any

import pytest
lazy from ruamel.yaml import YAML

from sengu.experiments.results.parquet import read_tables
from sengu.experiments.results.tables import Tables
from sengu.experiments.spec.catalogue import load_design, load_profile
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.execution import Execution, run_study
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_NS
from tests.support.parameters import one_in
lazy from sengu.experiments.spec.resolved import resolved_yaml

RUNS = 3
DAY_NS = 24 * (YEAR_NS // 8766)
DAYS = {"deck-redis": 60, "deck-full": 12}
"""How long a run is; the whole system has more of everything, also of faults."""
SWAPS = "{every: 2d, stores: [foo, bar, foo-db], takes: 5min, p-goes-wrong: 0.2}"
SETS = {
    "deck-full": (
        f"operator.swaps={SWAPS}",
        "applications.foo-app.stores.foo.buffer={size: 500, timeout: 30s}",
        "names.resolver.nscd=yes",
    )
}
"""Features that the shipped design lacks, and that also use random numbers or counters."""
OUTCOMES = [
    "request_success_share",
    "good_s",
    "unprotected_s",
    "degraded_s",
    "class_down_s",
    "split_brain_s",
    "failovers_true",
    "failovers_false",
    "failovers_missed",
    "writes_acked",
    "writes_lost",
]


def days(design: str) -> int:
    return DAYS.get(design, DAYS["deck-redis"])


def study(design: str, *, hosts: dict[str, Any] | None = None, shuffled: bool = False) -> Study:
    """Return a short study of a shipped design, optionally with more hosts or reversed mappings."""
    name, spec = load_design(design, SETS.get(design, ()))
    profile_name, profile = load_profile("cloud-2015")
    if hosts or shuffled:
        plain = as_file(spec)
        plain["hosts"].update(hosts or {})
        spec = DesignSpec.model_validate_json(
            json.dumps(reverse_keys(plain) if shuffled else plain)
        )
    if shuffled:
        faults = dict(reversed(profile.faults.items()))
        profile = profile.model_copy(update={"faults": faults})
        assert isinstance(profile, ProfileSpec)
    return Study((StudyPoint(name, spec, profile_name, profile),), RUNS, 7, days(design) * DAY_NS)


def as_file(spec: DesignSpec) -> Any:
    return YAML(typ="safe").load(resolved_yaml(spec))


def reverse_keys(value: Any) -> Any:
    """Reverse the order of every mapping, recursively; lists are unchanged."""
    if isinstance(value, dict):
        return {key: reverse_keys(value[key]) for key in reversed(list(value))}
    return value


@cache
def reference(design: str) -> Tables:
    return run_study(study(design)).tables


def assert_same(first: Tables, second: Tables) -> None:
    for table, expected in zip(first, second, strict=True):
        assert len(table) == len(expected)
        assert table.equals(expected)


@pytest.mark.parametrize("design", one_in(3, ["deck-full", "deck-redis", "sentinel-3-hosts"]))
def test_the_order_of_entries_changes_nothing(design: str) -> None:
    """If this fails, sorting a file, or adding a host above another, would change the numbers of
    the review.
    """
    assert len(reference("deck-redis").incidents) > 0
    assert_same(reference(design), run_study(study(design, shuffled=True)).tables)


def test_the_full_design_exercises_all_components() -> None:
    """If this fails, the invariance tests would not cover operators, DNS, buffers or MySQL."""
    (runs,) = [reference("deck-full").runs]
    sums = runs[["interventions", "hosts_rewrites", "requests_saved", "failovers_true", "pages"]]
    assert (sums.sum() > 0).all(), sums


@pytest.mark.parametrize(
    ("design", "chunk_runs"),
    [("deck-redis", 2), ("deck-full", 1)],
)
def test_the_size_of_a_chunk_changes_nothing(design: str, chunk_runs: int) -> None:
    """If this fails, a faster machine, which makes larger chunks, would give other numbers."""
    assert_same(
        reference(design), run_study(study(design), Execution(chunk_runs=chunk_runs)).tables
    )


@pytest.mark.parametrize(
    "design", [pytest.param("deck-redis", marks=pytest.mark.slow), "deck-full"]
)
def test_the_number_of_workers_changes_nothing(design: str) -> None:
    """If this fails, a laptop and a server would give different results for the same study."""
    assert_same(
        reference(design), run_study(study(design), Execution(workers=2, chunk_runs=1)).tables
    )


@pytest.mark.parametrize(
    ("design", "hash_seed"),
    [
        pytest.param("deck-redis", "1", marks=pytest.mark.slow),
        pytest.param("deck-redis", "2", marks=pytest.mark.slow),
        ("deck-full", "3"),
    ],
)
def test_hash_randomisation_changes_nothing(design: str, hash_seed: str, tmp_path: Path) -> None:
    """If this fails, iteration over a set would make the same command give different numbers."""
    command = [sys.executable, "-m", "sengu", "run", design]
    command += ["--profile", "cloud-2015", "--years", str(RUNS), "--seed", "7"]
    command += ["--horizon", f"{days(design)}d", "--workers", "1", "--out", str(tmp_path)]
    command += [word for text in SETS.get(design, ()) for word in ("--set", text)]
    environment = {**os.environ, "PYTHONHASHSEED": hash_seed}
    subprocess.run(command, check=True, env=environment, capture_output=True)
    assert_same(reference(design), read_tables(tmp_path))


def test_an_unused_host_does_not_affect_the_others() -> None:
    """If this fails, adding a host would change all random numbers, so designs could not be
    paired.
    """
    unused = {"zz": {"site": "lan", "boot": "30s"}, "00": {"site": "lan", "boot": "30s"}}
    alone = reference("sentinel-3-hosts")
    more = run_study(study("sentinel-3-hosts", hosts=unused)).tables
    assert alone.runs[OUTCOMES].equals(more.runs[OUTCOMES])
    assert (more.runs["faults"] >= alone.runs["faults"]).all()
