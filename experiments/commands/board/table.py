"""The board's table of single faults, before and after a change, as JSON for the page.

Crashes and partitions are simulated first, once each, which takes about a second. Then all faults
are simulated with as many trials as in `sengu faults`. The table is sent as results arrive.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from operator import itemgetter
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.fmea.analysis import find_weaknesses
from sengu.experiments.fmea.differences.changes import Change
from sengu.experiments.fmea.differences.counterparts import match_faults
from sengu.experiments.fmea.differences.evaluator import FixEvaluator
from sengu.experiments.fmea.findings.finding import SHOWN, Finding
from sengu.experiments.fmea.findings.finding_builder import build_finding
from sengu.experiments.fmea.findings.ranking import rank_findings
from sengu.experiments.fmea.findings.weaknesses import list_weaknesses
from sengu.experiments.fmea.trials.clauses import build_clause, hosts_of_masters
from sengu.experiments.fmea.trials.failure_modes import (
    REPAIRED_NS,
    FailureMode,
    possible_faults,
)
from sengu.experiments.fmea.trials.fault import lose_host
from sengu.experiments.fmea.trials.fault_row import fault_row
from sengu.experiments.fmea.trials.survey import FaultOutcome, survey_with
from sengu.experiments.fmea.verdict.verdict import design_verdict
from sengu.experiments.results.formatting import short_number

if TYPE_CHECKING:
    from sengu.experiments.api.designs import Design
    from sengu.experiments.simulation.maps import MapInOrder
    from sengu.experiments.spec.profile import ProfileSpec
    from sengu.models.assembly.design.design import DesignSpec

Json = dict[str, Any]

_SEND_EVERY_S: Final = 0.3
"""Heuristic: the minimum interval between two updates of the table."""

_BLIP_S: Final = 2.0
"""Heuristic: a partial outage of at most this duration is ignored."""

_LONG_S: Final = 120.0
"""Heuristic: an outage of at least this duration is shown in the strong colour."""

_TYPICAL: Final = 0.8
"""Heuristic: a cell shows only the longest outage if the median is at least this fraction of it."""

_VERDICTS: Final = {(-1,): "better", (1,): "worse", (-1, 1): "trade-off", (): ""}
"""The verdict by the directions in which a fault's impacts changed: -1 is less harm, 1 is more."""


def list_faults_in_order(design: DesignSpec, profile: ProfileSpec) -> list[FailureMode]:
    """Return all single faults in the order of simulation: masters, sites, links, the rest."""
    masters = {*map(lose_host, hosts_of_masters(design))}

    def priority(mode: FailureMode) -> tuple[bool, ...]:
        fault = mode.fault
        return (
            fault not in masters,
            fault.sort != "site",
            fault.kind != "cut",
            fault.sort == "process",
        )

    return sorted(possible_faults(design, REPAIRED_NS, profile), key=priority)


class FaultTable:
    """The outcomes of single faults so far, for a design and optionally for its baseline."""

    def __init__(self, designs: Sequence[Design], send: Callable[[Json], object]) -> None:
        self._subject, self._send = designs[0], send
        self._designs = [design.spec for design in designs]
        self._outcomes: list[dict[str, FaultOutcome]] = [{} for _ in designs]
        self._sent_s = 0.0

    def simulate(self, map_over: MapInOrder, seeds: range, profile: ProfileSpec) -> None:
        """Simulate the faults, and send the table as it grows."""
        faults = dict(enumerate(list_faults_in_order(design, profile) for design in self._designs))
        for side, modes in faults.items():
            first = [mode for mode in modes if mode.fault.kind in ("down", "cut")]
            self._simulate_faults(side, map_over, range(1), first)
        self._send_table(findings=self._rank(profile))
        for side in reversed(faults):  # The baseline's results are usually in the cache.
            self._simulate_faults(side, map_over, seeds, faults[side])
        outcomes = [*self._outcomes[0].values()]
        evaluator = FixEvaluator(self._subject, map_over, outcomes, profile=profile)
        weaknesses, files = find_weaknesses(evaluator, outcomes), self._subject.deployment
        verdict = design_verdict(self._designs[0], outcomes, weaknesses, files=files)
        self._send_table(findings=self._rank(profile), verdict=verdict.summary, complete=True)

    def _simulate_faults(
        self, side: int, map_over: MapInOrder, seeds: range, faults: Sequence[FailureMode]
    ) -> None:
        def add(outcome: FaultOutcome) -> None:
            self._outcomes[side][outcome.fault] = outcome
            if time.monotonic() - self._sent_s > _SEND_EVERY_S:
                self._send_table()

        survey_with(map_over, self._designs[side], faults, seeds, on_outcome=add)

    def _rank(self, profile: ProfileSpec) -> list[Json]:
        """Return the worst weaknesses, which the page shows until the annual estimate is ready."""
        weaknesses = list_weaknesses(self._designs[0], profile, self._outcomes[0].values())
        return [*map(serialise_finding, rank_findings(weaknesses)[:SHOWN])]

    def _send_table(self, *, complete: bool = False, **extra: object) -> None:
        rows = sorted(self._build_rows(complete=complete), key=itemgetter(0), reverse=True)
        self._send(
            {
                "rows": [row for _, row in rows],
                "tried": len(self._outcomes[0]),
                "complete": complete,
            }
            | extra
        )
        self._sent_s = time.monotonic()

    def _build_rows(self, *, complete: bool) -> Iterator[tuple[tuple[float, ...], Json]]:
        """Yield (sort key, row) for each harmful fault; the key is the fault's worst impact.

        Until the table is complete, the outcome in one of the designs may still be pending.
        """
        results = [outcomes.values() for outcomes in self._outcomes]
        seen = set()
        for (fault,), outcomes in match_faults([*zip(self._designs, results, strict=True)]):
            current, before = (*outcomes, None)[:2]
            harms = tuple(outcome and tuple(_list_harms(outcome)) for outcome in outcomes)
            if not any(harms) or not (current or complete):
                continue
            design, host = self._designs[0 if current else -1], fault.host or fault.target
            if fault.sort == "process" and (host, harms) in seen:
                continue  # The process fault has the same impact as the fault of its host.
            seen.add((fault.target, harms))
            finding = build_finding(current, design) if current else None
            is_compared = len(outcomes) > 1 and (complete or None not in outcomes)
            harm = max(outcome.severity for outcome in outcomes if outcome)
            row = {
                "fault": fault.name,
                "label": build_clause(fault, design).text,
                "target": host,
                "assumed": host in design.assumed_hosts,
                "cells": [outcome and _serialise_cell(outcome) for outcome in outcomes],
                "verdict": _judge_change(before, current) if is_compared else "",
                "finding": finding and serialise_finding(finding),
            }
            yield harm, row


def _list_harms(outcome: FaultOutcome) -> Iterator[tuple[str, str]]:
    """Yield each impact of a fault as (CSS classes, text)."""
    row = fault_row(outcome)
    is_blip = not row.affects_all_users and row.worst.is_brief and row.worst.seconds <= _BLIP_S
    if row.worst.ends and not is_blip:
        typical, worst = row.down, row.worst
        is_typical = typical.ends == worst.ends and typical.seconds >= _TYPICAL * worst.seconds
        text = f"{row.share} down {worst.text if is_typical else row.downtime_cell}".strip()
        yield "down brief" if worst.is_brief and worst.seconds < _LONG_S else "down", text
    if row.two_masters.ends:
        text = f"2 masters{row.stores_suffix} {row.two_masters.text}"
        yield "split-brain brief" if row.two_masters.is_brief else "split-brain", text
    if row.writes_lost:
        yield "lost-writes", f"{short_number(row.writes_lost)} lost"
    if row.unprotected:
        yield "at-risk", "no redundancy"


def _serialise_cell(outcome: FaultOutcome) -> Json:
    return {"harms": [*_list_harms(outcome)], "orders": outcome.orders, "seed": outcome.worst_seed}


def make_finding_key(finding: Finding) -> str:
    """Return the key by which the page identifies a finding."""
    return "/".join((finding.when, finding.harm, finding.frequency))


def serialise_finding(finding: Finding, *, is_rated: bool = False) -> Json:
    """Return a finding for the page, without its fix; ``is_rated`` is as for `format_findings`."""
    return {
        "key": make_finding_key(finding),
        "heading": finding.heading if is_rated else finding.title,
        "details": finding.details,
    }


def _judge_change(before: FaultOutcome | None, current: FaultOutcome | None) -> str:
    """Return "better", "worse", "trade-off", or "" if the fault is unchanged or gone."""
    if current is None:
        return ""
    directions = {*Change(current.fault, before, current).columns}
    if before is not None and not any(fault_row(side).worst.is_brief for side in (before, current)):
        more_users = current.unserved.share - before.unserved.share
        directions.add((more_users > 0) - (more_users < 0))
    return _VERDICTS[tuple(sorted(directions - {0}))]
