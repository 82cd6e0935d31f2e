"""``spec.json``: all that decides the tables of a study, so exactly that it can be run from it.

``docs/reference/study-files.md`` describes the format. Studies of every earlier version open here.
"""

from __future__ import annotations

import json
import math
from collections.abc import Callable, Mapping
from dataclasses import replace
from itertools import islice
from pathlib import Path
from typing import Any, Final

from sengu.experiments.simulation.world.faults import targets_of
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.decision import goal_from_json
from sengu.experiments.study.errors import StudyRefused
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.experiments.study.serialization import differences, from_json, to_json
from sengu.experiments.study.version import program_version, source_digest
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.base import StrictModel
from sengu.sim.clock import to_seconds

SPEC: Final = "spec.json"

Document = dict[str, Any]
"""What the file holds."""

FORMAT: Final = 5
"""The format that this version writes. Files without a number, of sengu 0.1.0, are of format 1."""

MIGRATIONS: Final[Mapping[int, Callable[[Document], Document]]] = {
    1: dict,
    2: dict,
    3: dict,
    4: lambda document: {**document, "life_runs": 1},
}
"""Makes a file of format n one of format n + 1, by n.

A release whose designs or profiles have new options needs the next `FORMAT` and an entry here, as
earlier ones cannot read them: the number has them say so. The entry changes nothing as long as the
defaults are what earlier versions did. What is added to the tables needs none:
`sengu.experiments.results.schema.ADDED` and `ADDED_TABLES`.
"""

_DIFFERENCES_SHOWN: Final = 3
_TEXTS: Final = ("title", "description", "source")


def document_of(study: Study) -> Document:
    """Return the content of ``spec.json``: every input of the tables, with all defaults.

    Raises StudyRefused if two points have the same names.
    """
    designs: dict[str, Any] = {}
    profiles: dict[str, Any] = {}
    points: list[dict[str, str]] = []
    for point in study.points:
        _require_utf_8(point.design_name, point.profile_name)
        one = {"design": point.design_name, "profile": point.profile_name}
        if one in [{key: other[key] for key in one} for other in points]:
            names = f"{point.design_name} under {point.profile_name}"
            raise StudyRefused(f"two points are called {names}; results could not distinguish them")
        design = _entered(designs, point.design_name, point.design)
        profile = _entered(profiles, point.profile_name, point.profile)
        points.append({**one, "design-spec": design, "profile-spec": profile})
    return {
        "format": FORMAT,
        "version": program_version(),
        "source": source_digest(),
        "seed": study.seed,
        "years": study.replications,
        "horizon_s": to_seconds(study.horizon_ns),
        "horizon_ns": study.horizon_ns,
        "life_runs": study.life_runs,
        "engine": study.engine,
        # Absent and not null where nothing is asked for: such a study is what it always was.
        **({"precision": study.precision.to_json()} if study.precision else {}),
        "points": points,
        "designs": designs,
        "profiles": profiles,
    }


def _require_utf_8(*names: str) -> None:
    """Raise StudyRefused for the name of a file that no table can hold."""
    for name in names:
        if not is_utf_8(name):
            raise StudyRefused(f"{name}: this name is not UTF-8; rename the file")


def is_utf_8(name: str) -> bool:
    """Whether a name of the file system can be written to a table, or to a text file."""
    try:
        name.encode()
    except UnicodeEncodeError:
        return False
    return True


def _entered(specs: dict[str, Any], name: str, spec: StrictModel) -> str:
    """Enter the spec under its name, or a name like it if that is another's; return which."""
    document, key, number = to_json(spec), name, 1
    while specs.setdefault(key, document) != document:
        number += 1
        key = f"{name} ({number})"
    return key


def as_bytes(document: Document) -> bytes:
    """The document as the file has it."""
    return (json.dumps(document, indent=2) + "\n").encode()


def _as_read(study: Study) -> Document:
    """Return the text of a study's ``spec.json``."""
    found: Document = json.loads(as_bytes(document_of(study)))
    return found


def migrated(document: Document, place: Path) -> Document:
    """The document in the format of this version, whatever version has stored it.

    Raises StudyRefused, with the version that is needed, if its format is a later one.
    """
    number = document.get("format", 1)
    if not isinstance(number, int) or number > FORMAT:
        raise StudyRefused(
            f"{place}: is of format {str(number)[:20]}, and sengu {program_version()} reads up to "
            f"{FORMAT}; sengu {str(document.get('version'))[:20]} or later reads it"
        )
    for earlier in range(number, FORMAT):
        document = MIGRATIONS[earlier](document)
    return {**document, "format": FORMAT}


def is_of_this_source(document: Document) -> bool:
    """Whether the source of sengu is what it was when the study was stored: it runs as it did."""
    return document.get("source") == source_digest()


def study_from(document: Document, place: Path) -> Study:
    """The study that a document describes; ``place`` is where it stands, for errors.

    An option that it lacks came later than the version that stored it, and has its default. Raises
    StudyRefused, with the reason, if the document cannot be read, or a value would change by it:
    somebody has edited it.
    """
    try:
        designs = {k: from_json(v, DesignSpec) for k, v in document["designs"].items()}
        profiles = {k: from_json(v, ProfileSpec) for k, v in document["profiles"].items()}
        points = tuple(
            StudyPoint(
                one["design"],
                designs[one["design-spec"]],
                one["profile"],
                profiles[one["profile-spec"]],
            )
            for one in document["points"]
        )
        study = Study(
            points,
            document["years"],
            document["seed"],
            document["horizon_ns"],
            document["engine"],
            goal_from_json(document["precision"]) if "precision" in document else None,
            document["life_runs"],
        )
        now = {**_as_read(study), **{name: document[name] for name in ("version", "source")}}
    except (KeyError, TypeError, ValueError, AttributeError) as error:
        reason = " ".join(str(error).split())[:200]
        raise StudyRefused(f"{place / SPEC}: cannot be read back: {reason}") from None
    if not is_of_this_source(document):
        now = _without_later_options(document, now)
    if now != document:
        raise StudyRefused(f"{place}: would not be run as it was begun: {in_short(document, now)}")
    return study


def _without_later_options(there: Any, here: Any) -> Any:
    """``here`` without the keys that ``there`` lacks."""
    if isinstance(there, dict) and isinstance(here, dict):
        known = ((key, value) for key, value in here.items() if key in there)
        return {key: _without_later_options(there[key], value) for key, value in known}
    if isinstance(there, list) and isinstance(here, list) and len(there) == len(here):
        return [_without_later_options(*pair) for pair in zip(there, here, strict=True)]
    return here


def changes(
    document: Document, study: Study, place: Path, *, may_have_fewer_years: bool = False
) -> str:
    """In which values a stored study is another than ``study``, in short; empty if it is the same.

    Which version has stored it does not matter, nor do texts for readers, nor faults that strike
    nothing in its designs. Raises as `study_from`.
    """
    if may_have_fewer_years and document.get("years", math.inf) < study.replications:
        document = {**document, "years": study.replications}
    stored = _without_texts(_as_read(_with_its_faults(study_from(document, place))))
    return in_short(stored, _without_texts(_as_read(_with_its_faults(study))))


def _with_its_faults(study: Study) -> Study:
    """The study with only those faults of each profile that strike something in its designs."""
    designs: dict[str, list[DesignSpec]] = {}
    for one in study.points:
        designs.setdefault(one.profile_name, []).append(one.design)

    def struck(point: StudyPoint) -> ProfileSpec:
        faults = {
            cause: fault
            for cause, fault in point.profile.faults.items()
            if any(targets_of(fault, design) for design in designs[point.profile_name])
        }
        return point.profile.model_copy(update={"faults": faults})

    return replace(study, points=tuple(replace(one, profile=struck(one)) for one in study.points))


def _without_texts(value: Any) -> Any:
    """The value without titles, descriptions and sources of numbers, which decide no result."""
    if isinstance(value, dict):
        kept = ((k, v) for k, v in value.items() if k not in _TEXTS or not isinstance(v, str))
        return {key: _without_texts(inner) for key, inner in kept if key != "provenance"}
    return value


def in_short(there: Document, here: Document) -> str:
    """The first few values in which two documents differ; empty if they are equal."""
    told = (_points_in_words(there, here), _points_in_words(here, there))
    found = differences(*(told if told[0] != told[1] else (there, here)))
    shown = list(islice(found, _DIFFERENCES_SHOWN))
    more = sum(1 for _ in found)
    return "; ".join(shown) + (f"; and {more} more" if more else "")


def _points_in_words(document: Document, other: Document) -> Document:
    """The document with its points by name, and only with the specs that the other has too."""
    try:
        points = [f"{one['design']} under {one['profile']}" for one in document["points"]]
        specs = {
            kind: {key: value for key, value in document[kind].items() if key in other[kind]}
            for kind in ("designs", "profiles")
        }
    except (KeyError, TypeError, AttributeError):
        return document
    return {**document, "points": ", ".join(points), **specs}
