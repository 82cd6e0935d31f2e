"""Word a cause for both kinds of data store: one with a master, and a cluster of peers.

Each Galera node accepts writes: none is the master, and none is replaced.
"""

from functools import lru_cache
from string import Template
from typing import Final

from sengu.models.base.stores.cause import Cause, CauseKind

_MASTER_TERMS: Final = {
    "master": "master",
    "the_master": "the master",
    "not_replaced": ", and is not replaced",
}
_PEER_TERMS: Final = {"master": "node", "the_master": "a node", "not_replaced": ""}


def master_cause(
    text: str,
    details: tuple[str | tuple[str, ...] | Cause, ...] = (),
    *,
    key: str,
    kind: CauseKind = "",
) -> Cause:
    """Return a cause whose ``text`` may have placeholders for terms, such as ``$master``."""
    template, peer_template = _fill_terms(text)
    return Cause(template, details, key=key, kind=kind, peer_template=peer_template)


@lru_cache
def _fill_terms(text: str) -> tuple[str, str]:
    """Return the text for a master, and that for peers; the latter is empty if it is the same."""
    template = Template(text)
    if not template.get_identifiers():
        return text, ""
    return template.safe_substitute(_MASTER_TERMS), template.safe_substitute(_PEER_TERMS)
