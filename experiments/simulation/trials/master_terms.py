"""Word a cause for both kinds of data store: one with a master, and a cluster of peers.

Each Galera node accepts writes: none is the master, and none is replaced.
"""

from __future__ import annotations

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
    template = Template(text)
    cause = Cause(template.safe_substitute(_MASTER_TERMS), details, key=key, kind=kind)
    if not template.get_identifiers():
        return cause
    return cause._replace(peer_template=template.safe_substitute(_PEER_TERMS))
