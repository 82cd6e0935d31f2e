"""A cell of the outcome table: the usual outcome of a fault, and the share of worse trials."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from statistics import median
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.decisions.materiality import NOTABLE_S, NOTEWORTHY, judge_trials
from sengu.experiments.fmea.consequences import LONG_S
from sengu.experiments.fmea.finding_wording import name_together
from sengu.experiments.fmea.placements import INITIAL, Placement
from sengu.experiments.fmea.trial_summary import FATAL, Harm, TrialSummary
from sengu.experiments.phrases import join_words
from sengu.experiments.results.formatting import format_seconds, short_number
from sengu.experiments.results.metrics import WRITES_LOST
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S

if TYPE_CHECKING:
    from sengu.experiments.fmea.consequences import Consequences
    from sengu.experiments.fmea.survey import FaultOutcome

NO_OUTAGE: Final = "no outage"

_IN_ORDER_OF_TIME: Final = (Harm.DOWN, Harm.TWO_MASTERS, Harm.DATA_LOST)

_NEARLY_ALL: Final = 0.9
"""Heuristic: from this share of the trials on, a usual harm is named without its share."""


class Cell(NamedTuple):
    """The trials of a fault in one design.

    Attributes:
        initial: those with the masters as designed.
        moved: those in the worst other ``placement``, if they are worse.
    """

    initial: TrialSummary
    moved: TrialSummary | None = None
    placement: Placement = INITIAL

    @classmethod
    def of(cls, outcomes: Mapping[Placement, FaultOutcome]) -> Cell:
        """Summarise a fault's trials in the initial placement, and in any others."""
        initial = TrialSummary(outcomes[INITIAL])

        worse = []
        for placement, outcome in outcomes.items():
            moved = TrialSummary(outcome)
            if moved.has_more_harm(initial) or _adds_failover(moved, initial):
                worse.append(cls(initial, moved, placement))
        return max(worse, key=lambda cell: cell.worst.severity, default=cls(initial))

    @property
    def worst(self) -> TrialSummary:
        """The trials after a failover if they are worse, or else the initial ones."""
        return self.moved or self.initial

    @property
    def harms(self) -> set[Harm]:
        """The harms that its text names."""
        return {*self.initial.harms, *self.worst.harms}

    @property
    def is_fatal(self) -> bool:
        """Whether a trial has a harm that does not end by itself."""
        return not self.harms.isdisjoint(FATAL)

    @property
    def is_usually_fatal(self) -> bool:
        """Whether most trials have such a harm, in some placement."""
        return self.initial.is_usually_fatal or self.worst.is_usually_fatal

    @property
    def varies(self) -> bool:
        """Whether its text has a share of trials."""
        return self.initial.varies or self.worst.varies

    def is_worse(self, other: Cell) -> bool:
        """Return whether the fault does clearly more harm than in another design."""
        if self.initial.is_worse(other.initial):
            return True
        return self.worst.is_worse(other.initial) and self.worst.is_worse(other.worst)

    def describe(self, subject: str, *, names_store: bool) -> str:
        """Return the text, such as ``two masters; partly down if b is master``.

        ``subject`` is the host that the row names, if any.
        """
        initial = describe_trials(self.initial, names_store=names_store)
        if self.moved is None:
            return initial

        host = self.placement.host
        master = "it" if host == subject else host
        moved = f"{self._describe_moved(self.moved)} if {master} is master"

        is_minor = not self.initial.harms and self.initial.wait_s < LONG_S
        return moved if is_minor else f"{initial}; {moved}"

    def _describe_moved(self, moved: TrialSummary) -> str:
        """Describe the trials after a failover, without the harms that every initial one has."""
        certain = [harm for harm in FATAL if self.initial.share_of(harm) == 1]
        further = [harm for harm in FATAL if moved.is_usual(harm) and harm not in certain]
        if not (certain and further):
            return describe_trials(moved, names_store=False)
        return ", ".join(_name_usual_harm(moved, harm, names_store=False) for harm in further)


def _adds_failover(moved: TrialSummary, initial: TrialSummary) -> bool:
    """Return whether a fault hits a master only once it has moved, and users then wait longer."""
    if initial.promotes_replica or not moved.promotes_replica:
        return False

    is_longer = judge_trials(initial.wait_s, moved.wait_s, NOTABLE_S) == "worse"
    return is_longer and not initial.is_usually_fatal


def describe_trials(trials: TrialSummary, *, names_store: bool = True) -> str:
    """Describe the usual outcome, and the worse ones: ``26 s; 7 % over 5 min, 3 % down``."""
    # Slow trials matter only beside a short wait, which they would contradict.
    has_short_wait = _has_wait(trials) and trials.wait_s <= SLOW_S
    harms = list(_IN_ORDER_OF_TIME)
    if has_short_wait:
        harms.insert(0, Harm.SLOW)

    worse = []
    for harm in harms:
        if trials.select(harm) and not trials.is_usual(harm):
            worse.append(f"{_format_share(trials, harm)} {_name_harm(trials, harm, names_store)}")

    usual = _describe_usual(trials, names_store)
    return f"{usual}; {', '.join(worse)}" if worse else usual


def _has_wait(trials: TrialSummary) -> bool:
    """Return whether the usual outcome begins with the length of an outage."""
    if trials.is_usual(Harm.DOWN):
        return False
    return trials.outcome.mode.is_loss or trials.wait_s > SLOW_S or not trials.is_usually_fatal


def _describe_usual(trials: TrialSummary, names_store: bool) -> str:
    is_loss = trials.outcome.mode.is_loss
    harms = list(filter(trials.is_usual, _IN_ORDER_OF_TIME))
    if not is_loss:
        harms.sort(key=trials.share_of, reverse=True)
    phrases = [_name_usual_harm(trials, harm, names_store) for harm in harms]

    if _has_wait(trials):
        phrases.insert(0, _format_wait(trials.wait_s))

    # A master that is lost is a second one only when it runs again.
    is_sequence = is_loss and any(map(trials.is_usual, (Harm.TWO_MASTERS, Harm.DATA_LOST)))
    if is_sequence:
        first, *later = phrases
        return f"{first}, then {join_words(later)}"
    return ", ".join([*phrases, *_list_passing_harms(trials)])


def _list_passing_harms(trials: TrialSummary) -> Iterator[str]:
    """Yield the usual harm to the data of a fault that is never fatal, if it is notable."""
    if trials.is_fatal:
        return

    split_s = median(trial.split_brain_s for trial in trials.outcome.trials)
    if split_s >= LONG_S:
        yield f"two masters for {format_seconds(split_s)}"
    elif trials.writes_lost >= NOTEWORTHY[WRITES_LOST]:
        yield f"{short_number(trials.writes_lost)} writes lost"


def _name_usual_harm(trials: TrialSummary, harm: Harm, names_store: bool) -> str:
    name = _name_harm(trials, harm, names_store)
    return (
        f"{name} in {_format_share(trials, harm)}" if trials.share_of(harm) < _NEARLY_ALL else name
    )


def _name_harm(trials: TrialSummary, harm: Harm, names_store: bool) -> str:
    if harm is Harm.SLOW:
        return f"over {format_seconds(SLOW_S)}"

    harmful = trials.select(harm)
    stores = {store for trial in harmful for store in _list_stores(trial, harm)}
    store = name_together(stores, trials.outcome) if names_store else ""
    if harm is Harm.TWO_MASTERS:
        return f"two masters of {store}" if store else harm.value
    if harm is Harm.DATA_LOST:
        return f"all data of {store} lost" if store else harm.value

    text = "down" if trials.affects_all_users else "partly down"
    is_relapse = all(trial.first_outage_s or not trial.before_repair_s for trial in harmful)
    if all(trial.mended for trial in harmful):
        text += " until an operator acts"
    elif is_relapse and not trials.outcome.mode.passes:
        text += " after the repair"
    return f"{text} ({store})" if store else text


def _list_stores(trial: Consequences, harm: Harm) -> list[str]:
    """Return the data stores that have a fatal harm in a trial."""
    if harm is Harm.DATA_LOST:
        return list(trial.erased)
    if harm is Harm.DOWN:
        return list(trial.blocking_stores)
    return [store for store, split_s in trial.two_masters_s_of.items() if split_s >= LONG_S]


def _format_share(trials: TrialSummary, harm: Harm) -> str:
    return f"{round(100 * trials.share_of(harm))} %"


def _format_wait(wait_s: float) -> str:
    return format_seconds(round(wait_s)) if round(wait_s) else NO_OUTAGE
