"""The title of a sweep's figure: one short claim that the drawn metrics show.

It renders a `SweepRecord`. A claim must hold on every line of the figure; if there is no such
claim, or it is too long, the title only describes the figure. It recommends no value.

The terms are those of `SweepRecord`. On a *line*, one parameter varies and the others are
constant. A *pair* is the step from a line's reference value to another value, and a *shift* is the
change of one metric in that step. A shift is *clear* if it is significant and large enough to
matter.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import product
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.figures.labels import TITLE_COLUMNS
from sengu.experiments.figures.parameter_names import as_noun, list_subjects
from sengu.experiments.phrases import capitalise_first, join_words
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.formatting import short_number
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.wrapping import count_columns
from sengu.experiments.study.analysis.sweep.conclusion import format_bound
from sengu.experiments.study.analysis.sweep.labels import quote_label
from sengu.experiments.study.analysis.sweep.metrics import (
    name_briefly,
)
from sengu.experiments.study.analysis.sweep.record import bound_share

if TYPE_CHECKING:
    from sengu.experiments.results.statistics.interval import Interval
    from sengu.experiments.study.analysis.sweep.record import (
        PointPair,
        Shift,
        SweepLine,
        SweepRecord,
    )

_MAX_FACTOR: Final = 100
"""Heuristic: a larger ratio says more about the sample than about the design."""

_MAX_BOUND_SHARE: Final = 0.25
"""Heuristic: a wider bound of a change does not show that a setting hardly matters."""

_WIDE_SHARE: Final = 0.5
"""Heuristic: a ratio gets one digit if an interval is wider than this share of its estimate."""


class SweepTitle(NamedTuple):
    """A title, the condition that its subtitle should state, and the points that it compares."""

    text: str
    condition: str = ""
    points: frozenset[str] = frozenset()


class _Claim(NamedTuple):
    """A step between two values of a parameter, which a title may describe.

    Attributes:
        line: the line on which the step was found.
        pair: the step on that line, with only the shifts that are drawn and common to all lines.
        parallel_pairs: the same step on each line of the parameter, with all its shifts.
    """

    line: SweepLine
    pair: PointPair
    parallel_pairs: Sequence[PointPair]


def render_title(
    record: SweepRecord, metrics: Sequence[Metric], words: Mapping[str, str], axis: str = ""
) -> SweepTitle:
    """Return the title of a figure of these metrics; ``words`` names each parameter.

    A claim about the parameter on the ``axis`` takes precedence, and then one about the row that
    the conclusion describes.
    """
    claims = _list_claims(record, metrics)
    on_axis = [claim for claim in claims if claim.line.parameter == axis]
    candidates = on_axis or claims
    in_focus = [claim for claim in candidates if _is_in_focus(record, claim)]
    claim = max(in_focus or candidates, key=lambda claim: claim.pair.size, default=None)

    if claim:
        predicates = list(_list_predicates(claim))
        if _praises_fatal_value(record, claim):
            predicates = _list_warnings(record, claim)
        text = _choose_fitting(_list_wordings(claim, words[claim.line.parameter], predicates))
        points = {point.name for pair in claim.parallel_pairs for point in (pair.start, pair.end)}
        if text:
            condition = _name_reference(record, claim.line)
            return SweepTitle(text=text, condition=condition, points=frozenset(points))

    names = [axis] if axis else record.parameters
    wordings = _list_descriptions(record, metrics, words, names)
    return SweepTitle(_choose_fitting(wordings) or capitalise_first(name_briefly(metrics[0])))


def _choose_fitting(wordings: Iterator[str]) -> str:
    """Return the first wording that fits on one line, or "" if none does."""
    return next((text for text in wordings if count_columns(text) <= TITLE_COLUMNS), "")


# The claim ----------------------------------------------------------------------------------------


def _list_claims(record: SweepRecord, metrics: Sequence[Metric]) -> list[_Claim]:
    """Return the steps that clearly change a drawn metric on every line of their parameter."""
    claims = []
    for lines in record.lines.values():
        for line in lines[:1]:
            claims += [_generalise(record, line, pair, metrics) for pair in line.pairs]
    return [claim for claim in claims if claim.pair.clear]


def _is_in_focus(record: SweepRecord, claim: _Claim) -> bool:
    """Return whether a claim is about a value of the row that the conclusion describes."""
    value_of = claim.line.value_of
    return record.focus is not None and value_of(record.focus.end) == value_of(claim.pair.end)


def _praises_fatal_value(record: SweepRecord, claim: _Claim) -> bool:
    """Return whether a claim would name only the gains of a value that leaves users down."""
    is_fatal = any(record.leaves_users_down(pair.end) for pair in claim.parallel_pairs)
    return is_fatal and not claim.pair.costs


def _list_warnings(record: SweepRecord, claim: _Claim) -> list[str]:
    """Return ever shorter ways to say that a step adds a fatal host; none unless it always does."""
    for pair in claim.parallel_pairs:
        if record.leaves_users_down(pair.start) or not record.leaves_users_down(pair.end):
            return []

    warning = "can leave users down"
    gains = _rank(claim.pair.gains)[:1]
    return [*(f"cuts {_name(gain.metric)}, but {warning}" for gain in gains), warning]


def _generalise(
    record: SweepRecord, line: SweepLine, pair: PointPair, metrics: Sequence[Metric]
) -> _Claim:
    """Keep the shifts of a pair that are drawn, and are the same on all lines."""
    pairs = record.list_parallel(line, pair)

    common = {}
    for metric in metrics:
        direction = pair.direction_of(metric)
        lines_agree = all(other.direction_of(metric) == direction for other in pairs)
        if lines_agree and metric in pair.shifts:
            common[metric] = pair.shifts[metric]
    return _Claim(line=line, pair=replace(pair, shifts=common), parallel_pairs=pairs)


def _list_wordings(claim: _Claim, name: str, predicates: Sequence[str]) -> Iterator[str]:
    """Yield ever shorter sentences for a claim."""
    line = claim.line
    value = line.value_of(claim.pair.end)
    subjects = list_subjects(name, line.value_of(line.reference), value)

    for predicate, subject in product(predicates, subjects):
        yield f"{subject} {predicate}"
    for predicate in predicates:
        yield f"{line.parameter}={quote_label(value)} {predicate}"


def _list_predicates(claim: _Claim) -> Iterator[str]:
    """Yield ever shorter ways to say what a step does: ``cuts downtime by 40 %``."""
    pair = claim.pair
    lower = _rank([shift for shift in pair.clear if shift.direction == "lower"])
    higher = _rank([shift for shift in pair.clear if shift.direction == "higher"])

    if lower and higher:
        yield f"cuts {_name(lower[0].metric)}, but raises {_name(higher[0].metric)}"
        return

    verb = "cuts" if lower else "raises"
    main, *others = lower or higher
    if others:
        yield f"{verb} {_name(main.metric)} and {_name(others[0].metric)}"
    if len(claim.parallel_pairs) == 1:
        ratio = _describe_ratio(pair, main.metric)
        if ratio:
            yield f"{verb} {_name(main.metric)} {ratio}"
    yield f"{verb} {_name(main.metric)}"


def _name(metric: Metric) -> str:
    """Name a metric within a sentence."""
    if metric.store and metric.total == SPLIT_BRAIN_RISK:
        return f"the risk in {metric.store}"  # The heading of its panel has the full name.
    article = "the " if metric.name.startswith("the ") else ""
    return article + name_briefly(metric)


def _rank(shifts: Sequence[Shift]) -> list[Shift]:
    """Put downtime and the split-brain risk first, and otherwise keep the order of the panels."""
    return sorted(shifts, key=lambda shift: shift.metric.total not in (DOWNTIME, SPLIT_BRAIN_RISK))


def _describe_ratio(pair: PointPair, metric: Metric) -> str:
    """Describe a change: ``6-fold``, ``by 40 %``, ``to 3 %``; empty if that would mislead."""
    before = pair.start.estimates.get(metric)
    after = pair.end.estimates.get(metric)
    if before is None or after is None:
        return ""

    low, high = sorted((before.estimate, after.estimate))
    if high > _MAX_FACTOR * low or not (before.has_mean and after.has_mean):
        return ""

    amounts = AmountFormat.fit(metric, [high])
    if amounts.unit == "%":  # A percentage of a percentage would be ambiguous.
        return f"to {amounts.round(after.estimate)}"

    is_loose = any(_is_wide(value) for value in (before, after))
    digits = 1 if is_loose else 2
    about = "about " if is_loose else ""
    if after.estimate >= 2 * before.estimate:
        return f"{about}{short_number(high / low, digits)}-fold"

    percent = 100 * (high - low) / before.estimate
    if percent >= 95:
        digits = 2  # One digit would round to 100 %.
    return f"by {about}{short_number(percent, digits)} %"


def _is_wide(value: Interval) -> bool:
    if value.low is None or value.high is None:
        return True
    return value.high - value.low > _WIDE_SHARE * value.estimate


def _name_reference(record: SweepRecord, line: SweepLine) -> str:
    """Name the value that a claim compares with."""
    reference = line.value_of(line.reference)
    if record.current.get(line.parameter) == reference:
        return f"Compared with the current value, {quote_label(reference)}."
    return f"Compared with {quote_label(reference)}."


# Without a claim ----------------------------------------------------------------------------------


def _list_descriptions(
    record: SweepRecord, metrics: Sequence[Metric], words: Mapping[str, str], names: Sequence[str]
) -> Iterator[str]:
    """Yield ever shorter titles that bound the effect, or only describe the figure."""
    if len(record.parameters) == 1 and all(map(record.leaves_users_down, record.points)):
        yield f"Changing {as_noun(words[names[0]])} moves a single point of failure"

    first = metrics[0]
    pairs = [pair for name in names for line in record.lines[name] for pair in line.pairs]
    is_flat = all(pair.direction_of(metric) == "unclear" for pair in pairs for metric in metrics)
    share = bound_share(pairs, first)
    is_narrow = share is not None and share <= _MAX_BOUND_SHARE
    is_percentage = "%" in first.unit or first.total == SPLIT_BRAIN_RISK

    bound = ""
    if is_flat and is_narrow and not is_percentage:
        bound = format_bound(pairs, first)

    drawn = capitalise_first(join_words([name_briefly(metric) for metric in metrics]))
    names_in_words = [words[name] for name in names]
    for parameters in (names_in_words, names):
        if bound:
            varied = join_words([as_noun(parameter) for parameter in parameters], "or")
            yield f"{capitalise_first(name_briefly(first))} changes by {bound} with {varied}"
        yield f"{drawn} by {join_words(parameters)}"
    yield drawn
