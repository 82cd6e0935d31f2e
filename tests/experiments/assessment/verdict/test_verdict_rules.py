"""The rules for "survives" and "sound", on made-up trials: a case on each side of each one."""

import pytest

from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.findings.weaknesses import explain_inherent
from sengu.experiments.assessment.verdict.verdict import design_verdict
from sengu.experiments.outcomes.failure_modes import STOP_ALL
from sengu.experiments.outcomes.fault import Fault, lose_host, lose_site
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import Placement
from sengu.experiments.simulation.trials.unserved import UnservedUsers
from sengu.models.base.stores.cause import Cause
from tests.support.single_faults import make_trial, modes_of

THREE_SITES = parse_design("""
hosts: {a: east, b: west, c: north, d: east}
redis: {shop: {master: a, replicas: [b, c], appendonly: yes, min-replicas-to-write: 1}}
sentinel: {shop: {processes: [a, b, c], down-after-milliseconds: 5s}}
applications: {web: {instances: [a, b, c], stores: [shop]}}
""")
ONE_SITE = Design.of(THREE_SITES, ["hosts.b=east", "hosts.c=east"])

(DEATH,) = modes_of(THREE_SITES, "down a")
REPAIR = "after repair"
CAUSE = Cause("no replica is promoted", key="no-promotion")
HOST = lose_host("a")
SITE = lose_site("east")
CUT = Fault("cut", "pair", ("east", "west"))
HANG = Fault("hang", "process", ("redis", "a"))


def outage(seconds, ends="by itself", kind="", **fields):
    reasons = {"outage": CAUSE._replace(kind=kind)}
    return make_trial(total_downtime_s=seconds, serving=ends, reasons=reasons, **fields)


def split(seconds, ends="by itself", lost=0):
    return make_trial(split_brain_s=seconds, one_master=ends, lost=lost)


def loss(writes, kind="", **fields):
    return make_trial(lost=writes, reasons={"lost writes": CAUSE._replace(kind=kind)}, **fields)


def outcome_of(fault, *trials):
    return FaultOutcome(DEATH._replace(faults=(fault,)), "5min", 0, trials)


def finding_of(fault, trial, harm="outage"):
    outcome = outcome_of(fault, trial)
    return Finding(harm, "When it fails", "users wait", outcome.reason_of(harm), outcome)


FAILOVER = outage(10)
LASTING = outage(300, REPAIR)
UNDETECTED = outage(300, REPAIR, "undetected")
HALF_CUT_OFF = outage(300, REPAIR, "client-partition", unserved=UnservedUsers(0.5))


@pytest.mark.parametrize(
    ("fault", "trials", "hosts", "sites"),
    [
        (HOST, [outage(3000)], [], []),
        (HOST, [LASTING], ["a"], []),
        (HOST, [FAILOVER, FAILOVER, LASTING], ["a"], []),
        (HOST, [outage(900, "by a person")], ["a"], []),
        (HOST, [split(100)], [], []),
        (HOST, [split(300, REPAIR)], ["a"], []),
        (HOST, [loss(5000)], [], []),
        (HOST, [make_trial(protection="by a person")], [], []),
        (HANG, [LASTING], [], []),
        (SITE, [LASTING], [], ["east"]),
        # The only host of a site stands for that site.
        (lose_host("b"), [LASTING], ["b"], ["west"]),
    ],
)
def test_a_loss_is_survived_if_service_returns_by_itself(fault, trials, hosts, sites):
    """The verdict would name the wrong single points of failure."""
    fatal = design_verdict(THREE_SITES.spec, [outcome_of(fault, *trials)], []).fatal
    assert fatal == (hosts, sites, hosts + sites)


@pytest.mark.parametrize(
    ("trial", "expected"), [(FAILOVER, ([], [], [])), (LASTING, (["b"], ["west"], []))]
)
def test_a_loss_can_be_fatal_only_after_a_failover(trial, expected):
    """A design would be said to survive a loss that is fatal once the master has moved."""
    finding = finding_of(lose_host("b"), trial)._replace(placement=Placement("shop", "b"))
    assert design_verdict(THREE_SITES.spec, [], [finding]).fatal == expected


@pytest.mark.parametrize(
    ("fault", "trial", "harm", "is_frequent", "is_inherent"),
    [
        (HOST, outage(59), "outage", True, True),
        (HOST, outage(60), "outage", True, False),
        (HOST, outage(89), "outage", False, True),
        (HOST, outage(120), "outage", False, False),
        (Fault(STOP_ALL, "store", ("shop",)), LASTING, "outage", True, True),
        (HANG, UNDETECTED, "outage", False, True),
        (HANG, UNDETECTED, "outage", True, False),
        (HANG, LASTING, "outage", False, False),
        (Fault("disk-stall", "host", ("a",)), UNDETECTED, "outage", True, True),
        (Fault("disk-stall", "host", ("b",)), UNDETECTED, "outage", False, False),
        (CUT, HALF_CUT_OFF, "outage", False, True),
        (CUT, HALF_CUT_OFF, "outage", True, False),
        (CUT, outage(300, REPAIR, "client-partition"), "outage", False, False),
        (HANG, outage(300, REPAIR, unserved=UnservedUsers(0.3, ("a",))), "outage", False, True),
        (HANG, outage(300, REPAIR, unserved=UnservedUsers(0.3, ("b",))), "outage", False, False),
        (CUT, split(59, lost=999), "split brain", True, True),
        (CUT, split(60), "split brain", True, False),
        (CUT, split(59, lost=1000), "split brain", True, False),
        (HOST, loss(10), "lost writes", True, True),
        (HOST, loss(11), "lost writes", True, False),
        (HOST, loss(10, erased=("shop",)), "lost writes", True, False),
        (CUT, loss(1000, "partitioned-master"), "lost writes", True, True),
        (CUT, loss(1001, "partitioned-master"), "lost writes", True, False),
        (HOST, make_trial(protection="by a person"), "lost redundancy", True, False),
    ],
)
def test_only_a_limit_of_all_designs_is_inherent(fault, trial, harm, is_frequent, is_inherent):
    """A flaw would pass as sound, or a sound design would get a flaw that nothing can fix."""
    finding = finding_of(fault, trial, harm)
    reason = explain_inherent(finding, THREE_SITES.spec, is_frequent=is_frequent)
    assert bool(reason) is is_inherent


@pytest.mark.parametrize(
    ("design", "fault", "trial", "is_sound"),
    [
        (THREE_SITES, HOST, FAILOVER, True),
        (THREE_SITES, HOST, LASTING, False),
        (THREE_SITES, SITE, LASTING, False),
        (ONE_SITE, HOST, LASTING, False),
        (ONE_SITE, SITE, LASTING, True),
    ],
)
def test_a_sound_design_survives_every_loss_but_that_of_its_only_site(
    design, fault, trial, is_sound
):
    """A design with a single point of failure would be called sound."""
    assert design_verdict(design.spec, [outcome_of(fault, trial)], []).is_sound is is_sound


@pytest.mark.parametrize("is_rated", [False, True])
@pytest.mark.parametrize(("inherent", "is_sound"), [("", False), ("no design avoids it", True)])
def test_a_sound_design_has_only_inherent_findings(is_rated, inherent, is_sound):
    """A flaw in the table or in the annual estimate would not count against the design."""
    design = THREE_SITES.spec
    outcome = outcome_of(HANG, LASTING)
    findings = [describe_harm(outcome, "outage", design)._replace(inherent=inherent)]

    if is_rated:
        verdict = design_verdict(design, [], weaknesses=[], rated=findings)
    else:
        verdict = design_verdict(design, [outcome], weaknesses=findings)

    assert verdict.is_sound is is_sound
    assert (verdict.worst_flaw is None) is is_sound


@pytest.mark.parametrize(
    ("setting", "is_sound", "words"),
    [
        ("sentinel.shop.quorum=2", True, "The design is sound"),
        ("sentinel.shop.quorum=3", False, "But it breaks the rule"),
        ("provenance={guessed: [the port]}", True, "The design is sound"),
        ("provenance={uncertain: [the quorum]}", False, "This is inconclusive"),
        ("provenance={assumed-hosts: [c]}", False, "in none of the files: c"),
    ],
)
def test_a_sound_design_breaks_no_rule_and_has_no_invented_part(setting, is_sound, words):
    """A design would be called sound although it is misconfigured, or partly guessed."""
    design = Design.of(THREE_SITES, [setting]).spec
    verdict = design_verdict(design, [outcome_of(HOST, FAILOVER)], [])
    assert verdict.is_sound is is_sound
    assert words in verdict.text
