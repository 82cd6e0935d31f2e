"""``sengu demo``: a first result without any input, and the next commands to try.

Two designs that differ in one setting are simulated with the same fault sequence (common random
numbers). The conclusion is that of ``sengu compare``.
"""

from __future__ import annotations

from pathlib import Path
from shlex import quote
from typing import Annotated, Final

import typer

from sengu.experiments.api.argument_types import YEARS
from sengu.experiments.cli.options import Workers, is_given
from sengu.experiments.cli.output import show
from sengu.experiments.cli.reporting import print_note, stream_output

DESIGNS: Final = ("deck-redis", "deck-redis-never-moved")
PROFILE: Final = "cloud-2015"
MIN_YEARS: Final = 5

OUT: Final = Path("demo-output")
FAULT: Final = "cut east-west at 60s for 45s"

_INTRODUCTION: Final = f"""\
Redis with a master and a replica at two sites, monitored by three Sentinels.
Hosts and programs crash, and the link between the sites fails occasionally.

  {DESIGNS[0]}
      After each failover an operator moves a Sentinel to the other site.
  {DESIGNS[1]}
      The Sentinels are never moved. Otherwise the designs and their faults are identical.

Is that manual step worth it?

First, whole years are simulated and saved, so that you can replay their incidents.
"""

_Years = Annotated[
    int,
    typer.Option(
        "--years",
        metavar="N",
        min=MIN_YEARS,
        max=100_000,
        help="Simulate this many whole years of each design, instead of single incidents.",
    ),
]


def register(app: typer.Typer) -> None:
    """Add the command to ``app``."""
    app.command(name="demo")(demo)


def demo(
    context: typer.Context,
    years: _Years = YEARS,
    workers: Workers = 0,
    out: Annotated[
        Path,
        typer.Option("--out", metavar="DIR", help="The directory for the results and two figures."),
    ] = OUT,
) -> None:
    """Compare two Redis designs, in about two minutes.

    Example: `sengu demo`
    """
    from sengu.experiments.api.planning import StudyRequest, build_study
    from sengu.experiments.api.studies import build_execution, derive_exit_status, simulate_designs
    from sengu.experiments.commands.inject.question import inject
    from sengu.experiments.commands.run.answer import Results
    from sengu.experiments.study.claiming import claim_directory
    from sengu.experiments.study.spec_json import SPEC

    # The demo has no --force: it replaces its own earlier results, and never another study.
    force = out == OUT or (out / "incident.png").exists() or not (out / SPEC).exists()
    request = StudyRequest(years, method="years" if is_given(context, "years") else "annual")
    claim_directory(out, force=force, study=build_study(DESIGNS, PROFILE, request))
    execution = build_execution(workers)
    with stream_output():
        show([_INTRODUCTION])
        result, _ = simulate_designs(DESIGNS, PROFILE, request, execution, out, force=force)
    results = Results(result)
    is_comparable = all(summary.runs for summary in result.figures.summaries)
    show([*results.parts(), "", results.compare().conclusion if is_comparable else "", ""])
    downtime = results.figure("ccdf").save(out / "downtime.png")
    incident = inject(DESIGNS[0], FAULT, until="300s").figure().save(out / "incident.png")
    show(
        [
            f"{downtime}: the distribution of annual downtime",
            f"{incident}: what happens when the link fails for 45 s",
            "",
            "Next steps",
            f"  sengu compare {' '.join(DESIGNS)} --profile {PROFILE}",
            "      the faults that distinguish the designs, and a recommendation",
            f"  sengu incidents {quote(str(out))}",
            "      list the worst outages and their causes",
            f'  sengu inject {DESIGNS[0]} --fault "kill redis@a01 at 60s"',
            "      follow one crash of the master, second by second",
            '  sengu inject patroni-3-hosts --fault "down a at 60s for 5min"',
            "      the same for PostgreSQL with Patroni; sengu list shows all designs",
            f"  sengu show {DESIGNS[0]} > my-design.yaml",
            f"      edit this copy, then: sengu run my-design.yaml --profile {PROFILE}",
        ]
    )
    status = derive_exit_status(result)
    for line in status.why:
        print_note(line)
    raise typer.Exit(status.exit_code)
