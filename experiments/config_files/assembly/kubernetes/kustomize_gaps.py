"""The subset of Kustomize that sengu evaluates. Everything else is reported as a gap.

Source: "The Kustomization File" in the Kustomize reference.
"""

import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.kubernetes.helm_chart import PROGRAM_NAMES
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.gaps import report_gap, unevaluated_gap
from sengu.experiments.spec.errors import Mark
from sengu.models.base.local_shell import quote

MERGED_BY_NAME: Final = ("containers", "initContainers", "env", "volumes", "imagePullSecrets")
"""The lists of a pod whose merge key is ``name``."""

_KEYS: Final = re.compile(
    # Evaluated.
    r"resources|bases|components|patches|patchesStrategicMerge|patchesJson6902|replicas"
    # Harmless.
    r"|apiVersion|kind|metadata|namespace|commonAnnotations|commonLabels|labels|generatorOptions"
    r"|sortOptions|buildMetadata"
)
_CREDENTIAL: Final = re.compile(r"(?i)[\w.-]*(?:pass|secret|token|key|user|auth)[\w.-]*=")
_OPERATIONS: Final = ("add", "replace", "remove", "test")


def report_unevaluated(subject: str, mark: Mark, overlay: str, files: tuple[str, ...]) -> None:
    """Report a construct of an overlay that may change any setting in these files."""
    directory = quote(str(Path(overlay).parent))
    gap = unevaluated_gap(subject, mark, f"kubectl kustomize {directory} | sengu check -")
    scope = () if PROGRAM_NAMES.search(subject) else files
    report_gap(replace(gap, scope=scope, affects=files))


def unknown_keys(kustomization: Directive) -> Iterator[tuple[str, Mark]]:
    """Yield the unevaluated keys that may change a workload or its configuration."""
    for line in kustomization.inside:
        key = line.words[0]
        if key == "images":
            is_harmless = not PROGRAM_NAMES.search(f"{line.text('name')} {line.text('newName')}")
        elif key == "secretGenerator":
            has_files = any(line.last(source) for source in ("files", "envs", "env"))
            has_only_credentials = all(_CREDENTIAL.match(text) for text in line.values("literals"))
            is_harmless = not has_files and has_only_credentials
        else:
            is_harmless = _KEYS.fullmatch(key) is not None

        if not is_harmless:
            yield key, line.mark


def find_unknown_in_patch(entry: Directive, body: Directive) -> Iterator[tuple[str, Mark]]:
    """Yield the selectors, directives and operations of a patch that are not implemented."""
    for line in entry.inside:
        if line.words[0] not in ("path", "patch", "target"):
            yield f"{line.words[0]} of a patch", line.mark

    for line in entry.inside_of("target"):
        key = line.words[0]
        is_literal = key in ("kind", "name") and re.fullmatch(r"[\w-]+|\.\*", line.value)
        if not is_literal and key not in ("group", "version"):
            yield f"the selector {key}", line.mark

    for operation in body.each("ops"):
        verb = operation.text("op")
        path = operation.text("path")
        has_relevant_escape = "~" in path and "/metadata/" not in path
        if verb not in _OPERATIONS or has_relevant_escape:
            yield f"the operation {verb} {path}", operation.mark

    for line in body.everywhere():
        if line.words and (line.words[0].startswith("$") or line.value == "[]"):
            yield f"{line.words[0]}: {line.value}", line.mark
