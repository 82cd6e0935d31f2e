"""``sengu demo``: a first result without any input, and the next commands to try.

The design is that of the README. To be quick, it fixes only the worst finding; ``sengu FILE``
searches for several steps.
"""

from __future__ import annotations

from pathlib import Path
from shlex import quote
from typing import TYPE_CHECKING, Annotated, Final

import typer

from sengu.experiments.api.argument_types import YEARS
from sengu.experiments.cli.cache_option import add_cache_option
from sengu.experiments.cli.options import WorkersOption, is_given
from sengu.experiments.cli.output import show
from sengu.experiments.cli.reporting import print_note, stream_output
from sengu.experiments.results.atomic_write import atomic_write

if TYPE_CHECKING:
    from sengu.experiments.api.designs import Design
    from sengu.experiments.fmea.findings import Finding
    from sengu.experiments.fmea.remedy import Remedy
    from sengu.experiments.results.summary import DesignSummary

DESIGN: Final = """\
hosts: {a: east, b: west, c: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [a, b], stores: [shop]}}
"""
PROFILE: Final = "two-regions"
FAULT: Final = "cut east-west at 60s for 45s"
OUT: Final = Path("demo-output")

MIN_YEARS: Final = 5
SAVED_YEARS: Final = 10
"""The whole years that are saved for ``sengu incidents``: one service life."""

_INTRODUCTION: Final = "Redis in two regions: the master in east, a replica in west, 3 Sentinels."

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
    app.command(name="demo")(add_cache_option(demo))


def demo(
    context: typer.Context,
    years: _Years = YEARS,
    workers: WorkersOption = 0,
    out: Annotated[
        Path,
        typer.Option("--out", metavar="DIR", help="The directory for the results and two figures."),
    ] = OUT,
) -> None:
    """Show a design's downtime, why it fails, and what a fix changes.

    Example: `sengu demo`
    """
    from sengu.experiments.api.designs import Design, parse_design
    from sengu.experiments.api.planning import StudyRequest, build_study
    from sengu.experiments.api.studies import build_execution, derive_exit_status, simulate_designs
    from sengu.experiments.commands.inject.question import inject
    from sengu.experiments.commands.run.answer import Results
    from sengu.experiments.study.claiming import claim_directory
    from sengu.experiments.study.spec_json import SPEC

    design, file = parse_design(DESIGN).named("original"), out / "demo-design.yaml"
    # The demo has no --force: it replaces its own earlier results, and never another study.
    force = out == OUT or (out / "incident.png").exists() or not (out / SPEC).exists()
    is_whole = is_given(context, "years")
    request = StudyRequest(years) if is_whole else StudyRequest(SAVED_YEARS, method="annual")
    claim_directory(out, force=force, study=build_study(design, PROFILE, request))
    execution = build_execution(workers)
    with stream_output():
        show([_INTRODUCTION, ""])
        out.mkdir(parents=True, exist_ok=True)
        with atomic_write(file) as temporary:
            temporary.write_text(DESIGN, encoding="utf-8")
        inject(design, FAULT, until="300s").figure().save(out / "incident.png")
        finding = _find_worst(design, execution.workers)
        assert finding.remedy is not None
        fix = finding.remedy._replace(annual=None, gain="")
        designs = design, Design.of(design, fix.change.settings).named("fixed")
        result, _ = simulate_designs(designs, PROFILE, request, execution, out, force=force)
    Results(result).figure("ccdf").save(out / "downtime.png")
    _print_answer(result.estimates.summaries, finding, fix, file)
    status = derive_exit_status(result)
    for line in status.why:
        print_note(line)
    raise typer.Exit(status.exit_code)


def _find_worst(design: Design, workers: int) -> Finding:
    """Return the worst weakness of a design, with its fix."""
    from sengu.experiments.commands.faults.answer import analyse_design
    from sengu.experiments.fixes.remedies import complete_findings
    from sengu.experiments.fmea.analysis import find_weaknesses
    from sengu.experiments.fmea.evaluator import FixEvaluator
    from sengu.experiments.spec.catalogue import load_profile
    from sengu.experiments.study.worker_map import worker_map

    outcomes = analyse_design(design, workers=workers).outcomes
    with worker_map(workers) as map_over:
        evaluator = FixEvaluator(design, map_over, outcomes, profile=load_profile(PROFILE)[1])
        return next(complete_findings(find_weaknesses(evaluator, outcomes), evaluator))


def _print_answer(
    summaries: list[DesignSummary], finding: Finding, fix: Remedy, file: Path
) -> None:
    """Print the figures without and with the fix, the cause, the fix and the next commands."""
    from sengu.experiments.api.display import Verbatim
    from sengu.experiments.api.year_table import read_summary, year_table

    designs = {summary.design: read_summary(summary).abridge() for summary in summaries}
    out, arguments = file.parent, f"{quote(str(file))} --profile {PROFILE}"
    show(
        [
            year_table(PROFILE, designs),
            "In brackets: 95 % confidence interval. Operator mistakes are excluded.",
            "",
            f"Why it fails: {finding.title} {finding.cause}",
            f"The fix: {fix.text}",
            "",
            f"In {out}, incident.png shows that fault, and downtime.png the bad years.",
            "Next, see all findings, write a page to share, or list the worst incidents:",
            Verbatim(f"  sengu {arguments}"),
            Verbatim(f"  sengu review {arguments}"),
            Verbatim(f"  sengu incidents {quote(str(out))}"),
        ]
    )
