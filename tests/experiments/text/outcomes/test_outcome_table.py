"""What the outcome table and the verdict say of synthetic trials."""

import pickle

import pytest

import sengu
from sengu.experiments.assessment.table.compared import judge_losses
from sengu.experiments.assessment.table.trials import DesignTrials
from sengu.experiments.assessment.verdict.outcome_wording import format_trial_share
from sengu.experiments.assessment.verdict.verdict import design_verdict
from sengu.experiments.commands.base.fault_trials import tabulate_outcomes
from sengu.experiments.display.rendering import render_text
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.text.outcomes import outcome_table
from tests.support.made_up_trials import (
    DOWN,
    HALF_DOWN,
    MOVED,
    NONE,
    QUICK,
    SLOW,
    SPLIT,
    TWO,
    build_evaluator,
    judge,
    outage,
    outcomes_of,
)
from tests.support.single_faults import HOST_CRASHES, modes_of

ONE = sengu.Design.of(TWO, ["hosts.b=east", "hosts.c=east"])
THREE = sengu.Design.of(TWO, ["hosts.c=north"])


def tabulate(*verdicts, design=TWO, profile=HOST_CRASHES, **options):
    """Return the table of some verdicts; it simulates no further trial."""
    evaluator = build_evaluator(design, profile)
    columns = {
        f"design {number}": DesignTrials(evaluator, verdict.survival)
        for number, verdict in enumerate(verdicts, 1)
    }
    return tabulate_outcomes(columns, **options)


def read_losses(verdict, design):
    trials = DesignTrials(build_evaluator(design, HOST_CRASHES), verdict.survival)
    return judge_losses({"design": trials})["design"]


def read(*verdicts, **options):
    return {line.label: line.texts for line in tabulate(*verdicts, **options).lines}


@pytest.mark.parametrize(
    ("trials", "text"),
    [
        ([QUICK], "20 s"),
        ([NONE], "no outage"),
        ([SLOW, SLOW, QUICK], "16 min"),
        ([DOWN, DOWN], "down"),
        ([DOWN, DOWN, DOWN, QUICK], "down in 3 of 4 trials"),
        ([QUICK] * 97 + [DOWN] * 3, "20 s; down in 1 of 30 trials"),
        (
            [QUICK] * 90 + [SLOW] * 7 + [DOWN] * 3,
            "20 s; down in 1 of 30 trials; over 5 min in 1 of 10 trials",
        ),
        ([QUICK] * 98 + [SLOW, DOWN], "20 s; down in 1 of 100 trials"),
        ([HALF_DOWN], "half down"),
        (
            [SPLIT] * 3 + [SLOW],
            "20 s, then two masters in 3 of 4 trials; over 5 min in 1 of 4 trials",
        ),
        ([outage(620, "by a person", first_outage_s=20)], "down after the repair"),
        ([outage(620, "by a person", mended=True)], "down until an operator acts"),
        ([SPLIT], "20 s, then two masters"),
        ([outage(1800, "after repair", one_master="by a person")], "down, then two masters"),
        ([QUICK, QUICK, QUICK, SPLIT], "20 s; two masters in 1 of 4 trials"),
        ([outage(30, late_outage_s=10)], "20 s"),
        ([outage(20, lost=4000)], "20 s, 4,000 writes lost"),
        ([outage(20, lost=4000)] * 99 + [DOWN], "20 s, 4,000 writes lost; down in 1 of 100 trials"),
        ([QUICK, QUICK, outage(20, lost=4000)], "20 s; many writes lost in 1 of 3 trials"),
        ([outage(1800, "after repair", lost=4000)], "down, 4,000 writes lost"),
        ([outage(8, split_brain_s=10, one_master="by itself")], "8 s, two masters for 10 s"),
        ([outage(20, lost=9, erased=("shop",))], "20 s, then all data lost"),
        ([outage(20, split_brain_s=120, one_master="by itself")], "20 s, two masters for 2 min"),
    ],
)
def test_a_cell_has_the_usual_outcome_and_the_share_of_worse_ones(trials, text):
    """A split brain would read as an outage, or a rare outcome as a certain or impossible one."""
    assert read(judge({"down a": trials}))["a dies"] == (text,)


@pytest.mark.parametrize(
    ("count", "trials", "fraction"),
    [
        (1, 8, "1 of 8"),
        (3, 8, "1 of 3"),
        (1, 100, "1 of 100"),
        (11, 100, "1 of 10"),
        (27, 100, "1 of 4"),
        (48, 100, "1 of 2"),
        (52, 100, "1 of 2"),
        (65, 100, "2 of 3"),
        (7, 8, "7 of 8"),
    ],
)
def test_a_share_is_as_coarse_as_its_trials(count, trials, fraction):
    """A share would read as that of the users, or as more exact than a hundred trials are."""
    assert format_trial_share(count, trials) == f"in {fraction} trials"


WEST = "site west is lost"
WEST_MOVED = "site west is lost, with b as master"


@pytest.mark.parametrize(
    ("fault", "initial", "moved", "lines"),
    [
        ("down west", NONE, DOWN, {WEST: "no outage", WEST_MOVED: "down"}),
        ("down b", NONE, SPLIT, {"b dies as master": "20 s, then two masters"}),
        ("down b", SLOW, DOWN, {"b dies": "16 min", "b dies as master": "down"}),
        ("down west", SLOW, DOWN, {WEST: "16 min", WEST_MOVED: "down"}),
        ("down west", NONE, outage(90, failover_s=80), {WEST: "no outage", WEST_MOVED: "1.5 min"}),
        ("down west", DOWN, DOWN, {WEST: "down"}),
        (
            "cut east-west",
            SPLIT,
            DOWN,
            {"east-west is cut": "two masters", "east-west is cut, with b as master": "down"},
        ),
        (
            "kill redis@b",
            NONE,
            outage(1, lost=4300),
            {"redis on b crashes as master": "1 s, 4,300 writes lost"},
        ),
    ],
)
def test_a_worse_placement_has_a_row_of_its_own(fault, initial, moved, lines):
    """A fault that does harm after a failover would seem harmless, or a replica's loss fatal."""
    verdict = judge({fault: [initial]}, {fault: [moved]})

    table = read(verdict, examples=[(modes_of(TWO, fault)[0].fault, INITIAL)])
    assert table == {label: (text,) for label, text in lines.items()}
    assert pickle.loads(pickle.dumps(verdict.survival)).losses == verdict.survival.losses


@pytest.mark.parametrize(
    ("before", "after", "verdict"),
    [
        ([QUICK], [DOWN], "worse"),
        ([QUICK], [SLOW], "worse"),
        ([QUICK], [outage(90)], "worse"),
        ([HALF_DOWN], [DOWN], "worse"),
        ([SPLIT], [DOWN], "trade-off"),
        ([QUICK] * 100, [QUICK] * 95 + [DOWN] * 5, "worse"),
        ([QUICK] * 100, [QUICK] * 99 + [DOWN], ""),
        ([QUICK] * 97 + [DOWN] * 3, [QUICK] * 93 + [DOWN] * 7, ""),
        ([QUICK] * 97 + [DOWN] * 3, [QUICK] * 60 + [DOWN] * 40, "worse"),
        ([QUICK], [outage(25)], "worse"),
        ([QUICK], [outage(22)], ""),
        ([outage(6, writes_lost=5900)], [outage(31)], ""),
        ([outage(6, writes_lost=5900)], [outage(200)], "trade-off"),
        ([DOWN], [SLOW], ""),
        ([DOWN], [DOWN], ""),
    ],
)
def test_only_a_clear_loss_is_marked_as_worse(before, after, verdict):
    """Advice that adds a fatal fault would pass unnoticed, or chance would raise an alarm."""
    first, second = read(judge({"down a": before}), judge({"down a": after}))["a dies"]

    assert second.rpartition(": ")[0] == verdict
    assert "worse" not in first


def test_a_fault_that_no_longer_needs_a_failover_to_be_fatal_is_worse():
    """The advice would give up a site without a word."""
    before = judge({"down west": [NONE]}, {"down west": [DOWN]})
    after = judge({"down west": [DOWN]}, {"down west": [DOWN]})
    assert read(before, after) == {
        "site west is lost": ("no outage", "worse: down"),
        "site west is lost, with b as master": ("down", "down"),
    }


def test_designs_differ_if_one_placement_does():
    """A comparison would say that no fault distinguishes them, below a cell that says "worse"."""
    verdicts = []
    for moved in (QUICK, DOWN):
        trials = {INITIAL: [NONE], MOVED: [moved], MOVED._replace(is_temporary=True): [DOWN]}
        tables = {key: outcomes_of(TWO, {"down west": trials[key]}) for key in trials}
        verdicts.append(design_verdict(TWO.spec, tables[INITIAL], [], evidence=tables))

    (row,) = tabulate(*verdicts).rows
    assert row.differs and row.gets_worse


def test_hosts_that_differ_by_chance_share_a_row():
    """Two equal hosts would read differently, as if only one were a single point of failure."""
    design = TWO.set("applications.web.instances", ["c", "d"]).set(
        "sentinel.shop.processes", ["a", "b"]
    )
    trials = {"down c": [DOWN] * 50 + [NONE] * 50, "down d": [DOWN] * 48 + [NONE] * 52}
    assert read(judge(trials, design=design), design=design) == {
        "c or d dies": ("no outage; down in 1 of 2 trials",)
    }

    trials["down d"] = [DOWN] * 5 + [NONE] * 95
    assert [*read(judge(trials, design=design), design=design)] == ["c dies", "d dies"]


def test_a_host_whose_death_loses_writes_is_not_among_any_other():
    """A bound on the outage would hide the lost writes."""
    rows = read(judge({"down c": [NONE], "down d": [outage(20, lost=4000)]}))
    assert rows == {"d dies": ("20 s, 4,000 writes lost",), "any other host dies": ("no outage",)}


def test_the_verdict_names_the_placement_in_which_a_loss_is_usually_fatal():
    """It would say "in 1 of 30 trials" beside a row that says "down"."""
    temporary = MOVED._replace(is_temporary=True)
    trials = {INITIAL: [NONE], MOVED: [QUICK] * 29 + [DOWN], temporary: [DOWN]}
    tables = {key: outcomes_of(TWO, {"down b": trials[key]}) for key in trials}

    (loss,) = design_verdict(TWO.spec, tables[INITIAL], [], evidence=tables).survival.losses
    assert loss.placement == temporary


@pytest.mark.parametrize(
    ("others", "label", "bound"),
    [
        ({"down c": [NONE], "down d": [QUICK]}, "any other host dies", "under 1 min"),
        ({"down c": [NONE], "down d": [outage(58)]}, "any other host dies", "under 5 min"),
        ({"down c": [NONE], "down east": [NONE]}, "any other host or site is lost", "no outage"),
    ],
)
def test_the_other_hosts_have_a_bound_that_all_their_trials_keep(others, label, bound):
    """The bound would be false for a trial with another seed."""
    assert read(judge({"down a": [QUICK], **others})) == {"a dies": ("20 s",), label: (bound,)}


def test_a_rare_slow_trial_gets_a_row_of_its_own():
    """ "Any other host" would hide a host whose loss is sometimes slow."""
    rows = read(judge({"down c": [NONE], "down d": [QUICK] * 99 + [SLOW]}))
    assert rows == {
        "d dies": ("20 s; over 5 min in 1 of 100 trials",),
        "any other host dies": ("no outage",),
    }


def test_a_replica_that_was_never_tried_as_master_prevents_any_other_host():
    """The second master would seem to survive the fault that the first does not."""
    failover = outage(20, one_master="by a person", new_masters={"shop": "b"})
    assert "any other host dies" not in read(judge({"down a": [failover], "down b": [NONE]}))


def test_rows_are_merged_and_the_rest_is_counted(monkeypatch):
    """A large design would fill the screen, or a fault that gets worse would vanish."""
    design = sengu.parse_design(
        "{hosts: [a, b, 'w[1-9]'], redis: [a, b], applications: {web: [a]}}"
    )
    fatal = ["hang", "isolate", "disk-stall", "slow"]
    before = {f"{kind} w{number}": [NONE] for kind in fatal for number in range(1, 10)}
    after = {fault: [DOWN] * 9 + [QUICK] for fault in before}
    deaths = {f"down w{number}": [DOWN] for number in range(1, 10)}

    monkeypatch.setattr(outcome_table, "MAX_ROWS", 3)
    verdicts = [judge(trials | deaths, design=design) for trials in (before, after)]
    *shown, count = tabulate(*verdicts, design=design).lines

    assert len(shown) == 3
    assert (shown[0].label, shown[0].texts) == ("w[1-9] dies", ("down", "down"))
    assert (count.label, count.texts) == ("other fatal faults", ("0", "18 (18 worse)"))


def test_other_fatal_faults_are_shown_by_frequency(monkeypatch):
    """A crash every three years would hide in a count."""
    faults = {
        "crash": {"fault": "kill", "on": "redis", "every": "3y"},
        "isolation": {"fault": "isolate", "on": "hosts", "every": "40y", "lasts": "1h"},
    }
    profile = sengu.profile({"faults": faults}).spec
    verdict = judge({"hang c": [DOWN], "isolate d": [SPLIT], "kill redis@a": [DOWN]})

    monkeypatch.setattr(outcome_table, "MAX_ROWS", 2)
    assert read(verdict, profile=profile) == {
        "redis on a crashes": ("down",),
        "d is isolated": ("two masters",),
        "other fatal faults": ("1",),
    }


def test_the_annual_rows_share_the_columns():
    """A reader would have to match two tables."""
    table = tabulate(judge({"down a": [DOWN]}), judge({"down a": [QUICK]}))
    assert render_text([table.format([["downtime", "9 min", "1 min"]])]).splitlines() == [
        "An average year (95 % CI)   design 1   design 2",
        "  downtime                  9 min      1 min",
        "One fault of 30 min",
        "  a dies                    down       20 s",
    ]


@pytest.mark.parametrize(
    ("design", "lost", "fatal", "label"),
    [
        (ONE, "east", "east", "only site (east) is lost"),
        (ONE, "a b", "a b east", "a or b dies"),
        (TWO, "a", "a", "a dies"),
        (TWO, "east west", "east west", "site east or west is lost"),
        (THREE, "b", "b west", "b dies"),
    ],
)
def test_the_table_and_a_comparison_name_the_same_losses(design, lost, fatal, label):
    """A design would be said to survive the loss of a site that stops it."""
    verdict = judge({f"down {target}": [DOWN] for target in lost.split()}, design=design)

    assert read(verdict, design=design) == {label: ("down",)}
    assert verdict.fatal.hosts + verdict.fatal.sites == fatal.split()
    assert sorted(read_losses(verdict, design).fatal) == lost.split()


@pytest.mark.parametrize(
    ("trials", "predicate"),
    [
        ([outage(300)], "is sound: it survives the loss of any host or site."),
        (
            [QUICK] * 99 + [SLOW],
            "recovers from the loss of any host or site, but users wait 20 s without a "
            "(over 5 min in 1 of 100 trials: a timeout).",
        ),
        (
            [SLOW],
            "recovers from the loss of any host or site, but users wait 16 min without a "
            "(a timeout).",
        ),
        ([QUICK] * 97 + [DOWN] * 3, "does not survive the loss of a (in 3 of 100 trials)."),
    ],
)
def test_survives_means_that_no_trial_was_slow_or_fatal(trials, predicate):
    """Users would wait 16 minutes for a host whose loss the design "survives"."""
    guarded = THREE.set({"redis.shop.replicas": ["b", "c"], "redis.shop.min-replicas-to-write": 1})
    verdict = judge({"down a": trials}, design=guarded)

    assert verdict.text == f"The design {predicate}"
    assert ("a" in read_losses(verdict, guarded).survived) is verdict.is_sound
