"""Read a configuration file: detect its program, parse it, and follow its includes."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

from sengu.models.application.config import APPLICATION_FILES
from sengu.models.application.connections.connection import with_client
from sengu.models.assembly.configs.compose import read_compose
from sengu.models.assembly.configs.compose_file import is_compose
from sengu.models.assembly.configs.config import TEMPLATE_NOTE, Config, with_notes
from sengu.models.assembly.configs.embedded import find_embedded, is_manifest
from sengu.models.assembly.configs.kubernetes.charts import TELLING, Chart, charts_in
from sengu.models.assembly.configs.kubernetes.kustomize import Patch, apply_patches
from sengu.models.assembly.configs.kubernetes.manifests import (
    IS_MANIFEST,
    documents_in,
    files_of_pods,
    items_of,
    pod_manifests,
    rendered_documents,
    unknown_kinds,
)
from sengu.models.assembly.configs.kubernetes.pod_files import pod_config
from sengu.models.assembly.configs.non_config import (
    OF_POSTGRESQL,
    describe_non_config,
    is_of_postgresql,
)
from sengu.models.assembly.configs.parsing import parse_detected
from sengu.models.assembly.configs.programs import (
    PROGRAMS,
    may_be_own,
    program_of,
)
from sengu.models.assembly.configs.scripts import is_script, read_script
from sengu.models.assembly.configs.text import read_text
from sengu.models.base.files.contents import is_stream
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark, SpecError
from sengu.models.base.files.formats.mappings import is_yaml, read_documents
from sengu.models.base.files.placeholders import strip_template
from sengu.models.consul.config import CONSUL_SCRIPTS
from sengu.models.mysql.listed import LISTED_FILES
from sengu.models.mysqlfailover.config import MYSQLFAILOVER_FILES

URL: Final = "URL"
"""The file name of a connection URL that was given instead of a file."""

MAX_LINES: Final = 100_000
_MOST_NAMED: Final = 3
UNKNOWN: Final = "belongs to no supported program"
SUPPORTED: Final = "sengu reads the files of " + ", ".join(
    program.name for program in PROGRAMS if program.started_as
)
NOISE: Final = re.compile(f"{UNKNOWN}|binary file|is empty|has no connection|a script that")

_FENCE: Final = re.compile(r"\s*```[^\n]*\n(.*)\n```\s*", re.DOTALL)
_OF_PATRONI: Final = re.compile(r"^restapi:", re.MULTILINE)
_HOLDS: Final = re.compile(
    r"^[\s{\"]*(?:apiVersion|services|image|build)\"?\s*:|[{,]\"(?:apiVersion|services)\":", re.M
)

_IN_SCRIPTS: Final = (MYSQLFAILOVER_FILES, APPLICATION_FILES, CONSUL_SCRIPTS, LISTED_FILES)
"""Programs whose settings are read from scripts; a script for any other one writes its files."""


def read_by(configs: Iterable[Config], clients: Iterable[str]) -> list[Config]:
    """Assign these clients to the URLs that do not name their client library."""
    found = [*configs]
    for client in clients:
        found = [
            replace(config, root=with_client(client, config.root))
            if config.program is APPLICATION_FILES
            else config
            for config in found
        ]
    return found


class ForeignFileError(SpecError):
    """A file of a program that sengu does not know, or without any settings."""

    @property
    def left_out(self) -> str:
        """The line that reports the skipped file and the reason."""
        return f"left out: {self.file} ({self.message.partition(';')[0]})"


class ForeignManifestError(ForeignFileError):
    """Manifests without settings; ``unknown`` is what in them could have had some."""

    unknown: Sequence[str] = ()
    manifests: Sequence[Config] = ()


def describe_skipped(errors: Iterable[ForeignFileError]) -> list[str]:
    """Report files that were left out: a line each, or one line for many with the same reason."""
    by_reason: dict[str, list[ForeignFileError]] = {}
    kinds: dict[str, None] = {}
    for error in errors:
        if isinstance(error, ForeignManifestError):
            kinds |= dict.fromkeys(error.unknown)
        else:
            by_reason.setdefault(error.message.partition(";")[0], []).append(error)
    if sum(map(len, by_reason.values())) > 2 * _MOST_NAMED:  # a repository: one line for the noise
        noise = [by_reason.pop(reason) for reason in [*by_reason] if NOISE.search(reason)]
        by_reason |= {UNKNOWN: [error for same in noise for error in same]}
    lines: list[str] = []
    for reason, same in by_reason.items():
        if len(same) <= _MOST_NAMED:
            lines += (error.left_out for error in same)
        else:
            named = ", ".join(error.file for error in same[:_MOST_NAMED])
            lines.append(f"left out: {named} and {len(same) - _MOST_NAMED} more (each: {reason})")
    return [*lines, f"not read of the manifests: {', '.join(kinds)}"] if kinds else lines


def read_configs(
    path: str,
    text: str | None = None,
    patches: Sequence[Patch] = (),
    overrides: Sequence[str] | None = None,
) -> list[Config]:
    """Return the configurations in a file; none if it may be a design or a profile.

    Args:
        path: the file, or the URL of a data store.
        text: its content, if that is already read.
        patches: the patches that Kustomize applies to its resources.
        overrides: the files that Compose merges into it; by default its override file.

    Raises SpecError if the file is unreadable, truncated or larger than 10 MB, and
    ForeignFileError if it is not the configuration of a known program.
    """
    if "://" in path:
        text, path = path, URL  # messages must not show its password
    elif text is None:
        text = read_text(Path(path))
    if (reason := describe_non_config(text, path)) and not is_yaml(path):
        raise ForeignFileError(path, 0, 0, reason)
    found = parse_configs(text, path, patches, overrides)
    is_code = is_script(text, path) or text.startswith("#!") or path.endswith(".py")
    if not found and not is_code and is_of_postgresql(text) and not may_be_own(text, path):
        raise ForeignFileError(path, 0, 0, OF_POSTGRESQL)
    if not found and program_of(text, path) is APPLICATION_FILES:
        raise ForeignFileError(path, 0, 0, "has no connection to a data store that sengu knows")
    if not found and not may_be_own(text, path):
        raise ForeignFileError(path, 0, 0, f"{UNKNOWN}; {SUPPORTED}")
    return found


def parse_configs(
    text: str, name: str, patches: Sequence[Patch] = (), overrides: Sequence[str] | None = None
) -> list[Config]:
    """Parse a text as :func:`read_configs` does a file; ``name`` is used in messages."""
    if (lines := text.count("\n")) > MAX_LINES:
        is_known = program_of(text[:MAX_LINES], name) or IS_MANIFEST.search(text)
        kind = SpecError if is_known else ForeignFileError
        raise kind(name, 0, 0, f"has {lines:,} lines; the limit is {MAX_LINES:,}")
    if fenced := _FENCE.fullmatch(text):
        text = f"\n{fenced[1]}\n"
    is_structured = is_yaml(name) or name.endswith(".json") or is_stream(name)
    if (is_structured or IS_MANIFEST.search(text) or text.startswith("{")) and _HOLDS.search(text):
        found = _parse_containers(text, name, patches, overrides)
        if found is not None:
            return found
    may_be_values = (
        (is_yaml(name) or is_stream(name)) and TELLING.search(text) and not _OF_PATRONI.search(text)
    )
    if may_be_values and (found := _of_values(text, name)):
        return found
    found_program = program_of(text, name)
    if is_script(text, name) and (found := read_script(text, name, parse_configs)):
        in_words = parse_detected(found_program, text, name) if found_program in _IN_SCRIPTS else []
        return [*found, *in_words]
    if found_program is None:
        if is_yaml(name) and "values" in Path(name).name and not may_be_own(text, ""):
            reason = "values of a chart that sengu does not know: give what helm template prints"
            raise ForeignFileError(name, 1, 1, reason)
        return []
    is_code = text.startswith("#!") or Path(name).name.startswith(("Dockerfile", "Vagrantfile"))
    if is_code and found_program not in _IN_SCRIPTS:
        reason = f"a script that sengu cannot follow; give the files of {found_program.name}"
        raise ForeignFileError(name, 1, 1, reason)
    return parse_detected(found_program, text, name)


def _parse_containers(
    text: str, name: str, patches: Sequence[Patch], overrides: Sequence[str] | None
) -> list[Config] | None:
    """Parse a manifest or a Compose file; None for any other file."""
    broken: list[SpecError] = []
    documents, template = rendered_documents(text, name, broken)
    manifests = [
        item for document in documents if is_manifest(document) for item in items_of(document)
    ]
    manifests = [apply_patches(manifest, patches) for manifest in manifests]
    if not manifests and broken:
        first = broken[0]
        is_foreign = IS_MANIFEST.search(text) or not re.search(r"\b(?:image|build)\"?:", text)
        raise ForeignFileError(*first.args) if is_foreign else first
    composed = [document for document in documents if is_compose(document)]
    if not manifests and not composed:
        return None
    lines = text.split("\n")
    if composed:
        with contextlib.suppress(SpecError):
            exact = read_documents(strip_template(text).text, name, exact=True)
            composed = exact if any(map(is_compose, exact)) else composed
    found = read_compose(composed, lines, overrides=overrides) if composed else []
    for manifest in manifests:
        found += _read_or_collect(broken, partial(_of_resource, manifest))
        for held in find_embedded(manifest):
            found += _read_or_collect(broken, partial(held.parse, lines, parse_configs), held.mark)
    unread = [f"{name}:{template}: {TEMPLATE_NOTE}"] if template else []
    unread += (f"{error.file}:{error.line}: not read: {error.message}" for error in broken)
    if found and (kinds := unknown_kinds(manifests)):
        unread.append(f"{name}: not read: {', '.join(kinds)}")
    of_text = program_of(text, name) if composed else None
    if found or of_text not in (None, APPLICATION_FILES):
        return with_notes(found and found + pod_manifests(manifests, name, text), unread) or None
    if broken:
        raise ForeignFileError(*broken[0].args)
    raise _without_settings(name, manifests or composed, text)


def _read_or_collect(
    broken: list[SpecError], read: Callable[[], Iterable[Config]], at: Mark | None = None
) -> list[Config]:
    """Call a reader, and add its error to ``broken``; ``at``: the place to report."""
    try:
        return [*read()]
    except SpecError as error:
        broken.append(at.error(f"{error.file}, {error.message}") if at else error)
        return []


def _without_settings(name: str, documents: Sequence[Directive], text: str) -> ForeignFileError:
    place = name, documents[0].mark.line, documents[0].mark.column
    if not is_manifest(documents[0]):
        give = "the file that the program reads, such as patroni.yml"
        reason = f"a docker-compose file without settings that sengu reads; give {give}"
        return ForeignFileError(*place, reason)
    kinds = unknown_kinds(documents)
    named = ", ".join(
        kinds or dict.fromkeys("".join(document.values("kind")) for document in documents)
    )
    error = ForeignManifestError(
        *place,
        f"a Kubernetes manifest ({named}) without settings that sengu reads; it knows "
        "the operators CloudNativePG, Zalando, Crunchy Data, Percona, Oracle's MySQL, MariaDB, "
        "Spotahome and OpsTree, and workloads with several MySQL, Patroni or Redis pods",
    )
    error.unknown, error.manifests = kinds, pod_manifests(documents, name, text)
    return error


def _of_values(text: str, name: str) -> list[Config]:
    """The configurations of the pods that a chart makes from these values."""
    broken: list[SpecError] = []
    found: list[Config] = []
    for document in documents_in(text, name, []):
        for chart, values in charts_in(document):
            found += _read_or_collect(broken, partial(_of_chart, chart, values))
    if broken and not found:
        raise ForeignFileError(*broken[0].args)
    return with_notes(
        found, [f"{error.file}:{error.line}: not read: {error.message}" for error in broken]
    )


def _of_chart(chart: Chart, values: Directive) -> Iterator[Config]:
    return map(pod_config, chart(values, ""))


def _of_resource(resource: Directive) -> Iterator[Config]:
    return map(pod_config, files_of_pods(resource))
