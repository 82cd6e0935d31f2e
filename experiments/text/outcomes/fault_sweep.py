"""The sweep of one fault in words: the names of its points, its headlines, and its table."""

from collections.abc import Callable, Collection, Mapping, Sequence
from math import inf
from statistics import median
from typing import Final, NamedTuple

from sengu.experiments.display.compact_table import CompactTable
from sengu.experiments.estimate.analysis.sweep.labels import HYPOTHETICAL, quote_label
from sengu.experiments.outcomes.fault_sweep import FaultPoint, SideEffect, Spread, Threshold
from sengu.experiments.phrases import capitalise_first
from sengu.experiments.results.formatting import (
    format_percent,
    format_seconds,
    join_range,
    short_number,
)
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, WRITES_LOST, Metric
from sengu.experiments.text.parameter_names import (
    FAULT_DURATION,
    name_value,
    shorten_name,
    spell_value,
)


class HarmWords(NamedTuple):
    """A metric's name and number format, and the labels of its slow and lasting trials."""

    noun: str
    format: Callable[[float], str]
    slow: str
    lasting: str


HARM_WORDS: Final = {
    DOWNTIME: HarmWords("outage", format_seconds, slow="slow", lasting="still down"),
    SPLIT_BRAIN: HarmWords("split brain", format_seconds, slow="long", lasting="still split"),
    WRITES_LOST: HarmWords("loss of writes", short_number, slow="large", lasting="still split"),
}

_SIDE_EFFECT_NOUNS: Final = {SPLIT_BRAIN: "split brain", WRITES_LOST: "lost writes"}

_LASTING: Final = "outlasts the trial"


# Names


def name_values(values: Mapping[str, str]) -> str:
    """Name some values with their settings: ``quorum 2, timeout 5 s``."""
    labels = map(spell_value, values.values())
    return ", ".join(map(name_value, _shorten_names(values), labels, strict=True))


def _shorten_names(settings: Collection[str]) -> list[str]:
    """Return the names of some settings without their programs, unless two are then alike."""
    names = [shorten_name(setting) for setting in settings]
    return names if len(set(names)) == len(names) else list(settings)


def label_point(point: FaultPoint) -> str:
    """Label a point; a single setting is named elsewhere."""
    if len(point.values) > 1:
        return name_values(point.values)
    (value,) = point.values.values()
    return spell_value(value)


def _name_again(values: Mapping[str, str]) -> str:
    """Name some values in a sentence that has named their settings already."""
    return " / ".join(quote_label(spell_value(value)) for value in values.values())


def drop_duration(point: FaultPoint) -> dict[str, str]:
    """Return the values of a point without the duration of the fault."""
    return {name: value for name, value in point.values.items() if name != FAULT_DURATION}


def group_by_settings(points: Sequence[FaultPoint]) -> list[list[FaultPoint]]:
    """Group the points that differ only in the duration of the fault, the shortest first."""
    lines: dict[tuple[str, ...], list[FaultPoint]] = {}
    for point in points:
        lines.setdefault(tuple(drop_duration(point).values()), []).append(point)
    return [sorted(line, key=lambda point: point.lasts_ns or 0) for line in lines.values()]


# Headlines. Each function returns a sentence, and then shorter ones for a figure that needs them.


def describe_harm(points: Sequence[FaultPoint], metric: Metric) -> list[str]:
    """Compare the points with the least and the most of a usual harm."""
    words = HARM_WORDS[metric]
    subject = f"The usual {words.noun}"
    current_first = sorted(points, key=lambda point: not point.is_current)
    least = min(current_first, key=lambda point: point.harms[metric].usual)
    most = max(current_first, key=lambda point: point.harms[metric].usual)
    low = least.harms[metric].usual
    high = most.harms[metric].usual

    if not any(amount for point in points for amount in point.harms[metric].amounts):
        return [f"There is no {words.noun} with any value"]
    if low == inf:
        return [f"{subject} {_LASTING} with every value"]

    claim = f"{subject} is {words.format(low)}"
    if high == inf:
        contrast = f"; with {_name_again(most.values)}, it {_LASTING}"
        brief = f"{claim} at best; at worst, it {_LASTING}"
    elif words.format(high) != words.format(low):
        contrast = f", and {words.format(high)} with {_name_again(most.values)}"
        brief = f"{claim} at best, and {words.format(high)} at worst"
    else:
        return [f"{claim} with every value"]

    names = (name_values(least.values), _name_again(least.values))
    return [*(f"{claim} with {name}{contrast}" for name in names), brief]


def describe_side_effect(points: Sequence[FaultPoint], effect: SideEffect) -> list[str]:
    """Compare the points with the least and the most of a side effect, and give their outages."""
    least, most = effect.find_extremes(points)
    first, second = sorted((least, most), key=points.index)

    def describe(point: FaultPoint) -> tuple[str, str]:
        usual_s = point.harms[DOWNTIME].usual
        outage = "lasting" if usual_s == inf else format_seconds(usual_s)
        return outage, format_side_effect(point, effect)

    outage, amount = describe(first)
    other_outage, other_amount = describe(second)
    noun = _SIDE_EFFECT_NOUNS[effect.metric]
    harm = f"{noun} in {amount}" if effect.is_share else f"{noun} {amount}"
    of_trials = " of the trials" if effect.is_share else ""
    name = name_values(first.values)
    contrast = f"with {_name_again(second.values)}: {other_outage} and {other_amount}"
    low, high = (format_side_effect(point, effect) for point in (least, most))
    return [
        f"With {name}: usual outage {outage}, {harm}{of_trials}; {contrast}",
        f"With {name}: outage {outage}, {harm}; {contrast}",
        f"With {_name_again(first.values)}: outage {outage}, {harm}; {contrast}",
        f"{capitalise_first(noun)}: {low}{of_trials} at best, and {high} at worst",
    ]


def name_side_effect(effect: SideEffect) -> str:
    """Return the heading of a side effect's panel."""
    noun = _SIDE_EFFECT_NOUNS[effect.metric]
    return f"Trials with {noun}" if effect.is_share else f"Usual {noun}"


def format_side_effect(point: FaultPoint, effect: SideEffect) -> str:
    """Write the share or the amount of a side effect."""
    value = effect.measure(point)
    if effect.is_share:
        return format_percent(value)
    return "lasting" if value == inf else HARM_WORDS[effect.metric].format(value)


def describe_failovers(points: Sequence[FaultPoint]) -> list[str]:
    """Say how long a fault must be to cause a failover in at least half of the trials."""
    lines = sorted(group_by_settings(points), key=lambda line: Threshold.of(line).upper_ns)
    lowest, highest = Threshold.of(lines[0]), Threshold.of(lines[-1])
    if lowest.above is None:
        often = "rarely" if any(point.p_failover for point in points) else "never"
        return [f"A fault of up to {_write_duration(lines[0][-1])} {often} causes a failover"]

    subject = "The shortest fault that usually causes a failover lasts"
    low, high = write_threshold(lowest), write_threshold(highest)
    if lowest.upper_ns == highest.upper_ns:
        return [f"{subject} {low}", f"The failover threshold is {low}"]

    first = name_values(drop_duration(lines[0][0]))
    last = _name_again(drop_duration(lines[-1][0]))
    short_low = write_threshold(lowest, brief=True)
    short_high = write_threshold(highest, brief=True)
    return [
        f"{subject} {low} with {first}, and {high} with {last}",
        f"Failover threshold: {short_low} with {first}, and {short_high} with {last}",
        f"Failover threshold: {short_low} with some values, and {short_high} with others",
    ]


def write_threshold(threshold: Threshold, *, brief: bool = False) -> str:
    """Write what is known of a threshold: ``between 20 s and 40 s``, or briefly ``20 to 40 s``."""
    below, above = (point and _write_duration(point) for point in threshold)
    if not below:
        return f"at most {above}"
    if not above:
        return f"over {below}"
    return join_range(below, above) if brief else f"between {below} and {above}"


def _write_duration(point: FaultPoint) -> str:
    return spell_value(point.values[FAULT_DURATION])


# The table


def tabulate_points(points: Sequence[FaultPoint]) -> CompactTable:
    """Return a row for each point, with the outage and the columns that are not all zero."""
    cells = [_write_cells(point) for point in points]
    outage, *others = cells[0]
    headings = [outage, *(heading for heading in others if any(row[heading] for row in cells))]

    rows = []
    for point, row in zip(points, cells, strict=True):
        rows.append([_write_values(point), *(row[heading] or "0" for heading in headings)])

    settings = points[0].values
    title = " / ".join(_shorten_names(settings) if len(settings) > 1 else settings)
    return CompactTable([title, *headings], rows)


def _write_values(point: FaultPoint) -> str:
    label = " / ".join(map(spell_value, point.values.values()))
    if point.is_current:
        return f"{label} (current)"
    return f"{label} ({HYPOTHETICAL})" if point.is_hypothetical else label


def _write_cells(point: FaultPoint) -> dict[str, str]:
    """Return the cells of a point by their headings; one that is zero is empty."""
    outage = point.harms[DOWNTIME]
    split_brain = point.harms[SPLIT_BRAIN]
    slow = _write_share(outage.share_of(outage.slow))
    return {
        "usual outage": _write_outage(outage),
        "slow": slow and f"{slow} ({format_seconds(median(outage.slow))})",
        "still down": _write_share(outage.share_of(outage.lasting)),
        "failover": _write_share(point.p_failover),
        "two masters": _write_share(split_brain.share_of([*filter(None, split_brain.amounts)])),
        "lost writes": _write_loss(point.harms[WRITES_LOST]),
    }


def _write_outage(outage: Spread) -> str:
    if outage.usual == inf:
        return _LASTING
    if not any(outage.ordinary):
        return ""
    return _add_range(outage.usual, outage.ordinary, format_seconds)


def _write_loss(loss: Spread) -> str:
    if not any(loss.amounts):
        return ""
    text = _add_range(median(loss.amounts), loss.amounts, short_number)
    return f"{text}, growing" if loss.lasting else text


def _add_range(value: float, amounts: Sequence[float], write: Callable[[float], str]) -> str:
    extent = join_range(write(min(amounts)), write(max(amounts)))
    return extent if extent == write(value) else f"{write(value)} ({extent})"


def _write_share(share: float) -> str:
    return format_percent(share) if share else ""
