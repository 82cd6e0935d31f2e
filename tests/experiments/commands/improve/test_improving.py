"""What sengu proposes was tried, helps, and says what it costs."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.designs import Design
from sengu.experiments.api.prices import read_prices
from sengu.experiments.cli import main
from sengu.experiments.commands.improve.answer import changed
from sengu.experiments.commands.improve.variant import Variant
from sengu.experiments.commands.improve.wording import describe_result
from sengu.experiments.fmea.remedies import proposed_changes
from sengu.experiments.fmea.single_incidents import IncidentSource, YearlyHarm
from sengu.experiments.fmea.yearly import YearlyFault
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
    """Somebody would pay for a third database, where the witness needs another place only."""
    found = sengu.improve(TWO_ROOMS, ROOMS_ARE_LOST, host_costs=1200, minute_costs=300, workers=1)
    best = found.found.helpful[0]
    assert best.text == "Put witness at a third site"
    row = found.rows[0]
    # Two hours in 20 years, of which next to nothing is left.
    assert row["downtime_min_less"] == pytest.approx(6.0, rel=0.1)
    assert row["saves_per_year"] == pytest.approx(1800, rel=0.1)
    assert "\n1. Put witness at a third site: " in str(found)
    (file, *_) = found.write(tmp_path)
    (tmp_path / "own").mkdir()
    (tmp_path / "own" / file.name).write_text("title: mine\n")
    with pytest.raises(ValueError, match="was not written by sengu"):
        found.write(tmp_path / "own")
    assert found.write(tmp_path)[0] == file
    assert sengu.design(file).spec.hosts["witness"].site == "third-site"


def test_a_supervisor_is_proposed_where_nothing_else_starts_postgresql() -> None:
    """A server that stays down after a crash costs most, and nothing would be said of it."""
    proposed = "postgresql.pg.restart=100ms"

    def is_proposed(*sets: str) -> bool:
        design = design_of("patroni-3-hosts", ("postgresql.pg.restart=null", *sets))
        return any(proposed in one.settings for one in proposed_changes(design))

    by_hand = ("etcd=null", "patroni={}", "operator={alert-after: 1min, promote-by-hand: [pg]}")
    assert is_proposed(*by_hand)
    assert not is_proposed()
    assert not is_proposed("etcd=null", "patroni={}", "endpoint={pg: {provider: aurora}}")


def test_a_second_change_says_what_both_bring() -> None:
    """A change beside the first one is sure against that, and need not be against today."""
    design = sengu.design("patroni-2-sites").spec
    change = proposed_changes(design)[0]

    def with_downtime(*years_s: float) -> Variant:
        years = tuple(YearlyHarm(down_s=one) for one in years_s)
        source = IncidentSource(0, "host-crash", "db1", 1.0, is_silence=False, length=None)
        return Variant((YearlyFault(source, years),), (change,), design)

    today, both = with_downtime(100, 400, 100, 400), with_downtime(180, 60, 180, 60)
    assert not both.helped(today)
    assert describe_result(both, today).endswith("2 min of downtime a year in place of 4.2 min.")


def test_what_a_change_may_bring_is_told_beside_what_is_sure() -> None:
    """The table would show half of the downtime, and the sentence above it not a word of that."""
    design = sengu.design("patroni-2-sites").spec
    source = IncidentSource(0, "host-crash", "db1", 1.0, is_silence=False, length=None)

    def year(writes_lost: float, *downtimes_s: float) -> Variant:
        looks = tuple(YearlyHarm(down_s=one, writes_lost=writes_lost) for one in downtimes_s)
        return Variant((YearlyFault(source, looks),), (proposed_changes(design)[0],), design)

    today, changed_one = year(50, 100, 400, 100, 400), year(2, 240, 60, 140, 40)
    assert changed_one.helped(today) == ["writes_lost"]
    told = "lost a year in place of 50, perhaps also 2 min of downtime in place of 4.2 min."
    assert describe_result(changed_one, today).endswith(told)


@pytest.mark.parametrize("name", ["patroni-2-sites", "deck-mysql", "sentinel-2-hosts"])
def test_what_is_proposed_can_be_built(name: str) -> None:
    """A good idea would be dropped without a word, as sengu refuses the design with it."""
    chosen = Design.of(name)
    for one in proposed_changes(chosen.spec):
        assert changed(chosen, one.settings) is not None, one.text


def test_a_host_that_is_left_over_goes() -> None:
    """The new design would have a host on which nothing runs, and nobody would save its price."""
    three = Design.of(
        {
            "hosts": {"a": "east", "b": "west", "c": "west", "web": "east"},
            "redis": {"shop": {"master": "a", "replicas": ["b", "c"]}},
            "sentinel": {"shop": {"processes": ["a", "b", "web"]}},
            "applications": {"site": ["web"]},
        }
    )
    (less,) = (one for one in proposed_changes(three.spec) if one.against == "hosts")
    assert less.text == "Leave out the replica of shop on c"
    made = changed(three, less.settings)
    assert made is not None
    assert sorted(made.spec.hosts) == ["a", "b", "web"]


def test_a_price_is_a_number() -> None:
    """A typing error would make a change look as if it paid for itself."""
    with pytest.raises(ValueError, match="host_costs: expected a non-negative price"):
        read_prices(-1, 3)
    assert main(["improve", "deck-redis", "--minute-costs", "x"]) == 2
