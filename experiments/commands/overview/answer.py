"""The output of `sengu FILE`: a summary of the input, its rule violations, and simulations.

Each part is printed as soon as it is known, so the simulator is imported only when needed.
"""

import re
import textwrap
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import product
from pathlib import Path
from typing import Final

from sengu.experiments.api.answer import Answer
from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.api.configs import check_configs, check_design, reject_unused_options
from sengu.experiments.api.design_types import ProfileLike
from sengu.experiments.api.designs import Design, Profile, parse_design
from sengu.experiments.commands.check.answer import describe_deployment, describe_findings
from sengu.experiments.commands.check.documents import (
    describe_design,
    describe_profile,
    introduce_design,
    load_document,
)
from sengu.experiments.commands.overview.files import read_all, write_draft
from sengu.experiments.commands.overview.saving import require_one_result
from sengu.experiments.commands.overview.violations import format_headlines
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.base.findings import Finding as Violation
from sengu.experiments.config_files.blocking_errors import list_blocking_errors
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml, list_not_simulated
from sengu.experiments.config_files.inputs.reports import (
    format_counts,
    format_finding_lines,
)
from sengu.experiments.config_files.programs.application.path_rules import LOOSE_END_RULES
from sengu.experiments.display.progress import emit, is_command_line, is_printing, print_status
from sengu.experiments.display.rendering import Verbatim, width
from sengu.experiments.estimate.size_limit import refuse_large_design
from sengu.experiments.spec.errors import SpecError
from sengu.models.base.local_shell import quote
lazy from sengu.experiments.commands.overview.assessment import Assessment
lazy from sengu.experiments.commands.overview.simulation import FirstLook
lazy from sengu.experiments.commands.run.promises import require_shares

MAX_LINES: Final = 5
"""Heuristic: how many unsimulated settings are listed without ``--all``."""

_AFTER_COUNT: Final = re.compile(r"(?<=, \d) |(?<=, \d\d) ")
_NO_BREAK: Final = "\N{NO-BREAK SPACE}"


class Printed(Answer):
    """The result of `sengu FILE`. Its text is printed during the run, so it has only the JSON."""

    def __init__(self) -> None:
        self.assessment: Assessment | None = None

    def parts(self) -> Iterable[str]:
        return ()

    def json(self) -> object:
        assert self.assessment is not None
        return self.assessment.json()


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
    save: Path | None,
    slo: float | None,
    at_most: float,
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
    designs = {path: each for path, each in documents.items() if isinstance(each, Design)}
    profiles = {path: each for path, each in documents.items() if isinstance(each, Profile)}
    design_count = len(designs) + bool(configs)

    simulated_profiles: list[ProfileLike | None] = [profile]
    if profiles and profile is None:
        simulated_profiles = list(profiles.values())
    _check_outputs(design_count * len(simulated_profiles), slo, at_most)
    if save is not None:
        require_one_result(
            designs=design_count, profiles=len(simulated_profiles), no_fixes=no_fixes
        )

    unprinted_violations = {
        path: _check_design(design, everything=everything) for path, design in designs.items()
    }
    _describe_profiles(
        profiles, design_count, is_replaced=profile is not None, everything=everything
    )

    sources = {path: [path] for path in designs}
    if configs:
        deployment = file_set.deployment(sites, versions, clients, places)
        emit(
            *describe_deployment(deployment),
            *_describe_unsimulated(deployment, everything=everything),
        )
        _check_files(deployment, everything=everything)
        draft_path, draft = write_draft(deployment, out, paths, save)
        designs[draft_path] = draft
        sources[draft_path] = [path for path in paths if path not in documents]

    answer = Printed()
    for (path, design), simulated_profile in product(designs.items(), simulated_profiles):
        look = FirstLook(design, path, sources[path], simulated_profile, workers)
        if _is_json():
            answer.assessment = look.assess(no_fixes=no_fixes, save=save)
        else:
            violations = unprinted_violations.get(path, ())
            can_save = design_count == len(simulated_profiles) == 1
            look.run(
                violations, everything=everything, no_fixes=no_fixes, save=save, can_save=can_save
            )

        if slo is not None:
            answer.ending = look.check_slo(slo, at_most, answer.assessment)
    return answer


def _describe_profiles(
    profiles: Mapping[str, Profile], design_count: int, *, is_replaced: bool, everything: bool
) -> None:
    """Describe the profiles among the files, and say if one is not simulated."""
    for path, given_profile in profiles.items():
        has_caveat = given_profile.assumptions or given_profile.spec.people is None
        if everything or has_caveat or not design_count:
            emit(_wrap(describe_profile(given_profile)))
        if not design_count:
            print_status(f"to simulate it: sengu run DESIGN --profile {quote(path)}")
        elif is_replaced:
            print_status(f"{path} is not used, because --profile is given")


def _is_json() -> bool:
    return is_command_line() and not is_printing()


def _check_outputs(results: int, slo: float | None, at_most: float) -> None:
    """Raise ArgumentError unless ``--slo`` and ``--json`` have one design and one profile."""
    if slo is not None:
        require_shares(slo, at_most)

    if results != 1 and (slo is not None or _is_json()):
        flag = "--json" if slo is None else "--slo"
        raise ArgumentError("files", f"{flag} needs one design and one profile")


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
    if everything or not findings:
        emit(*describe_findings(findings, deployment))
    else:
        explained = _list_blocking_rules(deployment)
        serious = [finding for finding in findings if finding.rule.level != "notice"]
        emit(*format_headlines(each for each in serious if each.rule.name not in explained))
        emit(f"{format_counts(findings)}; --all explains each one and how to fix it")
    for line in deployment.notes:
        print_status(line)


def _list_blocking_rules(deployment: Deployment) -> set[str]:
    """Return the rules whose errors are printed in full before the verdict."""
    try:
        draft = parse_design(draft_yaml(deployment)).require_service()
    except SpecError:
        return set()  # there will be no verdict
    return {error.rule for error in list_blocking_errors(draft.spec.provenance)}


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
