"""The overrides, the file name and the shell command that save a design with all steps."""

from collections.abc import Sequence

from sengu.experiments.assessment.differences.variants import Settings
from sengu.experiments.spec.draft_location import DRAFT_NAME, suggest_directory
from sengu.experiments.spec.overrides import is_replaced
from sengu.experiments.spec.site_kinds import infer_site_kind
from sengu.models.base import local_shell
lazy from sengu.experiments.advice.plan import AdvicePlan
lazy from sengu.experiments.api.designs import Design


def list_saved_settings(plan: AdvicePlan, design: Design) -> Settings:
    """Return the overrides of all steps, and any that keeps the same profile the default."""
    kind = infer_site_kind(design.spec).kind
    if infer_site_kind(design.apply_change(plan.settings).spec).kind == kind:
        return plan.settings
    return *plan.settings, f"network.sites={kind}"


def format_command(plan: AdvicePlan, design: Design, arguments: Sequence[str]) -> str:
    """Return the shell command that saves the design with all steps, under an unused name.

    ``arguments`` are the result of `design_arguments`. If they name configuration files, the
    command saves their draft first.
    """
    source, *options = arguments
    drafting = ""
    if design.draft_arguments:
        draft = choose_file(DRAFT_NAME, design.draft_arguments)
        inputs = local_shell.join(design.draft_arguments)
        drafting = f"sengu design {inputs} > {local_shell.quote(draft)} && "
        source = draft

    words = ["sengu", "show", source, "--short"]
    for flag, value in zip(options[::2], options[1::2], strict=True):
        if flag == "--set" and not is_replaced(value, plan.settings, design.model):
            words += [flag, value]
    for setting in list_saved_settings(plan, design):
        words += ["--set", setting]
    improved = choose_file("improved", design.draft_arguments)
    return f"{drafting}{local_shell.join(words)} > {local_shell.quote(improved)}"


def choose_file(stem: str, inputs: Sequence[str] = ()) -> str:
    """Return an unused name for a design, since a suggested command would replace that file."""
    path = suggest_directory(inputs) / f"{stem}.yaml"
    number = 1
    while path.exists():
        number += 1
        path = path.with_stem(f"{stem}-{number}")
    return str(path)
