"""The runbook as a Markdown checklist, for a wiki or a ticket."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.markdown import as_code, escape_markdown
from sengu.experiments.commands.plan.runbook import RunbookStep
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.simulation.world.planned_rounds import PATIENCE_S
from sengu.experiments.spec.phrases import capital

if TYPE_CHECKING:
    from sengu.experiments.commands.plan.answer import Plan

_ROLLBACKS: Final = {
    "reboot": "None is needed. If the host does not come back, leave it and stop here: all else "
    "runs without it.",
    "hand": "Hand it over once more, with the two hosts swapped in these commands.",
    "pause": "{}",
    "resume": "None is needed.",
    "upgrade": "{}, and a restart. Note its VERSION before this step.",
}
"""By the first word of a step."""

_HALF_WAY: Final = " If no other server has become the master, let the old one write again: {}"

_CODE_SPAN: Final = re.compile(r"(?<!`)(`[^`\n]+`)(?!`)")


def render_runbook(plan: Plan) -> str:
    """Render the prediction, the prerequisites, and each step with its rollback."""
    steps = (part for line in plan.steps for part in _render_step(line, plan.suffer))
    doubts = [f"- {escape_markdown(doubt)}" for doubt in plan.beside.doubts]
    last = ["## What your files leave open\n", *doubts, ""] if doubts else []
    return "\n".join([*_render_head(plan), *steps, *last])


def _render_head(plan: Plan) -> Iterator[str]:
    yield f"# Runbook: {escape_markdown(plan.beside.title)}\n"
    yield f"{plan.foretold}\n"
    if plan.note:
        yield f"{plan.note}\n"
    yield from (f"{escape_markdown(limit)}\n" for limit in plan.limits)
    yield "Times are hours and minutes since the begin, if nobody pauses.\n"
    yield "## First\n"
    yield from (f"- [ ] {_escape_prose(item)}" for item in plan.first)
    yield "- [ ] All is well, as after each step.\n"
    yield "## What must be seen after each step\n"
    yield from map(_render_check, plan.healthy_again)
    yield "- Your application works: a proxy finds a new master some seconds later."
    patience = format_seconds(PATIENCE_S)
    yield f"\nStop if it is not so after {patience}, or if a command is refused.\n"
    if plan.dangers:
        yield from (f"- {warning}" for warning in plan.warnings)
        yield ""


def _escape_prose(text: str) -> str:
    """Escape a sentence that quotes the user's files, and keep its own code spans."""
    parts = _CODE_SPAN.split(text)
    return "".join(part if index % 2 else escape_markdown(part) for index, part in enumerate(parts))


def _render_check(told: str) -> str:
    """Render ``COMMAND   # expected output``."""
    command, _, says = told.partition("   # ")
    return f"- {as_code(command)}: {_escape_prose(says)}"


def _render_step(line: RunbookStep, suffer: str) -> Iterator[str]:
    yield f"## {line.step}. {capital(line.what)}\n"
    hours, minutes = divmod(int(line.at_s) // 60, 60)
    stops = f"users {suffer} for {line.writes_stop_s:g} s" if line.writes_stop_s else ""
    yield f"At {hours}:{minutes:02}. Predicted: {stops or 'users notice nothing'}.\n"
    if line.what.startswith("hand") and len(line.commands) > 2:
        yield "Users wait while you type. Have all of these commands ready before the first.\n"
    yield from _render_checkboxes(line.commands)
    yield "- [ ] All is well again\n"
    worst_s = max(30, round(2 * line.at_worst_s))
    yield f"**Stop here if** users {suffer} for more than {worst_s} s.\n"
    kind = line.what.partition(" ")[0]
    back = _ROLLBACKS[kind] + _HALF_WAY * (kind == "hand" and bool(line.back))
    yield f"**Rollback.** {back.format(as_code(line.back))}\n"


def _render_checkboxes(commands: Iterable[str]) -> Iterator[str]:
    """Yield a checkbox for each command, followed by the condition to wait for."""
    for entry in commands:
        command, _, until = entry.partition("   # ")
        yield f"- [ ] {as_code(command)}" + (f" {_escape_prose(until)}" if until else "")
