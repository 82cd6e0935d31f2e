"""Parse ``mysqld-auto.cnf``, the variables that ``SET PERSIST`` (or MySQL Shell) has saved.

Source: ``sql/persisted_variable.cc``. Names and groups differ between releases; each variable is a
mapping with the key ``Value``.
"""

import json
from collections.abc import Iterator
from typing import Any

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.spec.errors import Mark, SpecError


def read_persisted(text: str, name: str) -> Directive:
    """Parse the persisted variables as a ``mysqld`` section of an option file."""
    try:
        variables = [*_values(json.loads(text))]
    except (json.JSONDecodeError, RecursionError) as error:
        line = getattr(error, "lineno", 1)
        raise SpecError(name, line, 1, "not valid JSON") from None

    options = []
    for variable, value in variables:
        mark = _locate_key(variable, text, name)
        key = variable.lower().replace("_", "-")
        options.append(Directive((key, value) if value else (key,), mark))

    start = Mark(name, 1, 1)
    section = Directive(("mysqld",), start, inside=tuple(options))
    return Directive((), start, inside=(section,))


def _locate_key(key: str, text: str, name: str) -> Mark:
    preceding_text = text[: text.index(json.dumps(key))]
    line = preceding_text.count("\n") + 1
    column = len(preceding_text) - preceding_text.rfind("\n")
    return Mark(name, line, column)


def _values(group: Any) -> Iterator[tuple[str, str]]:
    """Yield the name and value of each variable, at any depth."""
    if not isinstance(group, dict):
        return

    for name, entry in group.items():
        if isinstance(entry, dict) and "Value" in entry:
            yield name, str(entry["Value"])
        else:
            yield from _values(entry)
