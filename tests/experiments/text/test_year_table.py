"""The tables of the first screen name each data store, and fit a terminal."""

import re

import pytest

import sengu
from sengu.experiments.assessment.verdict.verdict import design_verdict
from sengu.experiments.display.number_table import compact_table
from sengu.experiments.display.rendering import render_text
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.results.metrics import (
    DOWNTIME,
    HARM,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
)
from sengu.experiments.text.estimates.year_table import YearColumn, read_year, year_table
from tests.support.single_faults import outcome_rows, survey

STORES = {f"customer-sessions-europe-{number}": 600.0 * number for number in range(6)}
WIDE = YearColumn(
    estimates=dict.fromkeys(HARM, "1 h 40 min (1 h 30 min to 1 h 50 min)")
    | {SPLIT_BRAIN_RISK: "88 % (83 to 95 %)"},
    ranges=dict.fromkeys(HARM, "1 h 5 min to 5 h 50 min"),
    by_store={SPLIT_BRAIN: STORES, WRITES_LOST: STORES},
    risk_label="split-brain risk (over 60 s)",
    total_downtime_s=6000.0,
    split_s=6000.0,
    written_s=660.0,
)

TWO_STORES = sengu.parse_design("""
hosts: {east: [a], west: [b, c, d]}
redis: {sessions: [a, b], orders: [d]}
sentinel: {sessions: [a, b, c]}
applications:
  web: {instances: [a, b], stores: [sessions]}
  shop: {instances: [c], stores: [orders]}
""")


@pytest.mark.parametrize("width", [80, 100])
@pytest.mark.parametrize("count", [1, 2, 5])
def test_no_name_or_figure_is_broken(width, count):
    """A narrow terminal would cut a headline figure in two."""
    designs = {f"the-design-of-next-year-{number}": WIDE for number in range(count)}
    text = render_text([year_table("our-two-server-rooms-2026", designs)], width)
    assert max(map(len, text.splitlines())) <= width
    assert text.count("1 h 40 min") == text.count("(1 h 30 min to 1 h 50 min)") == 3 * count
    assert WIDE.ranges[DOWNTIME] in text
    assert [store for store in STORES if store in text] == [*STORES][3:]


def test_long_names_move_the_labels_above_the_cells():
    """The table would be split in three, each with all the labels."""
    store = next(iter(STORES))
    row = [f"host a ({store}) dies", "32 s, up to 34 s", f"{store}: 11 s", f"{store}: 7,600"]
    table = compact_table(["title", "outage", "split", "lost"], row, text_columns=None)
    _, _, label, *cells = render_text([table], 80).splitlines()
    assert label == f"  {row[0]}"
    assert len(cells) == 2 and cells[0].count(store) == 2 and len(cells[0]) <= 80


def test_a_remark_spans_the_columns_and_markup_stays_text():
    """A long remark would widen the first column, or a name would be read as a style."""
    table = compact_table(["title", "n"], ["[red]a", "10"], ["a remark that is long"])
    assert render_text([table]).splitlines() == [
        "title       n",
        "  [red]a   10",
        "  a remark that is long",
    ]


def test_the_verdict_names_the_harmed_store():
    """A split brain of the sessions would be taken for one of the orders."""
    outcomes = survey(TWO_STORES, "cut east-west")
    rows = outcome_rows(TWO_STORES, design_verdict(TWO_STORES.spec, outcomes, []))
    assert rows["east-west is cut"].startswith("two masters of sessions")


@pytest.mark.usefixtures("few_trials")
def test_run_and_the_screen_print_the_same_rows():
    """One of them would answer as if there were a single store."""
    cut = {"fault": "cut", "on": "site-paths", "mtbf": "1y", "mttr": "10min"}
    profile = sengu.profile({"faults": {"link-down": cut}})
    year = estimate_year(sengu.design(TWO_STORES).spec, profile.spec)
    screen = render_text([year_table(profile.name, {"": read_year(year)})])
    assert len(re.findall(r"(?m)^    sessions \d.*, orders none seen", screen)) == 3
    assert "; clients write to both masters for " in screen
    printed = " ".join(str(sengu.run(TWO_STORES, profile, workers=1)).split())
    assert all(" ".join(line.split()) in printed for line in screen.splitlines())
    assert "link-down each link, 1 year" in printed
    assert "Main cause" not in printed
