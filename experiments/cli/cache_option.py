"""The ``--no-cache`` option, which all commands that run simulations accept."""

from collections.abc import Callable
from contextlib import nullcontext
from typing import Annotated, Any

import typer

from sengu.experiments.cache.settings import disable_cache
from sengu.experiments.cli.options import MORE_OPTIONS_PANEL, extend_options

_NoCache = Annotated[
    bool,
    typer.Option(
        "--no-cache",
        help="Neither read nor write the cache of simulated incidents. The results are the same.",
        rich_help_panel=MORE_OPTIONS_PANEL,
    ),
]


def add_cache_option(command: Callable[..., None]) -> Callable[..., None]:
    """Add ``--no-cache`` to a command."""

    def run_with_cache_option(*args: Any, no_cache: bool, **options: Any) -> None:
        with disable_cache() if no_cache else nullcontext():
            command(*args, **options)

    return extend_options(command, run_with_cache_option, {"no_cache": (_NoCache, False)})
