"""The option ``--script`` of all commands that simulate."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Annotated, Any

import typer

from sengu.experiments.cli.options import MORE_OPTIONS_PANEL, REPEATABLE, extend_options
from sengu.experiments.cli.reporting import print_note

_Scripts = Annotated[
    list[Path] | None,
    typer.Option(
        "--script",
        metavar="FILE.py",
        help=f"A Python file with a function for each script that the design names. {REPEATABLE}",
        rich_help_panel=MORE_OPTIONS_PANEL,
    ),
]


def add_script_option(command: Callable[..., None]) -> Callable[..., None]:
    """Add ``--script`` to a command, making the code available to the designs that it loads."""

    def run_with_scripts(*words: Any, scripts: list[Path] | None, **options: Any) -> None:
        from sengu.models.script.code import Code, code_warnings, unused_code_warnings, use_code

        codes = [Code.read(file) for file in scripts or ()]
        for remark in code_warnings(codes):
            print_note(f"note: {remark}")
        with use_code(codes):
            try:
                command(*words, **options)
            finally:
                for remark in unused_code_warnings(codes):
                    print_note(f"note: {remark}")

    return extend_options(command, run_with_scripts, {"scripts": (_Scripts, None)})
