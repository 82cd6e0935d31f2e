"""Apply the patches of Kustomize overlays to their resources; each value keeps its own line.

Of several overlays of one base, that for production is read, and the others are reported.

Sources: "The Kustomization File" in the reference of Kustomize (``resources``, ``patches``,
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

from sengu.models.assembly.configs.kubernetes.pod_files import directive
from sengu.models.assembly.configs.paths import production_first
from sengu.models.assembly.configs.text import read_text
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import SpecError
from sengu.models.base.files.formats.mappings import read_documents, read_yaml

_NAMES: Final = ("kustomization.yaml", "kustomization.yml")
_PATCHES: Final = ("patchesStrategicMerge", "patches", "patchesJson6902")
_OPERATIONS: Final = re.compile(r"(?:\s*(?:#.*|---)\n)*\s*(?=-\s|\[)")


class Patch(NamedTuple):
    """A merge patch, or JSON Patch operations under ``ops``, and the kind and name it selects."""

    kind: str
    name: str
    body: Directive


@dataclass
class Overlays:
    """The result of reading all kustomizations among some files.

    Attributes:
        patches: those of each resource file, in their order.
        used: kustomizations and patch files, which are no resources themselves.
        skipped: kustomizations that were not applied, and why.
    """

    patches: dict[str, list[Patch]] = field(default_factory=dict)
    used: set[str] = field(default_factory=set)
    skipped: dict[str, str] = field(default_factory=dict)


def read_overlays(files: Sequence[str]) -> Overlays:
    """Follow each kustomization that no other one includes down to its resource files."""
    found = Overlays()
    builds: dict[str, tuple[dict[str, list[Patch]], set[str]]] = {}
    for file in (os.path.normpath(file) for file in files if Path(file).name in _NAMES):
        try:
            used: set[str] = set()
            builds[file] = _build(file, used)[0], used
        except SpecError:
            continue  # it is read as a manifest, and reported then
    included = {other for file, (_, used) in builds.items() for other in used - {file}}
    for file in production_first(builds.keys() - included):
        resources, used = builds[file]
        shared = resources.keys() & found.patches.keys()
        if any(resources[name] != found.patches[name] for name in shared):
            found.skipped[file] = "another overlay of the same resources; give its folder alone"
        else:
            found.patches |= resources
        found.used |= used if resources else set()
    return found


def _build(file: str, used: set[str]) -> tuple[dict[str, list[Patch]], list[Patch]]:
    """The resource files of a kustomization, each with its patches; and the patches of its own."""
    used.add(file)
    root, folder = read_yaml(read_text(Path(file)), file), Path(file).parent
    if root.last("helmCharts"):
        raise root.mark.error("has charts")
    resources: dict[str, list[Patch]] = {}
    patches: list[Patch] = []
    for key in ("resources", "bases", "components"):
        for path in (os.path.normpath(folder / word) for word in root.values(key)):
            inner = (os.path.join(path, name) for name in _NAMES)
            below = next(
                (os.path.normpath(candidate) for candidate in inner if os.path.isfile(candidate)),
                None,
            )
            if below is not None and below not in used:
                more, own = _build(below, used)
                resources |= more
                patches += own if key == "components" else ()
            elif os.path.isfile(path):
                resources[path] = []
    patches += _patches(root, folder, used)
    return {path: [*earlier, *patches] for path, earlier in resources.items()}, patches


def _patches(root: Directive, folder: Path, used: set[str]) -> Iterator[Patch]:
    for entry in (entry for key in _PATCHES for entry in root.each(key)):
        inline = entry.last("patch") or (entry if "\n" in entry.value else None)
        if inline is not None:
            text, name, above = inline.value, inline.mark.source, inline.mark.line
        else:
            name, above = os.path.normpath(folder / (entry.value or entry.text("path"))), 0
            text = read_text(Path(name))
            used.add(name)
        if start := _OPERATIONS.match(text):
            above += start[0].count("\n") - 1
            text = "ops:\n" + textwrap.indent(text[start[0].rfind("\n") + 1 :], " ")
        for body in read_documents(text, name, above):
            target = entry.last("target")
            kind = target.text("kind") if target else body.text("kind")
            yield Patch(
                kind, target.text("name") if target else body.text("metadata", "name"), body
            )
    for entry in root.each("replicas"):
        count = replace(entry.section("count"), words=("replicas", entry.text("count")))
        body = directive(entry.mark, inside=[directive(entry.mark, "spec", inside=[count])])
        yield Patch("", entry.text("name"), body)


def apply_patches(resource: Directive, patches: Sequence[Patch]) -> Directive:
    """Return a resource with those of the patches that select it."""
    kind, name = resource.text("kind"), resource.text("metadata", "name")
    for patch in patches:
        if patch.kind not in ("", kind) or patch.name not in ("", ".*", name):
            continue
        if not patch.body.last("ops"):
            spec = (line for line in patch.body.inside if line.words[0] != "metadata")
            resource = _merged(resource, replace(patch.body, inside=tuple(spec)))
        for operation in patch.body.each("ops"):
            resource = _operated(resource, operation.text("path").split("/")[1:], operation)
    return resource


def _merged(base: Directive, patch: Directive) -> Directive:
    """Mappings are merged key by key, and list items by their ``name``; all else is replaced."""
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
                items[name] = _merged(items[name], line) if name in items else line
            new = [*items.values()]
        inside += (line for line in new if line.value != "null")
    return replace(base, inside=tuple(inside))


def _operated(base: Directive, path: Sequence[str], operation: Directive) -> Directive:
    """Apply one operation of JSON Patch; a number in its path selects an item of a list."""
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
        items[chosen] = [_operated(item, rest, operation) for item in items[chosen]]
    else:
        values = operation.each("value")
        items[chosen] = [replace(line, words=(key, *line.words[1:])) for line in values]
    return replace(base, inside=(*(line for line in base.inside if line.words[0] != key), *items))
