"""Apply Kustomize patches to their resources, preserving the source line of each value.

If a base has several overlays, the production overlay is read, and the others are reported. Any
feature that is not implemented here is reported as a gap; see ``kustomize_gaps.py``.

Sources: "The Kustomization File" in the Kustomize reference (``resources``, ``patches``,
``replicas``); RFC 7386 (merge patch); RFC 6902 (JSON Patch: ``add``, ``replace``, ``remove``).
"""

import os
import re
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final, NamedTuple

from sengu.experiments.config_files.assembly.kubernetes.helm_chart import PROGRAM_NAMES
from sengu.experiments.config_files.assembly.kubernetes.kustomize_gaps import (
    MERGED_BY_NAME,
    find_unknown_in_patch,
    report_unevaluated,
    unknown_keys,
)
from sengu.experiments.config_files.assembly.kubernetes.pod_files import directive
from sengu.experiments.config_files.assembly.paths import sort_production_first
from sengu.experiments.config_files.assembly.text import read_text, read_text_or_empty
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.mappings import read_documents, read_yaml
from sengu.experiments.config_files.base.gaps import report_gap
from sengu.experiments.spec.errors import Mark, SpecError
from sengu.experiments.spec.gap import Gap

_NAMES: Final = ("kustomization.yaml", "kustomization.yml", "Kustomization")
_PATCHES: Final = ("patchesStrategicMerge", "patches", "patchesJson6902")
_OPERATIONS: Final = re.compile(r"(?:\s*(?:#.*|---)\n)*\s*(?=-\s|\[)")


class KustomizePatch(NamedTuple):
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

    patches: dict[str, list[KustomizePatch]] = field(default_factory=dict)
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
    resources: dict[str, list[KustomizePatch]] = field(default_factory=dict)
    used: set[str] = field(default_factory=set)
    skipped: list[tuple[str, Mark]] = field(default_factory=list)

    def read_kustomization(
        self, file: str
    ) -> tuple[dict[str, list[KustomizePatch]], list[KustomizePatch]]:
        """Return a kustomization's resource files with all their patches, and its own patches."""
        self.used.add(file)
        root = read_yaml(read_text(Path(file)), file)
        directory = Path(file).parent
        self.skipped += unknown_keys(root)

        resources: dict[str, list[KustomizePatch]] = {}
        patches: list[KustomizePatch] = []
        for line in (*root.each("resources"), *root.each("bases"), *root.each("components")):
            path = os.path.normpath(directory / line.value)
            inner = (os.path.normpath(os.path.join(path, name)) for name in _NAMES)
            nested_file = next(filter(os.path.isfile, inner), None)
            if nested_file is not None and nested_file not in self.used:
                nested, nested_patches = self.read_kustomization(nested_file)
                resources |= nested
                if line.words[0] == "components":
                    patches += nested_patches
            elif os.path.isfile(path):
                resources[path] = []
            else:
                reason = "is included twice" if nested_file else "was not found"
                self.skipped.append((f"{line.value}, which {reason}", line.mark))

        patches += self._read_patches(root, directory)
        return {path: [*earlier, *patches] for path, earlier in resources.items()}, patches

    def _read_patches(self, root: Directive, directory: Path) -> Iterator[KustomizePatch]:
        for key in _PATCHES:
            for entry in root.each(key):
                yield from self._read_patch(entry, directory)

        for entry in root.each("replicas"):
            count = replace(entry.section("count"), words=("replicas", entry.text("count")))
            spec = directive(entry.mark, "spec", inside=[count])
            body = directive(entry.mark, inside=[spec])
            yield KustomizePatch(kind="", name=entry.text("name"), body=body, overlay=self.top)

    def _read_patch(self, entry: Directive, directory: Path) -> Iterator[KustomizePatch]:
        """Yield a patch for each document of an entry, which is inline or names a file."""
        inline = entry.last("patch") or (entry if "\n" in entry.value else None)
        if inline is not None:
            name = inline.mark.source
            text = inline.value
            offset = inline.mark.line
        else:
            name = os.path.normpath(directory / (entry.value or entry.text("path")))
            text = read_text(Path(name))
            offset = 0
            self.used.add(name)

        # A JSON Patch is a list; nest it under a key, without changing its line numbers.
        if preamble := _OPERATIONS.match(text):
            offset += preamble[0].count("\n") - 1
            list_start = preamble[0].rfind("\n") + 1
            text = "ops:\n" + textwrap.indent(text[list_start:], " ")

        for body in read_documents(text, name, offset, exact=True):
            self.skipped += find_unknown_in_patch(entry, body)

        target = entry.last("target")
        for body in read_documents(text, name, offset):
            kind = (target or body).text("kind")
            selected = target.text("name") if target else body.text("metadata", "name")
            yield KustomizePatch(kind=kind, name=selected, body=body, overlay=self.top)

    def report_gaps(self, files: Sequence[str]) -> None:
        """Report skipped constructs, and nearby manifests not listed in any kustomization."""
        directories = {os.path.dirname(file) for file in self.used if Path(file).name in _NAMES}
        for file in files:
            if os.path.dirname(file) not in directories or file in self.resources:
                continue
            text = read_text_or_empty(file)
            if re.search(r"(?m)^kind:", text) and PROGRAM_NAMES.search(text):
                self.skipped.append(("a manifest that no kustomization lists", Mark(file, 1, 1)))

        affected = (*self.resources, *sorted(directory or "." for directory in directories))
        for subject, mark in self.skipped:
            report_unevaluated(subject, mark, self.top, affected)

    def may_differ_from(self, other: _Build) -> bool:
        """Return whether this build has gaps, or either one patches a resource of ``other``."""
        if self.skipped:
            return True
        return any(self.resources.get(name) or patches for name, patches in other.resources.items())


def read_overlays(files: Sequence[str]) -> Overlays:
    """Resolve each top-level kustomization to its resource files and their patches."""
    files = [os.path.normpath(file) for file in files]
    builds = _read_builds(files)
    included = {other for file, build in builds.items() for other in build.used - {file}}
    known = {file for build in builds.values() for file in (*build.used, *build.resources)}

    overlays = Overlays()
    chosen: dict[str, _Build] = {}
    for file in sort_production_first(builds.keys() - included):
        build = builds[file]
        rival = next((chosen[name] for name in build.resources if name in chosen), None)
        if rival and build.may_differ_from(rival):
            overlays.skipped[file] = (
                "another overlay of the same resources; to read it, pass only its directory"
            )
            guess = f"that the overlay {Path(rival.top).parent} is deployed"
            hint = "to choose another, pass only that overlay"
            report_gap(Gap(guess, hint, scope=tuple(build.resources), is_minor=True))
        else:
            chosen |= dict.fromkeys(build.resources, build)
            overlays.patches |= build.resources
            build.report_gaps([file for file in files if file not in known])
        if build.resources:
            overlays.used |= build.used

    for file in list(overlays.skipped):
        for name in builds[file].resources:
            if name not in chosen:
                overlays.skipped[name] = "a resource of another overlay"
    return overlays


def _read_builds(files: Sequence[str]) -> dict[str, _Build]:
    """Read the kustomizations among these files, and report those that cannot be read."""
    builds = {}
    for file in files:
        if Path(file).name not in _NAMES:
            continue

        build = _Build(file)
        try:
            build.resources, _ = build.read_kustomization(file)
        except SpecError as error:
            mark = Mark(error.file, error.line or 1, 1)
            report_unevaluated("a kustomization with an unreadable file", mark, file, ())
        else:
            builds[file] = build
    return builds


def apply_patches(resource: Directive, patches: Sequence[KustomizePatch]) -> Directive:
    """Apply the patches that select a resource, and return the result."""
    kind = resource.text("kind")
    name = resource.text("metadata", "name")
    for patch in patches:
        if patch.kind not in ("", kind) or patch.name not in ("", ".*", name):
            continue

        if not patch.body.last("ops"):
            spec = (line for line in patch.body.inside if line.words[0] != "metadata")
            body = replace(patch.body, inside=tuple(spec))
            is_custom = "." in resource.text("apiVersion").replace(".k8s.io", "")
            for line in _find_ambiguous_lists(resource, body, is_custom=is_custom):
                subject = f"a patch of the list {line.words[0]}"
                report_unevaluated(subject, line.mark, patch.overlay, (resource.mark.source,))
            resource = _merge_patch(resource, body)

        for operation in patch.body.each("ops"):
            path = operation.text("path").split("/")[1:]
            resource = _apply_operation(resource, path, operation)
    return resource


def _find_ambiguous_lists(
    base: Directive, patch: Directive, *, is_custom: bool
) -> Iterator[Directive]:
    """Yield the lists that `_merge_patch` merges by ``name`` but Kustomize does not."""
    for key in dict.fromkeys(line.words[0] for line in patch.inside):
        old = list(base.each(key))
        new = list(patch.each(key))
        if not old or not all(line.inside for line in (*old, *new)):
            continue

        has_several_items = len(old) > 1 or len(new) > 1
        has_list_name = key.endswith(("Mounts", "From", "Terms", "Execution"))
        is_custom_list = is_custom and new[0].last("name") and key.endswith("s")
        if key in MERGED_BY_NAME and not is_custom:
            items = {line.text("name"): line for line in old}
            for line in new:
                if item := items.get(line.text("name")):
                    yield from _find_ambiguous_lists(item, line, is_custom=False)
        elif has_several_items or has_list_name or is_custom_list:
            if key not in ("ports", "tolerations", "volumeClaimTemplates"):
                yield new[0]
        else:
            yield from _find_ambiguous_lists(old[0], new[0], is_custom=is_custom)


def _merge_patch(base: Directive, patch: Directive) -> Directive:
    """Apply a merge patch.

    Mappings are merged by key, and list items by ``name``. Any other value is replaced.
    """
    inside = [*base.inside]
    for key in dict.fromkeys(line.words[0] for line in patch.inside):
        merged = _merge_items(list(base.each(key)), list(patch.each(key)))
        inside = [line for line in inside if line.words[0] != key]
        inside += [line for line in merged if line.value not in ("null", "~")]
    return replace(base, inside=tuple(inside))


def _merge_items(old: list[Directive], new: list[Directive]) -> list[Directive]:
    items = {line.text("name"): line for line in old}
    have_unique_names = len(items) == len(old)
    if not have_unique_names or not all(line.inside for line in old + new):
        return new

    for line in new:
        # An item without a name patches the only existing one.
        patches_only_item = len(old) == 1 and not line.last("name")
        name = old[0].text("name") if patches_only_item else line.text("name")
        items[name] = _merge_patch(items[name], line) if name in items else line
    return list(items.values())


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
        is_insertion = not rest and operation.text("op") == "add"
        chosen = slice(index, index) if is_insertion else slice(index, index + 1)

    if rest:
        items[chosen] = [_apply_operation(item, rest, operation) for item in items[chosen]]
    else:
        values = operation.each("value")
        items[chosen] = [replace(line, words=(key, *line.words[1:])) for line in values]

    others = [line for line in base.inside if line.words[0] != key]
    return replace(base, inside=tuple(others + items))
