"""``sengu FILE --save``: its preconditions, and the saved design with its comments."""

from collections.abc import Iterator
from pathlib import Path
from textwrap import TextWrapper
from typing import Final

from sengu.experiments.api.arguments import ArgumentError, report_write_errors
from sengu.experiments.api.designs import Design
from sengu.experiments.commands.base.edited_file import save_design
from sengu.experiments.commands.base.saving import list_saved_settings
lazy from sengu.experiments.advice.plan import AdvicePlan
lazy from sengu.experiments.text.advice.proposals import describe_steps

_COMMENT_COLUMNS: Final = 96


def require_one_result(*, designs: int, profiles: int, no_fixes: bool) -> None:
    """Raise ArgumentError unless the command leads to exactly one changed design."""
    if no_fixes:
        raise ArgumentError("save", "writes the changes that --no-fixes skips; leave one out")
    if designs != 1:
        raise ArgumentError("save", f"needs one design, but the input has {designs}")
    if profiles > 1:
        raise ArgumentError("save", "the changes depend on the profile, so give only one")


def protect_draft(save: Path | None, *drafts: Path) -> None:
    """Raise ArgumentError if the changed design would replace a draft."""
    if save is not None and any(save.resolve() == draft.resolve() for draft in drafts):
        raise ArgumentError("save", f"{save} is the draft of these files; choose another file")


def save_steps(plan: AdvicePlan, design: Design, path: Path) -> str:
    """Write the design with all steps, if there are any; return a sentence that says so."""
    settings = list_saved_settings(plan, design)
    comments = tuple(list_warning_comments(plan))
    if not settings:
        return f"There is no step to apply, so {path} was not written."

    with report_write_errors("save", path):
        is_replaced = save_design(design, design.apply_change(settings).overrides, path, comments)

    text = f"Saved {path}" + (" (replaced the existing file)" if is_replaced else "")
    return f"{text}; read the warnings at its end." if comments else f"{text}."


def list_warning_comments(plan: AdvicePlan) -> Iterator[str]:
    """Yield the warnings and notes of each step, as lines for a comment in the saved design."""
    wrapper = TextWrapper(
        _COMMENT_COLUMNS, subsequent_indent="     ", break_long_words=False, break_on_hyphens=False
    )
    for step in describe_steps(plan):
        remedy = step.remedy
        remarks = [
            line.statement
            for line in remedy.steps
            if line.is_risk or line.is_limit or line.precaution
        ]
        remarks += [action.note for action in remedy.change.actions if action.note]
        if remarks:
            yield from wrapper.wrap(f"Step {step.label}: {remedy.change.text}")
        for remark in remarks:
            yield from wrapper.wrap(f"   - {remark}")
