"""Simulate runs of a design under a profile, and return their table rows."""

import traceback
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from sengu.experiments.simulation.recording.driven_world import DrivenWorld, RunConfig, build_run
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.simulation.recording.rows import (
    Row,
    RunKey,
    cause_rows,
    incident_rows,
    load_rows,
    run_row,
    stage_rows,
    store_rows,
)
from sengu.models.script.code import CodeError
from sengu.sim.trace import Record


class RunRecord(NamedTuple):
    """The rows of one run by table, and its trace if one was requested."""

    rows: dict[str, list[Row]]
    trace: list[Record]

    @property
    def run(self) -> Row:
        """The row of ``runs``."""
        return self.rows["runs"][0]


def simulate(
    config: RunConfig, run: DrivenWorld | None = None, *, traced: bool = False
) -> RunRecord:
    """Simulate one run, in the existing world ``run`` if given. Model errors propagate."""
    world, recorder = run or build_run(config, traced=traced)
    world.kernel.run_until(config.end_ns)
    recorder.close()

    point = RunKey(config.design_name, config.profile_name, config.replication)
    rows = {
        "runs": [run_row(point, recorder)],
        "incidents": incident_rows(point, recorder),
        "causes": cause_rows(point, recorder),
        "loads": load_rows(point, recorder),
        "stages": stage_rows(point, recorder),
        "stores": store_rows(point, recorder),
    }
    return RunRecord(rows, world.trace.records)


def simulate_all(configs: Iterable[RunConfig]) -> Iterator[RunRecord]:
    """Simulate runs of one design and profile; runs of the same service life share their world.

    A failure becomes a row with the status "failed" and its traceback. An error in a user's script
    raises CodeError instead, because it would occur in every run.
    """
    run: DrivenWorld | None = None
    next_replication = 0

    for config in configs:
        try:
            continues_life = config.earlier_runs > 0 and config.replication == next_replication
            if run is not None and continues_life:
                run.recorder.start_next_run()
            else:
                run = None  # Release the previous world, so that it can be collected.
                collect_after_run()
                run = build_run(config)
            record = simulate(config, run)
        except CodeError:
            raise
        except Exception:
            point = RunKey(config.design_name, config.profile_name, config.replication)
            row = {**point.columns(), "status": "failed", "error": f"run: {traceback.format_exc()}"}
            record = RunRecord(rows={"runs": [row]}, trace=[])
            run = None

        next_replication = config.replication + 1
        yield record
