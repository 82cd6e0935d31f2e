"""The last lines of the first screen: where the details are, and what to run next."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.designs import list_profile_arguments
from sengu.experiments.commands.assess.introduction import list_lesser_violations
from sengu.experiments.commands.assess.request import AssessmentRequest
from sengu.experiments.commands.base.profile_choice import choose_profile
from sengu.experiments.commands.base.saving import choose_file
from sengu.experiments.display.rendering import Verbatim, width
from sengu.experiments.phrases import pluralise
from sengu.models.base.local_shell import join
lazy from sengu.experiments.advice.steps.step import buys_anything

if TYPE_CHECKING:
    from sengu.experiments.commands.assess.assessment import Assessment

NO_PURCHASES: Final = "--set constraints.new-hosts=0 --set constraints.new-sites=0"


def suggest_saving(assessment: Assessment, sources: Sequence[str] = ()) -> str:
    """Return the option that saves the steps beside some input files; empty without steps."""
    if not assessment.plan.steps:
        return ""
    return join(["--save", choose_file("improved", sources)])


def format_next_commands(assessment: Assessment, saving: str) -> Iterator[str]:
    """Yield the commands, of which none is wrapped. ``saving`` is from `suggest_saving`."""
    request = assessment.request
    levels = Counter(violation.rule.level for violation in list_lesser_violations(request.design))
    details = "Config lines" if assessment.plan.steps else "All findings"
    if warnings := levels["warning"]:
        details += f" and {pluralise(warnings, 'warning')}"

    faults = f"Every fault: {name_command('faults', request)}"
    yield from _share_line(faults, f"{details}: --all", gap="   ")

    if buys_anything(assessment.plan.steps):
        yield Verbatim(f"To buy nothing: {NO_PURCHASES}")

    review = name_command("review", request)
    if saving:
        yield from _share_line(f"Next: {saving},", f"or {review}", gap=" ")
    else:
        yield Verbatim(f"Next: {review}")


def name_command(name: str, request: AssessmentRequest) -> str:
    """Return another command for the same design and profile."""
    words = ["sengu", name, *request.arguments]
    if request.profile != choose_profile(request.design, None):
        words += list_profile_arguments(request.profile)
    return join(words)


def _share_line(first: str, second: str, gap: str) -> list[str]:
    """Return two texts on one line if they fit, or else on a line each."""
    line = first + gap + second
    return [Verbatim(line)] if len(line) <= width() else [Verbatim(first), Verbatim(second)]
