"""The cell of a fault has its usual outcome, and at most one remark."""

from dataclasses import replace

import pytest

from sengu.experiments.estimate.fault_trials import ComparedFault
from sengu.experiments.outcomes.fault import lose_host
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.results.metrics import DOWNTIME
from tests.support.given_sweeps import given_sweep, scorecard_of
from tests.support.made_up_trials import DOWN, HALF_DOWN, NONE, QUICK, SLOW, SPLIT, outage
from tests.support.single_faults import make_outcome


def read_cells(*columns, fault="down a", **fields):
    """Return the cells of some designs, given the trials of each."""
    results = {
        f"d{number}": replace(TrialSummary(make_outcome(fault, *trials)).detach(), **fields)
        for number, trials in enumerate(columns)
    }
    row = ComparedFault(lose_host("a"), results)
    points = given_sweep(list(results), {DOWNTIME: [9] * len(results)}, compared=[row])
    return scorecard_of(points).grid.rows[0].cells


@pytest.mark.parametrize(
    ("trials", "text", "remarks"),
    [
        ([*map(outage, (20, 22, 40))], "22 s", []),
        ([*map(outage, (35, 36, 36, 37, 290, 310))], "36 s", ["5 min in 1 of 3"]),
        ([*map(outage, (35, 37, 290, 310))], "300 s", ["36 s in 1 of 2"]),
        ([QUICK] * 27 + [DOWN] * 3, "20 s", []),
        ([QUICK] * 98 + [DOWN] * 2, "20 s", []),
        ([QUICK] * 80 + [SLOW] * 10 + [DOWN] * 10, "20 s", ["down in 1 of 10"]),
        ([SPLIT] * 69 + [QUICK] * 31, "20 s", ["then two masters in 2 of 3"]),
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


def test_an_outage_that_begins_with_the_repair_is_named_last():
    """The second master would seem to appear only after the repair."""
    (cell,) = read_cells([replace(DOWN, one_master="after repair")], is_down_after_repair=True)
    assert (cell.text, cell.remarks) == ("two masters, down", ["after the repair"])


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
