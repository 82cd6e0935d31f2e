"""An annual estimate says why a bound is wide, and what its table of causes hides."""

import shlex

import pytest

import sengu
from sengu.experiments.commands.base.planning import StudyRequest, build_study, build_varied_study
from sengu.experiments.estimate.analysis.model_limits import (
    describe_wide_risk,
)
from sengu.experiments.estimate.annual import estimator
from sengu.experiments.text.estimates.latent_faults import describe_study_latent_faults
from tests.experiments.estimate.annual.small_cases import ALONE, estimate, fault, profile
from tests.validation.campaign.closed_forms import REDIS

NOTICED = "profile.faults.latent-fault.noticed"


def words(result):
    return " ".join(str(result).split())


@pytest.mark.parametrize(("mtbf", "is_wide"), [("1y", False), ("2d", True)])
def test_a_wide_bound_of_the_risk_earns_work_or_is_explained(mtbf, is_wide, monkeypatch):
    """If this fails, "none seen (at most 81 %)" would be the answer, with no way to narrow it."""
    monkeypatch.setattr(
        estimator, "FULL", estimator.FULL._replace(max_events=1, bound_events=15_000)
    )
    rates = profile(
        web=fault("down", ["web"], "10d", "2h"), stop=fault("down", "redis", mtbf, "1min")
    )
    design = REDIS | {"redis": {"cache": REDIS["redis"]["cache"] | {"min-replicas-to-write": 1}}}
    year = estimate(design, rates)
    assert year.risk().estimate == 0
    assert (year.risk().high > 0.1) == is_wide
    assert ("Too few samples of stop" in describe_wide_risk(year)) == is_wide


def test_the_latent_fault_is_named_with_its_sweep():
    """If this fails, most of the downtime would be blamed on crashes, without a hint."""
    request = StudyRequest(settings=["mysqlfailover.monitor.pings=5", "profile.people.crew=2"])
    study = build_study("deck-mysql", "cloud-2015", request)
    sentence, command = describe_study_latent_faults(study.points)
    assert sentence.startswith("latent-fault (rate guessed) breaks replicas unnoticed")
    assert shlex.split(command) == [
        *("sengu", "sweep", "deck-mysql", "--profile", "cloud-2015"),
        *("--set", request.settings[0], "--set", request.settings[1]),
        *("--vary", f"{NOTICED}=when-used,at-once"),
    ]


def test_whole_years_name_the_latent_fault_too(tmp_path):
    """If this fails, the note would be missing beside the causes of a saved study."""
    results = sengu.run("deck-mysql", "cloud-2015", years=1, out=tmp_path, workers=1)
    assert f"sengu sweep deck-mysql --profile cloud-2015 --vary {NOTICED}" in words(results)
    assert f"--vary {NOTICED}" in words(sengu.open_study(tmp_path))


def test_a_latent_fault_that_hides_nothing_is_not_named():
    """If this fails, the note would appear without such a replica, or in the sweep it suggests."""
    rows = [(value, [f"{NOTICED}={value}"]) for value in ("when-used", "at-once")]
    for study in (
        build_study("deck-mysql", "clean-lab", StudyRequest()),
        build_study("deck-redis", "cloud-2015", StudyRequest()),
        build_varied_study("deck-mysql", "cloud-2015", rows, StudyRequest()),
    ):
        assert not list(describe_study_latent_faults(study.points))


@pytest.mark.parametrize("options", [{}, {"years": 200}])
def test_every_estimate_of_a_frame_has_its_interval(options):
    """If this fails, a notebook could not draw error bars for some column."""
    results = sengu.run(
        ALONE, profile(crash=fault("down", ["db"], "1y", "1h")), workers=1, **options
    )
    for frame in (results.by_store, results.frame):
        row = frame.select_dtypes("number").iloc[0]
        estimates = [name for name in row.index if not name.endswith(("_low", "_high"))]
        assert "split_brain_s_per_year" in estimates
        for name in estimates:
            low, high = row[[f"{name}_low", f"{name}_high"]]
            assert not row[name] or low <= row[name] <= high


@pytest.mark.parametrize(("every", "advice"), [("never", "Without --years"), ("90d", "more years")])
def test_the_annual_model_is_suggested_only_for_a_design_that_has_one(every, advice):
    """If this fails, following the advice would simulate fewer whole years."""
    swaps = {"every": every, "stores": ["foo-db"], "takes": "30s"}
    design = sengu.design("deck-mysql").set("operator.swaps", swaps)
    assert advice in sengu.run(design, "clean-lab", years=1, workers=1)._stored.estimates.advice


def test_the_annual_model_is_not_suggested_for_a_trace(tmp_path):
    """If this fails, following the advice would simulate whole years again."""
    (tmp_path / "uptimes.csv").write_text("9000000\n40000000\n")
    (tmp_path / "rates.yaml").write_text(
        "title: Recorded\nfaults:\n"
        "  crash: {fault: down, on: [db], every: {law: trace, file: uptimes.csv}, lasts: 1h}\n"
    )
    results = sengu.run(ALONE, tmp_path / "rates.yaml", years=1, workers=1)
    assert "more years" in results._stored.estimates.advice
