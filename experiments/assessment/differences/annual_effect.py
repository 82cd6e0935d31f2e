"""The annual effect of a change: what it gains, and what it costs."""

from collections.abc import Mapping
from functools import lru_cache
from typing import Final, Literal, NamedTuple

from sengu.experiments.estimate.analysis.model_estimates import ModelEstimates
from sengu.experiments.estimate.analysis.periods import DAY_S
from sengu.experiments.estimate.annual.amounts import format_mean
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.harm import WEIGHTS_S
from sengu.experiments.estimate.decisions.materiality import judge_harm
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES, Priorities
from sengu.experiments.estimate.decisions.recommendation import Recommendation, recommend
from sengu.experiments.phrases import join_words
from sengu.experiments.results.formatting import format_percent, format_seconds
from sengu.experiments.results.metrics import (
    DOWNTIME,
    HARM,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    Metric,
)

HOST_GAIN_S: Final = 60.0
HOST_GAIN_SHARE: Final = 0.25
"""Heuristic: a new host must save this much harm a year, or this share of all harm."""

Objection = Literal["", "harmful", "negligible", "costly"]
"""Why a change that helps against some fault is not recommended; empty if it is."""

OBJECTIONS: Final[dict[Objection, str]] = {
    "harmful": "does more harm than good over a year",
    "negligible": "gains next to nothing over a year",
    "costly": "gains too little over a year to justify a new host",
}
"""Each objection as a predicate."""


def measure_year(year: YearlyTotal, harm: Metric) -> float:
    """Return the mean of a harm, or the downtime that one year in twenty exceeds."""
    if harm != WORST_YEAR:
        return year.mean_of(harm)
    if not year.distribution:
        return 0.0
    return year.distribution.quantile_s(0.95)


def price_hosts_s(hosts: int, total_s: float) -> float:
    """Return the annual gain that justifies new hosts, in a design with this weighted harm."""
    return hosts * min(HOST_GAIN_S, HOST_GAIN_SHARE * total_s)


def recommend_by_year(years: Mapping[str, YearlyTotal]) -> Recommendation:
    """Call `recommend` for designs whose annual estimates are given by name."""
    totals = {(name, ""): year for name, year in years.items()}
    return recommend(ModelEstimates(totals, LONG_SPLIT_BRAIN_S), list(totals))


@lru_cache(maxsize=4)
def _list_losses(before: YearlyTotal, after: YearlyTotal) -> tuple[Metric, ...]:
    """Return the harms in which the design before a change is decisively better."""
    recommendation = recommend_by_year({"after": after, "before": before})
    return tuple(recommendation.decisive["before", "after"])


class AnnualEffect(NamedTuple):
    """The annual estimates of a design without and with a change."""

    before: YearlyTotal
    after: YearlyTotal
    priorities: Priorities = NO_PRIORITIES

    @property
    def years(self) -> tuple[YearlyTotal, YearlyTotal]:
        """Both estimates."""
        return self.before, self.after

    @property
    def net_gain_s(self) -> float:
        """The weighted sum of the reductions of all harms, in seconds a year.

        A factor above 1 applies only to a clear change, since it would magnify the noise too.
        """
        gain_s = 0.0
        for harm, weight_s in WEIGHTS_S.items():
            factor = self.priorities.get_factor(harm)
            if factor > 1 and judge_harm(harm, self.before, self.after) in ("unknown", "small"):
                factor = 1.0
            gain_s += factor * weight_s * self._reduction(harm)
        return gain_s

    @property
    def has_gain(self) -> bool:
        """Whether a harm that counts is `better`."""
        return any(map(self.priorities.get_factor, self.better))

    @property
    def has_loss(self) -> bool:
        """Whether a harm that counts is `worse`."""
        return any(map(self.priorities.get_factor, self.worse))

    @property
    def is_ruinous(self) -> bool:
        """Whether the downtime rises by over a day a year. Heuristic: no gain is worth that."""
        return -self._reduction(DOWNTIME) > DAY_S

    @property
    def better(self) -> list[Metric]:
        """The harms that fall significantly, and by enough to matter."""
        return list(_list_losses(before=self.after, after=self.before))

    @property
    def worse(self) -> list[Metric]:
        """The harms that rise significantly, and by enough to matter."""
        return list(_list_losses(before=self.before, after=self.after))

    @property
    def cost(self) -> str:
        """The `losses`, and any other mean that rises clearly, as a clause; or empty."""
        losses = self.worse
        rising = [harm for harm in HARM if judge_harm(harm, self.before, self.after) == "worse"]

        clauses = []
        means = self._describe_rises(losses + rising)
        if means:
            clauses.append(means)
        elif SPLIT_BRAIN_RISK in losses:
            old_risk = format_percent(self.before.risk().estimate)
            new_risk = format_percent(self.after.risk().estimate)
            clauses.append(f"the split-brain risk rises from {old_risk} to {new_risk}")

        if WORST_YEAR in losses and DOWNTIME not in losses:
            old_time = format_seconds(measure_year(self.before, WORST_YEAR))
            new_time = format_seconds(measure_year(self.after, WORST_YEAR))
            clauses.append(f"downtime in a bad year rises from {old_time} to {new_time}")

        return join_words(clauses)

    def to_json(self) -> dict[str, object]:
        """Convert to JSON data: the means a year, in seconds or writes."""
        return {
            "before": _means_to_json(self.before),
            "after": _means_to_json(self.after),
            "trade_off": bool(self.worse),
        }

    def _reduction(self, harm: Metric) -> float:
        """Return how much less of a harm a year has with the change."""
        return self.after.reduction(harm, self.before).estimate

    def _describe_rises(self, harms: list[Metric]) -> str:
        """Describe the rise of some means, each with both figures."""
        clauses = []
        for harm in HARM:
            if harm in harms:
                verb = "rise" if harm.name.endswith("s") else "rises"
                old = format_mean(self.before, harm)
                new = format_mean(self.after, harm)
                clauses.append(f"{harm.name} {verb} from {old} to {new}")
        return join_words(clauses)


def _means_to_json(year: YearlyTotal) -> dict[str, float]:
    """Return the means of the headline under their JSON keys."""
    return {f"{harm.column}_per_year": round(year.mean_of(harm), 4) for harm in HARM}
