"""The ``--script`` option, which all commands that run simulations accept."""

from collections.abc import Callable
from pathlib import Path
from typing import Annotated, Any

import typer

from sengu.experiments.cli.options import MORE_OPTIONS_PANEL, REPEATABLE, extend_options
from sengu.experiments.cli.reporting import print_note
lazy from sengu.models.script.code import Code, code_warnings, unused_code_warnings, use_code

_Scripts = Annotated[
    list[Path] | None,
    typer.Option(
        "--script",
        metavar="FILE.py",
        help=f"A Python file with a function for each script named in the design. {REPEATABLE}",
        rich_help_panel=MORE_OPTIONS_PANEL,
    ),
]


def add_script_option(command: Callable[..., None]) -> Callable[..., None]:
    """Add ``--script`` to a command, making the code available to the designs that it loads."""

    def run_with_scripts(*args: Any, scripts: list[Path] | None, **options: Any) -> None:
        codes = [Code.read(file) for file in scripts or ()]
        for warning in code_warnings(codes):
            print_note(f"note: {warning}")
        with use_code(codes):
            try:
                command(*args, **options)
            finally:
                for warning in unused_code_warnings(codes):
                    print_note(f"note: {warning}")

    return extend_options(command, run_with_scripts, {"scripts": (_Scripts, None)})
