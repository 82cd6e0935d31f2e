"""The annual harms that the recommended steps raise, by fault of the profile."""

from collections.abc import Container
from typing import NamedTuple

from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.harm import WEIGHTS_S
from sengu.experiments.estimate.decisions.materiality import judge_harm
from sengu.experiments.results.metrics import Metric
from sengu.experiments.results.wording import formatter_for


class AnnualRise(NamedTuple):
    """One harm of one fault of the profile, in seconds or writes a year.

    Two estimates cannot show which step raises it.
    """

    cause: str
    harm: Metric
    before: float
    after: float

    @property
    def weighted_s(self) -> float:
        """The rise, as seconds of downtime."""
        return WEIGHTS_S[self.harm] * (self.after - self.before)

    @property
    def text(self) -> str:
        """The rise as a sentence."""
        format_amount = formatter_for(self.harm)
        before = format_amount(self.before) if self.before else "none"
        subject = f"the {self.harm.name} due to {self.cause}"
        return f"The steps raise {subject} from {before} to {format_amount(self.after)} a year."

    def to_json(self) -> dict[str, object]:
        """Convert to JSON data; the harm has its name in `AnnualEffect.to_json`."""
        return {
            "fault": self.cause,
            "harm": self.harm.column,
            "before_per_year": round(self.before, 4),
            "after_per_year": round(self.after, 4),
            "text": self.text,
        }


def select_causes(effect: AnnualEffect, causes: Container[str]) -> AnnualEffect:
    """Return the part of both estimates that some faults of the profile cause."""

    def restrict(year: YearlyTotal) -> YearlyTotal:
        return year.restrict_to(fault for fault in year.faults if fault.source.cause in causes)

    return AnnualEffect(restrict(effect.before), restrict(effect.after))


def find_rises(effect: AnnualEffect) -> tuple[AnnualRise, ...]:
    """Return each fault's harms that rise significantly and materially, the greatest rise first."""
    rises = []
    for cause in sorted({fault.source.cause for fault in effect.after.faults}):
        part = select_causes(effect, {cause})
        for harm in WEIGHTS_S:
            if judge_harm(harm, part.before, part.after) == "worse":
                before = part.before.mean_of(harm)
                after = part.after.mean_of(harm)
                rises.append(AnnualRise(cause=cause, harm=harm, before=before, after=after))
    return tuple(sorted(rises, key=lambda rise: -rise.weighted_s))
