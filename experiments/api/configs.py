"""Static checks of real configuration files, and drafting of a design from them."""

import re
import warnings
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from sengu.experiments.api.arguments import ArgumentError, read_choice
from sengu.experiments.api.spellings import read_config_option
from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.lint import RULES
from sengu.experiments.config_files.assembly.programs import PROGRAMS
from sengu.experiments.config_files.assembly.reading import ForeignFileError
from sengu.experiments.config_files.assembly.text import MAX_BYTES
from sengu.experiments.config_files.base.findings import (
    LEVELS,
    Level,
    Rule,
    Violation,
    find,
    finding_sort_key,
)
from sengu.experiments.config_files.base.formats.mappings import is_yaml, read_documents
from sengu.experiments.config_files.inputs.drafts.sites import infer_sites_from_directories
from sengu.experiments.config_files.inputs.file_set import read_files
from sengu.experiments.config_files.inputs.reports import as_text, finding_to_row, format_counts
from sengu.experiments.config_files.programs.application.reader import (
    APPLICATION_FILES,
    connections,
)
from sengu.experiments.display.rendering import render_html_table
from sengu.experiments.spec.contents import read_bytes
from sengu.experiments.spec.errors import SpecError
from sengu.models.base.spec.remarks import warn_once
from sengu.sim.process_lock import exclusive
lazy from sengu.experiments.config_files.assembly.from_design import design_to_deployments
lazy from sengu.experiments.config_files.inputs.drafts.build import draft_yaml
lazy from sengu.experiments.spec.positions import locate
lazy from sengu.experiments.spec.yaml_document import decode

if TYPE_CHECKING:
    from sengu.experiments.api.designs import Design

_HOST = re.compile(r"[A-Za-z0-9][\w.:-]*")


class Findings(Sequence[Violation]):
    """The findings in configuration files, most severe first."""

    def __init__(self, findings: Sequence[Violation]) -> None:
        self._findings = tuple(findings)

    def __getitem__(self, index: Any) -> Any:
        return self._findings[index]

    def __len__(self) -> int:
        return len(self._findings)

    def at_least(self, level: Level) -> bool:
        """Return whether any finding has this severity or a higher one."""
        return any(LEVELS.index(finding.rule.level) <= LEVELS.index(level) for finding in self)

    def rows(self) -> list[dict[str, Any]]:
        """Return each finding as a dict, as ``sengu check --json`` prints it."""
        return [finding_to_row(finding) for finding in self]

    def __str__(self) -> str:
        return "\n\n".join((*(as_text(finding, 100) for finding in self), format_counts(self)))

    __repr__ = __str__

    def _repr_html_(self) -> str:
        heads = ("place", "level", "problem", "values", "write instead")
        rows = [
            (
                finding.place,
                finding.rule.level,
                finding.rule.title,
                finding.breach.values,
                finding.breach.advice,
            )
            for finding in self
        ]
        return render_html_table(heads, rows, title=format_counts(self))


@exclusive
def draft(
    *files: str | Path,
    sites: Mapping[str, str] | None = None,
    versions: Mapping[str, str] | None = None,
    clients: Iterable[str] = (),
    places: Mapping[str, Sequence[str]] | None = None,
) -> str:
    """Draft a design from the configuration files of real programs, and return its YAML.

    A comment beside each value gives its file and line, or marks it as assumed. ``provenance``
    lists the guesses and what is not simulated. Pass the text to :func:`parse_design`.

    Args:
        files, sites, versions, clients, places: as for :func:`check`.

    Raises SpecError as :func:`check` does, and if there is nothing in the files to simulate. Files
    of other programs are skipped, and listed in the design.
    """
    options = {"sites": sites, "versions": versions, "clients": clients, "places": places}
    parsed = {name: read_config_option(name, value) for name, value in options.items()}
    return draft_yaml(read_deployment(files, **parsed))


def read_deployment(
    files: Sequence[str | Path],
    sites: Mapping[str, str] | None = None,
    versions: Mapping[str, str] | None = None,
    clients: Iterable[str] = (),
    places: Mapping[str, Sequence[str]] | None = None,
) -> Deployment:
    """Read files into one deployment; raises the same errors as :func:`draft`."""
    inputs = read_files(files).require_readable()
    for word in sorted(inputs.designs):
        inputs.skipped.append(_explain_skipped(word))
    inputs.designs.clear()
    inputs.require_readable()
    reject_unused_options(inputs.configs, sites, versions, clients, places)
    return inputs.deployment(sites, versions, clients, places)


def _explain_skipped(file: str) -> ForeignFileError:
    """Return why a file configures no program; raise SpecError if it is missing."""
    data = read_bytes(Path(file), MAX_BYTES)
    if not data.strip():
        return ForeignFileError(file, 0, 0, "the file is empty")

    if is_yaml(file):
        try:
            read_documents(decode(data, file), file)
        except SpecError as error:
            return ForeignFileError(*error.args)

    reason = "is a design, a profile, or a file of an unsupported program"
    return ForeignFileError(file, 0, 0, reason)


def reject_unused_options(
    configs: Sequence[Config],
    sites: Mapping[str, str] | None = None,
    versions: Mapping[str, str] | None = None,
    clients: Iterable[str] = (),
    places: Mapping[str, Sequence[str]] | None = None,
) -> None:
    """Raise ArgumentError for options that apply to none of these files."""
    programs = {config.program for config in configs}
    options = {"sites": sites, "versions": versions, "clients": [*clients], "places": places}
    for name, value in options.items():
        if value and not configs:
            raise ArgumentError(name, "applies to configuration files, not to a design")
    for name, hosts in (places or {}).items():
        if isinstance(hosts, str) or not hosts or not all(map(_HOST.fullmatch, hosts)):
            raise ArgumentError("places", f"{name}: expected a list of host names or addresses")
    if clients and APPLICATION_FILES not in programs:
        raise ArgumentError("clients", "these files contain no data store URL")
    program_names = [*dict.fromkeys(name for program in PROGRAMS for name in program.versions)]
    for name, version in (versions or {}).items():
        read_choice("versions", name, program_names)
        matching_programs = [program for program in PROGRAMS if name in program.versions]
        # If only an application mentions a store, the store and its programs are assumed to exist.
        stores = {connection.driver.store for connection in connections(Deployment(configs))}
        if not programs & {*matching_programs} and not stores & {
            program.store for program in matching_programs
        }:
            raise ArgumentError(
                "versions", f"{name}={version}: none of these files belongs to {name}"
            )
        if not re.match(r"v?\d", version):
            raise ArgumentError("versions", f"{name}={version}: expected a number, such as 7.0.15")


def check_configs(
    configs: Sequence[Config],
    sites: Mapping[str, str] | None = None,
    versions: Mapping[str, str] | None = None,
    ignore: Iterable[str] = (),
    places: Mapping[str, Sequence[str]] | None = None,
) -> Findings:
    """Run the rules of :func:`check` on parsed configuration files."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        sites = sites or infer_sites_from_directories(Deployment(configs))
        deployment = Deployment(configs, sites, versions or {}, places=places or {})
        findings = find(_select_rules(ignore), deployment)
    # Several rules may warn about the same value.
    for text in dict.fromkeys(str(warning.message) for warning in caught):
        warn_once(text)
    return Findings(findings)


def check_design(design: Design, ignore: Iterable[str] = ()) -> Findings:
    """Run the rules of :func:`check` on a design."""
    completed, rules = design.whole(), _select_rules(ignore)
    findings = {
        (finding.rule.name, finding.breach.mark): finding
        for deployment in design_to_deployments(
            design.spec, lambda path: locate(completed, path).mark
        )
        for finding in find(rules, deployment)
    }
    return Findings(sorted(findings.values(), key=finding_sort_key))


def _select_rules(ignore: Iterable[str]) -> list[Rule]:
    ignored = {*ignore}
    if unknown := ignored - {rule.name for rule in RULES}:
        raise SpecError("ignore", 0, 0, f"there is no rule {min(unknown)}")
    return [rule for rule in RULES if rule.name not in ignored]
