"""Assumed safeguards: settings that a short design gets, but the real program lacks by default.

Such an assumption hides a weakness if the user's system has the program's default.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.spec.completion import Assumption, leaves

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class AssumedSafeguard(NamedTuple):
    """The design block and key of a safeguard, its name in the output, and its value if absent."""

    block: str
    key: str
    name: str
    absent: str


_CLUSTERCHECK: Final = AssumedSafeguard("haproxy", "check", "HAProxy's clustercheck", "connect")
"""A safeguard only with Galera. With other stores, the check is how HAProxy finds the master."""

ASSUMED_SAFEGUARDS: Final = (
    AssumedSafeguard(
        "haproxy", "on-marked-down", "HAProxy's on-marked-down shutdown-sessions", "null"
    ),
    _CLUSTERCHECK,
    AssumedSafeguard("keepalived", "track-script", "keepalived's track-script for HAProxy", "{}"),
    AssumedSafeguard("patroni", "use-pg-rewind", "Patroni's use-pg-rewind", "no"),
    AssumedSafeguard(
        "mysql", "read-only", "read-only in the MySQL source's option file", "replicas"
    ),
)


def assumed_safeguards(
    design: DesignSpec, assumptions: Iterable[Assumption]
) -> dict[AssumedSafeguard, tuple[str, ...]]:
    """Return the safeguards among the assumptions, each with the overrides that remove it."""
    paths = [path for assumed in assumptions for path, _ in leaves(assumed.path, assumed.value)]

    found = {}
    for safeguard in ASSUMED_SAFEGUARDS:
        overrides = tuple(dict.fromkeys(_iter_removals(design, safeguard, paths)))
        if overrides:
            found[safeguard] = overrides
    return found


def _iter_removals(
    design: DesignSpec, safeguard: AssumedSafeguard, paths: Iterable[tuple[str, ...]]
) -> Iterator[str]:
    """Yield an override that removes the safeguard, for each assumed path that belongs to it."""
    for path in paths:
        # A path starts with the block and the user's name for it; the options follow.
        if path[0] != safeguard.block or safeguard.key not in path[2:]:
            continue
        if safeguard == _CLUSTERCHECK and not _is_galera_check(design, path):
            continue

        end = path.index(safeguard.key, 2) + 1
        option = ".".join(path[:end])
        yield f"{option}={safeguard.absent}"


def _is_galera_check(design: DesignSpec, path: tuple[str, ...]) -> bool:
    match path:
        case (_, proxy, "listen", section, "check"):
            return design.haproxy[proxy].listen[section].of in design.galera
    return False
