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
    paths: Sequence[str],
    *,
    sites: Mapping[str, str],
    versions: Mapping[str, str],
    clients: Sequence[str],
    places: Mapping[str, Sequence[str]],
    out: Path | None,
    profile: ProfileLike | None,
    workers: int,
    everything: bool,
    no_fixes: bool,
) -> Printed:
    """Check the files, draft a design from them if necessary, and simulate each design.

    The arguments are those of `look`. A path may also be the name of a built-in design or profile.
    """
    file_set = read_all(paths)
    configs = file_set.configs
    reject_unused_options(configs, sites, versions, clients, places)
    if out is not None and not configs:
        raise ArgumentError("out", "applies to configuration files, not to a design")

    documents = {path: load_document(path) for path in file_set.designs}
    designs: dict[str, Design] = {}
    profiles: dict[str, Profile] = {}
    unprinted_violations: dict[str, list[Violation]] = {}
    for path, document in documents.items():
        if isinstance(document, Design):
            designs[path] = document
            unprinted_violations[path] = _check_design(document, everything=everything)
        elif isinstance(document, Profile):
            profiles[path] = document

    has_only_profiles = not designs and not configs
    for path, given_profile in profiles.items():
        has_caveat = given_profile.assumptions or given_profile.spec.people is None
        if everything or has_caveat or has_only_profiles:
            emit(_wrap(describe_profile(given_profile)))
        if has_only_profiles:
            print_status(f"to simulate it: sengu run DESIGN --profile {quote(path)}")
        elif profile is not None:
            print_status(f"{path} is not used, because --profile is given")

    if configs:
        deployment = file_set.deployment(sites, versions, clients, places)
        emit(
            *describe_deployment(deployment),
            *_describe_unsimulated(deployment, everything=everything),
        )
        _check_files(deployment, everything=everything)
        draft_path, draft = write_draft(deployment, out, paths)
        designs[draft_path] = draft

    simulated_profiles: list[ProfileLike | None] = [profile]
    if profiles and profile is None:
        simulated_profiles = list(profiles.values())

    input_paths = [path for path in paths if path not in profiles]
    for (path, design), simulated_profile in product(designs.items(), simulated_profiles):
        from sengu.experiments.commands.look.simulation import FirstLook

        sources = input_paths if configs else [path]
        look = FirstLook(design, path, sources, simulated_profile, workers)
        look.run(unprinted_violations.get(path, ()), everything=everything, no_fixes=no_fixes)
    return Printed()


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

    explained = []
    errors = []
    unprinted = []
    for violation in check_design(design):
        # A loose end means that another system is simulated than the user had in mind.
        if everything or violation.rule.name in LOOSE_END_RULES:
            explained.append(Verbatim(format_finding_lines(violation)))
        elif violation.rule.level == "error":
            errors.append(violation)
        else:
            unprinted.append(violation)

    emit(*explained, *format_headlines(errors))
    return unprinted


def _wrap(description: str) -> str:
    """Wrap each line of a description at spaces, with a hanging indent."""
    wrapper = textwrap.TextWrapper(
        max(width(), 40), subsequent_indent="      ", break_long_words=False, break_on_hyphens=False
    )
    lines = [wrapper.fill(line) for line in description.splitlines()]
    return Verbatim("\n".join(lines))


def _truncate(lines: Sequence[str]) -> list[str]:
    """Return at most `MAX_LINES` lines; the last one counts those that are left out."""
    if len(lines) <= MAX_LINES:
        return list(lines)

    shown = lines[: MAX_LINES - 1]
    return [*shown, f"and {len(lines) - len(shown)} more (--all)"]
