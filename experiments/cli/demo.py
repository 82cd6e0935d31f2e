"""``sengu demo``: a first result without any input, and the next commands to try.

The design is that of the README. To be quick, the demo does not search for changes: it simulates
those that ``sengu FILE`` advises, and a test checks that they are still the same.
"""

from contextlib import nullcontext
from functools import partial
from pathlib import Path
from typing import Annotated, Final

import typer
lazy from rich.table import Table

from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.cli.cache_option import add_cache_option
from sengu.experiments.cli.options import WorkersOption
from sengu.experiments.cli.reporting import print_note, stream_output
from sengu.experiments.display.progress import emit, show_annual_progress
from sengu.experiments.results.atomic_write import atomic_write
from sengu.models.base.local_shell import quote
lazy from sengu.experiments.api.designs import Design, parse_design
lazy from sengu.experiments.assessment.assess import assess_causes
lazy from sengu.experiments.assessment.differences.evaluator import FixEvaluator
lazy from sengu.experiments.commands.base.default_outputs import require_own_file
lazy from sengu.experiments.commands.base.planning import StudyRequest, build_study
lazy from sengu.experiments.commands.base.studies import (
    build_execution,
    derive_exit_status,
    finish_study,
    simulate_study,
)
lazy from sengu.experiments.commands.faults.answer import analyse_design
lazy from sengu.experiments.commands.inject.question import inject
lazy from sengu.experiments.commands.run.answer import Results
lazy from sengu.experiments.display.fields import Field, format_fields, format_heading
lazy from sengu.experiments.display.number_table import compact_table
lazy from sengu.experiments.display.rendering import Verbatim
lazy from sengu.experiments.display.stages import ProgressDisplay
lazy from sengu.experiments.errors import StudyRefused
lazy from sengu.experiments.estimate.annual.amounts import write_mean
lazy from sengu.experiments.estimate.annual.estimate import YearlyTotal
lazy from sengu.experiments.estimate.annual_study import read_levels
lazy from sengu.experiments.estimate.annual_tables import TableMaps, TableTask, estimate_study
lazy from sengu.experiments.estimate.context import StudyContext
lazy from sengu.experiments.estimate.result import StudyResult
lazy from sengu.experiments.results.metrics import DOWNTIME, HARM, LONG_SPLIT_BRAIN_S, STORE_METRICS
lazy from sengu.experiments.results.summary import DesignSummary
lazy from sengu.experiments.spec.catalogue import load_profile
lazy from sengu.experiments.study.claiming import claim_directory
lazy from sengu.experiments.study.execution import Execution
lazy from sengu.experiments.study.plan import Study, StudyPoint
lazy from sengu.experiments.study.spec_json import SPEC
lazy from sengu.experiments.study.storage import is_unfinished, lock_directory, read_document
lazy from sengu.experiments.text.advice.before_after import QUICK
lazy from sengu.experiments.text.advice.brief_findings import format_brief_findings
lazy from sengu.experiments.text.estimates.year_table import read_summary
lazy from sengu.experiments.text.outcomes.annual_rows import ANNUAL_HEADING, list_annual_rows
lazy from sengu.experiments.text.outcomes.outcome_table import NOW
lazy from sengu.experiments.workers.worker_map import worker_map

DESIGN: Final = """\
hosts: {a: east, b: west, c: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [a, b], stores: [shop]}}
"""
FIXED_DESIGN: Final = """\
hosts: {a: east, b: west, c: west}
redis:
  shop:
    master: a
    replicas: [b, c]
    min-replicas-to-write: 1
    min-replicas-max-lag: 2s
    appendonly: yes
sentinel: {shop: {processes: [a, b, c], down-after-milliseconds: 5s}}
applications:
  web: {instances: [a, b], stores: [shop], readiness-check: {fail-open: yes}}
"""
"""`DESIGN` with the changes that ``sengu FILE`` advises under `PROFILE`."""

PROFILE: Final = "two-regions"
FAULT: Final = "cut east-west at 60s for 45s"

OUT: Final = Path("demo-output")
DESIGN_FILE: Final = "demo-design.yaml"
FIXED_FILE: Final = "demo-fixed.yaml"
_DESIGNS: Final = {DESIGN_FILE: DESIGN, FIXED_FILE: FIXED_DESIGN}

MIN_YEARS: Final = 5
SAVED_YEARS: Final = 10
"""The whole years that are saved for ``sengu incidents``: one service life."""

_ORIGINAL: Final = "original"
_FIXED: Final = "fixed"
_FINDINGS_SHOWN: Final = 2

_INTRODUCTION: Final = (
    "Design: Redis and web on a (east) and b (west); Sentinels on a, b and c (west)."
)
_STEPS: Final = (
    "Give web a load balancer with a readiness check that writes to Redis",
    "Set appendonly to yes",
    "Add a replica on c; set min-replicas-to-write 1 and min-replicas-max-lag 2",
    "Set down-after-milliseconds to 5000",
)
_COST: Final = "losing west needs an operator; a 5 s pause starts a failover"

_Years = Annotated[
    int | None,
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
    years: _Years = None,
    workers: WorkersOption = 0,
    out: Annotated[
        Path,
        typer.Option("--out", metavar="DIR", help="The directory for the results and two figures."),
    ] = OUT,
) -> None:
    """Show a design's downtime, why it fails, and what a fix changes.

    Example: `sengu demo`
    """
    _require_own_files(out)

    original = parse_design(DESIGN).named(_ORIGINAL)
    fixed = parse_design(FIXED_DESIGN).named(_FIXED)
    is_whole = years is not None
    request = StudyRequest(years) if is_whole else StudyRequest(SAVED_YEARS, method="annual")
    study = build_study([original, fixed], PROFILE, request)

    # The demo has no --force: it replaces its own earlier results, and never another study.
    if (out / SPEC).exists() and not _is_demo_study(out):
        kind = "unfinished" if is_unfinished(out) else "complete"
        raise ArgumentError("out", f"{out} contains another {kind} study; choose another directory")
    claim_directory(out, force=True, study=study)
    execution = build_execution(workers)

    with stream_output():
        emit(_INTRODUCTION)
        _save_designs(out)

        if is_whole:
            result = simulate_study(study, execution, out, force=True)
        else:
            result = _estimate_in_order(study, execution, out)

        year = result.estimates.totals.get((_ORIGINAL, PROFILE))
        _print_findings(original, year, execution.workers)
        _print_changes()
        _print_comparison(result)

        inject(original, FAULT, until="300s").figure().save(out / "incident.png")
        Results(result).figure("ccdf").save(out / "downtime.png")
        _print_next_steps(out)

    status = derive_exit_status(result)
    for line in status.why:
        print_note(line)
    raise typer.Exit(status.exit_code)


def _require_own_files(out: Path) -> None:
    """Raise ArgumentError if the demo would replace a file that the user wrote or edited."""
    advice = "move it, or choose another directory"
    for name, text in _DESIGNS.items():
        require_own_file(out / name, advice, partial(_has_text, text))
    for name in ("incident.png", "downtime.png"):
        require_own_file(out / name, advice)


def _has_text(text: str, content: bytes) -> bool:
    return content.splitlines() == text.encode().splitlines()


def _is_demo_study(out: Path) -> bool:
    try:
        points = [(point["design"], point["profile"]) for point in read_document(out)["points"]]
    except StudyRefused, KeyError, TypeError:
        return False
    return points == [(_ORIGINAL, PROFILE), (_FIXED, PROFILE)]


def _save_designs(out: Path) -> None:
    out.mkdir(parents=True, exist_ok=True)
    for name, text in _DESIGNS.items():
        with atomic_write(out / name) as temporary:
            temporary.write_text(text, encoding="utf-8")


def _estimate_in_order(study: Study, execution: Execution, out: Path) -> StudyResult:
    """Save a study of the annual model, and print the original's year as soon as it is known.

    All workers share one design at a time, so that the original does not wait for the fixed one.
    As in ``sengu FILE``, the fixed one is estimated at the original's absolute precision.
    """
    levels: list[float] = []

    def on_estimate(point: StudyPoint, year: YearlyTotal) -> None:
        if point.design_name == _ORIGINAL:
            levels.extend(read_levels(year))
            _print_original_year(year)

    def revise(task: TableTask) -> TableTask:
        return task._replace(min_levels=tuple(levels))

    years = finish_study(study, execution, out, force=True)
    with (
        lock_directory(out),
        show_annual_progress(len(study.points)) as progress,
        worker_map(execution.workers) as map_over,
    ):
        maps = TableMaps(progress, map_incidents=map_over, on_estimate=on_estimate, revise=revise)
        return estimate_study(years, StudyContext(), lambda tables: nullcontext(maps))


def _print_original_year(year: YearlyTotal) -> None:
    means = [f"{metric.name} {write_mean(year, metric).estimate}" for metric in HARM]
    emit(f"Its average year: {', '.join(means)}.")


def _print_findings(design: Design, year: YearlyTotal | None, workers: int) -> None:
    """Print the worst findings of a design. Without a year, single faults alone rank them."""
    _, profile = load_profile(PROFILE)
    outcomes = analyse_design(design, workers=workers, profile=profile).outcomes
    with worker_map(workers) as map_over:
        evaluator = FixEvaluator(
            design, map_over, outcomes, profile=profile, reporter=ProgressDisplay()
        )
        findings = assess_causes(evaluator, year, verified=0, is_attended=False).findings

    emit("", *format_brief_findings(findings[:_FINDINGS_SHOWN], design.spec))


def _print_changes() -> None:
    steps = [Field(str(number), [step]) for number, step in enumerate(_STEPS, 1)]
    emit("", format_heading("Changes that `sengu FILE` found (apply all, in this order)"))
    emit(*format_fields(steps), *format_fields([Field("Cost", [_COST])]))


def _print_comparison(result: StudyResult) -> None:
    totals = result.estimates.totals
    if totals:
        rows = list_annual_rows([totals[_ORIGINAL, PROFILE], totals[_FIXED, PROFILE]])
        table = compact_table([ANNUAL_HEADING, NOW, QUICK], *rows, text_columns=None)
    else:
        table = _compare_whole_years(result.estimates.summaries)
    legend = f"Risk: yearly chance of a split brain over {LONG_SPLIT_BRAIN_S:g} s."
    emit("", table, f"{legend} Operator mistakes are excluded.")


def _compare_whole_years(summaries: list[DesignSummary]) -> Table:
    """Return both designs' figures, each with its interval, since few years make it wide."""
    heads = ["An average year", "now (95 % CI)", "with changes (95 % CI)"]
    original, fixed = (read_summary(summary) for summary in summaries)
    original = original._replace(risk_label="split-brain risk")
    rows = [
        [original.get_label(metric), original.estimates[metric], fixed.estimates[metric]]
        for metric in (DOWNTIME, *STORE_METRICS)
    ]
    return compact_table(heads, *rows, text_columns=None)


def _print_next_steps(out: Path) -> None:
    arguments = f"{quote(str(out / DESIGN_FILE))} --profile {PROFILE}"
    fields = [
        Field("Saved", [f"in {out}: {FIXED_FILE}, incident.png and downtime.png"]),
        Field("Report", [Verbatim(f"sengu review {arguments}")]),
        Field(
            "More", [Verbatim(f"sengu {arguments}"), Verbatim(f"sengu incidents {quote(str(out))}")]
        ),
    ]
    emit(*format_fields(fields))
