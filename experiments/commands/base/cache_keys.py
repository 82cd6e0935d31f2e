"""Cache keys of whole answers. They include every argument that is not explicitly ignored."""

from collections.abc import Collection, Mapping

from sengu.experiments.api.designs import Loaded


def describe_arguments(arguments: Mapping[str, object], *, ignored: Collection[str]) -> object:
    """Return named values as a key, so that a new option is part of it by default.

    Hashing the key raises Uncacheable for a value that is not plain data, a design or a profile.
    """
    return {name: _describe(arguments[name]) for name in sorted(arguments) if name not in ignored}


def _describe(value: object) -> object:
    return value.cache_key if isinstance(value, Loaded) else value
