"""An override, ``path=value``: its parts, and the quoting of names in its value."""

import re
from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import Final, NamedTuple

_NOT_TEXT: Final = re.compile(r"null|true|false|\d+(\.\d*)?(e-?\d+)?|0[ox][\da-f]+", re.IGNORECASE)
"""The valid names that YAML may read as a number, a boolean or null."""


class Override(NamedTuple):
    """A path, split at its dots, and a value as YAML text.

    A key can have several spellings; ``spec.overrides.read_override`` returns the canonical one.
    """

    keys: tuple[str, ...]
    value: str

    @property
    def path(self) -> str:
        """The whole path, such as ``sentinel.shop.quorum``."""
        return ".".join(self.keys)

    @property
    def parent(self) -> str:
        """The path without its last key."""
        return ".".join(self.keys[:-1])

    @property
    def key(self) -> str:
        """The last key of the path."""
        return self.keys[-1]

    def replaces(self, keys: tuple[str, ...]) -> bool:
        """Return whether it sets the value at some path, or a block around that."""
        return keys[: len(self.keys)] == self.keys


@lru_cache(maxsize=4096)
def parse_override(text: str) -> Override:
    """Split an override. Its path and value are validated only when it is applied."""
    path, _, value = text.partition("=")
    return Override(tuple(path.strip().split(".")), value)


def quote_name(name: str) -> str:
    """Return a valid name as YAML; one such as ``007`` needs quotes."""
    return f'"{name}"' if _NOT_TEXT.fullmatch(name) else name


def format_names(names: Iterable[str]) -> str:
    """Return some names as a YAML list."""
    return f"[{', '.join(map(quote_name, names))}]"


def format_name_table(names: Mapping[str, str]) -> str:
    """Return names by name as a YAML mapping."""
    entries = (f"{quote_name(key)}: {quote_name(name)}" for key, name in names.items())
    return f"{{{', '.join(entries)}}}"
