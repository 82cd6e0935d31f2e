"""Convert the files in ``annual/``, which contain the single incidents of the annual model."""

from collections.abc import Callable, Collection, Mapping
from typing import Any, Final, Protocol

Groups = list[list[int]]
"""The indices of the points that share each table."""

_RENAMED_HARMS: Final = {"down_s": "total_downtime_s", "split_unserved_s": "split_brain_downtime_s"}
"""The current name of each harm that older tables store under another."""

_ADDED_KEYS: Final[Mapping[str, object]] = {
    "starts": [0],  # Tables of format 6 have one part.
    "joint": [],
    "pair_details": None,
    "triples": None,
}
"""The value of each key in tables that were stored without it."""


def migrate_annual_table(
    table: dict[str, Any], spec: Mapping[str, Any], label: str, stores: Collection[str]
) -> dict[str, Any]:
    """Return a stored table with today's keys and names; raises LookupError or TypeError.

    ``spec`` is the study's ``spec.json`` as it was stored. The tables of format 6 may have no
    label. One gets the expected ``label`` if it has the ``stores`` of its design, which is all that
    can be checked.
    """
    table = {"version": spec["version"], **table}
    if "study" not in table and spec["format"] <= 6:
        is_plausible = table["fallback"] or set(table["stores"]) == set(stores)
        table["study"] = label if is_plausible else ""
    if table["fallback"]:
        return table

    table["harms"] = [_RENAMED_HARMS.get(name, name) for name in table["harms"]]
    table["cells"] = [{"probe_harm": None, **cell} for cell in table["cells"]]
    # All points had the pairs of the first.
    table.setdefault("further_pairs", [{} for _ in table["sources"][1:]])
    return {**_ADDED_KEYS, **table}


def lacks_episodes(table: Mapping[str, Any]) -> bool:
    """Return whether a table has only the total split brain of an incident, as before format 9."""
    return "episode_s" not in table["harms"]


class Grouping(Protocol):
    """Groups the points of a study, and compares their designs by any ``design_key``."""

    def __call__(self, *, design_key: Callable[[Any], object] = ...) -> Groups: ...


def restore_groups(group_points: Grouping, is_stored: Callable[[list[int]], bool]) -> Groups:
    """Return today's groups, except that points which share a stored table stay together.

    sengu 0.13.0 and earlier ignored the order of hosts, as the dictionary of a design does.
    """
    groups = group_points()
    for merged in group_points(design_key=dict):
        if merged not in groups and is_stored(merged):
            others = [group for group in groups if group[0] not in merged]
            groups = sorted([*others, merged])
    return groups
