"""The input of a command: a design or configuration files, and a profile for its sites."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.api.configs import read_deployment, reject_unused_options
from sengu.experiments.api.design_types import DesignLike
from sengu.experiments.api.designs import Design, draft_document
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.reading import read_configs
from sengu.experiments.config_files.inputs.file_set import list_input_files
from sengu.experiments.spec.contents import is_stream
from sengu.experiments.spec.shipped import shipped
from sengu.experiments.text.provenance import report_provenance


class DesignInput:
    """A design, with the configuration files from which it was drafted, if any."""

    def __init__(self, design: Design, deployment: Deployment | None = None) -> None:
        self.design = design
        self.deployment = deployment

    @classmethod
    def of(
        cls,
        files: Sequence[DesignLike],
        sites: Mapping[str, str] | None = None,
        versions: Mapping[str, str] | None = None,
        settings: Sequence[str] = (),
        clients: Iterable[str] = (),
        copies: Sequence[Path] | None = None,
        places: Mapping[str, Sequence[str]] | None = None,
    ) -> DesignInput:
        """Read a design or configuration files, expanding any directories.

        ``copies`` are directories that each contain the files of one host; if they are given, hosts
        are named as operators address them when logging in. Raises SpecError for invalid files, and
        ArgumentError for other invalid input.
        """
        sites, versions = sites or {}, versions or {}
        expanded = [*_expand_directory(source) for source in files]
        if is_design(expanded):
            reject_unused_options([], sites, versions, clients, places)
            return cls(Design.of(expanded[0], settings))
        paths = [file for file in files if isinstance(file, (str, Path))]
        if not paths or len(paths) < len(files) or {*map(str, paths)} & {*shipped("design")}:
            raise ArgumentError("", "specify either one design or configuration files")
        deployment = read_deployment(paths, sites, versions, clients, places)
        if copies is not None:
            deployment = replace(deployment, copies=copies, by_login=True)
        design = Design.of(Design(draft_document(deployment, "design", "design")), settings)
        report_provenance(design.spec.provenance)
        return cls(design, deployment)


def _expand_directory(source: DesignLike) -> Sequence[DesignLike]:
    """Return the files in a directory, or a list of just ``source`` if it is not a directory."""
    if isinstance(source, Path) or (isinstance(source, str) and "\n" not in source):
        return list_input_files(source)
    return [source]


def is_design(files: Sequence[DesignLike]) -> bool:
    """Return whether the input is one design; an unknown name is treated as a design."""
    if len(files) != 1:
        return False
    (source,) = files
    if not isinstance(source, (str, Path)) or str(source) in shipped("design"):
        return True
    is_file = "\n" not in str(source) and (Path(source).is_file() or is_stream(source))
    return not is_file or not read_configs(str(source))
