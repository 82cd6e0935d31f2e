"""Lint errors that can prevent a failover, and that the simulation lacks.

Such an error outranks the simulation, whose results hold only once it is fixed.
"""

from collections.abc import Sequence
from typing import NamedTuple

lazy from sengu.experiments.config_files.assembly.deployment import Deployment
lazy from sengu.experiments.config_files.assembly.from_design import design_to_deployments
lazy from sengu.experiments.config_files.assembly.rules.registry import FILE_RULES
lazy from sengu.experiments.config_files.base.findings import find
lazy from sengu.experiments.spec.errors import Mark
lazy from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.models.assembly.design.provenance import ProvenanceSpec


class BlockingError(NamedTuple):
    """An unsimulated error that can prevent a failover.

    Attributes:
        rule: the name of its rule.
        title: the problem, in one line.
        evidence: the offending values, with their file and line.
        happens: its consequence.
        fix: what to write instead, or how to find that out.
    """

    rule: str
    title: str
    evidence: str
    happens: str
    fix: str

    @property
    def sentence(self) -> str:
        """The error in one sentence, for places without room for its fields."""
        return f"An error can prevent failover: {self.title} ({self.evidence})."


def find_design_errors(
    design: DesignSpec, files: Deployment | None = None
) -> tuple[BlockingError, ...]:
    """Return the errors of a design's files, and its own: programs that would not start."""
    errors = {error.rule: error for error in list_blocking_errors(design.provenance, files)}
    rules = [rule for rule in FILE_RULES if rule.prevents_start]
    for deployment in design_to_deployments(design, lambda path: Mark(".".join(path), 0, 0)):
        for finding in find(rules, deployment):
            error = BlockingError(
                rule=finding.rule.name,
                title=finding.rule.title,
                evidence=f"{finding.breach.values}, {finding.breach.mark.source}",
                happens=finding.rule.happens,
                fix=finding.breach.advice,
            )
            errors.setdefault(error.rule, error)
    return tuple(errors.values())


def list_blocking_errors(
    provenance: ProvenanceSpec | None, files: Deployment | None = None
) -> tuple[BlockingError, ...]:
    """Return the errors that a draft records. Only its ``files`` can supply their fixes."""
    if provenance is None or not provenance.assumed_fixes:
        return ()

    rules = {rule.name: rule for rule in FILE_RULES}
    errors = []
    for assumed in provenance.assumed_fixes:
        rule = rules.get(assumed.rule)  # another version may have written the draft
        findings = find([rule], files) if rule and files else []
        fixes = (
            finding.breach.advice
            for finding in findings
            if assumed.evidence.startswith(finding.breach.values)
        )
        error = BlockingError(
            rule=assumed.rule,
            title=rule.title if rule else assumed.rule,
            evidence=assumed.evidence,
            happens=rule.happens if rule else "",
            fix=next(fixes, "run sengu check on the configuration files, and then draft again"),
        )
        errors.append(error)
    return tuple(errors)


def format_condition(errors: Sequence[BlockingError]) -> str:
    """Return the heading of all results that assume the fixes."""
    return "Once these are fixed" if len(errors) > 1 else "Once this is fixed"
