"""Trials with chosen consequences, for tests of the outcome table and its summary."""

import sengu
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.verdict.verdict import design_verdict
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.simulation.trials.unserved import UnservedUsers
from sengu.models.base.stores.cause import Cause
from tests.support.single_faults import HOST_CRASHES, make_trial, modes_of

TWO = sengu.parse_design("""
hosts: {a: east, b: west, c: west, d: east}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: [a, b, c]}
applications: {web: {instances: [a, b, d], stores: [shop]}}
""")
MOVED = Placement("shop", "b")


def outage(seconds, ends="by itself", **fields):
    """Return a trial with an outage."""
    reasons = {"outage": Cause("a timeout", key="timeout")}
    return make_trial(total_downtime_s=seconds, serving=ends, reasons=reasons, **fields)


NONE = make_trial()
QUICK = outage(20)
SLOW = outage(960)
DOWN = outage(1800, "after repair")
HALF_DOWN = outage(1800, "after repair", unserved=UnservedUsers(0.5))
SPLIT = outage(20, split_brain_s=600, one_master="by a person")


def outcomes_of(design, trials):
    """Return the outcomes of some trials, which are given by the name of their fault."""
    return [
        FaultOutcome(*modes_of(design, fault), "1h", 0, tuple(trials[fault])) for fault in trials
    ]


def judge(trials, moved=None, design=TWO):
    """Return the verdict on some trials as designed, and on others with b as master."""
    tables = {INITIAL: outcomes_of(design, trials), MOVED: outcomes_of(design, moved or {})}
    return design_verdict(design.spec, tables[INITIAL], [], evidence=tables)


def build_evaluator(design=TWO, profile=HOST_CRASHES):
    """Return an evaluator that adds no trial to a fault that has one."""
    evaluator = FixEvaluator(design, map, profile=profile, has_fixed_trials=True)
    evaluator.trials.seeds = range(1)
    return evaluator
