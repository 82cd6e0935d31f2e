"""The words of the outcome table: what the trials of one fault in one placement show."""

from collections.abc import Iterator, Sequence
from math import log
from typing import Final

from sengu.experiments.assessment.findings.finding_wording import name_together
from sengu.experiments.outcomes.clauses import build_clause, build_label, list_stores_by_master
from sengu.experiments.outcomes.consequences import LONG_S, Consequences
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_result import FaultResult, Harm
from sengu.experiments.outcomes.placements import Placement
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.phrases import join_words
from sengu.experiments.results.formatting import format_seconds, short_number
from sengu.experiments.results.margins import MANY_WRITES
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S
from sengu.experiments.simulation.trials.unserved import name_outage, name_share
from sengu.models.assembly.design.design import DesignSpec

NO_OUTAGE: Final = "no outage"
NOT_APPLICABLE: Final = "does not apply"

IN_ORDER_OF_TIME: Final = (Harm.DOWN, Harm.TWO_MASTERS, Harm.DATA_LOST)
"""The fatal harms, in the order in which they follow the loss of a host."""

_DENOMINATORS: Final = (2, 3, 4, 6, 10, 30, 100, 300, 1000)
"""Heuristic: those of the fractions that a hundred trials can distinguish, and of rarer ones."""


def name_event(fault: Fault, design: DesignSpec) -> str:
    """Name a fault in a sentence. A loss or a cut has the words of its row."""
    build = build_label if fault.is_loss or fault.kind == "cut" else build_clause
    return build(fault, design).text


def describe_placement(faults: Sequence[Fault], placement: Placement, design: DesignSpec) -> str:
    """Return the suffix for the label of some faults in a placement, such as `` as master``."""
    if not placement.moves:
        return ""

    has_several_stores = has_several_masters(design)
    if not any(hits_moved_master(fault, placement) for fault in faults):
        suffix = f", {placement.describe(names_stores=has_several_stores)}"
    elif has_several_stores:
        suffix = f" as master of {join_words(list(placement.moves))}"
    else:
        suffix = " as master"
    return f"{suffix}, before a Sentinel moves" if placement.is_temporary else suffix


def has_several_masters(design: DesignSpec) -> bool:
    """Return whether a host's name alone leaves open which store's master has moved there."""
    return sum(map(len, list_stores_by_master(design).values())) > 1


def identify_role(fault: Fault, placement: Placement) -> object:
    """Return a key that is equal for the cases that `describe_placement` words alike."""
    if hits_moved_master(fault, placement):
        return *placement.moves, placement.is_temporary
    return placement


def hits_moved_master(fault: Fault, placement: Placement) -> bool:
    """Return whether a fault's host is the only one to which masters have moved."""
    return set(placement.moves.values()) == {fault.host}


def describe_trials(
    trials: TrialSummary, *, names_store: bool = True, shows_wait: bool = False
) -> str:
    """Describe the usual outcome, and then each worse one: ``26 s; down in 1 of 30 trials``.

    ``shows_wait``: a short outage is stated even beside a lasting harm, because it was judged.
    """
    is_hidden = trials.often_recovers and not trials.has_wait
    wait = [format_wait(trials.wait_s)] if shows_wait and is_hidden else []
    usual = ", ".join([*wait, _describe_usual(trials, names_store), *_list_passing_harms(trials)])
    return "; ".join([usual, *_list_rarer_harms(trials, names_store)])


def format_trial_share(count: int, trials: int) -> str:
    """Format a share as the nearest simple fraction, and no finer than the trials allow."""
    minority = min(count, trials - count) or 1
    denominators = [each for each in _DENOMINATORS if each < trials] + [trials]
    denominator = min(denominators, key=lambda each: abs(log(each * minority / trials)))

    numerator = 1 if count <= trials / 2 else denominator - 1
    return f"in {numerator} of {denominator} trials"


def format_wait(wait_s: float) -> str:
    """Format the length of an outage, in whole seconds at best."""
    return format_seconds(round(wait_s)) if round(wait_s) else NO_OUTAGE


def describe_usual_wait(trials: FaultResult) -> str:
    """Describe the usual outage; a long one has its share, as in ``16 min for a third``."""
    wait = format_wait(trials.wait_s)
    share = name_share(trials.waiting_share)
    return f"{wait} for {share}" if share else wait


def name_harm(trials: FaultResult, harm: Harm, *, is_short: bool = False) -> str:
    """Name a harm in a few words, an outage of only some users with their share."""
    return name_outage(trials.down_share, is_short=is_short) if harm is Harm.DOWN else harm.value


def name_store(trials: TrialSummary, harm: Harm) -> str:
    """Return the data store that has a fatal harm, if it is one among several; otherwise ""."""
    stores = {*_list_stores(trial, harm) for trial in trials.select(harm)}
    return name_together(stores, trials.outcome)


def _list_stores(trial: Consequences, harm: Harm) -> list[str]:
    if harm is Harm.DATA_LOST:
        return list(trial.erased)
    if harm is Harm.DOWN:
        return list(trial.blocking_stores)
    return [store for store, split_s in trial.two_masters_s_of.items() if split_s >= LONG_S]


def _describe_usual(trials: TrialSummary, names_store: bool) -> str:
    is_loss = trials.outcome.mode.is_loss
    harms = list(filter(trials.is_usual, IN_ORDER_OF_TIME))
    if not is_loss:
        harms.sort(key=trials.share_of, reverse=True)

    phrases = [_describe_harm(trials, harm, names_store) for harm in harms]
    if trials.has_wait:
        phrases.insert(0, describe_usual_wait(trials))

    # A master that is lost is a second one only when it runs again.
    first, *later = phrases
    if is_loss and later:
        return f"{first}, then {join_words(later)}"
    return ", ".join(phrases)


def _list_passing_harms(trials: TrialSummary) -> Iterator[str]:
    """Yield the usual harms to the data, apart from the fatal ones."""
    if round(trials.split_brain_s) and not trials.is_usually_fatal:
        yield f"two masters for {format_seconds(round(trials.split_brain_s))}"
    if trials.loses_writes and not trials.is_usual(Harm.DATA_LOST):
        yield f"{short_number(trials.writes_lost)} writes lost"


def _list_rarer_harms(trials: TrialSummary, names_store: bool) -> Iterator[str]:
    """Yield the harms of a minority of the trials, the most severe first."""
    # Slow trials matter only beside a short wait, which they would contradict.
    # A few of them add nothing to as many fatal ones.
    has_short_wait = trials.has_wait and trials.wait_s <= SLOW_S
    rarer = [harm for harm in trials.harms if not trials.is_usual(harm)]
    for harm in rarer:
        is_minor = len(rarer) > 1 and not trials.is_notable(harm)
        if harm is not Harm.SLOW or (has_short_wait and not is_minor):
            yield _describe_harm(trials, harm, names_store)

    # Two masters and a loss of all data imply lost writes.
    all_trials = trials.outcome.trials
    implied = [*trials.select(Harm.TWO_MASTERS), *trials.select(Harm.DATA_LOST)]
    losing = [trial for trial in all_trials if trial.writes_lost >= MANY_WRITES]
    if not trials.loses_writes and any(trial not in implied for trial in losing):
        yield f"many writes lost {format_trial_share(len(losing), len(all_trials))}"


def _describe_harm(trials: TrialSummary, harm: Harm, names_store: bool) -> str:
    """Describe a harm, with its share unless nearly all trials have it."""
    store = name_store(trials, harm) if names_store else ""
    if harm is Harm.SLOW:
        text = f"over {format_seconds(SLOW_S)}"
    elif harm is Harm.DOWN:
        text = _describe_outage(trials) + (f" ({store})" if store else "")
    elif harm is Harm.TWO_MASTERS:
        text = f"two masters of {store}" if store else harm.value
    else:
        text = f"all data of {store} lost" if store else harm.value

    if trials.is_nearly_certain(harm):
        return text
    return f"{text} {format_trial_share(len(trials.select(harm)), len(trials.outcome.trials))}"


def _describe_outage(trials: TrialSummary) -> str:
    name = name_harm(trials, Harm.DOWN)
    if all(trial.mended for trial in trials.select(Harm.DOWN)):
        return f"{name} until an operator acts"
    return f"{name} after the repair" if trials.is_down_after_repair else name
