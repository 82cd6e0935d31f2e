"""Read and classify the files and directories on a command line.

A repository holds all kinds of files. If a file in a directory is neither a known configuration nor
a design, it is skipped and reported, and the other files are still read.
"""

import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.ansible.project import read_project
from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.kubernetes.helm import is_values_file
from sengu.experiments.config_files.assembly.kubernetes.kustomize import (
    KustomizePatch,
    read_overlays,
)
from sengu.experiments.config_files.assembly.kubernetes.manifests import IS_MANIFEST
from sengu.experiments.config_files.assembly.kubernetes.pod_clusters import expand_pods
from sengu.experiments.config_files.assembly.lone_containers import (
    LONE_CONTAINER,
    apply_lone_containers,
)
from sengu.experiments.config_files.assembly.overlooked import find_overlooked
from sengu.experiments.config_files.assembly.programs import resembles_design
from sengu.experiments.config_files.assembly.reading import (
    NOISE,
    SUPPORTED,
    UNKNOWN,
    ForeignFileError,
    ForeignManifestError,
    assign_clients,
    describe_skipped,
    parse_configs,
    read_configs,
)
from sengu.experiments.config_files.assembly.related_files import (
    attach_scripts,
    find_unneeded_resolver_files,
    list_used_scripts,
    note_unread_dns_options,
)
from sengu.experiments.config_files.assembly.repository import (
    find_mentions,
    find_samples,
    is_false_match,
    is_named_after,
    select_files,
)
from sengu.experiments.config_files.assembly.summary import describe_gaps
from sengu.experiments.config_files.assembly.text import BinaryFileError, allow_streams, read_text
from sengu.experiments.config_files.base.formats.mappings import is_yaml
from sengu.experiments.config_files.base.gaps import collect_gaps, is_within, report_gap
from sengu.experiments.config_files.inputs.compose_projects import find_compose_projects
from sengu.experiments.config_files.inputs.walk import DirectoryWalk
from sengu.experiments.spec.contents import is_stream
from sengu.experiments.spec.draft_location import shorten_path
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.gap import Gap
from sengu.experiments.spec.shipped import shipped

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
        configs = assign_clients(self.configs, clients)
        unread = describe_skipped(self.skipped)
        mentions = find_mentions(self.paths)
        overlooked = list(find_overlooked(self.code, configs))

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
        if self.configs or self.designs or not self.skipped:
            return self

        gaps = [gap for gap in self.gaps if not gap.is_minor]
        if gaps:
            reason = f"found no failover settings, but had to guess {describe_gaps(gaps)[0]}"
            files = [shorten_path(error.file) for error in self.skipped]
            raise ForeignFileError(os.path.commonpath(files) or ".", 0, 0, reason)

        error = min(self.skipped, key=_error_rank)
        if self.paths and NOISE.search(error.message):
            raise self._no_settings_error()
        raise error

    def _no_settings_error(self) -> ForeignFileError:
        parents = [Path(error.file).absolute().parent for error in self.skipped]
        directory = os.path.commonpath(parents)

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
        _read_listed_files(file_set, _list_files(file_set, arguments), arguments)

    file_set.errors[:0] = log.refusals
    file_set.gaps = [*log.gaps, *_report_outside_files(file_set.configs, arguments)]
    file_set.skipped = [_explain_by_gap(error, log.gaps) for error in file_set.skipped]
    return file_set


def _explain_by_gap(error: ForeignFileError, gaps: Sequence[Gap]) -> ForeignFileError:
    """Give the real reason for a file that a reader recognised, such as too large an inventory."""
    for gap in gaps:
        if error.message.startswith(UNKNOWN) and error.file in gap.affects:
            return ForeignFileError(error.file, 0, 0, gap.place)
    return error


def _report_outside_files(configs: Sequence[Config], arguments: Sequence[str]) -> Iterator[Gap]:
    """Yield a `Gap` for each file that was read from outside the given paths."""
    paths = (
        Path() if is_stream(argument) else Path(argument)
        for argument in arguments
        if "://" not in argument
    )
    roots = tuple(os.path.realpath(path if path.is_dir() else path.parent) for path in paths)

    files: set[str] = set()
    for config in configs:
        files.update(line.mark.source for line in config.root.everywhere())
        if config.instance:
            files.update(config.instance.inputs)

    for file in sorted(files.difference(arguments)):
        if os.path.isfile(file) and not is_within(os.path.realpath(file), roots):
            guess = f"that {file} belongs to the deployment"
            yield Gap(guess, "outside the given paths", is_minor=True)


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

    # A named file may also be in a directory, once with an absolute path and once without.
    found = {os.path.abspath(file): Path(file) for file in listed if listed[file]}
    return {
        file: in_directory
        for file, in_directory in listed.items()
        if in_directory or found.get(os.path.abspath(file), Path(file)) == Path(file)
    }


def _file_sort_key(file: str) -> tuple[bool, tuple[str, ...]]:
    """Return a key that sorts files by path, with ``a.conf`` before its copy ``a-2.conf``.

    The parts in a ``conf.d`` sort by their whole name. Pipes have no name, and keep their order.
    """
    path = Path(os.path.abspath(file))
    name = path.name if path.parent.suffix == ".d" else path.stem
    parts = () if is_stream(file) else (*path.parent.parts, name, path.suffix)
    is_url = "://" in file
    return not is_url, parts


def _read_listed_files(
    file_set: FileSet, listed: dict[str, bool], arguments: Sequence[str]
) -> None:
    compose = find_compose_projects(listed)

    # The order of the arguments matters only for merging Compose files, and for lists of names.
    positions = {file: position for position, file in enumerate(listed)}
    file_set.positions = {} if any(listed.values()) else positions
    listed = {file: listed[file] for file in sorted(listed, key=_file_sort_key)}

    # Kustomize, Ansible and Compose each combine several files.
    overlays = read_overlays(list(listed))
    roles = read_project(list(listed), parse_configs, arguments)
    file_set.configs += roles.configs
    is_merged = bool(compose.merged or compose.skipped)
    file_set.code = _list_code(listed, roles.used, is_compose_merged=is_merged)

    skipped = overlays.skipped | roles.skipped | compose.skipped
    for file, reason in skipped.items():
        file_set.skipped.append(ForeignFileError(file, 0, 0, reason))

    handled = (*overlays.used, *roles.used, *compose.merged, *skipped)
    used = {os.path.normpath(file) for file in handled}
    known = {os.path.normpath(file) for file in listed}
    listed |= {file: True for file in overlays.patches if file not in known}

    for source, in_directory in listed.items():
        file = os.path.normpath(source)
        if file not in used:
            patches = overlays.patches.get(file, ())
            overrides = compose.overrides.get(source)
            _read_file(file_set, source, patches, overrides, in_directory=in_directory)
    file_set.designs.sort(key=lambda file: positions.get(file, len(positions)))

    _apply_lone_containers(file_set)
    _skip_samples(file_set, listed)
    inputs = _expand_containers(file_set, list(listed))
    _skip_unneeded_resolver_files(file_set)
    _relate_files(file_set, list(listed), inputs)


def _list_code(
    files: Iterable[str], ansible_files: Iterable[str], *, is_compose_merged: bool
) -> list[str]:
    """Return the scripts, Dockerfiles and YAML files to search for overlooked settings."""
    ansible_yaml = {file for file in ansible_files if is_yaml(file)}

    code = []
    for file in files:
        if not _CODE.search(file) or "test" in Path(file).name:
            continue
        # Ansible variables override each other, so an unused value is normal there.
        if os.path.normpath(file) in ansible_yaml:
            continue
        # A value that a later Compose file overrides is not overlooked.
        if is_compose_merged and "compose" in file:
            continue
        code.append(file)
    return code


def _apply_lone_containers(file_set: FileSet) -> None:
    """Supervise the files that lone containers mount; skip a container whose file is missing."""
    declaring = {config.name for config in file_set.configs if config.program is LONE_CONTAINER}
    file_set.configs = apply_lone_containers(file_set.configs)

    used = {config.name for config in file_set.configs}
    used.update(each.supervision.line.mark.source for each in file_set.configs if each.supervision)
    reason = "a container with no supported settings; pass the file that it mounts"
    file_set.skipped += (ForeignFileError(file, 0, 0, reason) for file in sorted(declaring - used))


def _skip_samples(file_set: FileSet, listed: Mapping[str, bool]) -> None:
    """Leave out the sample files in directories, unless a container uses them."""
    samples = {config.name for config in find_samples(file_set.configs) if listed.get(config.name)}
    file_set.configs = [
        config for config in file_set.configs if config.instance or config.name not in samples
    ]
    for file in sorted(samples):
        file_set.skipped.append(ForeignFileError(file, 0, 0, "a sample file"))


def _expand_containers(file_set: FileSet, files: list[str]) -> set[str]:
    """Add the configurations of pods; return the files that are inputs of any container."""
    configs = list(file_set.configs)
    for error in file_set.skipped:
        if isinstance(error, ForeignManifestError):
            configs += error.manifests
    configs = expand_pods(configs, files)

    inputs: set[str] = set()
    for config in configs:
        if config.instance:
            inputs.update(config.instance.inputs)

    # What a container's script writes is part of that container.
    file_set.configs = []
    for config in configs:
        is_script = config.program.images and config.name in inputs and config.name.endswith(".sh")
        if config.instance or not is_script:
            file_set.configs.append(config)
    return inputs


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
    patches: Sequence[KustomizePatch],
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
        if text is not None:
            configs = [config for config in configs if not is_false_match(config, text)]

        if configs:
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
        may_be_skipped = in_directory or isinstance(error, BinaryFileError)
        if may_be_skipped and not (_CONFIGURATION.search(source) and is_intended):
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
