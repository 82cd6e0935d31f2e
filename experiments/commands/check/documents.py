"""Classify an argument as configuration files, a design or a profile."""

import os
from collections import Counter
from collections.abc import Iterable
from dataclasses import replace
from difflib import get_close_matches
from typing import Final

from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.commands.base.client_paths import describe_paths
from sengu.experiments.config_files.assembly.reading import ForeignFileError
from sengu.experiments.phrases import pluralise
from sengu.experiments.spec.catalogue import Document, find, is_path
from sengu.experiments.spec.completion import format_assumptions, list_assumed_values
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.shipped import Kind, shipped
from sengu.experiments.spec.yaml_document import parse_document
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.spec.shapes import known_keys
from sengu.sim.suggestions import nearest

_MAX_PATHS: Final = 2
"""Heuristic: the assumed paths of clients that the first screen names."""


def load_document(source: str) -> Design | Profile:
    """Load the design or profile that an argument names; raise SpecError if it is invalid."""
    document = document_of(source)
    if kind_of(document) == "profile":
        return Profile(replace(document, kind="profile"))
    return Design(document)


def describe_document(source: str) -> tuple[str, Design | None]:
    """Return a description of a design or profile file, and the design (None for a profile).

    Raises SpecError if the file is invalid.
    """
    loaded = load_document(source)
    if isinstance(loaded, Profile):
        return describe_profile(loaded), None
    return describe_design(loaded.require_service()), loaded


def describe_profile(profile: Profile) -> str:
    """Describe a profile and its assumptions."""
    summary = f"profile {profile.name}, {_summarise_profile(profile.spec)}"
    assumed = "; ".join(f"{'.'.join(path)}, {why}" for path, _, why in profile.assumptions)
    return f"{summary}\n    assumed: {assumed}" if assumed else summary


def describe_design(design: Design) -> str:
    """Describe a design, its clients' paths and its assumptions."""
    lines = [f"design {design.name}, {_summarise_design(design.spec)}", design.read_as]
    lines += describe_paths(design)
    if assumed := format_assumptions(design.assumptions):
        lines.append(f"assumed: {assumed}")
    return "\n    ".join(filter(None, lines))


def introduce_design(design: Design) -> str:
    """Describe a design with only the assumptions that shape the answer."""
    lines = [f"{design.name}: {_count_hosts(design.spec)}", design.read_as]
    main, _ = split_assumptions(design)
    if main:
        lines.append(f"Assumed: {'; '.join(main)}")
    return "\n".join(filter(None, lines))


def split_assumptions(design: Design) -> tuple[list[str], list[str]]:
    """Return the assumptions that shape the answer, and the others, as phrases."""
    paths = describe_paths(design, only_assumed=True)
    defaults = list_assumed_values(design.assumptions)
    main = [*paths[:_MAX_PATHS], *(text for text in defaults if text.startswith("write-rate"))]
    others = [text for text in (*paths, *defaults) if text not in main]
    return main, others


def document_of(source: str) -> Document:
    """Return the design or profile that an argument names; raise SpecError if there is none."""
    if not is_path(source) and source in shipped("profile"):
        return find("profile", source)
    if not is_path(source) and source not in shipped("design") and os.path.isfile(source):
        source = f"./{source}"
    return find("design", source)


_DESIGN_KEYS: Final = ("hosts", "network", "applications")
_PROFILE_KEYS: Final = ("faults", "people", "extends")
"""The top-level keys that distinguish a design from a profile."""


def kind_of(document: Document) -> Kind:
    """Classify a document as a design or a profile; raise SpecError if it is neither."""

    def score(known: Iterable[str]) -> int:
        distinctive = [key for key in known if key not in shared]
        return sum(2 * (key in distinctive) or bool(nearest(key, distinctive)) for key in keys)

    keys = list(parse_document(document.text, document.label).entries)
    design_keys, profile_keys = known_keys((DesignSpec,)), known_keys((ProfileSpec,))
    shared = {*design_keys} & {*profile_keys}
    design_score, profile_score = score(design_keys), score(profile_keys)
    # Files of other programs have blocks called `redis` or `sentinel`, too.
    typical = (*_DESIGN_KEYS, *_PROFILE_KEYS, *shared)
    has_sengu_keys = any(get_close_matches(key[:80].lower(), typical, cutoff=0.8) for key in keys)
    if not has_sengu_keys or (design_score == profile_score and not shared & {*keys}):
        reason = (
            f"neither a design ({', '.join(_DESIGN_KEYS)}) nor a profile "
            f"({', '.join(_PROFILE_KEYS)}), nor a configuration file that sengu reads"
        )
        raise ForeignFileError(document.label, 1, 1, reason)
    return "design" if design_score > profile_score else "profile"


def _count_hosts(design: DesignSpec) -> str:
    return f"{pluralise(len(design.hosts), 'host')} at {pluralise(len(design.sites), 'site')}"


def _summarise_design(design: DesignSpec) -> str:
    """Summarise a design: ``5 hosts at 2 sites, 2 Redis, 3 Sentinels``."""

    counts = Counter(program.system for program in design.programs() if program.text)
    parts = [_count_hosts(design)]
    for system in SYSTEMS:
        if number := counts[system]:
            parts.append(f"{number} {system.singular if number == 1 else system.plural}")
    return ", ".join(parts)


def _summarise_profile(profile: ProfileSpec) -> str:
    """Summarise a profile: ``9 kinds of fault, a crew of 1``."""
    people = f"a crew of {profile.people.crew}" if profile.people else "no repair crew"
    return f"{pluralise(len(profile.faults), 'kind')} of fault, {people}"
