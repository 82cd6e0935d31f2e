"""Two overlapping faults with a major share of a harm are a finding, which can be replayed."""

import pytest

import sengu
from sengu.experiments.api.designs import parse_design
from sengu.experiments.assessment.analysis import analyse, estimate_baseline
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.finding import SHOWN
from sengu.experiments.text.outcomes.findings_text import format_findings
from sengu.experiments.text.outcomes.source_table import list_share_rows
from tests.support.claim_audit import replay_command

pytestmark = pytest.mark.usefixtures("few_trials")

MONITORED = parse_design("""
hosts: {dc: [db1, db2, admin, web]}
mysql: {shop: {master: db1, slaves: [db2], crash-recovery: 30s}}
mysqlfailover: {monitor: {host: admin, force: yes, exec-after: [move-address]}}
address: {vip: {hosts: [db1, db2]}}
applications: {web: {instances: [web], stores: {shop: address}}}
""")
PEOPLE = {"acknowledge": "5min", "restart": "3min", "manual-failover": "30min"}
CRASH = {"fault": "down", "on": "mysql", "mtbf": "1y", "lasts": "30min"}


@pytest.mark.parametrize(
    ("kind", "on", "days", "harm", "cause"),
    [
        ("cut", ["db1-db2"], 3, "lost writes", "lacks the writes since the earlier fault"),
        ("stop-replication", "mysql", 3, "lost writes", "its replication had stopped"),
        ("down", "mysqlfailover", 21, "outage", "mysqlfailover on admin is not running"),
    ],
)
def test_a_long_fault_that_meets_a_crash_is_a_finding(kind, on, days, harm, cause, tmp_path):
    """Most of a harm would be in no finding, or get the cause and the frequency of one fault."""
    long = {"fault": kind, "on": on, "mtbf": "1y", "mttr": f"{days}d"}
    faults = {"long": long, "crash": CRASH}
    profile = sengu.profile({"title": "Pairs", "faults": faults, "people": PEOPLE}).spec
    evaluator = FixEvaluator(MONITORED, map, profile=profile)
    year = estimate_baseline(evaluator)
    findings = analyse(evaluator, [], [], year).findings
    shown = findings[:SHOWN]
    (pair,) = (each for each in shown if each.sources == ("long", "crash") and each.harm == harm)
    assert cause in pair.cause and pair.annual.share_of(harm) > 0.5
    # The master crashes once a year, and meets the long fault for that share of the time.
    assert pair.per_year == pytest.approx(days / 365, rel=0.3)
    assert {"long", "crash"} <= {row[0] for row in list_share_rows(year, shown)}
    # With a cut, the crash and the pair each cause half of the split brain, so either may be shown.
    splits = [each for each in findings if each.harm == "split brain"]
    assert splits[0] in shown
    (split,) = (each for each in splits if each.sources == ("crash",))
    # Its cause is the same on both servers only if the address moves with the master.
    assert split.annual.targets == ["mysql@db1", "mysql@db2"]
    assert split.annual.amounts["split brain"] <= 1.001 * year.mean_of("split_brain_s")
    path = tmp_path / "design.yaml"
    path.write_text(MONITORED.text)
    *_, replay = format_findings([pair], [str(path)])
    harms = replay_command(replay.removeprefix("   Replay: "))
    assert harms[harm] == pytest.approx(pair.amount, rel=0.01)
