"""Account for the lint errors that can block a failover: a draft simulates or declares each."""

import warnings
from collections.abc import Iterable
from functools import lru_cache

from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.inventory import Inventory
from sengu.experiments.config_files.assembly.rules.registry import FILE_RULES
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import Violation, find_every
from sengu.models.base.spec.sourced import AssumedFix


@lru_cache(maxsize=1)  # a command builds several drafts of one deployment
def _run_error_rules(deployment: Deployment) -> tuple[Violation, ...]:
    rules = [rule for rule in FILE_RULES if rule.level == "error"]
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # `sengu check` warns about invalid values
        return tuple(find_every(rules, deployment))


class ErrorLedger:
    """The errors in a deployment's files (``findings``), and which of them its draft lacks."""

    def __init__(self, inventory: Inventory) -> None:
        self._inventory = inventory
        findings = _run_error_rules(inventory.deployment)
        self.findings = [finding for finding in findings if finding.rule.level == "error"]
        self._unproven = [finding for finding in findings if finding.breach.unless]
        self._unsimulated = [error for error in self.findings if error.rule.effect != "simulated"]

    def of_rule(self, name: str) -> list[Violation]:
        """Return the errors of one rule."""
        return [finding for finding in self.findings if finding.rule.name == name]

    def mark_simulated(self, findings: Iterable[Violation]) -> None:
        """Record that the draft has the effect of these errors, such as a missing replica."""
        simulated = set(findings)
        self._unsimulated = [error for error in self._unsimulated if error not in simulated]

    def assume_fixed(self, rule: str, *, or_guess: str) -> None:
        """Record that the draft lacks a rule's errors; if there are none, add a decisive guess."""
        if errors := self.of_rule(rule):
            self._unsimulated += errors
        else:
            self._inventory.decisive.append(or_guess)

    def report_unsimulated(self) -> None:
        """Add a guess for each rule whose errors the draft lacks, and relies on being fixed."""
        blocking: dict[str, str] = {}
        others: dict[str, str] = {}
        for error in self._unsimulated:
            if error.rule.effect != "allows failover":
                blocking.setdefault(error.rule.name, self.cite(error))
            elif error.rule.prevents_start:
                others.setdefault(error.rule.name, self.cite(error))

        for rule, evidence in blocking.items():
            self._inventory.decisive.append(AssumedFix(rule, evidence).guess)
        for rule, evidence in others.items():
            self._inventory.uncertain.append(AssumedFix(rule, evidence).guess)
        self._report_unproven()

    def _report_unproven(self) -> None:
        """Add a guess for each rule that suspects a blocking error, but cannot prove it."""
        places: dict[str, str] = {}
        for finding in self._unproven:
            if finding.rule.effect == "blocks failover" and not self.of_rule(finding.rule.name):
                place = self._inventory.place(Directive((), finding.breach.mark))
                places.setdefault(finding.rule.name, place)

        for rule, place in places.items():
            self._inventory.decisive.append(f"that the warning {rule} does not apply ({place})")

    def cite(self, finding: Violation) -> str:
        """Return the offending values of an error, with their file and line."""
        place = self._inventory.place(Directive((), finding.breach.mark))
        return f"{finding.breach.values}, {place}"
