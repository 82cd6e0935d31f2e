"""Read and write ``spec.json``, which holds all inputs needed to reproduce a study.

``docs/reference/study-files.md`` describes the format.
"""

import json
import math
from collections.abc import Mapping
from dataclasses import replace
from itertools import islice
from pathlib import Path
from typing import Any, Final

from sengu.experiments.errors import StudyRefused
from sengu.experiments.migration.document import FORMAT
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.decision import goal_from_json
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.experiments.study.serialization import from_json, iter_differences, to_json
from sengu.experiments.version import program_version, source_digest
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.base import StrictModel
from sengu.sim.clock import to_seconds

SPEC: Final = "spec.json"

Document = dict[str, Any]
"""The contents of the file."""

_DIFFERENCES_SHOWN: Final = 3
_TEXTS: Final = ("title", "description", "source")
_REMARKS: Final = ("provenance", "constraints", "priorities")


def study_to_document(study: Study) -> Document:
    """Return the content of ``spec.json``: every input of the tables, with all defaults.

    Raises StudyRefused if two points have the same names.
    """
    designs: dict[str, Any] = {}
    profiles: dict[str, Any] = {}
    points: list[Document] = []
    for point in study.points:
        _require_utf_8(point.design_name, point.profile_name)
        names_by_key = {"design": point.design_name, "profile": point.profile_name}
        if names_by_key in [{key: other[key] for key in names_by_key} for other in points]:
            names = f"{point.design_name} under {point.profile_name}"
            raise StudyRefused(
                f"two points are both named {names}; their results would be indistinguishable"
            )
        design = _add_spec(designs, point.design_name, point.design)
        profile = _add_spec(profiles, point.profile_name, point.profile)
        entry: Document = {**names_by_key, "design-spec": design, "profile-spec": profile}
        if point.values:
            entry["values"] = dict(point.values)
        points.append(entry)
    return {
        "format": FORMAT,
        "version": program_version(),
        "source": source_digest(),
        "seed": study.seed,
        "years": study.replications,
        "horizon_s": to_seconds(study.horizon_ns),
        "horizon_ns": study.horizon_ns,
        "life_runs": study.life_runs,
        "estimator": study.estimator,
        "engine": study.engine,
        **({"precision": study.precision.to_json()} if study.precision else {}),
        "points": points,
        "designs": designs,
        "profiles": profiles,
    }


def _require_utf_8(*names: str) -> None:
    """Raise StudyRefused for a file name that cannot be stored in a table."""
    for name in names:
        if not is_utf_8(name):
            raise StudyRefused(f"{name}: the name is not valid UTF-8; rename the file")


def is_utf_8(name: str) -> bool:
    """Return whether a file name can be encoded as UTF-8."""
    try:
        name.encode()
    except UnicodeEncodeError:
        return False
    return True


def _add_spec(specs: dict[str, Any], name: str, spec: StrictModel) -> str:
    """Add a spec under its name, with a suffix if the name is taken, and return the key."""
    document, key, number = to_json(spec), name, 1
    while specs.setdefault(key, document) != document:
        number += 1
        key = f"{name} ({number})"
    return key


def encode_document(document: Document) -> bytes:
    """Encode a document as the contents of ``spec.json``."""
    return (json.dumps(document, indent=2) + "\n").encode()


def _round_trip_document(study: Study) -> Document:
    """Return a study's document as it would be read back from ``spec.json``."""
    document: Document = json.loads(encode_document(study_to_document(study)))
    return document


def read_swept_values(document: Mapping[str, Any]) -> dict[str, Mapping[str, str]]:
    """Return the values of each point of a sweep, by its name; empty for any other study."""
    return {point["design"]: point["values"] for point in document["points"] if "values" in point}


def has_same_source(document: Document) -> bool:
    """Return whether sengu's source is unchanged since the study was stored."""
    return document.get("source") == source_digest()


def study_from_document(document: Document, directory: Path) -> Study:
    """Build the study that a document describes; ``directory`` is used in error messages.

    Options that were added after the study was stored get their defaults. Raises StudyRefused if
    the document cannot be read or does not round-trip, which means that it was edited.
    """
    try:
        designs = {k: from_json(v, DesignSpec) for k, v in document["designs"].items()}
        profiles = {k: from_json(v, ProfileSpec) for k, v in document["profiles"].items()}
        points = tuple(
            StudyPoint(
                entry["design"],
                designs[entry["design-spec"]],
                entry["profile"],
                profiles[entry["profile-spec"]],
                values=entry.get("values", {}),
            )
            for entry in document["points"]
        )
        study = Study(
            points,
            document["years"],
            document["seed"],
            document["horizon_ns"],
            document["engine"],
            goal_from_json(document["precision"]) if "precision" in document else None,
            document["life_runs"],
            document["estimator"],
        )
        current = {
            **_round_trip_document(study),
            **{name: document[name] for name in ("version", "source")},
        }
    except (KeyError, TypeError, ValueError, AttributeError) as error:
        reason = " ".join(str(error).split())[:200]
        raise StudyRefused(f"{directory / SPEC} cannot be read back: {reason}") from None
    if not has_same_source(document):
        current = _drop_later_options(document, current)
    if current != document:
        changes = summarise_differences(document, current)
        raise StudyRefused(f"{directory} cannot be run as it was stored: {changes}")
    return study


def _drop_later_options(stored: Any, current: Any) -> Any:
    """Return ``current`` without the keys that ``stored`` lacks."""
    if isinstance(stored, dict) and isinstance(current, dict):
        shared = ((key, value) for key, value in current.items() if key in stored)
        return {key: _drop_later_options(stored[key], value) for key, value in shared}
    if isinstance(stored, list) and isinstance(current, list) and len(stored) == len(current):
        return [_drop_later_options(*pair) for pair in zip(stored, current, strict=True)]
    return current


def describe_changes(
    document: Document, study: Study, directory: Path, *, may_have_fewer_years: bool = False
) -> str:
    """Summarise how a stored study differs from ``study``, or return "" if it does not.

    The version, the estimator, descriptive texts and faults that affect no design are ignored.
    Raises the same errors as `study_from_document`.
    """
    document = {**document, "estimator": study.estimator}
    if may_have_fewer_years and document.get("years", math.inf) < study.replications:
        document = {**document, "years": study.replications}
    stored = study_from_document(document, directory)
    old = drop_descriptions(_round_trip_document(_drop_idle_inputs(stored)))
    new = drop_descriptions(_round_trip_document(_drop_idle_inputs(study)))
    if changes := summarise_differences(old, new):
        return changes

    # Documents are equal whatever the order of their keys.
    return summarise_differences(_list_line_orders(stored), _list_line_orders(study))


def _list_line_orders(study: Study) -> Document:
    return {
        f"the order of {service} in {point.design_name}": ", ".join(hosts)
        for point in study.points
        for service, hosts in point.design.line_order.items()
    }


def _drop_idle_inputs(study: Study) -> Study:
    """Remove the swept values, and the faults and keys that affect none of the study's designs."""
    designs: dict[str, list[DesignSpec]] = {}
    for point in study.points:
        designs.setdefault(point.profile_name, []).append(point.design)

    def prune(point: StudyPoint) -> ProfileSpec:
        has_three_sites = any(len(design.sites) > 2 for design in designs[point.profile_name])
        faults = {
            cause: fault if has_three_sites else fault.model_copy(update={"whole_site": None})
            for cause, fault in point.profile.faults.items()
            if any(resolve_targets(fault, design) for design in designs[point.profile_name])
        }
        return point.profile.model_copy(update={"faults": faults})

    points = (replace(point, profile=prune(point), values={}) for point in study.points)
    return replace(study, points=tuple(points))


def drop_descriptions(value: Any) -> Any:
    """Remove titles, descriptions and sources, which do not affect results."""
    if isinstance(value, dict):
        items = ((k, v) for k, v in value.items() if k not in _TEXTS or not isinstance(v, str))
        return {key: drop_descriptions(inner) for key, inner in items if key not in _REMARKS}
    return value


def summarise_differences(old: Document, new: Document) -> str:
    """Describe the first few differences between two documents, or return "" if equal."""
    named = (_prepare_for_comparison(old, new), _prepare_for_comparison(new, old))
    remaining = iter_differences(*(named if named[0] != named[1] else (old, new)))
    listed = list(islice(remaining, _DIFFERENCES_SHOWN))
    omitted = sum(1 for _ in remaining)
    return "; ".join(listed) + (f"; and {omitted} more" if omitted else "")


def _prepare_for_comparison(document: Document, other: Document) -> Document:
    """Prepare a document for comparison: name its points, and drop specs that ``other`` lacks."""
    try:
        points = [f"{point['design']} under {point['profile']}" for point in document["points"]]
        specs = {
            kind: {key: value for key, value in document[kind].items() if key in other[kind]}
            for kind in ("designs", "profiles")
        }
    except KeyError, TypeError, AttributeError:
        return document
    return {**document, "points": ", ".join(points), **specs}
