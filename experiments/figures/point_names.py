"""The names of a study's points in a figure: designs, profiles, or the values of a sweep."""

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.estimate.analysis.sweep.grid import parse_numeric_values
from sengu.experiments.estimate.analysis.sweep.labels import label_name
from sengu.experiments.figures.labels import summary_names
from sengu.experiments.figures.plotted_sweep import PlottedSweep
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.text.parameter_names import name_failure_pattern, name_value
lazy from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints

_HYPOTHETICAL_SIGN: Final = "*"
_DOWN_SIGN: Final = "\N{DAGGER}"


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

    @property
    def signed_name(self) -> str:
        """The name with its signs, for a sentence."""
        return self._add_signs(self.name)

    def label(self, *, in_group: bool = False) -> str:
        """Return the name with its signs and marks; ``in_group`` if the figure shows the group."""
        label = self._add_signs(self.short_name if in_group else self.name)
        is_current = self.is_current and (in_group or not self.has_other_rates)
        return f"{label} (current)" if is_current else label

    def _add_signs(self, name: str) -> str:
        return mark_value(name, is_hypothetical=self.is_hypothetical, stays_down=self.stays_down)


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


def name_sweep_points(sweep: SweptPoints, words: Mapping[str, str]) -> list[NamedPoint]:
    """Label rows by their values, and mark the current point and any that leaves users down.

    ``words`` names each parameter. The rows are grouped by their rates. A single parameter is named
    once, as the group of all rows; only a number needs it in its name too.
    """

    def name_values(values: Mapping[str, str]) -> str:
        return ", ".join(name_value(words[key], value) for key, value in values.items())

    plotted = PlottedSweep(sweep)
    points = []
    for swept in plotted.points:
        summary = swept.summary
        rates = sweep.read_rates(summary)
        settings = {key: value for key, value in swept.values.items() if key not in rates}
        has_other_rates = not rates.items() <= plotted.current.items()
        group = name_values(rates)
        point = NamedPoint(
            summary=summary,
            name=name_values(swept.values),
            short_name=name_values(settings),
            group=f"{group} (current)" if rates and not has_other_rates else group,
            is_current=settings.items() <= plotted.current.items(),
            is_reference=sweep.references[summary.design] is summary,
            has_other_rates=has_other_rates,
            is_hypothetical=not plotted.hypothetical.isdisjoint(swept.values.items()),
            stays_down=swept.leaves_users_down,
        )
        if len(swept.values) == 1:
            ((key, value),) = swept.values.items()
            name = _name_alone(key, value, plotted) or point.name
            point = point._replace(name=name, short_name=value, group=words[key])
        points.append(point)
    return points


def _name_alone(key: str, value: str, plotted: PlottedSweep) -> str:
    """Return words for a value that are clear without its parameter; a number may have none."""
    values = [point.values[key] for point in plotted.points]
    if not parse_numeric_values(values):
        return value
    patterns = {each: name_failure_pattern(key, each) for each in values}
    return patterns[value] if len(set(patterns.values())) == len(values) else ""


def mark_value(value: str, *, is_hypothetical: bool, stays_down: bool) -> str:
    """Append to a name or a value the signs that `explain_signs` explains."""
    if is_hypothetical:
        value += _HYPOTHETICAL_SIGN
    if stays_down:
        value += _DOWN_SIGN
    return value


def explain_signs(points: Sequence[NamedPoint]) -> str:
    """Return the footnote's words on the signs that some points have."""
    notes = []
    if any(point.is_hypothetical for point in points):
        notes.append(f"{_HYPOTHETICAL_SIGN} Hypothetical.")
    if any(point.stays_down for point in points):
        notes.append(f"{_DOWN_SIGN} Users stay down when a host dies.")
    return " ".join(notes)


def add_parameter(heading: str, points: Sequence[NamedPoint]) -> str:
    """Append the one swept parameter to a heading, unless the names of the points have it."""
    groups = {point.group for point in points}
    is_unnamed = all(point.name == point.short_name and point.group for point in points)
    return f"{heading}, by {groups.pop()}" if len(groups) == 1 and is_unnamed else heading
