"""The annual effect of a change: what it gains, what it costs, and whether it does harm."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.annual.estimate import HARM_OF
from sengu.experiments.annual.harm import NEGLIGIBLE
from sengu.experiments.api.annual_table import HEADLINE, format_mean
from sengu.experiments.fmea.changes import MANY_WRITES
from sengu.experiments.fmea.consequences import LONG_S
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.study.analysis.recommendation import recommend_by_year

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal

FAR_WORSE: Final = 1.5
"""Heuristic: a metric is far worse if it grows by this factor."""


def total_harm_s(year: YearlyTotal) -> float:
    """Return the annual downtime plus split brain, with `MANY_WRITES` lost writes as a minute."""
    lost_s = year.mean_of("writes_lost") * LONG_S / MANY_WRITES
    return year.mean_of("down_s") + year.mean_of("split_brain_s") + lost_s


class AnnualEffect(NamedTuple):
    """The annual estimates of a design without and with a change; both are rough, or neither."""

    before: YearlyTotal
    after: YearlyTotal
    is_rough: bool = False

    @property
    def may_lose(self) -> bool:
        """Whether any harm rises significantly, or seems far worse."""
        return bool(self.losses) or any(
            self.after.mean_of(harm) > FAR_WORSE * self.before.mean_of(harm) + least
            for harm, least in NEGLIGIBLE.items()
        )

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
        if not (losses := self.losses) or total_harm_s(self.after) <= total_harm_s(self.before):
            return False
        return not self.gains or any(
            self.after.mean_of(harm) > FAR_WORSE * self.before.mean_of(harm) for harm in losses
        )

    @property
    def text(self) -> str:
        """Any gains and losses as a sentence: with both figures, or in percent if rough."""
        gains, losses = self._describe(self.gains, "falls"), self._describe(self.losses, "rises")
        if not losses:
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
        percent = 10 * round(10 * (1 - self.after.mean_of(harm) / self.before.mean_of(harm)))
        return "by over 90 %" if percent > 90 else f"by about {percent} %"
