"""The "Observed" part of a report: facts from the logs, each cited by file and line."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from math import inf
from string import Formatter
from typing import Final, NamedTuple

from sengu.experiments.commands.explain.causes import format_host
from sengu.experiments.commands.explain.incidents import MIN_OUTAGE_S, Incident
from sengu.experiments.commands.explain.local_time import LocalTime
from sengu.experiments.commands.explain.log_activity import SAMPLE_S
from sengu.experiments.commands.explain.log_events import Event, LogSource, identify_program
from sengu.experiments.commands.explain.log_merge import Logs
from sengu.experiments.commands.explain.peers import Peers
from sengu.experiments.commands.explain.primaries import PrimaryTenure
from sengu.experiments.phrases import join_words, pluralise
from sengu.experiments.results.formatting import format_elapsed

NO_ERRORS_CAVEAT: Final = (
    "Clients that wait log nothing, so an outage can occur without any logged error."
)

_MAX_PERIODS: Final = 4
_MAX_MESSAGES: Final = 3

_REPEAT_S: Final = 15.0
"""Heuristic: a line that a host repeats within this time is shown once."""

_LEAD_S: Final = 5.0
"""The timeline starts this long before the first symptom of the incident."""

_STEPS: Final = {
    "detect": "from the first client error to detection",
    "agree": "to a quorum",
    "elect": "to the election",
    "promote": "to the promotion",
    "publish": "to its announcement",
    "reconnect": "to the last client error",
}

_ROUTINE: Final = ("", "leads", "follows")
_NOTABLE: Final = frozenset({
    "-sdown", "finds", "misses-replica", "finds-replica", "peer-active", "replica", "no-server",
    "synchronous", "removed", "rival", "stands", "full-resync", "lost-master", "rewinds", "synced",
})  # fmt: skip
"""Events that are not failover steps, but are still shown in the timeline."""

_PREFIX: Final = re.compile(r"^(?:Plugin group_replication reported: '|WSREP: (?:\.\.\. )?)")
_LONG_ID: Final = re.compile(r"\b([0-9a-f]{8})[0-9a-f]{8,}\b")
_SAFE_TEXT: Final = ("address", "unit", "reason", "members", "standbys")
"""Multi-word fields that are safe to quote. Others may contain SQL or passwords."""

_FULL_WORDS: Final = {
    word[1:]: word
    for word in ("connection", "broken", "can't", "cannot", "could", "unable", "failed")
}
"""Full words for the driver error patterns, which omit the first letter to match either case."""


class TimelineRow(NamedTuple):
    """A log line as the timeline shows it."""

    time: str
    host: str
    message: str
    position: str


def format_at_least(seconds: float) -> str:
    """Format a lower bound in seconds, rounding down."""
    return format_elapsed(int(seconds) if seconds >= 10 else int(10 * seconds) / 10)


def summarise_impact(incident: Incident, logs: Logs, clock: LocalTime) -> str:
    """Return the first sentence of a report: what happened to writes, and when."""
    length = f"for at least {format_at_least(incident.down_s)}"
    length += " in total" * (len(incident.interruptions) > 1)
    if not incident.affects_writes:
        impact = "A fault is logged; no line shows whether writes failed"
    elif incident.down_s >= MIN_OUTAGE_S:
        # A proxy shows only what happened to its own clients.
        is_total = incident.inferred and all(
            stall.began.program != "haproxy" for stall in incident.stalls
        )
        writes = "Writes could not commit" if is_total else "Some or all writes failed"
        impact = f"{writes} {length}"
    elif "promoted" in incident.moments:
        impact = "The primary changed; the logs do not show how long writes failed"
    else:
        impact = "Writes may have failed; the logs do not show for how long"
    impact += ", and the logs end without a primary" * incident.goes_on
    first_s = incident.window[0]
    when = f"first sign {clock.format_date(first_s)} {clock.time(first_s)}{clock.name(first_s)}"
    if hosts := sorted(logs.clocks.uncertain):
        when += f"; times and order are uncertain, as the clock of {join_words(hosts)} disagrees"
    return f"{impact} ({when})."


def list_observations(incident: Incident, logs: Logs, clock: LocalTime) -> Iterator[str]:
    """Yield sentences on client errors, interruptions, primaries, failover steps and silences."""
    yield from _describe_client_errors(incident, clock)
    reported_until_s = -inf
    for stall in incident.stalls:
        if stall.end_s - max(stall.start_s, reported_until_s) >= MIN_OUTAGE_S:
            span = _format_time_span(stall.start_s, stall.end_s, clock)
            end = stall.ended.position if stall.ended else "the end of the logs"
            yield f"{span}: {stall.reason} ({stall.began.position} to {end})."
            reported_until_s = stall.end_s
    yield from _describe_primaries(incident, logs, clock)
    if stages := incident.stages:
        steps = (f"{format_elapsed(seconds)} {_STEPS[stage]}" for stage, seconds in stages.items())
        yield f"First failover, step by step: {', '.join(steps)}."
    if not logs.clocks.uncertain:
        yield from _describe_silences(incident, logs, clock)


def _describe_primaries(incident: Incident, logs: Logs, clock: LocalTime) -> Iterator[str]:
    if not incident.reigns or logs.find_hosts_running("galera"):
        return
    if any(tenure.host in logs.clocks.uncertain for tenure in incident.reigns):
        hosts = join_words(sorted({format_host(tenure.host) for tenure in incident.reigns}))
        yield f"Primary during the incident: {hosts}. Clock skew makes the times uncertain."
        return
    tenures = [_describe_tenure(tenure, clock) for tenure in incident.reigns]
    if len(tenures) == 1 and not incident.reigns[0].ended:
        tenures.append("no later change is logged")
    yield f"Primary: {'; '.join(tenures)}."
    for demoted, survivor in incident.overlaps:
        when = _format_time_span(max(demoted.start_s, survivor.start_s), demoted.end_s, clock)
        if not logs.clocks.are_comparable(demoted.host, survivor.host):
            when = "Assuming that their clocks agree"
        yield (
            f"{when}: {survivor.host} was primary, and {demoted.host} had not given up that role. "
            f"If {demoted.host} accepted writes meanwhile, they may be lost."
        )


def _format_time_span(start_s: float, end_s: float, clock: LocalTime) -> str:
    if end_s - start_s < MIN_OUTAGE_S:
        return clock.time(start_s)
    return f"{clock.time(start_s)} to {clock.time(end_s)} ({format_elapsed(end_s - start_s)})"


def _describe_client_errors(incident: Incident, clock: LocalTime) -> Iterator[str]:
    if not incident.errors:
        yield f"No client error is logged. {NO_ERRORS_CAVEAT}"
        return
    longest = sorted(incident.errors, key=lambda period: period.start_s - period.end_s)
    for period in sorted(longest[:_MAX_PERIODS]):
        runs = period.runs
        messages = [*dict.fromkeys(_quote_driver_error(run.kind.words) for run in runs)][
            :_MAX_MESSAGES
        ]
        last = max(runs, key=lambda run: run.end_s).last
        lines = f"{runs[0].first} to {last}" if last != runs[0].first else last
        yield (
            f"{_format_time_span(period.start_s, period.end_s, clock)}: "
            f"{format_host(runs[0].kind.host)} logged "
            f"{pluralise(sum(run.errors for run in runs), 'client error')}, "
            f"with {join_words(messages)} ({lines})."
        )
    if hidden := len(longest[_MAX_PERIODS:]):
        yield f"Clients also logged errors in {pluralise(hidden, 'shorter period')}."


def _quote_driver_error(driver_error: str) -> str:
    first, space, rest = driver_error.strip().partition(" ")
    return f'"{_FULL_WORDS.get(first, first)}{space}{rest}{" ..." * driver_error.endswith(" ")}"'


def _describe_tenure(tenure: PrimaryTenure, clock: LocalTime) -> str:
    parts = [format_host(tenure.host)]
    if tenure.began and tenure.began.at_s == tenure.start_s:
        parts.append(f"from {clock.time(tenure.start_s)}")
    if tenure.gave_up and tenure.ended and tenure.ended.at_s == tenure.end_s:
        parts.append(f"until {clock.time(tenure.end_s)}")
    return " ".join(parts if len(parts) > 1 else [*parts, "at first"])


def _describe_silences(incident: Incident, logs: Logs, clock: LocalTime) -> Iterator[str]:
    """Describe the gaps in the logs of affected hosts around each fault."""
    gaps = {
        (host, logs.activity.find_adjacent_times(LogSource(host), fault.at_s))
        for fault in incident.faults
        if fault.cause.kind in ("host lost", "program hung", "program killed")
        for host in fault.cause.where
        if LogSource(host) in logs.activity
    }
    for host, (last_s, next_s) in sorted(gaps):
        # Only Patroni logs regularly; other programs are often quiet for hours.
        remark = (
            ""
            if host in logs.find_hosts_running("patroni")
            else ", which is normal for an idle host"
        )
        if next_s == inf:
            yield f"After {clock.time(last_s)}, {format_host(host)} logged nothing{remark}."
        elif SAMPLE_S < next_s - last_s < inf:
            span = _format_time_span(last_s, next_s, clock)
            yield f"{span}: {format_host(host)} logged nothing{remark}."


def timeline_rows(incident: Incident, peers: Peers, clock: LocalTime) -> list[TimelineRow]:
    """Return the notable lines of an incident, in order."""
    events = [event for event in incident.events if event.at_s >= incident.window[0] - _LEAD_S]
    return select_notable_rows(events, peers, clock)


def select_notable_rows(
    events: Sequence[Event], peers: Peers, clock: LocalTime
) -> list[TimelineRow]:
    """Return the lines that are not routine, without repetitions."""
    rows, last_s = [], dict[tuple[str, str, str], float]()
    for event in events:
        if identify_program(event) and (
            event.line.means not in _ROUTINE or event.line.event in _NOTABLE
        ):
            subject = peers.find_subject(event)
            key = event.host, f"{identify_program(event)} {event.line.event}", subject
            if event.at_s - last_s.get(key, -inf) > _REPEAT_S or event.line.means == "promoted":
                message = _format_message(event)
                named = (
                    f" [{subject}]"
                    if subject and subject[:8] not in _collect_word_prefixes(message)
                    else ""
                )
                text = f"{event.program}: {message}{named}".removeprefix("host: ")
                row = clock.time(event.at_s), format_host(event.host), text, str(event.position)
                rows.append(TimelineRow(*row))
            last_s[key] = event.at_s
    return rows


def _collect_word_prefixes(message: str) -> set[str]:
    return {word[:8] for word in re.findall(r"[\w.-]*\w", message)}


def _format_message(event: Event) -> str:
    """Rebuild a line's message from its pattern, omitting free text."""
    parts = []
    for literal, field, *_ in Formatter().parse(event.line.template):
        name = (field or "").removesuffix("...")
        is_safe = name == field or name in _SAFE_TEXT or not field
        parts += [literal, event.fields.get(name, "") if is_safe else "..."]
    text = _LONG_ID.sub(r"\1", _PREFIX.sub("", "".join(parts))).rstrip(" :'")
    return "".join(filter(str.isprintable, text))
