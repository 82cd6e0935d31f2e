"""Read and classify the files and directories on a command line.

A repository holds all kinds of files. If a file in a directory is neither a known configuration nor
a design, it is skipped and reported, and the other files are still read.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from sengu.experiments.spec.configs.compose_projects import find_compose_projects
from sengu.experiments.spec.configs.walk import DirectoryWalk
from sengu.experiments.spec.draft_location import shorten_path
from sengu.experiments.spec.shipped import shipped
from sengu.models.assembly.configs.ansible.project import read_project
from sengu.models.assembly.configs.config import Config
from sengu.models.assembly.configs.deployment import Deployment
from sengu.models.assembly.configs.kubernetes.helm import is_values_file
from sengu.models.assembly.configs.kubernetes.kustomize import Patch, read_overlays
from sengu.models.assembly.configs.kubernetes.manifests import IS_MANIFEST
from sengu.models.assembly.configs.kubernetes.pod_clusters import expand_pods
from sengu.models.assembly.configs.overlooked import find_overlooked
from sengu.models.assembly.configs.programs import resembles_design
from sengu.models.assembly.configs.reading import (
    NOISE,
    SUPPORTED,
    UNKNOWN,
    ForeignFileError,
    assign_clients,
    describe_skipped,
    parse_configs,
    read_configs,
)
from sengu.models.assembly.configs.related_files import (
    attach_scripts,
    find_unneeded_resolver_files,
    list_used_scripts,
    note_unread_dns_options,
)
from sengu.models.assembly.configs.repository import (
    find_mentions,
    find_samples,
    is_false_match,
    is_named_after,
    select_files,
)
from sengu.models.assembly.configs.summary import describe_gaps
from sengu.models.assembly.configs.text import allow_streams, read_text
from sengu.models.base.files.contents import is_stream
from sengu.models.base.files.errors import SpecError
from sengu.models.base.files.formats.mappings import is_yaml
from sengu.models.base.files.gaps import Gap, collect_gaps, is_within, report_gap

_GENERIC_SUFFIXES: Final = (".yml", ".yaml", ".json", ".hcl", ".ini")
"""Suffixes that many programs use.

An invalid file with such a suffix is an error only if it is named after a supported program.
"""

_NO_SETTINGS: Final = "contains only documentation and files for tools such as Terraform"

_CODE: Final = re.compile(
    r"\.(?:sh|bash|bat|ps1|ya?ml)(?:\.j2)?$|(?:Dockerfile|Vagrantfile|compose|stack)[^/]*$"
)

_CONFIGURATION: Final = re.compile(r"\.(?:conf|cnf|cfg|ya?ml|hcl|json|ini|service)$")
"""Suffixes of configuration files. A file with another suffix is skipped if it is invalid."""


@dataclass
class FileSet:
    """The classified contents of the files and directories given on the command line.

    Attributes:
        configs: the configurations of known programs.
        designs: arguments that may name a design or a profile.
        skipped: files of other programs.
        errors: configuration files that cannot be read, and empty directories.
        paths: the files found in directories, each relative to the directory that was given.
        code: the scripts, Dockerfiles and YAML files, which are not read line by line.
        gaps: the parts of the input that were skipped or guessed.
        positions: the position of each file among the arguments, unless one is a directory.
    """

    configs: list[Config] = field(default_factory=list)
    designs: list[str] = field(default_factory=list)
    skipped: list[ForeignFileError] = field(default_factory=list)
    errors: list[SpecError] = field(default_factory=list)
    paths: list[str] = field(default_factory=list)
    code: list[str] = field(default_factory=list)
    gaps: list[Gap] = field(default_factory=list)
    positions: dict[str, int] = field(default_factory=dict)

    def deployment(
        self,
        sites: Mapping[str, str] | None = None,
        versions: Mapping[str, str] | None = None,
        clients: Iterable[str] = (),
        places: Mapping[str, Sequence[str]] | None = None,
    ) -> Deployment:
        """Return the deployment that the configurations describe."""
        configs, unread = assign_clients(self.configs, clients), describe_skipped(self.skipped)
        mentions, overlooked = find_mentions(self.paths), [*find_overlooked(self.code, configs)]
        return Deployment(
            configs,
            sites or {},
            versions or {},
            unread,
            mentions,
            overlooked=overlooked,
            places=places or {},
            gaps=self.gaps,
            positions=self.positions,
        )

    def require_readable(self) -> FileSet:
        """Return self; raise SpecError if a file is unreadable or every file was skipped."""
        if self.errors:
            raise self.errors[0]
        gaps = [gap for gap in self.gaps if not gap.is_minor]
        if gaps and self.skipped and not self.configs and not self.designs:
            reason = f"found no failover settings, but had to guess {describe_gaps(gaps)[0]}"
            raise ForeignFileError(
                os.path.commonpath([shorten_path(error.file) for error in self.skipped]) or ".",
                0,
                0,
                reason,
            )
        if self.skipped and not self.configs and not self.designs:
            error = min(self.skipped, key=_error_rank)
            raise self._no_settings_error() if self.paths and NOISE.search(error.message) else error
        return self

    def _no_settings_error(self) -> ForeignFileError:
        directory = os.path.commonpath(
            [Path(error.file).absolute().parent for error in self.skipped]
        )
        hints = (
            f"for {name} ({path}), pass the files as deployed on the servers"
            for name, path in find_mentions(self.paths).items()
        )
        reason = f"no file here has failover settings that sengu reads; {next(hints, SUPPORTED)}"
        return ForeignFileError(shorten_path(directory), 0, 0, reason)


def _error_rank(error: ForeignFileError) -> tuple[bool, bool, bool]:
    """Return a sort key that puts the most informative error first."""
    is_noise = bool(NOISE.search(error.message))
    return is_noise, not is_named_after(error.file), not getattr(error, "unknown", ())


def read_files(inputs: Iterable[str | Path]) -> FileSet:
    """Read files, directories, pipes and database URLs; other arguments may name designs."""
    arguments = ["/dev/stdin" if argument == "-" else argument for argument in map(str, inputs)]
    with collect_gaps() as log, allow_streams(arguments):
        file_set = FileSet()
        _read_listed_files(file_set, _list_files(file_set, arguments))
    file_set.errors[:0] = log.refusals
    file_set.gaps = [*log.gaps, *_report_outside_files(file_set.configs, arguments)]
    return file_set


def _report_outside_files(configs: Sequence[Config], arguments: Sequence[str]) -> Iterator[Gap]:
    """Yield a `Gap` for each file that was read from outside the given paths."""
    paths = (
        Path() if is_stream(argument) else Path(argument)
        for argument in arguments
        if "://" not in argument
    )
    roots = tuple(os.path.realpath(path if path.is_dir() else path.parent) for path in paths)
    files = {line.mark.source for config in configs for line in config.root.everywhere()}
    files |= {file for config in configs if config.instance for file in config.instance.inputs}
    for file in sorted(files.difference(arguments)):
        if os.path.isfile(file) and not is_within(os.path.realpath(file), roots):
            yield Gap(
                f"that {file} belongs to the deployment", "outside the given paths", is_minor=True
            )


def _list_files(file_set: FileSet, arguments: Sequence[str]) -> dict[str, bool]:
    """Return each file, and whether it was found in a directory rather than named explicitly."""
    listed: dict[str, bool] = {}
    for argument in arguments:
        files = list_input_files(argument)
        if not files and argument not in shipped("profile"):
            file_set.errors.append(SpecError(argument, 0, 0, "this directory has no readable file"))
        elif files in ([argument], []):
            listed[argument] = False
        else:
            selected = select_files(files)
            if not selected:
                file_set.skipped.append(ForeignFileError(argument, 0, 0, _NO_SETTINGS))
            listed |= dict.fromkeys(selected, True)
            file_set.paths += (os.path.relpath(file, argument) for file in selected)
    return listed


def _file_sort_key(file: str) -> tuple[bool, tuple[str, ...]]:
    """Return a key that sorts files by path, with ``a.conf`` before its copy ``a-2.conf``.

    The parts in a ``conf.d`` sort by their whole name. Pipes have no name, and keep their order.
    """
    path = Path(os.path.abspath(file))
    name = path.name if path.parent.suffix == ".d" else path.stem
    return "://" not in file, () if is_stream(file) else (*path.parent.parts, name, path.suffix)


def _read_listed_files(file_set: FileSet, listed: dict[str, bool]) -> None:
    compose = find_compose_projects(listed)
    # The order of the arguments matters only for merging Compose files, and for lists of names.
    positions = {file: position for position, file in enumerate(listed)}
    file_set.positions = {} if any(listed.values()) else positions
    listed = {file: listed[file] for file in sorted(listed, key=_file_sort_key)}
    overlays = read_overlays([*listed])
    roles = read_project([*listed], parse_configs)
    file_set.configs += roles.configs
    code = (file for file in listed if _CODE.search(file) and "test" not in Path(file).name)
    # Ansible variables override each other, so an unused value is normal there.
    ansible_files = {*filter(is_yaml, roles.used)}
    file_set.code = [file for file in code if os.path.normpath(file) not in ansible_files]
    skipped = overlays.skipped | roles.skipped | compose.skipped
    file_set.skipped += (ForeignFileError(file, 0, 0, reason) for file, reason in skipped.items())
    used = {*map(os.path.normpath, (*overlays.used, *roles.used, *compose.merged, *skipped))}
    # A value that a later Compose file overrides is not overlooked.
    is_merged = bool(compose.merged or compose.skipped)
    file_set.code = [file for file in file_set.code if not (is_merged and "compose" in file)]
    known = {*map(os.path.normpath, listed)}
    listed |= {file: True for file in overlays.patches if file not in known}
    for source, in_directory in listed.items():
        if (file := os.path.normpath(source)) not in used:
            patches, overrides = overlays.patches.get(file, ()), compose.overrides.get(source)
            _read_file(file_set, source, patches, overrides, in_directory=in_directory)
    file_set.designs.sort(key=lambda file: positions.get(file, len(positions)))
    samples = {config.name for config in find_samples(file_set.configs) if listed.get(config.name)}
    file_set.configs = [c for c in file_set.configs if c.instance or c.name not in samples]
    file_set.skipped += (ForeignFileError(file, 0, 0, "a sample file") for file in sorted(samples))
    manifests = [
        manifest for error in file_set.skipped for manifest in getattr(error, "manifests", ())
    ]
    file_set.configs = expand_pods([*file_set.configs, *manifests], [*listed])
    instances = filter(None, (config.instance for config in file_set.configs))
    inputs = {file for instance in instances for file in instance.inputs}
    file_set.configs = [  # what a container's script writes is part of that container
        config
        for config in file_set.configs
        if config.instance
        or not (config.program.images and config.name in inputs and config.name.endswith(".sh"))
    ]
    _skip_unneeded_resolver_files(file_set)
    _relate_files(file_set, [*listed], inputs)


def _skip_unneeded_resolver_files(file_set: FileSet) -> None:
    """Leave out the hosts' lists of name servers, which are read only for Consul's names."""
    unneeded = find_unneeded_resolver_files(file_set.configs)
    file_set.configs = [config for config in file_set.configs if config not in unneeded]

    unread = {config.name for config in unneeded if not config.instance}
    unread -= {config.name for config in file_set.configs}
    reason = f"{UNKNOWN}; {SUPPORTED}"
    file_set.skipped += (ForeignFileError(file, 0, 0, reason) for file in sorted(unread))


def _relate_files(file_set: FileSet, files: Sequence[str], inputs: set[str]) -> None:
    """Give configurations their scripts. These and the containers' ``inputs`` count as read."""
    configs = [attach_scripts(config, files) for config in file_set.configs]
    used = inputs.union(*map(list_used_scripts, configs))
    file_set.skipped = [
        error for error in file_set.skipped if os.path.normpath(error.file) not in used
    ]
    unread = [error.file for error in file_set.skipped]
    unread += (file for file in file_set.code if file.endswith(".sh"))
    file_set.configs = note_unread_dns_options(configs, unread)


def _read_file(
    file_set: FileSet,
    source: str,
    patches: Sequence[Patch],
    overrides: Sequence[str] | None,
    *,
    in_directory: bool,
) -> None:
    if "://" not in source and not (os.path.isfile(source) or is_stream(source)):
        file_set.designs.append(source)
        return
    try:
        text = read_text(Path(source)) if in_directory else None
    except SpecError as error:  # a dump or an archive, or a file of another user
        file_set.skipped.append(ForeignFileError(*error.args))
        if is_named_after(source) and _CONFIGURATION.search(source):
            report_gap(Gap(f"that {source} has no settings", error.message))
        return
    if text and source.endswith(".log") and IS_MANIFEST.search(text):
        file_set.skipped.append(ForeignFileError(source, 0, 0, "saved output of kubectl or Helm"))
        return
    try:
        configs = read_configs(source, text, patches, overrides)
        if configs := [
            config for config in configs if text is None or not is_false_match(config, text)
        ]:
            file_set.configs += configs
        elif text is None or resembles_design(text):
            file_set.designs.append(source)
        else:
            file_set.skipped.append(ForeignFileError(source, 0, 0, UNKNOWN))
    except ForeignFileError as error:
        if not (in_directory and is_values_file(source)):
            file_set.skipped.append(error)
    except SpecError as error:
        is_intended = (
            is_named_after(source) or "compose" in source or not source.endswith(_GENERIC_SUFFIXES)
        )
        if in_directory and not (_CONFIGURATION.search(source) and is_intended):
            file_set.skipped.append(ForeignFileError(*error.args))
        else:
            file_set.errors.append(error)


def list_input_files(source: str | Path) -> list[str]:
    """List the files in a directory, except hidden files and sengu's drafts.

    If ``source`` is not a directory, the list contains only ``source``.
    """
    if not Path(source).is_dir() or str(source) in shipped("design"):
        return [str(source)]
    files = sorted(DirectoryWalk(Path(source)))
    return [str(path) for path in files if not path.match("my-design*.yaml")]
