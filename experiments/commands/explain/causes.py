"""Root causes of an outage: their kinds, and their wording in a report."""

from __future__ import annotations

from typing import Final, Literal, NamedTuple

from sengu.experiments.phrases import join_words
from sengu.models.assembly.systems import SYSTEMS

Kind = Literal[
    "host lost",
    "network cut",
    "program killed",
    "program hung",
    "slow storage",
    "disk full",
    "no connections",
    "memory full",
    "bad change",
    "planned work",
    "unknown",
]

LOGGED: Final = 1.0
LIKELY: Final = 0.75
POSSIBLE: Final = 0.4
UNLIKELY: Final = 0.1
"""The heuristic scores of a hypothesis. They rank hypotheses, and are not probabilities.

LOGGED: a log line states the fault. LIKELY: the evidence favours it. POSSIBLE: several causes fit
equally well. UNLIKELY: another cause fits better.
"""

_WORDING: Final[dict[Kind, str]] = {
    "host lost": "{where} went down without a shutdown",
    "network cut": "{where} was cut off by a network partition",
    "program killed": "{program} crashed or was killed",
    "program hung": "{program} hung",
    "slow storage": "disk writes took seconds on {where}",
    "disk full": "a disk was full on {where}",
    "no connections": "{program} ran out of connections",
    "memory full": "{program} reached its maxmemory",
    "bad change": "{program} failed because of its configuration",
    "planned work": "{program} was stopped on purpose",
    "unknown": "unknown",
}

_PROGRAM_NAMES: Final = {system.log.name: system.singular for system in SYSTEMS if system.log} | {
    "mysql": "MySQL"
}


class SuspectedCause(NamedTuple):
    """A fault that may have caused an outage.

    Attributes:
        kind: the kind of fault.
        where: the hosts that it affected.
        at_s: the time of its first symptom, in seconds since 1970; None if unknown.
        program: the affected program; ``host`` for the whole host, or ``store`` for a switchover.
        lasted_s: the time until its last symptom; None if the logs do not show its end.
        sure: the confidence in this cause: a heuristic score from 0 to 1, not a probability.
    """

    kind: Kind
    where: tuple[str, ...] = ()
    at_s: float | None = None
    program: str = ""
    lasted_s: float | None = None
    sure: float = LOGGED


def format_host(host: str) -> str:
    """Return a host's display name, with a fallback for logs that name no host."""
    return host or "this host"


def format_program(program: str) -> str:
    """Return a program's official spelling."""
    return _PROGRAM_NAMES.get(program, program)


def describe_cause(cause: SuspectedCause) -> str:
    """Return a cause as a clause, such as ``db1 went down without a shutdown``."""
    hosts = join_words([*map(format_host, cause.where)]) if cause.where else "a server"
    if cause.program == "dcs":
        return "Patroni's DCS (the store of its leader key) did not answer"
    if cause.program == "store":
        return "an operator requested a switchover"
    if cause.kind == "network cut" and len(cause.where) > 1:
        return f"the network between {hosts} failed"
    program = {"host": hosts, "": f"{hosts}, or a program on it,"}.get(cause.program)
    program = program or f"{format_program(cause.program)} on {hosts}"
    if (cause.kind, cause.program) == ("planned work", "host"):
        return f"{hosts} or its services were shut down on purpose"
    return _WORDING[cause.kind].format(where=hosts, program=program if cause.where else hosts)
