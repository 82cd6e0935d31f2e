"""The designs or swept points of a figure: its default panels, their names, and its title."""

from collections.abc import Sequence
from dataclasses import replace
from functools import cached_property

from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.analysis.sweep.metrics import FAILOVER_OUTAGE
from sengu.experiments.estimate.decisions.recommendation import Recommendation
from sengu.experiments.figures.nines import MAX_PANELS
from sengu.experiments.figures.point_names import NamedPoint, name_designs, name_sweep_points
from sengu.experiments.figures.stored_study import StoredStudy
from sengu.experiments.results.metrics import DOWNTIME, Metric
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.scorecard.annual_rows import list_main_metrics
from sengu.experiments.scorecard.building import ScorecardBuilder


def select_points(study: StoredStudy, summaries: Sequence[DesignSummary]) -> SweptPoints:
    """Return some points of a study, with the metrics of stores and failovers."""
    everything = SweptPoints.of(study.result)
    by_point = {summary.point: summary for summary in everything.summaries}
    selected = [by_point[summary.point] for summary in summaries]
    return replace(everything, summaries=selected, renamed=study.choice.renamed)


def choose_default_panels(builder: ScorecardBuilder) -> list[Metric]:
    """Return the main metrics and a scorecard's others, unless empty, and an unequal outage."""
    summaries = builder.points.summaries
    metrics = [
        metric
        for metric in dict.fromkeys((*list_main_metrics(builder.points), *builder.metrics))
        if any(float(summary.estimate(metric) or 0.0) for summary in summaries)
    ]

    steps = [*choice.steps.values() for choice in builder.conclusion.choices]
    if any(change.metric == FAILOVER_OUTAGE for step in steps for change in step.changes):
        metrics.insert(MAX_PANELS - 1, FAILOVER_OUTAGE)
    return metrics[:MAX_PANELS] or [DOWNTIME]


class Alternatives:
    """The points of a figure, judged once for the metrics that the user ``asked`` for, if any.

    Attributes:
        builder: that of their scorecard.
        conclusion: the decision between them.
        words: the name of each swept parameter.
    """

    def __init__(
        self, study: StoredStudy, points: SweptPoints, asked: Sequence[Metric] = ()
    ) -> None:
        self.points = points
        self.builder = ScorecardBuilder.of(study.result, points, asked)
        self.conclusion = self.builder.conclusion
        self.words = self.builder.names.words

    @cached_property
    def metrics(self) -> list[Metric]:
        """The metric of each panel."""
        return list(self.builder.asked) or choose_default_panels(self.builder)

    @property
    def named(self) -> list[NamedPoint]:
        """The points with their labels."""
        if self.points.names:
            return name_sweep_points(self.points, self.words)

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
    def title(self) -> str:
        """The headline of the scorecard, with only the reasons that the panels show."""
        return self.builder.write_title(self.metrics)

    @property
    def footnote(self) -> str:
        """The second line of the footnote: the design, the profile and the main caution."""
        return self.builder.write_source()
