"""Advanced options of ``sengu run``: rare-event estimators, and hidden debugging options.

The estimators are those of `sengu.incident_mode` and `sengu.splitting`.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Annotated, Any, Final, get_args

import typer

from sengu.experiments.cli.errors import UsageError
from sengu.experiments.cli.options import MORE_OPTIONS_PANEL, extend_options, is_given
from sengu.experiments.cli.output import show, show_json
from sengu.experiments.cli.reporting import report_early_end

INCIDENTS: Final = 20_000
SPLITS: Final = "1,8,8"
"""The defaults of the two estimators, repeated here because their module is slow to import."""

_EXECUTION: Final = {
    "on_error": ("record", "--on-error", "record|raise", "Record a failed run, or abort the study"),
    "chunk_runs": (None, "--chunk-runs", "N", "Runs per chunk"),
}
_ENGINE: Final = {
    "engine": ("fast", "--engine", "fast|naive|audit", "For testing sengu: the engine"),
}
_ESTIMATORS: Final = {
    "estimator": (
        "years",
        "--estimator",
        "NAME",
        "Instead of the annual model: years (simulate whole years), incident (one mean of the "
        "model, from more incidents) or splitting (the first year, for three faults at once)",
    ),
    "incidents": (
        INCIDENTS,
        "--incidents",
        "N",
        "With --estimator incident: the minimum sample size",
    ),
    "splits": (SPLITS, "--splits", "N,N,...", "With --estimator splitting: the splitting factors"),
}

_ACCEPTED_OPTIONS: Final = {
    "incident": {"designs", "profile", "metrics", "incidents", "seed", "workers", "dask"},
    "splitting": {"designs", "profile", "metrics", "splits", "seed", "workers", "dask"}
    | {"years", "horizon"},
}
"""The options that each estimator accepts, in addition to `_COMMON_OPTIONS`."""
_COMMON_OPTIONS: Final = {"estimator", "settings", "scripts", "as_json"}


def _build_options(
    options: Mapping[str, tuple[Any, str, str, str]], *, hidden: bool
) -> dict[str, tuple[Any, Any]]:
    """Return the annotation and the default of each option."""
    return {
        name: (
            Annotated[
                int | None if default is None else type(default),
                typer.Option(
                    flag,
                    metavar=metavar,
                    help=f"{meaning}.",
                    hidden=hidden,
                    rich_help_panel=MORE_OPTIONS_PANEL,
                ),
            ],
            default,
        )
        for name, (default, flag, metavar, meaning) in options.items()
    }


def add_execution_options(command: Callable[..., None]) -> Callable[..., None]:
    """Add the hidden options that control how a study is executed."""

    def run_with_execution(*, on_error: str, chunk_runs: int | None, **options: Any) -> None:
        from sengu.experiments.api.arguments import read_choice
        from sengu.experiments.api.planning import ADVANCED_OPTIONS
        from sengu.experiments.study.execution import OnError

        policy = read_choice("on_error", on_error, get_args(OnError))
        advanced = ADVANCED_OPTIONS.get()._replace(on_error=policy, chunk_runs=chunk_runs)
        token = ADVANCED_OPTIONS.set(advanced)
        try:
            command(**options)
        finally:
            ADVANCED_OPTIONS.reset(token)

    return extend_options(command, run_with_execution, _build_options(_EXECUTION, hidden=True))


def add_estimator_options(command: Callable[..., None]) -> Callable[..., None]:
    """Add the options that choose another engine, or a rare-event estimator."""

    def run_with_estimators(
        *,
        context: typer.Context,
        engine: str,
        estimator: str,
        incidents: int,
        splits: str,
        **options: Any,
    ) -> None:
        from sengu.experiments.api.arguments import read_choice
        from sengu.experiments.api.planning import ADVANCED_OPTIONS
        from sengu.sim.engine import Engine

        read_choice("estimator", estimator, ("years", *_ACCEPTED_OPTIONS))
        _reject_unused_options(context, estimator)
        if estimator != "years":
            sizes = {"incidents": incidents, "splits": splits}
            _run_estimator(estimator, context, options | sizes)
            return
        engine_name = read_choice("engine", engine, get_args(Engine))
        only_years = is_given(context, "estimator")
        token = ADVANCED_OPTIONS.set(
            ADVANCED_OPTIONS.get()._replace(engine=engine_name, only_years=only_years)
        )
        try:
            command(context=context, **options)
        finally:
            ADVANCED_OPTIONS.reset(token)

    return extend_options(
        command,
        run_with_estimators,
        _build_options(_ENGINE, hidden=True) | _build_options(_ESTIMATORS, hidden=False),
    )


def _reject_unused_options(context: typer.Context, estimator: str) -> None:
    """Raise UsageError for an option that the estimator would ignore."""
    accepted = _ACCEPTED_OPTIONS.get(estimator, set())
    for option in context.command.params:
        is_accepted = (
            option.name not in ("incidents", "splits")
            if not accepted
            else option.name in accepted | _COMMON_OPTIONS
        )
        if not is_accepted and is_given(context, str(option.name)):
            message = f"{option.opts[0]} has no effect with --estimator {estimator}; leave it out"
            raise UsageError(message)


def _run_estimator(estimator: str, context: typer.Context, options: Mapping[str, Any]) -> None:
    """Run a rare-event estimator and print its means."""
    from sengu.experiments.api.progress import send_output_to
    from sengu.experiments.commands.run.rare_events import incident_mode, splitting

    metric, *others = options["metrics"] or ["downtime"]
    if others:
        raise UsageError(
            f"--metric: this estimator takes one metric; run {others[0][:60]} separately"
        )
    arguments = {
        name: options[name]
        for name in _ACCEPTED_OPTIONS[estimator] - {"metrics"}
        if is_given(context, name)
    }
    if "splits" in arguments:
        arguments["splits"] = _parse_integers("--splits", arguments["splits"])
    arguments |= {"metric": metric, "settings": options["settings"] or ()}
    with report_early_end(), send_output_to(None if options["as_json"] else lambda part: None):
        means: Any = (incident_mode if estimator == "incident" else splitting)(**arguments)
    if options["as_json"]:
        show_json(means.json())
    else:
        show(means.parts())


def _parse_integers(option: str, text: str) -> list[int]:
    try:
        return [int(item) for item in text.split(",")]
    except ValueError:
        raise UsageError(
            f"{option}: expected positive whole numbers, for example 1,8,8; got '{text[:60]}'"
        ) from None
