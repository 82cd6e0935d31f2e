"""The costs and cautions of a scorecard that no annual mean shows."""

from dataclasses import replace

import pytest

import sengu
from sengu.experiments.display.rendering import render_text
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.estimate.fault_trials import LossVerdicts
from sengu.experiments.outcomes.fault import lose_host
from sengu.experiments.outcomes.fault_result import FaultResult, Harm
from sengu.experiments.results.metrics import DOWNTIME, FAILOVERS_FALSE, FAILOVERS_TRUE, WRITES_LOST
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.scorecard.fault_names import name_item
from sengu.experiments.study.plan import StudyPoint
from tests.experiments.estimate.annual.small_cases import ALONE, fault, profile
from tests.support.figure_texts import read_texts, read_title
from tests.support.given_sweeps import (
    compare_points,
    given_fault,
    given_sweep,
    read_row,
    scorecard_of,
    title_of_sweep,
)

TARGETS = ("db", "east", "west")
PAIR = {
    "hosts": {"db": "east", "b": "west", "c": "west"},
    "redis": {"shop": {"master": "db", "replicas": ["b"]}},
    "sentinel": {"shop": {"processes": ["db", "b", "c"]}},
    "applications": {"web": ["b", "c"]},
}
MORE_SITES = {"hosts.c": "north"}
MORE_HOSTS = {"hosts.d": "west", "hosts.e": "west"}
PINGS = "mysqlfailover.monitor.pings"
INTERVAL = "mysqlfailover.monitor.interval"
WORDS = {"pings": "mysqlfailover ping count"}


def build(downtime_min, changes, *, base=PAIR, rates="two-regions", **options) -> SweptPoints:
    """Return points with given downtimes, whose designs have these changes by name."""
    rates = sengu.profile(rates).spec
    inputs = {
        name: StudyPoint(name, sengu.design(base).set(settings).spec, "p", rates)
        for name, settings in changes.items()
    }
    return given_sweep(list(changes), {DOWNTIME: downtime_min}, inputs=inputs, **options)


def survive(*fatal):
    return LossVerdicts(fatal=fatal, survived=[target for target in TARGETS if target not in fatal])


def read_all(picture) -> str:
    return " ".join(" ".join(read_texts(picture.figure)).split())


@pytest.mark.parametrize(
    ("settings", "cost"),
    [
        (MORE_SITES, "1 more site"),
        (MORE_HOSTS, "2 more hosts"),
        (MORE_SITES | MORE_HOSTS, "2 more hosts, 1 more site"),
    ],
)
def test_more_hardware_is_a_cost_that_decides_nothing(settings, cost):
    """A slide would deny the cost of a third site, or that site would veto a better design."""
    points = build([20, 5], {"a": {}, "b": settings})
    assert conclude(points).best == "b"
    assert read_row(scorecard_of(points), "Needs") == ["", cost]


@pytest.mark.parametrize(
    ("fatal_in", "label"), [("ab", "Still fatal"), ("b", "Fatal with this choice")]
)
def test_only_a_harm_of_today_is_still_fatal(fatal_in, label):
    """A loss that the chosen design makes fatal would pass for an old weakness."""
    down = FaultResult(shares=frozendict({Harm.DOWN: 1.0}))
    fatal = [given_fault(lose_host("c"), {name: down}) for name in fatal_in]
    scorecard = scorecard_of(build([20, 5], {"a": {}, "b": MORE_HOSTS}, fatal=fatal))
    assert scorecard.notes[-1].startswith(f"{label}: host c dies")


def test_a_tie_names_the_hardware_that_one_design_saves():
    """Two designs would look equal, although one needs two hosts fewer."""
    scorecard = scorecard_of(build([9, 9], {"a": MORE_HOSTS, "b": {}}))
    assert read_row(scorecard, "Needs") == ["", "2 fewer hosts"]


def test_a_small_gain_does_not_pay_for_a_fatal_loss_of_a_site():
    """A higher quorum would give up a zone's failover to save a few lost writes."""
    changes = {"a": {}, "b": {}}
    points = build([1, 0.5], changes, losses={"a": survive(), "b": survive("west")})
    assert conclude(points).main.advice.lead.leader == "a"
    assert conclude(points).best is None

    moved = build([1, 0.5], changes, losses={"a": survive("east"), "b": survive("west")})
    assert conclude(moved).best == "b"


def test_a_fatal_loss_of_a_site_is_a_cost_of_a_large_gain():
    """A design would be chosen without a word on the site that it cannot lose."""
    points = build([20, 5], {"a": {}, "b": {}}, losses={"a": survive(), "b": survive("west")})
    assert conclude(points).best == "b"
    assert conclude(points).main.step.fatal == [("site", "west")]


@pytest.mark.parametrize(
    ("downtime_min", "title"),
    [
        ([20, 5], "6 would cut downtime from 20 to 5 min a year"),
        ([5, 20], "6 would raise downtime from 5 to 20 min a year"),
    ],
)
def test_a_title_says_what_a_hypothetical_value_would_do(downtime_min, title):
    """A slide would recommend an option that the program does not have."""
    changes = {f"pings={count}": {PINGS: count} for count in (3, 6)}
    options = {"settings": ["pings"], "current": {"pings": "3"}}
    sweep = build(downtime_min, changes, base="deck-mysql", **options)
    scorecard = scorecard_of(sweep, WORDS)
    assert scorecard.headline == f"The ping count is fixed at 3; {title}"
    assert [column.notes for column in scorecard.grid.columns] == [["today"], ["no such option"]]
    assert conclude(sweep).best is None


def test_a_trade_off_with_a_hypothetical_value_is_no_choice():
    """A slide would ask its readers to weigh a value that they cannot set."""
    changes = {f"pings={count}": {PINGS: count} for count in (3, 6)}
    options = {"settings": ["pings"], "current": {"pings": "3"}, "staying_down": ["pings=6"]}
    sweep = build([20, 5], changes, base="deck-mysql", **options)
    for summary, lost in zip(sweep.summaries, (10, 900), strict=True):
        summary.numbers[WRITES_LOST.number] = Interval(lost, lost - 1, lost + 1, "", 100, 100)
    assert title_of_sweep(sweep, words=WORDS) == (
        "The ping count is fixed at 3; 6 would cut downtime from 20 to 5 min a year, "
        "but losing a is fatal"
    )


def test_a_hypothetical_value_never_rules_out_a_real_one():
    """The best value that users can set would lose to one that they cannot."""
    changes = {
        f"pings={count}, interval={interval}": {PINGS: count, INTERVAL: interval}
        for count in (3, 6)
        for interval in ("15s", "5s")
    }
    options = {"settings": ["pings", "interval"], "current": {"pings": "3", "interval": "15s"}}
    sweep = build([20, 10, 4, 2], changes, base="deck-mysql", **options)
    assert conclude(sweep).best == "pings=3, interval=5s"


@pytest.fixture(scope="module")
def orders():
    vary = {
        "names.consul-template.order": ["by-name", "shuffled"],
        "hosts.a01.boot": ["1min", "2min"],
    }
    return sengu.sweep("deck-full", "no-faults", vary, years=2, horizon="1min", workers=1)


@pytest.mark.slow
def test_a_hypothetical_value_is_marked_wherever_it_is_shown(orders):
    """A table or a figure would pass off a what-if as an option."""
    assert "(no such option)" in str(orders)
    assert "(hypothetical)" in render_text(orders.details())
    for kind, mark in {
        "scorecard": "no such option",
        "nines": "shuffled, hosts a01 boot 1min*",
        "heat": "shuffled*",
        "curve": "shuffled*",
    }.items():
        assert mark in read_all(orders.figure(kind)), kind
    marked = ["hypothetical" in point for point in orders.json()["points"]]
    assert marked == [False, False, True, True]


@pytest.mark.parametrize(
    ("base", "rates", "is_warned"),
    [(PAIR, "two-regions", False), (PAIR, None, True), (ALONE, None, False)],
)
def test_nobody_on_call_is_a_caution_if_there_is_a_replica(base, rates, is_warned):
    """A slide would show the losses of a system that nobody repairs, without saying so."""
    rates = rates or profile(crash=fault("down", ["db"], "1y", "1min"))
    points = build([20, 5], {"a": {}, "b": {}}, base=base, rates=rates)
    assert ("Nobody is on call" in scorecard_of(points).source) == is_warned


def test_a_gain_from_stuck_clients_is_a_caution():
    """A timer would be tuned for clients that the user may not have."""
    points = build([20, 10], {"a": {}, "b": {}})
    for share, kinds in ((0.3, ["stuck"]), (0.2, [])):
        points.estimates.measure_stuck_shares = lambda share=share: {("a", "p"): share}
        assert [caution.kind for caution in conclude(replace(points)).cautions] == kinds


def test_every_figure_of_designs_keeps_the_main_caution():
    """A slide would drop the main reason that the text gives not to rely on its choice."""
    mtbf = {"distribution": "exponential", "mean": "1y", "low": "100d", "high": "9y"}
    rates = {
        "title": "crashes",
        "faults": {"crash": {"fault": "down", "on": ["db"], "mtbf": mtbf, "mttr": "5min"}},
    }
    slow = sengu.design(PAIR)
    fast = slow.set("sentinel.shop.down-after-milliseconds", "5s")
    results = sengu.run({"slow": slow, "fast": fast}, rates, workers=1).compare()

    cautions = results.json()["conclusion"]["cautions"]
    assert [caution["kind"] for caution in cautions] == ["unattended", "unpunished", "uncertain"]
    for kind in ("scorecard", "nines", "pareto", "ccdf", "waterfall", "differences"):
        assert cautions[0]["text"] in read_all(results.figure(kind)), kind
    assert all(caution["text"] in results.conclusion for caution in cautions)


def test_a_sweep_of_a_distribution_shows_the_bad_year():
    """Equal means would be called no effect, or a failure rate would be best."""
    mtbf = {"distribution": "weibull", "shape": 1, "mean": "90d"}
    rates = {"faults": {"crash": {"fault": "down", "on": ["db"], "mtbf": mtbf, "mttr": "30min"}}}
    sweep = sengu.sweep(ALONE, rates, {"profile.faults.crash.mtbf.shape": [0.5, 1, 3]}, workers=1)

    early, random, _ = (round(minutes) for minutes in sweep.frame["downtime_min_p95"])
    assert sweep.scorecard.headline.endswith(f"a bad year rises from {random} to {early} min")
    assert "no effect" not in str(sweep) and f"worse: {early} min" in str(sweep)
    assert sweep.best is None and sweep.compare().best is None
    assert sweep.compare().conclusion == sweep.conclusion

    assert read_title(sweep.figure().figure) == sweep.scorecard.headline


def test_a_lesser_gain_of_a_hypothetical_value_is_named():
    """A title would deny any change above a row that is marked as better."""
    changes = {f"pings={count}": {PINGS: count} for count in (3, 6)}
    sweep = build([20, 20], changes, base="deck-mysql", settings=["pings"], current={"pings": "3"})
    for summary, count in zip(sweep.summaries, (9, 2), strict=True):
        summary.numbers[FAILOVERS_FALSE.number] = Interval(count, count - 1, count + 1, "", 99, 99)
    headline = compare_points(sweep, [FAILOVERS_FALSE], WORDS).scorecard.headline
    assert headline == "6 would cut false failovers, but is not a real option"


@pytest.mark.parametrize(
    ("false", "true", "mark"),
    [
        ([0.6, 0.01], [1.5, 1.5], "better"),
        ([0.6, 0.01], [1.5, 2.1], ""),
        ([0.009, 0.029], [1.5, 1.5], ""),
    ],
    ids=["avoided", "relabelled", "noise"],
)
def test_false_failovers_are_marked_only_if_failovers_are_avoided(false, true, mark):
    """A slide would colour the noise of a rare count, or failovers that only changed their name."""
    means = {DOWNTIME: [9, 9], FAILOVERS_FALSE: false, FAILOVERS_TRUE: true}
    points = given_sweep(["a", "b"], means)
    assert "False failovers" not in str(scorecard_of(points))

    row = compare_points(points, [FAILOVERS_FALSE]).scorecard.grid.rows[-1]
    assert (row.label, row.cells[1].mark) == ("False failovers", mark)


@pytest.mark.parametrize(
    ("settings", "notes"),
    [
        (MORE_SITES | {"sentinel.shop.quorum": 3}, ["c at a new site (north)", "quorum 3"]),
        (MORE_HOSTS, []),
        ({f"sentinel.shop.{key}": "9s" for key in ("down-after-milliseconds", "failover-timeout")}
         | MORE_SITES | {"sentinel.shop.quorum": 3}, []),
    ],
)  # fmt: skip
def test_a_column_lists_only_a_few_settings_or_moves(settings, notes):
    """A heading would miscount the servers of another architecture, or end in "and 19 more"."""
    scorecard = scorecard_of(build([9, 9], {"a": {}, "b": settings}))
    assert scorecard.grid.columns[1].notes == notes


@pytest.mark.parametrize(
    ("settings", "rates", "name"),
    [
        ({}, "two-regions", "a link between sites is cut"),
        (MORE_SITES, "two-regions", "a link or a whole site is cut off"),
        (MORE_SITES, "office-line", "a site is cut off"),
    ],
)
def test_an_item_says_if_whole_sites_are_cut_off(settings, rates, name):
    """The row would blame single links for the split brains of a third site."""
    inputs = build([9], {"a": settings}, rates=rates).inputs["a"]
    assert name_item("zone-cut", "", inputs) == name


def test_an_item_does_not_begin_with_the_name_of_a_host():
    """The row's capital letter would rename the host."""
    rates = {"faults": {"crash": {"fault": "down", "on": ["db", "b"], "mtbf": "1y", "mttr": "1h"}}}
    inputs = build([9], {"a": {}}, rates=rates).inputs["a"]
    assert name_item("crash", "", inputs) == "host db or host b dies"
