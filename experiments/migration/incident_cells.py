"""Convert the incidents of a scorecard.

Format 11 stored them as English phrases, and format 12 as numbers for one placement of the masters.
"""

import re
from collections.abc import Mapping, Sequence
from itertools import permutations
from typing import Any, Final

_HARMS: Final = {"all data lost": "DATA_LOST", "down": "DOWN", "two masters": "TWO_MASTERS"}
_USERS: Final = {"a quarter": 1 / 4, "a third": 1 / 3, "half": 1 / 2, "two thirds": 2 / 3}
_UNITS_S: Final = {"s": 1, "min": 60, "h": 3600}

_AS_DESIGNED: Final = ("", "", (), False)

_TRIAL_SHARE: Final = re.compile(r"(?P<subject>.*?),? in (?P<count>[\d,]+) of (?P<trials>[\d,]+)")
_HARM: Final = re.compile(rf"(?:then )?(?:(?P<users>.+) )??(?P<harm>{'|'.join(_HARMS)})")
_WAIT: Final = re.compile(r"(?P<number>[\d.,]+) (?P<unit>s|min|h)|no outage")


def migrate_incident(row: Sequence[Any], document: Mapping[str, Any]) -> dict[str, Any]:
    """Return a stored row as a record with the same cells and marks.

    Its label is dropped, since that could name the loss of a site as the death of a host.
    """
    _label, fault, placement, cells, is_failover = row
    results = {design: _read_cell(*cell[:4]) for design, cell in cells.items()}
    for result in results.values():
        result["promotes_replica"] = is_failover

    return {
        "fault": _read_fault(fault, document),
        "results": results,
        "placement": _read_placement(placement),
        "renamed": {},
        "shown_for": [],
        "clause": "",
        "marks": {design: cell[4] for design, cell in cells.items()},
    }


def migrate_placements(row: Mapping[str, Any]) -> dict[str, Any]:
    """Return a row that has a list of placements for each design."""
    results = {
        design: stored if isinstance(stored, list) else [[_AS_DESIGNED, _add_onset(stored)]]
        for design, stored in row["results"].items()
    }
    return {"followed": {}, **row, "results": results}


def _add_onset(result: Mapping[str, Any]) -> dict[str, Any]:
    """Add when a split brain begins: a lost master is a second one only when it runs again."""
    is_split = "TWO_MASTERS" in result["shares"]
    return {**result, "is_split_after_repair": is_split and result["is_loss"]}


def _read_fault(name: str, document: Mapping[str, Any]) -> list[Any]:
    """Return the kind of a fault, the type of its target, and the names in that."""
    kind, _, target = name.partition(" ")
    hosts = [*design["hosts"].items() for design in document["designs"].values()]
    sites = {host["site"] for _, host in hosts}

    if kind == "cut":
        ends = next(pair for pair in permutations(sorted(sites), 2) if "-".join(pair) == target)
        return [kind, "pair", ends]
    if kind == "partition":
        return [kind, "group", target.split(",")]
    if "@" in target:
        return [kind, "process", target.split("@")]
    return [kind, "host" if target in dict(hosts) else "site", [target]]


def _read_placement(name: str) -> list[Any]:
    """Read ``as designed``, or ``shop on b, cache on c``."""
    first, *others = re.findall(r"([^\s,]+) on ([^\s,]+)", name) or [("", "")]
    return [*first, others, False]


def _read_cell(wait_s: float | None, harm: str, remarks: list[str], trials: int) -> dict[str, Any]:
    result: dict[str, Any] = {
        "trials": trials,
        "shares": {},
        "waits_s": [],
        "ended_by_operator": [],
    }

    # Only the loss of a host or site has a wait before its harm.
    result |= {"wait_s": wait_s or 0.0, "is_loss": wait_s is not None}
    for phrase in (*filter(None, harm.split(", ")), *remarks):
        _read_phrase(phrase, result)
    return result


def _read_phrase(phrase: str, result: dict[str, Any]) -> None:
    """Add what one phrase of a cell says to its result."""
    share = None
    if match := _TRIAL_SHARE.fullmatch(phrase):
        phrase = match["subject"]
        share = _read_number(match["count"]) / _read_number(match["trials"])

    if match := _HARM.fullmatch(phrase):
        result["shares"][_HARMS[match["harm"]]] = share or 1.0
        if match["users"]:
            result["down_share"] = _read_users(match["users"])
    elif match := _WAIT.fullmatch(phrase):
        seconds = _read_number(match["number"]) * _UNITS_S[match["unit"]] if match["unit"] else 0.0
        result |= {"other_wait_s": seconds, "other_wait_share": share}
    elif phrase.endswith(" writes lost"):
        result["writes_lost"] = _read_number(phrase.removesuffix(" writes lost"))
    elif phrase.endswith(" of the users"):
        users = phrase.removeprefix("for ").removesuffix(" of the users")
        result["waiting_share"] = _read_users(users)
    else:  # The end of the first harm, with its share of the trials.
        first = next(iter(result["shares"]))
        result["shares"][first] = share or result["shares"][first]
        result["is_down_after_repair"] = phrase == "after the repair"
        result["ended_by_operator"] = [first] if phrase == "until an operator acts" else []


def _read_users(text: str) -> float:
    return _USERS.get(text) or _read_number(text.removesuffix("%")) / 100


def _read_number(text: str) -> float:
    number, _, word = text.strip().partition(" ")
    return float(number.replace(",", "")) * {"": 1, "million": 1e6, "billion": 1e9}[word]
