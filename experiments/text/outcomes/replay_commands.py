"""The ``sengu inject`` commands that replay a row of the table, or a finding."""

from collections.abc import Iterable

from sengu.models.base import local_shell
from sengu.models.script.code import available_files, format_script_args
lazy from sengu.experiments.assessment.findings.finding import Finding
lazy from sengu.experiments.outcomes.fault_outcome import FaultOutcome
lazy from sengu.experiments.outcomes.outcomes import FaultCase
lazy from sengu.models.assembly.design.design import DesignSpec


def design_arguments(design: str, settings: Iterable[str] = ()) -> list[str]:
    """Return the command-line arguments that select a design, its overrides and its scripts."""
    return [design, *list_set_options(settings), *format_script_args(available_files())]


def list_set_options(settings: Iterable[str]) -> list[str]:
    """Return a ``--set`` option for each override."""
    arguments = []
    for setting in settings:
        arguments += ["--set", setting]
    return arguments


def command(outcome: FaultOutcome, design: Iterable[str], seed: int | None = None) -> str:
    """Return the command that replays a trial (by default the worst) of the given design."""
    if seed is None:
        seed = outcome.worst_seed

    words = ["sengu", "inject", *design]
    for order in outcome.orders:
        words += ["--fault", order]
    if outcome.mode.operators:
        words += ["--profile", outcome.mode.operators]
    words += ["--until", outcome.until]
    if seed:
        words += ["--seed", str(seed)]
    words += ["--timeline", "fault.png"]
    return local_shell.join(words)


def finding_command(finding: Finding, design: Iterable[str]) -> str:
    """Return the command that reproduces a finding, given the arguments that select its design."""
    arguments = [*design, *list_set_options(finding.settings)]
    return command(finding.outcome, arguments, finding.seed)


def case_command(case: FaultCase, design: DesignSpec, arguments: Iterable[str]) -> str:
    """Return the command that replays a row; it first moves the masters, if the row has that."""
    moves = list_set_options(case.placement.settings(design))
    return command(case.outcome, [*arguments, *moves])
