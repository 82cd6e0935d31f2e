"""The benchmark of ``question.py`` in AvailSim4, which reads and writes spreadsheets."""

import contextlib
import io
from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

lazy import openpyxl
lazy import pandas as pd
lazy from availsim4core.main import start

from tests.benchmarks.peers.question import MTBF_H, MTTR_H, NEEDED, NODES, YEAR_H, Estimate

_ARCHITECTURE: Final = (
    *("COMPONENT_NAME", "COMPONENT_TYPE", "COMPONENT_NUMBER", "CHILDREN_NAME", "CHILDREN_LOGIC"),
    *("IN_MRU", "TRIGGER_MRU"),
)
_MODES: Final = (
    *("FAILURE_MODE_NAME", "FAILURE_LAW", "FAILURE_PARAMETERS", "REPAIR_LAW", "REPAIR_PARAMETERS"),
    *("TYPE_OF_FAILURE", "HELD_BEFORE_REPAIR", "INSPECTION_NAME", "PHASE_NAME"),
    *("NEXT_PHASE_IF_FAILURE", "PHASE_CHANGE_TRIGGER", "HELD_AFTER_REPAIR"),
)
_EMPTY: Final = {
    "PHASES": ("PHASE_NAME", "PHASE_LAW", "PHASE_PARAMETERS", "NEXT_DEFAULT_PHASE", "FIRST_PHASE",
               "NEXT_DEFAULT_PHASE_IF_FAILURE"),
    "MRU": ("MRU_NAME", "MRU_LAW", "MRU_PARAMETERS", "MRU_SCHEDULE",
            "LOWEST_COMMON_ANCESTOR_SCOPE", "TRIGGERING_STATUS"),
    "INSPECTIONS": ("INSPECTION_NAME", "INSPECTION_PERIOD", "INSPECTION_DURATION"),
    "ROOT_CAUSE_ANALYSIS": ("TRIGGERING_COMPONENT_NAME", "TRIGGERED_BY_COMPONENT_STATUS",
                            "TRIGGERED_IN_PHASE"),
    "PHASE_JUMP": ("TRIGGERING_COMPONENT_NAME", "TRIGGERED_BY_COMPONENT_STATUS", "FROM_PHASE",
                   "TO_PHASE"),
}  # fmt: skip


def ask(replications: int, seed: int) -> Estimate:
    """Simulate ``replications`` years. AvailSim4 reports no standard error, so that is NaN."""
    with TemporaryDirectory(prefix="availsim4-") as temporary:
        directory = Path(temporary)
        _write(directory / "system.xlsx", _make_system_sheets())
        _write(directory / "simulation.xlsx", _make_simulation_sheet(replications, seed))
        with contextlib.redirect_stdout(io.StringIO()):
            start(
                str(directory / "simulation.xlsx"), str(directory / "system.xlsx"), str(directory)
            )
        return _read(directory)


def _make_system_sheets() -> dict[str, list[Sequence[object]]]:
    nodes = [f"N{number}" for number in range(NODES)]
    logic = f"{NEEDED}OO{NODES}"
    tree: list[Sequence[object]] = [_ARCHITECTURE]
    tree.append(("ROOT", "compound", 1, ",".join(nodes), logic, "none", "none"))
    tree += [(node, "basic", 1, "none", "none", "none", "none") for node in nodes]
    distributions: tuple[object, ...] = (
        "wear",
        "exp",
        MTBF_H,
        "exp",
        MTTR_H,
        "detectable",
        "NEVER_HELD",
    )
    mode = (*distributions, "none", "none", "none", "after_repair", "never_held")
    return {
        "ARCHITECTURE": tree,
        "FAILURE_MODE_ASSIGNMENTS": [
            ("COMPONENT_NAME", "FAILURE_MODE_NAME"),
            *((node, "wear") for node in nodes),
        ],
        "FAILURE_MODES": [_MODES, mode],
        **{name: [headers] for name, headers in _EMPTY.items()},
    }


def _make_simulation_sheet(replications: int, seed: int) -> dict[str, list[Sequence[object]]]:
    headers = (
        *("SIMULATION_TYPE", "MIN_NUMBER_OF_SIMULATION", "MAX_NUMBER_OF_SIMULATION"),
        *("CONVERGENCE_MARGIN", "MAX_EXECUTION_TIME", "SEED", "DIAGNOSTICS"),
        "SIMULATION_DURATION",
    )
    values = ("MONTE_CARLO", replications, replications, 0, 100_000, seed, '["SUMMARY"]', YEAR_H)
    return {"SIMULATION": [headers, values]}


def _write(path: Path, sheets: dict[str, list[Sequence[object]]]) -> None:
    book = openpyxl.Workbook()
    book.remove(book.active)
    for name, rows in sheets.items():
        sheet = book.create_sheet(name)
        for row in rows:
            sheet.append(list(row))
    book.save(path)


def _read(directory: Path) -> Estimate:
    (file,) = (
        path for path in directory.glob("*.xlsx") if path.stem not in ("system", "simulation")
    )
    summary = pd.read_excel(file, sheet_name="RESULTS_ROOT_SUMMARY").iloc[0]
    return Estimate(1 - float(summary["availability"]), float("nan"))
