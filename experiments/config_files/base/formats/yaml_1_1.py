"""Load YAML 1.1, the dialect of Ansible and Helm, with the usual size limits."""

import warnings
from collections.abc import Iterator
from typing import Any

from ruamel.yaml import YAML
from ruamel.yaml.constructor import SafeConstructor
from ruamel.yaml.error import YAMLError

from sengu.experiments.config_files.base.formats.mappings import exceeds_limit


class _LocatedDict(dict[str, Any]):
    line = 1


class _Constructor(SafeConstructor):
    def construct_located(self, node: Any) -> Iterator[dict[str, Any]]:
        mapping = _LocatedDict()
        yield mapping
        mapping.line = node.start_mark.line + 1
        mapping.update(self.construct_mapping(node))


_Constructor.add_constructor("tag:yaml.org,2002:map", _Constructor.construct_located)
_Constructor.add_constructor("!vault", lambda *_: "<vault>")
_Constructor.add_constructor("!unsafe", lambda *_: "<unsafe>")


def load(text: str, name: str) -> Any:
    """Parse a YAML text. Each mapping gets a ``line`` attribute.

    Return None if the text is invalid, or is refused because its aliases expand too far.
    """
    yaml = YAML(typ="safe", pure=True)
    yaml.Constructor = _Constructor
    yaml.version = (1, 1)
    yaml.allow_duplicate_keys = True

    try:
        with warnings.catch_warnings(action="ignore"):
            node = yaml.compose(text)
            if node is None or exceeds_limit(node, name):
                return None
            return yaml.constructor.construct_document(node)
    except YAMLError, ValueError, TypeError, RecursionError:
        return None
