"""The conclusion of a sweep in words. It renders a `SweepRecord`, and decides nothing."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from math import ceil
from typing import TYPE_CHECKING, Final

from sengu.experiments.results.metrics import DOWNTIME, Metric
from sengu.experiments.spec.phrases import join_first, join_words, lowercase_first
from sengu.experiments.study.analysis.materiality import MANY_WRITES
from sengu.experiments.study.analysis.sweep_metrics import FAILOVER_LIMIT, name_briefly
from sengu.experiments.study.analysis.sweep_record import FOUR_HARMS, bound_share, is_failover_lost

if TYPE_CHECKING:
    from sengu.experiments.study.analysis.sweep_record import (
        Caveat,
        PointPair,
        Shift,
        SweepLine,
        SweepPoint,
        SweepRecord,
    )

_WEIGHTS: Final = (
    f"Weights: 1 min of downtime = 1 min of split brain = {MANY_WRITES:,} lost writes."
)


def conclude(record: SweepRecord, explained: Collection[str] = ()) -> list[str]:
    """Return the paragraphs of the conclusion; none if nothing can be said.

    ``explained`` are the parameters whose lack of effect the caller explains.
    """
    main_lines = record.main_lines
    if not main_lines:
        return list(_bound_all(record))

    paragraphs: list[str] = []
    described = []
    for line in main_lines:
        paragraphs += _describe_line(record, line)
        paragraphs += _describe_further_cost(record, line)
        described.append(line)
        if other := _find_other_best(record, line):
            paragraphs.append(_describe_dependence(record, line, other))
            described.append(other)

    effective = {line.parameter for line in main_lines}
    if rest := [name for name in record.parameters if name not in {*effective, *explained}]:
        paragraphs.append(f"No value of {join_words(rest, 'or')} makes a clear difference.")
    if any(map(_needs_weights, described)):
        paragraphs.append(_WEIGHTS)
    return paragraphs


def _bound_all(record: SweepRecord) -> Iterator[str]:
    pairs = [pair for lines in record.lines.values() for line in lines for pair in line.pairs]
    if bound := format_bound(pairs, DOWNTIME):
        names = join_words(record.parameters, "or")
        yield f"No value of {names} makes a clear difference. Downtime changes by {bound}."


def format_bound(pairs: Sequence[PointPair], metric: Metric) -> str:
    """Bound the relative change of a metric in all these pairs: ``under 2 %``; may be empty."""
    share = bound_share(pairs, metric)
    return "" if share is None else f"under {max(1, ceil(100 * share)):,} %"


def _needs_weights(line: SweepLine) -> bool:
    if line.best is None:
        return False
    caveat = line.best.caveat
    return line.best.is_weighted or (caveat is not None and caveat.kind == "small")


# One parameter ------------------------------------------------------------------------------------


def _describe_line(record: SweepRecord, line: SweepLine) -> Iterator[str]:
    """Yield the best values, and then how each of the others differs from the reference."""
    # Only the first sentence has the condition.
    condition = f" (with {format_values(line.conditions)})" if line.conditions else ""

    if line.best is not None:
        yield from _describe_best(record, line, condition)
        condition = ""
    for group in _group_others(line):
        yield from _describe_group(record, line, group, condition)
        condition = ""

    is_downtime_clear = any(pair.direction_of(DOWNTIME) != "unclear" for pair in line.pairs)
    if not is_downtime_clear and (bound := format_bound(line.pairs, DOWNTIME)):
        yield f"With any of these values, downtime changes by {bound}."


def _describe_best(record: SweepRecord, line: SweepLine, condition: str) -> Iterator[str]:
    assert line.best is not None
    sentence = f"{_state_best(record, line)}{condition}."

    pair = line.to_best
    if pair is None:
        yield sentence
    else:
        if len(line.best.points) > 1:
            sentence += f" With {line.value_of(pair.end)}:"
        yield sentence
        yield from _list_sides(record, pair, _split_sides(pair))

    if line.best.caveat is not None:
        yield f"  {_describe_caveat(line, line.best.caveat)}"


def _state_best(record: SweepRecord, line: SweepLine, *, is_detailed: bool = True) -> str:
    """Name the best values. Only a statement whose costs follow may call one a trade-off."""
    assert line.best is not None
    harm = "weighted harm" if line.best.is_weighted else "annual harm"
    if line.is_tied:
        return f"All values of {line.parameter} are tied in {harm}"

    subject = _name_values(record, line, line.best.points)
    if len(line.best.points) > 1:
        return f"{subject} are tied for the least {harm}"

    pair = line.to_best
    loses_failover = line.best.points[0].stays_down and not all(p.stays_down for p in line.points)
    if not (line.best.is_weighted or loses_failover):
        return f"{subject} is best"
    if is_detailed and pair is not None and pair.costs:
        return f"{subject} is a trade-off, with the least {harm}"
    return f"{subject} has the least {harm}"


def _describe_caveat(line: SweepLine, caveat: Caveat) -> str:
    rival = line.value_of(caveat.rival)
    if caveat.kind == "unpunished":
        return "Caution: this profile has no pause or partition to punish faster detection."
    if caveat.kind == "small":
        return f"The gain over {rival} is under a minute of weighted harm a year."
    return f"The gain over {rival} comes mostly from guessed rates: {join_first(caveat.causes, 2)}."


def _group_others(line: SweepLine) -> list[list[PointPair]]:
    """Group the pairs that the best values' sentence does not cover, by their clear shifts.

    The groups with the largest effect come first.
    """
    best = line.best.points if line.best else ()
    described = line.to_best

    groups: dict[object, list[PointPair]] = {}
    for pair in line.pairs:
        is_covered = pair is described
        if pair.end in best and not pair.costs:
            # The tie says the rest.
            is_covered |= _list_directions(pair) == _list_directions(described)
        if not is_covered:
            groups.setdefault(_list_directions(pair), []).append(pair)
    return sorted(groups.values(), key=lambda group: max(p.size for p in group), reverse=True)


def _list_directions(pair: PointPair | None) -> tuple[object, ...]:
    if pair is None or not pair.clear:
        return ()
    return pair.loses_failover, *((shift.metric, shift.direction) for shift in pair.clear)


def _describe_group(
    record: SweepRecord, line: SweepLine, group: Sequence[PointPair], condition: str
) -> Iterator[str]:
    """Describe values that differ from the reference in the same respects, by the extreme one."""
    extreme = max(group, key=_rank_in_group)
    subject = _name_values(record, line, [pair.end for pair in group])
    predicate = _compare_in_words(extreme, is_plural=len(group) > 1)
    sentence = f"{subject} {predicate} {line.value_of(line.reference)}{condition}"
    if not extreme.clear:
        yield f"{sentence}."
        return

    if len(group) > 1:
        sentence += f". With {line.value_of(extreme.end)}"
    sides = {
        label: _abridge(record, extreme, shifts) for label, shifts in _split_sides(extreme).items()
    }
    if extreme.gains and extreme.costs:
        yield f"{sentence}:"
        yield from _list_sides(record, extreme, sides)
    else:
        shifts = [shift for side in sides.values() for shift in side]
        yield f"{sentence}: {_describe_shifts(record, extreme, shifts)}."


def _abridge(record: SweepRecord, pair: PointPair, shifts: Sequence[Shift]) -> Sequence[Shift]:
    """Return the harms, the asked metrics and a lost failover; other metrics only stand in."""
    main = [
        shift
        for shift in shifts
        if shift.metric in (*FOUR_HARMS, *record.asked) or is_failover_lost(pair.end, shift.metric)
    ]
    return main or shifts


def _rank_in_group(pair: PointPair) -> tuple[float, ...]:
    """Return a sort key that puts the largest rise last, or else the largest effect."""
    return max((cost.weighted_s for cost in pair.costs), default=0.0), *pair.size


def _compare_in_words(pair: PointPair, *, is_plural: bool) -> str:
    be = "are" if is_plural else "is"
    if pair.gains and pair.costs:
        return f"{'have' if is_plural else 'has'} gains and costs against"
    if pair.gains:
        return f"{be} better than"
    if pair.costs:
        return f"{be} worse than"
    return f"{be} different from" if pair.clear else f"{be} not clearly different from"


def _name_values(record: SweepRecord, line: SweepLine, points: Collection[SweepPoint]) -> str:
    """Name some values in the order of the sweep: ``quorum=1 and 2 (current)``."""
    current = record.current.get(line.parameter)
    values = [line.value_of(point) for point in line.points if point in points]
    labels = [f"{value} (current)" if value == current else value for value in values]
    return f"{line.parameter}={join_words(labels)}"


def format_values(values: Mapping[str, str]) -> str:
    """Write the values of some parameters: ``quorum=2, pings=3``."""
    return ", ".join(f"{name}={value}" for name, value in values.items())


# Two parameters -----------------------------------------------------------------------------------


def _describe_further_cost(record: SweepRecord, line: SweepLine) -> Iterator[str]:
    """Name the largest harm that the best value raises only at other values of the others."""
    if line.to_best is None:
        return

    further = [
        (other, pair, cost)
        for other, pair in record.list_parallel(line, line.to_best)
        for cost in pair.costs
        if cost.metric in FOUR_HARMS and line.to_best.direction_of(cost.metric) != "higher"
    ]
    if further:
        other, pair, cost = max(further, key=lambda found: found[2].weighted_s)
        subject = _name_values(record, other, [pair.end])
        rise = describe_shift(record, pair, cost)
        yield f"But with {format_values(other.conditions)}, {subject} raises {rise}."


def _find_other_best(record: SweepRecord, line: SweepLine) -> SweepLine | None:
    """Return a line of the same parameter with other best values, or else one that is tied."""
    if line.best is None or line.is_tied:
        return None

    values = {line.value_of(point) for point in line.best.points}
    others = [other for other in record.lines[line.parameter] if other is not line]
    for other in others:
        if other.best and values.isdisjoint(map(other.value_of, other.best.points)):
            return other
    return next((other for other in others if other.is_tied), None)


def _describe_dependence(record: SweepRecord, line: SweepLine, other: SweepLine) -> str:
    differing = {
        name: value for name, value in other.conditions.items() if value != line.conditions[name]
    }
    best = _state_best(record, other, is_detailed=False)
    if other.is_tied:
        best = lowercase_first(best)
    return f"With {format_values(differing)} instead, {best}."


# One pair -----------------------------------------------------------------------------------------


def _split_sides(pair: PointPair) -> dict[str, list[Shift]]:
    neutral = [shift for shift in pair.clear if not (shift.is_gain or shift.is_cost)]
    sides = {"Better": pair.gains, "Worse": pair.costs, "Also": neutral}
    return {label: shifts for label, shifts in sides.items() if shifts}


def _list_sides(
    record: SweepRecord, pair: PointPair, sides: Mapping[str, Sequence[Shift]]
) -> Iterator[str]:
    for label, shifts in sides.items():
        yield f"  {label}: {_describe_shifts(record, pair, shifts)}."


def _describe_shifts(record: SweepRecord, pair: PointPair, shifts: Sequence[Shift]) -> str:
    return "; ".join(describe_shift(record, pair, shift) for shift in shifts)


def describe_shift(
    record: SweepRecord, pair: PointPair, shift: Shift, *, is_named: bool = True
) -> str:
    """Describe one difference with the table's numbers: ``downtime from 12 to 21 min``."""
    metric = shift.metric
    if is_failover_lost(pair.end, metric):
        return f"no failover within {FAILOVER_LIMIT} when {record.dead_host} dies"
    if is_failover_lost(pair.start, metric):
        return f"it fails over when {record.dead_host} dies"

    name = f"{name_briefly(metric)} " if is_named else ""
    before = pair.start.estimates[metric]
    after = pair.end.estimates[metric]
    years = ""
    if shift.years is not None:
        count = max(shift.years.less, shift.years.more)
        period = "run" if after.period == "run" else "year"
        years = f"in {count} of {shift.years.years} paired {period}s"
    if before.needed or after.needed:
        return f"{name}{shift.direction} {years}"

    amounts = record.format_of(metric)
    first = amounts.estimate(before)
    last = amounts.estimate(after)
    start = first.number if first.unit == last.unit else str(first)
    end = str(last)
    if before.is_rough and before.estimate:
        start = f"roughly {start}"
    if after.is_rough and after.estimate:
        end = f"roughly {end}"

    text = f"{name}from {start} to {end}"
    return f"{text} ({years})" if years else text


def describe_no_failover(record: SweepRecord) -> Iterator[str]:
    """Say so if no point recovers from the loss of a master's host."""
    if all(point.stays_down for point in record.points):
        yield (
            f"With any of these values, no failover restores service within {FAILOVER_LIMIT} "
            f"when {record.dead_host} dies."
        )
