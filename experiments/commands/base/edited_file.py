"""The user's own file with only the requested edits, for ``show --short`` and ``--save``."""

import codecs
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from sengu.experiments.display.terminal import print_to_stderr
lazy from sengu.experiments.api.designs import Design
lazy from sengu.experiments.results.atomic_write import atomic_write, is_special_file
lazy from sengu.experiments.spec.catalogue import Document
lazy from sengu.experiments.spec.completion import assumption_comments
lazy from sengu.experiments.spec.contents import MAX_BYTES, read_bytes
lazy from sengu.experiments.spec.errors import SpecError
lazy from sengu.experiments.spec.resolved import resolved_yaml
lazy from sengu.experiments.spec.rewriting.editing import anchor_paths
lazy from sengu.experiments.spec.rewriting.source_comments import mark_changes
lazy from sengu.experiments.spec.rewriting.splicing import list_lost_comments
lazy from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.models.base.spec.quantities import printable


def edit_design(
    document: Document, overrides: Sequence[str], destination: Path = Path()
) -> str | None:
    """Return the edited text; None if it would not read back as the same design.

    ``destination`` is the directory of the new file. A note names the comments that are lost.
    """
    design = Design(document, overrides)
    try:
        edited = design.short_yaml
        text = relocate(mark_changes(document.text, edited), document.folder, destination)
        is_faithful = Design(replace(document, text=text)).spec == design.spec
    except SpecError:
        is_faithful = False

    if not is_faithful:
        print_to_stderr(
            "sengu: note: these edits do not fit the file's short forms, so every value is "
            "printed, without the file's comments"
        )
        return None

    if overrides:
        for comment in list_lost_comments(document.text, edited):
            print_to_stderr(f"sengu: note: the edits remove this comment: {printable(comment)}")
    return text


def save_design(
    design: Design, overrides: Sequence[str], path: Path, remarks: Sequence[str] = ()
) -> bool:
    """Write a design with some edits, as ``show --short`` prints it, and then some comment lines.

    Returns whether it replaced a file with other contents.
    """
    document = design._document
    text = edit_design(document, overrides, path.parent)
    if text is None:
        changed = Design(document, overrides)
        comments = assumption_comments(changed.assumptions)
        text = "\n".join([*format_full_design(document.name, changed.spec, comments), ""])

    encoding = "utf-8-sig" if has_byte_order_mark(document) else "utf-8"
    content = _append_comments(text, remarks).encode(encoding)
    is_replaced = not is_special_file(path) and path.is_file() and path.read_bytes() != content

    with atomic_write(path) as temporary:
        temporary.write_bytes(content)
    return is_replaced


def _append_comments(text: str, lines: Sequence[str]) -> str:
    """Add comment lines after a blank one, with the line breaks that the text has."""
    if not lines:
        return text

    newline = "\r\n" if "\r\n" in text else "\n"
    ending = "" if text.endswith("\n") else newline
    comments = [f"# {printable(line)}{newline}" for line in lines]
    return "".join([text, ending, newline, *comments])


def format_full_design(
    name: str, design: DesignSpec, comments: Mapping[tuple[str, ...], str] | None = None
) -> tuple[str, str]:
    """Return a header, and the YAML of a design with every default."""
    hint = "; replace the values marked as assumed with your own" if comments else ""
    header = f"# design {name}, every default filled in{hint}"
    return header, resolved_yaml(design, comments, ranges=True).rstrip("\n")


def relocate(text: str, folder: Path | None, destination: Path = Path()) -> str:
    """Make a file's paths absolute, if that is needed for a copy in ``destination`` to work."""
    if folder is None or folder.resolve() == destination.resolve():
        return text
    return anchor_paths(text, folder.resolve())


def has_byte_order_mark(document: Document) -> bool:
    """Return whether a document's file starts with the mark of UTF-8, which its text lacks."""
    if document.is_shipped:
        return False
    return read_bytes(Path(document.label), MAX_BYTES).startswith(codecs.BOM_UTF8)
