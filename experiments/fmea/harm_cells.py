"""The harms of one fault as short cells that name the data stores, for verdicts and comparisons."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from statistics import median
from typing import Final

from sengu.experiments.api.annual_table import MAX_STORES
from sengu.experiments.fmea.clauses import SLOW_RECOVERY_S, describe_relapse
from sengu.experiments.fmea.consequences import LONG_S
from sengu.experiments.fmea.survey import FaultOutcome
from sengu.experiments.fmea.wording import (
    NO_TIME,
    REPAIR,
    SOME_TIME,
    OutageDuration,
    failover_row,
    fault_row,
)
from sengu.experiments.results.formatting import format_seconds, short_number
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import to_seconds

UNPROTECTED: Final = "an operator must restore redundancy"

_MIN_LATE_S: Final = 2.0
_MIN_LATE_SHARE: Final = 0.1
"""Heuristic: a second outage is stated from this duration, and this share of the first."""


def format_outage(outcome: FaultOutcome) -> str:
    """Format the median and the longest outage; empty for none."""
    row = fault_row(outcome)
    if row.worst.is_brief:
        return _format_brief_outage(outcome)

    worst = _format_ending(row.worst)
    after_repair_s = median(trial.after_repair_s for trial in outcome.trials)
    if row.worst.ends == REPAIR and after_repair_s >= SLOW_RECOVERY_S:
        worst += f" + {_format_time(after_repair_s)}"

    if row.down.ends == row.worst.ends:
        return describe_relapse(outcome, lead="") + worst

    if row.down.ends == NO_TIME:
        usual = "0 s"
    elif row.down.is_brief:
        usual = row.down.text
    else:
        usual = _format_ending(row.down)
    return f"{usual}, at worst {worst}"


def _format_brief_outage(outcome: FaultOutcome) -> str:
    """Format an outage that ends by itself. That of a loss is split at the repair."""
    row = fault_row(outcome)
    is_loss = len(outcome.mode.faults) == 1 and outcome.mode.fault.is_loss
    early = failover_row(outcome)
    if not is_loss or not early.downtime_cell:
        return row.downtime_cell

    late_s = max(trial.late_outage_s for trial in outcome.trials)
    if late_s < max(_MIN_LATE_S, _MIN_LATE_SHARE * early.down.seconds):
        return early.downtime_cell
    return f"{early.downtime_cell}; up to {_format_time(late_s)} after the repair"


def list_split_brains(outcome: FaultOutcome, *, separator: str = ": ") -> list[str]:
    """Format each store's longest split brain; a lasting one needs the repair or an operator.

    ``separator`` follows the name of a store.
    """
    longest = fault_row(outcome).two_masters
    if longest.ends == NO_TIME:
        return []
    if not outcome.two_masters_of:
        return [longest.text if longest.is_brief else "lasting"]

    times_s = _find_maxima(trial.two_masters_s_of for trial in outcome.trials)
    lasting = {store for trial in outcome.trials for store in trial.still_split}
    if not lasting and not longest.is_brief:
        # None outlasts its trial, so the lasting ones are those about as long as the longest.
        longest_s = max(times_s.values())
        lasting = {store for store, time_s in times_s.items() if time_s > longest_s - LONG_S}

    stores = sorted(outcome.two_masters_of, key=lambda name: (name not in lasting, -times_s[name]))
    texts = {}
    for store in stores:
        texts[store] = "lasting" if store in lasting else _format_time(times_s[store])
    return _label_stores(texts, separator)


def list_lost_writes(outcome: FaultOutcome, *, separator: str = ": ") -> list[str]:
    """Format the most writes that each store loses in a trial; ``separator`` follows its name."""
    if outcome.writes_lost < 1:
        return []

    texts = dict.fromkeys(outcome.erased, "all data")
    most_lost = _find_maxima(trial.writes_lost_of for trial in outcome.trials)
    for store, count in most_lost.items():
        if count >= 1 and store not in texts:
            texts[store] = short_number(round(count))

    if outcome.several_stores and texts:
        return _label_stores(texts, separator)
    if outcome.erased:
        return ["all data"]
    return [short_number(round(outcome.writes_lost))]


def summarise_harms(outcome: FaultOutcome | None) -> str:
    """Return all harms of a fault in one cell, one to a line; None is a fault without a target."""
    if outcome is None:
        return "does not apply"

    row = fault_row(outcome)
    if row.worst.ends == NO_TIME:
        lines = ["no outage"]
    elif row.affects_all_users:
        lines = [f"down {format_outage(outcome)}"]
    else:
        lines = [f"down {format_outage(outcome)} ({row.affected_users})"]

    split_brains = list_split_brains(outcome, separator=" ")
    if split_brains:
        lines.append(f"split brain: {', '.join(split_brains)}")

    lost_writes = list_lost_writes(outcome, separator=" ")
    if lost_writes:
        lines.append(f"lost writes: {', '.join(lost_writes)}")

    if row.unprotected and not row.is_lasting:
        lines.append(UNPROTECTED)
    return "\n".join(lines)


def describe_trials(designs: Sequence[DesignSpec], lasts_ns: int) -> str:
    """Return the title of a table of single faults: their duration, and who responds."""
    title = f"One fault of {format_seconds(to_seconds(lasts_ns))}"
    has_operator = any(design.operator for design in designs)
    return title if has_operator else f"{title}, no operator"


def _format_ending(lasting: OutageDuration) -> str:
    """Say until when a lasting outage continues, without any time after the repair."""
    return lasting._replace(seconds=0.0).text


def _format_time(seconds: float) -> str:
    return OutageDuration(SOME_TIME, seconds).rounded.text


def _find_maxima(trials: Iterable[Mapping[str, float]]) -> dict[str, float]:
    """Return the largest amount of each store, the largest first."""
    maxima: dict[str, float] = {}
    for amounts in trials:
        for store, amount in amounts.items():
            maxima[store] = max(amount, maxima.get(store, 0.0))
    return dict(sorted(maxima.items(), key=lambda item: -item[1]))


def _label_stores(texts: Mapping[str, str], separator: str) -> list[str]:
    """Put the name of its store before each text. Stores beyond `MAX_STORES` are only counted."""
    lines = [f"{store}{separator}{text}" for store, text in texts.items()]
    omitted = len(lines) - MAX_STORES
    if omitted > 0:
        return [*lines[:MAX_STORES], f"and {omitted} more"]
    return lines
