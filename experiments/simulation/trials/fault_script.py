"""Parse fault commands such as ``down a01 at 60s for 10min``.

``docs/reference/faults.md`` is generated from :func:`usage`. An invalid command raises a one-line
ValueError that names the offending word and suggests a correction.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

from sengu.models.assembly.faults.kinds import (
    FAULT_KINDS,
    build_effect,
    check_applier,
    resolve_target,
)
from sengu.models.assembly.faults.operations import boot_time_ns
from sengu.models.assembly.faults.options import FaultOptions
from sengu.models.assembly.faults.targets import TargetNames, Targets, TargetType
from sengu.sim.clock import YEAR_NS, format_duration, parse_duration
from sengu.sim.faults import SCRIPT, FaultBoard, ScriptedFault
from sengu.sim.suggestions import did_you_mean

_EXAMPLE: Final[dict[TargetType, str]] = {
    "process": "redis@a01",
    "host": "a01",
    "site": "east",
    "pair": "a01-a02",
    "store": "foo",
    "group": "a01,west",
}

_SYNONYMS: Final = {
    **dict.fromkeys(("crash", "fail", "die"), "kill for a program, down for a host"),
    **dict.fromkeys(("stop", "halt"), "down for a program, shutdown for a host"),
    "poweroff": "shutdown for a clean stop, or down for a power failure",
    **dict.fromkeys(("split", "disconnect"), "cut for a link, isolate for a host, or partition"),
    **dict.fromkeys(("pause", "freeze"), "hang"),
    "failover": "switchover for a planned failover, or a fault such as down for an unplanned one",
}
"""Hints for common words that are not fault verbs."""

# The keywords of each fault option.
_KEYWORDS: Final[dict[str, tuple[str, ...]]] = {
    "refuse": ("refuse",),
    "direction": ("inbound", "outbound"),
    "one_way": ("one-way",),
    "factor": ("by",),
    "added_fsync_ns": ("fsync",),
    "p_loss": ("p",),
    "added_delay_ns": ("by",),
    "share": ("share",),
    "fenced": ("fenced",),
    "applier": ("applier",),
    "period_ns": ("every",),
    # Scripted faults page nobody.
    "noticed": (),
}
_ALL_KEYWORDS: Final = frozenset({"for", "after"}).union(*_KEYWORDS.values())
_TAKES_VALUE: Final = frozenset({"for", "after", "by", "fsync", "p", "share", "every"})
_TIMED: Final = frozenset({"for", "after", "fsync", "every"})
_CLAUSE_EXAMPLES: Final[dict[str, str]] = {
    "for": "for 3s",
    "after": "after 1s",
    "factor": "by 10",
    "added_fsync_ns": "fsync 300ms",
    "p_loss": "p 30%",
    "added_delay_ns": "by 80ms",
    "share": "share 25%",
    "period_ns": "every 10s",
}

LONGEST_NS: Final = 100 * YEAR_NS
"""The longest duration that a fault command may specify.

Heuristic: longer than any useful script, and within the range of 64-bit nanoseconds.
"""

MAX_CYCLES: Final = 10_000
"""The limit on a flapping link's cycles. Heuristic: this many take about a minute to simulate."""


@dataclass(frozen=True)
class FaultCommand:
    """A parsed fault command; ``target`` is the full name (``s2@a02`` for ``s2``).

    ``lasts_ns`` is 0 for an instantaneous fault (kill). It is None if the fault lasts until the end
    of the run or, for a reboot, as long as the host takes to boot.
    """

    kind: str
    target: str
    at_ns: int
    lasts_ns: int | None
    options: FaultOptions

    def schedule(self, board: FaultBoard, targets: Targets) -> None:
        """Schedule this fault; raise ValueError if its target does not exist."""
        effect = build_effect(SCRIPT, self.kind, self.target, targets, self.options)
        lasts_ns = self.lasts_ns
        if lasts_ns is None and FAULT_KINDS[self.kind].duration == "a boot":
            lasts_ns = boot_time_ns(targets, self.target)

        board.schedule_scripted(ScriptedFault(self.kind, self.target, self.at_ns, lasts_ns), effect)


def parse_fault(text: str, names: TargetNames) -> FaultCommand:
    """Parse a fault command, and resolve its target among ``names``.

    Raises a one-line ValueError if the command is invalid.
    """
    words = text.split()
    try:
        return _parse(words, names)
    except ValueError as error:
        raise ValueError(f"fault '{' '.join(words)}': {error}") from None


def set_duration(text: str, duration: str) -> str:
    """Return a fault command with another duration; `parse_fault` validates it.

    Raises ValueError if the fault is instantaneous.
    """
    verb, *_ = text.split() or [""]
    if verb not in FAULT_KINDS:
        return text

    keyword = _duration_keyword(verb)
    if keyword is None:
        raise ValueError(f"{verb} is instantaneous, so it has no duration")
    return f"{remove_duration(text)} {keyword} {duration}"


def remove_duration(text: str) -> str:
    """Return a fault command without the clause that gives its duration."""
    return re.sub(r"\s+(for|after)\s+\S+", "", text)


def usage(kind: str, target_type: TargetType) -> str:
    """Return an example command for a fault kind, with optional clauses in brackets."""
    fault_kind = FAULT_KINDS[kind]
    is_required = {}
    if duration_keyword := _duration_keyword(kind):
        is_required[duration_keyword] = fault_kind.duration == "needed"
    for option in fault_kind.options:
        is_required[option] = (option,) in fault_kind.needs

    words = [kind, _example(kind, target_type), "at 60s"]
    for name, required in is_required.items():
        keywords = "|".join(_KEYWORDS.get(name, ()))
        clause = _CLAUSE_EXAMPLES.get(name, keywords)
        if clause:
            words.append(clause if required else f"[{clause}]")
    return " ".join(words)


def format_options(options: FaultOptions) -> str:
    """Return the clauses that set these options, such as ``p 0.3``."""
    words = []
    for option in options.non_default_names():
        value = getattr(options, option)
        keywords = _KEYWORDS[option]
        if isinstance(value, str):
            if value in keywords:
                words.append(value)
        elif isinstance(value, bool):
            words += keywords
        elif option.endswith("_ns"):
            words += [*keywords, format_duration(value)]
        else:
            words += [*keywords, str(value)]
    return " ".join(words)


def _parse(words: list[str], names: TargetNames) -> FaultCommand:
    if not words:
        raise ValueError("the fault is empty; example: kill redis@a01 at 60s")

    verb, *rest = words
    if verb not in FAULT_KINDS:
        suggestion = did_you_mean(verb, sorted(FAULT_KINDS))
        hint = suggestion or f"; the verbs are {', '.join(FAULT_KINDS)}"
        if verb in _SYNONYMS:
            hint = f"; write {_SYNONYMS[verb]}"
        raise ValueError(f"unknown verb '{verb}'{hint}")

    if not rest or rest[0] == "at":
        example = _example(verb, next(iter(FAULT_KINDS[verb].rows)))
        raise ValueError(f"{verb} needs a target; example: {verb} {example} at 60s")
    target = _check_target(verb, rest[0], names)

    if len(rest) == 1:
        raise ValueError(f"the time is missing; example: {verb} {rest[0]} at 60s")
    if rest[1] != "at":
        raise ValueError(f"expected 'at' and a time after '{rest[0]}', not '{rest[1]}'")
    if len(rest) == 2:
        raise ValueError("'at' needs a time, such as 60s")
    at_ns = _parse_duration("at", rest[2])

    clauses = _parse_clauses(verb, rest[3:])
    lasts_ns = _parse_fault_duration(verb, clauses)
    options = _parse_options(verb, clauses)
    if options.period_ns and (lasts_ns or 0) > MAX_CYCLES * options.period_ns:
        raise ValueError(f"a link can flap at most {MAX_CYCLES:,} times; make 'every' longer")
    check_applier(target, options, names)

    return FaultCommand(kind=verb, target=target, at_ns=at_ns, lasts_ns=lasts_ns, options=options)


def _check_target(verb: str, text: str, names: TargetNames) -> str:
    """Return a target's full name. A valid alias such as ``consul-leader`` is not resolved."""
    alias = names.find_leader_alias(text)
    if alias is None:
        return resolve_target(verb, text, names).text

    errors = []
    for host in names.leaders[alias]:
        try:
            resolve_target(verb, text.replace(alias, host), names)
        except ValueError as error:
            errors.append(re.sub(rf"\b{re.escape(host)}\b", alias, str(error)))
        else:
            return text
    raise ValueError(errors[0])


def _example(verb: str, target_type: TargetType) -> str:
    """Return an example target for a fault kind."""
    programs = FAULT_KINDS[verb].programs
    return f"{programs[0]}@a01" if programs else _EXAMPLE[target_type]


def _duration_keyword(verb: str) -> str | None:
    """Return the keyword that introduces a fault's duration, or None for an instant fault."""
    if FAULT_KINDS[verb].duration == "at once":
        return None
    return "after" if verb == "restart" else "for"


def _parse_clauses(verb: str, words: list[str]) -> dict[str, str]:
    """Parse the clauses after the time; a keyword without a value maps to an empty string."""
    duration_keyword = _duration_keyword(verb)
    valid_keywords = [duration_keyword] if duration_keyword else []
    for option in FAULT_KINDS[verb].options:
        valid_keywords += _KEYWORDS[option]

    clauses: dict[str, str] = {}
    remaining = list(words)
    while remaining:
        keyword = remaining.pop(0)
        if keyword not in valid_keywords:
            raise ValueError(_describe_invalid_keyword(verb, keyword, valid_keywords))
        if keyword in clauses:
            raise ValueError(f"'{keyword}' is given twice")

        clauses[keyword] = ""
        if keyword in _TAKES_VALUE:
            if not remaining or remaining[0] in _ALL_KEYWORDS:
                example = _clause_example(verb, keyword)
                raise ValueError(f"'{keyword}' needs a value, such as {example}")
            clauses[keyword] = remaining.pop(0)
        if keyword in _TIMED:
            # Parse now, so that "10 min" is reported as a missing unit, not as an unknown word.
            _parse_duration(keyword, clauses[keyword])
    return clauses


def _describe_invalid_keyword(verb: str, keyword: str, valid_keywords: list[str]) -> str:
    if valid_keywords:
        options_hint = f"valid options: {', '.join(valid_keywords)}"
    else:
        options_hint = "this fault has no options"

    if keyword in _ALL_KEYWORDS:
        return f"'{keyword}' cannot be used with {verb}; {options_hint}"
    hint = did_you_mean(keyword, sorted(valid_keywords)) or f"; {options_hint}"
    return f"unknown word '{keyword}'{hint}"


def _clause_example(verb: str, keyword: str) -> str:
    """Return an example of the clause that begins with this keyword."""
    names = [option for option in FAULT_KINDS[verb].options if keyword in _KEYWORDS[option]]
    return _CLAUSE_EXAMPLES[names[0] if names else keyword]


def _parse_fault_duration(verb: str, clauses: dict[str, str]) -> int | None:
    keyword = _duration_keyword(verb)
    if keyword is None:
        return 0
    if keyword not in clauses:
        if FAULT_KINDS[verb].duration == "needed":
            raise ValueError(f"{verb} needs '{keyword}', such as {_CLAUSE_EXAMPLES[keyword]}")
        return None
    return _parse_positive_duration(keyword, clauses[keyword])


def _parse_options(verb: str, clauses: dict[str, str]) -> FaultOptions:
    kind = FAULT_KINDS[verb]
    missing = []
    for alternatives in kind.needs:
        keywords = {*_KEYWORDS[option] for option in alternatives}
        if keywords.isdisjoint(clauses):
            examples = [f"'{_CLAUSE_EXAMPLES[option]}'" for option in alternatives]
            missing.append(" or ".join(examples))

    if missing:
        raise ValueError(f"{verb} needs options, such as {' and '.join(missing)}")
    if "inbound" in clauses and "outbound" in clauses:
        raise ValueError("for both directions, omit 'inbound' and 'outbound'")

    readers: dict[str, Callable[[str, str], object]] = {
        "refuse": _parse_flag,
        "direction": lambda keyword, _: keyword,
        "one_way": _parse_flag,
        "factor": _parse_number,
        "added_fsync_ns": _parse_positive_duration,
        "p_loss": _parse_probability,
        "added_delay_ns": _parse_positive_duration,
        "share": _parse_probability,
        "fenced": _parse_flag,
        "applier": _parse_flag,
        "period_ns": _parse_positive_duration,
    }

    values = {}
    for option in kind.options:
        for keyword in _KEYWORDS[option]:
            if keyword in clauses:
                values[option] = readers[option](keyword, clauses[keyword])
    return FaultOptions(**values)  # type: ignore[arg-type]


def _parse_flag(_keyword: str, _value: str) -> bool:
    return True


def _parse_duration(keyword: str, value: str) -> int:
    try:
        duration_ns = parse_duration(value)
    except ValueError as error:
        raise ValueError(f"'{keyword}': {error}") from None
    if duration_ns > LONGEST_NS:
        raise ValueError(
            f"'{keyword}': a fault script can last at most {format_duration(LONGEST_NS)}"
        )
    return duration_ns


def _parse_positive_duration(keyword: str, value: str) -> int:
    duration_ns = _parse_duration(keyword, value)
    if not duration_ns:
        raise ValueError(f"'{keyword}' must be longer than 0s")
    return duration_ns


def _parse_number(keyword: str, value: str) -> float:
    try:
        return float(value)
    except ValueError:
        raise ValueError(f"'{keyword}' needs a number, such as 10, not '{value}'") from None


def _parse_probability(keyword: str, value: str) -> float:
    divisor = 100.0 if value.endswith("%") else 1.0
    try:
        p = float(value.removesuffix("%")) / divisor
    except ValueError:
        p = -1.0

    if not 0 < p <= 1:
        raise ValueError(f"'{keyword}' needs a probability, such as 30% or 0.3, not '{value}'")
    return p
