"""The runbook as a Markdown checklist, for a wiki or a ticket."""

import re
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.commands.plan.runbook import RunbookStep
from sengu.experiments.display.markdown import escape_markdown, format_code
from sengu.experiments.phrases import capitalise_first
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.simulation.world.planned_rounds import STEP_TIMEOUT_S

if TYPE_CHECKING:
    from sengu.experiments.commands.plan.answer import Plan

_ROLLBACKS: Final = {
    "reboot": "None is needed. If the host does not come back, stop here: the service runs "
    "without it.",
    "hand": "Repeat these commands with the two hosts swapped.",
    "pause": "{}",
    "resume": "None is needed.",
    "upgrade": "{}, then restart the program. Note the installed VERSION before this step.",
}
"""The rollback instructions, by the first word of the step."""

_PARTIAL_SWITCHOVER: Final = " If no server was promoted, make the old master writable again: {}"

_CODE_SPAN: Final = re.compile(r"(?<!`)(`[^`\n]+`)(?!`)")


def render_runbook(plan: Plan) -> str:
    """Render the prediction, the prerequisites, and each step with its rollback."""
    steps = (part for step in plan.steps for part in _render_step(step, plan.impact_phrase))
    questions = [f"- {escape_markdown(question)}" for question in plan.notes.doubts]
    last = ["## Open questions about your files\n", *questions, ""] if questions else []
    return "\n".join([*_render_head(plan), *steps, *last])


def _render_head(plan: Plan) -> Iterator[str]:
    yield f"# Runbook: {escape_markdown(plan.notes.title)}\n"
    yield f"{plan.prediction}\n"
    if plan.note:
        yield f"{plan.note}\n"
    yield from (f"{escape_markdown(limit)}\n" for limit in plan.limits)
    yield "Times are hours and minutes from the start, without pauses.\n"
    yield "## Before you start\n"
    yield from (f"- [ ] {_escape_prose(item)}" for item in plan.first)
    yield "- [ ] The health checks below pass.\n"
    yield "## Health checks after each step\n"
    yield from map(_render_check, plan.healthy_again)
    yield "- Your application works. A proxy needs a few seconds to find a new master."
    patience = format_seconds(STEP_TIMEOUT_S)
    yield f"\nStop if a check still fails after {patience}, or if a command fails.\n"
    if plan.dangers:
        yield from (f"- {warning}" for warning in plan.warnings)
        yield ""


def _escape_prose(text: str) -> str:
    """Escape a sentence that quotes the user's files, leaving its code spans intact."""
    parts = _CODE_SPAN.split(text)
    return "".join(part if index % 2 else escape_markdown(part) for index, part in enumerate(parts))


def _render_check(check: str) -> str:
    """Render ``COMMAND   # expected output``."""
    command, _, expected = check.partition("   # ")
    return f"- {format_code(command)}: {_escape_prose(expected)}"


def _render_step(step: RunbookStep, impact: str) -> Iterator[str]:
    yield f"## {step.step}. {capitalise_first(step.what)}\n"
    hours, minutes = divmod(int(step.at_s) // 60, 60)
    prediction = f"users {impact} for {step.writes_stop_s:g} s" if step.writes_stop_s else ""
    yield f"At {hours}:{minutes:02}. Predicted: {prediction or 'users notice nothing'}.\n"
    if step.what.startswith("hand") and len(step.commands) > 2:
        yield "Users wait while you type. Prepare all of these commands before you run the first.\n"
    yield from _render_checkboxes(step.commands)
    yield "- [ ] The health checks pass\n"
    worst_s = max(30, round(2 * step.at_worst_s))
    yield f"**Stop here if** users {impact} for more than {worst_s} s.\n"
    kind = step.what.partition(" ")[0]
    rollback = _ROLLBACKS[kind] + _PARTIAL_SWITCHOVER * (kind == "hand" and bool(step.back))
    yield f"**Rollback.** {rollback.format(format_code(step.back))}\n"


def _render_checkboxes(commands: Iterable[str]) -> Iterator[str]:
    """Yield a checkbox for each command, followed by the condition to wait for."""
    for entry in commands:
        command, _, until = entry.partition("   # ")
        yield f"- [ ] {format_code(command)}" + (f" {_escape_prose(until)}" if until else "")
