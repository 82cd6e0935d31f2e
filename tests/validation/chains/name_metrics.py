"""Metrics of name resolution, computed in the same way from simulated and measured events."""

from collections.abc import Iterable, Mapping
from itertools import pairwise
from typing import Any, Final

_FAILURES: Final = ("servfail", "timeout", "refused")
_METRICS: Final = ("dns_failed_s", "dns_empty_s", "dns_settled_s", "hosts_settled_s")


def list_name_columns(hosts: Iterable[str]) -> list[str]:
    """Return the keys of ``name_metrics`` for these hosts."""
    return [f"{host}_{metric}" for host in hosts for metric in _METRICS]


def name_metrics(
    events: Iterable[Mapping[str, Any]], hosts: Iterable[str], master: str, until_s: float
) -> dict[str, float]:
    """Summarise the ``dns-answer`` and ``hosts-entry`` events of each host.

    ``dns_failed_s`` is the time without an answer, and ``dns_empty_s`` the time with an answer
    but no address. ``*_settled_s`` is the time of the last change, or 0. The name starts at
    ``master``, and failed queries between two equal answers are no change.
    """
    in_script = [event for event in events if 0 <= event["time_s"] <= until_s]
    metrics: dict[str, float] = {}
    for host in hosts:
        answers = _select(in_script, f"consul@{host}", "dns-answer")
        entries = _select(in_script, f"hosts@{host}", "hosts-entry")
        spans = [
            (answer, following["time_s"] - answer["time_s"])
            for answer, following in pairwise([*answers, {"time_s": until_s}])
        ]
        failed_s = sum(length_s for answer, length_s in spans if answer["status"] in _FAILURES)
        no_address_s = sum(length_s for answer, length_s in spans if not answer["addresses"])
        answered = [answer for answer in answers if answer["status"] not in _FAILURES]
        values = (
            failed_s,
            no_address_s - failed_s,
            _find_last_change_s(answered, master),
            _find_last_change_s(entries, master),
        )
        metrics |= zip(
            list_name_columns([host]), (round(value, 1) for value in values), strict=True
        )
    return metrics


def _select(events: list[Mapping[str, Any]], entity: str, kind: str) -> list[Mapping[str, Any]]:
    return [event for event in events if (event["entity"], event["event"]) == (entity, kind)]


def _find_last_change_s(events: list[Mapping[str, Any]], initial: str) -> float:
    states = [{"addresses": initial}, *events]
    changes = [new for old, new in pairwise(states) if old["addresses"] != new["addresses"]]
    return float(changes[-1]["time_s"]) if changes else 0.0
