"""Standard output of commands: tables, text and JSON."""

import json
import os
import sys
from collections.abc import Iterable
from io import TextIOWrapper

import typer
lazy from rich.console import Console
lazy from rich.table import Table

from sengu.experiments.display.terminal import wrap_softly
lazy from sengu.experiments.display.rendering import (
    Labelled,
    Verbatim,
    YamlText,
    fit_parts,
    print_part,
    width,
)


def show(parts: Iterable[Table | str]) -> None:
    """Print tables and paragraphs, fitted to the width of the terminal."""
    for part in fit_parts(parts, width()):
        if isinstance(part, YamlText):
            use_utf_8_if_redirected()
        if isinstance(part, Verbatim) and part.replace("\n", "").isprintable():
            text = wrap_softly(part, sys.stdout)
            if isinstance(part, Labelled) and _allows_bold():
                end = part.label_length
                text = typer.style(text[:end], bold=True) + text[end:]
            typer.echo(text)  # rich is slow to import
        else:
            print_part(Console(width=width()), part)


def _allows_bold() -> bool:
    is_plain = os.environ.get("NO_COLOR") or os.environ.get("TERM") == "dumb"
    return sys.stdout.isatty() and not is_plain


def use_utf_8_if_redirected() -> None:
    """Prepare stdout for YAML, which sengu reads as UTF-8 whatever the locale."""
    if isinstance(sys.stdout, TextIOWrapper) and not sys.stdout.isatty():
        sys.stdout.reconfigure(encoding="utf-8", errors=sys.stdout.errors)


def show_json(document: object) -> None:
    """Print a document as JSON."""
    typer.echo(json.dumps(document, indent=2))
