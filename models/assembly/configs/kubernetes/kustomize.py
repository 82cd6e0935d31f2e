"""Apply Kustomize patches to their resources, preserving the source line of each value.

If a base has several overlays, the production overlay is read, and the others are reported. Any
feature that is not implemented here is reported as a gap; see ``kustomize_gaps.py``.

Sources: "The Kustomization File" in the Kustomize reference (``resources``, ``patches``,
``replicas``); RFC 7386 (merge patch); RFC 6902 (JSON Patch: ``add``, ``replace``, ``remove``).
"""

from __future__ import annotations

import os
import re
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final, NamedTuple

from sengu.models.assembly.configs.kubernetes.helm_chart import PROGRAM_NAMES
from sengu.models.assembly.configs.kubernetes.kustomize_gaps import (
    MERGED_BY_NAME,
    find_unknown_in_patch,
    report_unevaluated,
    unknown_keys,
)
from sengu.models.assembly.configs.kubernetes.pod_files import directive
from sengu.models.assembly.configs.paths import sort_production_first
from sengu.models.assembly.configs.text import read_text, read_text_or_empty
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark, SpecError
from sengu.models.base.files.formats.mappings import read_documents, read_yaml
from sengu.models.base.files.gaps import Gap, report_gap

_NAMES: Final = ("kustomization.yaml", "kustomization.yml", "Kustomization")
_PATCHES: Final = ("patchesStrategicMerge", "patches", "patchesJson6902")
_OPERATIONS: Final = re.compile(r"(?:\s*(?:#.*|---)\n)*\s*(?=-\s|\[)")


class Patch(NamedTuple):
    """A patch, with the kind and name of its target.

    ``body`` is either a merge patch, or a list of JSON Patch operations under ``ops``.
    """

    kind: str
    name: str
    body: Directive
    overlay: str = ""


@dataclass
class Overlays:
    """The result of reading all kustomizations in a set of files.

    Attributes:
        patches: the patches of each resource file, in order.
        used: kustomizations and patch files, which are not resources themselves.
        skipped: kustomizations that were not applied, and why.
    """

    patches: dict[str, list[Patch]] = field(default_factory=dict)
    used: set[str] = field(default_factory=set)
    skipped: dict[str, str] = field(default_factory=dict)


@dataclass
class _Build:
    """One kustomization with everything that it includes.

    Attributes:
        resources: each resource file, with its patches.
        used: the kustomizations and patch files.
        skipped: the constructs that were not evaluated.
    """

    top: str
    resources: dict[str, list[Patch]] = field(default_factory=dict)
    used: set[str] = field(default_factory=set)
    skipped: list[tuple[str, Mark]] = field(default_factory=list)

    def read_kustomization(self, file: str) -> tuple[dict[str, list[Patch]], list[Patch]]:
        """Return a kustomization's resource files with all their patches, and its own patches."""
        self.used.add(file)
        root, directory = read_yaml(read_text(Path(file)), file), Path(file).parent
        self.skipped += unknown_keys(root)
        resources: dict[str, list[Patch]] = {}
        patches: list[Patch] = []
        for line in (
            line for key in ("resources", "bases", "components") for line in root.each(key)
        ):
            path = os.path.normpath(directory / line.value)
            inner = (os.path.normpath(os.path.join(path, name)) for name in _NAMES)
            nested_file = next(filter(os.path.isfile, inner), None)
            if nested_file is not None and nested_file not in self.used:
                nested, nested_patches = self.read_kustomization(nested_file)
                resources |= nested
                patches += nested_patches if line.words[0] == "components" else ()
            elif os.path.isfile(path):
                resources[path] = []
            else:
                reason = "is included twice" if nested_file else "was not found"
                self.skipped.append((f"{line.value}, which {reason}", line.mark))
        patches += self._read_patches(root, directory)
        return {path: [*earlier, *patches] for path, earlier in resources.items()}, patches

    def _read_patches(self, root: Directive, directory: Path) -> Iterator[Patch]:
        for entry in (entry for key in _PATCHES for entry in root.each(key)):
            inline = entry.last("patch") or (entry if "\n" in entry.value else None)
            if inline is not None:
                text, name, offset = inline.value, inline.mark.source, inline.mark.line
            else:
                name, offset = os.path.normpath(directory / (entry.value or entry.text("path"))), 0
                text = read_text(Path(name))
                self.used.add(name)
            if start := _OPERATIONS.match(text):
                offset += start[0].count("\n") - 1
                text = "ops:\n" + textwrap.indent(text[start[0].rfind("\n") + 1 :], " ")
            exact = read_documents(text, name, offset, exact=True)
            self.skipped += (gap for body in exact for gap in find_unknown_in_patch(entry, body))
            for body in read_documents(text, name, offset):
                target = entry.last("target")
                selected = target.text("name") if target else body.text("metadata", "name")
                yield Patch((target or body).text("kind"), selected, body, self.top)
        for entry in root.each("replicas"):
            count = replace(entry.section("count"), words=("replicas", entry.text("count")))
            body = directive(entry.mark, inside=[directive(entry.mark, "spec", inside=[count])])
            yield Patch("", entry.text("name"), body, self.top)

    def report_gaps(self, files: Sequence[str]) -> None:
        """Report skipped constructs, and nearby manifests not listed in any kustomization."""
        directories = {os.path.dirname(file) for file in self.used if Path(file).name in _NAMES}
        for file in files:
            if os.path.dirname(file) in directories and file not in self.resources:
                text = read_text_or_empty(file)
                if re.search(r"(?m)^kind:", text) and PROGRAM_NAMES.search(text):
                    self.skipped.append(
                        ("a manifest that no kustomization lists", Mark(file, 1, 1))
                    )
        for subject, mark in self.skipped:
            report_unevaluated(
                subject,
                mark,
                self.top,
                (*self.resources, *sorted(directory or "." for directory in directories)),
            )


def read_overlays(files: Sequence[str]) -> Overlays:
    """Resolve each top-level kustomization to its resource files and their patches."""
    overlays, files = Overlays(), [*map(os.path.normpath, files)]
    builds: dict[str, _Build] = {}
    for file in (file for file in files if Path(file).name in _NAMES):
        build = _Build(file)
        try:
            build.resources = build.read_kustomization(file)[0]
            builds[file] = build
        except SpecError as error:
            mark = Mark(error.file, error.line or 1, 1)
            report_unevaluated("a kustomization with an unreadable file", mark, file, ())
    included = {other for file, build in builds.items() for other in build.used - {file}}
    known = {file for build in builds.values() for file in (*build.used, *build.resources)}
    chosen: dict[str, _Build] = {}
    for file in sort_production_first(builds.keys() - included):
        build = builds[file]
        conflicting = [chosen[name] for name in build.resources if name in chosen]
        if conflicting and (
            build.skipped
            or any(
                build.resources.get(name) or patches
                for name, patches in conflicting[0].resources.items()
            )
        ):
            overlays.skipped[file] = (
                "another overlay of the same resources; to read it, pass only its directory"
            )
            guess = f"that the overlay {Path(conflicting[0].top).parent} is deployed"
            report_gap(
                Gap(
                    guess,
                    "to choose another, pass only that overlay",
                    scope=(*build.resources,),
                    is_minor=True,
                )
            )
        else:
            chosen |= dict.fromkeys(build.resources, build)
            overlays.patches |= build.resources
            build.report_gaps([file for file in files if file not in known])
        overlays.used |= build.used if build.resources else set()
    unused = (
        name for file in overlays.skipped for name in builds[file].resources if name not in chosen
    )
    overlays.skipped |= dict.fromkeys([*unused], "a resource of another overlay")
    return overlays


def apply_patches(resource: Directive, patches: Sequence[Patch]) -> Directive:
    """Apply the patches that select a resource, and return the result."""
    kind, name = resource.text("kind"), resource.text("metadata", "name")
    for patch in patches:
        if patch.kind not in ("", kind) or patch.name not in ("", ".*", name):
            continue
        if not patch.body.last("ops"):
            spec = (line for line in patch.body.inside if line.words[0] != "metadata")
            body = replace(patch.body, inside=tuple(spec))
            is_custom = "." in resource.text("apiVersion").replace(".k8s.io", "")
            for line in _find_ambiguous_lists(resource, body, is_custom=is_custom):
                report_unevaluated(
                    f"a patch of the list {line.words[0]}",
                    line.mark,
                    patch.overlay,
                    (resource.mark.source,),
                )
            resource = _merge_patch(resource, body)
        for operation in patch.body.each("ops"):
            resource = _apply_operation(resource, operation.text("path").split("/")[1:], operation)
    return resource


def _find_ambiguous_lists(
    base: Directive, patch: Directive, *, is_custom: bool
) -> Iterator[Directive]:
    """Yield the lists that `_merge_patch` merges by ``name`` but Kustomize does not."""
    for key in dict.fromkeys(line.words[0] for line in patch.inside):
        old, new = [*base.each(key)], [*patch.each(key)]
        if not old or not all(line.inside for line in (*old, *new)):
            continue
        is_list = max(len(old), len(new)) > 1 or key.endswith(
            ("Mounts", "From", "Terms", "Execution")
        )
        if key in MERGED_BY_NAME and not is_custom:
            items = {line.text("name"): line for line in old}
            for line in (line for line in new if line.text("name") in items):
                yield from _find_ambiguous_lists(items[line.text("name")], line, is_custom=False)
        elif is_list or (is_custom and new[0].last("name") and key.endswith("s")):
            yield from new[: key not in ("ports", "tolerations", "volumeClaimTemplates")]
        else:
            yield from _find_ambiguous_lists(old[0], new[0], is_custom=is_custom)


def _merge_patch(base: Directive, patch: Directive) -> Directive:
    """Apply a merge patch.

    Mappings are merged by key, and list items by ``name``. Any other value is replaced.
    """
    inside = [*base.inside]
    for key in dict.fromkeys(line.words[0] for line in patch.inside):
        old, new = [*base.each(key)], [*patch.each(key)]
        inside = [line for line in inside if line.words[0] != key]
        items = {line.text("name"): line for line in old}
        if len(items) == len(old) and all(line.inside for line in (*old, *new)):
            for line in new:
                name = (
                    line.text("name") if len(old) != 1 or line.last("name") else next(iter(items))
                )
                items[name] = _merge_patch(items[name], line) if name in items else line
            new = [*items.values()]
        inside += (line for line in new if line.value not in ("null", "~"))
    return replace(base, inside=tuple(inside))


def _apply_operation(base: Directive, path: Sequence[str], operation: Directive) -> Directive:
    """Apply one JSON Patch operation; a number in its path selects a list item."""
    if not path or operation.text("op") not in ("add", "replace", "remove"):
        return base
    key, *rest = path
    items = [*base.each(key)]
    chosen = slice(None)
    if rest and (rest[0].isdecimal() or rest[0] == "-"):
        index = len(items) if rest[0] == "-" else int(rest[0])
        rest = rest[1:]
        chosen = slice(index, index + (bool(rest) or operation.text("op") != "add"))
    if rest:
        items[chosen] = [_apply_operation(item, rest, operation) for item in items[chosen]]
    else:
        values = operation.each("value")
        items[chosen] = [replace(line, words=(key, *line.words[1:])) for line in values]
    return replace(base, inside=(*(line for line in base.inside if line.words[0] != key), *items))
