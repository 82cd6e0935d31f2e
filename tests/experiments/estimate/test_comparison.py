"""Paired rankings: pairing of years, the best design, and rankings that change with the profile."""

import json
import re

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.estimate.analysis.paired_comparison import (
    Ranking,
    describe_ranking_changes,
    rankings,
)
from sengu.experiments.estimate.analysis.pareto import pareto_front
from tests.support.run_rows import figures_of, run_row

pytestmark = pytest.mark.usefixtures("few_trials")

COMMON_S = (600.0, 60.0, 6_000.0, 0.0, 1_200.0, 300.0, 900.0, 30.0, 2_400.0, 120.0)


def two_designs(profile: str, better: str, worse: str, times: int = 1) -> list[dict[str, object]]:
    """Return ten shared bad years, in each of which the worse design is down a minute longer."""
    return [
        run_row(design, profile, year, down_s + (60.0 + year) * (design == worse))
        for year, down_s in enumerate(COMMON_S * times)
        for design in (better, worse)
    ]


def downtime(results: list[Ranking], profile: str) -> Ranking:
    return next(r for r in results if r.profile == profile and r.metric.column == "class_down_s")


def test_shared_variation_cancels() -> None:
    """If this fails, variation that both designs share widens the interval of their difference."""
    ranking = downtime(rankings(figures_of(*two_designs("cloud", "a", "b"))), "cloud")
    best, other = ranking.standings
    assert (best.design, best.rank, other.design, other.rank) == ("a", 1, "b", 2)
    assert best.difference is None and not best.sure
    assert other.difference is not None and other.p_better is not None
    assert other.difference.estimate == pytest.approx(1.075)
    assert other.p_better.estimate == 1.0
    # Without pairing the two are indistinguishable: each varies by hours.
    assert best.value.high is not None and best.value.high > other.value.estimate


def test_significance_follows_the_interval_of_the_difference() -> None:
    """If this fails, a difference is wrongly called significant, or wrongly not."""
    rows = [run_row("a", "p", year, 600.0) for year in range(50)]
    worse = [run_row("b", "p", year, 700.0 + 2 * year) for year in range(50)]
    noisy = [run_row("c", "p", year, 601.0 + 500 * (-1) ** year) for year in range(50)]
    by_name = {
        s.design: s for s in downtime(rankings(figures_of(*rows, *worse, *noisy)), "p").standings
    }
    assert by_name["b"].sure
    assert not by_name["c"].sure


def test_a_replication_that_one_design_did_not_finish_is_left_out() -> None:
    """If this fails, a failed run is compared with nothing."""
    rows = two_designs("cloud", "a", "b")
    rows[3] = {
        "design": "b",
        "profile": "cloud",
        "replication": 1,
        "status": "failed",
        "error": "x",
    }
    assert downtime(rankings(figures_of(*rows)), "cloud").runs == len(COMMON_S) - 1
    with pytest.raises(ValueError, match="no replication under cloud"):
        rankings(figures_of(*[row for row in rows if row["replication"] == 1]))


def test_a_ranking_that_changes_with_the_profile_is_reported() -> None:
    """If this fails, a review misses that the best design depends on the network."""
    rows = two_designs("lab", "a", "b", 5) + two_designs("cloud", "b", "a", 5)
    (sentence,) = describe_ranking_changes(rankings(figures_of(*rows)))
    assert sentence == "downtime, min/year: a under lab, b under cloud"
    assert describe_ranking_changes(rankings(figures_of(*two_designs("lab", "a", "b")))) == []


def test_pairing_reduces_the_variance() -> None:
    """If this fails, the benefit of common random numbers is not reported."""
    best, other = downtime(rankings(figures_of(*two_designs("cloud", "a", "b"))), "cloud").standings
    assert best.pairing_factor is None
    assert other.pairing_factor is not None and other.pairing_factor > 1000


def test_a_dominated_design_is_not_on_the_pareto_front() -> None:
    """If this fails, a reviewer is shown a trade-off where there is none."""
    results = rankings(figures_of(*two_designs("cloud", "a", "b")))
    assert pareto_front(results, "cloud", {"a": 5, "b": 5}) == ["a"]
    assert pareto_front(results, "cloud", {"a": 5, "b": 4}) == ["a", "b"]


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
def test_similar_designs_share_most_of_their_variance(seed: int) -> None:
    """If this fails, comparing similar designs takes as many years as comparing different ones."""
    baseline = sengu.design("deck-redis-never-moved")
    later = baseline.set("sentinel.foo.down-after-milliseconds", "6s", name="6 s")
    months = sengu.run(
        [baseline, later], "cloud-2015", years=25, horizon="60d", seed=seed, workers=1
    )
    down_s = months.tables.runs.set_index(["design", "replication"])["total_downtime_s"]
    differences_s = down_s["6 s"] - down_s["deck-redis-never-moved"]
    # Most runs differ only by the second itself. Unpaired, the spread would be 790 to 1,680 s;
    # a forced failover that is half an hour late by chance raises it to between 640 and 1,150 s.
    assert differences_s.abs().quantile(0.75) < 2
    assert differences_s.std() < 500
    ranking = months.compare()._rankings[0]
    assert ranking.metric.column == "total_downtime_s"
    # The factor also depends on how long the shared outages are, and ranges from 8 to 200.
    pairing = ranking.standings[1].pairing_factor
    assert pairing is not None and pairing > 5


@pytest.mark.slow
def test_compare_prints_tables_and_json(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, the command does not report which design is better, and by how much."""
    monkeypatch.setenv("COLUMNS", "100")
    words = ["compare", "deck-redis", "deck-redis-never-moved", "--profile", "cloud-2015"]
    words += ["--years", "3", "--horizon", "20d", "--workers", "1"]
    assert main(words) == 0
    shown = capsys.readouterr().out
    assert "more than the best" not in shown

    # The single faults come first, then the year, then the recommendation.
    faults, _, year = shown.partition("An average year, from 3 runs")
    assert shown.count("One incident") == faults.count("One incident") == 1
    assert re.search(r"east-west is cut, with a02 .*two masters .*trade-off: half down", faults)
    assert re.search(r"\n\nNo clear difference: .*\n3 runs are too few to rank these designs", year)

    assert main([*words, "--all"]) == 0
    details = capsys.readouterr().out
    assert "under cloud-2015, 3 paired runs" in details
    assert re.search(r"a02 dies as master  .*worse: down", details)
    assert "more than the best" in details and "split-brain risk (> 60 s in 20 days)" in details
    assert main([*words, "--json"]) == 0
    document = json.loads(capsys.readouterr().out)
    conclusion = document["conclusion"]
    faults = conclusion["single_faults"]
    (death,) = (line for line in faults if line.startswith("a02 dies as master: "))
    assert "; with “deck-redis-never-moved”, worse: down" in death
    assert set(conclusion["profiles"]["cloud-2015"]["pareto_front"]) <= {words[1], words[2]}
    assert conclusion["profiles"]["cloud-2015"]["design"] is None
    assert conclusion["hosts"][words[1]] == 5
    assert [point["design"] for point in document["points"]] == words[1:3]
    assert "downtime_min_per_year" in document["points"][1]["differences"]


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["deck-redis"], "a comparison needs two designs"),
        (["deck-redis", "deck-redis"], "two designs are called 'deck-redis'"),
    ],
)
def test_a_comparison_needs_two_different_designs(
    words: list[str], message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a design is compared with itself."""
    assert main(["compare", *words, "--profile", "cloud-2015"]) == 2
    assert message in capsys.readouterr().err
