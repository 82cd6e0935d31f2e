"""The output of `sengu FILE`: a summary of the input, its rule violations, and simulations.

Each part is printed as soon as it is known, so the simulator is imported only when needed.
"""

from __future__ import annotations

import textwrap
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import product
from pathlib import Path
from shlex import quote
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.answer import Answer
from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.api.configs import check_configs, check_design, reject_unused_options
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.api.display import Verbatim, width
from sengu.experiments.api.progress import emit, print_status
from sengu.experiments.commands.check.answer import describe_deployment, describe_findings
from sengu.experiments.commands.check.documents import (
    describe_design,
    describe_profile,
    introduce_design,
    load_document,
)
from sengu.experiments.commands.look.files import read_all, write_draft
from sengu.experiments.commands.look.violations import format_headlines
from sengu.experiments.spec.configs.drafts.build import list_not_simulated
from sengu.experiments.spec.configs.reports import (
    format_counts,
    format_finding_lines,
)
from sengu.experiments.study.size_limit import refuse_large_design
from sengu.models.application.path_rules import LOOSE_END_RULES
from sengu.models.assembly.configs.deployment import Deployment
from sengu.models.base.files.errors import SpecError

if TYPE_CHECKING:
    from sengu.experiments.api.argument_types import ProfileLike
    from sengu.models.base.files.findings import Finding as Violation

MAX_LINES: Final = 5
"""Heuristic: how many unsimulated settings are listed without ``--all``."""


class Printed(Answer):
    """The result of `sengu FILE`. It is empty, because all output is printed during the run."""

    def parts(self) -> Iterable[str]:
        return ()

    def json(self) -> object:
        return []


def report_on(
    words: Sequence[str],
    sites: Mapping[str, str],
    versions: Mapping[str, str],
    clients: Sequence[str],
    places: Mapping[str, Sequence[str]],
    out: Path | None,
    profile: ProfileLike | None,
    workers: int,
    *,
    everything: bool,
    no_fixes: bool,
) -> Printed:
    """Check the files, draft a design from them if necessary, and simulate each design."""
    file_set = read_all(words)
    configs = file_set.configs
    reject_unused_options(configs, sites, versions, clients, places)
    if out is not None and not configs:
        raise ArgumentError("out", "applies to configuration files, not to a design")
    documents = {word: load_document(word) for word in file_set.designs}
    designs = {word: each for word, each in documents.items() if isinstance(each, Design)}
    profiles = {word: each for word, each in documents.items() if isinstance(each, Profile)}
    unprinted = {word: _check_design(each, everything=everything) for word, each in designs.items()}
    for word, given in profiles.items():
        has_caveat = given.assumptions or given.spec.people is None
        if everything or has_caveat or not (designs or configs):
            emit(_wrap(describe_profile(given)))
        if not designs and not configs:
            print_status(f"to simulate it: sengu run DESIGN --profile {quote(word)}")
        elif profile is not None:
            print_status(f"{word} is not used, because --profile is given")
    if configs:
        deployment = file_set.deployment(sites, versions, clients, places)
        emit(
            *describe_deployment(deployment),
            *_describe_unsimulated(deployment, everything=everything),
        )
        _check_files(deployment, everything=everything)
        place, design = write_draft(deployment, out, words)
        designs[place] = design
    chosen: list[ProfileLike | None] = [profile]
    if profiles and profile is None:
        chosen = [*profiles.values()]
    sources = [word for word in words if word not in profiles]
    for (word, design), rates in product(designs.items(), chosen):
        from sengu.experiments.commands.look.simulation import FirstLook

        look = FirstLook(design, word, sources if configs else [word], rates, workers)
        look.run(unprinted.get(word, ()), everything=everything, no_fixes=no_fixes)
    return Printed()


def _describe_unsimulated(deployment: Deployment, *, everything: bool) -> Iterator[str]:
    """Yield the list of files and settings that the simulation ignores."""
    try:
        lines = list_not_simulated(deployment)
    except SpecError:
        return  # reported after the rule violations
    if lines:
        visible = lines if everything else _truncate(lines)
        yield Verbatim("\n".join(("Not simulated:", *(f"  {line}" for line in visible), "")))


def _check_files(deployment: Deployment, *, everything: bool) -> None:
    """Print the rule violations in configuration files."""
    findings = check_configs(
        deployment.configs, deployment.sites, deployment.versions, places=deployment.places
    )
    serious = [finding for finding in findings if finding.rule.level != "notice"]
    if everything or not findings:
        emit(*describe_findings(findings, deployment))
    else:
        emit(*format_headlines(serious))
        emit(f"{format_counts(findings)}; --all explains each one and how to fix it")
    for line in deployment.notes:
        print_status(line)


def _check_design(design: Design, *, everything: bool) -> list[Violation]:
    """Print a design's description and errors; return the violations that are not printed yet."""
    refuse_large_design(design.name, design.spec)
    describe = describe_design if everything else introduce_design
    emit(_wrap(describe(design.require_service())))
    violations = check_design(design)
    # A loose end means that another system is simulated than the user had in mind.
    in_full = [each for each in violations if everything or each.rule.name in LOOSE_END_RULES]
    others = [each for each in violations if each not in in_full]
    errors = [each for each in others if each.rule.level == "error"]
    emit(*map(Verbatim, map(format_finding_lines, in_full)), *format_headlines(errors))
    return [each for each in others if each not in errors]


def _wrap(description: str) -> str:
    """Wrap each line of a description at spaces, with a hanging indent."""
    wrapper = textwrap.TextWrapper(
        max(width(), 40), subsequent_indent="      ", break_long_words=False, break_on_hyphens=False
    )
    return Verbatim("\n".join(map(wrapper.fill, description.splitlines())))


def _truncate(lines: Sequence[str]) -> list[str]:
    if len(lines) <= MAX_LINES:
        return [*lines]
    return [*lines[: MAX_LINES - 1], f"and {len(lines) - MAX_LINES + 1} more (--all)"]
