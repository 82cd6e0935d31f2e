"""Ctrl-C in the middle of a service life saves the years that have finished."""

import os
import shutil
import signal
import time
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from sengu.experiments.simulation.recording import simulation
from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.study import chunk_work, execution
from sengu.experiments.study.chunk_files import CHUNKS, PackedChunk, count_saved_runs, list_chunks
from sengu.experiments.study.execution import Execution, end_study, resume_study, run_study
from sengu.experiments.study.plan import Chunk
from sengu.experiments.workers import pool as workers
from tests.support.small_study import study, tables_of

STUDY = replace(study(years=13), points=study().points[:1], life_runs=10)


@pytest.fixture(autouse=True)
def _default_handler() -> Iterator[None]:
    """Handle SIGINT as a foreground command does, however the suite was started."""
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, previous)


def interrupt_third_year(pid: int, marker: Path, configs: tuple[RunConfig, ...]) -> PackedChunk:
    """Run a chunk whose third year never ends; interrupt ``pid`` once both lives are there."""
    simulate = simulation.simulate

    def simulate_or_block(config: RunConfig, *args: Any) -> simulation.RunRecord:
        if config.earlier_runs < 2:
            return simulate(config, *args)
        if config.replication == 2:
            while pid != os.getpid() and not marker.exists():
                time.sleep(0.01)
            os.kill(pid, signal.SIGINT)
        marker.touch()
        while True:
            time.sleep(0.01)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(simulation, "simulate", simulate_or_block)
        return chunk_work.run_and_pack(configs)


@pytest.mark.parametrize("processes", [1, pytest.param(2, marks=pytest.mark.slow)])
def test_the_finished_years_of_a_life_are_saved(processes: int, tmp_path: Path) -> None:
    """If this fails, Ctrl-C would lose up to ten years for each worker, or change the results."""
    resumed, as_is, whole = (tmp_path / name for name in ("resumed", "as-is", "whole"))
    with pytest.MonkeyPatch.context() as patch, pytest.raises(KeyboardInterrupt):
        patch.setattr(workers, "_STARTUP_S", 0.0)
        work = partial(interrupt_third_year, os.getpid(), tmp_path / "marker")
        patch.setattr(execution, "run_and_pack", work)
        run_study(STUDY, Execution(processes), directory=resumed)
    assert sorted(list_chunks(resumed / CHUNKS)) == [Chunk(0, 0, 1), Chunk(0, 10, 11)][:processes]

    shutil.copytree(resumed, as_is)
    (summary,) = end_study(as_is).summaries()
    assert summary.runs == 2 * processes

    resume_study(resumed, Execution())
    run_study(STUDY, directory=whole)
    assert tables_of(resumed) == tables_of(whole)


def test_ctrl_c_waits_for_the_years_to_be_packed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, Ctrl-C just after the last year of a life would lose all ten."""
    pack = chunk_work.pack_tables

    def interrupt_and_pack(tables: Any) -> tuple[bytes, ...]:
        signal.raise_signal(signal.SIGINT)
        return pack(tables)

    monkeypatch.setattr(chunk_work, "pack_tables", interrupt_and_pack)
    with pytest.raises(KeyboardInterrupt):
        run_study(STUDY, directory=tmp_path)
    assert count_saved_runs(tmp_path) == 10
