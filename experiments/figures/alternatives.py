"""The designs or swept points of a figure: its default panels, their names, and its title."""

from collections.abc import Collection, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import combinations
from typing import Final

from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.analysis.sweep.judging import judge_metric
from sengu.experiments.estimate.analysis.sweep.metrics import FAILOVER_OUTAGE
from sengu.experiments.estimate.analysis.sweep.record import SweepRecord
from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.estimate.conclusion.record import Conclusion
from sengu.experiments.estimate.decisions.recommendation import Recommendation
from sengu.experiments.figures.choice_title import FigureNames, Title, build_title
from sengu.experiments.figures.nines import MAX_PANELS
from sengu.experiments.figures.point_names import NamedPoint, name_designs, name_sweep_points
from sengu.experiments.results.metrics import (
    DOWNTIME,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.text.conclusion.facts import describe_caution, describe_fatal_hosts
from sengu.experiments.text.conclusion.headline import Panels
from sengu.experiments.text.conclusion.text import describe_others
from sengu.experiments.text.parameter_names import name_swept
lazy from sengu.experiments.figures.sample_text import SampleText
lazy from sengu.experiments.figures.stored_study import StoredStudy

_IN_SUBTITLE: Final = ("hypothetical", "unattended", "unpunished", "stuck")
"""The cautions that can void a choice. The others qualify its figures, in the footnote."""


def select_points(study: StoredStudy, summaries: Sequence[DesignSummary]) -> SweptPoints:
    """Return some points of a study, with the metrics of stores and failovers."""
    everything = SweptPoints.of(study.result)
    by_point = {summary.point: summary for summary in everything.summaries}
    return replace(everything, summaries=[by_point[summary.point] for summary in summaries])


def choose_default_panels(points: SweptPoints, conclusion: Conclusion) -> list[Metric]:
    """Return downtime, the risk and lost writes unless empty, and what else differs clearly.

    A sweep of one store has that store's risk. A study that lacks the risk has the split brain. A
    sweep of a distribution also has the bad year.
    """

    def is_seen(metric: Metric) -> bool:
        return any(float(point.estimate(metric) or 0.0) for point in points.summaries)

    record = conclusion.sweep
    has_risk = any(point.estimate(SPLIT_BRAIN_RISK) for point in points.summaries)
    risk = SPLIT_BRAIN_RISK if has_risk else SPLIT_BRAIN
    if record and len(record.store_risks) == 1 and is_seen(record.store_risks[0]):
        (risk,) = record.store_risks

    tails = [WORST_YEAR] if record and WORST_YEAR in record.metrics else []
    metrics = list(filter(is_seen, (DOWNTIME, *tails, risk, WRITES_LOST))) or [DOWNTIME]
    if _differs(points, FAILOVER_OUTAGE, record):
        metrics.append(FAILOVER_OUTAGE)

    # The headline has a panel for its reason.
    step = conclusion.main.step
    if step and step.changes and all(change.metric not in metrics for change in step.changes):
        metrics.insert(1, step.changes[0].metric)
    return metrics[:MAX_PANELS]


def _differs(points: SweptPoints, metric: Metric, record: SweepRecord | None) -> bool:
    """Return whether any two points differ clearly in a metric."""
    if record:
        return record.varies(metric)
    shifts = (judge_metric(points, metric, *pair) for pair in combinations(points.summaries, 2))
    return any(shift and shift.is_clear for shift in shifts)


class Alternatives:
    """The points of a figure, judged once for the metrics that the user ``asked`` for, if any.

    Attributes:
        conclusion: the decision between them.
        record: the marks of a sweep; None for designs.
        words: the name of each swept parameter.
    """

    def __init__(
        self, study: StoredStudy, points: SweptPoints, asked: Sequence[Metric] = ()
    ) -> None:
        self.points = points
        self._study = study
        self._asked = asked

        decided = study.stopping.decision_metric if study.stopping else None
        self.conclusion = conclude(points, asked, decided)
        self.record = self.conclusion.sweep
        self.words = name_swept(study.document, self.record.parameters) if self.record else {}
        self._names = FigureNames(self.conclusion, self.words)

    @cached_property
    def metrics(self) -> list[Metric]:
        """The metric of each panel."""
        return list(self._asked) or choose_default_panels(self.points, self.conclusion)

    @property
    def named(self) -> list[NamedPoint]:
        """The points with their labels."""
        if self.record:
            return name_sweep_points(self.points, self.record, self.words)

        designs = list(dict.fromkeys(summary.design for summary in self.points.summaries))
        return [
            point._replace(
                stays_down=self.points.leaves_users_down(point.summary.design),
                is_hypothetical=bool(self.points.hypothetical.get(point.summary.design)),
                is_reference=len(designs) > 1 and point.summary.design == designs[0],
            )
            for point in name_designs(self.points.summaries)
        ]

    def find_advice(self, summary: DesignSummary) -> Recommendation | None:
        """Return the recommendation among the points with the same profile or rates, if any."""
        for choice in self.conclusion.choices:
            names = [option.name for option in choice.options]
            if choice.profile == summary.profile and summary.design in names:
                return choice.advice
        return None

    @property
    def title(self) -> Title:
        """The title, above the gain, the cost, the cautions and the profile.

        A user's own title has no known gain and cost.
        """
        panels = Panels(self.metrics, are_chosen=bool(self._asked))
        title = build_title(self.conclusion, self._names, panels, self.points.summaries)

        lines = [] if self._study.choice.title else title.subtitle.splitlines()
        if cautions := self._describe_cautions(_IN_SUBTITLE):
            lines.append(" ".join(cautions))
        subtitle = "\n".join(lines)
        return title._replace(subtitle=f"{subtitle} {self._study.sample.condition}".strip())

    @property
    def notes(self) -> list[str]:
        """The other contenders and the cautions, for the footnote of a figure that has `title`."""
        is_replaced = self._study.choice.title or self._study.choice.subtitle is not None
        has_costs = self.conclusion.leader is not None and not is_replaced
        told = self.conclusion.main.step if has_costs else None

        kinds = ["uncertain"] if self._study.choice.title else ["small", "guessed", "uncertain"]
        if self._study.choice.subtitle is not None:
            kinds = [*_IN_SUBTITLE, *kinds]
        fatal = describe_fatal_hosts(self.conclusion, self._names, told)
        others = describe_others(self.conclusion.main, self._names) if has_costs else ()
        return [*others, *fatal, *self._describe_cautions(kinds)]

    def add_cautions(self, sample: SampleText) -> SampleText:
        """Put the cautions before the sample's size, for a figure whose title is not `title`."""
        fatal = describe_fatal_hosts(self.conclusion, self._names, told=None)
        cautions = self._describe_cautions([*_IN_SUBTITLE, "uncertain"])
        return sample._replace(size=" ".join([*fatal, *cautions, sample.size]))

    def _describe_cautions(self, kinds: Collection[str]) -> list[str]:
        cautions = [caution for caution in self.conclusion.cautions if caution.kind in kinds]
        return [describe_caution(caution, self._names) for caution in cautions]
