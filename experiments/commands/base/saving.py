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
    """Return the overrides of all steps, and those that keep the profile and the constraints."""
    before = design.spec
    after = design.apply_change(plan.settings).spec
    settings = list(plan.settings)

    kind = infer_site_kind(before).kind
    if infer_site_kind(after).kind != kind:
        settings.append(f"network.sites={kind}")

    # What the steps buy cannot be bought again.
    if before.constraints is not None:
        limits = before.constraints.count_left(before, before)
        for key, left in before.constraints.count_left(before, after).items():
            if left != limits[key]:
                settings.append(f"constraints.{key}={left}")
    return tuple(settings)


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

    settings = list_saved_settings(plan, design)
    words = ["sengu", "show", source, "--short"]
    for flag, value in zip(options[::2], options[1::2], strict=True):
        if flag == "--set" and not is_replaced(value, settings, design.model):
            words += [flag, value]
    for setting in settings:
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
