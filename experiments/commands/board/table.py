"""The board's table of single faults, before and after a change, as JSON for the page.

Crashes and partitions are simulated first, once each, which takes about a second. Then all faults
are simulated as in `sengu faults`, at last also after a failover. The table is sent as it grows.
"""

import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from operator import itemgetter
from typing import Any, Final, NamedTuple

from sengu.experiments.assessment.assess import assess_faults
from sengu.experiments.assessment.differences.counterparts import match_faults
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.findings.finding import SHOWN, Finding
from sengu.experiments.assessment.findings.finding_builder import build_finding
from sengu.experiments.assessment.findings.ranking import rank_findings
from sengu.experiments.assessment.findings.weaknesses import list_weaknesses
from sengu.experiments.assessment.verdict.outcome_wording import describe_placement
from sengu.experiments.assessment.verdict.verdict import DesignVerdict, attend_verdict
from sengu.experiments.display.stages import ProgressDisplay
from sengu.experiments.outcomes.clauses import build_clause, hosts_of_masters
from sengu.experiments.outcomes.comparison import compare_results
from sengu.experiments.outcomes.failure_modes import (
    REPAIRED_NS,
    FailureMode,
    possible_faults,
)
from sengu.experiments.outcomes.fault import lose_host
from sengu.experiments.outcomes.fault_outcome import FaultOutcome, sort_worst_first
from sengu.experiments.outcomes.operator_trials import OperatorTrial, attend_outcomes
from sengu.experiments.outcomes.outcomes import FaultCase
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.result_words import (
    name_worst_share,
    write_downtime,
    write_duration,
    write_stores_suffix,
)
from sengu.experiments.outcomes.survey import survey_with
from sengu.experiments.outcomes.trial_summary import TrialSummary, summarise
from sengu.experiments.results.formatting import Formatter, format_seconds, short_number
from sengu.experiments.simulation.maps import MapInOrder
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.text.outcomes.fault_table import select_harmful
from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.experiments.api.designs import Design

Json = dict[str, Any]

_SEND_EVERY_S: Final = 0.3
"""Heuristic: the minimum interval between two updates of the table."""

_BLIP_S: Final = 2.0
"""Heuristic: a partial outage of at most this duration is ignored."""

_LONG_S: Final = 120.0
"""Heuristic: an outage of at least this duration is shown in the strong colour."""

_TYPICAL: Final = 0.8
"""Heuristic: a cell omits the worst trial if the median is at least this fraction of it."""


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


class _JudgedDesign(NamedTuple):
    """The verdict on a design, and the evaluator that has its trials."""

    evaluator: FixEvaluator
    verdict: DesignVerdict

    def find_row(self, mode: FailureMode, placement: Placement) -> FaultOutcome | None:
        """Return a row with all the trials of the verdict, if that has it."""
        rows = self.verdict.survival.cases
        by_placement = {row.placement: row.outcome for row in rows if row.outcome.mode == mode}
        return by_placement.get(placement)


class FaultTable:
    """The outcomes of single faults so far, for a design and optionally for its baseline."""

    def __init__(self, designs: Sequence[Design], send: Callable[[Json], object]) -> None:
        self._subjects = designs
        self._send = send
        self._designs = [design.spec for design in designs]
        self._outcomes: list[dict[str, FaultOutcome]] = [{} for _ in designs]
        self._attended: list[dict[OperatorTrial, bool]] = [{} for _ in designs]
        self._judged: list[_JudgedDesign] = []
        self._sent_s = 0.0

    def simulate(self, map_over: MapInOrder, seeds: range, profile: ProfileSpec) -> None:
        """Simulate the faults, and send the table as it grows."""
        faults = dict(enumerate(list_faults_in_order(design, profile) for design in self._designs))
        for side, modes in faults.items():
            first = [mode for mode in modes if mode.fault.kind in ("down", "cut")]
            self._simulate_faults(side, map_over, range(1), first, profile)
        self._send_table(findings=self._rank(profile))
        for side in reversed(faults):  # The baseline's results are usually in the cache.
            self._simulate_faults(side, map_over, seeds, faults[side], profile)

        for design, by_name in zip(self._subjects, self._outcomes, strict=True):
            outcomes = sort_worst_first(by_name.values())
            evaluator = FixEvaluator(
                design, map_over, outcomes, profile=profile, reporter=ProgressDisplay()
            )
            verdict = attend_verdict(assess_faults(evaluator).verdict, evaluator)
            self._judged.append(_JudgedDesign(evaluator, verdict))

        summary = self._judged[0].verdict.summary
        self._send_table(findings=self._rank(profile), verdict=summary, complete=True)

    def _simulate_faults(
        self,
        side: int,
        map_over: MapInOrder,
        seeds: range,
        faults: Sequence[FailureMode],
        profile: ProfileSpec,
    ) -> None:
        design = self._designs[side]
        by_name = self._outcomes[side]

        def add(outcome: FaultOutcome) -> None:
            # The answer of the first stage stands until this one has its own.
            earlier = by_name.get(outcome.fault, outcome)
            by_name[outcome.fault] = replace(outcome, yields_to_operator=earlier.yields_to_operator)
            if time.monotonic() - self._sent_s > _SEND_EVERY_S:
                self._send_table()

        outcomes = survey_with(map_over, design, faults, seeds, on_outcome=add)
        for outcome in attend_outcomes(map_over, design, profile, outcomes, self._attended[side]):
            by_name[outcome.fault] = outcome

    def _rank(self, profile: ProfileSpec) -> list[Json]:
        """Return the worst weaknesses, which the page shows until the annual estimate is ready."""
        weaknesses = list_weaknesses(self._designs[0], profile, self._outcomes[0].values())
        return [*map(serialise_finding, rank_findings(weaknesses)[:SHOWN])]

    def _send_table(self, *, complete: bool = False, **extra: object) -> None:
        rows = [*self._build_rows(complete=complete), *self._build_moved_rows()]
        rows.sort(key=itemgetter(0), reverse=True)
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
            current = outcomes[0]
            shown = self._select_trials(outcomes, INITIAL)
            harms = tuple(outcome and tuple(_list_harms(outcome)) for outcome in shown)
            if not any(harms) or not (current or complete):
                continue
            design, host = self._designs[0 if current else -1], fault.host or fault.target
            if fault.sort == "process" and (host, harms) in seen:
                continue  # The process fault has the same impact as the fault of its host.
            seen.add((fault.target, harms))
            finding = build_finding(current, design) if current else None
            is_compared = len(outcomes) > 1 and (complete or None not in outcomes)
            harm = max(outcome.severity for outcome in shown if outcome)
            row = {
                "fault": fault.name,
                "label": build_clause(fault, design).text,
                "target": host,
                "assumed": host in design.assumed_hosts,
                "cells": [outcome and _serialise_cell(outcome) for outcome in shown],
                "verdict": _judge_change(*shown) if is_compared else "",
                "finding": finding and serialise_finding(finding),
                "baseline_finding": self._explain_baseline(outcomes, INITIAL),
            }
            yield harm, row

    def _build_moved_rows(self) -> Iterator[tuple[tuple[float, ...], Json]]:
        """Yield (sort key, row) for each fault that a failover makes more harmful."""
        harmful: dict[tuple[FailureMode, Placement], DesignSpec] = {}
        for _, verdict in self._judged:
            table = verdict.survival.outcomes
            for outcome, placement in select_harmful(table):
                if placement != INITIAL:
                    harmful.setdefault((outcome.mode, placement), table.design)

        for (mode, placement), design in harmful.items():
            scenario = Scenario((), placement)
            outcomes = [
                evaluator.trials.replay_one(scenario, mode) for evaluator, _ in self._judged
            ]
            shown = self._select_trials(outcomes, placement)
            current = shown[0]
            finding = current and build_finding(current, self._designs[0], placement=placement)

            fault = mode.fault
            target = fault.host or fault.target
            suffix = describe_placement([fault], placement, design)
            row = {
                "fault": placement.qualify(fault.name, names_stores=len(design.stores) > 1),
                "label": build_clause(fault, design).text + suffix,
                "target": target,
                "assumed": target in design.assumed_hosts,
                "cells": [outcome and _serialise_cell(outcome, placement) for outcome in shown],
                "verdict": _judge_change(*shown) if len(shown) > 1 else "",
                "finding": finding and serialise_finding(finding),
                "baseline_finding": self._explain_baseline(shown, placement),
            }
            yield max(outcome.severity for outcome in shown if outcome), row

    def _explain_baseline(
        self, outcomes: Sequence[FaultOutcome | None], placement: Placement
    ) -> Json | None:
        """Return the finding of a fault in the baseline; None without one."""
        outcome = outcomes[1] if len(outcomes) > 1 else None
        finding = outcome and build_finding(outcome, self._designs[1], placement=placement)
        return serialise_finding(finding) if finding else None

    def _select_trials(
        self, outcomes: Sequence[FaultOutcome | None], placement: Placement
    ) -> list[FaultOutcome | None]:
        """Return a fault in each design, with the trials of its verdict and with an operator's."""
        selected = list(outcomes)
        for side, judged in enumerate(self._judged):
            outcome = outcomes[side]
            row = judged.find_row(outcome.mode, placement) if outcome else None
            if outcome and row and len(row.trials) > len(outcome.trials):
                outcome = row
            if outcome and outcome.yields_to_operator is None:
                (outcome,) = judged.evaluator.trials.attend([FaultCase(outcome, placement)])
            selected[side] = outcome
        return selected


def _list_harms(outcome: FaultOutcome) -> Iterator[tuple[str, str]]:
    """Yield each impact of a fault as (CSS classes, text)."""
    row = summarise(outcome)

    is_blip = (
        not row.can_affect_all_users
        and row.worst_outage.is_brief
        and row.worst_outage.seconds <= _BLIP_S
    )
    if row.worst_outage.ends and not is_blip:
        worst = row.worst_outage
        duration = write_downtime(row)
        if worst.is_brief:
            duration = _describe_spread(round(row.wait_s), worst.seconds, format_seconds)
        text = f"{name_worst_share(row)} down {duration}".strip()
        yield "down brief" if worst.is_brief and worst.seconds < _LONG_S else "down", text

    split = row.worst_split_brain
    if split.ends:
        duration = write_duration(split)
        if split.is_brief:
            duration = _describe_spread(round(row.split_brain_s), split.seconds, format_seconds)
        text = f"2 masters{write_stores_suffix(outcome)} {duration}"
        yield "split-brain brief" if split.is_brief else "split-brain", text

    if row.most_writes_lost:
        lost = _describe_spread(round(row.writes_lost), row.most_writes_lost, short_number)
        yield "lost-writes", f"{lost} lost"
    if row.is_unprotected:
        yield "at-risk", "no redundancy"


def _describe_spread(usual: float, worst: float, number: Formatter) -> str:
    """Write the median of a harm, as the outcome table does, and the worst trial if it differs."""
    if usual >= _TYPICAL * worst:
        return number(usual)
    return f"{number(usual)} (up to {number(worst)})" if usual else f"up to {number(worst)}"


def _serialise_cell(outcome: FaultOutcome, placement: Placement = INITIAL) -> Json:
    return {
        "harms": [*_list_harms(outcome)],
        "trial": _serialise_trial(outcome, outcome.worst_seed, placement),
    }


def _serialise_trial(outcome: FaultOutcome, seed: int, placement: Placement) -> Json:
    """Return what the page needs to play a trial, also in a later version of the design."""
    return {
        "orders": outcome.orders,
        "seed": seed,
        "placement": {"moves": [*placement.moves.items()], "is_temporary": placement.is_temporary},
        "operators": outcome.mode.operators,
    }


def parse_placement(fields: Json) -> Placement:
    """Return the placement of a trial that the page asks for."""
    moves = [(str(store), str(host)) for store, host in fields.get("moves", ())]
    if not moves:
        return INITIAL

    (store, host), *others = moves
    return Placement(store, host, tuple(others), bool(fields.get("is_temporary")))


def _make_finding_key(finding: Finding) -> str:
    """Return the key by which the page identifies a finding."""
    return "/".join((finding.when, finding.harm, f"{finding.per_year or 0:.2g}"))


def serialise_finding(finding: Finding, *, is_rated: bool = False) -> Json:
    """Return a finding for the page; ``is_rated`` is as for `format_findings`."""
    trial = _serialise_trial(finding.outcome, finding.seed, finding.placement)
    return {
        "key": _make_finding_key(finding),
        "heading": finding.heading if is_rated else finding.title,
        "details": finding.details,
        "trial": trial | {"label": finding.when} if finding.reason else None,
    }


def _judge_change(current: FaultOutcome | None, before: FaultOutcome | None) -> str:
    """Return "better", "worse", "trade-off" or "", by the rule of the outcome table."""
    if current is None:
        return ""

    new = TrialSummary(current)
    if before is None:
        return "worse" if new.harms else ""

    verdict = compare_results(TrialSummary(before), new).verdict
    return "" if verdict == "alike" else verdict
