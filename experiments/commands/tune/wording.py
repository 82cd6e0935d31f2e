"""Sentences and a table for the recommended setting and its alternatives."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

lazy from rich.table import Table

from sengu.experiments.commands.tune.choices import BEST, CURRENT, UnreachableRate
from sengu.experiments.commands.tune.measuring import Measured
from sengu.experiments.commands.tune.timeouts import TunableOption
from sengu.experiments.config_files.assembly.instructions import spell_option
from sengu.experiments.display.number_table import number_table
from sengu.experiments.estimate.annual.amounts import format_mean
from sengu.experiments.outcomes.clauses import hosts_of_masters
from sengu.experiments.phrases import join_words
from sengu.experiments.results.formatting import format_rate, format_seconds
from sengu.experiments.results.metrics import DOWNTIME, FAILOVERS_NEEDLESS, SPLIT_BRAIN, WRITES_LOST
from sengu.experiments.simulation.trials.waits import FAILURE_DURATION_S
from sengu.experiments.text.estimates.annual_table import format_estimate, format_rate_range
from sengu.models.assembly.design.design import DesignSpec

_UNTIL_REPAIR_S: Final = 0.95 * FAILURE_DURATION_S
"""The length above which an outage is taken to last until the repair."""

_ANNUAL_ROWS: Final = {
    DOWNTIME: "downtime a year",
    SPLIT_BRAIN: "split brain a year",
    FAILOVERS_NEEDLESS: "needless failovers a year",
    WRITES_LOST: "acknowledged writes lost a year",
}

_NOTE: Final = (
    "A failover is needless if the master would have recovered within 2 min. In brackets: 95 %\n"
    "confidence intervals of the means. All candidates are simulated on the same incidents, so\n"
    "their differences are more precise than these intervals."
)


def lasts_until_repair(outage_s: float) -> bool:
    """Return whether the outage after a master's host fails ends only when that host is back."""
    return outage_s > _UNTIL_REPAIR_S


def format_outage(seconds: float) -> str:
    """Format the outage after a master's host fails, which may last until the repair."""
    return "until it is back" if lasts_until_repair(seconds) else format_seconds(seconds)


def _describe_outage(result: Measured) -> str:
    """Describe the median and the longest outage."""
    median, worst = format_outage(result.wait_s), format_outage(max(result.waits_s))
    if median == worst:
        return median
    return f"{median}, {'up to' if max(result.waits_s) <= _UNTIL_REPAIR_S else 'or'} {worst}"


def choose_master_term(design: DesignSpec) -> str:
    """Return the word that the data stores use for a master, or "master" if they differ."""
    terms = {*hosts_of_masters(design).values()}
    return terms.pop() if len(terms) == 1 else "master"


def describe_baseline(baseline: Measured, master_term: str = "master") -> str:
    """Describe the outage with the current values."""
    return f"When the {master_term}'s host dies, users currently wait {_describe_outage(baseline)}."


def describe_result(
    timeouts: Sequence[TunableOption],
    choices: Mapping[str, Measured],
    unreachable: UnreachableRate | None,
    master_term: str = "master",
) -> list[str]:
    """Describe the recommended values, their effect, and the fault rates at which they are best."""
    baseline, best = choices[CURRENT], choices.get(BEST, choices[CURRENT])
    outage = _describe_outage(best)
    outage_sentence = f"When the {master_term}'s host dies, users wait {outage}"
    has_split_brain = best.mean_of(SPLIT_BRAIN) >= 1 or baseline.mean_of(SPLIT_BRAIN) >= 1
    split_brain_clause = (
        f", {format_mean(best, SPLIT_BRAIN)} of split brain" if has_split_brain else ""
    )
    failover_count = format_mean(best, FAILOVERS_NEEDLESS)
    failover_noun = "failover" if failover_count == "1" else "failovers"
    year_sentence = (
        f"An average year has {format_mean(best, DOWNTIME)} of downtime{split_brain_clause} and "
        f"{failover_count} needless {failover_noun}"
    )
    if best is baseline:
        verdict = f"No tested values beat the current ones: {describe_values(timeouts, baseline)}."
        return [
            verdict,
            f"{outage_sentence}.",
            f"{year_sentence}.",
            *_describe_validity(unreachable),
        ]
    before = _describe_outage(baseline)
    outage_change = "unchanged" if outage == before else f"currently {before}"
    baseline_year = join_words(_format_yearly(baseline, has_split_brain=has_split_brain))
    return [
        f"Set {describe_values(timeouts, best, baseline)}.",
        f"{outage_sentence} ({outage_change}).",
        f"{year_sentence} (currently {baseline_year}).",
        *_describe_validity(unreachable),
    ]


def _format_yearly(result: Measured, *, has_split_brain: bool) -> list[str]:
    harms = (DOWNTIME, *([SPLIT_BRAIN] * has_split_brain), FAILOVERS_NEEDLESS)
    return [format_mean(result, harm) for harm in harms]


def describe_values(
    timeouts: Sequence[TunableOption], result: Measured, excluded: Measured | None = None
) -> str:
    """List the values, naming each program once; omit those that ``excluded`` has too."""
    before = excluded.values if excluded else [""] * len(result.values)
    pairs: list[str] = []
    system = ""
    for timeout, value, old in zip(timeouts, result.values, before, strict=True):
        if value != old:
            program = "" if timeout.system == system else f"{timeout.system} "
            pairs.append(f"{program}{spell_option(timeout.paths[0], value)}")
            system = timeout.system
    return join_words(pairs)


def _describe_validity(unreachable: UnreachableRate | None) -> Iterator[str]:
    if unreachable is None:
        return
    yield (
        f"Assumed rate at which the master is unreachable for over {unreachable.longer_s:g} s: "
        f"{format_rate(unreachable.a_year)}."
    )
    if unreachable.most_a_year is None:
        yield "A higher rate gives the same answer."
    else:
        yield f"At {format_rate(unreachable.most_a_year)} or more, other values are better."


def build_choice_table(timeouts: Sequence[TunableOption], choices: Mapping[str, Measured]) -> Table:
    """Build a table with one column per choice: its values, then its results."""
    table = number_table("", choices, _NOTE)
    for index, timeout in enumerate(timeouts):
        last = index == len(timeouts) - 1
        values = (result.values[index] for result in choices.values())
        table.add_row(f"{timeout.system} {timeout.key}", *values, end_section=last)
    results = choices.values()
    waits = (format_outage(result.wait_s) for result in results)
    table.add_row("outage when the master's host dies", *waits)
    table.add_row("  90th percentile", *(format_outage(result.long_wait_s) for result in results))
    for harm, label in _ANNUAL_ROWS.items():
        table.add_row(label, *(format_estimate(result, harm) for result in results))
        if any(ranges := [format_rate_range(result, harm) for result in results]):
            table.add_row("  with uncertain rates", *ranges)
    return table
