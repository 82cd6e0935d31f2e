"""The sentences of a verdict on the faults that a design survives or does not."""

from collections.abc import Iterator, Sequence
from typing import Final

from sengu.experiments.assessment.verdict.failovers import Failover
from sengu.experiments.assessment.verdict.outcome_wording import describe_trials
from sengu.experiments.assessment.verdict.survival import FatalFault, Survival, rank_faults
from sengu.experiments.outcomes.clauses import build_label
from sengu.experiments.outcomes.consequences import LASTING_RETURNS
from sengu.experiments.outcomes.failure_modes import (
    CLEAN_RESTART,
    QUICK_RESTART,
    STOP_ALL,
    UPGRADE,
)
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.placements import UNTIL_MOVED
from sengu.experiments.outcomes.result_words import name_affected_users, write_duration
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.phrases import join_words, lowercase_first
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S
from sengu.models.base.spec.host_ranges import compress_names

_NOUNS: Final = {
    "cut": "a partition",
    "partition": "a partition",
    "isolate": "the isolation of {}",
    "kill": "a crash of {}",
    "hang": "a hang of {}",
    "restart": "a restart of {}",
    QUICK_RESTART: "a restart of {}",
    CLEAN_RESTART: "a clean restart of {}",
    "reboot": "a reboot of {}",
    "shutdown": "a shutdown of {}",
    "disk-stall": "a stalled disk",
    "disk-full": "a full disk",
    "down": "a lasting stop of {}",
    "kill-backend": "a crashed backend of {}",
    "logins": "refused logins at {}",
    "stop-replication": "stopped replication at {}",
    "flap": "a flapping link",
    "loss": "packet loss",
    "delay": "delayed packets",
    "detour": "delayed and lost packets",
    "starve": "a lack of CPU and I/O on {}",
    "latent": "a hidden defect of {}",
    "resolv-conf": "a wrong resolv.conf on {}",
    "slow": "a slow disk",
    "swap": "a switchover of {}",
    "switchover": "a switchover of {}",
    "drain": "a drained node",
    "evict": "a deleted pod",
    "rolling-update": "a rolling update",
    STOP_ALL: "a restart of all servers",
    UPGRADE: "an upgrade of {}",
}
"""Fault kinds as nouns; any other keeps the name that it has in the table of single faults."""

MAX_NAMED: Final = 4
"""Heuristic: more hosts than this are counted, not named."""

_MAX_KINDS: Final = 3
"""Heuristic: further kinds of fatal fault are only counted."""


def describe_survival(survival: Survival) -> str:
    """Say what a design survives and what not. The first sentence lacks its subject.

    "Survives" means that no trial was slow or fatal.
    """
    losses = ", or of ".join(list_losses(survival.losses))
    verb = "recovers from" if survival.slowest else "survives"
    if not survival.recovers_from_hosts:
        clause = f"does not survive the loss of {losses}"
    elif survival.losses:
        clause = f"{verb} the loss of any host, but not of {losses}"
    elif survival.has_sites:
        clause = f"{verb} the loss of any host or site"
    else:
        clause = f"{verb} the loss of any host"

    if survival.slowest:
        link = ";" if survival.losses else ", but"
        clause += f"{link} {describe_wait(survival.slowest)}"
    sentences = [f"{clause}."]

    if survival.other_faults:
        lead = "Nor does it" if survival.losses else "It does not"
        sentences.append(f"{lead} survive {name_faults(survival.other_faults)}.")
    if survival.data_losses:
        sentences.append(f"It can lose all data {lowercase_first(survival.data_losses[0].when)}.")
    return " ".join(sentences)


def describe_wait(failover: Failover) -> str:
    """State the median outage after a loss, its slow trials and their cause, as a clause."""
    target = failover.fault.target
    if failover.placement.moves:
        target += f" ({failover.placement.condition.strip()})"

    wait = write_duration(failover.typical) or "0 s"
    if failover.promotes_replica:
        clause = f"a failover from {target} takes {wait}"
    else:
        clause = f"{name_affected_users(failover.result)} wait {wait} without {target}"

    remarks = []
    if not failover.result.is_slow:
        count = f"{failover.slow_trials} of {len(failover.outcome.trials)} trials"
        remarks.append(f"over {format_seconds(SLOW_S)} in {count}")
    if failover.cause:
        remarks.append(failover.cause)
    return f"{clause} ({': '.join(remarks)})" if remarks else clause


def describe_fatal_faults(survival: Survival, *, everything: bool) -> Iterator[str]:
    """Yield a sentence for each fault that the changes make fatal, or for every fatal one."""
    for fatal in (*survival.losses, *rank_faults(survival.other_faults + survival.limits)):
        if everything or fatal.is_new:
            fault = build_label(fatal.fault, survival.design).text + fatal.placement.condition
            outcome = describe_trials(TrialSummary(fatal.outcome))
            yield f"If {fault}: {outcome}{' (new)' if fatal.is_new else ''}."


def list_losses(losses: Sequence[FatalFault]) -> list[str]:
    """Name some fatal losses, by condition: ``a or site east`` and ``b while b is master``."""
    # The losses without a condition come first.
    by_condition: dict[str, list[FatalFault]] = {"": []}
    for loss in losses:
        condition = loss.placement.condition + _count_fatal_trials(loss)
        by_condition.setdefault(condition, []).append(loss)

    clauses = []
    for condition, members in by_condition.items():
        until_moved = [loss.fault for loss in members if loss.placement.is_temporary]
        permanent = [loss.fault for loss in members if not loss.placement.is_temporary]

        names = _name_targets(permanent)
        if until_moved:
            alternatives = join_words(_name_targets(until_moved), "or")
            names.insert(0, f"{alternatives} ({UNTIL_MOVED})")
        if names:
            clauses.append(_list_some(names, 2 * MAX_NAMED, "others") + condition)
    return clauses


def _count_fatal_trials(loss: FatalFault) -> str:
    """Return a suffix such as `` (in 3 of 100 trials)`` for a loss that is only rarely fatal."""
    trials = loss.outcome.trials
    fatal = sum(trial.service in LASTING_RETURNS for trial in trials)
    return f" (in {fatal} of {len(trials)} trials)" if fatal < len(trials) / 2 else ""


def _name_targets(losses: Sequence[Fault]) -> list[str]:
    """Name the lost hosts, as ranges if they are many, and then the lost sites."""
    hosts = [loss.target for loss in losses if loss.sort == "host"]
    sites = [f"site {loss.target}" for loss in losses if loss.sort == "site"]
    return [*compress_names(hosts, min_length=MAX_NAMED), *sites]


def name_faults(faults: Sequence[FatalFault]) -> str:
    """Name the most frequent of some faults other than losses, and count the rest."""
    names = dict.fromkeys(name_fault(fatal.fault) for fatal in rank_faults(faults))
    return _list_some(list(names), _MAX_KINDS, "other faults")


def name_fault(fault: Fault) -> str:
    """Name a fault other than a loss as a noun: ``a hang of haproxy on app1``."""
    if fault.kind not in _NOUNS:
        return f"“{fault.name}”"
    target = fault.target.replace("@", " on ")
    if fault.kind in ("isolate", "hang") and fault.sort in ("host", "site"):
        target = f"{fault.sort} {target}"
    return _NOUNS[fault.kind].format(target)


def _list_some(names: Sequence[str], limit: int, rest: str) -> str:
    """Join alternatives into at most ``limit`` items, of which the last may count the ``rest``."""
    if len(names) <= limit:
        return join_words(names, "or")

    shown = names[: limit - 1]
    omitted = len(names) - len(shown)
    return join_words([*shown, f"{omitted} {rest}"], "or")
