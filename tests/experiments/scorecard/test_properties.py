"""Seeded variants of a small design: what a scorecard shows agrees with every other way in."""

import random
from collections import defaultdict

import pytest

import sengu
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.table.trials import DesignTrials
from sengu.experiments.assessment.verdict.survival import Survival
from sengu.experiments.commands.base.fault_trials import tabulate_outcomes
from sengu.experiments.commands.board.table import _judge_change
from tests.support.injected_cells import check_incidents
from tests.support.parameters import seeds_by_tier

SHOP = {
    "hosts": {"a": "east", "b": "west", "c": "west"},
    "redis": {"shop": {"master": "a", "replicas": ["b"]}},
    "sentinel": {"shop": {"processes": ["a", "b", "c"]}},
    "applications": {"web": ["a", "b"]},
}
FAULTS = {
    "crash": {"fault": "down", "on": "hosts", "mtbf": "2y", "mttr": "20min"},
    "line": {"fault": "cut", "on": "site-paths", "mtbf": "3y", "mttr": "10min"},
}
PEOPLE = {
    "crew": 1,
    "acknowledge": "5min",
    "fix": "1h",
    "restart": "5min",
    "manual-failover": "9min",
}
PROFILE = {"faults": FAULTS, "people": PEOPLE}
CHOICES = [
    ("sentinel.shop.quorum", [1, 3]),
    ("sentinel.shop.down-after-milliseconds", ["30s", "40s"]),
    ("hosts.c", ["west", "east"]),
    ("redis.shop.min-replicas-to-write", [0, 1]),
]


@pytest.fixture(scope="module", params=seeds_by_tier(range(8), merge=2, nightly=4))
def case(request):
    """Return the seed, a setting, the design of each of its values, and their sweep."""
    seed = request.param
    path, values = CHOICES[seed % len(CHOICES)]
    values = random.Random(seed).sample(values, len(values))

    sweep = run_sweep(path, values, seed // len(CHOICES))
    designs = [sengu.design(SHOP).set(path, value) for value in values]
    return (
        seed // len(CHOICES),
        path,
        values,
        dict(zip(sweep.frame["design"], designs, strict=True)),
        sweep,
    )


def run_sweep(path, values, seed):
    return sengu.sweep(SHOP, PROFILE, {path: values}, precision=0.3, seed=seed, workers=1)


def test_items_add_up_to_their_total(case):
    """A slide would explain more or less than the year that it shows."""
    *_, sweep = case
    cells = sweep.scorecard.frame
    totals = cells.query("kind == 'total'").set_index(["metric", "design"])["value"]
    items = cells.query("kind == 'item'").groupby(["part_of", "design"])["value"]
    for key, amount in items.sum(min_count=1).dropna().items():
        assert amount == pytest.approx(totals[key])

    # An item of the downtime is what `breakdown` has for its entry of the profile.
    by_cause = sweep.breakdown("fault").groupby(["design", "cause"])["downtime_min_per_year"].sum()
    links = cells[cells["row"].str.startswith("The link")].query("part_of.str.startswith('down')")
    for cell in links.itertuples():
        assert cell.value == pytest.approx(by_cause[cell.design, "line"])


def test_each_incident_is_what_inject_shows(case):
    """The loss of a site would be shown as the death of a host."""
    seed, _, _, designs, sweep = case
    check_incidents(sweep, designs, seed)


def test_another_order_gives_the_same_choice(case):
    """The order of the values would reverse the advice."""
    seed, path, values, _, sweep = case
    conclusions = [
        each.json()["conclusion"] for each in (sweep, run_sweep(path, values[::-1], seed))
    ]
    assert len({(each["choice"], each["best"], each["outcome"]) for each in conclusions}) == 1


def test_every_way_in_gives_the_same_mark(case):
    """A fault would be worse on a slide, but not in the gate, the review's table or the board."""
    seed, _, _, designs, sweep = case
    columns = sweep.scorecard.json()["columns"]
    before, after = designs if columns[0]["reference"] else reversed(designs)

    options = {"seed": seed, "workers": 1, "max_down": "1h"}
    gate = sengu.faults(designs[after], against=designs[before], **options)
    verdicts = defaultdict(set)
    for change in (*gate.worse, *gate.better):
        verdicts[change.fault].add(change.verdict)

    tried = {}
    for name, faults in ((before, gate.before), (after, gate.now)):
        survival = Survival(designs[name].spec, cases=faults._table.cases)
        tried[name] = DesignTrials(FixEvaluator(designs[name], map, faults.outcomes), survival)
    rows = {row.fault.name: row for row in tabulate_outcomes(tried).rows}

    cells = sweep.scorecard.frame.query("placement == 'as designed' and design == @after")
    for cell in cells.itertuples():
        old, new = rows[cell.fault].cells
        board = {
            _judge_change(new.trials[key].outcome, old.trials[key].outcome)
            for key in new.trials.keys() & old.trials.keys()
        }
        if cell.mark == "worse":
            assert board & {"worse", "trade-off"} and verdicts[cell.fault] & {"worse", "trade-off"}
        elif cell.mark == "better":
            assert "better" in board and verdicts[cell.fault] & {"better", "trade-off"}
        assert new.compare_overall(old).mark == cell.mark
