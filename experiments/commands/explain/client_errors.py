"""Errors in application logs, grouped into uninterrupted periods.

The length of such a period is a lower bound on the outage: a waiting or idle client logs nothing.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from sengu.experiments.commands.explain.log_events import Position, merge_spans
from sengu.models.application.log_lines import DRIVER_ERROR_WORDS, GENERIC_ERRORS

CONTINUOUS_S: Final = 1.0
"""Heuristic: errors at most this far apart belong to one period."""

_MAX_RETRY_S: Final = 10.0
_MAX_TIMEOUT_S: Final = 45.0
"""Heuristic: the longest pause between retries; the second value applies to timeout errors."""

_JITTER: Final = 1.25
"""Heuristic: the factor by which the pauses of one retry loop may differ."""

_NEAR_S: Final = 65.0
"""Heuristic: the longest time between a client's and a server's report of the same fault."""

_NOISE_THRESHOLD: Final = 3
"""Heuristic: with N as this value, N or more bursts of fewer than N errors each are noise."""

_VALUES: Final = re.compile(r"0x[0-9a-f]+|\d+|'[^']*'|\"[^\"]*\"")
_TIMEOUT: Final = re.compile(r"(?i)time.?out|timed out|lost connection|link failure")
_WAIT_TIME: Final = re.compile(
    r"(?<!\bretrying )(?<!\btry again )\b(?:after|took|waited|elapsed:?)\s+"
    r"(\d+(?:\.\d+)?)\s*(ms|millis\w*|s|sec\w*)\b"
)
_STORE_NAME: Final = re.compile(
    r"(?i)postgres|psycopg|jdbc|redis|sentinel|mysql|mariadb|database|\bsql|\bdb\b"
    r"|\b(?:5432|6432|6379|3306)\b"
)
_HARMLESS: Final = re.compile(r"\b(?:INFO|DEBUG|TRACE|NOTICE)\b")
_SENTINEL_PORT: Final = ":26379"
"""Sentinel's port. Errors on it are harmless, because the client then asks the next Sentinel."""


class ErrorKind(NamedTuple):
    """A kind of error that one application logs.

    Attributes:
        template: the message without its variable parts.
        words: the part of the message that matches the table of driver errors.
        generic: whether the error could come from any broken connection, and names no data store.
    """

    host: str
    tag: str
    template: str
    words: str
    generic: bool
    timeout: bool = False


class ErrorRun(NamedTuple):
    """Consecutive errors of one kind; ``waited_s`` is the wait reported by the first error."""

    start_s: float
    end_s: float
    kind: ErrorKind
    errors: int
    first: Position
    last: Position
    waited_s: float = 0.0


class ErrorPeriod(NamedTuple):
    """A period in which one application logged errors without a break."""

    start_s: float
    end_s: float
    runs: Sequence[ErrorRun]


def classify_error(host: str, tag: str, text: str, driver_error: str) -> ErrorKind | None:
    """Classify a line that contains ``driver_error``; return None if no request failed."""
    if driver_error in GENERIC_ERRORS and _SENTINEL_PORT in text:
        return None
    if driver_error in DRIVER_ERROR_WORDS and _HARMLESS.search(text, 0, 100):
        return None
    generic = driver_error in DRIVER_ERROR_WORDS or (
        driver_error in GENERIC_ERRORS and not _STORE_NAME.search(text)
    )
    template = _VALUES.sub("#", text)[:200]
    return ErrorKind(host, tag, template, driver_error, generic, bool(_TIMEOUT.search(text)))


def parse_wait_s(text: str) -> float:
    """Return the duration in a message such as ``not saved after 5.0 s``, or 0."""
    match = _WAIT_TIME.search(text)
    return float(match[1]) / (1000 if match[2].startswith("m") else 1) if match else 0.0


def find_error_periods(
    runs: Sequence[ErrorRun], fault_times: Sequence[float] | None
) -> tuple[list[ErrorPeriod], list[ErrorPeriod]]:
    """Return the error periods that are related to a data store, and the unrelated ones.

    Generic errors count only if they occur near specific errors or near ``fault_times``, the times
    of the faults in server logs. ``fault_times`` is None if there are no server logs.
    """
    bursts = [*_find_unusual_bursts(runs)]
    specific = [
        (run.start_s, run.end_s) for burst in bursts for run in burst if not run.kind.generic
    ]
    near = merge_spans([*specific, *((at_s, at_s) for at_s in fault_times or ())], 2 * _NEAR_S)
    related, unrelated = list[ErrorRun](), list[ErrorRun]()
    for burst in bursts:
        # Trust an application's own log file. In syslog, the error may come from any program.
        is_own_log = fault_times is None and not burst[0].kind.tag
        is_near = any(start - _NEAR_S <= burst[0].start_s <= end + _NEAR_S for start, end in near)
        (related if is_own_log or is_near else unrelated).extend(burst)
    return sorted(_group_into_periods(related)), sorted(_group_into_periods(unrelated))


def _split_at_gaps(runs: Sequence[ErrorRun], gap_s: float) -> Iterator[list[ErrorRun]]:
    """Split sorted runs into bursts wherever more than ``gap_s`` passes without an error."""
    burst, end_s = list[ErrorRun](), float("-inf")
    for run in runs:
        if burst and run.start_s - end_s > gap_s:
            yield burst
            burst = []
        burst.append(run)
        end_s = max(end_s, run.end_s)
    if burst:
        yield burst


def _find_unusual_bursts(runs: Sequence[ErrorRun]) -> Iterator[list[ErrorRun]]:
    """Yield the bursts of each kind of error, without routine background noise."""
    by_kind: dict[ErrorKind, list[ErrorRun]] = defaultdict(list)
    for run in sorted(runs):
        by_kind[run.kind].append(run)
    for kind, kind_runs in by_kind.items():
        bursts = [*_split_at_gaps(kind_runs, _MAX_TIMEOUT_S if kind.timeout else _MAX_RETRY_S)]
        large = [burst for burst in bursts if sum(run.errors for run in burst) >= _NOISE_THRESHOLD]
        yield from large if len(bursts) - len(large) >= _NOISE_THRESHOLD else bursts


def _group_into_periods(runs: Sequence[ErrorRun]) -> Iterator[ErrorPeriod]:
    by_application: dict[tuple[str, str], list[ErrorRun]] = defaultdict(list)
    for run in sorted(runs):
        by_application[run.kind.host, run.kind.tag].append(run)
    for application_runs in by_application.values():
        for burst in _split_at_gaps(application_runs, _MAX_TIMEOUT_S):
            for period in _split_at_gaps(burst, _estimate_retry_pause_s(burst)):
                yield ErrorPeriod(period[0].start_s, max(run.end_s for run in period), period)


def _estimate_retry_pause_s(burst: Sequence[ErrorRun]) -> float:
    """Return the longest pause between errors that is consistent with a retry loop.

    A retry loop has similar pauses before and after an attempt. In any other pause, requests may
    have succeeded.
    """
    spans = merge_spans(((run.start_s, run.end_s) for run in burst), CONTINUOUS_S / 2)
    pauses = [
        (middle[0] - before[1], after[0] - middle[1])
        for before, middle, after in zip(spans, spans[1:], spans[2:], strict=False)
        if middle[1] - middle[0] <= CONTINUOUS_S  # else they are separate outages
    ]
    longest_s = _MAX_TIMEOUT_S if any(run.kind.timeout for run in burst) else _MAX_RETRY_S
    repeated = (min(pair) for pair in pauses if max(pair) <= min(_JITTER * min(pair), longest_s))
    return _JITTER * max([CONTINUOUS_S, *repeated])
