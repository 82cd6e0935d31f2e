"""If no trial shows a harm, its cause comes from the annual estimate's own incident."""

import numpy as np
import pytest

import sengu
from sengu.experiments.api.designs import parse_design
from sengu.experiments.assessment.incidents.harm_groups import group_incidents
from sengu.experiments.assessment.incidents.incident_causes import IncidentCauses, explain_incident
from sengu.experiments.estimate.annual import estimator
from sengu.experiments.estimate.annual.incidents import observe
from sengu.experiments.estimate.annual.sources import list_sources
from sengu.experiments.text.outcomes.findings_text import format_findings
from tests.support.single_faults import analyse_under
from tests.validation.campaign.cases import Disagreement
from tests.validation.campaign.negations import count_unidentified

pytestmark = pytest.mark.usefixtures("few_trials")

SHOP = parse_design("""
hosts: {east: [a, w], west: [b, c]}
redis: {shop: [a, b]}
sentinel: {shop: {processes: [a, b, c], down-after-milliseconds: 5s}}
applications: {web: [w]}
""")
LONE = parse_design("{hosts: [a, w], redis: {db: [a]}, applications: {web: [w]}}")
PATCHES = sengu.profile(
    {
        "planned": {"patch-day": {"on": "hosts", "every": "30d"}},
        "people": {"acknowledge": "1d"},
    }
).spec


@pytest.fixture(autouse=True)
def small_sample(monkeypatch):
    monkeypatch.setattr(estimator, "FULL", estimator.Effort(0.3, 4_000, min_occupancy=0.05))


def profile_of(kind, targets):
    fault = {"fault": kind, "on": targets, "every": "1y", "lasts": "20min"}
    return sengu.profile({"faults": {"fault": fault}, "people": {"acknowledge": "1d"}}).spec


def recall(design, profile):
    return estimator.recall_incidents(design.spec, profile, list_sources(design.spec, profile), 0)


def test_a_replay_does_the_harm_of_its_row():
    """A cause would come from another incident than the one that it is to explain."""
    year, incidents = recall(SHOP, profile_of("down", "hosts"))
    harms = year.distribution.model.harms
    assert len(incidents) == len(harms)
    groups = [group for group in group_incidents(year) if not group.pairs]
    assert len(groups) > 2
    for group in groups:
        number = group.find_typical(group.rows).number
        outcome = observe(incidents[number], lambda run: None)
        assert np.allclose(outcome.harm[:3], harms[number, :3])


def test_a_cause_starts_from_the_masters_of_its_incident():
    """After a failover, the old and the new master would be confused, and so would the restarts."""
    year, incidents = recall(SHOP, profile_of("isolate", ["a", "b"]))
    causes = {}
    for group in group_incidents(year):
        if group.harm == "split brain" and not group.pairs:
            incident = incidents[group.find_typical(group.rows).number]
            found = explain_incident(incident, "split brain")
            assert found.stores == {"shop"}
            causes[group.source.target] = found.cause.text.partition(",")[0]
    assert causes == {
        "a": "Sentinel promotes b while a is unreachable",
        "b": "Sentinel promotes a while b is unreachable",
    }


def test_a_harm_that_no_trial_shows_has_a_cause_but_no_example():
    """Most of the downtime would be unexplained, or get an example that does not replay."""
    analysis, year = analyse_under(LONE, PATCHES)
    (finding,) = (each for each in analysis.findings if "patch-day" in each.heading)
    assert finding.annual.share_of("outage") > 0.9
    assert finding.details == [
        ("Cause", "no instance of web is running."),
        ("Also", "db has no replica."),
    ]
    assert not finding.reason
    assert count_unidentified(analysis, year) == 0


def test_a_cause_that_is_not_identified_claims_no_more(monkeypatch):
    """The screen would say that no fault does a harm, and the campaign would not notice the gap."""
    monkeypatch.setattr(IncidentCauses, "explain", lambda self, group: None)
    analysis, year = analyse_under(LONE, PATCHES)
    (finding,) = (each for each in analysis.findings if "patch-day" in each.heading)
    assert [*format_findings([finding])][1:] == ["   Cause: not identified."]
    with pytest.raises(Disagreement, match="a large harm has no cause"):
        count_unidentified(analysis, year)
