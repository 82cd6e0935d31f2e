"""Classify an argument as configuration files, a design or a profile."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Iterable
from dataclasses import replace
from difflib import get_close_matches
from typing import Final

from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.spec.catalogue import Document, find, is_path
from sengu.experiments.spec.completion import format_assumptions
from sengu.experiments.spec.phrases import pluralise
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.shipped import Kind, shipped
from sengu.experiments.spec.yaml_document import parse_document
from sengu.models.assembly.configs.reading import ForeignFileError
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.spec.quantities import nearest
from sengu.models.base.spec.shapes import known_keys


def described(word: str) -> tuple[str, Design | None]:
    """Return a description of a design or profile file, and the design if it is one.

    Raises SpecError if it is not sound.
    """
    document = document_of(word)
    if kind_of(document) == "profile":
        profile = Profile(replace(document, kind="profile"))
        return f"profile {profile.name}, {_profile_in_words(profile.spec)}", None
    design = Design(document).require_service()
    assumed = format_assumptions(design.assumptions)
    summary = f"design {document.name}, {_design_in_words(design.spec)}"
    summary += f"\n    {design.read_as}" * bool(design.read_as)
    return f"{summary}\n    assumed: {assumed}" if assumed else summary, design


def document_of(word: str) -> Document:
    """The design or profile that a word names; raises SpecError if there is none."""
    if not is_path(word) and word in shipped("profile"):
        return find("profile", word)
    if not is_path(word) and word not in shipped("design") and os.path.isfile(word):
        word = f"./{word}"
    return find("design", word)


_DESIGN: Final = ("hosts", "network", "applications")
_PROFILE: Final = ("faults", "people", "extends")
"""The top-level keys that distinguish a design from a profile."""


def kind_of(document: Document) -> Kind:
    """Whether the file means to be a design or a profile; raises SpecError if it says neither."""

    def likeness(known: Iterable[str]) -> int:
        own = [key for key in known if key not in both]
        return sum(2 * (key in own) or bool(nearest(key, own)) for key in keys)

    keys = list(parse_document(document.text, document.label).entries)
    for_design, for_profile = known_keys((DesignSpec,)), known_keys((ProfileSpec,))
    both = {*for_design} & {*for_profile}
    as_design, as_profile = likeness(for_design), likeness(for_profile)
    # Files of other programs have blocks called `redis` or `sentinel`, too.
    telling = (*_DESIGN, *_PROFILE, *both)
    is_own = any(get_close_matches(key[:80].lower(), telling, cutoff=0.8) for key in keys)
    if not is_own or (as_design == as_profile and not both & {*keys}):
        reason = (
            f"neither a design ({', '.join(_DESIGN)}) nor a profile ({', '.join(_PROFILE)}), nor a "
            "configuration file that sengu reads"
        )
        raise ForeignFileError(document.label, 1, 1, reason)
    return "design" if as_design > as_profile else "profile"


def _design_in_words(design: DesignSpec) -> str:
    """Summarise a design: ``5 hosts at 2 sites, 2 Redis, 3 Sentinels``."""

    there = Counter(program.system for program in design.programs() if program.text)
    parts = [f"{pluralise(len(design.hosts), 'host')} at {pluralise(len(design.sites), 'site')}"]
    for system in SYSTEMS:
        if number := there[system]:
            parts.append(f"{number} {system.singular if number == 1 else system.plural}")
    return ", ".join(parts)


def _profile_in_words(profile: ProfileSpec) -> str:
    """Summarise a profile: ``9 kinds of fault, a crew of 1``."""
    people = f"a crew of {profile.people.crew}" if profile.people else "nobody to repair"
    return f"{pluralise(len(profile.faults), 'kind')} of fault, {people}"
