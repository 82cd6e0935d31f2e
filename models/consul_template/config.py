"""The configuration of consul-template, and its templates of a hosts file."""

from __future__ import annotations

import re
from typing import Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.formats.hcl import read_hcl
from sengu.models.base.files.formats.lines import numbered
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.programs import ConfiguredProgram, names

CONSUL_TEMPLATE_FILES: Final = ConfiguredProgram(
    "consul-template",
    read_hcl,
    names("template|source|destination|contents|consul|vault|wait|kill_signal|reload_signal"),
    started_as=("consul-template",),
    known_options=KnownOptions("consul_template"),
)

_KEY: Final = re.compile(
    r"^[ \t]*\{\{-?[ \t]*key(?:OrDefault)?[ \t]+\"([^\"]+)\"[^}]*\}\}[ \t]+[\w.-]", re.MULTILINE
)
"""A line of a hosts file whose address is a key of Consul."""


_SERVICE: Final = re.compile(
    r"\{\{-?\s*range\s+service\s+\"(?:[\w-]+\.)?([\w-]+)[^\"]*\"[^}]*\}\}\s*"
    r"\{\{-?\s*\.(?:Node)?Address\s*-?\}\}[ \t]+[\w{]"
)
"""A loop that writes a line of a hosts file for each healthy instance of a service."""


def _read_template(text: str, name: str) -> Directive:
    """The lines that Consul fills in: ``key KEY HOSTNAME`` and ``service NAME``."""
    lines = [
        Directive(("key", found[1], line.rpartition("}}")[2].split()[0]), mark)
        for mark, line in numbered(text, name)
        if (found := _KEY.match(line))
    ]
    for found in _SERVICE.finditer(text):
        mark = Mark(name, text.count("\n", 0, found.start()) + 1, 1)
        lines.append(Directive(("service", found[1]), mark))
    return Directive((), Mark(name, 1, 1), tuple(lines))


HOSTS_TEMPLATES: Final = ConfiguredProgram(
    "template of a hosts file",
    _read_template,
    re.compile(f"{_KEY.pattern}|{_SERVICE.pattern}", re.MULTILINE),
    known_options=KnownOptions("consul_template"),
)
