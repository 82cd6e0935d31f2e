"""The first lines of ``sengu FILE``: a summary of the input, and its rule violations."""

import re
import textwrap
from collections.abc import Iterator, Sequence
from typing import Final

from sengu.experiments.api.configs import check_configs, check_design
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.commands.assess.violations import format_headlines
from sengu.experiments.commands.check.answer import describe_deployment, describe_findings
from sengu.experiments.commands.check.documents import describe_design, introduce_design
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.base.findings import Violation
from sengu.experiments.config_files.blocking_errors import list_blocking_errors
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml, list_not_simulated
from sengu.experiments.config_files.inputs.reports import format_counts, format_finding_lines
from sengu.experiments.config_files.programs.application.path_rules import LOOSE_END_RULES
from sengu.experiments.display.rendering import Verbatim, width
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES, read_priorities
from sengu.experiments.spec.errors import SpecError

MAX_LINES: Final = 5
"""Heuristic: how many unsimulated settings are listed without ``--all``."""

_AFTER_COUNT: Final = re.compile(r"(?<=, \d) |(?<=, \d\d) ")
_NO_BREAK: Final = "\N{NO-BREAK SPACE}"


def format_design(design: Design, *, everything: bool) -> Iterator[str]:
    """Yield a design's description and its errors, or those of the files behind a draft."""
    if design.deployment is not None:
        yield from format_files(design.deployment, everything=everything)
    else:
        describe = describe_design if everything else introduce_design
        yield wrap_description(describe(design))

    if (priorities := read_priorities(design.spec)) != NO_PRIORITIES:
        yield f"Findings and changes follow the priorities {priorities.text}."
    if design.deployment is not None:
        return

    errors = []
    for violation in check_design(design):
        if everything or _is_loose_end(violation):
            yield Verbatim(format_finding_lines(violation))
        elif violation.rule.level == "error":
            errors.append(violation)
    yield from format_headlines(errors)


def list_lesser_violations(design: Design) -> list[Violation]:
    """Return the warnings and notices that `format_design` omits without ``everything``."""
    if design.deployment is not None:
        return []
    violations = check_design(design)
    return [each for each in violations if each.rule.level != "error" and not _is_loose_end(each)]


def _is_loose_end(violation: Violation) -> bool:
    """Return whether it means that another system is simulated than the user had in mind."""
    return violation.rule.name in LOOSE_END_RULES


def format_files(deployment: Deployment, *, everything: bool) -> Iterator[str]:
    """Yield how configuration files were read, what is not simulated, and their violations."""
    yield from describe_deployment(deployment)
    yield from _describe_unsimulated(deployment, everything=everything)

    findings = check_configs(
        deployment.configs, deployment.sites, deployment.versions, places=deployment.places
    )
    if everything or not findings:
        yield from describe_findings(findings, deployment)
        return

    explained = _list_blocking_rules(deployment)
    serious = [finding for finding in findings if finding.rule.level != "notice"]
    yield from format_headlines(each for each in serious if each.rule.name not in explained)
    yield f"{format_counts(findings)}; --all explains each one and how to fix it"


def _describe_unsimulated(deployment: Deployment, *, everything: bool) -> Iterator[str]:
    """Yield the list of files and settings that the simulation ignores."""
    try:
        lines = list_not_simulated(deployment)
    except SpecError:
        return  # reported after the rule violations
    if not lines:
        return

    visible = lines if everything else _truncate(lines)
    items = "".join(f"  {line}\n" for line in visible)
    yield Verbatim(f"Not simulated:\n{items}")


def _list_blocking_rules(deployment: Deployment) -> set[str]:
    """Return the rules whose errors are printed in full before the verdict."""
    try:
        draft = parse_design(draft_yaml(deployment)).require_service()
    except SpecError:
        return set()  # there will be no verdict
    return {error.rule for error in list_blocking_errors(draft.spec.provenance)}


def wrap_description(description: str) -> str:
    """Wrap each line of a description with a hanging indent; a count stays with its noun."""
    wrapper = textwrap.TextWrapper(
        max(width(), 40), subsequent_indent="      ", break_long_words=False, break_on_hyphens=False
    )
    attached = _AFTER_COUNT.sub(_NO_BREAK, description)
    lines = [wrapper.fill(line) for line in attached.splitlines()]
    return Verbatim("\n".join(lines).replace(_NO_BREAK, " "))


def _truncate(lines: Sequence[str]) -> list[str]:
    """Return at most `MAX_LINES` lines; the last one counts those that are left out."""
    if len(lines) <= MAX_LINES:
        return list(lines)

    shown = lines[: MAX_LINES - 1]
    return [*shown, f"and {len(lines) - len(shown)} more (--all)"]
