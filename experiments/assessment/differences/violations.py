"""The errors and warnings of `sengu check`, for a design and for the files that it came from."""

from collections import Counter

from sengu.experiments.config_files.base.findings import Violation, find
from sengu.experiments.spec.errors import Mark
from sengu.models.base.spec.cache import cache_per_design
lazy from sengu.experiments.config_files.assembly.deployment import Deployment
lazy from sengu.experiments.config_files.assembly.from_design import Locator, design_to_deployments
lazy from sengu.experiments.config_files.assembly.lint import RULES
lazy from sengu.experiments.config_files.programs.application.path_rules import no_client_uses_it
lazy from sengu.models.assembly.design.design import DesignSpec


def list_violations(design: DesignSpec, files: Deployment | None = None) -> list[Violation]:
    """Return the errors and warnings. A draft may have mended an error that its files have."""
    return _find_violations(design, files, lambda path: Mark("", 0, 0))


def locate_violations(design: DesignSpec) -> list[tuple[str, Violation]]:
    """Return the errors and warnings, each after the path of its key: ``consul.servers``."""
    findings = _find_violations(design, None, lambda path: Mark(".".join(map(str, path)), 0, 0))
    return [(finding.breach.mark.source, finding) for finding in findings]


def _find_violations(
    design: DesignSpec, files: Deployment | None, locate: Locator
) -> list[Violation]:
    # An unused part does no harm.
    rules = [rule for rule in RULES if rule.level != "notice" and rule is not no_client_uses_it]

    deployments = list(design_to_deployments(design, locate))
    if files:
        deployments.insert(0, files)

    findings: list[Violation] = []
    for deployment in deployments:
        findings += find(rules, deployment)
    return [finding for finding in findings if finding.rule.level != "notice"]


@cache_per_design
def count_violations(design: DesignSpec) -> Counter[str]:
    """Return how often a design breaks each rule."""
    return Counter(finding.rule.name for finding in list_violations(design))
