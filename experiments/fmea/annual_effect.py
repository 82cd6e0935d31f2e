"""The annual effect of a change: what it gains, what it costs, and whether it does harm."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.annual.estimate import HARM_OF
from sengu.experiments.annual.harm import NEGLIGIBLE
from sengu.experiments.api.annual_table import HEADLINE, format_mean
from sengu.experiments.fmea.changes import MANY_WRITES
from sengu.experiments.fmea.consequences import LONG_S
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.study.analysis.recommendation import recommend_by_year

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal

FAR_WORSE: Final = 1.5
"""Heuristic: a metric is far worse if it grows by this factor."""

MINOR_SHARE: Final = 0.1
"""Heuristic: an insignificant rise below this share of the net gain needs no full estimate."""

_WEIGHTS_S: Final = {"down_s": 1.0, "split_brain_s": 1.0, "writes_lost": LONG_S / MANY_WRITES}
"""Heuristic: the seconds of downtime that one unit of each harm is worth."""


class AnnualEffect(NamedTuple):
    """The annual estimates of a design without and with a change; both are rough, or neither."""

    before: YearlyTotal
    after: YearlyTotal
    is_rough: bool = False

    @property
    def may_lose(self) -> bool:
        """Whether any harm rises significantly, or seems far worse and is not minor."""
        worse = [*filter(self._is_far_worse, NEGLIGIBLE)]
        rise_s = -sum(_WEIGHTS_S.get(harm, 0.0) * self._reduction(harm) for harm in worse)
        return bool(self.losses) or (bool(worse) and rise_s >= MINOR_SHARE * self.net_gain_s)

    @property
    def net_gain_s(self) -> float:
        """The weighted sum of the reductions of all harms, in seconds a year."""
        return sum(weight * self._reduction(harm) for harm, weight in _WEIGHTS_S.items())

    @property
    def gains(self) -> list[str]:
        """The harms that fall significantly, and by enough to matter."""
        return AnnualEffect(self.after, self.before).losses

    @property
    def losses(self) -> list[str]:
        """The harms that rise significantly, and by enough to matter."""
        recommendation = recommend_by_year({"after": self.after, "before": self.before})
        return [HARM_OF[metric] for metric in recommendation.decisive["before", "after"]]

    @property
    def is_harmful(self) -> bool:
        """Whether a harm rises without any gain, or rises far without a matching gain."""
        if not (losses := self.losses) or self.net_gain_s >= 0:
            return False
        return not self.gains or any(map(self._is_far_worse, losses))

    @property
    def text(self) -> str:
        """Any gains and losses as a sentence: with both figures, or in percent if rough."""
        gains, losses = self._describe(self.gains, "falls"), self._describe(self.losses, "rises")
        if "long_split_brains" in self.losses:
            risks = (format_percent(year.risk().estimate) for year in (self.before, self.after))
            losses = losses or "the split-brain risk rises from {} to {}".format(*risks)
        if not self.losses:
            return gains and f"Per year, {gains}."
        return f"A trade-off: per year, {', but '.join(filter(None, (gains, losses)))}."

    def to_json(self) -> dict[str, object]:
        """Convert to JSON data: the means a year, in seconds or writes."""
        keys = {"down_s": "unserved_s"}
        return {
            name: {
                f"{keys.get(harm, harm)}_per_year": round(year.mean_of(harm), 4)
                for harm in HEADLINE
            }
            for name, year in (("before", self.before), ("after", self.after))
        } | {"trade_off": bool(self.losses), "rough": self.is_rough}

    def _reduction(self, harm: str) -> float:
        """Return the paired estimate, which is more precise than the difference of the means."""
        return self.after.reduction(harm, self.before).estimate

    def _is_far_worse(self, harm: str) -> bool:
        limit = (FAR_WORSE - 1) * self.before.mean_of(harm)
        return -self._reduction(harm) > max(limit, NEGLIGIBLE.get(harm, 0.0))

    def _describe(self, harms: list[str], verb: str) -> str:
        return join_words(
            [
                f"{label} {verb.removesuffix('s' * label.endswith('s'))} "
                f"{self._describe_amount(harm)}"
                for harm, label in HEADLINE.items()
                if harm in harms
            ]
        )

    def _describe_amount(self, harm: str) -> str:
        if not self.is_rough:
            return f"from {format_mean(self.before, harm)} to {format_mean(self.after, harm)}"
        reduction = self._reduction(harm)
        percent = max(10, 10 * round(10 * reduction / max(self.before.mean_of(harm), reduction)))
        return "by over 90 %" if percent > 90 else f"by about {percent} %"
