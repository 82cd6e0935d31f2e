"""No cell shows a fault more kindly than fresh trials find it, wherever the master is."""

from itertools import product
from random import Random
from types import SimpleNamespace

import pytest

import sengu
from sengu.experiments.advice.effects.final_survival import find_final_survival
from sengu.experiments.advice.effects.residual import Residual
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.commands.base.before_after import BeforeAfter
from sengu.experiments.outcomes.failure_modes import parse_failure_mode
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.outcomes.gravity import GRAVEST_FIRST
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.survey import survey_with
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.models.base.system import ProposedChange
from tests.support.parameters import seeds_by_tier

PROFILE = {
    "faults": {
        "crash": {"fault": "down", "on": "hosts", "mtbf": "2y", "mttr": "20min"},
        "line": {"fault": "cut", "on": "site-paths", "mtbf": "3y", "mttr": "10min"},
    },
}
MOVED = Placement("shop", "b")
FRESH_SEEDS = range(1000, 1006)
WORDS = {
    Harm.DATA_LOST: ["all data lost"],
    Harm.TWO_MASTERS: ["two masters"],
    Harm.DOWN: ["down", "no failover"],
}


def draw_edit(seed):
    """Return a Redis design on two sites, and the override of a random edit."""
    random = Random(seed)
    sites = {"a": "east", "b": "west", "c": random.choice(["east", "west"])}
    today = sengu.design({
        "hosts": sites,
        "redis": {"shop": ["a", "b"]},
        "sentinel": {"shop": {"processes": ["a", "b", "c"]}},
        "applications": {"web": random.choice([["a", "b"], ["c"], ["b", "c"]])},
    })  # fmt: skip
    edits = [
        "sentinel.shop.processes=[a, b, b]",
        "redis.shop.min-replicas-to-write=1",
        "sentinel.shop.quorum=3",
        "hosts.c=north",
        f"hosts.c={'west' if sites['c'] == 'east' else 'east'}",
    ]
    return today, (edits[seed % len(edits)],)


def draw_designs(seed):
    """Return that design without and with its edit, by name."""
    today, settings = draw_edit(seed)
    return {"today": today, "edited": today.apply_change(settings)}


def inject(design, fault, placement):
    """Return fresh trials of a fault in a placement."""
    spec = design.apply_change(placement.settings(design.spec)).spec
    (outcome,) = survey_with(map, spec, [parse_failure_mode(spec, fault)], FRESH_SEEDS)
    return TrialSummary(outcome)


def inject_everywhere(design, fault, *, follows_master):
    """Return the lasting harms that most fresh trials have, in any placement."""
    initial = inject(design, fault, INITIAL)
    moved = inject(design, "down b" if follows_master else fault, MOVED)
    return [harm for harm in GRAVEST_FIRST if initial.is_usual(harm) or moved.is_usual(harm)]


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


@pytest.mark.parametrize("seed", seeds_by_tier(range(10), merge=2, nightly=8))
def test_worse_accounts_for_every_new_lasting_harm(seed):
    """A plan would claim to make nothing worse, although it does once the master has moved."""
    today, settings = draw_edit(seed)
    evaluator = FixEvaluator(today, map, profile=sengu.profile(PROFILE).spec)
    before = SimpleNamespace(survival=find_final_survival(evaluator, ()))
    step = PlanStep(Remedy(ProposedChange("Edit it", settings)), settings, example=None)
    plan = AdvicePlan((step,), residual=Residual((), find_final_survival(evaluator, settings), ()))

    outlook = BeforeAfter(evaluator, before, []).summarise(plan)
    worse = {effect.fault.name: effect.harm for effect in (*outlook.worse, *outlook.more_worse)}

    edited = today.apply_change(settings)
    for fault, placement in product(
        ["down a", "down b", "down c", "cut east-west"], [INITIAL, MOVED]
    ):
        stated = worse.get(fault)
        graver = GRAVEST_FIRST[: GRAVEST_FIRST.index(stated)] if stated in GRAVEST_FIRST else None
        new = inject(edited, fault, placement)
        for harm in filter(new.is_usual, GRAVEST_FIRST if graver is None else graver):
            assert harm in inject(today, fault, placement).harms, (fault, placement, harm)


def test_compare_keeps_the_second_failover():
    """The design with the better year would be chosen, although it stays down when b dies."""
    designs = draw_designs(0)
    designs["edited"] = designs["edited"].set("applications.web.readiness-check.fail-open", True)
    results = sengu.compare(designs, PROFILE, precision=0.5, workers=1)

    _, edited = results.scorecard.grid.rows[0].cells
    assert edited.mark == "worse" and edited.remarks[-1].endswith("if b is master")
    assert results.best != "edited" and results.scorecard.headline.startswith("Keep “today”")
