"""``sengu validate``: validate the models against measurements of the real programs."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Annotated, Final

import typer

from sengu.experiments.cli.errors import UsageError
from sengu.experiments.cli.options import WorkersOption
from sengu.experiments.cli.reporting import report_early_end
from sengu.models.base.local_shell import quote

NAMES: Final = {
    "redis-sentinel": "published failover measurements and our own, step by step. A step with at "
    "least 40 measurements is *ok* if the medians differ by at most 60 ms, and the 90th "
    "percentiles by at most 120 ms.",
    "mysqlfailover": "a comparison with the real program. *ok* if detection times agree within 2 % "
    "or 0.5 s, the rate of tool exits within 0.3 percentage points, and the rate of false "
    "failovers within 3 percentage points.",
    "patroni": "measured trials of several kinds of fault. *ok* if the medians differ by at most "
    "5 % or 0.3 s, and the 90th percentiles by at most 10 % or 0.6 s.",
    "consul": "237 quantities from failovers and partitions of a real Consul cluster with "
    "consul-template and dnsmasq. *ok* if the measurements are within 1 s of the simulated range "
    "and the means are similar.",
    "clients": "whether and when connection pools recover after their server moves. *ok* within "
    "1.5 s or 10 % of the measured times.",
    "client-advice": "real clients with the settings that `sengu check` recommends recover within "
    "150 s from an unresponsive server. If you run this as root on Debian, it repeats the "
    "measurements, which takes ten minutes.",
    "source-rules": "the decisions of Patroni, HAProxy, keepalived and Sentinel, function by "
    "function: which were compared, which match, and which are not modelled.",
    "run-sheets": "runs the runbooks of `sengu plan` verbatim on real servers, and compares their "
    "impact with the prediction. Needs root on Debian; takes half an hour.",
    "advice": "the real programs accept the settings that `sengu check` and `sengu tune` "
    "recommend. Linux only.",
    "exact": "reliability models with closed-form answers; *ok* within 3 standard errors.",
    "engines": "the fast engine gives the same trace as the naive one, line for line.",
    "random-designs": "a thousand random designs under frequent faults: no error, no outage "
    "without a fault, and deterministic results. A failing design is minimised.",
    "longest-years": "compares the CPU time of the slowest of 100 years with the median, for each "
    "design and profile.",
    "stages": "the stages of outages add up to the downtime.",
    "adjusted": "compares means adjusted by control variates with the means of independent years, "
    "and reports the variance reduction.",
    "incident-mode": "compares the means from incident mode and from plain simulation. Takes about "
    "an hour.",
    "splitting": "compares the means from splitting and from plain simulation, and reports the "
    "speed-up. Takes half an hour on two CPUs.",
    "improvements": "for ten small designs, whether the best single change is among the first "
    "three that `sengu improve` suggests. Takes 15 minutes.",
    "interruptions": "studies that are killed and resumed give identical results.",
}
"""The help text of each validation, by name; the implementations are in `tests/validation`."""

_HELP: Final = "\n\n".join(
    (
        "Validate sengu against measurements of the real programs, and against exact answers.",
        "WHAT is one of:",
        *(f"* `{name}`: {description}" for name, description in NAMES.items()),
        "*sample* marks a difference within the sampling error of the measurements (99 %). *MISS* "
        "marks a larger difference, and sets the exit code to 1. *known* marks a documented "
        "difference, which does not affect the exit code.",
        "Example: `sengu validate mysqlfailover --trials 400`",
    )
)


def register(app: typer.Typer) -> None:
    """Add the command to ``app``."""
    app.command(name="validate", help=_HELP)(validate)


_Model = Annotated[str, typer.Argument(metavar="WHAT", help="One of the names above.")]
_Trials = Annotated[
    int | None,
    typer.Option(
        "--trials",
        metavar="N",
        min=20,
        max=1_000_000,
        help="Trials of each configuration. Default: 1000 for redis-sentinel, 4000 for "
        "mysqlfailover, 120 for patroni, 100 for longest-years, and 50 kills for interruptions.",
    ),
]
_Data = Annotated[
    Path | None,
    typer.Option(
        "--data",
        metavar="DIR",
        help="Use the measurements in this directory (redis-sentinel only).",
    ),
]
_Seed = Annotated[
    int | None,
    typer.Option("--seed", metavar="N", min=0, help="The same seed gives the same numbers."),
]


def validate(
    model: _Model,
    trials: _Trials = None,
    data: _Data = None,
    seed: _Seed = None,
    workers: WorkersOption = 0,
) -> None:
    """Run a validation, and print its report."""
    from rich.console import Console

    from sengu.experiments.api.arguments import read_workers

    if model not in NAMES:
        if Path(model).suffix or os.path.lexists(model):
            raise UsageError(
                "validate tests sengu's own models; to check your files, run: "
                f"sengu check {quote(model)}"
            )
        raise UsageError(f"unknown validation '{model[:60]}'; choose from {', '.join(NAMES)}")
    try:
        from tests.validation.real_programs.redis_measurements import MeasurementsMissing
        from tests.validation.registry import VALIDATIONS, Settings
        from tests.validation.report import WIDTH, print_reports
    except ModuleNotFoundError:
        raise UsageError(
            f"validate {model} needs a checkout of sengu's repository, because "
            "tests/validation is not installed"
        ) from None
    validation = VALIDATIONS[model]
    settings = Settings(read_workers(workers), trials, seed, data)
    for name in validation.ignored_settings(settings):
        raise UsageError(f"validate {model}: --{name} has no effect; leave it out")
    try:
        with report_early_end():
            reports = validation.execute(settings)
    except MeasurementsMissing as error:
        raise UsageError(str(error)) from None
    terminal = Console()
    print_reports(reports, terminal if terminal.is_terminal else Console(width=WIDTH))
    raise typer.Exit(any(report.missed for report in reports))
