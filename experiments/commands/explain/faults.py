"""A diagnosed fault: its hypotheses, and the log lines for and against them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from math import inf
from typing import Final, NamedTuple

from sengu.experiments.commands.explain.causes import (
    POSSIBLE,
    Kind,
    SuspectedCause,
    format_host,
)
from sengu.experiments.commands.explain.log_events import Event
from sengu.experiments.commands.explain.log_merge import Logs
from sengu.experiments.commands.explain.peers import Report
from sengu.experiments.phrases import join_words
from sengu.models.base.log_lines import LogLine

SIMULTANEOUS_S: Final = 3.0
"""Heuristic: hosts with the same timeout notice one fault within this time of each other."""

LAG_S: Final = 10.0
"""Heuristic: peers may report a fault this long after its end."""

SAME_FAULT_S: Final = 30.0
"""Heuristic: symptoms of the same kind on one host within this time count as one fault."""

_REFUSALS: Final = ("closed", "peer-refuses", "master-refuses", "refused")

PAUSE: Final = LogLine("pause", "")
"""A synthetic event for a gap in Patroni's periodic log lines."""


class Clue(NamedTuple):
    """A piece of evidence, with the line that shows it if there is one."""

    text: str
    event: Event | None = None


class Hypothesis(NamedTuple):
    """A possible cause, with the evidence for and against it."""

    cause: SuspectedCause
    support: Sequence[Clue]
    against: Sequence[Clue] = ()


class InferredFault(NamedTuple):
    """A fault with its hypotheses, best first; ``until_s`` is infinite if its end is not logged."""

    at_s: float
    until_s: float
    hypotheses: Sequence[Hypothesis]

    @property
    def cause(self) -> SuspectedCause:
        """The cause in the best hypothesis."""
        return self.hypotheses[0].cause

    def with_hosts(self, hosts: Iterable[str]) -> InferredFault:
        """Return the same fault on other hosts."""
        sorted_hosts = tuple(sorted(hosts))
        moved = [
            hypothesis._replace(cause=hypothesis.cause._replace(where=sorted_hosts))
            for hypothesis in self.hypotheses
        ]
        return self._replace(hypotheses=moved)

    def with_counterevidence(self, reason: str) -> InferredFault:
        """Return a copy with ``reason`` against every hypothesis, and no score above `POSSIBLE`."""
        hypotheses = [
            Hypothesis(
                cause._replace(sure=min(cause.sure, POSSIBLE)), support, [*against, Clue(reason)]
            )
            for cause, support, against in self.hypotheses
        ]
        return self._replace(hypotheses=hypotheses)

    def explains(self, report: Report) -> bool:
        """Return whether a report of an unreachable peer may be a consequence of this fault."""
        involved = not {report.subject, report.event.host}.isdisjoint(self.cause.where)
        if self.cause.kind == "network cut" and report.subject == report.event.host:
            return False
        return involved and self.at_s - SIMULTANEOUS_S <= report.at_s <= self.until_s + LAG_S


class CandidateCause(NamedTuple):
    """A candidate cause without hosts or time; ``against`` is the evidence against it."""

    kind: Kind
    program: str
    score: float
    against: str = ""


def make_fault(
    affected_hosts: Iterable[str],
    at_s: float,
    until_s: float,
    clues: Sequence[Clue],
    *candidates: CandidateCause,
) -> InferredFault:
    """Build a fault from candidate causes, best first, that share the same supporting evidence."""
    hosts, lasted_s = tuple(sorted(affected_hosts)), until_s - at_s if until_s < inf else None
    hypotheses = [
        Hypothesis(
            SuspectedCause(kind, hosts, at_s, program, lasted_s, score),
            clues,
            [Clue(against)] * bool(against),
        )
        for kind, program, score, against in candidates
    ]
    return InferredFault(at_s, until_s, hypotheses)


def merge_hosts(faults: Iterable[InferredFault]) -> list[InferredFault]:
    """Merge faults of one kind that begin on several hosts at once, e.g. due to shared storage."""
    merged: list[InferredFault] = []
    for fault in sorted(faults, key=lambda fault: fault.at_s):
        last, cause = merged[-1] if merged else None, fault.cause
        within_s = SAME_FAULT_S if cause.kind == "slow storage" else SIMULTANEOUS_S
        is_same_kind = last and (last.cause.kind, last.cause.program) == (cause.kind, cause.program)
        if last is None or not is_same_kind or fault.at_s - last.at_s > within_s:
            merged.append(fault)
            continue
        combined = last.with_hosts({*last.cause.where, *cause.where})
        merged[-1] = combined._replace(until_s=max(last.until_s, fault.until_s))
    return merged


def make_report_clues(reports: Sequence[Report]) -> list[Clue]:
    """Return the evidence that peers reported a host as unreachable."""
    lines = [report for report in reports if report.event.line is not PAUSE]
    clues = [Clue("Patroni on that host stopped logging for a while")] * (len(lines) < len(reports))
    if lines:
        reporters = join_words(sorted({format_host(report.event.host) for report in lines}))
        clues.insert(
            0, Clue(f"{reporters} reported {lines[0].subject} unreachable", lines[0].event)
        )
    return clues


def find_refusal(logs: Logs, host: str, at_s: float) -> Clue | None:
    """Return a refused connection as evidence that the host was up but a program was down."""
    lines = (event for event in logs.events if event.line.event in _REFUSALS and event.host != host)
    line = next((event for event in lines if -LAG_S < event.at_s - at_s < SIMULTANEOUS_S), None)
    return line and Clue("a peer's connection was closed or refused, so the host was up", line)
