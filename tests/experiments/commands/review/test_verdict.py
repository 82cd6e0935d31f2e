"""The title of the review page, and the lines below it."""

from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import numpy as np
import pytest

import sengu
from sengu.experiments.assessment.differences.counterparts import MatchedFault
from sengu.experiments.assessment.verdict.verdict import DesignVerdict
from sengu.experiments.commands.base.prices import NO_PRICES
from sengu.experiments.commands.review import avoided_findings
from sengu.experiments.commands.review.choice import choose_design
from sengu.experiments.commands.review.design_table import build_rows, is_best
from sengu.experiments.commands.review.sheet_scorecard import list_notes
from sengu.experiments.estimate.analysis.model_estimates import ModelEstimates
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.annual.estimate import REPLICATES, YearlyFault, YearlyTotal
from sengu.experiments.estimate.annual.harm import coefficients_of
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.estimate.failover_outages import FailoverOutages
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_result import FaultResult
from sengu.experiments.results.metrics import HARM
from sengu.experiments.results.summary import DesignSummary
from tests.support.given_sweeps import scorecard_of

CRASH = IncidentSource("crash", "a", 1.0)


def make_year(total_downtime_s: float, lost: float, lost_error: float = 0.0) -> YearlyTotal:
    """Return an estimate whose downtime is exact."""
    harms = np.array(
        [coefficients_of(harm, ("db",)) for harm in ("total_downtime_s", "writes_lost")]
    )
    mean = np.zeros(harms.shape[1])
    mean[harms.argmax(axis=1)] = total_downtime_s, lost
    errors = np.zeros((REPLICATES, len(mean)))
    errors[:, harms[1].argmax()] = np.resize([lost_error, -lost_error], REPLICATES)
    return YearlyTotal((YearlyFault(CRASH, ("db",), mean, errors, 0 * mean),), sample_size=100)


def make_review() -> Any:
    """Return a trade-off between a fast and a safe design."""
    years = {"fast": make_year(100, 500), "safe": make_year(300, 50)}
    spec, verdict = (
        sengu.design("deck-redis").spec,
        DesignVerdict("It survives.", None),
    )
    assessment = SimpleNamespace(
        findings=[],
        verdict=verdict,
        design=SimpleNamespace(spec=spec),
        evaluator=SimpleNamespace(table=[]),
    )
    review = SimpleNamespace(
        subject="fast",
        designs=dict.fromkeys(years, assessment),
        specs=dict.fromkeys(years, spec),
        annual={(name, "any"): year for name, year in years.items()},
        findings=[],
        results=SimpleNamespace(decisions=()),
        plan=SimpleNamespace(long_split_brain_s=60, prices=NO_PRICES),
    )
    return decide(review)


def decide(review: Any, fatal: str = "") -> Any:
    """Give a review the conclusion of its annual estimates; ``fatal`` never fails over."""
    estimates = ModelEstimates(review.annual, 60)
    outages = FailoverOutages("", {}, {fatal: ["a"]})
    summaries = []
    for point in review.annual:
        numbers = {harm.number: estimates.estimate(point, harm) for harm in HARM}
        summaries.append(DesignSummary(*point, 100, 0, 100, "year", 100, numbers))
    points = SweptPoints(estimates, summaries, outages=outages)
    review.conclusion = conclude(points)
    review.scorecard = scorecard_of(points)
    review.recommendations = {"any": review.conclusion.main.advice}
    return review


def test_a_comparison_has_its_reasons() -> None:
    """If this fails, the title would differ from the recommendation of `compare`."""
    title, lines = choose_design(make_review())
    assert (
        title
        == "Keep “fast”: with “safe”, downtime rises from 1.7 to 5 min, although lost writes fall"
    )
    assert lines == [("Cause", "Most of the difference in downtime comes from crash (a).")]


def test_an_insignificant_disadvantage_is_no_trade_off_and_not_green() -> None:
    """If this fails, a title or a green cell would state what may be noise as a fact."""
    review = make_review()
    review.annual["fast", "any"] = make_year(100, 500, lost_error=2000)
    decide(review)
    title, _ = choose_design(review)
    assert title == "Keep “fast”: with “safe”, downtime rises from 1.7 to 5 min a year"

    review.annual = dict(reversed(review.annual.items()))
    decide(review)
    title, _ = choose_design(review)
    assert title == "Choose “fast”: downtime falls from 5 to 1.7 min a year"

    review.plan.slo = None
    rows = build_rows(review)
    green = [(row.design, n) for row in rows for n in range(4) if is_best(rows, row, n)]
    assert green == [("fast", 0)]


def test_a_title_warns_of_a_design_that_loses_a_failover() -> None:
    """If this fails, a page would weigh a design without saying that it never fails over."""
    title, _ = choose_design(decide(make_review(), fatal="safe"))
    assert title.endswith("downtime rises from 1.7 to 5 min, and nothing fails over")


def test_a_trade_off_is_named_with_both_sides() -> None:
    """If this fails, the title would not say what the reader has to weigh."""
    review = make_review()
    years = {"fast": make_year(100, 500), "bad": make_year(900, 900), "safe": make_year(300, 50)}
    review.designs["bad"] = review.designs["safe"]
    review.annual = {(name, "any"): year for name, year in years.items()}
    decide(review)
    title, _ = choose_design(review)
    assert (
        title
        == "Keep “fast”: with “safe”, downtime rises from 1.7 to 5 min, although lost writes fall"
    )


@pytest.mark.parametrize(("per_year", "remark"), [
    (None, "The figures exclude finding B, a split brain that has no rate."),
    (1.0, ""),
])  # fmt: skip
def test_the_risk_names_a_split_brain_that_it_omits(per_year: float | None, remark: str) -> None:
    """If this fails, the page would report no split brain above a finding that shows one."""
    review = make_review()
    review.findings = [
        SimpleNamespace(harm=harm, per_year=per_year) for harm in ("outage", "split brain")
    ]
    review.annual = {("own", "any"): YearlyTotal((), sample_size=100)}
    review.subject = "own"
    review.first_profile = "any"
    review.plan.slo = None
    review.profiles = {"any": sengu.profile("no-faults").spec}
    assert "".join(note for note in list_notes(review) if "exclude" in note) == remark


@pytest.mark.usefixtures("few_trials")
def test_a_harm_without_a_rate_is_weighed(tmp_path: Path) -> None:
    """If this fails, the page would recommend a design that loses writes, without saying so."""
    lone = {"hosts": ["a"], "redis": {"shop": ["a"]}, "applications": {"web": ["a"]}}
    fast = sengu.design(lone).named("fast")
    safe = fast.set("redis.shop.appendonly", True, name="safe")
    faults = {
        kind: {"fault": kind, "on": ["a"], "every": every, "lasts": "1min", "source": "assumed"}
        for kind, every in {"disk-stall": "30d", "hang": "1y"}.items()
    }
    stalls = sengu.profile({"title": "Stalls", "faults": faults})
    sengu.review([fast, safe], profile=stalls, out=tmp_path / "page.html", workers=1)
    page = " ".join((tmp_path / "page.html").read_text(encoding="utf-8").split())
    assert "<h1>Keep “fast”" in page and "Not in these figures" in page
    assert "acknowledged writes are lost. This does not apply to “safe”." in page


CUT = Fault("cut", "pair", ("east", "west"))


@pytest.mark.parametrize(
    ("row", "later_loss", "rivals"),
    [(CUT, 0, [["“other”"]]), (CUT, 900, []), (Fault("partition", "group", ("west",)), 0, [])],
)
def test_a_rival_must_avoid_the_same_fault_and_after_a_failover_too(
    row: Fault, later_loss: int, rivals: list[list[str]], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a design is credited with avoiding a harm that it postpones or keeps."""
    mode = SimpleNamespace(faults=(CUT,))
    loss, none, later = (
        SimpleNamespace(writes_lost=lost, mode=mode) for lost in (1000, 0, later_loss)
    )
    own, others = (
        SimpleNamespace(harm="lost writes", annual=None, is_flaw=True, settings=(), outcome=outcome)
        for outcome in (loss, later)
    )
    designs = {
        name: SimpleNamespace(findings=[finding], design=Mock(), evaluator=Mock())
        for name, finding in (("own", own), ("other", others))
    }
    monkeypatch.setattr(
        avoided_findings, "match_faults", lambda _: [MatchedFault((row,), (loss, none))]
    )
    monkeypatch.setattr(avoided_findings, "summarise", lambda outcome: FaultResult())
    # The harm counts even if the page has no room for its finding.
    review = SimpleNamespace(subject="own", findings=[], designs=designs)
    assert [each.rivals for each in avoided_findings.list_avoided_findings(review)] == rivals


@pytest.mark.usefixtures("few_trials")
def test_a_difference_is_explained_by_its_finding(tmp_path: Path) -> None:
    """If this fails, the page would not say that the winner wins by surviving a site."""
    two = sengu.design({
        "hosts": {"a": "east", "b": "west", "c": "west", "app": "north"},
        "redis": {"shop": {"master": "b", "replicas": ["a"], "appendonly": True}},
        "sentinel": {"shop": {"processes": ["a", "b", "c"]}},
        "applications": {"web": ["app"]},
    }).named("two")  # fmt: skip
    designs = [two, two.set("hosts.c", "south", name="three")]
    loss = {"fault": "down", "on": ["west"], "every": "1y", "lasts": "2h", "source": "assumed"}
    profile = sengu.profile({"title": "Site losses", "faults": {"site-loss": loss}})
    page = sengu.review(designs, profile, out=tmp_path / "page.html", workers=1).read_text("utf-8")
    reason = "Most of the difference in downtime comes from site-loss (west)."
    assert reason in " ".join(page.split())
    comparison = " ".join(str(sengu.run(designs, profile, workers=1).compare()).split())
    assert reason in comparison
