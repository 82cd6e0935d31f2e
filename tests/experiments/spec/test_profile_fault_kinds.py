"""``partition`` and ``stop-replication`` in profiles, and the verbs that only inject has."""

import pytest

from sengu.experiments.estimate.annual.sources import list_sources
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.load import parse_spec
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from tests.support.short_trials import parse_design

DESIGN = """
hosts: {a: %s, web: east, b: %s, c: %s, d: %s}
redis: {db: [a, b]}
sentinel: {db: [a, b, c, d]}
applications: {web: {instances: [web], stores: [db]}}
"""
PARTITION = "fault: partition, on: sites, mtbf: 1y, lasts: 10min"


def design_at(sites: str) -> DesignSpec:
    return parse_design(DESIGN % tuple(sites.split()))


def profile_with(*faults: str) -> ProfileSpec:
    entries = ", ".join(f"f{number}: {{{fault}}}" for number, fault in enumerate(faults))
    return parse_spec(f"faults: {{{entries}}}", "profile.yaml", ProfileSpec)


@pytest.mark.parametrize(
    ("sites", "rows"),
    [
        ("east east east east", []),
        ("east west west west", ["cut east-west"]),
        ("east west west north", ["partition east", "partition west", "isolate d"]),
    ],
)
def test_each_partition_counts_once(sites: str, rows: list[str]) -> None:
    """If this fails, two sites fail twice as often as stated, or the table's row has no rate."""
    design, profile = design_at(sites), profile_with(PARTITION)
    rates = FaultRates(design, profile)
    modes = possible_faults(design, REPAIRED_NS, profile)
    rated = {mode.name: rates.per_year(mode.fault) for mode in modes if rates.covers(mode.fault)}
    assert rated == pytest.approx(dict.fromkeys(rows, 1.0))
    assert len(list_sources(design, profile)) == len(rows)


def test_a_partition_adds_to_a_cut() -> None:
    """If this fails, one of two entries for the same link is dropped."""
    design = design_at("east west west west")
    profile = profile_with(PARTITION, "fault: cut, on: site-paths, mtbf: 1y, lasts: 10min")
    cut = next(mode for mode in possible_faults(design, REPAIRED_NS) if mode.fault.kind == "cut")
    assert FaultRates(design, profile).per_year(cut.fault) == pytest.approx(2.0)


@pytest.mark.parametrize("group", ["mysql", "stores"])
def test_stopped_replication_skips_the_clusters_of_a_group(group: str) -> None:
    """If this fails, a design with both a MySQL pair and a Galera cluster is refused."""
    design = parse_design("""
hosts: [a, b, g, p, web]
mysql: {orders: [a, b]}
galera: {carts: [g]}
postgresql: {stock: [p]}
applications: {web: {instances: [web], stores: [orders, carts, stock]}}
""")
    profile = profile_with(f"fault: stop-replication, on: {group}, mtbf: 1y, mttr: 3d")
    assert [source.target for source in list_sources(design, profile)] == ["mysql@a", "mysql@b"]


def test_stopped_replication_occurs_only_on_request() -> None:
    """If this fails, the default table has a new row, or a profile's fault has no source."""
    design = design_at("east east east east")
    profile = profile_with("fault: stop-replication, on: redis, mtbf: 1y, mttr: 3d")
    assert [source.target for source in list_sources(design, profile)] == ["redis@a", "redis@b"]
    assert all(
        mode.fault.kind != "stop-replication" for mode in possible_faults(design, REPAIRED_NS)
    )


@pytest.mark.parametrize(
    ("fault", "message"),
    [
        ("flap, on: hosts, lasts: 1min", "only in sengu inject"),
        ("disk-full, on: stores, lasts: 1min", "only in sengu inject"),
        ("stop-replication, on: mysql", "needs lasts"),
        ("stop-replication, on: mysql, repaired-by: crew", "pages nobody"),
    ],
)
def test_errors_say_what_is_wrong(fault: str, message: str) -> None:
    """If this fails, a user is sent to a similar word with another meaning."""
    with pytest.raises(SpecError, match=message):
        profile_with(f"fault: {fault}, mtbf: 1y")
