"""The table of fault kinds against programs has no gaps, and its limits reach the user."""

import re
from dataclasses import replace

import pytest

import sengu
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.simulation.world.unmodelled import describe_unmodelled_faults
from sengu.experiments.spec.load import parse_spec
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.faults.coverage import OPERATIONS, SYMPTOMS, get_status, name_system
from sengu.models.assembly.faults.kinds import FAULT_KINDS
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.system import System
from tests.support.shipped_specs import design_of


def test_every_kind_of_fault_has_a_symptom_or_is_an_operation() -> None:
    """If this fails, a kind of fault is missing from the table, and may be silently ignored."""
    with_symptoms = {*symptom.kinds.split() for symptom in SYMPTOMS.values()}
    assert sorted([*with_symptoms, *OPERATIONS]) == sorted(FAULT_KINDS)


@pytest.mark.parametrize("system", SYSTEMS, ids=name_system)
def test_every_system_accounts_for_every_symptom_once(system: System) -> None:
    """If this fails, the table has a gap, a contradiction, or a claim without a source."""
    listed = [symptom for symptom, _ in system.faults.statuses]
    assert len(listed) == len({*listed} & SYMPTOMS.keys())
    assert [symptom for symptom in SYMPTOMS if get_status(system, symptom) is None] == []
    assert bool(system.faults.harmless) == bool(re.search(r"\(.+\)\.$", system.faults.reason))


def test_an_omitted_symptom_is_a_gap() -> None:
    """If this fails, a new system counts as simulating faults that nobody has considered."""
    assert get_status(replace(SYSTEMS[0], faults=FaultCoverage()), "stall") is None


@pytest.mark.parametrize(
    ("design", "fault", "omitted"),
    [
        ("patroni-haproxy", "disk-stall, on: hosts", "disk stalls on etcd"),
        ("patroni-haproxy", "disk-stall, on: [web1]", ""),
        ("patroni-haproxy", "hang, on: hosts", ""),
        ("sentinel-3-hosts", "disk-stall, on: hosts", ""),
        ("sentinel-3-hosts", "slow, on: hosts, fsync: 1s", "slow fsyncs on Redis"),
        ("galera-haproxy", "latent, on: mysql", "latent faults on Galera"),
        ("patroni-haproxy", "loss, on: [a-web1], p-loss: 0.1", "loss on PostgreSQL, Patroni and"),
        ("redis-cluster-3-hosts", "loss, on: hosts, p-loss: 0.1", "packet loss on Redis Cluster"),
    ],
)
def test_only_faults_that_reach_an_unmodelled_program_are_named(
    design: str, fault: str, omitted: str
) -> None:
    """If this fails, annual figures hide a fault that they ignore, or warn without a reason."""
    text = f"faults: {{trouble: {{fault: {fault}, every: 30d, lasts: 1min, source: test}}}}"
    spec, profile = design_of(design), parse_spec(text, "profile.yaml", ProfileSpec)
    note = describe_unmodelled_faults(profile, (spec, list_targets(spec)))
    assert omitted in note if omitted else note == ""


@pytest.mark.slow
def test_annual_figures_come_with_the_note() -> None:
    """If this fails, a user reads a downtime or an SLO verdict without its limit."""
    results = sengu.run("patroni-3-hosts", profile="evidence-2026", years=1, workers=1)
    assert "the figures omit the effect of disk stalls on etcd" in " ".join(str(results).split())
