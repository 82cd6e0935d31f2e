"""The connections in a file, whatever it is written in."""

from __future__ import annotations

import re
from typing import Final

from sengu.models.application.connections.lines import connections_in, leaves_of, lines_of
from sengu.models.application.connections.python import read_python
from sengu.models.application.connections.sections import POOLER, of_pgbouncer, of_rails
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark, SpecError
from sengu.models.base.files.formats.mappings import is_yaml, read_documents

TELLING: Final = (
    r"(?:postgres(?:ql)?|mysql|mariadb|redis(?:s|-sentinel)?)(?=(?:[+:][\w-]{1,20})?://)"
    r"|^DATABASES(?=\s*=)|django\.db\.backends|^SQLALCHEMY_\w+|create_(?:async_)?engine"
    r"|(?<![\w.-])(?:host|dbname|user)(?==[^\s;]{1,200}+\s+(?:host|port|dbname|user|password)=)"
    r"|^\s+adapter(?=:)|^\[(?:databases|pgbouncer)\]"
    r"|^spring(?=:)|spring[._](?:datasource|(?:data[._])?redis)|hikari"
)
"""Words of files with connections."""

_SOURCE: Final = re.compile(r"^(?:from [\w.]+ )?import [\w.*(]|^SQLALCHEMY_\w+\s*=", re.MULTILINE)
"""What Python has, and other languages may have, too."""

_PYTHON: Final = re.compile(r"^DATABASES\s*=|\bcreate_(?:async_)?engine\(", re.MULTILINE)

_NO_APPLICATION: Final = re.compile(r"^\s+(?:runs-on|script):|^scrape_configs:", re.MULTILINE)
"""A CI job of GitHub or GitLab, whose databases serve its tests; the targets of Prometheus."""


def read_connections(text: str, name: str) -> Directive:
    """Each connection as a directive, see ``connection.py``."""
    return Directive((), Mark(name, 1, 1), tuple(_read(text, name)))


def _read(text: str, name: str) -> list[Directive]:
    if _NO_APPLICATION.search(text):
        return []
    is_python = _PYTHON.search(text) is not None
    if is_python or _SOURCE.search(text):
        try:
            return read_python(text, name)
        except SpecError:
            found = connections_in(lines_of(text, name))
            if is_python and not found and not name.endswith(".sh"):
                raise
            return found
    if POOLER.search(text):
        return [*of_pgbouncer(text, name)]
    roots = _structured(text, name)
    if rails := [one for root in roots for one in of_rails(root)]:
        return rails
    lines = [line for root in roots for line in leaves_of(root)]
    return connections_in(lines or lines_of(text, name))


def _structured(text: str, name: str) -> list[Directive]:
    """The documents of YAML and JSON; nothing for any other file, and where it is damaged."""
    if not is_yaml(name) and not text.lstrip().startswith("{"):
        return []
    try:
        return read_documents(text, name)
    except SpecError:
        return []
