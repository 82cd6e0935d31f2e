"""Give the designs of a study from before format 13 the operators that it was simulated with."""

from typing import Any, Final

_ASSUMED_OPERATOR: Final = {"restore-redundancy": {"after": {"=law": "Fixed", "value_s": 3600.0}}}
"""The stored form of the operators that a profile with ``people`` gave a design without any."""


def turn_off_disaster_recovery(document: dict[str, Any]) -> dict[str, Any]:
    """Set ``disaster-recovery: no`` in each design that had operators, so that incidents replay.

    A design without an ``operator`` block had none under a profile without ``people``. If a study
    has both kinds of profile, such a design therefore becomes two.
    """
    designs: dict[str, Any] = {}
    points = []
    try:
        for point in document["points"]:
            has_people = document["profiles"][point["profile-spec"]].get("people") is not None
            design = _convert(document["designs"][point["design-spec"]], has_people=has_people)

            key, number = point["design"], 1
            while designs.setdefault(key, design) != design:
                number += 1
                key = f"{point['design']} ({number})"
            points.append({**point, "design-spec": key})
    except AttributeError, KeyError, TypeError:
        return document  # `study_from_document` reports the damage.

    return {**document, "points": points, "designs": designs}


def _convert(design: dict[str, Any], *, has_people: bool) -> dict[str, Any]:
    operator = design.get("operator") or (_ASSUMED_OPERATOR if has_people else None)
    if operator is None:
        return design
    return {**design, "operator": {**operator, "disaster-recovery": False}}
