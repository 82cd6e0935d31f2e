"""Detect the format of an application's file, and read its connections."""

import re
from typing import Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.mappings import is_yaml, read_documents
from sengu.experiments.config_files.programs.application.connections.lines import (
    HOST_NAME,
    find_connections,
    flatten_yaml,
    iter_lines,
)
from sengu.experiments.config_files.programs.application.connections.python import read_python
from sengu.experiments.config_files.programs.application.connections.sections import (
    POOLER,
    read_pgbouncer,
    read_rails,
)
from sengu.experiments.spec.errors import Mark, SpecError

SIGNATURE: Final = (
    r"(?:postgres(?:ql)?|mysql|mariadb|redis(?:s|-sentinel)?)(?=(?:[+:][\w-]{1,20})?://)"
    r"|^DATABASES(?=\s*=)|django\.db\.backends|^SQLALCHEMY_\w+|create_(?:async_)?engine"
    r"|(?<![\w.-])(?:host|dbname|user)(?==[^\s;]{1,200}+\s+(?:host|port|dbname|user|password)=)"
    r"|^\s+adapter(?=:)|^\[(?:databases|pgbouncer)\]"
    r"|^spring(?=:)|spring[._](?:datasource|(?:data[._])?redis)|hikari"
    rf"|^(?:export )?(?-i:{HOST_NAME})(?==)"
)
"""The pattern that detects a file with connections."""

_SOURCE: Final = re.compile(r"^(?:from [\w.]+ )?import [\w.*(]|^SQLALCHEMY_\w+\s*=", re.MULTILINE)
"""Lines that suggest Python, although other languages have them too."""

_PYTHON: Final = re.compile(r"^DATABASES\s*=|\bcreate_(?:async_)?engine\(", re.MULTILINE)

_NO_APPLICATION: Final = re.compile(r"^\s+(?:runs-on|script):|^scrape_configs:", re.MULTILINE)
"""Files to ignore: GitHub and GitLab CI jobs, which use test databases, and Prometheus targets."""


def read_connections(text: str, name: str) -> Directive:
    """Return a directive for each connection, in the format defined in ``connection.py``."""
    return Directive((), Mark(name, 1, 1), tuple(_read(text, name)))


def _read(text: str, name: str) -> list[Directive]:
    if _NO_APPLICATION.search(text):
        return []
    if _PYTHON.search(text) or _SOURCE.search(text):
        return _read_source_code(text, name)
    if POOLER.search(text):
        return list(read_pgbouncer(text, name))

    roots = _parse_documents(text, name)
    rails_connections = [*read_rails(root) for root in roots]
    if rails_connections:
        return rails_connections

    yaml_lines = [*flatten_yaml(root) for root in roots]
    return find_connections(yaml_lines or iter_lines(text, name))


def _read_source_code(text: str, name: str) -> list[Directive]:
    """Read a file as Python or, since it may be in another language, line by line."""
    try:
        return read_python(text, name)
    except SpecError:
        connections = find_connections(iter_lines(text, name))
        is_broken_python = _PYTHON.search(text) and not name.endswith(".sh")
        if is_broken_python and not connections:
            raise
        return connections


def _parse_documents(text: str, name: str) -> list[Directive]:
    """Return the documents of a YAML or JSON file; an empty list for other or invalid files."""
    looks_like_json = text.lstrip().startswith("{")
    if not is_yaml(name) and not looks_like_json:
        return []

    try:
        return read_documents(text, name)
    except SpecError:
        return []
