"""The headline of each kind of outcome, on made-up estimates of a Redis in two regions."""

import pytest

from sengu.experiments.estimate.analysis.sweep.labels import label_name, label_values
from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.estimate.decisions.lead import loses_failover
from sengu.experiments.estimate.fault_trials import ComparedFault, FaultResult
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST
from sengu.experiments.text.parameter_names import name_in_words
from tests.support.given_sweeps import given_sweep, read_row, scorecard_of, title_of_sweep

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
        ((), "less split-brain risk"),
        ((DOWNTIME, WRITES_LOST), "fewer lost writes"),
        ((DOWNTIME, SPLIT_BRAIN_RISK), "less split-brain risk"),
    ],
)
def test_a_trade_off_is_led_by_the_design_that_still_fails_over(rows, metrics, gain):
    """A design that raises the downtime would be said to cut it, or no failover be advised."""
    sweep = build(rows)
    assert title_of_sweep(sweep, metrics) == f"Choose “third site”: {gain}, but more downtime"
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
            "Keep “today”: with “quorum 3”, less split-brain risk but no failover",
        ),
        (
            {"quorum 3": QUORUM_3, "today": TODAY},
            "Keep “quorum 3”: with “today”, less downtime but more split-brain risk",
        ),
        ({"today": TODAY, "quorum 3": TODAY}, "Keep “today”: no design is clearly better"),
        (
            {"today": TODAY, "quorum 3": (22, *TODAY[1:])},
            "Keep “today”: with “quorum 3”, no failover",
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
    assert scorecard.headline.startswith("Change the site of ops to lille: less split-brain risk")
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
        scorecard.headline == "Keep the quorum at 2: with 3, less split-brain risk but no failover"
    )
    assert [section.heading for section in scorecard.grid.sections] == [
        f"An average year with failure rates \N{MULTIPLICATION SIGN} {scale}" for scale in (1, 10)
    ]
    assert conclude(sweep).best is None


def build_intervals(*waits_s, marks):
    names = ["interval=2s", "interval=10s", "interval=30s"]
    incidents = {
        name: FaultResult(wait_s, "", (), 30, mark)
        for name, wait_s, mark in zip(names, waits_s, marks, strict=True)
    }
    row = ComparedFault("Host a dies", "down a", "as designed", incidents, is_failover=True)
    options = {"settings": ["interval"], "current": {"interval": "30s"}, "incidents": [row]}
    return build(dict.fromkeys(names, TODAY), **options)


def test_a_tie_names_the_nearest_value_that_shortens_an_incident():
    """A tie would say "Change", although the profile may lack what punishes a shorter timer."""
    scorecard = scorecard_of(build_intervals(13, 18, 28, marks=["better", "better", ""]), WORDS)
    assert scorecard.headline == (
        "Check interval 10 s shortens a failover from 28 to 18 s; annual figures are tied"
    )
    assert not list_chosen(scorecard)


def test_a_tie_keeps_the_current_value():
    """A slide would promote a value because of noise."""
    scorecard = scorecard_of(build_intervals(27, 29, 28, marks=["", "", ""]), WORDS)
    assert scorecard.headline == "Keep the check interval at 30 s: no value is clearly better"
    assert list_chosen(scorecard) == ["30 s"]


def test_an_insignificant_cost_of_a_leader_is_named():
    """A headline would deny any cost above a much longer bar."""
    points = build({"today": TODAY, "new": (16, 570, 0.12, 2000)}, error=0.3)
    assert title_of_sweep(points) == "Choose “new”: fewer lost writes, but perhaps more downtime"


@pytest.mark.parametrize(
    ("downtime_min", "staying_down", "headline"),
    [
        ([9, 2, 15], [], "Set the x to 2: downtime falls from 9 to 2 min a year"),
        ([9, 2, 2.01], ["x=2"], "Set the x to 3: downtime falls from 9 to 2 min a year"),
        ([9, 2, 2.01], ["x=3"], "Set the x to 2: downtime falls from 9 to 2 min a year"),
        ([9, 2, 2.01], ["x=2", "x=3"], "Set the x to 1: with 2, less downtime but no failover"),
        ([9, 2, 15], ["x=2"], "Set the x to 2: less downtime, but no failover"),
        ([9, 9, 9], [], "No x is clearly better than the first"),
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
    ("harm", "cost"), [("down", "no failover"), ("down, two masters", "a lasting outage")]
)
def test_a_late_failover_is_not_called_absent(harm, cost):
    """A headline would deny the failover whose second master its own column shows."""
    incidents = {
        "quorum=2": FaultResult(30.0, "", (), 30),
        "quorum=3": FaultResult(None, harm, ["until the repair"], 8, "worse"),
    }
    options = {"settings": ["quorum"], "current": {"quorum": "2"}}
    options["incidents"] = [ComparedFault("Host a dies", "down a", "as designed", incidents)]
    sweep = build({"quorum=2": TODAY, "quorum=3": QUORUM_3}, **options)
    assert scorecard_of(sweep, WORDS).headline.endswith(f" but {cost}")
