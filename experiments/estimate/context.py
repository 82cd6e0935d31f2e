"""``study-context.json``: what a study's answer needs beyond its inputs and tables.

With this file, a reopened study says what the new one said. A study without it has the defaults.
"""

import json
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import Any

import numpy as np

from sengu.experiments.errors import StudyRefused
from sengu.experiments.estimate.analysis.loads import Balance
from sengu.experiments.estimate.annual.harm import Floats
from sengu.experiments.estimate.failover_outages import FailoverOutages
from sengu.experiments.migration.context import migrate_context
from sengu.experiments.results.atomic_write import atomic_replace
from sengu.experiments.results.checksums import digest
from sengu.experiments.results.metrics import LONG_SPLIT_BRAIN_S
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.study.spec_json import SPEC
from sengu.experiments.study.storage import CONTEXT, read_json_object, skip_if_read_only
from sengu.models.base.spec.remarks import warn_once
lazy from sengu.experiments.estimate.fault_trials import (
    ComparedFault,
    FaultTrials,
    LossVerdicts,
)

# Unlike a field's annotation, an alias does not load the module that it names.
type _Losses = Mapping[str, LossVerdicts]
type _Faults = Sequence[ComparedFault]


@dataclass(frozen=True)
class StudyContext:
    """The choices and measurements that shape a study's answer, but none of its runs.

    Attributes:
        long_split_brain_s: the threshold of the split-brain risk.
        current: for a sweep, each parameter's unchanged value, if that is among the swept values.
        metrics: for a sweep, the requested metrics, as ``--metric`` names them.
        needs_outages: whether the single faults are still to be tried.
        outages, losses, compared, fatal: for a sweep or a comparison, the `FaultTrials`.
        fatal_today: for a sweep that omits the unchanged design, the hosts whose death is fatal
            in that; ``later_fatal_today`` has those that are fatal only after a failover.
        needs_loads: whether ``loads`` are still to be measured.
        loads: for a sweep of the annual model, the load on the instances at each point.
        titles: for several designs, the title of each one that has its own.
        base: for a sweep, the name of its design.
        paths: for a sweep, the varied keys.
        caption: for a sweep of a changed or untitled design, the text that replaces its title.
    """

    long_split_brain_s: float = LONG_SPLIT_BRAIN_S
    current: Mapping[str, str] = field(default_factory=dict)
    metrics: tuple[str, ...] = ()
    needs_outages: bool = False
    outages: FailoverOutages | None = None
    losses: _Losses = field(default_factory=dict)
    compared: _Faults = ()
    fatal: _Faults = ()
    fatal_today: Sequence[str] | None = None
    later_fatal_today: Sequence[str] | None = None
    needs_loads: bool = False
    loads: tuple[Balance, ...] = ()
    titles: Mapping[str, str] = field(default_factory=dict)
    base: str = ""
    paths: tuple[str, ...] = ()
    caption: str = ""

    def with_trials(self, trials: FaultTrials) -> StudyContext:
        """Return the context with the results of the single faults."""
        return replace(self, needs_outages=False, **trials._asdict())

    def with_threshold(self, long_split_brain_s: float | None) -> StudyContext:
        """Return the context with another threshold of the risk; None changes nothing."""
        if long_split_brain_s is None:
            return self
        return replace(self, long_split_brain_s=long_split_brain_s)


def save_context(
    directory: Path, context: StudyContext, document: Mapping[str, Any] | None = None
) -> None:
    """Save the context beside ``spec.json``; raises StudyError if that fails.

    ``document`` has the contents of that file, if it is still to be written.
    """
    with skip_if_read_only(directory):
        if context == StudyContext():
            (directory / CONTEXT).unlink(missing_ok=True)
            return
        values = asdict(replace(context, compared=(), fatal=()))
        values["compared"] = [row.to_json() for row in context.compared]
        values["fatal"] = [row.to_json() for row in context.fatal]
        if context.outages is not None:
            values["outages"] = _write_outages(context.outages)
        for key in ("losses", "compared", "fatal", "titles"):
            if not values[key]:
                del values[key]
        document = document or read_json_object(directory / SPEC)
        values["checksum"] = _compute_checksum(document, values)
        with atomic_replace(directory / CONTEXT, synced=True) as path:
            path.write_text(json.dumps(values) + "\n")


def read_context(directory: Path) -> StudyContext:
    """Return the saved context. A damaged or foreign file gives a warning, and the defaults."""
    path = directory / CONTEXT
    try:
        values = read_json_object(path)
        checksum = values.pop("checksum", None)
        if checksum != _compute_checksum(read_json_object(directory / SPEC), values):
            raise StudyRefused(f"{path} was edited, or belongs to another study")
    except FileNotFoundError:
        return StudyContext()
    except StudyRefused as error:
        warn_once(f"{error}; ignoring it. To restore it, repeat the command that ran the study")
        return StudyContext()

    values = migrate_context(values, read_json_object(directory / SPEC))
    return StudyContext(
        long_split_brain_s=values["long_split_brain_s"],
        current=values["current"],
        metrics=tuple(values["metrics"]),
        needs_outages=values["needs_outages"],
        outages=_read_outages(values["outages"]),
        losses={name: LossVerdicts(*lists) for name, lists in values.get("losses", {}).items()},
        compared=tuple(map(ComparedFault.from_json, values["compared"])),
        fatal=tuple(map(ComparedFault.from_json, values["fatal"])),
        fatal_today=values.get("fatal_today"),
        later_fatal_today=values.get("later_fatal_today"),
        needs_loads=values["needs_loads"],
        loads=tuple(map(_read_balance, values["loads"])),
        titles=values.get("titles", {}),
        base=values["base"],
        paths=tuple(values["paths"]),
        caption=values["caption"],
    )


def _write_outages(outages: FailoverOutages) -> dict[str, Any]:
    values = outages._asdict()
    for key in ("seconds", "write_seconds"):
        values[key] = {name: trials.tolist() for name, trials in values[key].items()}
    return values


def _read_outages(stored: Mapping[str, Any] | None) -> FailoverOutages | None:
    if stored is None:
        return None

    def read_trials(key: str) -> dict[str, Floats]:
        return {name: np.array(trials) for name, trials in stored[key].items()}

    return FailoverOutages(
        host=stored["host"],
        seconds=read_trials("seconds"),
        other_fatal_hosts=stored["other_fatal_hosts"],
        store=stored["store"],
        write_seconds=read_trials("write_seconds"),
        later_fatal_hosts=stored["later_fatal_hosts"],
    )


def _read_balance(stored: Mapping[str, Any]) -> Balance:
    names = ("busiest_percent", "takeover_per_s", "overload_minutes")
    intervals = {name: Interval(**stored[name]) for name in names if stored[name]}
    return Balance(**{**stored, **intervals})


def _compute_checksum(document: Mapping[str, Any], values: Mapping[str, Any]) -> str:
    """Hash the values with the study's inputs, except those that change when it is extended."""
    inputs = [document.get(key) for key in ("seed", "points", "designs", "profiles")]
    return digest(json.dumps([inputs, values]).encode())
