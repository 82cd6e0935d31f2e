"""The harms of one fault as short cells that name the data stores, for verdicts and comparisons."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from statistics import median
from typing import Final

from sengu.experiments.api.annual_table import MAX_STORES
from sengu.experiments.fmea.clauses import SLOW_RECOVERY_S, describe_relapse
from sengu.experiments.fmea.consequences import LONG_S
from sengu.experiments.fmea.survey import FaultOutcome
from sengu.experiments.fmea.wording import REPAIR, SOME_TIME, OutageDuration, fault_row
from sengu.experiments.results.formatting import format_seconds, short_number
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import to_seconds

UNPROTECTED: Final = "an operator must restore redundancy"


def format_outage(outcome: FaultOutcome) -> str:
    """Format the median and the longest outage; empty for none."""
    row = fault_row(outcome)
    if row.worst.is_brief:
        return row.downtime_cell
    text = row.worst._replace(seconds=0.0).text
    after_s = median(trial.after_repair_s for trial in outcome.trials)
    if row.worst.ends == REPAIR and after_s >= SLOW_RECOVERY_S:
        text += f" + {_format_time(after_s)}"
    if row.down.ends != row.worst.ends:
        usual = row.down if row.down.is_brief else row.down._replace(seconds=0.0)
        text = f"{usual.text or '0 s'}, at worst {text}"
    elif relapse := describe_relapse(outcome):
        text = relapse.removeprefix("for ") + text
    return text


def list_split_brains(outcome: FaultOutcome) -> list[str]:
    """Format each store's longest split brain; a lasting one needs the repair or an operator."""
    longest = fault_row(outcome).two_masters
    if not longest.ends:
        return []
    if not outcome.two_masters_of:
        return [longest.text if longest.is_brief else "lasting"]
    times_s = _find_maxima(trial.two_masters_s_of for trial in outcome.trials)
    lasting = {store for trial in outcome.trials for store in trial.still_split}
    if not lasting and not longest.is_brief:
        lasting = {store for store in times_s if times_s[store] > max(times_s.values()) - LONG_S}
    stores = sorted(outcome.two_masters_of, key=lambda name: (name not in lasting, -times_s[name]))
    return _label_stores(
        {name: "lasting" if name in lasting else _format_time(times_s[name]) for name in stores}
    )


def list_lost_writes(outcome: FaultOutcome) -> list[str]:
    """Format the most writes that each store loses in a trial."""
    if outcome.writes_lost < 1:
        return []
    texts = dict.fromkeys(outcome.erased, "all data")
    for store, count in _find_maxima(trial.writes_lost_of for trial in outcome.trials).items():
        if count >= 1:
            texts.setdefault(store, short_number(round(count)))
    if outcome.several_stores and texts:
        return _label_stores(texts)
    return ["all data" if outcome.erased else short_number(round(outcome.writes_lost))]


def summarise_harms(outcome: FaultOutcome | None) -> str:
    """Return all harms of a fault in one cell, one to a line; None is a fault without a target."""
    if outcome is None:
        return "does not apply"
    row = fault_row(outcome)
    outage = format_outage(outcome)
    if row.share_suffix:
        outage += f" ({row.affected_users})"
    lines = [f"down {outage}" if outage else "no outage"]
    for label, texts in (
        ("split brain", list_split_brains(outcome)),
        ("lost writes", list_lost_writes(outcome)),
    ):
        if texts:
            lines.append(f"{label}: {', '.join(text.replace(': ', ' ') for text in texts)}")
    if row.unprotected and not row.is_lasting:
        lines.append(UNPROTECTED)
    return "\n".join(lines)


def describe_trials(designs: Sequence[DesignSpec], lasts_ns: int) -> str:
    """Return the title of a table of single faults: their duration, and who responds."""
    title = f"One fault of {format_seconds(to_seconds(lasts_ns))}"
    return title if any(design.operator for design in designs) else f"{title}, no operator"


def _format_time(seconds: float) -> str:
    return OutageDuration(SOME_TIME, seconds).rounded.text


def _find_maxima(trials: Iterable[Mapping[str, float]]) -> dict[str, float]:
    """Return the largest amount of each store, the largest first."""
    maxima: dict[str, float] = {}
    for amounts in trials:
        for store, amount in amounts.items():
            maxima[store] = max(amount, maxima.get(store, 0.0))
    return dict(sorted(maxima.items(), key=lambda item: -item[1]))


def _label_stores(texts: Mapping[str, str]) -> list[str]:
    lines = [f"{store}: {text}" for store, text in texts.items()]
    if len(lines) > MAX_STORES:
        lines[MAX_STORES:] = [f"and {len(lines) - MAX_STORES} more"]
    return lines
