"""Look up designs and profiles by shipped name or by path.

A word that contains a path separator, or ends in ``.yaml`` or ``.yml``, is a path; any other word
is a name. Errors show a shipped file as ``designs/deck-redis.yaml:14:7: ...``.
"""

from __future__ import annotations

import os
import warnings
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final, TypeVar

from sengu.experiments.spec.draft_location import find_moved_draft
from sengu.experiments.spec.load import read_spec
from sengu.experiments.spec.nodes import Entry, MappingNode, ScalarNode, replace_marks, to_plain
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.shipped import Kind, shipped, shipped_directory
from sengu.experiments.spec.yaml_document import decode, parse_document, read_text
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.files.errors import Mark, SpecError
from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.quantities import did_you_mean, format_value

PROFILE_PREFIX: Final = "profile."
"""The prefix of overrides that apply to the profile."""

EXTENDS: Final = "extends"
"""The key that names the profile from which another one inherits."""

_SUFFIXES: Final = (".yaml", ".yml")

_MAX_SUGGESTED_FILES: Final = 1000
"""The maximum number of local files that a mistyped name is compared with."""

_MAX_FILE_NAME_LENGTH: Final = 255

M = TypeVar("M", bound=StrictModel)


@dataclass(frozen=True)
class Document:
    """The text of a design or profile.

    Attributes:
        name: the name in result tables: the file name without its suffix.
        label: the name in errors: the path as given, or ``designs/x.yaml``.
        text: the YAML source.
        folder: the base directory for relative paths, if the document is a file.
        has_lines: whether errors give line numbers; false for text generated from a dict.
        kind: design or profile; only a profile can extend another.
    """

    name: str
    label: str
    text: str
    folder: Path | None
    has_lines: bool = True
    kind: Kind = "design"

    def root(self, extended_by: tuple[str, ...] = ()) -> MappingNode:
        """Parse the document and merge it with its base; raise SpecError unless it is a mapping.

        ``extended_by`` lists the files that extend this one, to detect cycles.
        """
        node = parse_document(self.text, self.label)
        node = node if self.has_lines else replace_marks(node, Mark(self.label, 0, 0))
        extends = node.entries.get(EXTENDS) if self.kind == "profile" else None
        if extends is None:
            return node
        if self.label in extended_by:
            raise extends.node.mark.error("this profile extends itself")
        word = to_plain(extends.node)
        if not isinstance(word, str):
            raise extends.node.mark.error(
                f"expected the name of a profile, got {format_value(word)}"
            )
        if is_path(word) and self.folder is not None:
            word = str(self.folder / word)
        try:
            base = find("profile", word)
        except SpecError as error:
            raise extends.node.mark.error(error.message) from None
        return _merge(base.root((*extended_by, self.label)), node)


def _merge(base: MappingNode, own: MappingNode) -> MappingNode:
    """Merge a profile with its base, from which it inherits faults, planned work and people.

    Faults are replaced whole, never merged key by key. A path in ``extends`` is replaced by the
    base's own ``extends``, so the result does not depend on the working directory.
    """
    entries = {**base.entries, **own.entries}
    for key in ("faults", "planned"):
        sections = [profile.entries[key] for profile in (base, own) if key in profile.entries]
        tables = [section.node for section in sections if isinstance(section.node, MappingNode)]
        if len(tables) == len(sections) > 1:
            rows = {name: entry for table in tables for name, entry in table.entries.items()}
            entries[key] = Entry(sections[-1].mark, MappingNode(rows, tables[-1].mark))
    if is_path(str(to_plain(own.entries[EXTENDS].node))):
        entries[EXTENDS] = base.entries.get(EXTENDS, Entry(own.mark, ScalarNode(None, own.mark)))
    return MappingNode(entries, own.mark)


def is_path(word: str) -> bool:
    """Return whether ``word`` is a file path rather than the name of a shipped spec."""
    return (
        word == "-"
        or word.endswith(_SUFFIXES)
        or any(separator in word for separator in {"/", os.sep})
    )


def find(kind: Kind, word: str) -> Document:
    """Return the design or profile that ``word`` names; raise SpecError if there is none."""
    if is_path(word):
        if draft := find_moved_draft(word):
            warnings.warn(f"{word} does not exist; using its draft {draft}", stacklevel=1)
            word = str(draft)
        path = Path(word)
        return Document(path.stem, word, read_text(path), path.parent, kind=kind)
    names = shipped(kind)
    if word not in names:
        raise SpecError(f"{kind} {format_value(word)}", 0, 0, _describe_unknown(kind, word, names))
    resource = shipped_directory(kind) / f"{word}.yaml"
    label = f"{kind}s/{word}.yaml"
    return Document(word, label, decode(resource.read_bytes(), label), resource.parent, kind=kind)


def load_design(word: str, overrides: Sequence[str] = ()) -> tuple[str, DesignSpec]:
    """Return the name and spec of a design, with ``overrides`` applied; raise SpecError."""
    return _load("design", word, DesignSpec, overrides)


def load_profile(word: str, overrides: Sequence[str] = ()) -> tuple[str, ProfileSpec]:
    """Return the name and spec of a profile, with ``overrides`` applied; raise SpecError."""
    return _load("profile", word, ProfileSpec, overrides)


def split_overrides(overrides: Sequence[str]) -> tuple[list[str], list[str]]:
    """Split overrides into design and profile overrides, and strip the ``profile.`` prefix."""
    for_design = [text for text in overrides if not text.startswith(PROFILE_PREFIX)]
    for_profile = [text for text in overrides if text.startswith(PROFILE_PREFIX)]
    return for_design, [text.removeprefix(PROFILE_PREFIX) for text in for_profile]


def _load(kind: Kind, word: str, model: type[M], overrides: Sequence[str]) -> tuple[str, M]:
    document = find(kind, word)
    try:
        spec, _ = read_spec(document.root(), model, overrides, folder=document.folder)
    except SpecError as error:
        raise (restore_profile_prefix(error) if kind == "profile" else error) from None
    return document.name, spec


def restore_profile_prefix(error: SpecError) -> SpecError:
    """Restore the ``profile.`` prefix in an error about a profile override."""
    if not error.file.startswith("--set "):
        return error
    file = f"--set {PROFILE_PREFIX}{error.file.removeprefix('--set ')}"
    message = error.message.replace("--set ", f"--set {PROFILE_PREFIX}")
    return SpecError(file, error.line, error.column, message)


def _describe_unknown(kind: Kind, word: str, names: Sequence[str]) -> str:
    if _test_path(word, Path.is_dir):
        return f"this is a directory, not a {kind}; name a YAML file in it"
    files = {f"./{word}": word, **{f"{word}{suffix}": f"{word}{suffix}" for suffix in _SUFFIXES}}
    local_file = next(
        (spelling for spelling, file in files.items() if word and _test_path(file, Path.is_file)),
        "",
    )
    if local_file.endswith(".csv"):
        return (
            "this is a CSV file; to build a profile from a list of outages, run:"
            f" sengu learn {format_value(word)}"
        )
    if local_file:
        return f"there is no such {kind}; did you mean the file {format_value(local_file)}?"
    local_specs = sorted(path.name for suffix in _SUFFIXES for path in Path().glob(f"*{suffix}"))
    hint = did_you_mean(word, names) or did_you_mean(word, local_specs[:_MAX_SUGGESTED_FILES])
    looked_for = word if Path(word[:_MAX_FILE_NAME_LENGTH]).suffix else f"{word}.yaml"
    not_found = f", and no file {format_value(looked_for)}; choose from {', '.join(names)}"
    return f"there is no such {kind}{hint or not_found}"


def _test_path(name: str, predicate: Callable[[Path], bool]) -> bool:
    try:
        return predicate(Path(name))
    except (OSError, ValueError):
        return False
