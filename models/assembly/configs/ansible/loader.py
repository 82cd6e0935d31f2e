"""Load YAML as Ansible does, and keep the line of each mapping."""

from __future__ import annotations

import warnings
from collections.abc import Iterator
from typing import Any

from ruamel.yaml import YAML
from ruamel.yaml.constructor import SafeConstructor
from ruamel.yaml.error import YAMLError


class _Located(dict[str, Any]):
    line = 1


class _Constructor(SafeConstructor):
    def located(self, node: Any) -> Iterator[dict[str, Any]]:
        yield (found := _Located())
        found.line = node.start_mark.line + 1
        found.update(self.construct_mapping(node))


_Constructor.add_constructor("tag:yaml.org,2002:map", _Constructor.located)
_Constructor.add_constructor("!vault", lambda *_: "<vault>")
_Constructor.add_constructor("!unsafe", lambda *_: "<unsafe>")


def load(text: str) -> Any:
    """Load YAML 1.1, as Ansible does; a mapping has its ``line``. None if the text is broken."""
    yaml = YAML(typ="safe", pure=True)
    yaml.Constructor, yaml.version, yaml.allow_duplicate_keys = _Constructor, (1, 1), True
    try:
        with warnings.catch_warnings(action="ignore"):
            return yaml.load(text)
    except (YAMLError, ValueError, TypeError, RecursionError):
        return None
