"""The names of a study's points in a figure: designs, profiles, or the values of a sweep."""

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from sengu.experiments.estimate.analysis.sweep.grid import parse_numeric_values
from sengu.experiments.estimate.analysis.sweep.labels import HYPOTHETICAL, label_name
from sengu.experiments.estimate.analysis.sweep.metrics import STILL_DOWN
from sengu.experiments.figures.labels import summary_names
from sengu.experiments.phrases import join_words
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.text.parameter_names import name_failure_pattern, name_value
lazy from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
lazy from sengu.experiments.estimate.analysis.sweep.record import SweepRecord


class NamedPoint(NamedTuple):
    """A point, and how a figure names it.

    Attributes:
        name: its name on one line: the design, and its profile if there are several.
        short_name: its name within its group.
        group: the heading above its row; empty if the rows are not grouped.
        is_current: whether it is the unchanged design of a sweep.
        is_reference: whether the changes of the others count from it.
        has_other_rates: whether a swept rate is not the profile's own.
        is_hypothetical: whether the real programs do not offer its settings.
        stays_down: whether its values leave users down when a master's host dies.
    """

    summary: DesignSummary
    name: str
    short_name: str
    group: str = ""
    is_current: bool = False
    stays_down: bool = False
    has_other_rates: bool = False
    is_reference: bool = False
    is_hypothetical: bool = False

    def label(self, *, in_group: bool = False) -> str:
        """Return the name with its marks; ``in_group`` if the figure shows the group."""
        label = self.short_name if in_group else self.name
        marks = []
        if self.is_current and (in_group or not self.has_other_rates):
            marks.append("current")
        if self.is_hypothetical:
            marks.append(HYPOTHETICAL)
        if self.stays_down:
            marks.append(STILL_DOWN)
        return f"{label} ({', '.join(marks)})" if marks else label


def name_designs(summaries: Sequence[DesignSummary]) -> list[NamedPoint]:
    """Label rows by design, in a group for each profile; those of one design, by profile."""
    has_designs = len({summary.design for summary in summaries}) > 1
    has_profiles = len({summary.profile for summary in summaries}) > 1
    points = []
    for summary, name in zip(summaries, summary_names(summaries), strict=True):
        short = summary.profile if has_profiles and not has_designs else summary.design
        group = summary.profile if has_profiles and has_designs else ""
        point = NamedPoint(
            summary=summary, name=name, short_name=label_name(short), group=label_name(group)
        )
        points.append(point)
    return points


def name_sweep_points(
    sweep: SweptPoints, record: SweepRecord, words: Mapping[str, str]
) -> list[NamedPoint]:
    """Label rows by their values, and mark the current point and any that leaves users down.

    ``words`` names each parameter. The rows are grouped by their rates. A single parameter is named
    once, as the group of all rows; only a number needs it in its name too.
    """

    def name_values(values: Mapping[str, str]) -> str:
        return ", ".join(name_value(words[key], value) for key, value in values.items())

    points = []
    for summary, swept in zip(sweep.summaries, record.points, strict=True):
        settings = record.read_settings(swept)
        rates = sweep.read_rates(summary)
        has_other_rates = not rates.items() <= record.current.items()
        group = name_values(rates)
        point = NamedPoint(
            summary=summary,
            name=name_values(swept.values),
            short_name=name_values(settings),
            group=f"{group} (current)" if rates and not has_other_rates else group,
            is_current=settings.items() <= record.current.items(),
            is_reference=swept not in record.marks,
            has_other_rates=has_other_rates,
            is_hypothetical=not record.hypothetical.isdisjoint(swept.values.items()),
            stays_down=record.leaves_users_down(swept),
        )
        if len(swept.values) == 1:
            ((key, value),) = swept.values.items()
            pattern = name_failure_pattern(key, value)
            name = point.name if parse_numeric_values([value]) else value
            point = point._replace(name=pattern or name, short_name=value, group=words[key])
        points.append(point)
    return points


def add_warning(title: str, named: Sequence[str], fatal: Collection[str]) -> str:
    """Return a title with the warning on those of its ``named`` designs that leave users down."""
    warned = [name for name in named if name in fatal]
    if not warned:
        return title
    if len(named) == 1:
        return f"{title}; it can leave users down"
    return f"{title}; {join_words(warned)} can leave users down"
