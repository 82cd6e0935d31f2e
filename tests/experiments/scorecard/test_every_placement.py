"""No cell shows a fault more kindly than fresh trials find it, wherever the master is."""

from random import Random

import pytest

import sengu
from sengu.experiments.outcomes.failure_modes import parse_failure_mode
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.outcomes.gravity import GRAVEST_FIRST
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.survey import survey_with
from sengu.experiments.outcomes.trial_summary import TrialSummary
from tests.support.parameters import seeds_by_tier

PROFILE = {
    "faults": {
        "crash": {"fault": "down", "on": "hosts", "mtbf": "2y", "mttr": "20min"},
        "line": {"fault": "cut", "on": "site-paths", "mtbf": "3y", "mttr": "10min"},
    },
}
FRESH_SEEDS = range(1000, 1006)
WORDS = {
    Harm.DATA_LOST: ["all data lost"],
    Harm.TWO_MASTERS: ["two masters"],
    Harm.DOWN: ["down", "no failover"],
}


def draw_designs(seed):
    """Return a Redis design on two sites, and the same with a random edit."""
    random = Random(seed)
    sites = {"a": "east", "b": "west", "c": random.choice(["east", "west"])}
    today = sengu.design({
        "hosts": sites,
        "redis": {"shop": ["a", "b"]},
        "sentinel": {"shop": {"processes": ["a", "b", "c"]}},
        "applications": {"web": random.choice([["a", "b"], ["c"], ["b", "c"]])},
    })  # fmt: skip
    edits = [
        ("sentinel.shop.processes", ["a", "b", "b"]),
        ("redis.shop.min-replicas-to-write", 1),
        ("sentinel.shop.quorum", 3),
        ("hosts.c", "north"),
        ("hosts.c", "west" if sites["c"] == "east" else "east"),
    ]
    return {"today": today, "edited": today.set(*edits[seed % len(edits)])}


def inject_everywhere(design, fault, *, follows_master):
    """Return the lasting harms that most fresh trials have, in any placement."""
    harms = set()
    for placement in (INITIAL, Placement("shop", "b")):
        spec = design.apply_change(placement.settings(design.spec)).spec
        name = "down b" if follows_master and placement != INITIAL else fault
        (outcome,) = survey_with(map, spec, [parse_failure_mode(spec, name)], FRESH_SEEDS)
        harms.update(filter(TrialSummary(outcome).is_usual, GRAVEST_FIRST))
    return harms


@pytest.mark.parametrize("seed", seeds_by_tier(range(10), merge=2, nightly=8))
def test_a_usual_lasting_harm_is_in_the_cell_unless_a_graver_one_is(seed):
    """A slide would say "no outage" of a fault that is fatal after the first failover."""
    designs = draw_designs(seed)
    results = sengu.compare(designs, PROFILE, precision=0.5, workers=1)
    cells = results.scorecard.frame.query("trials > 0")
    assert len(cells)

    for cell in cells.itertuples():
        text = f"{cell.text}; {cell.remarks}"
        named = [harm for harm in GRAVEST_FIRST if any(word in text for word in WORDS[harm])]
        follows_master = "master's host" in cell.row
        for harm in inject_everywhere(
            designs[cell.design], cell.fault, follows_master=follows_master
        ):
            assert named and GRAVEST_FIRST.index(named[0]) <= GRAVEST_FIRST.index(harm), cell


def test_compare_keeps_the_second_failover():
    """The design with the better year would be chosen, although it stays down when b dies."""
    designs = draw_designs(0)
    designs["edited"] = designs["edited"].set("applications.web.readiness-check.fail-open", True)
    results = sengu.compare(designs, PROFILE, precision=0.5, workers=1)

    _, edited = results.scorecard.grid.rows[0].cells
    assert edited.mark == "worse" and edited.remarks[-1].endswith("if b is master")
    assert results.best != "edited" and results.scorecard.headline.startswith("Keep “today”")
