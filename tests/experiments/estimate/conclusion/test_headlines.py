"""The titles and conclusions of typical comparisons and sweeps of a Redis in two regions."""

import pytest

from sengu.experiments.estimate.analysis.sweep.labels import label_name, label_values
from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.estimate.decisions.lead import loses_failover
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST
from sengu.experiments.text.conclusion.text import word_conclusion
from sengu.experiments.text.parameter_names import name_in_words
from tests.support.given_sweeps import given_sweep, list_sentences, title_of_sweep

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


def build(rows, error=0.05, **options):
    means = dict(zip(METRICS, zip(*rows.values(), strict=True), strict=True))
    fatal = [name for name in rows if name.startswith(("quorum 3", "quorum=3"))]
    return given_sweep(list(rows), means, error=error, staying_down=fatal, **options)


def title_of(rows, metrics=()):
    return title_of_sweep(build(rows), metrics)


@pytest.mark.parametrize("rows", [THREE, FOUR], ids=["three", "four"])
@pytest.mark.parametrize(
    ("metrics", "gain", "levels"),
    [
        ((), "lost writes", "from 26,000 to 2,200 a year"),
        ((DOWNTIME, SPLIT_BRAIN), "split brain", "from 9.5 to 1.6 min a year"),
        ((DOWNTIME, SPLIT_BRAIN_RISK), "split-brain risk", "from 12 to 2.9 %"),
    ],
)
def test_the_title_says_what_changes_from_today(rows, metrics, gain, levels):
    """A design that raises the downtime would be said to cut it."""
    title = title_of(rows, metrics)
    assert title.text == f"Prefer “third site”, in a trade-off: it cuts {gain}, but raises downtime"
    first, second = title.subtitle.splitlines()
    assert first.startswith(f"Gain of “third site” instead of “today”: {gain} {levels}")
    assert second == "Cost: downtime from 14 to 21 min a year."


def test_the_conclusion_describes_the_design_that_still_fails_over():
    """The text would list a gain over today as a disadvantage, or recommend no failover."""
    conclusion = conclude(build(THREE))
    assert (conclusion.best, conclusion.outcome) == (None, "trade-off")

    statement = word_conclusion(conclusion)
    assert statement.fields == {
        "Better": ["lost writes from 26,000 to 2,200", "split-brain risk from 12 to 2.9 %"],
        "Worse": ["downtime from 14 to 21 min"],
    }
    assert "Not chosen: “quorum 3”, which can leave users down." in statement.remarks


@pytest.mark.parametrize(
    ("rows", "title"),
    [
        (
            {"today": TODAY, "quorum 3": QUORUM_3},
            "Prefer “today”, in a trade-off: “quorum 3” cuts lost writes, but can leave users down",
        ),
        (
            {"quorum 3": QUORUM_3, "today": TODAY},
            "Prefer “quorum 3” (which can leave users down), in a trade-off: "
            "“today” cuts downtime, but raises lost writes",
        ),
        (
            {"today": TODAY, "quorum 3": TODAY},
            "Prefer “today”; no design is clearly better",
        ),
        (
            {"today": TODAY, "quorum 3": (22, *TODAY[1:])},
            "Choose “today”, since “quorum 3” can leave users down",
        ),
    ],
)
def test_a_design_without_a_failover_has_its_warning(rows, title):
    """A slide would name a design without saying that it never fails over."""
    assert title_of(rows).text == title
    assert "host a" in title_of(rows).subtitle


def test_every_figure_of_a_trade_off_has_the_choice_and_the_warning():
    """The choice or the warning would depend on whether the figure shows a gain."""
    title = title_of({"today": TODAY, "quorum 3": QUORUM_3}, [DOWNTIME])
    assert title.text == "Prefer “today”, in a trade-off"
    assert "Cost of “quorum 3”: users still down after 30 min if host a is lost" in title.subtitle


@pytest.mark.parametrize(
    ("fatal", "reference_fatal", "loses"),
    [("a", "", True), ("a", "a", False), ("b", "a", True), ("z", "a", False), ("az", "a", True)],
)
def test_a_renamed_host_loses_no_failover(fatal, reference_fatal, loses):
    """Of two designs with a single server each, the first would always lead."""
    assert loses_failover(fatal, reference_fatal, reference_hosts="ab") == loses


def test_two_settings_describe_the_row_that_still_fails_over():
    """The conclusion would never state what the third site gains."""
    rows = {
        "quorum=2, ops=paris": TODAY,
        "quorum=2, ops=lille": THIRD_SITE,
        "quorum=3, ops=paris": QUORUM_3,
        "quorum=3, ops=lille": QUORUM_3,
    }
    sweep = build(rows, settings=["quorum", "ops"], current={"quorum": "2", "ops": "paris"})
    title = title_of_sweep(sweep, words=WORDS)
    assert title.text.startswith(
        "Prefer Sentinel quorum 2 and ops in lille, in a trade-off: it cuts"
    )
    assert "Worse: downtime from 14 to 21 min." in list_sentences(sweep)


def test_a_number_with_a_rate_says_that_the_choice_holds():
    """The leader of a trade-off would be called best, without its warning."""
    rows = {
        "quorum=2, scale=1": TODAY,
        "quorum=2, scale=10": (140, 5700, 0.74, 260_000),
        "quorum=3, scale=1": QUORUM_3,
        "quorum=3, scale=10": (220, 2, 0.0, 21_000),
    }
    sweep = build(rows, settings=["quorum"], current={"quorum": "2", "scale": "1"})
    title = title_of_sweep(sweep, words=WORDS)
    assert title.text == (
        "Keep Sentinel quorum 2 at every swept failure rate, in a trade-off: "
        "3 cuts lost writes, but can leave users down"
    )
    assert title.subtitle.startswith(
        "Gain of 3 instead of 2 (current), with failure rates \N{MULTIPLICATION SIGN} 1: "
        "lost writes from 26,000 to 2,100 a year"
    )
    assert conclude(sweep).best is None


def test_a_tie_is_drawn_as_a_tie_with_its_unclear_cost():
    """A slide would promote a value that has more downtime with every seed."""
    rows = {
        "interval=2s": (14.3, *TODAY[1:]),
        "interval=10s": (13.5, *TODAY[1:]),
        "interval=30s": (19, *TODAY[1:]),
    }
    sweep = build(rows, error=0.1, settings=["interval"], current={"interval": "10s"})
    title = title_of_sweep(sweep, words=WORDS)
    assert title.text == "Keep Consul check interval 10s; no value is clearly better"
    assert title.subtitle.splitlines()[1] == (
        "Cost of 2s: perhaps downtime from 13.5 to 14.3 min a year (not significant)."
    )
    sentences = list_sentences(sweep)
    assert sentences[0] == "Keep interval=10s; no value is clearly better."
    assert "Unclear: downtime from 13.5 to 14.3 min (not significant)." in sentences
    assert conclude(sweep).best is None


def test_an_insignificant_cost_of_a_leader_is_named():
    """A title would deny any cost above a much longer bar."""
    points = build({"today": TODAY, "new": (16, 570, 0.12, 2000)}, error=0.3)
    assert title_of_sweep(points).subtitle == (
        "With “new” instead of “today”.\n"
        "Cost: perhaps downtime from 14 to 16 min a year (not significant)."
    )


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
