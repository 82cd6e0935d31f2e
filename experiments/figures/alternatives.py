"""The designs or swept points of a figure: its default panels, their names, and its title."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import cached_property
from typing import TYPE_CHECKING

from sengu.experiments.figures.choice_title import title_designs, title_sweep
from sengu.experiments.figures.claim import Panels, Title
from sengu.experiments.figures.parameter_names import name_swept
from sengu.experiments.figures.point_names import NamedPoint, name_designs, name_sweep_points
from sengu.experiments.results.metrics import (
    DOWNTIME,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.study.analysis.design_choice import choose_designs, has_different_outages
from sengu.experiments.study.analysis.sweep.changes import SweptPoints
from sengu.experiments.study.analysis.sweep.conclusion import describe_deaths, describe_fatal_hosts
from sengu.experiments.study.analysis.sweep.judging import judge_sweep
from sengu.experiments.study.analysis.sweep.labels import label_name
from sengu.experiments.study.analysis.sweep.metrics import FAILOVER_OUTAGE

if TYPE_CHECKING:
    from sengu.experiments.decisions.recommendation import Recommendation
    from sengu.experiments.figures.sample_text import SampleText
    from sengu.experiments.figures.stored_study import StoredStudy
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.design_choice import DesignChoice
    from sengu.experiments.study.analysis.sweep.record import SweepRecord


def select_points(study: StoredStudy, summaries: Sequence[DesignSummary]) -> SweptPoints:
    """Return some points of a study, with the metrics of stores and failovers."""
    everything = SweptPoints.of(study.result)
    by_point = {summary.point: summary for summary in everything.summaries}
    return replace(everything, summaries=[by_point[summary.point] for summary in summaries])


def choose_default_panels(points: SweptPoints, record: SweepRecord | None) -> list[Metric]:
    """Return downtime, the risk and lost writes unless empty, and a failover outage that differs.

    A sweep of one store has that store's risk. A study that lacks the risk has the split brain.
    """

    def is_seen(metric: Metric) -> bool:
        return any(float(point.estimate(metric) or 0.0) for point in points.summaries)

    has_risk = any(point.estimate(SPLIT_BRAIN_RISK) for point in points.summaries)
    risk = SPLIT_BRAIN_RISK if has_risk else SPLIT_BRAIN
    if record and len(record.store_risks) == 1 and is_seen(record.store_risks[0]):
        (risk,) = record.store_risks

    metrics = list(filter(is_seen, (DOWNTIME, risk, WRITES_LOST))) or [DOWNTIME]
    differs = record.varies(FAILOVER_OUTAGE) if record else has_different_outages(points)
    return [*metrics, FAILOVER_OUTAGE] if differs else metrics


class Alternatives:
    """The points of a figure, judged once for the metrics that the user ``asked`` for, if any.

    Attributes:
        record: the decisions about a sweep; None for designs.
        words: the name of each swept parameter.
    """

    def __init__(
        self, study: StoredStudy, points: SweptPoints, asked: Sequence[Metric] = ()
    ) -> None:
        self.points = points
        self._study = study
        self._asked = asked

        is_sweep = all(summary.swept_values for summary in points.summaries)
        self.record = judge_sweep(points, asked) if is_sweep else None
        self.words = name_swept(study.document, self.record.parameters) if self.record else {}

    @cached_property
    def metrics(self) -> list[Metric]:
        """The metric of each panel."""
        return list(self._asked) or choose_default_panels(self.points, self.record)

    @property
    def named(self) -> list[NamedPoint]:
        """The points with their labels."""
        if self.record:
            return name_sweep_points(self.points, self.record, self.words)

        designs = list(dict.fromkeys(summary.design for summary in self.points.summaries))
        return [
            point._replace(
                stays_down=self.points.leaves_users_down(point.summary.design),
                is_reference=len(designs) > 1 and point.summary.design == designs[0],
            )
            for point in name_designs(self.points.summaries)
        ]

    @property
    def sample(self) -> SampleText:
        """The description of the sample; it first names the points that leave users down."""
        sample = self._study.sample
        warnings = describe_fatal_hosts(self.record) if self.record else self._describe_fatal()
        return sample._replace(size=" ".join([*warnings, sample.size]))

    def _describe_fatal(self) -> list[str]:
        outages = self.points.outages
        designs = dict.fromkeys(summary.design for summary in self.points.summaries)
        return [
            describe_deaths(f"“{label_name(design)}”", outages.list_fatal_hosts(design))
            for design in designs
            if outages and self.points.leaves_users_down(design)
        ]

    @cached_property
    def _choices(self) -> dict[str, DesignChoice]:
        stopping = self._study.stopping
        decided = stopping.decision_metric if stopping else None
        return choose_designs(self.points, decided, self._asked)

    def find_advice(self, summary: DesignSummary) -> Recommendation | None:
        """Return the recommendation among the points with the same profile or rates, if any."""
        if self.record:
            advices = (ranking.advice for ranking in self.record.rankings)
            return next((each for each in advices if _is_compared(summary.design, each)), None)
        choice = self._choices.get(summary.profile)
        return choice.advice if choice else None

    @property
    def title(self) -> Title:
        """The title; its subtitle ends with the profile. A user's own title has no known cost."""
        panels = Panels(self.metrics, are_chosen=bool(self._asked))
        if self.record and len(self.points.summaries) > 1:
            title = title_sweep(self.record, panels, self.words)
        else:
            title = title_designs(self.points.summaries, self._choices, panels)

        claim = "" if self._study.choice.title else title.subtitle
        return title._replace(subtitle=f"{claim} {self._study.sample.condition}".strip())


def _is_compared(design: str, advice: Recommendation) -> bool:
    return any(design in pair for pair in advice.better)
