"""When systemd starts a unit's program: at boot, and after the ``sleep`` of its commands.

Sources: systemd.unit(5), "[Install] Section Options", and systemd.service(5) of systemd 252.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.supervision import Supervision
from sengu.experiments.config_files.base.values import to_duration
from sengu.experiments.spec.gap import Gap
from sengu.sim.clock import parse_duration, to_seconds

_SPAN: Final = re.compile(r"\s*(\d{1,9}(?:\.\d+)?)\s*([a-z]*)")
_SECONDS: Final = {
    **dict.fromkeys(("usec", "us"), 1e-6),
    **dict.fromkeys(("msec", "ms"), 1e-3),
    **dict.fromkeys(("seconds", "second", "sec", "s", ""), 1),
    **dict.fromkeys(("minutes", "minute", "min", "m"), 60),
    **dict.fromkeys(("hours", "hour", "hr", "h"), 3600),
    **dict.fromkeys(("days", "day", "d"), 86_400),
}

_BEFORE_RESTART: Final = ("execstoppost", "execcondition", "execstartpre", "execstart")
"""The commands that run between a crash and the next start of the program.

``ExecStop=`` is skipped after a crash; see ``service_enter_running`` in ``src/core/service.c``.
"""

_SLEEP: Final = re.compile(r"(?<![\w.=])sleep +([^;&|'\"]+)")
_LOOP: Final = re.compile(r"\b(?:while|until|for)\b.*\bdo\b")
_CONDITION: Final = re.compile(r"\b(?:if|case)\b|&&|\|\|")
_DEFAULT_TIMEOUT_S: Final = 90
"""``DefaultTimeoutStartSec=`` of systemd-system.conf(5)."""

_INSTALLS: Final = ("wantedby", "requiredby", "upheldby")
_PULLS_IN: Final = ("wants", "requires", "bindsto", "upholds")


def parse_time_span_s(text: str) -> float | None:
    """Convert a span such as ``1min 30s`` to seconds; None if it is invalid."""
    parts = _SPAN.findall(text)
    if _SPAN.sub("", text) or any(unit not in _SECONDS for _, unit in parts):
        return None
    return sum(float(number) * _SECONDS[unit] for number, unit in parts)


def format_delay(delay_s: float) -> str | None:
    """Return a delay as a duration of a design; None if it is out of range."""
    return to_duration(f"{delay_s:.6f}", "s")


def add_sleeps(supervision: Supervision, service: Directive) -> Supervision:
    """Add each ``sleep`` that precedes a restart to its delay."""
    for line, earlier, argument in _list_sleeps(service):
        sleep_s = parse_time_span_s(argument.strip())
        if _LOOP.search(earlier):
            supervision = supervision.guess("that a loop in a unit delays no restart", line.mark)
        elif sleep_s is None or _CONDITION.search(earlier):
            guess = f"that sleep does not delay the restart of {supervision.program}"
            supervision = supervision.guess(guess, line.mark, is_minor=False)
        elif line.words[0] != "execstart" and sleep_s >= _read_timeout_s(service):
            guess = f"that {supervision.program} starts, although sleep outlasts its unit's timeout"
            supervision = supervision.guess(guess, line.mark, is_minor=False)
        elif supervision.delay:
            delay = format_delay(to_seconds(parse_duration(supervision.delay)) + sleep_s)
            supervision = replace(supervision, delay=delay, delay_line=line, is_assumed=False)
    return supervision


def _list_sleeps(service: Directive) -> Iterator[tuple[Directive, str, str]]:
    """Yield each line with a ``sleep``, the text before that command, and its argument."""
    for line in service.inside:
        if line.words[0] not in _BEFORE_RESTART:
            continue
        for sleep in _SLEEP.finditer(line.value):
            precedes_nothing = not line.value[sleep.end() :].strip("'\"; ")
            if line.words[0] != "execstart" or not precedes_nothing:
                yield line, line.value[: sleep.start()], sleep[1]


def _read_timeout_s(service: Directive) -> float:
    lines = [line for line in service.inside if line.words[0] in ("timeoutsec", "timeoutstartsec")]
    if not lines:
        return _DEFAULT_TIMEOUT_S
    return parse_time_span_s(lines[-1].value) or float("inf")  # also for 0 and "infinity"


def read_start_at_boot(
    supervision: Supervision, unit: Config, units: Sequence[Config]
) -> Supervision:
    """Return the supervision with ``never``, if neither its unit nor another starts it at boot."""
    if starts_at_boot(unit, units):
        return supervision

    line = unit.disabled_by or unit.root.section("service", "execstart")
    supervision = replace(supervision, start_at_boot="never", boot_line=line)
    if unit.disabled_by:
        return supervision
    gap = Gap(f"that nothing starts {unit.unit_name} at boot", "it has no WantedBy=", is_minor=True)
    return replace(supervision, gaps=(*supervision.gaps, gap))


def starts_at_boot(unit: Config, units: Sequence[Config]) -> bool:
    """Return whether a unit may be enabled, or is pulled in by one of the ``units`` that starts."""
    if _may_be_enabled(unit):
        return True

    others = [other for other in units if other is not unit]
    return any(_pulls_in(other, unit) and starts_at_boot(other, others) for other in others)


def _may_be_enabled(unit: Config) -> bool:
    """Return whether a unit can be enabled. An excerpt or a drop-in may lack ``[Install]``."""
    if unit.disabled_by:
        return False

    root = unit.perhaps or unit.root
    has_command = root.at("service", "execstart") or root.at("container")
    is_whole = unit.has_main_file and has_command and not unit.has_unread_settings
    is_linked = ".wants/" in unit.name or ".wants/" in unit.installed_at
    return not is_whole or is_linked or any(root.at("install", key) for key in _INSTALLS)


def _pulls_in(other: Config, unit: Config) -> bool:
    stem = unit.unit_name.rpartition(".")[0]
    names = [*other.root.values("unit", key) for key in _PULLS_IN]
    for section, key in (("socket", "service"), ("timer", "unit"), ("path", "unit")):
        if other.root.at(section):  # which by default starts the service of its own name
            names.append(other.root.text(section, key) or f"{Path(other.name).stem}.service")

    wanted = (re.sub(r"@.+\.", "@.", name) for name in " ".join(names).split())
    return re.sub(r"@.+", "@", stem) + ".service" in wanted
