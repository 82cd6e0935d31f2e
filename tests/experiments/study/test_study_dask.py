"""Studies on a Dask cluster: identical tables, and one-line errors."""

import pickle
from concurrent.futures import BrokenExecutor
from pathlib import Path

import pytest

from sengu.experiments.errors import StudyRefused
from sengu.experiments.results.schema import RECORDED_TABLES
from sengu.experiments.spec.catalogue import load_design, load_profile
from sengu.experiments.study.execution import Execution, run_study
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.experiments.version import source_digest
from sengu.experiments.workers.dask_cluster import (
    LOCAL,
    ClusterLost,
    dask_executor,
    run_if_same_source,
)
from sengu.experiments.workers.pool import pack_call
from sengu.sim.clock import NS_PER_S

DAY_NS = 86_400 * NS_PER_S


def study() -> Study:
    point = StudyPoint(*load_design("deck-redis"), *load_profile("cloud-2015"))
    return Study((point,), 8, 3, 20 * DAY_NS)


def read_table_bytes(directory: Path) -> list[bytes]:
    return [(directory / f"{name}.parquet").read_bytes() for name in RECORDED_TABLES]


@pytest.mark.slow
def test_a_cluster_writes_identical_tables(tmp_path: Path) -> None:
    """If this fails, a study would give different results on a cluster and on a laptop."""
    alone, cluster = tmp_path / "alone", tmp_path / "cluster"
    run_study(study(), Execution(), directory=alone)
    run_study(study(), Execution(2, 2, dask="local"), directory=cluster)
    assert read_table_bytes(cluster) == read_table_bytes(alone)


@pytest.mark.slow
def test_two_local_clusters_do_not_conflict() -> None:
    """If this fails, the second study would begin with Dask's warning that a port is in use."""
    with dask_executor(LOCAL, 1) as (first, _), dask_executor(LOCAL, 1) as (second, _):
        assert [executor.submit(len, "abc").result(60) for executor in (first, second)] == [3, 3]


def test_an_unreachable_scheduler_is_reported(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a wrong address would end in Dask's tracebacks, or leave a partial study."""
    monkeypatch.setattr("sengu.experiments.workers.dask_cluster._TIMEOUT_S", 0.2)
    out = tmp_path / "results"
    with pytest.raises(StudyRefused, match="cannot reach the scheduler"):
        run_study(study(), Execution(dask="tcp://127.0.0.1:1"), directory=out)
    assert not out.exists()


@pytest.mark.parametrize("address", ["", "scheduler", "http://127.0.0.1:1", "tcp://:", 5])
def test_an_invalid_address_is_refused_at_once(address: str) -> None:
    """If this fails, Dask would report it only after half a minute, with a traceback."""
    with (
        pytest.raises(StudyRefused, match=r"expected an address such as tcp://"),
        dask_executor(address, 1),
    ):
        raise AssertionError


def test_a_worker_with_another_source_is_refused() -> None:
    """If this fails, some of the years would come from a different version."""
    call = pickle.dumps(pack_call(max, 2, 3))
    assert run_if_same_source(source_digest(), call) == 3
    with pytest.raises(StudyRefused, match="a worker has a different sengu"):
        run_if_same_source("0" * 16, call)


def test_a_lost_cluster_ends_a_study_like_a_killed_worker() -> None:
    """If this fails, finished chunks would be saved when a pool breaks, but not when a cluster
    does.
    """
    assert issubclass(ClusterLost, BrokenExecutor)
