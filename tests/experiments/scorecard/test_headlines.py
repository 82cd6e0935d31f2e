"""The headline of each kind of outcome, on made-up estimates of a Redis in two regions."""

from dataclasses import replace
from itertools import permutations

import pytest

import sengu
from sengu.experiments.estimate.analysis.sweep.labels import label_name, label_values
from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.estimate.decisions.lead import loses_failover
from sengu.experiments.outcomes.fault import lose_host
from sengu.experiments.outcomes.fault_result import FATAL, FaultResult, Harm
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST
from sengu.experiments.study.plan import StudyPoint
from sengu.experiments.text.parameter_names import name_in_words
from tests.support.given_sweeps import (
    compare_points,
    given_fault,
    given_sweep,
    read_row,
    scorecard_of,
    title_of_sweep,
)

METRICS = (DOWNTIME, SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST)
TODAY = (14, 570, 0.12, 26_000)
THIRD_SITE = (21, 96, 0.029, 2200)
QUORUM_3 = (22, 0.2, 0.0, 2100)
FAST_CHECKS = (11, 576, 0.125, 26_000)

THREE = {"today": TODAY, "third site": THIRD_SITE, "quorum 3": QUORUM_3}
FOUR = THREE | {"fast checks": FAST_CHECKS}
WORDS = {
    "quorum": "Sentinel quorum",
    "ops": "site of ops",
    "interval": "Consul check interval",
    "scale": name_in_words("scale"),
}
WITHOUT_REPLICA = StudyPoint(
    "any",
    sengu.design(
        {"hosts": ["far", "near", "w"], "redis": ["w"], "applications": {"web": ["w"]}}
    ).spec,
    "p",
    sengu.profile("no-faults").spec,
)
GRID = ["x=1, y=1", "x=2, y=1", "x=1, y=2", "x=2, y=2"]


def build(rows, error=0.05, **options):
    means = dict(zip(METRICS, zip(*rows.values(), strict=True), strict=True))
    fatal = [name for name in rows if name.startswith(("quorum 3", "quorum=3"))]
    return given_sweep(list(rows), means, error=error, staying_down=fatal, **options)


def list_chosen(scorecard):
    return [column.label for column in scorecard.grid.columns if column.is_chosen]


@pytest.mark.parametrize("rows", [THREE, FOUR], ids=["three", "four"])
@pytest.mark.parametrize(
    ("metrics", "gain"),
    [
        ((), "the split-brain risk falls from 12 to 2.9 %"),
        ((DOWNTIME, WRITES_LOST), "lost writes fall from 26,000 to 2,200"),
        ((DOWNTIME, SPLIT_BRAIN_RISK), "the split-brain risk falls from 12 to 2.9 %"),
    ],
)
def test_a_trade_off_is_led_by_the_design_that_still_fails_over(rows, metrics, gain):
    """A design that raises the downtime would be said to cut it, or no failover be advised."""
    sweep = build(rows)
    assert title_of_sweep(sweep, metrics) == (
        f"Choose “third site”: {gain}, but downtime rises; "
        "“quorum 3” does better, but has no failover"
    )
    assert (conclude(sweep).best, conclude(sweep).outcome) == (None, "trade-off")


def test_a_regression_is_never_called_better():
    """The marks would count from the rival instead of from today's design."""
    scorecard = scorecard_of(build(THREE))
    assert read_row(scorecard, "Downtime") == ["14 min", "worse 21 min", "worse 22 min"]
    assert read_row(scorecard, "Lost writes") == ["26,000", "better 2,200", "better 2,100"]


@pytest.mark.parametrize(
    ("rows", "headline"),
    [
        (
            {"today": TODAY, "quorum 3": QUORUM_3},
            "Keep “today”: with “quorum 3”, downtime rises from 14 to 22 min, "
            "and nothing fails over",
        ),
        (
            {"quorum 3": QUORUM_3, "today": TODAY},
            "Keep “quorum 3”: with “today”, the split-brain risk rises from none seen to 12 %, "
            "although downtime falls",
        ),
        (
            {"today": TODAY, "quorum 3": TODAY},
            "Keep “today”: “quorum 3” has no failover; annual figures are tied",
        ),
        (
            {"today": TODAY, "quorum 3": (22, *TODAY[1:])},
            "Keep “today”: with “quorum 3”, downtime rises from 14 to 22 min, "
            "and nothing fails over",
        ),
    ],
)
def test_a_design_without_a_failover_has_its_warning(rows, headline):
    """A slide would name a design without saying that it never fails over."""
    scorecard = scorecard_of(build(rows))
    assert scorecard.headline == headline
    assert "With “quorum 3”, users stay down when host a dies." in scorecard.source


def test_two_settings_name_only_the_one_to_change():
    """A headline would ask for a change to the value that is in use."""
    rows = {
        "quorum=2, ops=paris": TODAY,
        "quorum=2, ops=lille": THIRD_SITE,
        "quorum=3, ops=paris": QUORUM_3,
        "quorum=3, ops=lille": QUORUM_3,
    }
    sweep = build(rows, settings=["quorum", "ops"], current={"quorum": "2", "ops": "paris"})
    scorecard = scorecard_of(sweep, WORDS)
    assert scorecard.headline.startswith("Change the site of ops to lille: the split-brain risk")
    assert list_chosen(scorecard) == ["2 / lille"]


def test_each_rate_has_its_block_of_annual_rows():
    """Values under different failure rates would be compared with each other."""
    rows = {
        "quorum=2, scale=1": TODAY,
        "quorum=2, scale=10": (140, 5700, 0.74, 260_000),
        "quorum=3, scale=1": QUORUM_3,
        "quorum=3, scale=10": (220, 2, 0.0, 21_000),
    }
    sweep = build(rows, settings=["quorum"], current={"quorum": "2", "scale": "1"})
    scorecard = scorecard_of(sweep, WORDS)
    assert (
        scorecard.headline
        == "Keep the quorum at 2: with 3, more downtime at every rate, and nothing fails over"
    )
    assert [section.heading for section in scorecard.grid.sections] == [
        f"An average year with failure rates \N{MULTIPLICATION SIGN} {scale}" for scale in (1, 10)
    ]
    assert conclude(sweep).best is None


def build_intervals(*waits_s, downtime_min=(14, 14, 14)):
    names = ["interval=2s", "interval=10s", "interval=30s"]
    results = {
        name: FaultResult(trials=30, wait_s=wait_s, waits_s=(wait_s,) * 30, promotes_replica=True)
        for name, wait_s in zip(names, waits_s, strict=True)
    }
    options = {"settings": ["interval"], "current": {"interval": "30s"}}
    rows = {name: (mean, *TODAY[1:]) for name, mean in zip(names, downtime_min, strict=True)}
    return build(rows, compared=[given_fault(lose_host("a"), results)], **options)


def test_a_tie_names_the_value_that_shortens_an_incident_most():
    """A tie would say "Change", although the profile may lack what punishes a shorter timer."""
    sweep = build_intervals(13, 18, 28)
    scorecard = scorecard_of(sweep, WORDS)
    assert scorecard.headline == (
        "Keep the check interval at 30 s: 2 s only shortens a failover from 28 to 13 s; "
        "annual figures are tied"
    )
    assert list_chosen(scorecard) == ["30 s"]
    assert title_of_sweep(sweep, [DOWNTIME], WORDS).startswith("Keep the check interval at 30 s")


def test_a_tie_keeps_the_current_value():
    """A slide would promote a value because of noise."""
    scorecard = scorecard_of(build_intervals(27, 29, 28), WORDS)
    assert scorecard.headline == "Keep the check interval at 30 s: no value is clearly better"
    assert list_chosen(scorecard) == ["30 s"]


def test_a_value_that_is_clearly_worse_is_never_called_tied():
    """A headline would call the year tied above an orange bar."""
    scorecard = scorecard_of(build_intervals(13, 18, 28, downtime_min=(20, 14, 14)), WORDS)
    assert scorecard.headline.endswith("with 2 s, downtime rises from 14 to 20 min a year")


def test_an_insignificant_cost_is_only_in_json():
    """Half of a headline would be about a difference that no row shows."""
    points = build({"today": TODAY, "new": (16, 570, 0.12, 2000)}, error=0.3)
    assert title_of_sweep(points) == "Choose “new”: lost writes fall from 26,000 to 2,000 a year"
    assert [doubt.metric for doubt in conclude(points).main.step.doubts] == [DOWNTIME]


def test_the_reason_is_what_the_runner_up_lacks():
    """A headline would praise a gain that both alternatives have."""
    rows = {"today": TODAY, "mine": (14, 0, 0.0, 26_000), "advice": (9, 0, 0.0, 26_000)}
    assert title_of_sweep(build(rows)) == "Choose “advice”: downtime falls from 14 to 9 min a year"


def test_a_headline_writes_no_fraction_of_a_minute():
    """Readers would have to convert 0.4 min."""
    points = given_sweep(["old", "new"], {DOWNTIME: [11, 0.4]})
    assert title_of_sweep(points) == "Choose “new”: downtime falls from 11 min to 24 s a year"
    assert read_row(scorecard_of(points), "Downtime") == ["11 min", "better 24 s"]

    short = scorecard_of(given_sweep(["old", "new"], {DOWNTIME: [4.5, 0.4]}))
    assert read_row(short, "Downtime") == ["4.5 min", "better 24 s"]


def test_a_single_point_of_failure_that_moves_is_no_cost():
    """A headline would blame the new order for a weakness that today's has too."""
    fatal = {"order=a": ["far"], "order=b": ["near"]}
    options = {"settings": ["order"], "current": {"order": "a"}, "other_fatal_hosts": fatal}
    sweep = given_sweep(list(fatal), {DOWNTIME: [162, 87]}, **options)
    sweep = replace(sweep, inputs=dict.fromkeys(fatal, WITHOUT_REPLICA))
    assert (
        title_of_sweep(sweep) == "Change the order to b: downtime falls from 162 to 87 min a year"
    )


@pytest.mark.parametrize("fatal_today", [(), None])
def test_the_order_of_the_values_never_changes_the_choice(fatal_today):
    """A quorum without a failover would be chosen because it was listed first."""
    for names in permutations(["quorum=1", "quorum=3"]):
        rows = {name: QUORUM_3 if name == "quorum=3" else TODAY for name in names}
        sweep = build(rows, settings=["quorum"], fatal_today=fatal_today)
        assert title_of_sweep(sweep, words=WORDS).startswith("Set the quorum to 1: ")
        assert conclude(sweep).leader.name == "quorum=1"


def test_values_that_all_lose_todays_failover_are_not_chosen():
    """The least bad of some unsafe values would be advised, since today's was not swept."""
    options = {"settings": ["x"], "staying_down": ["x=3", "x=4"], "fatal_today": ()}
    sweep = given_sweep(["x=3", "x=4"], {DOWNTIME: [9, 20]}, **options)
    assert title_of_sweep(sweep).startswith("Keep today's x: with each of these, users stay down")
    assert (conclude(sweep).leader, conclude(sweep).best) == (None, None)


def test_every_setting_that_must_change_is_named():
    """Following the headline would leave a value that was never simulated."""
    sweep = given_sweep(GRID, {DOWNTIME: [60, 5, 70, 70]}, settings=["x", "y"], current={"x": "1"})
    assert title_of_sweep(sweep).startswith("Set the x to 2 and the y to 1: ")


@pytest.mark.parametrize(
    ("downtime_min", "staying_down", "headline"),
    [
        ([9, 2, 15], [], "Set the x to 2: downtime falls from 9 to 2 min a year"),
        ([9, 2, 2.01], ["x=2"], "Set the x to 3: downtime falls from 9 to 2 min a year"),
        ([9, 2, 2.01], ["x=3"], "Set the x to 2: downtime falls from 9 to 2 min a year"),
        (
            [9, 2, 2.01],
            ["x=2", "x=3"],
            "Set the x to 1 for automatic failover; 2 would cut downtime from 9 to 2 min",
        ),
        (
            [9, 2, 15],
            ["x=2"],
            "Set the x to 1 for automatic failover; 2 would cut downtime from 9 to 2 min",
        ),
        ([9, 9, 9], [], "No x is clearly better"),
    ],
)
def test_without_a_current_value_nothing_is_kept_or_changed(downtime_min, staying_down, headline):
    """The first value would be called today's, or a value without a failover be simply best."""
    names = ["x=1", "x=2", "x=3"]
    sweep = given_sweep(names, {DOWNTIME: downtime_min}, settings=["x"], staying_down=staying_down)
    scorecard = scorecard_of(sweep)
    assert scorecard.headline == headline
    assert "today" not in str(scorecard) + " ".join(scorecard.legend)


def test_two_settings_are_ranked_as_combinations():
    """A headline would say that one setting cuts the downtime, which needs both."""
    sweep = given_sweep(GRID, {DOWNTIME: [60, 60, 60, 5]}, settings=["x", "y"])
    assert title_of_sweep(sweep) == (
        "Set the x to 2 and the y to 2: downtime falls from 60 to 5 min a year"
    )


@pytest.mark.parametrize(
    ("downtime_min", "headline"),
    [
        ([60, 45, 5, 3], "Set the x to 2: less downtime at every rate"),
        ([60, 45, 5, 5], "Set the x to 2: less downtime with y 1"),
        ([60, 45, 5, 9], "The best x depends on the failure rates"),
    ],
)
def test_a_swept_rate_says_whether_the_choice_holds(downtime_min, headline):
    """The advice for one failure rate would be given for all of them."""
    assert title_of_sweep(given_sweep(GRID, {DOWNTIME: downtime_min}, settings=["x"])) == headline


def test_a_title_speaks_only_of_what_is_drawn():
    """A slide of the downtime would give a reason that it does not show."""
    means = {DOWNTIME: [45, 51, 57], SPLIT_BRAIN: [800, 900, 80]}
    sweep = given_sweep(["x=1", "x=3", "x=10"], means, settings=["x"])
    assert "split" not in title_of_sweep(sweep, [DOWNTIME])


@pytest.mark.parametrize(
    ("fatal", "reference_fatal", "loses"),
    [("a", "", True), ("a", "a", False), ("b", "a", True), ("z", "a", False), ("az", "a", True)],
)
def test_a_renamed_host_loses_no_failover(fatal, reference_fatal, loses):
    """Of two designs with a single server each, the first would always lead."""
    assert loses_failover(fatal, reference_fatal, reference_hosts="ab") == loses


@pytest.mark.parametrize(("own_rate", "best"), [("1", None), ("2", "x=2, y=2")])
def test_the_best_row_is_never_that_of_another_rate(own_rate, best):
    """A program would deploy the winner of a failure rate that the profile does not have."""
    names = ["x=1, y=1", "x=2, y=1", "x=1, y=2", "x=2, y=2"]
    current = {"x": "1", "y": own_rate}
    sweep = given_sweep(names, {DOWNTIME: [60, 60, 9, 3]}, settings=["x"], current=current)
    assert conclude(sweep).best == best


def test_computed_values_are_rounded():
    """A tick would read 2.154434690031884, or two values would get the same label."""
    assert [*label_values(["1.0", "2.154434690031884", "464.15888336127773s"]).values()] == [
        "1.0",
        "2.15",
        "464s",
    ]
    assert [*label_values(["1.00012345678", "1.00023456789"]).values()] == ["1.0001", "1.0002"]
    assert label_values(["99.9995"]) == {"99.9995": "99.9995"}


def test_a_name_never_shows_json():
    """The subtitle of a changed profile would be a line of JSON."""
    name = (
        'two-regions, host-crash.mtbf={"distribution": "weibull", "shape": 3, "mean": "10y"}, x=2'
    )
    assert label_name(name) == "two-regions, host-crash.mtbf=(Weibull, shape 3), x=2"
    assert label_name("reconnect, 2s checks") == "reconnect, 2s checks"


@pytest.mark.parametrize(
    ("harms", "cost"),
    [([Harm.DOWN], "has no failover"), (FATAL[1:], "does not survive the loss of a")],
)
def test_a_late_failover_is_not_called_absent(harms, cost):
    """A headline would deny the failover whose second master its own column shows."""
    results = {
        "quorum=2": FaultResult(wait_s=30.0),
        "quorum=3": FaultResult(shares=dict.fromkeys(harms, 1.0)),
    }
    options = {"settings": ["quorum"], "current": {"quorum": "2"}}
    options["compared"] = [given_fault(lose_host("a"), results)]
    sweep = build({"quorum=2": TODAY, "quorum=3": TODAY}, **options)
    assert (
        scorecard_of(sweep, WORDS).headline
        == f"Keep the quorum at 2: 3 {cost}; annual figures are tied"
    )


@pytest.mark.parametrize(
    ("risk", "ending"),
    [(0.0, ", and long split brains end"), (0.03, ", and the split-brain risk falls"), (0.12, "")],
)
def test_a_plan_names_its_gain_against_split_brains(risk, ending):
    """The main reason for a purchase would be missing, because downtime falls too."""
    sweep = build({"today": TODAY, "plan": (2, 570 * risk / 0.12, risk, 26_000)})
    builder = replace(compare_points(sweep), proposal="Make 5 changes")
    expected = f"Make 5 changes: downtime falls from 14 to 2 min a year{ending}"
    assert builder.scorecard.headline == expected


@pytest.mark.parametrize(
    ("later", "headline"),
    [
        ({}, "Change the quorum to 3: downtime falls from 20 to 5 min a year"),
        (
            {"quorum=3": ["b"]},
            "Keep the quorum at 2 for the second failover; "
            "3 would cut downtime from 20 to 5 min a year",
        ),
        (
            {"quorum=2": ["b"], "quorum=3": ["b"]},
            "Change the quorum to 3: downtime falls from 20 to 5 min a year",
        ),
    ],
)
def test_a_value_that_loses_the_second_failover_is_not_chosen(later, headline):
    """A design would be chosen that survives only while the master is where the file puts it."""
    options = {"settings": ["quorum"], "current": {"quorum": "2"}, "later_fatal_hosts": later}
    sweep = given_sweep(["quorum=2", "quorum=3"], {DOWNTIME: [20, 5]}, **options)
    assert scorecard_of(sweep, WORDS).headline == headline


@pytest.mark.parametrize(
    "loss", [{"later_fatal_hosts": {"quorum=3": ["b"]}}, {"staying_down": ["quorum=3"]}]
)
def test_a_kept_failover_states_its_split_brain_risk(loss):
    """The audience would keep a design without learning that nearly every year has two masters."""
    means = {DOWNTIME: [20, 5], SPLIT_BRAIN_RISK: [0.9, 0.26]}
    options = {"settings": ["quorum"], "current": {"quorum": "2"}, **loss}
    headline = scorecard_of(given_sweep(["quorum=2", "quorum=3"], means, **options), WORDS).headline

    assert headline.startswith("Keep the quorum at 2 for ") and "downtime from 20 to 5" in headline
    assert headline.endswith(", and the split-brain risk from 90 to 26 %")


QUORUMS = {"settings": ["quorum"], "current": {"quorum": "1"}}


def test_a_rejected_winner_of_the_year_is_explained():
    """The audience would ask why the column with the best figures is not chosen."""
    names = ["quorum=1", "quorum=2", "quorum=3"]
    sweep = given_sweep(names, {DOWNTIME: [30, 20, 5]}, staying_down=names[2:], **QUORUMS)
    assert scorecard_of(sweep, WORDS).headline == (
        "Change the quorum to 2: downtime falls from 30 to 20 min a year; "
        "3 does better, but has no failover"
    )


def test_keep_is_not_argued_against_a_weak_rival_while_a_better_one_is_undecided():
    """The advice would depend on the seed, and no headline would hedge."""
    names = ["quorum=1", "quorum=2", "quorum=3"]
    sweep = given_sweep(names, {DOWNTIME: [20, 90, 15]}, error=0.5, **QUORUMS)
    assert scorecard_of(sweep, WORDS).headline == (
        "Keep the quorum at 1 for now: 3 may be better, but it is too close to call"
    )


def test_a_rough_figure_is_marked_in_the_headline():
    """A title would quote as exact what its own cell calls rough."""
    sweep = given_sweep(["quorum=1", "quorum=2"], {DOWNTIME: [30, 5]}, **QUORUMS)
    numbers = sweep.summaries[1].numbers
    numbers[DOWNTIME.number] = replace(numbers[DOWNTIME.number], thin=True)
    assert scorecard_of(sweep, WORDS).headline.endswith("from 30 to 5 min a year (rough)")


def test_a_setting_that_keep_protects_is_never_changed():
    """A sweep would advise against the design's own constraints."""
    sweep = given_sweep(["quorum=1", "quorum=2"], {DOWNTIME: [30, 5]}, kept=["quorum"], **QUORUMS)
    scorecard = scorecard_of(sweep, WORDS)
    assert scorecard.headline == (
        "A constraint keeps the quorum at 1; 2 would cut downtime from 30 to 5 min a year"
    )
    assert scorecard.grid.columns[1].notes == ["ruled out by keep"]
    assert conclude(sweep).best is None
