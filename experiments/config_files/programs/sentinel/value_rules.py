"""Lint rules for lines that Redis rejects or parses in an unexpected way."""

import re
from collections.abc import Iterator
from difflib import get_close_matches
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES
from sengu.experiments.config_files.programs.sentinel.reader import SENTINEL_FILES

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

_SOURCE: Final = "https://github.com/redis/redis/blob/7.0/src"
_ANY_TEXT: Final = ("user", "loadmodule", "rename-command")
"""Directives whose arguments may start with ``#``, such as password hashes."""

_TIMES: Final = ("monitor", "down-after-milliseconds", "failover-timeout", "parallel-syncs")
_STATEMENTS: Final = (
    *_TIMES,
    *("notification-script", "client-reconfig-script", "deny-scripts-reconfig", "rename-command"),
    *("auth-pass", "auth-user", "sentinel-user", "sentinel-pass", "myid", "announce-ip"),
    *("current-epoch", "config-epoch", "leader-epoch", "known-slave", "known-replica"),
    *("known-sentinel", "announce-port", "resolve-hostnames", "announce-hostnames"),
    "master-reboot-down-after-period",
)
"""The statements that ``sentinelHandleConfiguration`` in ``src/sentinel.c`` accepts."""

_NAME: Final = re.compile("[A-Z][A-Z0-9_]+")
"""The name of a variable that a script substitutes."""

_DIGITS: Final = re.compile(r"\s*[+-]?(\d*)")


def _lines(deployment: Deployment) -> Iterator[Directive]:
    for program in (SENTINEL_FILES, REDIS_FILES):
        for config in deployment.of(program):
            yield from (line for line in config.root.inside if line.words)


def _find_number(line: Directive) -> str | None:
    """Return the word that Sentinel parses as a quorum, a time or a count, if there is one."""
    words = line.words
    if words[0] != "sentinel" or len(words) < 4 or words[1] not in _TIMES:
        return None

    position = 5 if words[1] == "monitor" else 3
    return words[position] if position < len(words) else None


@rule(
    "error",
    "Redis rejects this line and does not start",
    happens="Redis exits on an unknown option or a wrong number of arguments. A comment needs its "
    "own line: a # after a value counts as more arguments.",
    source=f"{_SOURCE}/config.c",
    prevents_start=True,
    effect="blocks failover",
)
def refused_line(deployment: Deployment) -> Iterator[Breach]:
    """Find trailing comments, an incomplete ``monitor``, and misspelled statements."""
    for line in _lines(deployment):
        if line.words[0] == "sentinel":
            yield from _check_monitor(line)
            yield from _check_spelling(line)
        yield from _check_trailing_comment(line)


def _check_monitor(line: Directive) -> Iterator[Breach]:
    if line.words[:2] != ("sentinel", "monitor"):
        return

    arguments = line.words[2:]
    has_placeholder = any(map(is_placeholder, arguments))  # one may stand for several words
    if len(arguments) < 4 and not has_placeholder:
        values = f"sentinel monitor: {len(arguments)} of 4 values"
        yield Breach(line.mark, values, "a name, an address, a port and a quorum")


def _check_spelling(line: Directive) -> Iterator[Breach]:
    word = "".join(line.words[1:2])
    statement = word.replace("primary", "master")  # Valkey's word
    if statement in _STATEMENTS:
        return

    for suggestion in get_close_matches(statement[:80], _STATEMENTS, n=1, cutoff=0.75):
        yield Breach(line.mark, f"sentinel {word}: unknown", f"sentinel {suggestion}")


def _check_trailing_comment(line: Directive) -> Iterator[Breach]:
    words = line.words
    if words[0] in _ANY_TEXT:
        return

    if words[0] == "sentinel":
        name = " ".join(words[:2])
        # In `sentinel auth-pass shop #secret`, the last word is the value.
        trailing = words[4:] if name.startswith("sentinel auth") else words[3:]
    else:
        name = words[0]
        trailing = words[2:]

    if any(word.startswith("#") for word in trailing):
        yield Breach(line.mark, f"{name}: # after the value", "the comment on its own line")


@rule(
    "error",
    "Sentinel truncates this number",
    happens="Sentinel reads the leading digits and ignores the rest: 5s is 5 ms, and 1e4 is 1 ms. "
    "Masters are then constantly marked down, or Sentinel does not start.",
    source=f"{_SOURCE}/sentinel.c",
    prevents_start=True,
    effect="blocks failover",
)
def number_cut_off(deployment: Deployment) -> Iterator[Breach]:
    """Find numeric values that contain characters other than digits.

    ``sentinelHandleConfiguration`` parses them with ``atoi``, and rejects a quorum or a time that
    is not positive.
    """
    for line in _lines(deployment):
        word = _find_number(line)
        if word is None or word.isdecimal():
            continue
        if is_placeholder(word) or _NAME.fullmatch(word):
            continue

        statement = line.words[1]
        digits = _DIGITS.match(word)
        parsed = digits[1] if digits and digits[1] else "0"
        values = f"{statement} {word}: Sentinel reads {parsed}"

        is_positive = bool(parsed.strip("0")) and not word.startswith("-")
        may_start = is_positive or statement == "parallel-syncs"
        yield Breach(line.mark, values, "digits only, without a unit", may_start=may_start)
