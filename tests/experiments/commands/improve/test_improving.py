"""Each change that sengu recommends was simulated, helps, and states its costs."""

from dataclasses import replace
from pathlib import Path

import pytest

import sengu
from sengu.experiments.annual.estimate import YearlyFault
from sengu.experiments.annual.harm import coefficients_of
from sengu.experiments.annual.model import random_signs
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.api.designs import Design
from sengu.experiments.api.prices import read_prices
from sengu.experiments.cli import main
from sengu.experiments.commands.improve.answer import build_changed_design
from sengu.experiments.commands.improve.variant import Variant
from sengu.experiments.commands.improve.wording import describe_result
from sengu.experiments.fixes.candidates.changes import proposed_changes
from sengu.experiments.results.metrics import DOWNTIME, WRITES_LOST
from tests.support.shipped_specs import design_of
from tests.support.site_designs import TWO_ROOMS

ROOMS_ARE_LOST = {
    "title": "A room loses its power",
    "faults": {
        "room-lost": {
            "fault": "down",
            "on": "sites",
            "every": "7305d",
            "lasts": "2h",
            "source": "made up",
        }
    },
}


@pytest.mark.usefixtures("few_trials")
def test_the_witness_belongs_into_a_third_room(tmp_path: Path) -> None:
    """Users would pay for a third database when only the witness needs to move."""
    improvements = sengu.improve(
        TWO_ROOMS, ROOMS_ARE_LOST, host_costs=1200, minute_costs=300, workers=1
    )
    best = improvements.found.helpful[0]
    assert best.text == "Put witness at a third site"
    row = improvements.rows[0]
    # Two hours in 20 years, nearly all of which is avoided.
    assert row["downtime_min_less"] == pytest.approx(6.0, rel=0.1)
    assert row["saves_per_year"] == pytest.approx(1800, rel=0.1)
    assert "\n1. Put witness at a third site: " in str(improvements)
    (file, *_) = improvements.write(tmp_path)
    (tmp_path / "own").mkdir()
    (tmp_path / "own" / file.name).write_text("title: mine\n")
    with pytest.raises(ValueError, match="was not written by sengu"):
        improvements.write(tmp_path / "own")
    assert improvements.write(tmp_path)[0] == file
    assert sengu.design(file).spec.hosts["witness"].site == "third-site"


def test_a_supervisor_is_proposed_where_nothing_else_starts_postgresql() -> None:
    """A server that stays down after a crash would cost most, and get no fix."""
    proposed = "postgresql.pg.restart=100ms"

    def is_proposed(*sets: str) -> bool:
        design = design_of("patroni-3-hosts", ("postgresql.pg.restart=null", *sets))
        return any(proposed in change.settings for change in proposed_changes(design))

    manual = ("etcd=null", "patroni={}", "operator={alert-after: 1min, promote-by-hand: [pg]}")
    assert is_proposed(*manual)
    assert not is_proposed()
    assert not is_proposed("etcd=null", "patroni={}", "endpoint={pg: {provider: aurora}}")


def variant_with(down_s: float, error_s: float, writes_lost: float = 0.0) -> Variant:
    """Return a variant with this annual harm, and this standard error of its downtime."""
    design = design_of("patroni-2-sites")
    down, lost = (coefficients_of(harm, ()) for harm in ("down_s", "writes_lost"))
    errors = error_s * random_signs(1, str(down_s)) * down
    source = IncidentSource("host-crash", "db1", 1.0)
    fault = YearlyFault(source, (), down_s * down + writes_lost * lost, errors, 0 * down)
    return Variant((fault,), (proposed_changes(design)[0],), design)


def test_a_second_change_reports_the_joint_benefit() -> None:
    """A second change is significant against the first, but need not be against the baseline."""
    baseline, both = variant_with(250, 90), variant_with(120, 35)
    assert not both.reduced_harms(baseline)
    assert describe_result(both, baseline).endswith("2 min of downtime a year instead of 4.2 min.")


def test_an_uncertain_benefit_is_reported_as_uncertain() -> None:
    """The table would show half the downtime, and the sentence above it would not."""
    baseline, improved = variant_with(250, 90, 50), variant_with(120, 45, 2)
    assert improved.reduced_harms(baseline) == [WRITES_LOST]
    ending = "lost writes a year instead of 50, perhaps also 2 min of downtime instead of 4.2 min."
    assert describe_result(improved, baseline).endswith(ending)


def test_a_rough_estimate_recommends_nothing() -> None:
    """A harm that a small sample happens to miss would be reported as removed."""
    baseline, improved = variant_with(250, 5), variant_with(120, 5)
    assert improved.reduced_harms(baseline) == [DOWNTIME]
    assert replace(improved, is_rough=True).reduced_harms(baseline) == []


@pytest.mark.parametrize("name", ["patroni-2-sites", "deck-mysql", "sentinel-2-hosts"])
def test_each_proposed_change_is_valid(name: str) -> None:
    """A useful change would be dropped silently because the resulting design is invalid."""
    design = Design.of(name)
    for change in proposed_changes(design.spec):
        assert build_changed_design(design, change.settings) is not None, change.text


def test_an_idle_host_is_removed() -> None:
    """The new design would keep an idle host, and its cost."""
    three = Design.of(
        {
            "hosts": {"a": "east", "b": "west", "c": "west", "web": "east"},
            "redis": {"shop": {"master": "a", "replicas": ["b", "c"]}},
            "sentinel": {"shop": {"processes": ["a", "b", "web"]}},
            "applications": {"site": ["web"]},
        }
    )
    (less,) = (change for change in proposed_changes(three.spec) if change.against == "hosts")
    assert less.text == "Remove the replica of shop on c"
    result = build_changed_design(three, less.settings)
    assert result is not None
    assert sorted(result.spec.hosts) == ["a", "b", "web"]


def test_a_price_is_a_number() -> None:
    """A typing error would make a change look as if it paid for itself."""
    with pytest.raises(ValueError, match="host_costs: expected a non-negative price"):
        read_prices(-1, 3)
    assert main(["improve", "deck-redis", "--minute-costs", "x"]) == 2
