"""The files of a Helm chart: its values, its dependencies, and the gaps in both.

Source: Helm's "Charts" (``Chart.yaml``, dependencies) and "Values Files".
"""

import os
import re
from dataclasses import replace
from fnmatch import fnmatch
from pathlib import Path
from typing import Any, Final

from sengu.experiments.config_files.assembly.kubernetes.helm_functions import (
    load_values,
    merge_values,
)
from sengu.experiments.config_files.assembly.text import read_text_or_empty
from sengu.experiments.config_files.base.gaps import report_gap, unevaluated_gap
from sengu.experiments.spec.errors import Mark
from sengu.experiments.spec.gap import Gap
from sengu.models.base.local_shell import join

VALUES: Final = "values.yaml"

PROGRAM_NAMES: Final = re.compile(
    "redis|valkey|sentinel|mysql|maria|galera|percona|patroni|spilo|etcd|proxy|orchestrator"
    "|maxscale|pgbouncer|pgpool|StatefulSet",
    re.IGNORECASE,
)
"""Names that suggest that a manifest belongs to a data store."""

_PRODUCTION: Final = re.compile(r"(?<![a-z])(?<!pre-)(?<!non-)prod(?:uction)?(?![a-z])")
_KNOWN_REPOSITORIES: Final = re.compile("bitnami|dandydeveloper|cloudnative-pg")
_PLAIN_DEPENDENCY: Final = {"name", "version", "repository"}


def find_chart_directory(template: str) -> Path | None:
    """Return the directory of the chart that contains this template, or None."""
    parents = Path(template).absolute().parents
    templates = next((parent for parent in parents if parent.name == "templates"), None)
    if templates is None or not _is_chart(templates.parent):
        return None
    return templates.parent if os.path.isabs(template) else Path(os.path.relpath(templates.parent))


def find_production_values(directory: Path) -> Path | None:
    """Return a chart's values file for production, which is applied over its defaults."""
    for file in _find_values_files(directory):
        if _PRODUCTION.search(file.name):
            return file
    return None


def _is_chart(directory: Path) -> bool:
    return os.path.isfile(directory / VALUES) or os.path.isfile(directory / "Chart.yaml")


def _find_values_files(directory: Path) -> list[Path]:
    return sorted(directory.glob("*values?*.yaml"))


def _load(file: Path) -> dict[str, Any]:
    return load_values(read_text_or_empty(file), str(file))


class ChartFiles:
    """The metadata and values of a chart; a subchart also gets values from its parent.

    Attributes:
        metadata: the content of ``Chart.yaml``.
        remedy: the command that renders the outermost chart.
    """

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.metadata = _load(directory / "Chart.yaml")
        self.name = str(self.metadata.get("name") or directory.name)

        is_subchart = directory.absolute().parent.name == "charts"
        outer = Path(os.path.normpath(directory / "../.."))
        self.parent = ChartFiles(outer) if is_subchart and _is_chart(outer) else None
        self.top: Path = self.parent.top if self.parent else directory

        production = find_production_values(self.top)
        options = ("-f", str(production)) if production else ()
        self.remedy = f"helm template {join((str(self.top), *options))} | sengu check -"

        inherited = self.parent.values if self.parent else {}
        self.values: dict[str, Any] = merge_values(
            {"global": inherited.get("global") or {}},
            inherited.get(self.name) or {},
            self._load_overrides(),
            _load(directory / VALUES),
        )
        self._report_dependencies()

    def report_unevaluated(self, subject: str, mark: Mark, affects: str = "") -> None:
        """Report an unevaluated construct. ``affects`` defaults to the file that contains it."""
        gap = unevaluated_gap(subject, mark, self.remedy)
        report_gap(replace(gap, scope=(str(self.top),), affects=(affects or mark.source,)))

    def report_if_ignored(self, template: str) -> None:
        """Report a template that a pattern of ``.helmignore`` may exclude."""
        file = self.directory / ".helmignore"
        inner = os.path.relpath(template, self.directory)
        for number, line in enumerate(read_text_or_empty(file).split("\n"), 1):
            pattern = line.strip().strip("/")
            if pattern and any(fnmatch(name, pattern) for name in (inner, *Path(inner).parts)):
                self.report_unevaluated(".helmignore", Mark(str(file), number, 1), template)

    def _load_overrides(self) -> dict[str, Any]:
        """Return the production values, or else the values that all environments share."""
        files = _find_values_files(self.directory)
        if not files:
            return {}

        if production := find_production_values(self.directory):
            overrides = _load(production)
            guess = f"that {production.name} is applied"
        elif len(files) > 1:
            first, *others = map(_load, files)
            agreed = (key for key in first if all(other.get(key) == first[key] for other in others))
            overrides = {key: first[key] for key in agreed}
            names = ", ".join(file.name for file in files)
            guess = f"that the values shared by {names} are applied"
        else:
            overrides = {}
            guess = f"that {files[0].name} is not applied"

        is_minor = bool(production) or not overrides
        scope = (str(self.top),)
        report_gap(Gap(guess, f"chart {self.name}", self.remedy, scope, is_minor=is_minor))
        return overrides

    def _report_dependencies(self) -> None:
        """Report unevaluated subchart features: conditions, aliases, imports and archives."""
        legacy = _load(self.directory / "requirements.yaml")
        declared = self.metadata.get("dependencies") or legacy.get("dependencies")
        mark = Mark(str(self.directory / "Chart.yaml"), 1, 1)

        dependencies = declared if isinstance(declared, list) else []
        for dependency in dependencies:
            if not isinstance(dependency, dict):
                continue

            name = str(dependency.get("name"))
            directory = self.directory / "charts" / name
            if os.path.isdir(directory):
                for key in sorted(map(str, dependency.keys() - _PLAIN_DEPENDENCY)):
                    self.report_unevaluated(f"{key} of the dependency {name}", mark, str(directory))
            elif PROGRAM_NAMES.search(name) and not _KNOWN_REPOSITORIES.search(str(dependency)):
                self.report_unevaluated(f"the dependency {name}, which is not unpacked", mark)

        for archive in sorted(self.directory.glob("charts/*.tgz")):
            is_declared = archive.name.rpartition("-")[0] in str(declared)
            if PROGRAM_NAMES.search(archive.name) and not is_declared:
                self.report_unevaluated("a packed chart", Mark(str(archive), 1, 1))
