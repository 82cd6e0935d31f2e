"""The decision functions of the real programs, and their counterparts in the models.

``rules/`` has a table for each program, with a row for each function. ``model`` is the location in
``models/``, or empty if the function is left out. ``remark`` describes the difference, or the
reason for the omission.
"""

import csv
from functools import reduce
from importlib import import_module
from pathlib import Path
from typing import Final, NamedTuple

from tests.validation.report import Fact, Report

RULES: Final = Path(__file__).parent / "rules"

VERSIONS: Final = {
    "patroni": "Patroni 3.0.2 to 4.1.4",
    "haproxy": "HAProxy 2.6.0",
    "keepalived": "keepalived 2.2.7",
    "sentinel": "Sentinel of Redis 2.8.0 to 7.0.15",
}
"""The compared releases of each program, by the name of its table."""


class SourceRule(NamedTuple):
    """One function of a program's source."""

    file: str
    function: str
    model: str
    remark: str

    @property
    def exists(self) -> bool:
        """Whether the location in ``models/`` exists."""
        module, _, names = self.model.partition(":")
        place = import_module(f"sengu.models.{module}")
        *owners, last = names.split(".")
        owner = reduce(getattr, owners, place)
        # An entity's state has an annotation but no value.
        return hasattr(owner, last) or last in getattr(owner, "__annotations__", {})


def read_rules(program: str) -> list[SourceRule]:
    """Return the functions of a program, in the order of its table."""
    with (RULES / f"{program}.csv").open(encoding="utf-8", newline="") as file:
        return [SourceRule(**row) for row in csv.DictReader(file)]


def validate_source_rules() -> list[Report]:
    """Count each program's functions that were compared, agree, or are left out."""
    return [_make_report(program, releases) for program, releases in VERSIONS.items()]


def _make_report(program: str, releases: str) -> Report:
    rules = read_rules(program)
    modelled = [rule for rule in rules if rule.model]
    identical = [rule for rule in modelled if not rule.remark]
    facts = [Fact(f"{rule.function}: {rule.model} exists", rule.exists) for rule in modelled]
    title = (
        f"{releases}: {len(rules)} functions compared, {len(identical)} agree, "
        f"{len(modelled) - len(identical)} agree in part, {len(rules) - len(modelled)} left out"
    )
    return Report(title, facts=[fact for fact in facts if not fact.holds])
