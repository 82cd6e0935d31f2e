"""Continue a stored study after a release has added values to a shipped design or profile."""

from dataclasses import replace
from pathlib import Path
from typing import Any

from sengu.experiments.errors import StudyRefused
from sengu.experiments.spec.catalogue import load_design, load_profile
from sengu.experiments.spec.shipped import shipped
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.experiments.study.serialization import DISTRIBUTION_KEY, from_json, to_json
from sengu.experiments.study.spec_json import Document, describe_changes, has_same_source
from sengu.experiments.study.storage import read_document
from sengu.models.base.spec.base import StrictModel


def adopt_fresh_start(study: Study, directory: Path) -> Study:
    """Return the study with ``life_runs=1`` if the one in ``directory`` was run that way."""
    try:
        is_fresh = read_document(directory).get("life_runs") == 1
    except StudyRefused:
        return study
    return replace(study, life_runs=1) if is_fresh else study


def match_stored_study(study: Study, directory: Path) -> tuple[Study, str]:
    """Return the study to run in ``directory``, and how it differs from the requested one.

    The study to run is ``study`` itself, unless the stored study differs only in values that were
    added to shipped files later. Those values are removed, so that new years match the stored ones.
    A value that the user chose is never removed.
    """
    try:
        document = read_document(directory)
        if has_same_source(document):
            return study, ""
        difference = describe_changes(document, study, directory, may_have_fewer_years=True)
        if not difference:
            return study, ""
        earlier = replace(
            study, points=tuple(_roll_back(point, document) for point in study.points)
        )
        if not describe_changes(document, earlier, directory, may_have_fewer_years=True):
            return earlier, difference
    except StudyRefused, LookupError, ValueError:
        pass  # `claim_directory` reports a missing or different study.
    return study, ""


def _roll_back(point: StudyPoint, document: Document) -> StudyPoint:
    """Remove the values added to a shipped design or profile since ``document`` was stored."""
    entries = {(entry["design"], entry["profile"]): entry for entry in document["points"]}
    entry = entries[point.design_name, point.profile_name]
    design, profile = point.design, point.profile
    if point.design_name in shipped("design"):
        stored = document["designs"][entry["design-spec"]]
        design = _remove_additions(design, stored, load_design(point.design_name)[1])
    if (base := profile.extends or point.profile_name) in shipped("profile"):
        stored = document["profiles"][entry["profile-spec"]]
        profile = _remove_additions(profile, stored, load_profile(base)[1])
    return replace(point, design=design, profile=profile)


def _remove_additions[M: StrictModel](spec: M, stored: Any, shipped_spec: M) -> M:
    return from_json(_prune(to_json(spec), stored, to_json(shipped_spec)), type(spec))


def _prune(requested: Any, stored: Any, current: Any) -> Any:
    """Remove from ``requested`` the shipped values that ``stored`` lacks or leaves unset."""
    if stored is None and requested == current:
        return None
    if not all(
        isinstance(side, dict) and DISTRIBUTION_KEY not in side
        for side in (requested, stored, current)
    ):
        return requested
    return {
        key: _prune(value, stored.get(key), current.get(key))
        for key, value in requested.items()
        if key in stored or key not in current or current[key] != value
    }
