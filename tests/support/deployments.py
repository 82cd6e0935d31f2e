"""Write a small configuration repository, and inspect how sengu reads it."""

from collections.abc import Iterable
from pathlib import Path

import sengu
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.inputs.drafts.build import summarise
from sengu.models.assembly.design.design import DesignSpec

LOOKUP_GUESS = "that looking up a dead server's name takes well under 1 s"


def programs(deployment: Deployment) -> dict[str, str]:
    """Return the hosts of each program, excluding guessed ones."""
    groups = summarise(deployment).programs
    return {name: " ".join(group.known_hosts) for name, group in groups if group.known_hosts}


def rules(folder: Path) -> set[str]:
    return {finding.rule.name for finding in sengu.check(folder)}


def design_of(folder: Path) -> DesignSpec:
    return sengu.parse_design(sengu.draft(folder)).spec


def write(folder: Path, files: dict[str, str]) -> Path:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return folder


def without_lookup_guess(guesses: Iterable[str]) -> tuple[str, ...]:
    """Drop the guess that every Sentinel gets whose master is a container's name."""
    return tuple(guess for guess in guesses if not guess.startswith(LOOKUP_GUESS))
