"""Lint rules and their findings: settings that lead to an outage or to lost writes."""

import warnings
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.experiments.spec.errors import Mark

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

Level = Literal["error", "warning", "notice"]
LEVELS: Final[tuple[Level, ...]] = ("error", "warning", "notice")
"""The severities, worst first.

An error defeats redundancy or loses writes. A warning makes outages longer or more frequent. A
notice points out a trade-off.
"""

Effect = Literal["simulated", "blocks failover", "allows failover"]
"""The effect of an error in configuration files on the verdict.

A draft reproduces a ``simulated`` error. It lacks the other two kinds, which differ in whether they
can keep clients from writing to a new master. Results hold only once such an error is fixed.
"""

OTHER_GROUP: Final = "this server belongs to another group"
OTHER_VALUE: Final = "a variable or a script changes this line"
UNREAD_SETTING: Final = "that is set in a file or variable that was not read"
"""Common values of `Breach.unless`."""


class Breach(NamedTuple):
    """A violation of a rule: its position, the offending ``values``, and the fix (``instead``).

    ``source`` overrides the rule's source, if another document applies to this program.
    ``may_start`` marks an exception to the rule's ``prevents_start``. ``level``, ``title`` and
    ``effect`` override the rule's. ``warnings`` are those of the advised options, from
    ``instructions.py``. ``unless`` is a possibility that the files leave open, and in which the
    setting is right. An error needs proof, so it then becomes a warning.
    """

    mark: Mark
    values: str
    instead: str
    source: str = ""
    may_start: bool = False
    level: Level | None = None
    warnings: tuple[str, ...] = ()
    title: str = ""
    effect: Effect | None = None
    unless: str = ""

    @property
    def advice(self) -> str:
        """The fix as it is printed: ``instead``, with its warnings."""
        return ". Warning: ".join((self.instead, *self.warnings))


RuleCheck = Callable[["Deployment"], Iterator[Breach]]


@dataclass(frozen=True)
class Rule:
    """A lint rule: a check for settings that conflict.

    Attributes:
        name: its name in ``--ignore``.
        title: the problem, in one line.
        happens: its consequence.
        source: the URL that documents it.
        look: the function that yields its violations.
        prevents_start: whether a violation may keep a program from starting. A draft leaves that
            program out or, if the design needs it, is marked as uncertain.
        effect: how it reaches the verdict. Every rule that can give an error declares this.
    """

    name: str
    level: Level
    title: str
    happens: str
    source: str
    look: RuleCheck
    prevents_start: bool = False
    effect: Effect | None = None


def rule(
    level: Level,
    title: str,
    *,
    happens: str,
    source: str,
    prevents_start: bool = False,
    effect: Effect | None = None,
) -> Callable[[RuleCheck], Rule]:
    """Turn a function that yields violations into a rule with the same name."""

    def decorate(look: RuleCheck) -> Rule:
        name = getattr(look, "__name__", "").replace("_", "-")
        return Rule(
            name=name,
            level=level,
            title=title,
            happens=happens,
            source=source,
            look=look,
            prevents_start=prevents_start,
            effect=effect,
        )

    return decorate


@dataclass(frozen=True)
class Violation:
    """A violation, together with the rule that found it."""

    rule: Rule
    breach: Breach

    @property
    def source(self) -> str:
        """The URL of the documentation that supports this finding."""
        return self.breach.source or self.rule.source

    @property
    def place(self) -> str:
        """The position as ``file:line``."""
        return f"{self.breach.mark.source}:{self.breach.mark.line}"


def find(rules: Sequence[Rule], deployment: Deployment) -> list[Violation]:
    """Run the rules; return the distinct findings by severity, then by file and line.

    In a template, a setting that seems to be missing may be inside a conditional block. A violation
    is therefore reported only if it remains when all conditional lines are included.
    """
    findings = _run_rules(rules, deployment)
    if any(config.perhaps for config in deployment.configs):
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # these concern lines that may be absent
            with_conditionals = _run_rules(rules, _include_conditional_lines(deployment))
        confirmed = {_rule_and_file(finding) for finding in with_conditionals}
        findings = [finding for finding in findings if _rule_and_file(finding) in confirmed]

    return sorted(findings, key=finding_sort_key)


def _rule_and_file(finding: Violation) -> tuple[str, str]:
    return finding.rule.name, finding.breach.mark.source


def find_every(rules: Sequence[Rule], deployment: Deployment) -> list[Violation]:
    """Like `find`, but in the order of the rules, and with each repetition of the same values."""
    confirmed = {finding.rule.name for finding in find(rules, deployment)}
    return [
        _build_finding(rule, breach)
        for rule in rules
        if rule.name in confirmed
        for breach in rule.look(deployment)
    ]


def _run_rules(rules: Sequence[Rule], deployment: Deployment) -> list[Violation]:
    """Return one finding for each rule and offending values: the first, preferably proven."""
    findings: dict[tuple[str, str], Violation] = {}
    for rule in rules:
        breaches = sorted(rule.look(deployment), key=lambda breach: bool(breach.unless))
        for breach in reversed(breaches):
            findings[rule.name, breach.values] = _build_finding(rule, breach)
    return list(findings.values())


def _build_finding(rule: Rule, breach: Breach) -> Violation:
    """Apply a violation's overrides to its rule. An error without proof becomes a warning."""
    level = breach.level or rule.level
    effect = breach.effect or rule.effect
    if effect == "blocks failover" and breach.mark.gap and not breach.unless:
        breach = breach._replace(unless=OTHER_VALUE)

    if level == "error" and breach.unless:
        level = "warning"
        breach = breach._replace(values=f"{breach.values}; an error unless {breach.unless}")

    applied = replace(rule, level=level, title=breach.title or rule.title, effect=effect)
    return Violation(applied, breach)


def _include_conditional_lines(deployment: Deployment) -> Deployment:
    configs = [replace(config, root=config.perhaps or config.root) for config in deployment.configs]
    return replace(deployment, configs=configs)


def finding_sort_key(finding: Violation) -> tuple[int, str, int, str]:
    """Return the sort key of a finding: severity, then file and line."""
    mark = finding.breach.mark
    return LEVELS.index(finding.rule.level), mark.source, mark.line, finding.rule.name
