"""The part of a design's annual figures that one fault of a finding accounts for."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from sengu.experiments.assessment.incidents.harm_groups import METRIC_OF_HARM, HarmGroup
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES, Priorities
from sengu.experiments.phrases import join_words
from sengu.experiments.results.metrics import SPLIT_BRAIN, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.wording import formatter_for
from sengu.experiments.simulation.trials.causes import HarmKind


class AnnualShare(NamedTuple):
    """A finding's part of the annual figures.

    Attributes:
        group: the incidents of its example, which have one fault, target, harm and severity.
        totals: the annual figures of the whole design, in seconds or writes.
        others: the same incidents on other targets, and the writes that its split brains lose.
        event: the fault and all its targets, as a clause.
        second_event: the same for the second of two overlapping faults.
        kind: the verb of a single fault, such as ``hang``; faults of a profile may share it.
        short_event: ``event`` in the words of the outcome table, if they differ.
        long_splits_per_year: the long split brains of the whole design, which make up its risk.
        priorities: those of the design.
    """

    group: HarmGroup
    totals: Mapping[HarmKind, float]
    others: tuple[HarmGroup, ...] = ()
    event: str = ""
    second_event: str = ""
    kind: str = ""
    short_event: str = ""
    long_splits_per_year: float = 0.0
    priorities: Priorities = NO_PRIORITIES

    @property
    def groups(self) -> tuple[HarmGroup, ...]:
        """All its incidents."""
        return self.group, *self.others

    @property
    def targets(self) -> list[str]:
        """The hosts, processes, sites or links that its fault affects, one at a time."""
        return sorted({*group.targets for group in self.groups})

    @property
    def faults(self) -> str:
        """Its one or two faults as a clause, each with its name in the profile."""
        first = f"{self.event} ({self.group.causes[0]})"
        if not self.second_event:
            return first

        second = f"{self.second_event} ({self.group.causes[1]})"
        if second == first:
            second = "a second such fault occurs"
        return f"{first}, and meanwhile {second}"

    @property
    def amounts(self) -> dict[HarmKind, float]:
        """Its harms in a year, in seconds or writes."""
        return sum_amounts(self.groups)

    @property
    def per_year(self) -> float:
        """The annual frequency of its incidents."""
        return sum(group.per_year for group in self.groups if group.harm == self.group.harm)

    @property
    def cost(self) -> str:
        """The amount of its main harm, such as ``20 s of downtime a year``.

        Its incidents are only the harmful cases, so their frequency would contradict the fault's.
        """
        harm = self.group.harm
        metric = METRIC_OF_HARM[harm]
        amount = formatter_for(metric)(self.amounts[harm])
        if harm == "split brain" and not self.group.is_severe:  # The risk does not count these.
            return f"{amount} a year, in {self.group.noun}"
        return f"{amount} {'' if metric.is_count else 'of '}{metric.name} a year"

    @property
    def weighted_s(self) -> float:
        """Its harm in a year, as seconds of downtime."""
        weight_s = self.priorities.get_weight_s
        return sum(weight_s(METRIC_OF_HARM[group.harm]) * group.amount for group in self.groups)

    def share_of(self, harm: HarmKind) -> float:
        """Return its share of the design's annual total of a harm, from 0 to 1."""
        amount = self.amounts.get(harm, 0.0)
        total = self.totals[harm] or 1.0
        return min(1.0, amount / total)

    @property
    def risk_share(self) -> float:
        """Its share of the split-brain risk, which is that of the long split brains."""
        per_year = sum(group.amount_of(SPLIT_BRAIN_RISK) for group in self.groups)
        return min(1.0, per_year / self.long_splits_per_year) if self.long_splits_per_year else 0.0

    @property
    def share(self) -> str:
        """Its share of the figure for each of its harms: ``62 % of the downtime``."""
        return describe_shares([self])

    @property
    def text(self) -> str:
        """The share and the amount of its main harm."""
        harm = self.group.harm
        format_amount = formatter_for(METRIC_OF_HARM[harm])
        share = _describe_share(METRIC_OF_HARM[harm], self.share_of(harm))
        return f"{share}, {format_amount(self.amounts[harm])} a year"


def sum_amounts(groups: Sequence[HarmGroup]) -> dict[HarmKind, float]:
    """Return the annual total of each harm that the groups do, in seconds or writes."""
    amounts: dict[HarmKind, float] = {}
    for group in groups:
        amounts[group.harm] = amounts.get(group.harm, 0.0) + group.amount
    return amounts


def combine_shares(shares: Sequence[AnnualShare]) -> dict[HarmKind, float]:
    """Return the combined share of each harm, from 0 to 1."""
    combined: dict[HarmKind, float] = {}
    for share in shares:
        for harm in share.amounts:
            combined[harm] = min(1.0, combined.get(harm, 0.0) + share.share_of(harm))
    return combined


def describe_shares(shares: Sequence[AnnualShare]) -> str:
    """Return the combined share of each harm: ``62 % of the downtime``."""
    by_metric = _combine_by_metric(shares)
    return join_words([_describe_share(metric, share) for metric, share in by_metric.items()])


def describe_main_share(shares: Sequence[AnnualShare]) -> str:
    """Return the first of `list_headline_shares`."""
    return list_headline_shares(shares)[0]


def list_headline_shares(shares: Sequence[AnnualShare]) -> list[str]:
    """Return the combined shares of the downtime, the risk and the lost writes; largest first."""
    by_metric = _combine_by_metric(shares)
    if SPLIT_BRAIN_RISK in by_metric:
        del by_metric[SPLIT_BRAIN]

    metrics = sorted(by_metric, key=lambda metric: by_metric[metric], reverse=True)
    return [_describe_share(metric, by_metric[metric]) for metric in metrics]


def _combine_by_metric(shares: Sequence[AnnualShare]) -> dict[Metric, float]:
    by_metric = {METRIC_OF_HARM[harm]: share for harm, share in combine_shares(shares).items()}
    if risk_share := min(1.0, sum(share.risk_share for share in shares)):
        by_metric[SPLIT_BRAIN_RISK] = risk_share
    return by_metric


def format_share(share: float) -> str:
    """Format a share as a whole percentage, but never as zero."""
    percent = round(100 * share) or "under 1"
    return f"{percent} %"


def _describe_share(metric: Metric, share: float) -> str:
    return f"{format_share(share)} of the {metric.name}"
