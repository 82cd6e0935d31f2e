"""Hidden options of ``sengu run`` and ``sengu resume``, for testing and debugging."""

from collections.abc import Callable, Mapping
from typing import Annotated, Any, Final, get_args

import typer

from sengu.experiments.cli.options import extend_options
lazy from sengu.experiments.api.arguments import read_choice
lazy from sengu.experiments.commands.base.planning import ADVANCED_OPTIONS
lazy from sengu.experiments.study.execution import OnError
lazy from sengu.sim.engine import Engine

_EXECUTION: Final = {
    "on_error": ("record", "--on-error", "record|raise", "Record a failed run, or abort the study"),
    "chunk_runs": (None, "--chunk-runs", "N", "Runs per chunk"),
}
_ENGINE: Final = {
    "engine": ("fast", "--engine", "fast|naive|audit", "For testing sengu: the engine"),
}


def _build_options(options: Mapping[str, tuple[Any, str, str, str]]) -> dict[str, tuple[Any, Any]]:
    """Return the annotation and the default of each option."""
    return {
        name: (
            Annotated[
                int | None if default is None else type(default),
                typer.Option(
                    flag,
                    metavar=metavar,
                    help=f"{meaning}.",
                    hidden=True,
                ),
            ],
            default,
        )
        for name, (default, flag, metavar, meaning) in options.items()
    }


def add_execution_options(command: Callable[..., None]) -> Callable[..., None]:
    """Add the hidden options that control how a study is executed."""

    def run_with_execution(*, on_error: str, chunk_runs: int | None, **options: Any) -> None:
        policy = read_choice("on_error", on_error, get_args(OnError))
        advanced = ADVANCED_OPTIONS.get()._replace(on_error=policy, chunk_runs=chunk_runs)
        token = ADVANCED_OPTIONS.set(advanced)
        try:
            command(**options)
        finally:
            ADVANCED_OPTIONS.reset(token)

    return extend_options(command, run_with_execution, _build_options(_EXECUTION))


def add_engine_option(command: Callable[..., None]) -> Callable[..., None]:
    """Add the hidden option that chooses another engine."""

    def run_with_engine(*, engine: str, **options: Any) -> None:
        name = read_choice("engine", engine, get_args(Engine))
        token = ADVANCED_OPTIONS.set(ADVANCED_OPTIONS.get()._replace(engine=name))
        try:
            command(**options)
        finally:
            ADVANCED_OPTIONS.reset(token)

    return extend_options(command, run_with_engine, _build_options(_ENGINE))
