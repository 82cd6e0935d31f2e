"""Parse YAML and JSON to directives, as leniently as PyYAML, the parser that Patroni uses.

Scalars keep their text. Errors never quote the file, because the line may hold a password.
"""

import re
from collections.abc import Iterator
from typing import Any, Final

lazy from ruamel.yaml import YAML
lazy from ruamel.yaml.error import MarkedYAMLError, YAMLError

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.hcl import read_hcl
from sengu.experiments.config_files.base.gaps import refuse_file
from sengu.experiments.spec.errors import Mark, SpecError
lazy from sengu.experiments.spec.syntax_errors import MAX_CHARACTERS, no_break_space_error

_MAX_VALUES: Final = 100_000
"""The maximum number of values in a file. A few lines of aliases could otherwise exhaust memory."""

_COMPOSE_TAGS: Final = ("!reset", "!override")


def is_yaml(name: str) -> bool:
    """Return whether a file name indicates YAML, or a template of YAML."""
    return re.search(r"\.ya?ml(?:\.[a-z0-9]+)?$", name, re.IGNORECASE) is not None


def read_yaml(text: str, name: str) -> Directive:
    """Parse the first mapping of a file; raises SpecError for invalid YAML."""
    documents = read_documents(text, name)
    if not documents:
        raise Mark(name, 1, 1).error("expected 'key: value' at the top level")
    return documents[0]


def exceeds_limit(node: Any, name: str) -> bool:
    """Return whether a YAML node is too large with its aliases expanded; if so, refuse the file."""
    pending = [node]
    count = 0
    while pending and count <= _MAX_VALUES:
        node = pending.pop()
        if node.id == "mapping":
            pending += (child for pair in node.value for child in pair if child.id != "scalar")
        elif node.id == "sequence":
            pending += (child for child in node.value if child.id != "scalar")
        if node.id != "scalar":
            count += len(node.value)

    if count <= _MAX_VALUES:
        return False

    reason = f"more than {_MAX_VALUES:,} values once aliases are expanded"
    refuse_file(SpecError(name, 0, 0, reason))
    return True


def expanded_size(value: object, limit: int) -> int:
    """Count the items and characters of nested lists and dicts; stop once above ``limit``."""
    pending = [value]
    size = 0
    while pending and size <= limit:
        value = pending.pop()
        if isinstance(value, dict | list | tuple):
            pending += value.values() if isinstance(value, dict) else value
        if isinstance(value, dict | list | tuple | str):
            size += len(value)
    return size


def read_documents(
    text: str, name: str, line_offset: int = 0, *, exact: bool = False
) -> list[Directive]:
    """Parse the mapping of each document in a file; raises SpecError as :func:`read_yaml` does.

    Args:
        line_offset: the number of lines that precede this text in its file.
        exact: preserve what Compose's merging needs. A missing value becomes ``null``, and an
            empty list ``[]``. The tags ``!reset`` and ``!override`` become a directive of their
            own, before the tagged value.
    """
    if text.lstrip().startswith("{"):
        return [read_hcl("\n" * line_offset + text, name, unescape=True)]

    top = Mark(name, line_offset + 1, 1)
    if len(text) > MAX_CHARACTERS:
        reason = f"the file has {len(text):,} characters; the limit for YAML is {MAX_CHARACTERS:,}"
        raise SpecError(name, 0, 0, reason)

    builder = _Builder(name, line_offset, exact=exact)
    try:
        return [
            Directive((), builder.mark(node), tuple(builder.entries(node)))
            for node in YAML(typ="safe", pure=True).compose_all(text)
            if node.id == "mapping"
        ]
    except MarkedYAMLError as error:
        position = error.problem_mark or error.context_mark
        mark = Mark(name, line_offset + position.line + 1, position.column + 1) if position else top
        has_tab = "\\t" in (error.problem or "")
        hint = "use spaces, not tabs" if has_tab else "check indentation, brackets and quotes"
        space_error = no_break_space_error("\n" * line_offset + text, name)
        raise space_error or mark.error(f"not valid YAML here; {hint}") from None
    except YAMLError:
        raise top.error("the file has a control character, which YAML does not allow") from None
    except RecursionError:
        raise top.error("the file is nested too deeply") from None


class _Builder:
    """A converter from YAML nodes to directives, with a limit on their number."""

    def __init__(self, name: str, line_offset: int, *, exact: bool) -> None:
        self.name = name
        self.offset = line_offset
        self.exact = exact
        self.remaining = _MAX_VALUES

    def entries(self, node: Any) -> Iterator[Directive]:
        """Yield the directives of a mapping, including those merged in with ``<<``."""
        defined = {key.value for key, _ in node.value if key.id == "scalar"}
        for key, value in node.value:
            if key.id != "scalar":
                continue

            if key.value == "<<":
                merged = value.value if value.id == "sequence" else [value]
                if any(mapping.value and mapping.id != "mapping" for mapping in merged):
                    raise self.mark(key).error("<< takes a mapping, or an alias such as *defaults")

                for mapping in merged:  # an earlier mapping overrides a later one
                    lines = [line for line in self.entries(mapping) if line.words[0] not in defined]
                    defined |= {line.words[0] for line in lines}
                    yield from lines
            else:
                yield from self.directives(str(key.value), value, self.mark(key))

    def directives(self, key: str, node: Any, mark: Mark) -> Iterator[Directive]:
        """Yield one directive, or one for each item of a list."""
        self.remaining -= 1
        if self.remaining < 0:
            raise mark.error(f"more than {_MAX_VALUES:,} values once aliases are expanded")

        if self.exact and node.tag in _COMPOSE_TAGS:
            yield Directive((key, str(node.tag)), mark)

        if self.exact and node.tag == "tag:yaml.org,2002:null":
            yield Directive((key, "null"), mark)
        elif self.exact and node.id == "sequence" and not node.value:
            yield Directive((key, "[]"), mark)
        elif node.id == "scalar":
            yield Directive((key, node.value) if node.value else (key,), mark)
        elif node.id == "mapping":
            yield Directive((key,), mark, tuple(self.entries(node)))
        else:
            for item in node.value:
                yield from self.directives(key, item, self.mark(item))

    def mark(self, node: Any) -> Mark:
        return Mark(self.name, self.offset + node.start_mark.line + 1, node.start_mark.column + 1)
