"""The findings of `sengu check`, as text, JSON and GitHub annotations."""

import textwrap
from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from sengu.experiments.api.answer import Answer, ExitStatus
from sengu.experiments.api.configs import (
    Findings,
    check_configs,
    check_design,
    reject_unused_options,
)
from sengu.experiments.api.design_types import DesignLike
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.reading import URL, ForeignFileError
from sengu.experiments.config_files.inputs.drafts.build import (
    require_draft,
    summarise,
    unused_options,
    validate_placements,
)
from sengu.experiments.config_files.inputs.file_set import read_files
from sengu.experiments.config_files.inputs.reports import (
    as_text,
    format_counts,
    format_finding_lines,
    format_github_annotation,
)
from sengu.experiments.display.rendering import Verbatim, width
from sengu.experiments.spec.contents import is_stream
from sengu.experiments.spec.errors import SpecError
from sengu.models.base.local_shell import join, quote
from sengu.models.base.spec.quantities import printable
lazy from sengu.experiments.api.designs import Design, Profile
lazy from sengu.experiments.commands.base.client_paths import list_path_rows
lazy from sengu.experiments.commands.check.documents import (
    describe_design,
    describe_document,
    describe_profile,
)

_MAX_FILES: Final = 8


class Checked(Findings, Answer):
    """The findings in configuration files, followed by those in designs.

    Attributes:
        deployment: the configuration files.
        designs: the description and the findings of each design or profile.
        strict: whether notices, and warnings in designs, also affect the exit code.
        directories: the directory arguments and the files beside them, which the suggested
            command repeats.
        paths: how each application of the designs finds each of its dependencies.
    """

    def __init__(
        self,
        findings: Findings,
        deployment: Deployment,
        designs: Mapping[str, tuple[str, Findings]],
        clients: Iterable[str] = (),
        *,
        strict: bool,
        directories: Sequence[str] = (),
        paths: Sequence[Mapping[str, object]] = (),
        files: Container[str] | None = None,
    ) -> None:
        super().__init__(
            [*findings, *(finding for _, group in designs.values() for finding in group)]
        )
        self._config_findings, self._deployment, self.designs = findings, deployment, designs
        self.deployment = replace(deployment, configs=deployment.configs_as_given)
        self._clients, self.strict, self._directories = tuple(clients), strict, directories
        self.paths = [*paths]
        self._files = designs if files is None else files

    def parts(self) -> Iterator[str]:
        yield from describe_deployment(self._deployment)
        for description, findings in self.designs.values():
            yield Verbatim(description if findings else f"ok: {description}")
            yield from (Verbatim(format_finding_lines(finding)) for finding in findings)
        if self._deployment.configs:
            yield from describe_findings(self._config_findings, self._deployment)

    def for_github(self) -> Iterable[str]:
        """Return the findings as GitHub annotations."""
        return (Verbatim(format_github_annotation(finding)) for finding in self)

    def json(self) -> object:
        document = {"findings": self.rows()} | ({"paths": self.paths} if self.paths else {})
        if not self._deployment.configs:
            return document
        unused = {"not_simulated": [*self._deployment.unread, *unused_options(self._deployment)]}
        return document | {"read_as": summarise(self._deployment).json() | unused}

    def remarks(self) -> Iterator[str]:
        """Yield notes on unread files and unsimulated options, and suggest the next command."""
        for source, (_, findings) in self.designs.items():
            if findings and source in self._files:  # No command selects a design from Python.
                is_counted = self.strict or findings.at_least("error")
                exit_note = "" if is_counted else "; they affect the exit code only with --strict"
                command = f"sengu faults {quote(source)}"
                yield f"to see the impact of these findings: {command}{exit_note}"
        yield from self._deployment.notes
        if self._deployment.configs:
            yield from self._deployment.unread
            yield from (f"not simulated: {line}" for line in unused_options(self._deployment))
            yield _suggest_command(self._deployment, self._clients, self._directories)


def _raise(error: SpecError) -> None:
    raise error


def check_files(
    sources: Sequence[DesignLike],
    *,
    sites: Mapping[str, str] | None,
    versions: Mapping[str, str] | None,
    ignore: Iterable[str],
    clients: Iterable[str],
    places: Mapping[str, Sequence[str]] | None,
    strict: bool,
    on_error: Callable[[SpecError], object] = _raise,
) -> Checked:
    """Check the files one by one, then together. ``on_error`` is called for each unreadable one."""
    sites = sites or {}
    versions = versions or {}
    places = places or {}

    files = [str(source) for source in sources if isinstance(source, str | Path)]
    file_set = read_files(files)
    configs, named = file_set.configs, {*files}
    named |= {"/dev/stdin"} if "-" in named else set()
    errors = [
        *file_set.errors,
        *(error for error in file_set.skipped if error.file in {*named, URL}),
    ]
    designs: dict[str, tuple[str, Findings]] = {}
    paths: list[Mapping[str, object]] = []
    for source in file_set.designs:
        try:
            designs[source], rows = _check_design_file(source, ignore)
            paths += rows
        except SpecError as error:
            if source in named or not isinstance(error, ForeignFileError):
                errors.append(error)
    for given in sources:
        if not isinstance(given, str | Path):
            name, checked, rows = _check_design_object(given, ignore)
            designs[name if name not in designs else f"{name} ({len(designs) + 1})"] = checked
            paths += rows
    for file_error in errors:
        on_error(file_error)
    if not errors:
        if files or not sources:
            file_set.require_readable()
        reject_unused_options(configs, sites, versions, clients, places)
    file_set.skipped = [error for error in file_set.skipped if error not in errors]
    deployment = file_set.deployment(sites, versions, clients, places)
    config_findings = check_configs(deployment.configs, sites, versions, ignore, places)
    validate_placements(deployment)
    are_configs = not any(file in file_set.designs or "://" in file for file in files)
    directories = files if are_configs and any(Path(file).is_dir() for file in files) else ()
    answer = Checked(
        config_findings,
        deployment,
        designs,
        clients,
        strict=strict,
        directories=directories,
        paths=paths,
        files=file_set.designs,
    )
    unknown = [error for error in errors if isinstance(error, ForeignFileError)]
    if len(unknown) < len(errors) or len(unknown) == len(sources):
        answer.ending = ExitStatus(2)
    elif _fails(config_findings, [findings for _, findings in designs.values()], strict=strict):
        answer.ending = ExitStatus(1)
    return answer


def _fails(in_configs: Findings, in_designs: Sequence[Findings], *, strict: bool) -> bool:
    """Return whether these findings give exit code 1."""
    if strict:
        return any((in_configs, *in_designs))

    # A design may accept a warning on purpose, to measure what that costs.
    has_design_error = any(findings.at_least("error") for findings in in_designs)
    return has_design_error or in_configs.at_least("warning")


def _check_design_file(
    source: str, ignore: Iterable[str]
) -> tuple[tuple[str, Findings], Sequence[Mapping[str, object]]]:
    """Describe and check a design or profile, and list its paths. This loads all specs."""
    description, design = describe_document(source)
    if design is None:
        return (description, Findings([])), []
    return (description, check_design(design, ignore)), list_path_rows(design)


def _check_design_object(
    source: DesignLike, ignore: Iterable[str]
) -> tuple[str, tuple[str, Findings], Sequence[Mapping[str, object]]]:
    """Like `_check_design_file` for a dict, a `Design` or a `Profile`; its name comes first."""
    if isinstance(source, Profile):
        return source.name, (describe_profile(source), Findings([])), []
    design = Design.of(source).require_service()
    checked = describe_design(design), check_design(design, ignore)
    return design.name, checked, list_path_rows(design)


def describe_deployment(deployment: Deployment) -> Iterator[str]:
    """Yield the paragraph "Read as: ... Guessed: ...", if the files describe a system."""
    if deployment.configs and (text := str(summarise(deployment))):
        columns = max(width(), 40)
        lines = textwrap.wrap(
            printable(text), columns, break_on_hyphens=False, break_long_words=False
        )
        yield Verbatim("\n".join((*lines, "")))


def describe_findings(findings: Findings, deployment: Deployment) -> Iterator[str]:
    """Yield the findings in configuration files, then a line with their count and the files."""
    columns = width()
    yield from (Verbatim(f"{as_text(finding, columns)}\n") for finding in findings)
    programs_by_file: dict[str, dict[str, None]] = {}
    for config in deployment.configs:  # One file may configure several programs.
        programs_by_file.setdefault(config.name, {})[config.program.name] = None
    names = [f"{name} ({', '.join(programs)})" for name, programs in programs_by_file.items()]
    suffix = f" and {len(names) - _MAX_FILES} more files" * (len(names) > _MAX_FILES + 1)
    files = ", ".join(names[:_MAX_FILES] if suffix else names) + suffix
    reason = summarise(deployment).inconclusive_reason
    if findings or not reason:
        yield Verbatim(f"{format_counts(findings)} in {files}")
        yield from [Verbatim(f"inconclusive: {printable(reason)}")] * bool(reason)
    else:
        yield Verbatim(f"inconclusive: {printable(reason)}; no rule is broken in {files}")


def _suggest_command(
    deployment: Deployment, clients: Iterable[str], directories: Sequence[str]
) -> str:
    """Return the command that simulates the files, or the reason why they cannot be simulated."""
    try:
        require_draft(deployment)
    except SpecError as error:
        return str(error) if error.line else error.message
    sites: dict[str, list[str]] = {}
    for host, site in deployment.sites.items():
        sites.setdefault(site, []).append(host)
    options = [f"--site={site}={','.join(hosts)}" for site, hosts in sites.items()]
    options += [f"--version={name}={version}" for name, version in deployment.versions.items()]
    options += [f"--place={name}={','.join(hosts)}" for name, hosts in deployment.places.items()]
    options += [f"--client={client}" for client in clients]
    names = directories or dict.fromkeys(config.name for config in deployment.configs)
    names = dict.fromkeys("-" if is_stream(name) else name for name in names)
    return f"to see what each failure does: sengu {join([*names, *options])}"
