"""The few numbers that decide between designs, in plain words, the designs side by side."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.display import format_paragraph
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST
from sengu.experiments.results.number_table import ROUGH_NOTE, number_cell, stacked_cell
from sengu.experiments.results.summary_table import by_incidents, by_store, small_sample
from sengu.experiments.results.wording import CAUSES, enough, probability_words
from sengu.experiments.spec.phrases import join_words

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.results.summary import DesignSummary

ROWS: Final = {SPLIT_BRAIN: "split brain", WRITES_LOST: "acknowledged writes lost"}
"""The rows below the downtime."""

_CELL_COLUMNS: Final = 56

MISTAKES: Final = "mistakes"
"""The profile that has mistakes by hand, which no other shipped one has."""

_WITHOUT_MISTAKES: Final = f"\nOperator mistakes are not included: --profile {MISTAKES}."

_RARE_FAULTS: Final = "`sengu faults --profile` estimates the mean without waiting for rare faults."


def headline(
    summaries: Sequence[DesignSummary], rates: Sequence[str] = (), stores: Sequence[str] = ()
) -> Iterator[Table | str]:
    """A warning if the years are too few, a table for each profile, and its legend.

    ``rates``: whose rates these are, and which of them decides. ``stores``: the data stores whose
    harm is added up, if there are several; it is reported for each, but for years of earlier
    versions.
    """
    if warnings := dict.fromkeys(f"{summary.too_few}." for summary in summaries if summary.too_few):
        yield from format_paragraph([*warnings, _RARE_FAULTS])
    yield from format_paragraph(rates)
    for profile in dict.fromkeys(one.profile for one in summaries):
        yield _table(profile, [one for one in summaries if one.profile == profile], stores)
    unsure = any(one.unknown and one.profile != MISTAKES for one in summaries)
    notes = f"{_WITHOUT_MISTAKES * unsure}{small_sample(summaries)}{by_incidents(summaries)}"
    means = (one.told(metric.number) for one in summaries for metric in (DOWNTIME, *ROWS))
    rough = f" {ROUGH_NOTE}" * any(mean is not None and mean.is_rough for mean in means)
    yield f"In brackets: 95 % confidence interval (CI) of the sampling error.{rough}{notes}"


def _table(profile: str, summaries: Sequence[DesignSummary], stores: Sequence[str]) -> Table:
    from rich import box
    from rich.table import Table

    table = Table(
        box=box.SIMPLE_HEAD,
        title=f"An average year under {profile}, from {_sample(summaries)}",
    )
    table.add_column("")
    for one in summaries:
        table.add_column(one.design)
    # Side by side, the designs share the columns that the labels leave of 100.
    width = _CELL_COLUMNS // len(summaries)
    in_cell: Callable[..., str] = (
        partial(stacked_cell, width=width) if len(summaries) > 1 else number_cell
    )
    downtimes = (one.told(DOWNTIME.number) for one in summaries)
    table.add_row("downtime", *(in_cell(one, number=DOWNTIME.format) for one in downtimes))
    if any(ranges := [_rate_range(summary) for summary in summaries]):
        table.add_row("  with uncertain rates", *(text or "-" for text in ranges))
    table.add_row("  most of it from", *(_worst_cause(one, in_cell) for one in summaries))
    for metric, words in ROWS.items():
        name, cell = metric.number, partial(in_cell, number=metric.format)
        # Who reads "two masters" or "writes lost" thinks of the weightiest store.
        alone = [*by_store(summaries, name)]
        of = f"\n  {join_words(stores)} together" if len(stores) > 1 and not alone else ""
        table.add_row(words + of, *(cell(one.told(name)) for one in summaries))
        for store, values in alone:
            table.add_row(f"  of {store}", *map(cell, values))
        if name == SPLIT_BRAIN.number:
            table.add_row(*risk_row(summaries))
    return table


def _rate_range(summary: DesignSummary) -> str:
    """Format the range of the downtime under uncertain rates; empty if it says nothing."""
    interval = summary.rate_range(DOWNTIME.number)
    if interval is None or not interval.estimate or interval.says_nothing:
        return ""
    return interval.ci(DOWNTIME.format, brief=True)


def risk_row(summaries: Sequence[DesignSummary]) -> list[str]:
    """The split-brain risk: its label, then a cell for each summary."""
    name = SPLIT_BRAIN_RISK.number
    label = max(summaries, key=lambda summary: summary.runs).label_of(name)
    return [label, *(probability_words(summary.numbers.get(name)) for summary in summaries)]


def _sample(summaries: Iterable[DesignSummary]) -> str:
    """How much was simulated: ``100 simulated years of each design``."""
    runs = "/".join(f"{number:,}" for number in sorted({one.runs for one in summaries}))
    periods = {one.period for one in summaries}
    return f"{runs} simulated {'years' if periods == {'year'} else 'runs'} of each design"


def _worst_cause(summary: DesignSummary, in_cell: Callable[..., str]) -> str:
    """The cause with the most downtime, and its minutes a year."""
    causes = summary.unserved_minutes_by_cause
    worst = max(causes, key=lambda name: causes[name].estimate, default="")
    if not worst or not causes[worst].estimate:
        return "-"
    unsure = "perhaps " if enough(causes[worst]) else ""
    amount = in_cell(causes[worst], number=DOWNTIME.format)
    return f"{unsure}{CAUSES.get(worst, worst)}\n{amount}"
