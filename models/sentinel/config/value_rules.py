"""Lint rules for lines that Redis rejects or parses in an unexpected way."""

from __future__ import annotations

import re
from collections.abc import Iterator
from difflib import get_close_matches
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.redis.config.reader import REDIS_FILES
from sengu.models.sentinel.config.reader import SENTINEL_FILES

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment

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
        has_placeholder = any(map(is_placeholder, line.words))  # one may stand for several words
        if (
            line.words[:2] == ("sentinel", "monitor")
            and len(line.words) < 6
            and not has_placeholder
        ):
            expected = "a name, an address, a port and a quorum"
            yield Breach(
                line.mark, f"sentinel monitor: {len(line.words) - 2} of 4 values", expected
            )
        words = line.words
        statement = "".join(words[1:2]).replace("primary", "master")  # Valkey's word
        if words[0] == "sentinel" and statement not in _STATEMENTS:
            for suggestion in get_close_matches(statement[:80], _STATEMENTS, n=1, cutoff=0.75):
                yield Breach(line.mark, f"sentinel {words[1]}: unknown", f"sentinel {suggestion}")
        name = " ".join(words[: 2 if words[0] == "sentinel" else 1])
        # In `sentinel auth-pass shop #secret`, the last word is the value.
        first = {"sentinel": 4 if name.startswith("sentinel auth") else 3}.get(words[0], 2)
        if words[0] not in _ANY_TEXT and any(word[:1] == "#" for word in words[first:]):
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
        if line.words[0] != "sentinel" or len(line.words) < 4 or line.words[1] not in _TIMES:
            continue
        value = line.words[5:6] if line.words[1] == "monitor" else line.words[3:4]
        for word in value:
            if word.isdecimal() or is_placeholder(word) or _NAME.fullmatch(word):
                continue
            digits = _DIGITS.match(word)
            parsed = (digits and digits[1]) or "0"
            values = f"{line.words[1]} {word}: Sentinel reads {parsed}"
            is_positive = bool(parsed.strip("0")) and not word.startswith("-")
            may_start = is_positive or line.words[1] == "parallel-syncs"
            yield Breach(line.mark, values, "digits only, without a unit", may_start=may_start)
