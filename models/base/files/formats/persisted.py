"""Parse ``mysqld-auto.cnf``, the variables that ``SET PERSIST`` (or MySQL Shell) has saved.

Source: ``sql/persisted_variable.cc``. Names and groups differ between releases; each variable is a
mapping with the key ``Value``.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark, SpecError


def read_persisted(text: str, name: str) -> Directive:
    """Parse the persisted variables as a ``mysqld`` section of an option file."""
    try:
        variables = [*_values(json.loads(text))]
    except (json.JSONDecodeError, RecursionError) as error:
        line = getattr(error, "lineno", 1)
        raise SpecError(name, line, 1, "not valid JSON") from None
    options = []
    for variable, value in variables:
        preceding_text = text[: text.index(json.dumps(variable))]
        line = preceding_text.count("\n") + 1
        mark = Mark(name, line, len(preceding_text) - preceding_text.rfind("\n"))
        key = variable.lower().replace("_", "-")
        options.append(Directive((key, value) if value else (key,), mark))
    start = Mark(name, 1, 1)
    return Directive((), start, (Directive(("mysqld",), start, tuple(options)),))


def _values(group: Any) -> Iterator[tuple[str, str]]:
    for name, entry in group.items() if isinstance(group, dict) else ():
        if isinstance(entry, dict) and "Value" in entry:
            yield name, str(entry["Value"])
        else:
            yield from _values(entry)
