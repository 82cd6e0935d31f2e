"""The option ``--script`` of all commands that simulate."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Annotated, Any

import typer

from sengu.experiments.cli.options import with_options
from sengu.experiments.cli.studies import tell

_Scripts = Annotated[
    list[Path] | None,
    typer.Option(
        "--script",
        metavar="FILE.py",
        help="The code of the scripts that the design names: a file with functions of those names. "
        "May be given several times.",
    ),
]


def takes_scripts(command: Callable[..., None]) -> Callable[..., None]:
    """Return the command with the option; designs and studies find the code by themselves."""

    def with_code(*words: Any, scripts: list[Path] | None, **options: Any) -> None:
        from sengu.models.script.code import Code, giving, remarks, unused

        codes = [Code.read(file) for file in scripts or ()]
        for remark in remarks(codes):
            tell(f"note: {remark}")
        with giving(codes):
            try:
                command(*words, **options)
            finally:
                for remark in unused(codes):
                    tell(f"note: {remark}")

    return with_options(command, with_code, {"scripts": (_Scripts, None)})
