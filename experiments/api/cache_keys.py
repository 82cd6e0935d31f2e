"""Cache keys of whole answers. They include every argument that is not explicitly ignored."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from sengu.experiments.api.designs import Design, Loaded
from sengu.experiments.cache.keys import hash_design, hash_spec


def describe_arguments(arguments: Mapping[str, object], *, ignored: Collection[str]) -> object:
    """Return named values as a key, so that a new option is part of it by default.

    Hashing the key raises Uncacheable for a value that is not plain data, a design or a profile.
    """
    return {name: _describe(arguments[name]) for name in sorted(arguments) if name not in ignored}


def _describe(value: object) -> object:
    if not isinstance(value, Loaded):
        return value

    # The text counts too: answers cite its lines, and a change derives other values from it.
    spec = hash_design(value.spec) if isinstance(value, Design) else hash_spec(value.spec, omit=())
    return spec, value.name, value.word, value.text, value._overrides
