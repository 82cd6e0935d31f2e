"""Findings, tables and timelines say what happens: to whom, in which placement, and how long."""

from types import SimpleNamespace

import pytest

import sengu
from sengu.experiments.assessment.analysis import analyse
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.findings import initial_placement
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.findings.finding_wording import name_harm
from sengu.experiments.assessment.findings.initial_placement import prefer_initial
from sengu.experiments.assessment.table.cases import KINDS
from sengu.experiments.commands.board.playback import record_playback
from sengu.experiments.commands.inject.planning import plan_trials
from sengu.experiments.commands.inject.report import TrialReport
from sengu.experiments.estimate.annual.amounts import format_mean, write_downtime
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.fault_result import FaultResult
from sengu.experiments.outcomes.outcomes import FaultCase
from sengu.experiments.outcomes.placed_results import place_results
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.scorecard.fault_names import name_incident
from sengu.experiments.simulation.trials.unserved import UnservedUsers
from sengu.experiments.text.advice.brief_findings import describe_causes
from sengu.experiments.text.outcomes.cell_words import word_cell
from sengu.experiments.text.outcomes.fault_table import describe_outcome, list_lines
from tests.support.claim_audit import small_design
from tests.support.given_sweeps import given_fault, given_sweep, scorecard_of
from tests.support.made_up_trials import DOWN, SPLIT, build_evaluator, outage, outcomes_of
from tests.support.single_faults import modes_of, survey, year_with

THREE_APPS = sengu.parse_design("""
hosts: {a: east, b: east, c: west}
redis: {shop: [a]}
applications: {web: {instances: [a, b, c], stores: [shop]}}
""")
SENTINELS = sengu.parse_design("""
hosts: {a: east, b: west, c: west}
redis: {shop: [a, b]}
sentinel: {shop: [a, b, c]}
applications: {web: {instances: [a, b], stores: [shop]}}
""")
MONITORED = sengu.parse_design("""
hosts: {east: [db1, db2], west: [db3, mon]}
mysql: {orders: {version: "5.7", master: db1, replicas: [db2, db3]}}
mysqlfailover: {monitor: mon}
consul: {servers: [mon]}
applications: {web: {instances: [mon], stores: {orders: consul}}}
""")
TWO_STORES = sengu.parse_design("""
hosts: {a: east, b: west, c: west}
redis: {cache: [a, b, c]}
sentinel: {cache: [a, b, c]}
postgresql: {shop: [a, b, c]}
applications: {web: {instances: [a, b], stores: [shop, cache]}}
""")

CUT = "cut east-west at 60s for 5min"


# Only some users are down


def test_a_finding_and_the_tables_have_the_share_of_the_users() -> None:
    """If this fails, an outage that spares two thirds of the users reads like a total one."""
    cut, crash = (survey(THREE_APPS, fault)[0] for fault in ("cut east-west", "down a"))
    trials = TrialSummary(cut)

    finding = describe_harm(cut, "outage", THREE_APPS.spec)
    assert name_harm(finding) == "A third of the users are down"
    assert word_cell(place_results({INITIAL: trials})).line == "a third down"
    row = given_fault(cut.mode.fault, {"d": trials})
    scorecard = scorecard_of(given_sweep(["d"], {DOWNTIME: [9]}, compared=[row]))
    assert scorecard.grid.rows[0].cells[0].text == "a third down"
    assert describe_outcome(cut).startswith("a third down;")
    assert name_harm(describe_harm(crash, "outage", THREE_APPS.spec)) == "Users are down"


def test_a_short_cell_keeps_the_share() -> None:
    """If this fails, the first screen drops the share, or a harm, to save room."""

    def summarise(trial: object) -> TrialSummary:
        return TrialSummary(*outcomes_of(SENTINELS, {"cut east-west": [trial]}))

    def describe(*trials: object) -> str:
        placements = (INITIAL, Placement("shop", "b"))
        cases = dict(zip(placements, map(summarise, trials), strict=False))
        return word_cell(place_results(cases)).line

    most = {"unserved": UnservedUsers(0.67)}
    both = outage(1800, "after repair", split_brain_s=600, one_master="after repair", **most)
    assert describe(both) == "two thirds down, two masters"
    partial = outage(1800, "after repair", **most)
    assert describe(SPLIT, partial) == "two masters; two thirds down if b is master"
    assert describe(both, DOWN) == "two thirds down, two masters; down if b is master"
    assert describe(partial, DOWN) == "two thirds down; down if b is master"
    assert describe(outage(960, **most)) == "16 min, for two thirds of the users"


def test_inject_and_its_timeline_have_the_share_of_the_users() -> None:
    """If this fails, a solid bar says "Users down" while most of them are served."""
    trials = sengu.inject(THREE_APPS, CUT, trials=2)
    assert str(trials).startswith("A third of the users were down for 5 min")
    assert trials.rows[0]["unserved_share"] == pytest.approx(1 / 3, abs=0.01)

    (ax,) = trials.figure().figure.axes
    assert ax.get_title(loc="left").startswith("A third of the users down for 5 min")
    assert any(text.get_text().startswith("a third down 5 min") for text in ax.texts)
    heights = {bar.get_gid(): bar.get_height() for bar in ax.patches}
    whole = max(height for gid, height in heights.items() if gid)
    assert heights["class of second/down"] == pytest.approx(whole / 3, rel=0.02)

    users, *_ = record_playback(THREE_APPS.spec, (CUT,), 0, small=False)["lanes"]
    assert "a third of the users are down" in [bar["state"] for bar in users["bars"]]


def test_a_total_outage_within_a_partial_one_is_stated() -> None:
    """If this fails, the share of the longer part hides that nobody was served for a while."""
    faults = [CUT, "hang a at 120s for 1min"]
    _, (config,) = plan_trials(THREE_APPS, faults)
    first, second, *_ = TrialReport(config).summary().split(". ")
    assert first.startswith("A third of the users were down for 5 min")
    assert second.startswith("For 1 min") and second.endswith("of that time, all were down")


# The placement of the masters


def describe_after_failover(design: sengu.Design, fault: str, harm: str, moved: Placement) -> str:
    """Return the causes on the first screen, for a finding whose example has a moved master."""
    evaluator = build_evaluator(design)
    outcome = evaluator.trials.replay_one(Scenario((), moved), *modes_of(design, fault))
    finding = describe_harm(outcome, harm, design.spec, moved)
    assert finding.is_lasting

    (shown,) = analyse(evaluator, [], [finding], None).findings
    assert shown == prefer_initial(finding, evaluator)._replace(part_of=shown.part_of)
    return f"{shown.when}. {' '.join(describe_causes(shown))}"


@pytest.mark.parametrize(
    ("fault", "when"), [("cut east-west", "east and west"), ("down db2", "(db1)")]
)
def test_a_harm_of_the_design_as_written_has_no_premise(fault: str, when: str) -> None:
    """If this fails, "with db2 as master" suggests that the design is safe with db1."""
    text = describe_after_failover(MONITORED, fault, "split brain", Placement("orders", "db2"))
    assert text.startswith("When ") and when in text and "with db2" not in text


def test_the_death_of_either_master_is_not_blamed_on_a_failover() -> None:
    """If this fails, a finding that must keep its example suggests that db1's death is safe."""
    moved = Placement("orders", "db2")
    evaluator = build_evaluator(MONITORED)
    outcome = evaluator.trials.replay_one(Scenario((), moved), *modes_of(MONITORED, "down db2"))
    finding = describe_harm(outcome, "split brain", MONITORED.spec, moved)

    checked = prefer_initial(finding._replace(fatal_loss=finding), evaluator)
    assert checked.placement == moved and checked.occurs_as_designed


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
def test_screening_the_initial_placement_changes_no_finding(seed: int, monkeypatch) -> None:
    """If this fails, a harm that one trial misses is blamed on a failover."""
    faults = {"crash": {"fault": "down", "on": "hosts", "mtbf": "1y", "mttr": "10min"}}
    faults["cut"] = {"fault": "isolate", "on": "hosts", "mtbf": "1y", "mttr": "2min"}

    def list_findings() -> list[tuple[object, ...]]:
        table = sengu.faults(small_design(seed), {"faults": faults}, workers=1, no_fixes=True)
        return [(each.when, each.placement, each.occurs_as_designed) for each in table.findings]

    screened = list_findings()
    monkeypatch.setattr(initial_placement, "_may_have_harm", lambda *_: True)
    assert screened and screened == list_findings()


def test_a_harm_that_needs_a_failover_keeps_its_premise() -> None:
    """If this fails, the reader cannot reproduce the finding on the design as written."""
    text = describe_after_failover(SENTINELS, "down west", "outage", Placement("shop", "b"))
    assert "Cause: with b as master, " in text


def test_another_cause_of_the_same_harm_does_not_suggest_safety() -> None:
    """If this fails, a loss that is fatal wherever the master is seems to need a failover."""
    design = SENTINELS.set("applications.web.instances", ["c"])
    text = describe_after_failover(design, "down west", "outage", Placement("shop", "b"))
    assert "Cause: also after a failover to b, " in text


# A stuck failover


def test_a_stuck_failover_is_not_called_absent() -> None:
    """If this fails, the reader does not expect a promotion after the repair."""
    (outcome,) = survey(MONITORED, "down east")
    assert outcome.trials[0].failover_s > 1800
    assert "mysqlfailover is stuck in its failover" in outcome.cause_of("outage")


# Labels and units


def test_no_two_rows_have_one_label() -> None:
    """If this fails, "with b as master" stands above two different outcomes."""
    design = TWO_STORES.spec
    moves = [Placement(store, host) for store in ("shop", "cache") for host in "bc"]
    pairs = [Placement("shop", one, (("cache", other),)) for one in "bc" for other in "bc"]

    cases = []
    for mode in possible_faults(design, REPAIRED_NS):
        for placement in (INITIAL, *moves, *pairs):
            trial = outage(1800, "after repair", lost=1000 * 1.2 ** (len(cases) % 97))
            outcome = FaultOutcome(mode, "1h", 0, (trial,), several_stores=True)
            cases.append(FaultCase(outcome, placement))

    scored = [case for case in cases if case.outcome.mode.fault.kind in KINDS]
    rows = [
        given_fault(each.mode.fault, {"d": FaultResult()}, placement=moved)
        for each, moved in scored
    ]
    points = SimpleNamespace(inputs={"d": SimpleNamespace(design=design)})
    tables = {
        "faults": [line.label for line in list_lines(cases, design)],
        "gates and the board": [case.name for case in cases],
        "scorecard": [name_incident(row, points) for row in rows],
    }
    for table, labels in tables.items():
        assert not {label for label in labels if labels.count(label) > 1}, table


@pytest.mark.parametrize(
    ("downtime_s", "text"),
    [(45, "45 s"), (4620, "77 min"), (6360, "106 min"), (70_000, "19 h"), (300_000, "3.5 days")],
)
def test_a_downtime_has_one_unit_everywhere(downtime_s: float, text: str) -> None:
    """If this fails, one page gives the same downtime as 1.8 h, 1 h 50 min and 110 min."""
    year = year_with(total_downtime_s=downtime_s)
    minutes = downtime_s / DOWNTIME.unit_s

    assert write_downtime(year).estimate == format_mean(year, DOWNTIME) == text
    assert PanelUnit.fit(DOWNTIME, [minutes]).text(minutes) == text
