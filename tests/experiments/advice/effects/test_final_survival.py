"""The closing verdict names the fatal faults of the opening one that remain."""

import re
from dataclasses import replace

from sengu.experiments.advice.effects import final_survival
from sengu.experiments.advice.effects.residual import find_residual
from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.api.designs import parse_design
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.assessment.verdict.evidence import add_trials
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.text.advice.remaining import describe_residual
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import HOST_CRASHES, survey

PROXIED = parse_design("""
hosts: [a, b, c]
redis: {kv: {master: a, replicas: [b, c]}}
sentinel: {kv: [a, b, c]}
haproxy: {lb: {hosts: [a, b], listen: {kv: {of: kv, on-marked-down: shutdown-sessions}}}}
keepalived: {vip: {priority: [a, b], track-script: {haproxy: {of: lb}}}}
applications: {web: {instances: [a, b], stores: {kv: {connect-timeout: 2s, read-timeout: 2s}}}}
""")
VOLATILE = parse_design("""
hosts: {a: east, b: west, c: west, d: west}
redis: {kv: {master: a, replicas: [b], save: "", restart: 100ms}}
sentinel: {kv: [a, b, c]}
applications: {web: {instances: [a], stores: [kv]}}
""")
GUARD = "redis.kv.min-replicas-to-write=1"


def evaluator_of(design):
    return FixEvaluator(design, map, survey(design, "down a"), profile=HOST_CRASHES)


def residual_after(evaluator, *settings):
    step = PlanStep(Remedy(ProposedChange("Set it", settings)), settings, None)
    return find_residual(evaluator, [step])


def test_a_hang_is_named_until_a_step_cures_it():
    """ "Then it survives the loss of any host" would suggest that the hang is cured too."""
    evaluator = evaluator_of(PROXIED)
    residual = residual_after(evaluator, GUARD)
    assert list(describe_residual(residual)) == [
        "Then it survives the loss of any host. It does not survive a hang of haproxy on a."
    ]
    assert residual.to_json()["fatal_faults"] == [{"fault": "hang haproxy@a", "masters": {}}]
    assert residual.to_json()["fatal_losses"] == []

    check = "keepalived.vip.track-script={h: {of: lb, asks: answers}}"
    assert not residual_after(evaluator, GUARD, check).survival.fatal_faults


def test_a_fault_follows_its_program_and_its_placement():
    """A step that only moves a server would seem to cure its faults."""
    evaluator = evaluator_of(VOLATILE)

    moved_replica = residual_after(evaluator, "redis.kv.replicas=[d]").to_json()
    assert {"fault": "cut east-west", "masters": {"kv": "d"}} in moved_replica["fatal_faults"]

    moved_master = residual_after(evaluator, "redis.kv.master=d").to_json()
    assert {"fault": "kill redis@d", "masters": {}} in moved_master["data_losses"]
    assert not residual_after(evaluator, "redis.kv.appendonly=yes").survival.data_losses


def test_a_fault_that_a_step_makes_fatal_is_new():
    """An outage after every other crash would show only as a few minutes of annual downtime."""
    design = parse_design("""
    hosts: [a, b, c]
    mysql: {db: [a, b]}
    mysqlfailover: {monitor: c}
    consul: [c]
    applications: {web: {instances: [c], stores: {db: {resolver: consul, read-timeout: 5s}}}}
    """)
    evaluator = FixEvaluator(design, map, survey(design, "down a", trials=4), profile=HOST_CRASHES)
    hooks = "mysqlfailover.monitor.exec-after=[make-new-master-writable, register-master-db.sh]"
    residual = residual_after(evaluator, "mysql.db.read-only=yes", hooks)

    text = " ".join(describe_residual(residual))
    assert re.search(r"If mysql on a crashes: [^.]*down in \d+ of \d+ trials \(new\)", text)
    assert "If all servers of db restart: down (new)" in text

    hang = {"fault": "hang mysql@a", "masters": {}}
    assert hang in residual.to_json()["fatal_faults"]
    assert hang not in residual.to_json()["new_faults"]


def test_a_loss_stays_fatal_if_only_a_further_trial_shows_it(monkeypatch):
    """The closing verdict would say "survives" of a host whose loss can still last."""
    design = parse_design("""
    hosts: [a, b, c, w1, w2]
    redis: {kv: [a, b]}
    sentinel: {kv: {processes: [a, b, c], quorum: 3}}
    applications: {web: [w1, w2]}
    """)
    (fatal,) = survey(design, "down a")

    def add_fatal_trial(*arguments):
        tables = add_trials(*arguments)
        (death,) = (outcome for outcome in tables[INITIAL] if outcome.mode == fatal.mode)
        rarely_fatal = replace(death, trials=(*death.trials, fatal.trials[0]))
        others = [outcome for outcome in tables[INITIAL] if outcome is not death]
        return {**tables, INITIAL: [rarely_fatal, *others]}

    evaluator = evaluator_of(design)
    assert not residual_after(evaluator, "sentinel.kv.quorum=2").survival.losses

    monkeypatch.setattr(final_survival, "add_trials", add_fatal_trial)
    (loss,) = residual_after(evaluator, "sentinel.kv.quorum=2").survival.losses
    assert loss.fault.target == "a" and not loss.is_new
