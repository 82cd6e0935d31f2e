"""The fixes that the top of the review page recommends."""

from __future__ import annotations

import re
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest

import sengu
from sengu.experiments.annual.estimate import REPLICATES, YearlyFault, YearlyTotal
from sengu.experiments.annual.harm import coefficients_of
from sengu.experiments.commands.review import contrast_table
from sengu.experiments.commands.review.annual_figures import list_headline_numbers
from sengu.experiments.commands.review.best_fix import find_best_fix
from sengu.experiments.commands.review.choice import list_shown_fixes
from sengu.experiments.commands.review.differences import is_same_change
from sengu.experiments.commands.review.review import DesignReview
from sengu.experiments.commands.review.verdict import build_verdict
from sengu.experiments.fmea.counterparts import MatchedFault
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.findings import Remedy
from sengu.experiments.fmea.verdict import DesignVerdict
from sengu.experiments.fmea.wording import NO_HARM
from sengu.experiments.results.metrics import DOWNTIME, WRITES_LOST
from sengu.experiments.study.analysis.recommendation import Recommendation, recommend_by_year
from sengu.models.base.system import ProposedChange


def make_year(down_s: float, lost: float) -> YearlyTotal:
    """Return an exact estimate."""
    harms = np.array([coefficients_of(harm, ("db",)) for harm in ("down_s", "writes_lost")])
    mean = np.zeros(harms.shape[1])
    mean[harms.argmax(axis=1)] = down_s, lost
    errors = np.zeros((REPLICATES, len(mean)))
    return YearlyTotal((YearlyFault(None, ("db",), mean, errors, 0 * mean),), sample_size=100)


def make_review(**fixes: YearlyTotal) -> Any:
    """Return a trade-off between a fast and a safe design, with these fixes of the fast one."""
    years = {"fast": make_year(100, 500), "safe": make_year(300, 50)}
    changes = (ProposedChange(name, (name,), price="it is slow") for name in fixes)
    return SimpleNamespace(
        subject="fast",
        designs={name: SimpleNamespace(survived_losses=[], findings=[]) for name in years},
        annual={(name, "any"): year for name, year in years.items()},
        recommendations={"any": recommend_by_year({f"“{k}”": v for k, v in years.items()})},
        findings=[
            SimpleNamespace(harm="outage", remedy=Remedy(change, "all is well"))
            for change in changes
        ],
        changed={(name,): SimpleNamespace(annual={"any": year}) for name, year in fixes.items()},
        also_fixed={},
        results=SimpleNamespace(decisions=()),
        plan=SimpleNamespace(long_split_brain_s=60),
    )


@pytest.mark.parametrize(("lost", "title"), [
    (50, "Take “fast” with one fix: it has less downtime (1.7 min against 5 min a year)"),
    (5, "Take “fast” with one fix: it has less downtime (1.7 min against 5 min a year) and fewer"
        " writes lost (5 against 50 a year)"),
    (58, "Take “fast” with one fix"),
    (200, "A trade-off: “fast + fix” has less downtime (1.7 min against 5 min a year); “safe” has"),
])  # fmt: skip
def test_a_fix_decides_only_if_no_row_is_better(lost: int, title: str) -> None:
    """If this fails, the title would contradict the table below it."""
    verdict = build_verdict(make_review(Fence=make_year(100, lost)))
    assert verdict.title.startswith(title)
    assert dict(verdict.lines)["The fix"] == "Fence (finding\xa01). Cost: it is slow."


@pytest.mark.parametrize(("down_s", "title"), [
    (20, "Take “safe” with one fix"), (200, "A trade-off: “fast + fix” has less downtime"),
])  # fmt: skip
def test_a_fix_that_helps_the_rival_counts_for_it(down_s: int, title: str) -> None:
    """If this fails, a design would win through a fix that helps its rival as much or more."""
    review = make_review(Fence=make_year(100, 50))
    review.also_fixed = {"safe": SimpleNamespace(annual={"any": make_year(down_s, 5)})}
    assert build_verdict(review).title.startswith(title)
    assert list_shown_fixes(review) == ["fast + fix", "safe + fix"]


def test_a_fix_that_leaves_a_rival_behind_adds_no_row_for_it() -> None:
    """If this fails, the table would list every rejected design twice."""
    review = make_review(Fence=make_year(100, 5))
    review.also_fixed = {"safe": SimpleNamespace(annual={"any": make_year(300, 5)})}
    assert list_shown_fixes(review) == ["fast + fix"]


def test_the_verdict_states_what_a_rival_does_better() -> None:
    """If this fails, the page would recommend a design without naming its price."""
    lines = dict(build_verdict(make_review(Fence=make_year(100, 58))).lines)
    assert lines["The price"] == "“safe” has fewer writes lost (50 against 58 a year)."


@pytest.mark.parametrize(("lost", "title"), [
    (450, "Probably take “fast”: it has less downtime (1.7 min against 5 min a year)"),
    (50, "A trade-off: “fast” has less downtime (1.7 min against 5 min a year); “safe” may have"),
])  # fmt: skip
def test_a_small_uncertain_difference_is_no_trade_off(lost: int, title: str) -> None:
    """If this fails, a title would set a clear lead against what may be noise."""
    review, pair = make_review(), ("“fast”", "“safe”")
    review.annual["safe", "any"] = make_year(300, lost)
    decisive, possible = {pair: (DOWNTIME,), pair[::-1]: ()}, {pair[::-1]: (WRITES_LOST,)}
    review.recommendations["any"] = Recommendation("", "trade-off", "", {}, (), decisive, possible)
    assert build_verdict(review).title.startswith(title)
    review.designs["fast"].survived_losses = ["host"]
    assert build_verdict(review).title.startswith(title.replace("Probably take", "Take"))


@pytest.mark.parametrize(("own", "others", "reason"), [
    (["host", "site"], ["host"], " and survives the loss of any site"),
    (["host", "site"], [], " and survives the loss of any host or site"),
    (["host"], ["host"], ""),
    ([], ["host"], ""),
])  # fmt: skip
def test_the_title_names_a_loss_that_only_the_winner_survives(
    own: list[str], others: list[str], reason: str
) -> None:
    """If this fails, a few seconds a year would stand for surviving the loss of a site."""
    review = make_review()
    review.annual["safe", "any"] = make_year(300, 500)
    years = {f"“{name}”": year for (name, _), year in review.annual.items()}
    review.recommendations["any"] = recommend_by_year(years)
    review.designs["fast"].survived_losses, review.designs["safe"].survived_losses = own, others
    lead = "Take “fast”: it has less downtime (1.7 min against 5 min a year)"
    assert build_verdict(review).title == lead + reason


@pytest.mark.usefixtures("few_trials")
@pytest.mark.parametrize(("sites", "sentinels", "survived"), [
    ("xyz", "abc", ["host", "site"]), ("xxz", "abc", ["host"]), ("xxx", "abc", ["host"]),
    ("xyz", "a", []),
])  # fmt: skip
def test_the_losses_that_a_design_survives(sites: str, sentinels: str, survived: list[str]) -> None:
    """If this fails, a title would credit a design with surviving a loss that stops it."""
    design = sengu.design({
        "hosts": dict(zip("abc", sites, strict=True)),
        "redis": {"shop": ["a", "b", "c"]},
        "sentinel": {"shop": {"processes": [*sentinels]}},
        "applications": {"web": ["a", "b", "c"]},
    })  # fmt: skip
    losses = [f"down {target}" for target in (*"abc", *design.spec.sites)]
    outcomes = FixEvaluator(design, map).replay(Scenario(()), losses, range(1)).values()
    assert DesignReview(design.spec, [*outcomes], [], None, None).survived_losses == survived


def test_rivals_that_lose_in_different_ways_are_each_named() -> None:
    """If this fails, the title would claim one lead over all rivals, which it does not have."""
    review = make_review(Fence=make_year(100, 5))
    review.designs["lossy"] = review.designs["safe"]
    review.annual |= {("safe", "any"): make_year(300, 5), ("lossy", "any"): make_year(100, 900)}
    title, lines = build_verdict(review)
    assert title.startswith("Take “fast” with one fix: 1.7 min of downtime and hardly any lost")
    assert [text for label, text in lines if label == "Why"] == [
        "It has less downtime than “safe” (1.7 min against 5 min a year).",
        "It has fewer writes lost than “lossy” (5 against 900 a year).",
    ]


def test_a_larger_gain_in_downtime_is_named_too() -> None:
    """If this fails, the summary would omit the fix that removes most of the downtime."""
    review = make_review(Fence=make_year(100, 0), Probe=make_year(40, 500))
    review.annual["fast", "any"] = make_year(100, 500_000)
    review.changed["Probe",].annual["any"] = make_year(40, 500_000)
    assert dict(build_verdict(review).lines)["For downtime"].startswith("Probe (finding")


def test_the_best_fix_leaves_the_least_harm() -> None:
    """If this fails, the summary would lead with the fix of the first finding, however weak."""
    fix = find_best_fix(make_review(weaker=make_year(50, 500), best=make_year(10, 500)))
    assert fix is not None and (fix.number, fix.remedy.change.text) == (2, "best")


def test_a_trade_off_is_named_with_both_figures() -> None:
    """If this fails, the title would not say what the reader has to weigh."""
    review = make_review()
    years = {"fast": make_year(100, 500), "bad": make_year(900, 900), "safe": make_year(300, 50)}
    review.designs, review.annual = years, {(name, "any"): year for name, year in years.items()}
    review.recommendations = {"any": recommend_by_year({f"“{k}”": v for k, v in years.items()})}
    title, ((label, text),) = build_verdict(review)
    assert title == (
        "A trade-off: “fast” has less downtime (1.7 min against 5 min a year); "
        "“safe” has fewer writes lost (50 against 500 a year)"
    )
    assert label == "Ruled out" and text.startswith("“bad”, because “fast” has less downtime (")


@pytest.mark.parametrize(("fix", "applies"), [
    ("redis.foo.min-replicas-to-write=1", True),
    ("sentinel.foo.down-after-milliseconds=2s", False),
])  # fmt: skip
def test_a_fix_is_tried_where_it_is_the_same_change(fix: str, applies: bool) -> None:
    """If this fails, a fix would go untried on a rival, or erase what distinguishes the two."""
    first = sengu.design("sentinel-3-hosts")
    other = first.set("sentinel.foo.down-after-milliseconds", "17s")
    pairs = ((design.spec, sengu.Design.of(design, [fix]).spec) for design in (first, other))
    assert is_same_change(*pairs) == applies


@pytest.mark.parametrize(("frequency", "remark"), [
    ("", "excludes finding 2, which has no rate"), ("about once a year", ""),
])  # fmt: skip
def test_the_risk_names_a_split_brain_that_it_omits(frequency: str, remark: str) -> None:
    """If this fails, the page would report no split brain above a finding that shows one."""
    review = make_review()
    review.findings = [
        SimpleNamespace(harm=harm, frequency=frequency) for harm in ("outage", "split brain")
    ]
    _, _, risk, _ = list_headline_numbers(review, YearlyTotal((), sample_size=100))
    assert risk.remark == remark


@pytest.mark.slow
@pytest.mark.usefixtures("few_trials")
def test_the_best_fix_is_tried_on_each_design(tmp_path: Path) -> None:
    """If this fails, the page would show the fix on one design, although it suits the other too."""
    first = sengu.design("sentinel-3-hosts").set("redis.foo.appendonly", False, name="first")
    other = first.set("sentinel.foo.down-after-milliseconds", "17s", name="other")
    crash = {"fault": "kill", "on": "redis", "every": "1y", "source": "assumed"}
    crashes = sengu.profile({"title": "Crashes", "faults": {"crash": crash}})
    sengu.review([first, other], profiles=crashes, out=tmp_path / "page.html", workers=1)
    page = (tmp_path / "page.html").read_text(encoding="utf-8")
    assert "<b>first + fix</b>" in page and "Applied to “other”, it is not enough." in page


@pytest.mark.usefixtures("few_trials")
@pytest.mark.parametrize(("pauses", "title"), [
    ("10d", "A trade-off: “fast” has less downtime .*; “safe” avoids lost writes when "),
    ("1y", "Take “fast”: it has less downtime"),
])  # fmt: skip
def test_a_harm_without_a_rate_is_weighed(pauses: str, title: str, tmp_path: Path) -> None:
    """If this fails, the page would recommend a design that loses writes, without saying so."""
    lone = {"hosts": ["a"], "redis": {"shop": ["a"]}, "applications": {"web": ["a"]}}
    fast = sengu.design(lone).named("fast")
    safe = fast.set("redis.shop.appendonly", True, name="safe")
    faults = {
        kind: {"fault": kind, "on": ["a"], "every": every, "lasts": "1min", "source": "assumed"}
        for kind, every in {"disk-stall": "30d", "hang": pauses}.items()
    }
    stalls = sengu.profile({"title": "Stalls", "faults": faults})
    sengu.review([fast, safe], profiles=stalls, out=tmp_path / "page.html", workers=1)
    page = " ".join((tmp_path / "page.html").read_text(encoding="utf-8").split())
    assert re.search(f"<h1>{title}", page)
    assert "acknowledged writes are lost. Not so in “safe”." in page


@pytest.mark.parametrize(("later_loss", "rivals"), [(0, [["“other”"]]), (900, [])])
def test_a_rival_must_avoid_a_harm_after_a_failover_too(
    later_loss: int, rivals: list[list[str]], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a design would be credited with avoiding a harm that it only postpones."""
    loss, none, later = (SimpleNamespace(writes_lost=lost) for lost in (1000, 0, later_loss))
    own, others = (
        SimpleNamespace(harm="lost writes", per_year=None, settings=(), title="", outcome=outcome)
        for outcome in (loss, later)
    )
    designs = {
        name: DesignReview(None, (), [finding], None, None)
        for name, finding in (("own", own), ("other", others))
    }
    monkeypatch.setattr(
        contrast_table, "match_faults", lambda _: [MatchedFault("cut", (loss, none))]
    )
    monkeypatch.setattr(contrast_table, "fault_row", lambda outcome: NO_HARM)
    # The harm counts even if the page has no room for its finding.
    review = SimpleNamespace(subject="own", findings=[], designs=designs)
    assert [each.rivals for each in contrast_table.list_avoided_findings(review)] == rivals


def test_a_rival_is_shown_with_its_weakness_after_a_failover() -> None:
    """If this fails, nothing on the page would explain most of a rival's lost writes."""
    usual, moved, shared = (
        SimpleNamespace(title=title, settings=settings, per_year=0.1)
        for title, settings in {
            "Usual.": (),
            "Moved.": ("master=b",),
            "Both.": ("master=b",),
        }.items()
    )
    findings = {"own": [shared], "rival": [usual, moved], "alike": [shared], "plain": [usual]}
    designs = {name: SimpleNamespace(findings=each) for name, each in findings.items()}
    review: Any = SimpleNamespace(subject="own", findings=[shared], designs=designs)
    assert [*contrast_table._list_moved(review)] == ["“rival”: Moved."]


@pytest.mark.parametrize(("worst", "labels"), [
    ("a is lost", ["Redundancy", "Best fix"]), ("b hangs", ["Redundancy", "Weakness", "Best fix"]),
])  # fmt: skip
def test_the_summary_names_a_worst_case_that_the_best_fix_leaves(worst, labels: list[str]) -> None:
    """If this fails, a gain of some seconds would be in the summary, and a split brain not."""
    review = make_review(Probe=make_year(40, 500))
    verdict = DesignVerdict("It survives.", f"The worst case is a split brain when {worst}.")
    review.designs = {"fast": DesignReview(SimpleNamespace(hosts=()), (), (), verdict, None)}
    review.findings[0].when, review.results.slo_results = "When a is lost", []
    del review.annual["safe", "any"]
    assert [label for label, _ in build_verdict(review).lines] == labels
