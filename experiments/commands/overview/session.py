"""Assess one design on the command line: print its screen, and write the requested files."""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from sengu.experiments.api.arguments import report_write_errors
from sengu.experiments.commands.assess.assessment import Assessment
from sengu.experiments.commands.assess.computation import assess_design
from sengu.experiments.commands.assess.layouts import FirstScreen, FullReport, format_opening
from sengu.experiments.commands.assess.next_commands import (
    format_next_commands,
    name_command,
    suggest_saving,
)
from sengu.experiments.commands.assess.request import AssessmentRequest
from sengu.experiments.commands.overview.printer import print_stages
from sengu.experiments.commands.overview.saving import save_steps
from sengu.experiments.display.fields import Field, format_fields
from sengu.experiments.display.progress import emit, print_status
from sengu.experiments.display.rendering import Verbatim
from sengu.models.base.local_shell import join
lazy from sengu.experiments.commands.tune.timeouts import list_timeouts


class Outputs(NamedTuple):
    """The files to write.

    Attributes:
        sources: the input files of the design.
        can_save: whether the same command would accept ``--save``.
    """

    sources: Sequence[str]
    save: Path | None
    figure: Path | None
    can_save: bool


def show_assessment(request: AssessmentRequest, outputs: Outputs) -> Assessment:
    """Print the answer as soon as it is simulated, and then the changes and the table."""
    emit(*format_opening(request))
    with print_stages(FullReport() if request.everything else FirstScreen()) as on_update:
        assessment = assess_design(request, on_update)

    saving = ""
    if outputs.save:
        emit(save_steps(assessment.plan, request.design, outputs.save))
    elif outputs.can_save:
        saving = suggest_saving(assessment, outputs.sources)

    if request.everything:
        commands = [saving, *_list_further_commands(assessment, outputs.sources)]
        emit(*format_fields([Field("More:", [Verbatim(line) for line in commands if line])]))
    else:
        emit(*format_next_commands(assessment, saving))
    emit(*assessment.format_slo())

    if outputs.figure:
        picture = assessment.figure()
        with report_write_errors("figure", outputs.figure):
            picture.save(outputs.figure)
        print_status(f"wrote {outputs.figure}")
    return assessment


def _list_further_commands(assessment: Assessment, sources: Sequence[str]) -> Iterator[str]:
    yield name_command("review", assessment.request)
    yield from assessment.outcomes.commands[:1]
    if assessment.chains:
        yield assessment.chains.search
    if list_timeouts(assessment.design.spec):
        yield f"sengu tune {join(sources)}"
