"""The states that timeline lanes can show, and the visual style of each.

The states of servers and monitors are defined by their systems (``models/*/system.py``).
"""

from collections.abc import Mapping
from typing import Final

from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.system import Look, States

_BUILT_IN: Final[dict[str, States]] = {
    "host": {
        "up": "nominal",
        "down": "failed",
        "disk stalled": "impaired",
        "frozen": "frozen",
        "isolated": "isolated",
        "cut": "cut",
        "slow": "impaired",
    },
    "name": {
        "right": "nominal",
        "wrong": "wrong",
        "empty": "absent",
        "double": "doubled",
        "error": "failed",
    },
    "class": {
        "good": "nominal",
        "unprotected": "recovering",
        "degraded": "alarmed",
        "down": "failed",
    },
    "split-brain": {"none": "nominal", "split-brain": "doubled"},
}


def _merge_states() -> dict[str, dict[str, Look]]:
    """Merge the states of all systems by lane kind; several stores share one kind."""
    states_by_kind: dict[str, dict[str, Look]] = {}
    for lanes in (_BUILT_IN, *(system.lanes for system in SYSTEMS)):
        for kind, states in lanes.items():
            states_by_kind.setdefault(kind, {}).update(states)
    return states_by_kind


STATES: Final[Mapping[str, States]] = _merge_states()
"""The visual style of each state, by lane kind."""
