"""Readers for the configuration of consul-template, and for its templates of a hosts file."""

from __future__ import annotations

import re
from typing import Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.formats.hcl import read_hcl
from sengu.models.base.files.formats.lines import numbered_lines
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.programs import ConfiguredProgram, name_pattern

CONSUL_TEMPLATE_FILES: Final = ConfiguredProgram(
    "consul-template",
    read_hcl,
    name_pattern(
        "template|source|destination|contents|consul|vault|wait|kill_signal|reload_signal"
    ),
    started_as=("consul-template",),
    known_options=KnownOptions("consul_template"),
    versions=("consul-template",),
)

_KEY: Final = re.compile(
    r"^[ \t]*\{\{-?[ \t]*key(?:OrDefault)?[ \t]+\"([^\"]+)\"[^}]*\}\}[ \t]+[\w.-]", re.MULTILINE
)
"""A hosts line whose address is the value of a Consul key."""

_LOOP: Final = re.compile(
    r"\{\{-?\s*range\s+(?:(nodes)|service\s+(?:\"(?:[\w-]+\.)?([\w-]+)[^\"]*\"|\.Name))[^}]*\}\}\s*"
    r"\{\{-?\s*\.(?:Node)?Address\s*-?\}\}[ \t]+[\w{]"
)
"""A loop that writes a hosts line for each node, or for each healthy instance of a service."""


def _read_template(text: str, name: str) -> Directive:
    """Parse a template into ``key KEY HOSTNAME``, ``service NAME`` and ``node *`` directives.

    The name ``*`` means a loop over all services or nodes.
    """
    lines = [
        Directive(("key", match[1], line.rpartition("}}")[2].split()[0]), mark)
        for mark, line in numbered_lines(text, name)
        if (match := _KEY.match(line))
    ]
    for match in _LOOP.finditer(text):
        mark = Mark(name, text.count("\n", 0, match.start()) + 1, 1)
        lines.append(Directive(("node" if match[1] else "service", match[2] or "*"), mark))
    return Directive((), Mark(name, 1, 1), tuple(lines))


HOSTS_TEMPLATES: Final = ConfiguredProgram(
    "template of a hosts file",
    _read_template,
    re.compile(f"{_KEY.pattern}|{_LOOP.pattern}", re.MULTILINE),
    known_options=KnownOptions("consul_template"),
)
