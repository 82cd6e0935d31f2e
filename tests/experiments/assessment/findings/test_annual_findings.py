"""Findings explain the annual figures: their rank, share and frequency come from the estimate."""

import re
from pathlib import Path
from unittest.mock import Mock

import pytest

import sengu
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.attended_findings import attend_findings
from sengu.experiments.assessment.findings.ranking import rank_findings
from sengu.experiments.assessment.findings.weaknesses import list_weaknesses
from sengu.experiments.assessment.incidents.annual_share import AnnualShare
from sengu.experiments.assessment.incidents.harm_groups import HarmGroup
from sengu.experiments.assessment.verdict.verdict import design_verdict
from sengu.experiments.estimate.annual import estimator
from sengu.experiments.estimate.annual.harm import DOWN
from sengu.experiments.estimate.annual.incident_rows import list_incident_rows
from sengu.experiments.estimate.annual.incidents import NotIntegrable
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.outcomes.clauses import hosts_of_masters
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.text.advice.brief_findings import format_brief_findings
from sengu.experiments.text.outcomes.findings_text import format_findings
from sengu.experiments.text.outcomes.replay_commands import finding_command
from tests.support.claim_audit import replay_command
from tests.support.single_faults import HOST_CRASHES, analyse_under, outcome_rows, survey
from tests.support.standard_fixes import find_fix

pytestmark = pytest.mark.usefixtures("few_trials")

SHOP = parse_design("""
hosts: {a: east, b: west, c: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [a, b], stores: [shop]}}
""")
LONE = parse_design("{hosts: [a, w], redis: {db: [a]}, applications: {web: [w]}}")
GALERA = parse_design("""
hosts: [g1, g2, g3, w1, w2]
galera: {db: [g1, g2, g3]}
proxysql: {db: [w1, w2]}
applications: {web: [w1, w2]}
""")
PEOPLE = {"crew": 1, "acknowledge": "1d", "fix": "1h", "restart": "1h", "manual-failover": "1h"}


def profile_of(**faults):
    """Return a profile of faults, each given as (kind, targets, MTBF, duration)."""
    entries = {
        name: {"fault": kind, "on": on, "every": every, "lasts": lasts, "source": "assumed"}
        for name, (kind, on, every, lasts) in faults.items()
    }
    return sengu.profile({"title": "Made up", "faults": entries, "people": PEOPLE}).spec


def test_the_costliest_source_leads_with_its_share_and_frequency():
    """The order of the findings would not follow the rates, nor their figures the headline."""
    for crash, stall, kind in (("1y", "10y", "down"), ("10y", "1y", "hang")):
        profile = profile_of(crash=("down", ["w"], crash, "1h"), stall=("hang", ["a"], stall, "1h"))
        analysis, year = analyse_under(LONE, profile)
        first, second = (
            finding for finding in analysis.findings if finding.harm == "outage" and finding.annual
        )
        assert first is analysis.findings[0] and first.fault.kind == kind
        assert (first.per_year, second.per_year) == pytest.approx((1, 0.1), rel=0.01)
        assert first.annual.share_of("outage") == pytest.approx(10 / 11, abs=0.02)
        explained_s = first.annual.amounts["outage"] + second.annual.amounts["outage"]
        assert explained_s == pytest.approx(year.mean_of("total_downtime_s"), rel=0.01)


def test_faults_with_one_cause_are_one_finding_with_a_share_for_each():
    """A fault would be hidden, or another would get the share and the frequency of several."""
    profile = profile_of(crash=("down", ["w"], "1y", "3h"), power=("down", ["w"], "1y", "1h"))
    (finding,) = (each for each in analyse_under(LONE, profile)[0].findings if each.annual)
    (finding,) = attend_findings([finding], FixEvaluator(LONE, map, profile=profile))
    assert finding.annual.share_of("outage") == pytest.approx(3 / (3 + 1), abs=0.005)
    assert finding.heading == "Host w dies (crash): 75 % of the downtime, 182 min a year."
    assert finding.details == [
        ("Example, lasting 30 min", "users are down until it is repaired."),
        ("Cause", "no instance of web is running."),
        ("Same cause", "power (25 % of the downtime)."),
    ]
    assert [group.source.cause for group in finding.groups] == ["crash", "power"]
    screen = " ".join(format_brief_findings([finding], LONE.spec))
    assert "(100 % of the downtime), for example when w dies (crash)" in screen


def test_findings_are_ranked_by_the_share_of_all_their_faults():
    """The main cause would come second, because several faults share it."""
    profile = profile_of(
        crash=("down", ["w"], "1y", "3h"),
        power=("down", ["w"], "1y", "3h"),
        stall=("hang", ["a"], "1y", "4h"),
    )
    analysis, year = analyse_under(LONE, profile)
    first, second = analysis.findings[:2]
    assert first.cause == "no instance of web is running."
    assert first.annual.share_of("outage") < second.annual.share_of("outage")
    means_s = [
        fault.mean_of("total_downtime_s") for fault in year.faults if fault.source.target == "w"
    ]
    assert first.amounts["outage"] == pytest.approx(sum(means_s), rel=0.01)


def test_a_finding_names_all_hosts_that_it_stands_for():
    """One of six equal hosts would seem to fail six times as often as the profile says."""
    design = parse_design("""
hosts: [a, "w[1-6]"]
redis: {shop: [a]}
applications: {web: "w[1-6]"}
""")
    profile = profile_of(crash=("down", [f"w{n}" for n in range(1, 7)], "1y", "1h"))
    first = analyse_under(design, profile)[0].findings[0]
    assert "Host w[1-6] dies (crash): " in first.heading
    assert first.per_year == pytest.approx(6, rel=0.01)


def test_the_verdict_has_the_outage_of_each_store():
    """A failover of a quarter of an hour would hide behind "survives the loss of any host"."""
    design = Design.of(
        SHOP, ["hosts.d={site: east}", "redis.lone=[d]", "applications.web.stores=[shop, lone]"]
    )
    outcomes = survey(design, "down a", "down b", "down d")
    rows = outcome_rows(design, design_verdict(design.spec, outcomes, []))
    assert [*rows] == ["d dies", "a dies", "any other host dies"]
    assert rows["d dies"].startswith("down, ")
    assert re.fullmatch(r"3\d s, two masters for 1\d s", rows["a dies"])


def test_a_harm_that_needs_a_long_fault_does_not_get_the_rate_of_short_ones():
    """A lasting split brain would be reported as often as the link drops for ten seconds."""
    analysis, _ = analyse_under(SHOP, profile_of(drop=("cut", "site-paths", "30d", "10s")))
    (split,) = (
        each
        for each in analysis.findings
        if each.fault.name == "cut east-west" and each.harm == "split brain"
    )
    (wait,) = (finding for finding in analysis.findings if finding.annual)
    assert split.per_year is None
    assert wait.when == "When east and west are partitioned for 10 s"
    assert wait.per_year == pytest.approx(12.2, rel=0.01)
    assert outcome_rows(SHOP, analysis.verdict)["east-west is cut"].startswith("two masters")


def test_a_site_that_is_fatal_only_after_a_failover_leads(tmp_path: Path):
    """The main cause of the downtime would be in no finding, or its command would not replay."""
    profile = profile_of(
        crash=("down", "hosts", "100d", "5min"), loss=("down", ["west"], "1y", "4h")
    )
    first = analyse_under(SHOP, profile)[0].findings[0]
    assert first.title.startswith("After a failover to b, when the site west is lost, nobody")
    assert first.cause == "1 of 3 Sentinels is left; a failover needs 2."
    (path := tmp_path / "shop.yaml").write_text(SHOP.text)
    assert replay_command(finding_command(first, [str(path)]))["outage"] >= 1800


def test_the_spelling_of_a_link_changes_nothing():
    """A link that is written the other way round would lose its rate and its finding."""
    kind, spellings = "cut", ("east-west", "west-east")
    profiles = [profile_of(fault=(kind, [text], "1y", "2h")) for text in spellings]
    fault = Fault.resolve(kind, spellings[0], list_targets(SHOP.spec))
    assert [FaultRates(SHOP.spec, each).per_year(fault) for each in profiles] == [1, 1]
    first, second = (analyse_under(SHOP, profile)[0].findings[0] for profile in profiles)
    assert (first.title, first.cause) == (second.title, second.cause)
    assert first.per_year == pytest.approx(second.per_year, rel=0.1)


def test_a_bare_process_name_has_its_rate():
    """A profile that says ``on: [redis]`` would match no row of the table."""
    rates = FaultRates(LONE.spec, profile_of(fault=("hang", ["redis"], "1y", "2h")))
    assert rates.per_year(Fault("hang", "process", ("redis", "a"))) == 1


def test_a_stalled_disk_has_a_row_and_a_finding():
    """The main cause of a profile could be a fault that no finding describes."""
    analysis, _ = analyse_under(GALERA, profile_of(stall=("disk-stall", "hosts", "1y", "20min")))
    first = analysis.findings[0]
    assert first.cause.startswith("commits wait for the stalled disk of g")
    assert first.per_year == pytest.approx(3, rel=0.01)
    assert first.is_flaw and first.annual.targets == ["g1", "g2", "g3"]
    assert not analysis.verdict.is_sound and "stalled disk" in analysis.verdict.text
    assert any("stalls" in label for label in outcome_rows(GALERA, analysis.verdict))
    assert "100 % of the downtime" in " ".join(" ".join(format_findings([first])).split())


def test_a_usual_limit_does_not_lend_its_title_to_a_flaw():
    """A stall of the writer's disk would be listed twice: as a limit, and as a flaw."""
    (writer,) = hosts_of_masters(GALERA.spec)
    profile = profile_of(stall=("disk-stall", [writer], "1y", "1h"))
    outcomes = survey(GALERA, f"disk-stall {writer}", "disk-stall g2")
    weaknesses = list_weaknesses(GALERA.spec, profile, outcomes)
    assert {each.fault.host: each.is_flaw for each in weaknesses} == {writer: False, "g2": True}


def test_costly_limits_precede_all_flaws_without_a_rate():
    """The three findings would omit most of the downtime."""
    outcomes = survey(LONE, "down a", "down w", "hang a")
    flaws = list_weaknesses(LONE.spec, HOST_CRASHES, outcomes)
    assert len(flaws) == 3

    def limit(name, amount_s):
        group = HarmGroup(IncidentSource(name, "a", 1.0), "outage", True, amount_s, ())
        annual = AnnualShare(group, {"outage": 100.0})
        return flaws[0]._replace(when=name, annual=annual, inherent="usual")

    small, large, medium = limit("small", 1.0), limit("large", 60.0), limit("medium", 39.0)
    ranked = rank_findings(flaws, [small, large, medium])
    assert ranked == [large, medium, flaws[0], *flaws[1:], small]


def test_the_loss_of_part_of_a_site_gets_the_fix_of_the_whole_site(monkeypatch):
    """No change helps against the loss of two named hosts, so a third site would not be offered."""
    monkeypatch.setattr(estimator, "FULL", estimator.Effort(0.15, 12_000, min_occupancy=0.05))
    design = parse_design("""
hosts: {east: [a, w1], west: [b, c, spare1, spare2, w2]}
redis: {shop: {master: b, replicas: [a]}}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [w1, w2], stores: [shop]}}
""")
    hall = {"fault": "down", "on": "sites", "share": 0.5, "every": "2y", "lasts": "45min"}
    faults = {"hall": hall | {"source": "assumed"}}
    profile = sengu.profile({"title": "Half a site", "faults": faults, "people": PEOPLE}).spec
    analysis, _ = analyse_under(design, profile)
    (finding,) = (each for each in analysis.findings if "Sentinels is left" in each.cause)
    assert finding.annual and finding.fault == Fault("down", "site", ("west",))
    assert find_fix(finding, FixEvaluator(design, map, profile=profile), "third site")


def test_a_new_row_fails_a_gate_only_on_request():
    """A CI job that passed would fail after an upgrade, because of a stalled disk."""
    stall = {"fault": "disk-stall", "on": "hosts", "every": "1y", "lasts": "1min"}
    lossy = {"fault": "loss", "on": ["g1"], "every": "1y", "lasts": "1min", "p-loss": 0.1}
    profile = {"title": "Stalls", "faults": {"stall": stall, "lossy": lossy}}
    usual, asked = (
        sengu.faults(GALERA, max_down="60s", profile=each, workers=1) for each in (None, profile)
    )
    assert any(outcome.exceeds(60) for outcome in usual.outcomes if "disk-stall" in outcome.fault)
    assert usual.ending.why[0].endswith("after down site1, hang proxysql@w1, hang proxysql@w2")
    assert asked.ending.why[0].endswith(" and 3 more")
    assert "loss g1" in {outcome.fault for outcome in asked.outcomes}


def test_whole_years_give_the_same_finding(monkeypatch):
    """A design with a script or scheduled switchovers would have findings without shares."""
    profile = profile_of(crash=("down", ["w"], "200d", "1h"))
    monkeypatch.setattr(estimator, "Integration", Mock(side_effect=NotIntegrable("it is a test")))
    analysis, year = analyse_under(LONE, profile)
    first = analysis.findings[0]
    assert year.fallback and first.cause == "no instance of web is running."
    assert first.annual.share_of("outage") == pytest.approx(1)


def test_a_fault_at_boot_is_named():
    """Hours with a wrong resolv.conf would be booked to the short crash before them."""
    design = parse_design("""
hosts: [web1, r1, r2, r3]
redis: {cache: [r1, r2]}
sentinel: {cache: [r1, r2, r3]}
consul: {servers: [r1, r2, r3], services: {cache: {tags: [master]}}}
names: {hosts: [web1]}
applications: {web: {instances: [web1], stores: {cache: {resolver: system}}}}
""")
    crash = {"fault": "down", "on": ["web1"], "every": "1y", "lasts": "1min"}
    at_boot = {"fault": "resolv-conf", "on": ["web1"], "at-boot": "100%", "lasts": "1h"}
    profile = sengu.profile({"title": "Boots", "faults": {"crash": crash, "boot": at_boot}})
    first = analyse_under(design, profile.spec)[0].findings[0]
    assert "host web1 gets a wrong resolv.conf" in first.when
    assert first.annual.share_of("outage") > 0.9


def test_a_harm_that_no_trial_shows_gets_a_share_but_no_example():
    """Planned work would be missing from the findings, or be explained by another fault."""
    work = {"on": "hosts", "every": "30d"}
    profile = sengu.profile({"title": "Patches", "planned": {"patch-day": work}, "people": PEOPLE})
    analysis, _ = analyse_under(LONE, profile.spec)
    first = next(finding for finding in analysis.findings[:3] if finding.annual)
    assert first.title.startswith("When patch-day occurs, users are down for ")
    assert not first.reason and first.cause != "not identified."
    assert sum(each.annual.share_of("outage") for each in analysis.findings if each.incident) > 0.9
    assert "more finding" in " ".join(format_findings(analysis.findings))


def test_a_row_has_the_duration_of_its_incident():
    """An example would be run with the duration of another incident than the one it explains."""
    lasts = {"law": "lognormal", "median": "1h", "log-sd": 1}
    year = estimate_year(LONE.spec, profile_of(pause=("hang", ["w"], "1y", lasts)))
    rows = [*list_incident_rows(year.distribution)]
    assert len({row.lasts_s for row in rows}) > 1
    assert [row.harm[DOWN] for row in rows] == pytest.approx([row.lasts_s for row in rows], abs=10)


@pytest.mark.parametrize(
    ("provenance", "words"),
    [("{uncertain: [the manager]}", "inconclusive"), ("{assumed-hosts: [w1]}", "files: w1.")],
)
def test_a_design_with_invented_parts_is_not_sound(provenance, words):
    """A design that sengu made up would be called sound."""
    assert design_verdict(GALERA.spec, [], []).is_sound
    verdict = design_verdict(Design.of(GALERA, [f"provenance={provenance}"]).spec, [], [])
    assert not verdict.is_sound and words in verdict.text
