"""`FaultOutcome`: the trials of one fault in one placement of the masters.

``survey.py`` runs them, and ``trial_summary.py`` reduces them to a `FaultResult`.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from statistics import median
from typing import Final

from sengu.experiments.outcomes.consequences import RETURNS, Consequences, Return
from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.experiments.simulation.trials.unserved import EVERYBODY, UnservedUsers
from sengu.models.base.stores.cause import NO_CAUSE, Cause

PAIR_MARGIN_S: Final = 60.0
"""Heuristic: a pair is worse than its two faults if its harm lasts this much longer."""

MIN_SPLIT_BRAIN_S: Final = 0.5
"""Heuristic: a shorter split brain is not reported."""

NEARLY_LONGEST: Final = 0.9
"""Heuristic: a split brain of this share of the longest may be the example instead."""


@dataclass(frozen=True)
class FaultOutcome:
    """A fault, and its consequences in each trial.

    Attributes:
        mode: the fault, and its commands.
        until: the end of its trials, from the start of the script.
        first_seed: the seed of the first trial; the others are consecutive.
        trials: the consequences of each trial.
        several_stores: the design has several data stores, so harm is reported by store.
        used_store_of: the name by which applications know each data store or shard.
        yields_to_operator: whether an operator on call ends an outage that lasts until the repair
            in these trials; None unless ``operator_trials.py`` has tried that.
    """

    mode: FailureMode
    until: str
    first_seed: int
    trials: tuple[Consequences, ...]
    several_stores: bool = False
    used_store_of: Mapping[str, str] = field(
        default_factory=dict, compare=False, repr=False, kw_only=True
    )
    yields_to_operator: bool | None = field(default=None, compare=False, repr=False, kw_only=True)

    @property
    def fault(self) -> str:
        """The name of the fault, such as ``down a01``."""
        return self.mode.name

    @property
    def orders(self) -> tuple[str, ...]:
        """Its arguments for ``sengu inject --fault``."""
        return self.mode.orders

    @property
    def parts(self) -> list[str]:
        """The names of its single faults."""
        return [fault.name for fault in self.mode.faults]

    @property
    def before_repair(self) -> FaultOutcome:
        """The outcome without the outages that begin only after the repair."""
        trials = tuple(_omit_late_outages(trial) for trial in self.trials)
        return replace(self, trials=trials)

    @property
    def down_median_s(self) -> float:
        """The median downtime."""
        return median(trial.total_downtime_s for trial in self.trials)

    @property
    def down_worst_s(self) -> float:
        """The longest downtime."""
        return max(trial.total_downtime_s for trial in self.trials)

    @property
    def split_brain_s(self) -> float:
        """The longest split brain."""
        return max(trial.split_brain_s for trial in self.trials)

    @property
    def seeds(self) -> range:
        """The seeds of its trials."""
        return range(self.first_seed, self.first_seed + len(self.trials))

    @property
    def masterless(self) -> bool:
        """Whether there is no master for most of the longest outage."""
        worst = max(self.trials, key=lambda trial: trial.total_downtime_s)
        return worst.masterless_s > worst.total_downtime_s / 2

    @property
    def writes_lost(self) -> float:
        """The greatest number of acknowledged writes lost in a trial."""
        return max(trial.writes_lost for trial in self.trials)

    @property
    def writes_lost_of(self) -> Mapping[str, float]:
        """The writes lost in the worst trial, by store; empty for a design with one store."""
        if not self.several_stores:
            return {}

        worst = max(self.trials, key=lambda trial: trial.writes_lost)
        return {store: lost for store, lost in worst.writes_lost_of.items() if lost >= 1}

    @property
    def two_masters_of(self) -> tuple[str, ...]:
        """The stores with a split brain in any trial; empty for a design with one store."""
        if not self.several_stores:
            return ()

        stores = []
        for trial in self.trials:
            for store, split_s in trial.two_masters_s_of.items():
                if split_s >= MIN_SPLIT_BRAIN_S and store not in stores:
                    stores.append(store)
        return tuple(stores)

    @property
    def unserved(self) -> UnservedUsers:
        """The largest share of users who are not served in any trial."""
        affected = [trial.unserved for trial in self.trials if trial.total_downtime_s > 0]
        return max(affected, key=lambda users: users.share, default=EVERYBODY)

    @property
    def service(self) -> Return:
        """The worst kind of recovery of the service in any trial."""
        return max((trial.service for trial in self.trials), key=RETURNS.index)

    def needs_operator(self, recovery: Callable[[Consequences], Return]) -> bool:
        """Return whether a recovery needs an operator in any trial."""
        return any(recovery(trial) == "by a person" for trial in self.trials)

    @property
    def protection(self) -> Return:
        """The worst kind of recovery of the redundancy in any trial."""
        return max((trial.protection for trial in self.trials), key=RETURNS.index)

    @property
    def unprotected(self) -> bool:
        """Whether redundancy stays lost until an operator acts."""
        return self.needs_operator(lambda trial: trial.protection)

    @property
    def harmless(self) -> bool:
        """Whether users notice nothing, and the repair is the only work to do."""
        return self.service == "never gone" and not self.unprotected and self.writes_lost < 1

    def exceeds(self, limit_s: float) -> bool:
        """Return whether the outage may exceed a limit, or need an operator."""
        return self.service == "by a person" or self.down_worst_s > limit_s

    @property
    def worst_seed(self) -> int:
        """The seed of the worst trial."""
        worst = max(self.trials, key=lambda trial: trial.severity)
        return self.first_seed + self.trials.index(worst)

    def amount_of(self, harm: HarmKind) -> float:
        """Return the greatest amount of a harm in any trial: seconds, or writes."""
        return max(trial.amount_of(harm) for trial in self.trials)

    def seed_of(self, harm: HarmKind) -> int:
        """Return the seed of the trial in which a harm is greatest.

        A total loss exceeds any other. Of split brains of about the same duration, the greatest is
        one that outlasts its trial, and then one that loses writes.
        """
        long_s = NEARLY_LONGEST * self.split_brain_s

        def rank(trial: Consequences) -> tuple[tuple[int, ...], float]:
            gravity: tuple[int, ...] = ()
            if harm == "lost writes":
                gravity = (len(trial.erased),)
            elif harm == "split brain" and trial.split_brain_s >= long_s:
                loses_writes = round(trial.split_writes_lost) > 1
                gravity = (len(trial.still_split), loses_writes)
            return gravity, trial.amount_of(harm)

        ranks = [rank(trial) for trial in self.trials]
        return self.first_seed + ranks.index(max(ranks))

    def trial_of(self, harm: HarmKind) -> Consequences:
        """Return the trial with the seed of `seed_of`."""
        return self.trials[self.seed_of(harm) - self.first_seed]

    @property
    def erased(self) -> tuple[str, ...]:
        """The data stores that lose all their data in the trial with the worst loss."""
        return self.trial_of("lost writes").erased

    def cause_of(self, harm: HarmKind, *, hints: bool = False) -> str:
        """Return `reason_of` as a clause; with ``hints``, it includes the suspected options."""
        reason = self.reason_of(harm)
        if not hints:
            reason = reason.keep_options()
        return reason.text

    def reason_of(self, harm: HarmKind) -> Cause:
        """Return the cause of a harm in the trial in which it is greatest.

        Its suspected options are not verified yet.
        """
        worst = self.trial_of(harm)
        if not worst.amount_of(harm):
            return NO_CAUSE
        return worst.reasons.get(harm, NO_CAUSE)

    @property
    def severity(self) -> tuple[float, ...]:
        """The sort key of the worst trial."""
        return max(trial.severity for trial in self.trials)


def _omit_late_outages(trial: Consequences) -> Consequences:
    was_up_at_repair = trial.serving == "by itself" or trial.first_outage_s > 0
    if not was_up_at_repair:
        return trial
    return replace(
        trial, total_downtime_s=trial.before_repair_s, late_outage_s=0.0, serving="by itself"
    )


def select_compounding_pairs(
    pairs: Iterable[FaultOutcome], alone: Iterable[FaultOutcome]
) -> list[FaultOutcome]:
    """Return the pairs that do more harm than the sum of their single faults."""
    singles = {outcome.fault: outcome for outcome in alone}

    compounding = []
    for pair in pairs:
        parts = [singles[name] for name in pair.parts]
        if _adds_harm(pair, parts):
            compounding.append(pair)
    return compounding


def _adds_harm(pair: FaultOutcome, parts: Sequence[FaultOutcome]) -> bool:
    """Return whether only the pair needs an operator, or its harm outlasts that of its parts."""
    if pair.service == "by a person":
        return all(part.service != "by a person" for part in parts)

    harm_s = pair.down_worst_s + pair.split_brain_s
    expected_s = sum(part.down_worst_s + part.split_brain_s for part in parts)
    return harm_s > expected_s + PAIR_MARGIN_S


def sort_worst_first(outcomes: Iterable[FaultOutcome]) -> list[FaultOutcome]:
    """Sort outcomes by their harm, the worst first; equal ones by name."""
    by_name = sorted(outcomes, key=lambda outcome: outcome.fault)
    return sorted(by_name, key=lambda outcome: outcome.severity, reverse=True)
