"""Provenance of a profile's entries: whether the numbers are sourced, assumed or the user's own.

An entry with the name and the source of a shipped one is compared with that original, so a change
is found however it was made. ``profiles/provenance.toml`` has the status of each original.
"""

import hashlib
import tomllib
from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from typing import Any, Final, Literal, NamedTuple

from sengu.experiments.phrases import join_words
from sengu.experiments.spec.catalogue import find, load_profile
from sengu.experiments.spec.inheritance import ASSUMED, RATE_KEYS
from sengu.experiments.spec.profile import FaultSpec, PeopleSpec, PlannedSpec, ProfileSpec
from sengu.experiments.spec.resolved import resolved_tree
from sengu.experiments.spec.shipped import shipped_directory

ProfileEntry = FaultSpec | PlannedSpec | PeopleSpec
Status = Literal["sourced", "partly assumed", "assumed", "as stated"]

_KEY_LABELS: Final = {"fault": "kind", "on": "targets", "lasts": "duration"}


class Provenance(NamedTuple):
    """The evidence behind an entry of a profile.

    Attributes:
        status: how well its numbers are supported; sengu does not judge a user's own source.
        source: the source to show with the numbers.
        is_guess: whether its rate is one that a shipped profile only assumes.
    """

    status: Status
    source: str
    is_guess: bool = False


_OWN_VALUE: Final = Provenance("assumed", "assumed: your own value, without a source")


def find_provenance(name: str, entry: ProfileEntry, scale: float = 1.0) -> Provenance:
    """Return the provenance of the fault or planned work of this name, or of the operators.

    ``scale`` is that of the profile. A scaled guess is still a guess.
    """
    stated = _find_stated(name, entry)
    if scale == 1 or not isinstance(entry, FaultSpec) or entry.every is None:
        return stated

    source = f"Scaled by you: {scale:g} times the rate. Source of the original: {stated.source}"
    return Provenance("assumed", source, stated.is_guess)


def _find_stated(name: str, entry: ProfileEntry) -> Provenance:
    if entry.source == ASSUMED:
        return _OWN_VALUE

    # Several shipped profiles can have the same source; the closest entry is the original.
    matches = []
    for original, record in _list_originals(name, entry):
        if _quotes(entry.source, original.source, record):
            changed = _list_changed_keys(original, entry)
            matches.append((changed, record))
            if not changed:
                break

    if matches:
        changed, record = min(matches, key=lambda match: len(match[0]))
        return _apply_changes(entry.source, changed, record)

    is_assumed = entry.source.lower().startswith(ASSUMED)
    return Provenance("assumed" if is_assumed else "as stated", entry.source)


def _apply_changes(source: str, changed: Sequence[str], record: Mapping[str, Any]) -> Provenance:
    """Return a shipped entry's provenance, as far as it applies once these keys have changed."""
    if RATE_KEYS.intersection(changed):
        return _OWN_VALUE

    status = record["status"]
    if changed:
        labels = join_words([_KEY_LABELS.get(key, key) for key in changed])
        status = "assumed" if status == "assumed" else "partly assumed"
        source = f"Changed by you: {labels}. Source of the original values: {source}"
    return Provenance(status, source, record.get("guessed", False))


def _list_changed_keys(old: ProfileEntry, new: ProfileEntry) -> list[str]:
    """Return the keys in which two entries of a profile differ, apart from their source."""
    # Compare them as written, since saving a profile rounds its durations.
    before = resolved_tree(old)
    after = resolved_tree(new)
    changed = [key for key in before if key != "source" and before[key] != after[key]]

    # A copy that was saved without this key has not been changed by its user.
    return [key for key in changed if key != "whole-site" or after[key] is not None]


def list_shipped_profiles(cause: str) -> list[str]:
    """Return the shipped profiles that define a fault, without parsing them."""
    return [name for name, records in _read_records().items() if cause in records["faults"]]


def has_shipped_title(profile: ProfileSpec, name: str) -> bool:
    """Return whether a profile has the current or a former title of this shipped profile."""
    if digest_text(profile.title) in _read_records()[name]["former-titles"]:
        return True
    # Parsing each candidate would slow every answer.
    return f"title: {profile.title}" in find("profile", name).text.splitlines()


@cache
def load_shipped_profile(name: str) -> ProfileSpec:
    """Return a shipped profile, which is parsed only once."""
    return load_profile(name)[1]


def digest_text(text: str) -> str:
    """Return the digest under which ``provenance.toml`` lists a former wording."""
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:12]


def _list_originals(
    name: str, entry: ProfileEntry
) -> Iterator[tuple[ProfileEntry, Mapping[str, Any]]]:
    """Yield the shipped entries that this one may come from, each with its record."""
    for profile, records in _read_records().items():
        if isinstance(entry, FaultSpec) and name in records["faults"]:
            yield load_shipped_profile(profile).faults[name], records["faults"][name]
        elif isinstance(entry, PeopleSpec) and "people" in records:
            people = load_shipped_profile(profile).people
            assert people is not None
            yield people, records["people"]


def _quotes(source: str, original: str, record: Mapping[str, Any]) -> bool:
    """Return whether a source is a shipped one; `sengu learn` puts ``PROFILE: `` before it."""
    texts = source, source.partition(": ")[2]
    return any(text == original or digest_text(text) in record["former"] for text in texts)


@cache
def _read_records() -> Mapping[str, Any]:
    file = shipped_directory("profile") / "provenance.toml"
    return tomllib.loads(file.read_text(encoding="utf-8"))
