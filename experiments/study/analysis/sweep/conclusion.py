"""The conclusion of a sweep in words. It renders a `SweepRecord`.

It names the values that leave users down, and compares one row with the reference. The marks of
the table speak for the other rows. A host that is fatal in every row comes last.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import ceil
from typing import TYPE_CHECKING, Final

from sengu.experiments.decisions.recommendation_reasons import (
    CAN_LEAVE_DOWN,
    WEIGHTS,
    state_safe_leaders,
    state_weighing,
)
from sengu.experiments.phrases import capitalise_first, join_first, join_words
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.study.analysis.sweep.best_value import MAX_CANDIDATES
from sengu.experiments.study.analysis.sweep.labels import format_values
from sengu.experiments.study.analysis.sweep.metrics import FAILOVER_LIMIT, STILL_DOWN, name_briefly
from sengu.experiments.study.analysis.sweep.record import bound_share

if TYPE_CHECKING:
    from sengu.experiments.decisions.lead import Gap
    from sengu.experiments.results.statistics.interval import Interval
    from sengu.experiments.study.analysis.sweep.record import (
        Caveat,
        PointPair,
        Ranking,
        Shift,
        SweepPoint,
        SweepRecord,
    )
    from sengu.experiments.study.analysis.verdict import SignTestCounts

_MAX_TIED_NAMES: Final = 4
"""Heuristic: further tied rows are only counted."""


def conclude(record: SweepRecord) -> list[str]:
    """Return the paragraphs of the conclusion; none if nothing can be said."""
    return [
        *describe_fatal_values(record),
        *describe_effect(record),
        *describe_always_fatal(record),
    ]


def describe_fatal_hosts(record: SweepRecord) -> list[str]:
    """Name all hosts whose death leaves users down, for the footnote of a figure."""
    return [*describe_fatal_values(record), *describe_always_fatal(record)]


def describe_fatal_values(record: SweepRecord) -> list[str]:
    """Name the values under which the death of a host leaves users down, unless all do."""
    hosts_by_values: dict[str, list[str]] = {}
    for host in sorted({host for point in record.points for host in point.fatal_hosts}):
        affected = [point for point in record.points if host in point.fatal_hosts]
        if len(affected) < len(record.points):
            hosts_by_values.setdefault(_name_by_values(record, affected), []).append(host)
    return [describe_deaths(values, hosts) for values, hosts in hosts_by_values.items()]


def describe_always_fatal(record: SweepRecord) -> list[str]:
    """Name the hosts whose death leaves users down in every row, in at most one sentence."""
    hosts = sorted(set.intersection(*(set(point.fatal_hosts) for point in record.points)))
    return [describe_deaths("any of these values", hosts)] if hosts else []


def describe_deaths(values: str, hosts: Sequence[str]) -> str:
    """Say that users stay down when one of these hosts dies."""
    return f"With {values}, users are {STILL_DOWN} when host {join_words(hosts, 'or')} dies."


def describe_effect(record: SweepRecord) -> list[str]:
    """Compare one row with the reference, and bound the downtime if no row changes it clearly."""
    pairs = list(record.marks.values())
    focus = record.focus

    bounds = []
    is_downtime_marked = any(record.is_marked(point, DOWNTIME) for point in record.points)
    if not is_downtime_marked and (bound := format_bound(pairs, DOWNTIME)):
        bounds.append(f"In every row, downtime changes by {bound}.")
    if focus is None:
        reference = _name_choice(record, record.reference)
        scope = f", with any {join_words(record.rates)}" if record.rates else ""
        return [f"No row differs clearly from {reference}{scope}.", *bounds] if bounds else []

    ranking = record.ranking
    if ranking and focus.end in ranking.points:
        weights = [WEIGHTS] if _is_weighed(record, _select_caveat(ranking, focus)) else []
        choice = _describe_ranking(record, ranking, focus)
        return [*choice, *_describe_other_rates(record), *bounds, *weights]

    reference = _name_row(record, focus.start).removeprefix(f"{record.parameters[0]}=")
    shifts = _describe_shifts(record, focus, focus.clear)
    return [f"With {_name_row(record, focus.end)} instead of {reference}: {shifts}.", *bounds]


def describe_total_risk(record: SweepRecord, drawn: Sequence[Metric]) -> list[str]:
    """State the risk of the whole design, for a figure that shows only that of a swept store."""
    if SPLIT_BRAIN_RISK in drawn or set(drawn).isdisjoint(record.store_risks):
        return []

    amounts = record.format_of(SPLIT_BRAIN_RISK)
    risks = sorted((point.estimates[SPLIT_BRAIN_RISK] for point in record.points), key=float)
    ends = dict.fromkeys(str(amounts.estimate(risk)) for risk in (risks[0], risks[-1]))
    amount = f"between {join_words(list(ends))}" if len(ends) > 1 else next(iter(ends))
    return [f"The risk in all stores together is {amount}."]


def format_bound(pairs: Sequence[PointPair], metric: Metric) -> str:
    """Bound the relative change of a metric in all these pairs: ``under 2 %``; may be empty."""
    share = bound_share(pairs, metric)
    return "" if share is None else f"under {max(1, ceil(100 * share)):,} %"


def _name_row(record: SweepRecord, point: SweepPoint) -> str:
    """Name a row: ``quorum=2 (current)``, ``quorum=1 (first)``, or a combination in brackets."""
    name = point.label if len(point.values) == 1 else f"[{point.label}]"
    if record.is_current(point):
        return f"{name} (current)"
    return f"{name} (first)" if point is record.reference else name


def _name_choice(record: SweepRecord, point: SweepPoint) -> str:
    """Name a row like `_name_row`, but without the rates under which it is compared."""
    values = record.read_settings(point)
    name = format_values(values) if len(values) == 1 else f"[{format_values(values)}]"
    if values.items() <= record.current.items():
        return f"{name} (current)"
    return f"{name} (first)" if values == record.read_settings(record.reference) else name


def _name_again(record: SweepRecord, point: SweepPoint) -> str:
    """Name a further choice, without repeating the name of a single setting."""
    return _name_choice(record, point).removeprefix(f"{record.settings[0]}=")


def _name_choices(record: SweepRecord, points: Sequence[SweepPoint]) -> str:
    """Name the first few of some choices."""
    first, *others = points
    names = [_name_choice(record, first), *(_name_again(record, point) for point in others)]
    is_long = len(names) > _MAX_TIED_NAMES
    return join_first(names, _MAX_TIED_NAMES - 1) if is_long else join_words(names)


def _name_by_values(record: SweepRecord, points: Sequence[SweepPoint]) -> str:
    """Name exactly these rows, by a single value wherever all of its rows are among them."""
    others = [point for point in record.points if point not in points]
    elsewhere = {item for point in others for item in point.values.items()}
    names = []
    for point in points:
        exclusive = [item for item in point.values.items() if item not in elsewhere]
        values = [format_values({name: value}) for name, value in exclusive]
        names += values or [_name_row(record, point)]
    return join_words(list(dict.fromkeys(names)), "or")


def _name_fatal_rows(record: SweepRecord, points: Sequence[SweepPoint]) -> str:
    """Refer to those of some rows, just named, that leave users down; may be empty."""
    fatal = [point for point in points if record.leaves_users_down(point)]
    if not fatal:
        return ""
    if len(fatal) == len(points):
        return "it" if len(points) == 1 else "each"
    return join_words([_name_again(record, point) for point in fatal])


def _describe_ranking(record: SweepRecord, ranking: Ranking, pair: PointPair) -> Iterator[str]:
    """State the outcome, and compare the focus with its reference."""
    statement = _state_outcome(record, ranking)
    if subject := _name_fatal_rows(record, ranking.lowest):
        statement += f", but {subject} {CAN_LEAVE_DOWN}"
    yield (
        f"{statement} (with {format_values(ranking.rates)})." if ranking.rates else f"{statement}."
    )
    if set(ranking.choices) != set(ranking.lowest):
        choices = [_name_choice(record, point) for point in ranking.choices]
        yield f"{capitalise_first(state_safe_leaders(choices))}."
    if len(ranking.points) > MAX_CANDIDATES:
        yield f"Only the {MAX_CANDIDATES - 1} least harmful alternatives were ranked."

    if pair.gains or pair.costs or pair.doubts:
        reference = _name_again(record, pair.start)
        if list(ranking.choices) == [pair.end]:
            yield f"Compared with {reference}:"
        else:
            yield f"With {_name_again(record, pair.end)} instead of {reference}:"

    for label, shifts in (("Better", pair.gains), ("Worse", pair.costs)):
        if shifts:
            yield f"  {label}: {_describe_shifts(record, pair, shifts)}."
    if pair.doubts:
        doubts = [f"{name_briefly(gap.metric)} {describe_gap_levels(gap)}" for gap in pair.doubts]
        yield f"  Unclear: {'; '.join(doubts)} (not significant)."
    if caveat := _select_caveat(ranking, pair):
        yield _describe_caveat(record, caveat)


def _state_outcome(record: SweepRecord, ranking: Ranking) -> str:
    """Word the outcome like the headline of a comparison."""
    contenders = _name_choices(record, ranking.contenders)
    if ranking.advice.design:
        return f"{contenders} is best"
    if _is_trade_off(ranking):
        leaders = [_name_choice(record, point) for point in ranking.lowest]
        weighing = state_weighing(leaders, len(ranking.contenders))
        return f"A trade-off between {contenders}. {weighing}"
    if len(ranking.lowest) < len(ranking.contenders):
        verb = "is" if len(ranking.lowest) == 1 else "are"
        return f"{_name_choices(record, ranking.lowest)} {verb} ahead, though not clearly best"
    if len(ranking.contenders) == len(ranking.points):
        return f"A tie between all values of {join_words(record.settings)}"
    return f"A tie between {contenders}"


def _is_trade_off(ranking: Ranking) -> bool:
    return not ranking.advice.design and ranking.advice.lead.is_trade_off


def _select_caveat(ranking: Ranking, pair: PointPair) -> Caveat | None:
    """Return the caveat of a ranking, unless it is about the gain over a third row."""
    caveat = ranking.caveat
    if caveat and (caveat.kind == "unpunished" or caveat.rival in (pair.start, pair.end)):
        return caveat
    return None


def _is_weighed(record: SweepRecord, caveat: Caveat | None) -> bool:
    """Return whether the conclusion rests on weighted harm, or mentions it."""
    is_small = caveat is not None and caveat.kind == "small"
    return is_small or any(map(_is_trade_off, record.rankings))


def _describe_other_rates(record: SweepRecord) -> Iterator[str]:
    """Say whether the leader changes with the swept rates."""
    rates_by_leaders: dict[str, list[str]] = {}
    for ranking in record.rankings:
        in_order = sorted(ranking.choices, key=record.points.index)
        verb = "leads" if len(in_order) == 1 else "are tied"
        leaders = f"{_name_choices(record, in_order)} {verb}"
        rates_by_leaders.setdefault(leaders, []).append(format_values(ranking.rates))

    if len(record.rankings) < 2:
        return
    rates = join_words(record.rates)
    if len(rates_by_leaders) == 1:
        yield f"The choice holds: {next(iter(rates_by_leaders))} with every {rates} of the table."
        return

    yield f"The leader changes with {rates}:" if record.changes_leader else "The choice holds:"
    for leaders, conditions in rates_by_leaders.items():
        yield f"  With {join_words(conditions, 'or')}, {leaders}."


def _describe_caveat(record: SweepRecord, caveat: Caveat) -> str:
    rival = _name_again(record, caveat.rival)
    if caveat.kind == "unpunished":
        return "Caution: this profile has no pause or partition to punish faster detection."
    if caveat.kind == "small":
        return f"The gain over {rival} is under a minute of weighted harm a year."
    return f"The gain over {rival} comes mostly from guessed rates: {join_first(caveat.causes, 2)}."


def _describe_shifts(record: SweepRecord, pair: PointPair, shifts: Sequence[Shift]) -> str:
    return "; ".join(
        f"{name_briefly(shift.metric)} {_describe_shift(record, pair, shift)}" for shift in shifts
    )


def _describe_shift(record: SweepRecord, pair: PointPair, shift: Shift) -> str:
    """Describe one difference with the table's numbers."""
    before = pair.start.estimates.get(shift.metric)
    after = pair.end.estimates.get(shift.metric)
    return describe_levels(record.format_of(shift.metric), before, after, shift.years)


def describe_gap_levels(gap: Gap) -> str:
    """Describe a gap with enough digits to show it: ``from 13.5 to 14.3 min``."""
    means = gap.before.estimate, gap.after.estimate
    amounts = AmountFormat.fit(gap.metric, means).distinguish([means])
    return describe_levels(amounts, gap.before, gap.after)


def describe_levels(
    amounts: AmountFormat,
    before: Interval | None,
    after: Interval | None,
    counts: SignTestCounts | None = None,
) -> str:
    """Describe a clear difference: ``from 12 to 21 min``; ``counts`` is its sign test, if any."""
    if before is None or after is None:
        # Only an outage that outlasts its trials has a clear shift, but no estimate.
        start, end = (
            f"over {FAILOVER_LIMIT}" if value is None else str(amounts.estimate(value))
            for value in (before, after)
        )
        return f"from {start} to {end}"

    years = ""
    if counts is not None:
        period = "run" if after.period == "run" else "year"
        years = f"in {max(counts.less, counts.more)} of {counts.years} paired {period}s"
    if before.needed or after.needed:
        direction = "higher" if after.estimate > before.estimate else "lower"
        return f"{direction} {years}".rstrip()

    first = amounts.estimate(before)
    last = amounts.estimate(after)
    start = first.number if first.unit == last.unit else str(first)
    end = str(last)
    if before.is_rough and before.estimate:
        start = f"roughly {start}"
    if after.is_rough and after.estimate:
        end = f"roughly {end}"

    text = f"from {start} to {end}"
    return f"{text} ({years})" if years else text
