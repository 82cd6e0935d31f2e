"""Released members of results that the snapshots do not pin keep their meaning."""

import pytest

import sengu
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.study.analysis.difference_sources import DifferenceSource
from tests.experiments.annual.small_cases import ALONE, estimate, fault, profile

RATES = profile(switch=fault("isolate", ["db"], "0.5y", "1h"))


def test_an_incident_study_offers_its_sample() -> None:
    """A program written for 0.6.0 would end in an AttributeError."""
    (study,) = sengu.incident_mode(ALONE, RATES, incidents=300, workers=1).studies
    assert study.a_year @ study.values == pytest.approx(2 * 3600, rel=0.02)
    assert study.yearly().estimate == pytest.approx(120, rel=0.02)
    assert study.estimate.year_variance == pytest.approx(2 * 3600**2, rel=0.02)
    assert study.estimate.states_known
    assert study.order.simulated == 300


def test_faults_offer_their_released_members() -> None:
    """A program written for 0.6.0 would end in an AttributeError."""
    outcome = sengu.faults(ALONE, trials=1, workers=1).found[0]
    assert outcome.with_ideal_balancer == outcome
    assert outcome.trials[0].if_balanced is None
    year = estimate(ALONE, profile(blip=fault("isolate", ["db"], "1y", "10s")), rough=True)
    assert year.faults[0].unseen_variance_s2 == pytest.approx(year.figure_of("down_s").hidden ** 2)


def test_a_finding_offers_the_members_that_sengu_does_not_use() -> None:
    """They look like dead code, but a program written for 0.14.0 may call them."""
    rates = sengu.profile(RATES).spec
    faults = analyse_design(sengu.design(ALONE), trials=1, workers=1, profile=rates)
    finding = faults._analysis.findings[0]
    assert not finding.is_generic

    shares = {("redis@db",): 0.75, ("redis@other",): 0.25}
    (store,) = faults.design.spec.redis
    placement = finding.placement._replace(store=store, host="db")
    assert placement.share_in(faults.design.spec, shares) == 0.75

    source = DifferenceSource(DOWNTIME, cause="switch", target="db", part=1, whole=1)
    assert finding.annual.amount_from(source) == pytest.approx(2 * 3600, rel=0.02)
    assert finding.annual.amount_from(source._replace(cause="crash")) == 0
