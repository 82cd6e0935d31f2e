"""Lint rules and their findings: settings that lead to an outage or to lost writes."""

from __future__ import annotations

import warnings
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.models.base.files.errors import Mark

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment

Level = Literal["error", "warning", "notice"]
LEVELS: Final[tuple[Level, ...]] = ("error", "warning", "notice")
"""Worst first: redundancy fails or writes are lost; outages are longer or more frequent; a choice
that one should know to have made."""


class Breach(NamedTuple):
    """A violation of a rule: its place, the offending values, and the fix.

    ``source``: where it says so of the program at this place, if not that of the rule.
    """

    mark: Mark
    values: str
    instead: str
    source: str = ""


RuleCheck = Callable[["Deployment"], Iterator[Breach]]


@dataclass(frozen=True)
class Rule:
    """A lint rule: a check for settings that conflict.

    Attributes:
        name: its name in ``--ignore``.
        title: the problem, in one line.
        happens: its consequence.
        source: the URL that documents it.
        look: finds the places that break it.
    """

    name: str
    level: Level
    title: str
    happens: str
    source: str
    look: RuleCheck


def rule(level: Level, title: str, *, happens: str, source: str) -> Callable[[RuleCheck], Rule]:
    """Make a rule of the function that looks for breaches; the rule is named after it."""

    def made(look: RuleCheck) -> Rule:
        name = getattr(look, "__name__", "").replace("_", "-")
        return Rule(name, level, title, happens, source, look)

    return made


@dataclass(frozen=True)
class Finding:
    """A rule, and one place that breaks it."""

    rule: Rule
    breach: Breach

    @property
    def source(self) -> str:
        """The URL that documents it."""
        return self.breach.source or self.rule.source

    @property
    def place(self) -> str:
        """File and line, as editors jump to them."""
        return f"{self.breach.mark.source}:{self.breach.mark.line}"


def find(rules: Sequence[Rule], deployment: Deployment) -> list[Finding]:
    """Run the rules; return the distinct findings by severity, then by file and line.

    In a template, a missing setting may be inside a condition. A breach counts only if it remains
    when all conditional lines are included.
    """
    found = _found(rules, deployment)
    if any(config.perhaps for config in deployment.configs):
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # of lines that may not be there
            sure = _found(rules, _all(deployment))
        still = {(finding.rule.name, finding.breach.mark.source) for finding in sure}
        found = [
            finding for finding in found if (finding.rule.name, finding.breach.mark.source) in still
        ]
    return sorted(found, key=place_of)


def _found(rules: Sequence[Rule], deployment: Deployment) -> list[Finding]:
    found = {
        (rule.name, breach.values): Finding(rule, breach)
        for rule in rules
        for breach in reversed([*rule.look(deployment)])
    }
    return [*found.values()]


def _all(deployment: Deployment) -> Deployment:
    configs = [replace(config, root=config.perhaps or config.root) for config in deployment.configs]
    return replace(deployment, configs=configs)


def place_of(finding: Finding) -> tuple[int, str, int, str]:
    """The sort key of a finding: severity, then file and line."""
    mark = finding.breach.mark
    return LEVELS.index(finding.rule.level), mark.source, mark.line, finding.rule.name
