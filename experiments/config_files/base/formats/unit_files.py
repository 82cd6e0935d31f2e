"""Parse systemd's unit files, and set aside the lines that systemd ignores.

Names are case-sensitive, and a value keeps its quotes and any trailing comment. systemd logs a line
that it cannot parse, and continues without it.

Source: systemd.syntax(7), checked with ``systemd-analyze verify`` of systemd 252.
"""

import re
from collections.abc import Iterable, Iterator
from typing import Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.lines import numbered_lines
from sengu.experiments.config_files.base.formats.sections import build_sections
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.spec.errors import Mark

IGNORED: Final = "ignored"
"""The first word of a line that systemd ignores. The others are its text and the correct form."""

_SINGLE_WORD_OPTIONS: Final = "Restart RestartSec KillMode Type ProtectSystem TimeoutStartSec"
_OPTIONS: Final = {
    "Unit": "Requires BindsTo PartOf Wants Upholds",
    "Service": f"{_SINGLE_WORD_OPTIONS} TimeoutSec DynamicUser RestartPreventExitStatus "
    "RestartForceExitStatus SuccessExitStatus ExecStart ExecStartPre ExecStartPost ExecCondition "
    "ExecStop ExecStopPost ReadOnlyPaths ReadWritePaths",
    "Install": "WantedBy RequiredBy UpheldBy Alias",
}
"""The options that decide how a program is supervised, by section."""

_SPELLINGS: Final = {
    name.lower(): (section, name) for section, names in _OPTIONS.items() for name in names.split()
}


def read_unit(text: str, name: str) -> Directive:
    """Parse a unit into sections and options with lower-case names.

    Comments take a whole line. A trailing backslash joins a line to the next non-comment line.
    """
    title = ""
    sections: list[tuple[Directive, list[Directive]]] = [(Directive(("",), Mark(name, 1, 1)), [])]
    for mark, line in _join_continuations(numbered_lines(text, name)):
        if line.startswith("["):
            title = line[1:].partition("]")[0]
            sections.append((Directive((title.lower(),), mark), []))
        else:
            _, options = sections[-1]
            options.append(_parse_option(line, title, mark))
    return build_sections(sections, name)


def _join_continuations(lines: Iterable[tuple[Mark, str]]) -> Iterator[tuple[Mark, str]]:
    pending: tuple[Mark, str] | None = None
    for mark, line in lines:
        if line[0] in "#;":
            continue

        start, prefix = pending or (mark, "")
        logical_line = f"{prefix}{line}"
        if line.endswith("\\"):
            pending = (start, f"{logical_line[:-1].rstrip()} ")
        else:
            pending = None
            yield start, logical_line

    if pending is not None:
        yield pending


def _parse_option(line: str, section: str, mark: Mark) -> Directive:
    key, _, value = (part.strip() for part in line.partition("="))
    shown_value = "..." if key.lower().startswith("exec") else value  # it may have a password
    if correct_form := _find_correct_form(section, key, shown_value):
        return Directive((IGNORED, f"{key}={shown_value}", correct_form), mark)

    name = "".join(key.lower().split()[:1])
    unquoted = re.sub(r"""^(["'])([^"']*)\1$""", r"\2", value)
    return Directive((name, unquoted) if unquoted else (name,), mark)


def _find_correct_form(section: str, key: str, value: str) -> str:
    """Return the line that was meant, if systemd ignores this one; otherwise empty."""
    spelling = _SPELLINGS.get(re.sub(r"[\s_-]", "", key.lower()))
    if spelling is None or section.lower() not in ("unit", "service", "install"):
        return ""

    correct_section, correct_key = spelling
    correct_value = value
    if correct_key in _SINGLE_WORD_OPTIONS.split() and not is_placeholder(value):
        correct_value = re.split("[#;]", value)[0].strip().strip("\"'")
        if not correct_key.endswith("Sec"):
            correct_value = correct_value.lower()

    correct_line = f"{correct_key}={correct_value}"
    if section != correct_section:
        return f"{correct_line} under [{correct_section}]"
    return "" if (key, value) == (correct_key, correct_value) else correct_line
