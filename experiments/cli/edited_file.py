"""``sengu show --short``: print the user's own file, with only the requested edits."""

from __future__ import annotations

import codecs
import sys
from collections.abc import Sequence
from dataclasses import replace
from io import TextIOWrapper
from pathlib import Path
from typing import TYPE_CHECKING

import typer

if TYPE_CHECKING:
    from sengu.experiments.spec.catalogue import Document


def edit_design(document: Document, overrides: Sequence[str]) -> str | None:
    """Return the edited text; None if it would not read back as the same design.

    A note names the comments that are lost.
    """
    from sengu.experiments.api.designs import Design
    from sengu.experiments.cli.reporting import print_note
    from sengu.experiments.spec.rewriting.splicing import list_lost_comments
    from sengu.models.base.files.errors import SpecError
    from sengu.models.base.spec.quantities import printable

    design = Design(document, overrides)
    try:
        text = relocate(design.short_yaml, document.folder)
        is_faithful = Design(replace(document, text=text)).spec == design.spec
    except SpecError:
        is_faithful = False

    if not is_faithful:
        print_note(
            "note: these edits do not fit the file's short forms, so every value is printed, "
            "without the file's comments"
        )
        return None

    if overrides:
        for comment in list_lost_comments(document.text, text):
            print_note(f"note: the edits remove this comment: {printable(comment)}")
    return text


def relocate(text: str, folder: Path | None) -> str:
    """Make the paths in a file of another directory absolute, so that a copy works here too."""
    from sengu.experiments.spec.rewriting.editing import anchor_paths

    if folder is None or folder.resolve() == Path.cwd():
        return text
    return anchor_paths(text, folder.resolve())


def print_file(document: Document, text: str, appendix: Sequence[str] = ()) -> None:
    """Print a version of a document exactly as it is, followed by the lines of ``appendix``."""
    from sengu.experiments.spec.rewriting.source import BYTE_ORDER_MARK, detect_newline

    newline = detect_newline(text)
    is_terminal = sys.stdout.isatty()
    if (appendix or is_terminal) and not text.endswith(("\n", "\r")):
        text += newline
    text += "".join(f"{line}\n" for line in appendix).replace("\n", newline)

    if not is_terminal:
        if _has_byte_order_mark(document):
            text = BYTE_ORDER_MARK + text
        if isinstance(sys.stdout, TextIOWrapper):
            sys.stdout.reconfigure(newline="")  # Windows would write "\r\n" as "\r\r\n".
    typer.echo(text, nl=False)


def _has_byte_order_mark(document: Document) -> bool:
    """Return whether a document's file starts with the mark of UTF-8, which its text lacks."""
    from sengu.models.base.files.contents import MAX_BYTES, read_bytes

    if document.is_shipped:
        return False
    return read_bytes(Path(document.label), MAX_BYTES).startswith(codecs.BOM_UTF8)
