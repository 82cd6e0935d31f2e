"""Compose's rules for merging files, which also apply to ``extends``.

Source: the Compose Specification, "Merge and override".
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from sengu.experiments.config_files.base.directives import Directive

_MARKERS: Final = ("!reset", "!override")
_EMPTY: Final = ("null", "[]", *_MARKERS)
_REPLACED: Final = ("command", "entrypoint")
_VARIABLES: Final = ("environment", "args")
_MOUNTS: Final = ("volumes", "configs", "secrets")
_LISTS: Final = ("env_file", "links", "aliases", "profiles", *_MOUNTS)
"""The sequences that sengu reads. Items from a later file are appended to these."""


def normalise_service(service: Directive) -> Directive:
    """Expand the short syntax in a service, so that equivalent settings look the same."""
    return replace(service, inside=tuple(_normalise_entry(line) for line in service.inside))


def _normalise_entry(line: Directive) -> Directive:
    key = line.words[0]
    is_short_syntax = line.value and line.value not in _EMPTY

    if is_short_syntax and key in _VARIABLES:
        name, equals, value = line.value.partition("=")
        variable = Directive((name, value if equals else "null"), line.mark)
        return Directive((key,), line.mark, (variable,))

    if is_short_syntax and key == "build":
        context = Directive(("context", line.value), line.mark)
        return Directive((key,), line.mark, (context,))

    return normalise_service(line) if key == "build" else line


def merge(base: Directive, override: Directive, *, is_service: bool = False) -> Directive:
    """Merge ``override`` into ``base``, following Compose's rules."""
    inside = [*base.inside]
    for key in dict.fromkeys(line.words[0] for line in override.inside):
        merged = _merge_key(base, override, key, is_service=is_service)

        # A mapping keeps its position, because the order of services determines the initial
        # primary.
        keys = [line.words[0] for line in inside]
        first = keys.index(key) if key in keys else len(keys)
        rest = (line for line in inside[first:] if line.words[0] != key)
        inside = [*inside[:first], *merged, *rest]
    return replace(base, inside=tuple(inside))


def _merge_key(
    base: Directive, override: Directive, key: str, *, is_service: bool
) -> list[Directive]:
    """Return the merged entries of a key that ``override`` sets."""
    old = list(base.each(key))
    new = list(override.each(key))

    first_value = new[0].value
    if first_value == "!reset":
        return []
    if first_value == "!override":
        return new[1:]
    if key in _REPLACED and first_value != "null":
        return new

    if key in _LISTS and (is_service or key == "aliases"):
        if key in _MOUNTS:  # a mount replaces an earlier one with the same target
            targets = {_mount_target(line) for line in new}
            old = [line for line in old if _mount_target(line) not in targets]
        return old + new

    are_mappings = len(old) == len(new) == 1 and old[0].inside and new[0].inside
    if are_mappings:
        return [merge(old[0], new[0], is_service=base.words == ("services",))]

    are_scalars = not any(line.inside for line in old + new)
    return new if are_scalars else old + new


def _mount_target(mount: Directive) -> str:
    short = mount.value.split(":")[:2][-1]
    return mount.text("target") or mount.text("source") or short


def join_variables(service: Directive) -> Directive:
    """Combine the items of ``environment`` and of the build's ``args`` into one mapping each."""
    inside = [join_variables(line) if line.words == ("build",) else line for line in service.inside]
    for key in _VARIABLES:
        if items := [line for line in inside if line.words == (key,)]:
            variables = tuple(variable for item in items for variable in item.inside)
            inside = [line for line in inside if line.words != (key,)]
            inside.append(replace(items[0], inside=variables))
    return replace(service, inside=tuple(inside))


def resolve(section: Directive, variables: Mapping[str, Directive]) -> Directive:
    """Remove nulls and merge tags, and fill in valueless variables from ``variables``."""
    reset_keys = {line.words[0] for line in section.inside if line.value == "!reset"}
    lists_variables = bool(section.words) and section.words[0] in _VARIABLES

    children = []
    for line in section.inside:
        key = line.words[0]
        if key in reset_keys:
            continue

        if line.value not in _EMPTY:
            children.append(resolve(line, variables))
        elif lists_variables and key in variables:
            children.append(variables[key])
        elif line.words == ("entrypoint", "[]"):  # disables the image's entrypoint
            children.append(Directive(("entrypoint",), line.mark))
    return replace(section, inside=tuple(children))
