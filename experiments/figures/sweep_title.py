"""The title of a sweep's figure: one short claim that the drawn metrics show.

It renders a `SweepRecord`. A claim must hold on every line of the figure; if there is no such
claim, or it is too long, the title only describes the figure.

The terms are those of `sweep_record`. On a *line*, one parameter varies and the others are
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
from sengu.experiments.figures.parameter_names import as_noun, describe_value, list_subjects
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.formatting import short_number
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.wrapping import count_columns
from sengu.experiments.spec.phrases import capitalise_first, join_words
from sengu.experiments.study.analysis.sweep_conclusion import describe_shift, format_bound
from sengu.experiments.study.analysis.sweep_judging import judge_sweep
from sengu.experiments.study.analysis.sweep_metrics import (
    FAILOVER_LIMIT,
    FAILOVER_OUTAGE,
    name_briefly,
)
from sengu.experiments.study.analysis.sweep_record import FOUR_HARMS, bound_share

if TYPE_CHECKING:
    from sengu.experiments.results.statistics.interval import Interval
    from sengu.experiments.study.analysis.sweep_changes import SweptPoints
    from sengu.experiments.study.analysis.sweep_record import (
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


def compose_title(
    sweep: SweptPoints, metrics: Sequence[Metric], words: Mapping[str, str], axis: str = ""
) -> SweepTitle:
    """Return `render_title` for the record of some points."""
    return render_title(judge_sweep(sweep, metrics), metrics, words, axis)


def render_title(
    record: SweepRecord, metrics: Sequence[Metric], words: Mapping[str, str], axis: str = ""
) -> SweepTitle:
    """Return the title of a figure of these metrics; ``words`` names each parameter.

    A claim about the parameter on the ``axis`` takes precedence.
    """
    axis_first = sorted(record.main_lines, key=lambda line: line.parameter != axis)
    for line in axis_first:
        claim = _find_claim(record, line, metrics)
        if claim is None:
            continue
        text = _choose_fitting(_list_wordings(claim, words[line.parameter]))
        if not text:
            continue

        points = {point.name for pair in claim.parallel_pairs for point in (pair.start, pair.end)}
        condition = _describe_condition(record, claim, metrics, words)
        return SweepTitle(text=text, condition=condition, points=frozenset(points))

    names = [axis] if axis else record.parameters
    wordings = _list_descriptions(record, metrics, words, names)
    return SweepTitle(_choose_fitting(wordings) or capitalise_first(name_briefly(metrics[0])))


def _choose_fitting(wordings: Iterator[str]) -> str:
    """Return the first wording that fits on one line, or "" if none does."""
    return next((text for text in wordings if count_columns(text) <= TITLE_COLUMNS), "")


# The claim ----------------------------------------------------------------------------------------


def _find_claim(record: SweepRecord, line: SweepLine, metrics: Sequence[Metric]) -> _Claim | None:
    """Return the step to the best value if it changes a drawn harm, or else the largest step."""
    claims = [_generalise(record, line, pair, metrics) for pair in line.pairs]
    visible = [claim for claim in claims if claim.pair.clear]

    for claim in visible:
        shows_harm = any(shift.metric.total in FOUR_HARMS for shift in claim.pair.clear)
        if shows_harm and line.best is not None and claim.pair.end is line.best.points[0]:
            return claim
    return max(visible, key=lambda claim: claim.pair.size, default=None)


def _generalise(
    record: SweepRecord, line: SweepLine, pair: PointPair, metrics: Sequence[Metric]
) -> _Claim:
    """Keep the shifts of a pair that are drawn, and are the same on all lines."""
    pairs = [parallel for _, parallel in record.list_parallel(line, pair)]

    drawn = list(metrics)
    if all(other.loses_failover for other in pairs):
        drawn.append(FAILOVER_OUTAGE)  # The figure labels such a point.
    elif any(other.start.stays_down or other.end.stays_down for other in pairs):
        drawn = [metric for metric in drawn if metric != FAILOVER_OUTAGE]

    common = {}
    for metric in drawn:
        direction = pair.direction_of(metric)
        lines_agree = all(other.direction_of(metric) == direction for other in pairs)
        if lines_agree and metric in pair.shifts:
            common[metric] = pair.shifts[metric]
    return _Claim(line=line, pair=replace(pair, shifts=common), parallel_pairs=pairs)


def _list_wordings(claim: _Claim, name: str) -> Iterator[str]:
    """Yield ever shorter sentences for a claim."""
    line = claim.line
    value = line.value_of(claim.pair.end)
    subjects = list_subjects(name, line.value_of(line.reference), value)
    predicates = list(_list_predicates(claim))

    for predicate, subject in product(predicates, subjects):
        yield f"{subject} {predicate}"
    for predicate in predicates:
        yield f"{line.parameter}={value} {predicate}"


def _list_predicates(claim: _Claim) -> Iterator[str]:
    """Yield ever shorter ways to say what a step does: ``cuts downtime by 40 %``."""
    pair = claim.pair
    lower = _rank([shift for shift in pair.clear if shift.direction == "lower"])
    higher = _rank([shift for shift in pair.clear if shift.direction == "higher"])

    is_stopped = pair.loses_failover and FAILOVER_OUTAGE in pair.shifts
    if is_stopped:
        # A drawn cost is easier to see. The subtitle then mentions the failover.
        higher = [shift for shift in higher if shift.metric != FAILOVER_OUTAGE]

    if is_stopped and not higher:
        gain = f"cuts {_name(lower[0].metric)}, but " if lower else ""
        yield f"{gain}stops automatic failover"
        yield f"{gain}stops failover"
        return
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
    article = "the " if metric.name.startswith("the ") else ""
    return article + name_briefly(metric)


def _rank(shifts: Sequence[Shift]) -> list[Shift]:
    """Put downtime and the split-brain risk first, and otherwise keep the order of the panels."""
    return sorted(shifts, key=lambda shift: shift.metric.total not in (DOWNTIME, SPLIT_BRAIN_RISK))


def _describe_ratio(pair: PointPair, metric: Metric) -> str:
    """Describe a change: ``6-fold``, ``by 40 %``, ``to 3 %``; empty if that would mislead."""
    before = pair.start.estimates[metric]
    after = pair.end.estimates[metric]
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


def _describe_condition(
    record: SweepRecord, claim: _Claim, metrics: Sequence[Metric], words: Mapping[str, str]
) -> str:
    """Name the value that a claim compares with, and the main thing that the claim omits."""
    remark = (
        _describe_dependence(record, claim, metrics, words)
        or _describe_trade_off(claim)
        or _describe_lost_failover(record, claim)
        or _describe_tie(claim)
    )

    line = claim.line
    reference = line.value_of(line.reference)
    if record.current.get(line.parameter) == reference:
        return remark or f"Compared with the current value, {reference}."
    return f"Compared with {reference}. {remark}".rstrip()


def _describe_dependence(
    record: SweepRecord, claim: _Claim, metrics: Sequence[Metric], words: Mapping[str, str]
) -> str:
    """Describe a drawn effect that differs between the lines, on two lines that disagree."""
    parallel = record.list_parallel(claim.line, claim.pair)
    for metric in metrics:
        # The first line on which the metric is higher, lower or unclear.
        by_direction: dict[str, tuple[SweepLine, PointPair]] = {}
        for line, pair in parallel:
            by_direction.setdefault(pair.direction_of(metric), (line, pair))
        is_measured = all(metric in pair.end.estimates for _, pair in parallel)
        if len(by_direction) < 2 or not is_measured:
            continue

        first, second = (
            _describe_on_line(record, line, pair, metric, words)
            for line, pair in list(by_direction.values())[:2]
        )
        return f"{capitalise_first(name_briefly(metric))}: {first}, but {second}."
    return ""


def _describe_on_line(
    record: SweepRecord, line: SweepLine, pair: PointPair, metric: Metric, words: Mapping[str, str]
) -> str:
    """Describe the shift of a metric on one line, and say which line that is."""
    effect = "no clear change"
    if pair.direction_of(metric) != "unclear":
        shift = pair.shifts[metric]
        levels = describe_shift(record, pair, shift, is_named=False)
        effect = f"{'up' if shift.direction == 'higher' else 'down'} {levels}"

    is_current_line = line.conditions.items() <= record.current.items()
    if is_current_line:
        return f"{effect} today"
    labels = [describe_value(words[name], value) for name, value in line.conditions.items()]
    return f"{effect} ({', '.join(labels)})"


def _describe_trade_off(claim: _Claim) -> str:
    """If a title has only gains or only costs, name the harms that move the other way."""
    if claim.pair.gains and claim.pair.costs:
        return ""

    direction = "higher" if claim.pair.gains else "lower"
    opposite = [
        name_briefly(metric)
        for metric in FOUR_HARMS
        if all(pair.direction_of(metric) == direction for pair in claim.parallel_pairs)
    ]
    verb = "raises" if claim.pair.gains else "cuts"
    return f"But it {verb} {join_words(opposite)}." if opposite else ""


def _describe_lost_failover(record: SweepRecord, claim: _Claim) -> str:
    if not all(pair.loses_failover for pair in claim.parallel_pairs):
        return ""
    return f"If host {record.dead_host} dies, no failover completes within {FAILOVER_LIMIT}."


def _describe_tie(claim: _Claim) -> str:
    """If the claim's value is one of several best ones, name the others."""
    line = claim.line
    if not line.best or len(claim.parallel_pairs) != 1:
        return ""

    end = claim.pair.end
    best = line.best.points
    if end not in best or line.reference in best or len(best) < 2:
        return ""

    tied = [line.value_of(point) for point in line.points if point in best and point is not end]
    verb = "is" if len(tied) == 1 else "are"
    return f"{join_words(tied)} {verb} tied with {line.value_of(end)}."


# Without a claim ----------------------------------------------------------------------------------


def _list_descriptions(
    record: SweepRecord, metrics: Sequence[Metric], words: Mapping[str, str], names: Sequence[str]
) -> Iterator[str]:
    """Yield ever shorter titles that bound the effect, or only describe the figure."""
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
