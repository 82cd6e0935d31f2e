"""Sentences and a table for the recommended setting and its alternatives."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.commands.tune.choices import BEST, TODAY, Silences
from sengu.experiments.commands.tune.measuring import Measured
from sengu.experiments.commands.tune.time_outs import TimeOut
from sengu.experiments.commands.tune.waits import DEAD_S
from sengu.experiments.fmea.annual.table import format_estimate, format_mean
from sengu.experiments.fmea.clauses import hosts_of_masters
from sengu.experiments.results.formatting import format_rate, format_seconds
from sengu.experiments.results.number_table import number_table
from sengu.experiments.spec.phrases import join_words

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.models.assembly.design.design import DesignSpec

_MOST_S: Final = 0.95 * DEAD_S
"""Who waits longer than this waits to the end of the trial."""

_NOTE: Final = (
    "Needless: the master would have been back by itself within 2 min. In brackets: the range in\n"
    "which the mean lies, with 95 % confidence. All values have the same incidents, so that their\n"
    "differences are surer."
)


def waited(seconds: float) -> str:
    """How long users wait after a death: that long, or for the repair."""
    return "until it is back" if seconds > _MOST_S else format_seconds(seconds)


def _waits(one: Measured, when: str = "") -> str:
    """The usual wait and the longest, as other commands tell them: their trials are others."""
    usual, worst = waited(one.wait_s), waited(max(one.waits_s))
    if usual == worst:
        return f"{usual}{when}"
    return f"{usual}{when}, {'up to' if max(one.waits_s) <= _MOST_S else 'or'} {worst}"


def leader_of(design: DesignSpec) -> str:
    """What the data stores call a master, if they all call it the same."""
    called = {*hosts_of_masters(design).values()}
    return called.pop() if len(called) == 1 else "master"


def describe_baseline(today: Measured, leader: str = "master") -> str:
    """What is known first."""
    return f"When the {leader}'s host dies, users wait {_waits(today, ' today')}."


def describe_result(
    time_outs: Sequence[TimeOut],
    choices: Mapping[str, Measured],
    silences: Silences | None,
    leader: str = "master",
) -> list[str]:
    """The values to set, what they change, what that costs, and up to when it holds."""
    today, best = choices[TODAY], choices.get(BEST, choices[TODAY])
    wait = f"When the {leader}'s host dies, users wait {_waits(best)}"
    two = best.mean_of("split_brain_s") >= 1 or today.mean_of("split_brain_s") >= 1
    of_two = f", {format_mean(best, 'split_brain_s')} with two masters" if two else ""
    year = (
        f"A year has {format_mean(best, 'down_s')} of downtime{of_two} and "
        f"{format_mean(best, 'needless_failovers')} needless failovers"
    )
    if best is today:
        told = f"Today's values are as good as any tried: {_named(time_outs, today)}."
        return [told, f"{wait}.", f"{year}.", *_until(silences)]
    before = _waits(today)
    return [
        f"Set {_named(time_outs, best, today)}.",
        f"{wait}, as today." if wait.endswith(f" {before}") else f"{wait}; today {before}.",
        f"{year}; today {join_words(_year_of(today, two=two))}.",
        *_until(silences),
    ]


def _year_of(one: Measured, *, two: bool) -> list[str]:
    harms = ("down_s", *(["split_brain_s"] * two), "needless_failovers")
    return [format_mean(one, harm) for harm in harms]


def _named(time_outs: Sequence[TimeOut], one: Measured, unlike: Measured | None = None) -> str:
    """The values in a sentence, each program named once; of two choices those that differ."""
    before = unlike.values if unlike else [""] * len(one.values)
    pairs: list[str] = []
    system = ""
    for time_out, value, old in zip(time_outs, one.values, before, strict=True):
        if value != old:
            program = "" if time_out.system == system else f"{time_out.system} "
            pairs.append(f"{program}{time_out.key} {value}")
            system = time_out.system
    return join_words(pairs)


def _until(silences: Silences | None) -> Iterator[str]:
    if silences is None:
        return
    yield (
        f"Assumed: {format_rate(silences.a_year)} the master falls silent for over "
        f"{silences.longer_s:g} s."
    )
    if silences.most_a_year is None:
        yield "If it does so more often, the answer is the same."
    else:
        yield f"From {format_rate(silences.most_a_year)} on, others are better."


def choice_table(time_outs: Sequence[TimeOut], choices: Mapping[str, Measured]) -> Table:
    """A column for each choice: its values, then what they bring."""
    table = number_table("", choices, _NOTE)
    for place, one in enumerate(time_outs):
        last = place == len(time_outs) - 1
        values = (found.values[place] for found in choices.values())
        table.add_row(f"{one.system} {one.key}", *values, end_section=last)
    rows = {
        "outage after the death of the master's host": lambda one: waited(one.wait_s),
        "  9 of 10 are shorter than": lambda one: waited(one.long_wait_s),
        "downtime a year": lambda one: format_estimate(one, "down_s"),
        "two masters accept writes, a year": lambda one: format_estimate(one, "split_brain_s"),
        "needless failovers a year": lambda one: format_estimate(one, "needless_failovers"),
        "acknowledged writes lost a year": lambda one: format_estimate(one, "writes_lost"),
    }
    for name, cell in rows.items():
        table.add_row(name, *map(cell, choices.values()))
    return table
