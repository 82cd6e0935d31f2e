"""The incidents that a study stored as English phrases open with the same cells."""

import json

import pytest

import sengu
from sengu.experiments.estimate.context import read_context
from sengu.experiments.estimate.fault_trials import ComparedFault
from sengu.experiments.migration.incident_cells import migrate_incident, migrate_placements
from sengu.experiments.results.metrics import DOWNTIME
from tests.support.given_sweeps import given_sweep, scorecard_of
from tests.support.paths import STORED_STUDIES

DOCUMENT = {"designs": {"d": {"hosts": {"a": {"site": "eu-1a"}, "b": {"site": "eu-1b"}}}}}


@pytest.mark.filterwarnings("ignore::UserWarning")
def test_a_stored_comparison_keeps_its_cells():
    """An upgrade would drop the single faults of a saved study, or change their marks."""
    study = STORED_STUDIES / "0.19.0-incidents"
    stored = json.loads((study / "study-context.json").read_text())["incidents"]
    rows = [row for row in sengu.open_study(study).scorecard.json()["rows"] if row["fault"]]

    for row, (_, fault, placement, cells, _) in zip(rows, stored, strict=True):
        assert (row["fault"], row["placement"]) == (fault, placement)
        for cell in row["cells"]:
            wait_s, harm, remarks, trials, mark = cells[cell["design"]]
            assert cell["text"] == (harm or f"{wait_s:.0f} s")
            assert (cell["remarks"], cell["trials"], cell["mark"]) == (remarks, trials, mark)

    # The release called this row "Host a dies".
    assert rows[-1]["label"] == "Site east is lost"


@pytest.mark.parametrize(
    ("wait_s", "harm", "remarks", "line"),
    [
        (0.0, "", [], "no outage"),
        (
            91.0,
            "",
            ["then two masters", "down in 1 of 10", "16 min in 1 of 10"],
            "91 s; two masters after the repair; down in 10 %; 16 min in 10 %",
        ),
        (20.0, "", ["then two masters in 3 of 4"], "20 s; two masters after the repair in 75 %"),
        (
            20.0,
            "",
            ["3,700 writes lost", "no outage in 1 of 3"],
            "20 s; 3,700 writes lost; no outage in 33 %",
        ),
        (20.0, "", ["1.2 million writes lost"], "20 s; 1.2 million writes lost"),
        (200.0, "", ["for a third of the users"], "200 s; for a third of the users"),
        (200.0, "", ["for 40 % of the users"], "200 s; for 40 % of the users"),
        (
            None,
            "two thirds down, two masters",
            ["until an operator acts"],
            "two thirds down, two masters; until an operator acts",
        ),
        (
            None,
            "20 % down",
            ["until the repair, in 5 of 6"],
            "20 % down; until the repair, in 83 %",
        ),
        (None, "down", ["after the repair"], "down; after the repair"),
        (
            None,
            "two masters in 2 of 3",
            ["until the repair", "half down in 1 of 4"],
            "two masters in 67 %; until the repair; half down in 25 %",
        ),
        (None, "all data lost", [], "all data lost"),
    ],
)
def test_each_phrase_is_read_back(wait_s, harm, remarks, line):
    """A phrase that the release could write would be lost, or stop the study from opening."""
    cells = {"d": [wait_s, harm, remarks, 120, "worse"]}
    stored = migrate_incident(["", "cut eu-1a-eu-1b", "shop on b", cells, False], DOCUMENT)
    row = ComparedFault.from_json(json.loads(json.dumps(migrate_placements(stored))))
    assert (row.fault.names, row.placement.name) == (("eu-1a", "eu-1b"), "shop on b")

    points = given_sweep(["today", "d"], {DOWNTIME: [9, 9]}, compared=[row])
    _, cell = scorecard_of(points).grid.rows[0].cells
    assert (cell.value, cell.mark) == (wait_s, "worse")
    assert "; ".join([cell.text, *cell.remarks]) == line


@pytest.mark.filterwarnings("ignore::UserWarning")
@pytest.mark.parametrize("name", ["0.20.0-constrained-comparison", "0.20.0-itemised-sweep"])
def test_the_results_of_one_placement_open_whole(name):
    """An upgrade would drop a number of format 12, or move a row to another placement."""
    stored = json.loads((STORED_STUDIES / name / "study-context.json").read_text())
    context = read_context(STORED_STUDIES / name)
    assert stored["compared"]

    rows = [*context.compared, *context.fatal]
    for row, old in zip(rows, [*stored["compared"], *stored.get("fatal", ())], strict=True):
        new = json.loads(json.dumps(row.to_json()))
        assert (new["fault"], new["placement"]) == (old["fault"], old["placement"])
        for design, result in old["results"].items():
            ((_, converted),) = new["results"][design]
            assert converted.items() >= result.items()
