"""An annual estimate says what it leaves out, and what its table of causes hides."""

import shlex

import pytest

import sengu
from sengu.experiments.annual import estimator
from sengu.experiments.annual.estimate import YearlyFault, YearlyTotal
from sengu.experiments.annual.harm import to_vector
from sengu.experiments.annual.sources import list_sources
from sengu.experiments.api.annual_table import remark_on_year
from sengu.experiments.api.latent_faults import describe_study_latent_faults
from sengu.experiments.api.planning import StudyRequest, build_study, build_varied_study
from sengu.experiments.spec.shipped import shipped
from sengu.experiments.study.analysis.model_limits import (
    compute_three_faults_s,
    describe_three_faults,
    describe_wide_risk,
)
from sengu.sim.clock import YEAR_S
from tests.experiments.annual.small_cases import ALONE, estimate, fault, profile
from tests.validation.campaign.closed_forms import REDIS

WEBS = ["web1", "web2", "web3"]
THREE_WEBS = {
    "hosts": {"dc": ["db", *WEBS]},
    "redis": {"shop": {"master": "db"}},
    "applications": {"web": {"instances": WEBS, "stores": ["shop"]}},
}
NOTICED = "profile.faults.latent-fault.noticed"


def words(result):
    return " ".join(str(result).split())


@pytest.fixture
def small_effort(monkeypatch):
    monkeypatch.setattr(estimator, "FULL", estimator.ROUGH._replace(max_events=3000))


def test_three_faults_at_once_are_reported_with_their_time(small_effort):
    """If this fails, a design that survives every pair would seem never to be down."""
    results = sengu.run(THREE_WEBS, profile(disk=fault("down", WEBS, "1y", "10d")), workers=1)
    note = "Three faults at once (10 min a year) are left out"
    assert note in words(results)
    [year] = results._stored.estimates.totals.values()
    assert note in "".join(remark_on_year(year, brief=True))
    [summary] = results.json()["annual"]["summaries"]
    assert summary["three_faults_s_per_year"] == pytest.approx((10 / 375.25) ** 3 * YEAR_S)


def test_a_sweep_names_the_row_with_three_faults(small_effort):
    """If this fails, the note would seem to apply to every row, or be repeated for each."""
    rates = profile(disk=fault("down", WEBS, "1y", "10d"))
    vary = {"profile.faults.disk.mtbf": ["100y", "1y", "2y"]}
    text = words(sengu.sweep(THREE_WEBS, rates, vary, workers=1))
    assert "mtbf=1y: three faults at once (10 min a year)" in text
    assert text.count("faults at once") == 1


def test_a_stored_study_counts_at_boot_faults_among_the_three(small_effort, tmp_path):
    """If this fails, the note would vanish when the study is reopened."""
    stuck = {"fault": "down", "on": "applications", "at-boot": "50%", "lasts": "20d"}
    rates = profile(reboot=fault("reboot", WEBS, "1y"), stuck=stuck)
    for results in (
        sengu.run(THREE_WEBS, rates, out=tmp_path, workers=1),
        sengu.open_study(tmp_path),
    ):
        [year] = results._stored.estimates.totals.values()
        assert compute_three_faults_s(year) == pytest.approx((10 / 365.25) ** 3 * YEAR_S, rel=0.01)


@pytest.mark.parametrize("name", shipped("profile"))
def test_shipped_profiles_rarely_have_three_faults(name):
    """If this fails, ordinary designs would get the note, and nobody would read it."""
    [point] = build_study("deck-full", name, StudyRequest()).points
    zero = to_vector({}, ())
    sources = list_sources(point.design, point.profile)
    harmless = YearlyTotal(tuple(YearlyFault(source, (), zero, zero, zero) for source in sources))
    assert not describe_three_faults(harmless)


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
