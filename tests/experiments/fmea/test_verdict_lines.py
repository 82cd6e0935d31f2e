"""What the verdict's lines say of made-up trials, with one, two and three sites."""

import pickle

import pytest

import sengu
from sengu.experiments.commands.compare.survival import Resilience
from sengu.experiments.fmea.consequences import UnservedUsers
from sengu.experiments.fmea.failovers import Failover
from sengu.experiments.fmea.placements import INITIAL, Placement
from sengu.experiments.fmea.rates import FaultRates
from sengu.experiments.fmea.survey import FaultOutcome
from sengu.experiments.fmea.verdict import design_verdict
from sengu.experiments.fmea.verdict_fields import FATAL, list_verdict_fields
from sengu.experiments.fmea.weaknesses import list_weaknesses
from sengu.models.base.stores.cause import Cause
from tests.support.single_faults import HOST_CRASHES, make_trial, modes_of

TWO = sengu.parse_design("""
hosts: {a: east, b: west, c: west, d: east}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: [a, b, c]}
applications: {web: {instances: [a, b, d], stores: [shop]}}
""")
ONE = sengu.Design.of(TWO, ["hosts.b=east", "hosts.c=east"])
THREE = sengu.Design.of(TWO, ["hosts.c=north"])
MOVED = Placement("shop", "b")
ONLY_SITE = "the only site is lost: down"


def outage(seconds, ends="by itself", kind="", **fields):
    reasons = {"outage": Cause("a timeout", key=f"timeout/{kind}", kind=kind)}
    return make_trial(unserved_s=seconds, serving=ends, reasons=reasons, **fields)


QUICK = outage(20)
DOWN = outage(1800, "after repair")
SPLIT = make_trial(
    split_brain_s=600,
    one_master="by a person",
    reasons={"split brain": Cause("no fence", key="fence")},
)


def outcomes_of(design, trials):
    return [
        FaultOutcome(*modes_of(design, fault), "1h", 0, tuple(trials[fault])) for fault in trials
    ]


def judge(design, trials, placement=INITIAL, profile=HOST_CRASHES):
    tables = {INITIAL: [], placement: outcomes_of(design, trials)}
    weaknesses = list_weaknesses(design.spec, profile, tables[INITIAL], tables)
    rates = FaultRates(design.spec, profile)
    return design_verdict(design.spec, tables[INITIAL], weaknesses, rates=rates)


def read(verdict):
    return {label: list(values) for label, values in list_verdict_fields(verdict) if values}


def profile_of(**faults):
    return sengu.profile({"faults": faults}).spec


@pytest.mark.parametrize(
    ("design", "lost", "fatal", "survives", "lines"),
    [
        (ONE, "east", "east", "any host", [ONLY_SITE]),
        (ONE, "a b east", "a b east", "any other host", ["host a or b dies: down", ONLY_SITE]),
        (TWO, "", "", "any host or site", []),
        (TWO, "a", "a", "any other host or site", ["host a dies: down"]),
        (TWO, "west", "west", "any other host or site", ["site west is lost: down"]),
        (TWO, "east west", "east west", "any host", ["site east or west is lost: down"]),
        (THREE, "", "", "any host or site", []),
        (THREE, "east", "east", "any other host or site", ["site east is lost: down"]),
        (THREE, "b", "b west", "any other host or site", ["host b or site west is lost: down"]),
    ],
)
def test_the_screen_and_a_comparison_name_the_same_losses(design, lost, fatal, survives, lines):
    """A design would be said to survive the loss of a site that stops it."""
    trials = {f"down {target}": [DOWN] for target in lost.split()}
    verdict = judge(design, trials)

    assert read(verdict)["Survives"] == [f"the loss of {survives}"]
    assert read(verdict).get(FATAL, []) == lines
    assert verdict.fatal.hosts + verdict.fatal.sites == fatal.split()
    assert Resilience.of(design.spec, outcomes_of(design, trials)).fatal == fatal.split()
    assert verdict.survival.is_fragile is (lines not in ([], [ONLY_SITE]))


def test_a_loss_after_a_failover_has_its_condition():
    """The README's design would seem to survive the loss of any site."""
    verdict = judge(TWO, {"down west": [DOWN]}, MOVED)

    assert read(verdict)[FATAL] == ["site west is lost while b is master: down"]
    assert verdict.fatal == ([], ["west"], [])
    assert not verdict.survival.is_fragile and not verdict.is_sound
    assert pickle.loads(pickle.dumps(verdict.survival)).losses == verdict.survival.losses


@pytest.mark.parametrize(
    ("trials", "outcome"),
    [
        ([DOWN, DOWN], "down"),
        ([QUICK, DOWN, QUICK], "down in 1 of 3 trials"),
        ([outage(1800, "after repair", unserved=UnservedUsers(0.5))], "partly down"),
        ([outage(620, "by a person", first_outage_s=20)], "down after repair"),
        ([SPLIT], "two masters after repair"),
        ([DOWN, outage(1800, "after repair", one_master="by a person")], "down"),
        ([DOWN, SPLIT], "down in 1 of 2 trials, two masters after repair in 1 of 2 trials"),
    ],
)
def test_each_fatal_loss_has_its_own_outcome(trials, outcome):
    """A split brain would read as an outage, and a rare outcome as a certain one."""
    verdict = judge(TWO, {"down a": trials, "down d": [QUICK]})
    assert read(verdict)[FATAL] == [f"host a dies: {outcome}"]


@pytest.mark.parametrize(
    ("seconds", "survives", "label", "line"),
    [
        ([300], "any", "Typical failover", "5 min"),
        ([20, 20, 20, 960, 960], "any", "Typical failover", "20 s (2 of 5 trials take over 5 min)"),
        ([20, 960, 960], "any other", "Recovers slowly", "host a dies: down 16 min (a timeout)"),
    ],
)
def test_a_slow_loss_is_not_under_survives(seconds, survives, label, line):
    """Users would wait 16 minutes for a host whose loss the design "survives"."""
    verdict = judge(TWO, {"down a": [outage(each) for each in seconds]})

    assert read(verdict)["Survives"] == [f"the loss of {survives} host or site"]
    assert read(verdict)[label] == [line]
    assert not verdict.survival.losses


def test_a_loss_can_be_slow_only_after_a_failover():
    """The loss of the new master would pass as quick."""
    (slow,) = outcomes_of(TWO, {"down b": [outage(960)]})
    verdict = design_verdict(TWO.spec, [], [], slow_losses=[Failover(slow, MOVED)])
    assert read(verdict)["Recovers slowly"] == ["host b dies as master: down 16 min (a timeout)"]


def test_frequent_and_new_faults_are_named():
    """A crash every three years, or one that the advice adds, would hide in a count."""
    profile = profile_of(
        crash={"fault": "kill", "on": "redis", "every": "3y"},
        cut={"fault": "cut", "on": "site-paths", "every": "4y", "lasts": "1h"},
    )
    trials = {"hang a": [DOWN], "cut east-west": [SPLIT], "kill redis@a": [DOWN, QUICK]}
    verdict = judge(TWO, trials, profile=profile)
    frequent = [
        "redis on a crashes (once in 3 years): down in 1 of 2 trials",
        "east-west is cut (once in 4 years): two masters",
    ]
    assert read(verdict)[FATAL] == [*frequent, "and 1 more (--all)"]

    survival = verdict.survival
    marked = tuple(each._replace(is_new=not each.per_year) for each in survival.other_faults)
    closing = verdict._replace(survival=survival._replace(other_faults=marked))
    assert read(closing)[FATAL] == [*frequent, "host a hangs: down (new)"]


@pytest.mark.parametrize(
    ("keys", "rate"),
    [
        ({"on": "hosts"}, " (once in 5 years)"),
        ({"on": "hosts", "lasts": "5s"}, ""),
        ({"on": "hosts", "direction": "inbound"}, ""),
        ({"on": "sites", "share": 0.5}, ""),
    ],
)
def test_only_the_rate_of_that_very_fault_is_printed(keys, rate):
    """A line would borrow the frequency of a fault that has another outcome."""
    profile = profile_of(own={"fault": "isolate", "every": "5y", "lasts": "1h", **keys})
    verdict = judge(TWO, {"isolate a": [SPLIT]}, profile=profile)
    assert read(verdict)[FATAL] == [f"host a is isolated{rate}: two masters"]


def test_a_limit_of_all_designs_is_not_hidden():
    """A design without a flaw would seem to survive a stalled disk."""
    fields = read(judge(TWO, {"hang redis@a": [outage(1800, "after repair", "undetected")]}))
    assert fields["Usual limits"] == ["redis on a hangs: down"]
    assert FATAL not in fields
