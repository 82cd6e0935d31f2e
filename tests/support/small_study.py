"""A study that takes a fraction of a second, and a way to interrupt it."""

from pathlib import Path

import pytest

from sengu.experiments.results.schema import RECORDED_TABLES
from sengu.experiments.spec.catalogue import load_design, load_profile
from sengu.experiments.study.execution import Execution, run_study
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.sim.clock import NS_PER_S

DAY_NS = 86_400 * NS_PER_S
FILES = tuple(RECORDED_TABLES)


def study(*, years: int = 4, seed: int = 3) -> Study:
    """Return a study of two designs over four days; each run takes about 20 ms."""
    profile = load_profile("cloud-2015")
    names = ("deck-redis", "sentinel-3-hosts")
    points = tuple(StudyPoint(*load_design(name), *profile) for name in names)
    return Study(points, years, seed, 4 * DAY_NS)


def tables_of(directory: Path) -> dict[str, bytes]:
    """Return the bytes of each Parquet file."""
    return {name: (directory / f"{name}.parquet").read_bytes() for name in FILES}


class SimulatedInterrupt(KeyboardInterrupt):
    """A simulated Ctrl-C."""


def interrupted(directory: Path, after_runs: int, *, chunk_runs: int = 1) -> None:
    """Start the study, and interrupt it after this many runs."""
    done = 0

    def count(runs: int) -> None:
        nonlocal done
        done += runs
        if done >= after_runs:
            raise SimulatedInterrupt

    with pytest.raises(SimulatedInterrupt):
        run_study(study(), Execution(chunk_runs=chunk_runs, finished=count), directory=directory)
