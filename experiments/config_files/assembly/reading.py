"""Read a configuration file: detect its program, parse it, and follow its includes."""

import contextlib
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.compose import read_compose
from sengu.experiments.config_files.assembly.compose_file import is_compose
from sengu.experiments.config_files.assembly.config import TEMPLATE_NOTE, Config, attach_notes
from sengu.experiments.config_files.assembly.embedded import find_embedded, is_manifest
from sengu.experiments.config_files.assembly.kubernetes.chart_versions import (
    find_declared_release,
    mark_old_release,
)
from sengu.experiments.config_files.assembly.kubernetes.charts import CHART_KEYS, Chart, find_charts
from sengu.experiments.config_files.assembly.kubernetes.kustomize import (
    KustomizePatch,
    apply_patches,
)
from sengu.experiments.config_files.assembly.kubernetes.manifests import (
    IS_MANIFEST,
    build_pod_files,
    expand_items,
    find_unknown_kinds,
    parse_documents,
    pod_manifests,
    render_documents,
)
from sengu.experiments.config_files.assembly.kubernetes.pod_files import pod_config
from sengu.experiments.config_files.assembly.non_config import (
    POSTGRESQL_HINT,
    describe_non_config,
    is_postgresql_file,
)
from sengu.experiments.config_files.assembly.parsing import parse_detected
from sengu.experiments.config_files.assembly.programs import (
    PROGRAMS,
    may_be_design_or_profile,
    program_of,
)
from sengu.experiments.config_files.assembly.scripts import is_script, read_script
from sengu.experiments.config_files.assembly.text import read_text
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.mappings import is_yaml, read_documents
from sengu.experiments.config_files.base.placeholders import strip_template
from sengu.experiments.config_files.programs.application.connections.connection import assign_client
from sengu.experiments.config_files.programs.application.reader import APPLICATION_FILES
from sengu.experiments.config_files.programs.consul.reader import CONSUL_SCRIPTS
from sengu.experiments.config_files.programs.mysql.topology import TOPOLOGY_FILES
from sengu.experiments.config_files.programs.mysqlfailover.reader import MYSQLFAILOVER_FILES
from sengu.experiments.spec.contents import is_stream
from sengu.experiments.spec.errors import Mark, SpecError

URL: Final = "URL"
"""The file name used in messages when a connection URL is passed instead of a file."""

MAX_LINES: Final = 100_000
_MAX_NAMED: Final = 3
UNKNOWN: Final = "belongs to no supported program"
SUPPORTED: Final = "sengu reads the files of " + ", ".join(
    program.name for program in PROGRAMS if program.started_as
)
NOISE: Final = re.compile(f"{UNKNOWN}|binary file|is empty|has no connection|a script that")

_FENCE: Final = re.compile(r"\s*```[^\n]*\n(.*)\n```\s*", re.DOTALL)
_PATRONI_KEY: Final = re.compile(r"^restapi:", re.MULTILINE)
_HAS_CONTAINERS: Final = re.compile(
    r"^[\s{\"]*(?:apiVersion|services|image|build)\"?\s*:|[{,]\"(?:apiVersion|services)\":", re.M
)

_IN_SCRIPTS: Final = (MYSQLFAILOVER_FILES, APPLICATION_FILES, CONSUL_SCRIPTS, TOPOLOGY_FILES)
"""Programs whose settings are read from scripts. For other programs, only written files count."""


def assign_clients(configs: Iterable[Config], clients: Iterable[str]) -> list[Config]:
    """Assign these client libraries to the URLs that do not identify one."""
    assigned = [*configs]
    for client in clients:
        for index, config in enumerate(assigned):
            if config.program is APPLICATION_FILES:
                assigned[index] = replace(config, root=assign_client(client, config.root))
    return assigned


class ForeignFileError(SpecError):
    """A file that belongs to no supported program, or has no settings."""

    @property
    def left_out(self) -> str:
        """The line that reports the skipped file and the reason."""
        return f"left out: {self.file} ({self.message.partition(';')[0]})"


class ForeignManifestError(ForeignFileError):
    """A file of manifests without settings; ``unknown`` lists the kinds that might have some."""

    unknown: Sequence[str] = ()
    manifests: Sequence[Config] = ()


def describe_skipped(errors: Iterable[ForeignFileError]) -> list[str]:
    """Describe the skipped files, one per line; group them if many share a reason."""
    by_reason: dict[str, list[ForeignFileError]] = {}
    kinds: dict[str, None] = {}
    for error in errors:
        if isinstance(error, ForeignManifestError):
            kinds |= dict.fromkeys(error.unknown)
        else:
            reason = error.message.partition(";")[0]
            by_reason.setdefault(reason, []).append(error)

    file_count = sum(len(group) for group in by_reason.values())
    if file_count > 2 * _MAX_NAMED:  # group irrelevant files in one line
        irrelevant = []
        for reason in list(by_reason):
            if NOISE.search(reason):
                irrelevant += by_reason.pop(reason)
        by_reason[UNKNOWN] = irrelevant

    lines: list[str] = []
    for reason, group in by_reason.items():
        if len(group) <= _MAX_NAMED:
            lines += (error.left_out for error in group)
        else:
            named = ", ".join(error.file for error in group[:_MAX_NAMED])
            lines.append(f"left out: {named} and {len(group) - _MAX_NAMED} more (each: {reason})")

    if kinds:
        lines.append(f"manifests not read: {', '.join(kinds)}")
    return lines


def read_configs(
    path: str,
    text: str | None = None,
    patches: Sequence[KustomizePatch] = (),
    overrides: Sequence[str] | None = None,
) -> list[Config]:
    """Return the configurations in a file, or an empty list if it may be a design or a profile.

    Args:
        path: the file, or the URL of a data store.
        text: the file's content, if it has already been read.
        patches: the patches that Kustomize applies to the file's resources.
        overrides: the files that Compose merges into this one; defaults to the standard override
            file.

    Raises SpecError if the file is unreadable, truncated or larger than 10 MB, and
    ForeignFileError if it is not the configuration of a known program.
    """
    if "://" in path:
        text = path
        path = URL  # messages must not show its password
    elif text is None:
        text = read_text(Path(path))

    reason = describe_non_config(text, path)
    if reason and not is_yaml(path):
        raise ForeignFileError(path, 0, 0, reason)

    configs = parse_configs(text, path, patches, overrides)
    if configs:
        return configs

    is_code = is_script(text, path) or text.startswith("#!") or path.endswith(".py")
    may_be_design = may_be_design_or_profile(text, path)
    if not is_code and not may_be_design and is_postgresql_file(text):
        raise ForeignFileError(path, 0, 0, POSTGRESQL_HINT)
    if program_of(text, path) is APPLICATION_FILES:
        raise ForeignFileError(path, 0, 0, "the file has no connection to a supported data store")
    if not may_be_design:
        raise ForeignFileError(path, 0, 0, f"{UNKNOWN}; {SUPPORTED}")
    return []


def parse_configs(
    text: str,
    name: str,
    patches: Sequence[KustomizePatch] = (),
    overrides: Sequence[str] | None = None,
) -> list[Config]:
    """Like :func:`read_configs`, but for a text; ``name`` is used in messages."""
    lines = text.count("\n")
    if lines > MAX_LINES:
        is_known = program_of(text[:MAX_LINES], name) or IS_MANIFEST.search(text)
        kind = SpecError if is_known else ForeignFileError
        raise kind(name, 0, 0, f"the file has {lines:,} lines; the limit is {MAX_LINES:,}")

    if fenced := _FENCE.fullmatch(text):
        text = f"\n{fenced[1]}\n"

    if _may_declare_containers(text, name):
        configs = _parse_containers(text, name, patches, overrides)
        if configs is not None:
            return configs
    if _may_be_chart_values(text, name) and (configs := _parse_values(text, name)):
        return configs

    program = program_of(text, name)
    if is_script(text, name) and (configs := read_script(text, name, parse_configs)):
        mentioned = parse_detected(program, text, name) if program in _IN_SCRIPTS else []
        return [*configs, *mentioned]

    if program is None:
        if is_yaml(name) and "values" in Path(name).name and not may_be_design_or_profile(text, ""):
            reason = "values of an unknown Helm chart: pass the output of helm template"
            raise ForeignFileError(name, 1, 1, reason)
        return []

    is_code = text.startswith("#!") or Path(name).name.startswith(("Dockerfile", "Vagrantfile"))
    if is_code and program not in _IN_SCRIPTS:
        reason = f"a script that sengu cannot evaluate; pass the files of {program.name}"
        raise ForeignFileError(name, 1, 1, reason)
    return parse_detected(program, text, name)


def _may_declare_containers(text: str, name: str) -> bool:
    has_structured_name = is_yaml(name) or name.endswith(".json") or is_stream(name)
    is_structured = has_structured_name or IS_MANIFEST.search(text) or text.startswith("{")
    return bool(is_structured and _HAS_CONTAINERS.search(text))


def _may_be_chart_values(text: str, name: str) -> bool:
    if not is_yaml(name) and not is_stream(name):
        return False
    return bool(CHART_KEYS.search(text)) and not _PATRONI_KEY.search(text)


def _parse_containers(
    text: str, name: str, patches: Sequence[KustomizePatch], overrides: Sequence[str] | None
) -> list[Config] | None:
    """Parse a manifest or a Compose file; return None for any other file."""
    errors: list[SpecError] = []
    documents, template = render_documents(text, name, errors)
    manifests: list[Directive] = []
    for document in documents:
        if is_manifest(document):
            manifests.extend(expand_items(document))
    manifests = [apply_patches(manifest, patches) for manifest in manifests]

    if not manifests and errors:
        first = errors[0]
        is_foreign = IS_MANIFEST.search(text) or not re.search(r"\b(?:image|build)\"?:", text)
        if is_foreign:
            raise ForeignFileError(*first.args)
        raise first

    compose_documents = [document for document in documents if is_compose(document)]
    if not manifests and not compose_documents:
        return None

    lines = text.split("\n")
    configs = []
    if compose_documents:
        with contextlib.suppress(SpecError):
            exact = read_documents(strip_template(text).text, name, exact=True)
            if any(is_compose(document) for document in exact):
                compose_documents = exact
        configs = read_compose(compose_documents, lines, overrides=overrides)

    for manifest in manifests:
        configs += _read_collecting_errors(errors, partial(_resource_configs, manifest))
        for embedded in find_embedded(manifest):
            parse = partial(embedded.parse, lines, parse_configs)
            configs += _read_collecting_errors(errors, parse, embedded.mark)

    if configs:
        notes = [f"{name}:{template}: {TEMPLATE_NOTE}"] if template else []
        notes += _describe_errors(errors)
        if kinds := find_unknown_kinds(manifests):
            notes.append(f"{name}: not read: {', '.join(kinds)}")
        return attach_notes(configs + pod_manifests(manifests, name, text), notes)

    if compose_documents and program_of(text, name) not in (None, APPLICATION_FILES):
        return None
    if errors:
        raise ForeignFileError(*errors[0].args)
    raise _no_settings_error(name, manifests or compose_documents, text)


def _describe_errors(errors: Iterable[SpecError]) -> list[str]:
    return [f"{error.file}:{error.line}: not read: {error.message}" for error in errors]


def _read_collecting_errors(
    errors: list[SpecError], read: Callable[[], Iterable[Config]], mark: Mark | None = None
) -> list[Config]:
    """Call a reader, adding any SpecError to ``errors``; ``mark`` relocates the error."""
    try:
        return [*read()]
    except SpecError as error:
        errors.append(mark.error(f"{error.file}, {error.message}") if mark else error)
        return []


def _no_settings_error(name: str, documents: Sequence[Directive], text: str) -> ForeignFileError:
    place = name, documents[0].mark.line, documents[0].mark.column
    if not is_manifest(documents[0]):
        wanted_file = "the file that the program reads, such as patroni.yml"
        reason = f"a Compose file with no supported settings; pass {wanted_file}"
        return ForeignFileError(*place, reason)

    kinds = find_unknown_kinds(documents)
    all_kinds = dict.fromkeys("".join(document.values("kind")) for document in documents)
    named = ", ".join(kinds or all_kinds)
    error = ForeignManifestError(
        *place,
        f"a Kubernetes manifest ({named}) with no supported settings; sengu supports "
        "the operators CloudNativePG, Zalando, Crunchy Data, Percona, Oracle's MySQL, MariaDB, "
        "Spotahome and OpsTree, and workloads with several MySQL, Patroni or Redis pods",
    )
    error.unknown = kinds
    error.manifests = pod_manifests(documents, name, text)
    return error


def _parse_values(text: str, name: str) -> list[Config]:
    """Return the configurations of the pods that a known chart creates from these values."""
    errors: list[SpecError] = []
    configs: list[Config] = []
    for document in parse_documents(text, name, []):
        for chart, values in find_charts(document):
            configs += _read_collecting_errors(errors, partial(_chart_configs, chart, values))

    if errors and not configs:
        raise ForeignFileError(*errors[0].args)
    return attach_notes(configs, _describe_errors(errors))


def _chart_configs(chart: Chart, values: Directive) -> Iterator[Config]:
    files = mark_old_release(chart(values, ""), find_declared_release(values))
    return map(pod_config, files)


def _resource_configs(resource: Directive) -> Iterator[Config]:
    return map(pod_config, build_pod_files(resource))
