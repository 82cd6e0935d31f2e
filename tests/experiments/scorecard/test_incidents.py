"""The cell of a fault has its usual outcome, and the gravest other one."""

import json
from dataclasses import replace

import pytest

import sengu
from sengu.experiments.estimate.fault_trials import ComparedFault
from sengu.experiments.outcomes.fault import Fault, lose_host, lose_site
from sengu.experiments.outcomes.fault_result import FaultResult, Harm
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.scorecard.table import _write_cell
from sengu.experiments.study.plan import StudyPoint
from tests.support.given_sweeps import compare_points, given_fault, given_sweep, scorecard_of
from tests.support.made_up_trials import (
    DOWN,
    HALF_DOWN,
    MOVED,
    NONE,
    QUICK,
    SLOW,
    SPLIT,
    TWO,
    outage,
)
from tests.support.single_faults import make_outcome


def read_cells(*columns, fault="down a", **fields):
    """Return the cells of some designs, given the trials of each."""
    results = {
        f"d{number}": replace(TrialSummary(make_outcome(fault, *trials)).detach(), **fields)
        for number, trials in enumerate(columns)
    }
    row = given_fault(lose_host("a"), results)
    points = given_sweep(list(results), {DOWNTIME: [9] * len(results)}, compared=[row])
    return scorecard_of(points).grid.rows[0].cells


@pytest.mark.parametrize(
    ("trials", "text", "remarks"),
    [
        ([*map(outage, (20, 22, 40))], "22 s", []),
        ([*map(outage, (35, 36, 36, 37, 290, 310))], "36 s", ["300 s in 2 of 6"]),
        ([*map(outage, (35, 37, 290, 310))], "300 s", ["36 s in 2 of 4"]),
        ([QUICK] * 27 + [DOWN] * 3, "20 s", ["down in 10 %"]),
        ([QUICK] * 98 + [DOWN] * 2, "20 s", []),
        ([QUICK] * 80 + [SLOW] * 10 + [DOWN] * 10, "20 s", ["down in 10 %"]),
        ([SPLIT] * 69 + [QUICK] * 31, "20 s", ["then two masters in 69 %"]),
        (
            [
                replace(SPLIT, total_downtime_s=s, splits_after_repair=True)
                for s in [114] * 11 + [960] * 9
            ],
            "114 s",
            ["two masters after the repair", "16 min in 45 %"],
        ),
        ([HALF_DOWN] * 3 + [QUICK], "half down", ["until the repair, in 3 of 4"]),
    ],
)
def test_a_cell_names_the_rarer_outcome_that_matters_most(trials, text, remarks):
    """A median would hide failovers that take minutes, or a harm of some trials seem certain."""
    (cell,) = read_cells(trials)
    assert (cell.text, list(cell.remarks)) == (text, remarks)


def test_an_outage_that_an_operator_would_end_says_so():
    """A manual failover would seem to wait for the repair of the host."""
    (cell,) = read_cells([DOWN], yields_to_operator=True)
    assert cell.remarks == ["until an operator acts"]

    (cell,) = read_cells([replace(DOWN, one_master="after repair")], yields_to_operator=True)
    assert (cell.text, cell.remarks) == ("down, two masters", ["until repaired or worked around"])


def test_an_outage_that_begins_with_the_repair_is_named_last():
    """The second master would seem to appear only after the repair."""
    (cell,) = read_cells([replace(DOWN, one_master="after repair")], is_down_after_repair=True)
    assert (cell.text, cell.remarks) == ("two masters", ["down after the repair"])


def test_a_fault_without_an_outage_needs_no_further_trials():
    """The same new outage would be marked in one row, and not in the next."""
    cells = read_cells([NONE] * 8, [NONE] * 3 + [outage(11)] * 27)
    assert [cell.mark for cell in cells] == ["", "worse"]


def test_a_marked_cell_shows_the_quantity_that_was_judged():
    """Two equal tiles would have different marks."""
    columns = ([replace(SPLIT, total_downtime_s=wait_s)] for wait_s in (34, 44))
    before, after = read_cells(*columns, fault="isolate a")
    assert (before.text, after.text, after.mark) == ("two masters", "two masters", "worse")
    assert before.remarks[0].endswith("outage: 34 s") and after.remarks[0].endswith("outage: 44 s")


HARMLESS = FaultResult(trials=8)
STAYS_DOWN = FaultResult(trials=8, shares=frozendict({Harm.DOWN: 1.0}))
HALF = replace(STAYS_DOWN, down_share=0.5)
SPLITS = FaultResult(trials=8, shares=frozendict({Harm.TWO_MASTERS: 1.0}))


@pytest.mark.parametrize(
    ("today", "changed", "cells"),
    [
        (
            (HARMLESS, STAYS_DOWN),
            (HARMLESS, HARMLESS),
            ["no outage; down if b is master", "better: no outage"],
        ),
        (
            (STAYS_DOWN, HARMLESS),
            (STAYS_DOWN, STAYS_DOWN),
            ["down until the repair; no outage if b is master", "worse: down until the repair"],
        ),
        (
            (SPLITS, HARMLESS),
            (HARMLESS, SPLITS),
            [
                "two masters until the repair; no outage if b is master",
                "trade-off: no outage; two masters if b is master",
            ],
        ),
    ],
)
def test_a_cell_and_its_mark_cover_every_placement(today, changed, cells):
    """A slide would show only the placement in which a design is safe."""
    columns = {"today": today, "changed": changed}
    row = given_fault(
        lose_site("west"),
        {name: initial for name, (initial, _) in columns.items()},
        {name: {MOVED: moved} for name, (_, moved) in columns.items()},
    )
    reopened = ComparedFault.from_json(json.loads(json.dumps(row.to_json())))

    for each in (row, reopened):
        scorecard = scorecard_of(given_sweep(list(columns), {DOWNTIME: [9, 9]}, compared=[each]))
        written = [_write_cell(cell, has_bounds=False) for cell in scorecard.grid.rows[0].cells]
        assert written == cells
        assert scorecard.json()["rows"][0]["cells"][1]["mark"] in ("better", "worse")


def read_fatal(results, shown=()):
    """Return the line on the lasting harms of a design, given the results of some faults."""
    design = sengu.design(TWO).spec
    point = StudyPoint("d", design, "p", sengu.profile("two-regions").spec)
    fatal = [given_fault(fault, {"d": result}) for fault, result in results.items()]
    points = given_sweep(["d"], {DOWNTIME: [9]}, inputs={"d": point}, fatal=fatal)
    return replace(compare_points(points), rows=[*shown, DOWNTIME]).scorecard.notes[-1]


def test_still_fatal_has_the_gravest_harm_and_the_likeliest():
    """Two outages would hide a split brain, or two rare split brains the outage of every year."""
    cut = Fault("cut", "pair", ("east", "west"))
    results = {lose_site("east"): SPLITS, lose_site("west"): SPLITS, cut: HALF}
    results[lose_host("c")] = STAYS_DOWN
    assert read_fatal(results) == (
        "Still fatal: site east is lost (once in 100 years, two masters); "
        "link east-west is cut (once in 4 years, half down)"
    )


def test_a_brief_fault_does_not_hide_the_lasting_one():
    """A row for a cut of 20 s would make the design's main danger look harmless."""
    cut = Fault("cut", "pair", ("east", "west"))
    brief = given_fault(cut, {"d": HARMLESS}, clause="for 20s")
    assert "link east-west is cut (once in 4 years, two masters)" in read_fatal(
        {cut: SPLITS}, [brief]
    )
