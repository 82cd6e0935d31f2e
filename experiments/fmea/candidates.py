"""Candidate fixes: the changes that are worth simulating in a design.

They come from the systems' own proposals, from their safeguards, and from options that the design
has changed from the default. ``evaluator.py`` decides what each of them does.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final, Literal, get_origin

from sengu.experiments.spec.phrases import join_words
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.spec.blocks import iter_blocks
from sengu.models.base.spec.quantities import file_key
from sengu.models.base.system import Harm, ProposedChange

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.spec.base import StrictModel

_YES_NO: Final = {True: "yes", False: "no"}

_FACTS: Final = ("version", "traffic")
"""The keys that describe a system, and are not options that an operator could reset."""


def proposed_changes(design: DesignSpec) -> list[ProposedChange]:
    """Return the changes that the systems of a design propose, without duplicates."""
    used = {program.system for program in design.programs()}
    return _filter_supported(
        design,
        (
            change
            for system in SYSTEMS
            if system in used
            for propose in system.changes
            for change in propose(design, system)
        ),
    )


def candidate_fixes(design: DesignSpec, harms: Sequence[Harm]) -> list[ProposedChange]:
    """Return the changes to try against some harms, in order of preference.

    First come the proposals for these harms, then options reset to their defaults, then
    safeguards, then all other proposals. Options come before changes to the topology.
    """
    proposed = [change for change in proposed_changes(design) if change.against != "hosts"]
    proposed.sort(key=lambda change: (_changes_topology(change), len(change.settings)))
    blocks = _program_blocks(design)
    resets = [
        change
        for path, block in blocks
        for change in _option_changes(path, _list_defaults(block))
        if not _weakens(change, block)
    ]
    specific = [change for harm in harms for change in proposed if change.against == harm]
    safeguards = [
        change for path, block in blocks for change in _option_changes(path, block.safeguards)
    ]
    return _filter_supported(design, (*specific, *resets, *safeguards, *proposed))


def guessed_fixes(design: DesignSpec) -> list[ProposedChange]:
    """Return last-resort changes that toggle a boolean option. Those that add risk come last."""
    changes = [
        change._replace(price="it turns off a safeguard" * _weakens(change, block))
        for path, block in _program_blocks(design)
        for change in _option_changes(path, (*_list_defaults(block), *_list_toggles(block)))
    ]
    preferred = {change.settings for change in candidate_fixes(design, ())}
    guesses = (change for change in changes if change.settings not in preferred)
    return _filter_supported(design, sorted(guesses, key=lambda change: bool(change.price)))


def combine(first: ProposedChange, second: ProposedChange) -> ProposedChange:
    """Merge two changes into one."""
    listed = first.text.replace(", and ", ", ")
    return first._replace(
        text=f"{listed}, and {second.text[:1].lower()}{second.text[1:]}",
        settings=tuple(dict.fromkeys((*first.settings, *second.settings))),
        slower_ns=first.slower_ns + second.slower_ns,
        price="; ".join(filter(None, (first.price, second.price))),
        note="; ".join(filter(None, (first.note, second.note))),
    )


def affects(targets: str, names: Sequence[str]) -> bool:
    """Return whether a fault's targets include one of these names, its processes or its links."""
    return any(
        target == name or target.endswith((f"@{name}", f"-{name}")) or target.startswith(f"{name}-")
        for target in targets.split(", ")
        for name in names
    )


def _changes_topology(change: ProposedChange) -> bool:
    """Return whether a change adds or moves a host, or alters a list of hosts."""
    return any(setting.startswith("hosts.") or "=[" in setting for setting in change.settings)


def _filter_supported(
    design: DesignSpec, changes: Iterable[ProposedChange]
) -> list[ProposedChange]:
    """Drop duplicates, and changes to options that the design's versions do not have."""
    missing = {
        f"{'.'.join(map(str, place))}.{option}"
        for place, _, block in design.blocks()
        for system in SYSTEMS
        if system.name == place[0]
        for option, release in system.option_releases.items()
        if not release.applies_to(str(getattr(block, "version", "")))
    }
    distinct: dict[tuple[str, ...], ProposedChange] = {}
    for change in changes:
        if not any(setting.partition("=")[0] in missing for setting in change.settings):
            distinct.setdefault(change.settings, change)
    return [*distinct.values()]


def _program_blocks(design: DesignSpec) -> list[tuple[tuple[str, ...], StrictModel]]:
    systems = {file_key(str(program.place[0])) for program in design.programs()}
    return [(path, block) for path, block in iter_blocks(design) if path and path[0] in systems]


def _option_changes(
    path: Sequence[str], choices: Iterable[Mapping[str, object]]
) -> Iterator[ProposedChange]:
    """Yield a change for each choice of options in one block of a design."""
    block = ".".join(path)
    for options in choices:
        words = join_words([f"{key} to {value}" for key, value in options.items()])
        settings = tuple(f"{block}.{key}={value}" for key, value in options.items())
        yield ProposedChange(f"Set {words} in {block}", settings)


def _weakens(change: ProposedChange, block: StrictModel) -> bool:
    """Return whether a change of one option turns off a safeguard of its block."""
    key, _, value = change.settings[0].rpartition(".")[2].partition("=")
    return value in ("no", "0") and any(key in options for options in block.safeguards)


def _list_defaults(block: StrictModel) -> Iterator[Mapping[str, object]]:
    """Yield the default of each boolean, integer or enum option that the design overrides."""
    written = block.model_dump(mode="json")  # Durations are strings here, and so are skipped.
    for name, field in type(block).model_fields.items():
        value, default = written.get(name), field.default
        is_plain = isinstance(value, int) or get_origin(field.annotation) is Literal
        if is_plain and name not in _FACTS and isinstance(default, int | str) and value != default:
            yield {file_key(name): _YES_NO[default] if isinstance(default, bool) else default}


def _list_toggles(block: StrictModel) -> Iterator[Mapping[str, object]]:
    """Yield each yes-or-no option with its other value."""
    for name, value in block:
        if isinstance(value, bool):
            yield {file_key(name): _YES_NO[not value]}
