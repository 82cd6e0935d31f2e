"""Group log events into incidents, and pick the fault that best explains each one."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import pairwise, permutations
from math import inf
from typing import TYPE_CHECKING, Final

from sengu.experiments.commands.explain.causes import LIKELY, Kind, SuspectedCause
from sengu.experiments.commands.explain.client_errors import (
    CONTINUOUS_S,
    ErrorPeriod,
    find_error_periods,
)
from sengu.experiments.commands.explain.diagnosis import diagnose
from sengu.experiments.commands.explain.faults import Clue, Hypothesis, InferredFault
from sengu.experiments.commands.explain.interruptions import (
    Interruption,
    find_interruptions,
    find_synchronous_replica,
)
from sengu.experiments.commands.explain.log_events import (
    PROGRAMS,
    STORES,
    Event,
    Span,
    merge_spans,
)
from sengu.experiments.commands.explain.log_merge import Logs
from sengu.experiments.commands.explain.peers import PRIMARY, Peers
from sengu.experiments.commands.explain.primaries import (
    PrimaryTenure,
    find_primary_at,
    find_tenures,
    is_unlock_without_promotion,
)
from sengu.experiments.commands.explain.stages import compute_stage_lengths, find_failover_steps
from sengu.models.application.log_lines import CAUSE_MESSAGES
from sengu.models.base.stores.stages import Stage

if TYPE_CHECKING:
    from sengu.experiments.commands.explain.inferred_design import InferredDesign
    from sengu.experiments.commands.explain.simulation_check import Fit

MIN_OUTAGE_S: Final = 0.5
"""Heuristic: a shorter period is not reported as the length of an outage."""

MARGIN_S: Final = 60.0
"""Log lines within this time before and after an incident are included in the incident."""

_INCIDENT_GAP_S: Final = 120.0
"""Heuristic: symptoms that are at most this far apart belong to the same incident."""

_SKEWED_INCIDENT_GAP_S: Final = 600.0
"""Heuristic: the longer gap that is used if a clock is uncertain, as skew can split an incident."""

_DETECTION_S: Final = 35.0
"""Heuristic: servers may log a fault this long after clients do."""

_SETTLING_S: Final = 10.0
"""Heuristic: a new cluster serves its clients this long after its last program has started."""

_FAILOVERS: Final = ("+elected-leader", "+switch-master", "primary-left")
"""Lines that show a failover even without the logs of the servers."""

_KIND_BY_CLIENT_ERROR: Final[dict[str, Kind]] = {
    "overloaded": "no connections",
    "full disk": "disk full",
    "full memory": "memory full",
}


@dataclass(frozen=True)
class Incident:
    """One incident; times are seconds since 1970.

    Observed:
        window: the time from its first symptom to its last.
        errors: the periods in which clients logged errors.
        stalls: the periods in which server logs show that no write could commit.
        reigns: the tenures of the primaries, clipped to the incident.
        overlaps: (demoted, surviving) pairs of tenures in which two servers were primary at once.
        events: the lines from a minute before to a minute after.
        moments: when each step of the first failover was logged.

    Inferred:
        faults: all faults in order, with their hypotheses.
        main: the fault that best explains the outage.
        affects_writes: False if the fault affected no server that writes depend on.
        stood: the design as it stood at the time of the incident; None without configuration.
        fit: the simulation of the best hypothesis, if it reproduces the logs.
        rejected: the hypotheses whose simulation contradicts the logs.
        unseen: the suspected hosts that have no log.
    """

    window: Span
    errors: Sequence[ErrorPeriod]
    stalls: Sequence[Interruption]
    reigns: Sequence[PrimaryTenure]
    overlaps: Sequence[tuple[PrimaryTenure, PrimaryTenure]]
    events: Sequence[Event] = field(repr=False)
    moments: dict[str, float]
    faults: Sequence[InferredFault] = field(repr=False)
    main: InferredFault | None = field(repr=False, default=None)
    affects_writes: bool = True
    stood: InferredDesign | None = field(repr=False, default=None)
    fit: Fit | None = field(repr=False, default=None)
    rejected: Sequence[Hypothesis] = field(repr=False, default=())
    unseen: Sequence[str] = ()

    by_defaults = False
    """Always false: lengths never use assumed settings. Kept for compatibility with 0.4.0."""

    @property
    def _client_spans(self) -> list[Span]:
        spans = merge_spans(((period.start_s, period.end_s) for period in self.errors), 0.0)
        return [span for span in spans if span[1] - span[0] >= MIN_OUTAGE_S] or spans

    @property
    def _server_spans(self) -> list[Span]:
        return merge_spans(((stall.start_s, stall.end_s) for stall in self.stalls), 0.0)

    @property
    def inferred(self) -> bool:
        """Whether the outage length comes from server logs rather than client logs."""
        server_s = _sum_durations_s(self._server_spans)
        return not self.errors or server_s > _sum_durations_s(self._client_spans)

    @property
    def interruptions(self) -> list[Span]:
        """The periods in which requests failed, according to client or server logs.

        The source that shows more downtime is used. The two are not added, because clock skew
        could make a period count twice. Two periods are merged if the other source shows failures
        throughout the gap between them.
        """
        servers, clients = self._server_spans, self._client_spans
        spans, others = (servers, clients) if self.inferred else (clients, servers)
        pauses = (
            (before[1], after[0])
            for before, after in pairwise(spans)
            if any(
                a - CONTINUOUS_S <= before[1] and after[0] <= b + CONTINUOUS_S for a, b in others
            )
        )
        return merge_spans([*spans, *pauses], 0.0)

    @property
    def down_s(self) -> float:
        """A lower bound on the outage, in seconds; 0 if the logs do not show its length."""
        return _sum_durations_s(self.interruptions)

    @property
    def start_s(self) -> float:
        """The start of the first interruption, or else the first symptom of the incident."""
        return (self.interruptions or [self.window])[0][0]

    @property
    def end_s(self) -> float:
        """The end of the last interruption, or else the last symptom of the incident."""
        return (self.interruptions or [self.window])[-1][1]

    @property
    def goes_on(self) -> bool:
        """Whether the outage is still in progress: the logs end without a primary."""
        return any(stall.ended is None for stall in self.stalls)

    @property
    def began_earlier(self) -> bool:
        """Whether the outage may predate the first error, since no wait time is logged."""
        first = (period for period in self.errors if period.start_s == self.start_s)
        return not any(period.runs[0].waited_s for period in first)

    @property
    def unnoticed(self) -> bool:
        """Whether the primary was replaced while no client logged an error."""
        return "promoted" in self.moments and not self.errors

    @property
    def stages(self) -> dict[Stage, float]:
        """The seconds between the logged steps of the first failover."""
        return compute_stage_lengths(
            self.moments, _find_errors_at_failover(self.errors, self.moments)
        )

    @property
    def drivers(self) -> list[str]:
        """The drivers' error messages, the most frequent first."""
        counts = Counter[str]()
        for run in (run for period in self.errors for run in period.runs):
            counts[run.kind.words] += run.errors
        return [message for message, _ in counts.most_common()]

    @property
    def said(self) -> set[str]:
        """The drivers' error messages as a set."""
        return {*self.drivers}

    @property
    def cause(self) -> SuspectedCause:
        """The best hypothesis for the main fault."""
        return self.main.cause if self.main else SuspectedCause("unknown", sure=0.0)

    @property
    def others(self) -> list[tuple[SuspectedCause, float]]:
        """The alternative causes of the main fault, with their scores."""
        rest = self.main.hypotheses[1:] if self.main else ()
        return [(hypothesis.cause, hypothesis.cause.sure) for hypothesis in rest]

    @property
    def before(self) -> list[SuspectedCause]:
        """The causes of the faults that preceded the main fault."""
        return [fault.cause for fault in self.faults[: self._main_index]]

    @property
    def then(self) -> list[SuspectedCause]:
        """The causes of the faults that followed the main fault."""
        return [fault.cause for fault in self.faults[self._main_index + 1 :]]

    @property
    def _main_index(self) -> int:
        return self.faults.index(self.main) if self.main else -1

    @property
    def lost(self) -> bool:
        """Whether data was lost: a Redis master restarted empty, and a replica resynced from it."""
        if self.cause.kind not in ("program killed", "host lost") or self.cause.sure < LIKELY:
            return False
        empty_s = inf
        for event in self.events:
            if event.at_s < (self.cause.at_s or inf) - 1.0:
                continue
            if event.host not in self.cause.where:
                if event.line.event == "full-resync" and event.at_s > empty_s:
                    return "promoted" not in self.moments
            elif event.line.event == "loaded" and event.fields.get("keys") != "0":
                return False
            elif (event.program, event.line.means) == ("redis", "leads"):
                empty_s = event.at_s
        return False

    @property
    def two_masters(self) -> list[Span]:
        """The periods in which two primaries probably accepted writes, as both were running."""
        running = {
            host
            for cause in (fault.cause for fault in self.faults if fault.cause.sure >= LIKELY)
            if cause.kind == "network cut" or cause.program in ("patroni", "store")
            for host in cause.where
        }
        spans = (
            (max(demoted.start_s, survivor.start_s), demoted.end_s)
            for demoted, survivor in self.overlaps
            if demoted.host in running or demoted.start_s > survivor.start_s
        )
        return merge_spans(spans, 0.0)


def _sum_durations_s(spans: Sequence[Span]) -> float:
    return sum(end_s - start_s for start_s, end_s in spans)


def _find_errors_at_failover(
    errors: Sequence[ErrorPeriod], moments: dict[str, float]
) -> Span | None:
    """Return the period of client errors in which the failover began."""
    first_s = min(moments.values(), default=inf)
    spans = merge_spans(((period.start_s, period.end_s) for period in errors), 0.0)
    return next((span for span in spans if span[0] <= first_s <= span[1]), None)


class IncidentFinder:
    """A detector of incidents in merged logs.

    Attributes:
        unrelated_errors: client errors that nothing links to a data store.
        start_up_errors: client errors from the first start of the cluster.
    """

    def __init__(self, logs: Logs) -> None:
        self.logs, self.peers = logs, Peers(logs)
        self.tenures = find_tenures(logs, self.peers)
        reports = [
            report._replace(subject=find_primary_at(self.tenures, report.at_s))
            if report.subject == PRIMARY
            else report
            for report in self.peers.find_reports()
        ]
        self._faults = [*map(self._locate_switchover, diagnose(logs, reports))]
        self._stalls = find_interruptions(logs, self.peers, self.tenures, reports)
        self._symptoms = [*self._find_server_symptoms()]
        has_servers = logs.find_hosts_running(*(program.name for program in PROGRAMS[:-1]))
        fault_times = [at_s for span in self._symptoms for at_s in span] if has_servers else None
        errors, self.unrelated_errors = find_error_periods(logs.errors, fault_times)
        self.start_up_errors = [*filter(self._is_start_up, errors)]
        self._errors = [period for period in errors if not self._is_start_up(period)]

    def _locate_switchover(self, fault: InferredFault) -> InferredFault:
        """Attribute a switchover to the primary, regardless of which host logged the request."""
        if fault.cause.program != "store":
            return fault
        primary = find_primary_at(self.tenures, fault.at_s - 1.0)
        return fault.with_hosts([primary] if primary != PRIMARY else [])

    def _is_start_up(self, period: ErrorPeriod) -> bool:
        """Return whether the errors began as a new cluster started, and ended before any fault."""
        if not self.tenures or (formed_s := self.tenures[0].start_s) == -inf:
            return False
        if any(start_s < period.end_s + _SETTLING_S for start_s, _ in self._symptoms):
            return False
        first_lines_s = (self.logs.activity.times(source)[0] for source in self.logs.activity)
        started_s = max(at_s for at_s in first_lines_s if at_s < formed_s + _INCIDENT_GAP_S)
        return period.start_s < started_s + _SETTLING_S

    def _find_server_symptoms(self) -> Iterator[Span]:
        yield from ((fault.at_s, fault.at_s) for fault in self._faults)
        yield from ((stall.start_s, stall.end_s) for stall in self._stalls)
        for tenure in self.tenures[1:]:
            if tenure.began and tenure.began.program != "galera":
                yield tenure.start_s, tenure.start_s
        for event in self.logs.events:
            if event.line.event in _FAILOVERS or self._loses_synchronous_replica(event):
                yield event.at_s, event.at_s

    def _loses_synchronous_replica(self, event: Event) -> bool:
        """Return whether PostgreSQL lost its synchronous replica, which silently blocks commits."""
        is_change = event.line.event in ("synchronous", "loses-standby")
        if event.program != "postgresql" or not is_change:
            return False
        old = find_synchronous_replica(self.logs, self.peers, event.host, event.at_s)
        return old not in ("", self.peers.resolve(event.fields.get("standby", "")))

    def incidents(self) -> list[Incident]:
        """Return the incidents in order, including those that affected no writes."""
        errors = [(period.start_s, period.end_s) for period in self._errors]
        gap_s = _SKEWED_INCIDENT_GAP_S if self.logs.clocks.uncertain else _INCIDENT_GAP_S
        windows = merge_spans([*self._symptoms, *errors], gap_s)
        # A single client error without any symptom on a server is not an incident.
        symptoms = [
            *self._symptoms,
            *(span for span in errors if span[1] - span[0] >= MIN_OUTAGE_S),
        ]
        return [
            self._build_incident((start_s, end_s))
            for start_s, end_s in windows
            if any(start_s <= at_s <= end_s for at_s, _ in symptoms)
        ]

    def _build_incident(self, window: Span) -> Incident:
        start_s, end_s = window
        errors = [period for period in self._errors if start_s <= period.start_s <= end_s]
        stalls = [stall for stall in self._stalls if start_s <= stall.start_s <= end_s]
        faults = [
            fault for fault in self._faults if fault.at_s <= end_s and fault.until_s >= start_s
        ]
        ends_s = (fault.until_s for fault in faults if fault.until_s < end_s + 5 * MARGIN_S)
        from_s = max(start_s - MARGIN_S, self.logs.activity.first_s)
        until_s = min(max([end_s, *ends_s]) + MARGIN_S, self.logs.activity.last_s)
        events = [event for event in self.logs.events if from_s <= event.at_s <= until_s]
        tenures = [
            tenure._replace(
                start_s=max(tenure.start_s, from_s), end_s=min(max(tenure.end_s, from_s), until_s)
            )
            for tenure in self.tenures
            if tenure.start_s <= until_s
            if tenure.end_s >= start_s or tenure.host == find_primary_at(self.tenures, start_s)
        ]
        reliable_events = [
            event
            for event in events
            if event.at_s >= start_s - 1.0 and event.host not in self.logs.clocks.uncertain
            if not is_unlock_without_promotion(self.logs, event)
        ]
        moments = find_failover_steps(reliable_events, find_primary_at(self.tenures, start_s))
        error_span = _find_errors_at_failover(errors, moments)
        if error_span and error_span[1] > max(moments.values()) - 1.0:
            moments["reconnected"] = error_span[1]
        faults = faults or [*_infer_faults_from_errors(errors)]
        overlaps = [
            (demoted, survivor)
            for demoted, survivor in permutations(tenures, 2)
            if demoted.gave_up
            and demoted.ended
            and demoted.ended.program in ("redis", "postgresql")
            if max(demoted.start_s, survivor.start_s) + 1.0 < demoted.end_s <= survivor.end_s
            if self.logs.clocks.uncertain.isdisjoint((demoted.host, survivor.host))
        ]
        incident = Incident(window, errors, stalls, tenures, overlaps, events, moments, faults)
        return self._select_main_fault(incident)

    def _select_main_fault(self, incident: Incident) -> Incident:
        """Select the main fault, preferring a critical one that overlaps the longest outage."""
        spans, steps = incident.interruptions, [*incident.moments.values()]
        longest = sorted(spans, key=lambda span: span[0] - span[1])[:1]
        symptoms_s = [start_s for start_s, end_s in longest if end_s - start_s >= MIN_OUTAGE_S]
        symptoms_s = symptoms_s or steps or [start_s for start_s, _ in spans]
        impact_s = min(symptoms_s, default=incident.window[1])
        faults = [*incident.faults]
        earlier = [fault for fault in faults if fault.at_s <= impact_s + _DETECTION_S]
        critical = [fault for fault in earlier if self._is_critical(fault, impact_s)]
        if not earlier:
            return incident
        if not symptoms_s:
            main = (critical or earlier)[0]
        elif recent := [fault for fault in critical if fault.until_s >= impact_s - _DETECTION_S]:
            ongoing = [fault for fault in recent if fault.until_s >= impact_s - 5.0] or recent
            primary = find_primary_at(self.tenures, impact_s - 1.0)
            main = next((fault for fault in ongoing if primary in fault.cause.where), ongoing[0])
        elif len(faults) == 1:
            reason = "nothing links this fault to the outage, so the cause may be another one"
            main = faults[0] = faults[0].with_counterevidence(reason)
        else:
            main = min(earlier, key=lambda fault: abs(fault.at_s - impact_s))
        unseen = [host for host in main.cause.where if host not in self.logs.by_host]
        # Faults of several replicas can break a quorum, or leave too few replicas for a commit.
        affects_writes = (
            bool(symptoms_s or critical) or len({fault.cause.where for fault in faults}) > 1
        )
        return replace(
            incident, faults=faults, main=main, affects_writes=affects_writes, unseen=unseen
        )

    def _is_critical(self, fault: InferredFault, impact_s: float) -> bool:
        """Return whether a fault may have affected a server that writes depend on."""
        cause, at_s = fault.cause, min(fault.at_s, impact_s) - 1.0
        if not cause.where or cause.program in ("store", "haproxy", "keepalived"):
            return True
        primary = find_primary_at(self.tenures, at_s)
        if primary not in self.logs.by_host or self.logs.find_hosts_running("galera"):
            host_events = self.logs.by_host.get(cause.where[0], ())
            was_replica = any(
                event.line.means == "follows" and event.at_s < at_s for event in host_events
            )
            return cause.kind != "planned work" or not was_replica
        if self.logs.find_hosts_running("mysql") and cause.kind != "planned work":
            return True  # a silent member of a group delays commits, too
        if len(cause.where) > 1 and cause.kind != "network cut":
            return True
        replica = find_synchronous_replica(self.logs, self.peers, primary, at_s)
        if cause.kind == "network cut" and len(cause.where) == 2:
            return primary in cause.where or replica in cause.where
        is_server = cause.program != "sentinel"
        proxies = self.logs.find_hosts_running("haproxy") - self.logs.find_hosts_running(*STORES)
        return is_server and not {primary, replica, *proxies}.isdisjoint(cause.where)


def _infer_faults_from_errors(errors: Sequence[ErrorPeriod]) -> Iterator[InferredFault]:
    """Yield the fault that a client error names; for example, Redis never logs ``maxmemory``."""
    for period in errors:
        for run in period.runs:
            if kind := _KIND_BY_CLIENT_ERROR.get(CAUSE_MESSAGES.get(run.kind.words, "")):
                clue = Clue(f'clients got the error "{run.kind.words.strip()}" ({run.first})')
                cause = SuspectedCause(kind, at_s=run.start_s, lasted_s=period.end_s - run.start_s)
                yield InferredFault(run.start_s, period.end_s, [Hypothesis(cause, [clue])])
                return
