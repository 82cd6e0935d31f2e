"""Sentences and a table for the recommended setting and its alternatives."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.commands.tune.choices import BEST, TODAY, Silences
from sengu.experiments.commands.tune.measuring import Measured
from sengu.experiments.commands.tune.timeouts import TimeOut
from sengu.experiments.commands.tune.waits import FAILURE_DURATION_S
from sengu.experiments.fmea.annual.table import format_estimate, format_mean
from sengu.experiments.fmea.clauses import hosts_of_masters
from sengu.experiments.results.formatting import format_rate, format_seconds
from sengu.experiments.results.number_table import number_table
from sengu.experiments.spec.phrases import join_words

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.models.assembly.design.design import DesignSpec

_UNTIL_REPAIR_S: Final = 0.95 * FAILURE_DURATION_S
"""The length above which an outage is taken to last until the repair."""

_NOTE: Final = (
    "Needless: the master would have recovered within 2 min. In brackets: 95 % confidence\n"
    "intervals of the means. All candidates see the same incidents, so their differences are\n"
    "more precise."
)


def format_wait(seconds: float) -> str:
    """Format the outage after a master's host fails, which may last until the repair."""
    return "until it is back" if seconds > _UNTIL_REPAIR_S else format_seconds(seconds)


def _describe_waits(result: Measured, when: str = "") -> str:
    """Describe the median and the longest outage."""
    usual, worst = format_wait(result.wait_s), format_wait(max(result.waits_s))
    if usual == worst:
        return f"{usual}{when}"
    return f"{usual}{when}, {'up to' if max(result.waits_s) <= _UNTIL_REPAIR_S else 'or'} {worst}"


def choose_master_term(design: DesignSpec) -> str:
    """Return the word that the data stores use for a master, or "master" if they differ."""
    terms = {*hosts_of_masters(design).values()}
    return terms.pop() if len(terms) == 1 else "master"


def describe_baseline(today: Measured, leader: str = "master") -> str:
    """Describe the outage with the current values."""
    return f"When the {leader}'s host dies, users wait {_describe_waits(today, ' today')}."


def describe_result(
    timeouts: Sequence[TimeOut],
    choices: Mapping[str, Measured],
    silences: Silences | None,
    leader: str = "master",
) -> list[str]:
    """Describe the recommended values, their effect, and the fault rates for which they hold."""
    today, best = choices[TODAY], choices.get(BEST, choices[TODAY])
    wait = f"When the {leader}'s host dies, users wait {_describe_waits(best)}"
    has_split_brain = best.mean_of("split_brain_s") >= 1 or today.mean_of("split_brain_s") >= 1
    split_brain_clause = (
        f", {format_mean(best, 'split_brain_s')} with two masters" if has_split_brain else ""
    )
    year = (
        f"An average year has {format_mean(best, 'down_s')} of downtime{split_brain_clause} and "
        f"{format_mean(best, 'needless_failovers')} needless failovers"
    )
    if best is today:
        verdict = f"No tested values beat the current ones: {_describe_values(timeouts, today)}."
        return [verdict, f"{wait}.", f"{year}.", *_describe_validity(silences)]
    before = _describe_waits(today)
    return [
        f"Set {_describe_values(timeouts, best, today)}.",
        f"{wait}, as today." if wait.endswith(f" {before}") else f"{wait}; today {before}.",
        f"{year}; today {join_words(_format_yearly(today, has_split_brain=has_split_brain))}.",
        *_describe_validity(silences),
    ]


def _format_yearly(result: Measured, *, has_split_brain: bool) -> list[str]:
    harms = ("down_s", *(["split_brain_s"] * has_split_brain), "needless_failovers")
    return [format_mean(result, harm) for harm in harms]


def _describe_values(
    timeouts: Sequence[TimeOut], result: Measured, unlike: Measured | None = None
) -> str:
    """List the values, naming each program once; omit those that equal ``unlike``."""
    before = unlike.values if unlike else [""] * len(result.values)
    pairs: list[str] = []
    system = ""
    for timeout, value, old in zip(timeouts, result.values, before, strict=True):
        if value != old:
            program = "" if timeout.system == system else f"{timeout.system} "
            pairs.append(f"{program}{timeout.key} {value}")
            system = timeout.system
    return join_words(pairs)


def _describe_validity(silences: Silences | None) -> Iterator[str]:
    if silences is None:
        return
    yield (
        f"Assumed: the master is unreachable for over {silences.longer_s:g} s "
        f"{format_rate(silences.a_year)}."
    )
    if silences.most_a_year is None:
        yield "A higher rate gives the same answer."
    else:
        yield f"At {format_rate(silences.most_a_year)} or more, other values are better."


def build_choice_table(timeouts: Sequence[TimeOut], choices: Mapping[str, Measured]) -> Table:
    """Build a table with one column per choice: its values, then its results."""
    table = number_table("", choices, _NOTE)
    for index, timeout in enumerate(timeouts):
        last = index == len(timeouts) - 1
        values = (result.values[index] for result in choices.values())
        table.add_row(f"{timeout.system} {timeout.key}", *values, end_section=last)
    rows = {
        "outage when the master's host dies": lambda result: format_wait(result.wait_s),
        "  90th percentile": lambda result: format_wait(result.long_wait_s),
        "downtime a year": lambda result: format_estimate(result, "down_s"),
        "two masters accept writes, a year": lambda result: format_estimate(
            result, "split_brain_s"
        ),
        "needless failovers a year": lambda result: format_estimate(result, "needless_failovers"),
        "acknowledged writes lost a year": lambda result: format_estimate(result, "writes_lost"),
    }
    for name, cell in rows.items():
        table.add_row(name, *map(cell, choices.values()))
    return table
