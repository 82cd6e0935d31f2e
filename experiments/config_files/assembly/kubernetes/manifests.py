"""Split a Kubernetes file into documents, and parse only the relevant kinds.

Rendered output can hold megabytes of schemas and permissions, so a document is parsed only if its
kind may describe a data store. An invalid document does not prevent the others from being read.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.interpolation import interpolate_directive
from sengu.experiments.config_files.assembly.kubernetes.chart_versions import (
    ChartRelease,
    mark_old_release,
)
from sengu.experiments.config_files.assembly.kubernetes.charts import (
    Chart,
    find_charts,
    read_release_charts,
)
from sengu.experiments.config_files.assembly.kubernetes.helm import render
from sengu.experiments.config_files.assembly.kubernetes.helm_chart import (
    ChartFiles,
    find_chart_directory,
)
from sengu.experiments.config_files.assembly.kubernetes.operators import (
    RESOURCES,
    kind_of,
    resource_name,
    translate_resource,
)
from sengu.experiments.config_files.assembly.kubernetes.pod_files import PodFile, directive
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.mappings import read_documents
from sengu.experiments.config_files.base.placeholders import strip_template
from sengu.experiments.config_files.base.shell.files import Text, join_lines
from sengu.experiments.config_files.programs.kubernetes.reader import MANIFESTS
from sengu.experiments.spec.errors import Mark, SpecError

IS_MANIFEST: Final = re.compile(r"^kind *: *['\"]?(\w+)", re.MULTILINE)
_DOCUMENT_START: Final = re.compile(r"^(?=---(?:\s|$))", re.MULTILINE)

_IRRELEVANT_KINDS: Final = re.compile(
    r"CustomResourceDefinition|Namespace|ServiceAccount|(?:Cluster)?Role(?:Binding)?|NetworkPolicy"
    r"|\w+WebhookConfiguration|Endpoints|Ingress|PersistentVolume(?:Claim)?|StorageClass"
    r"|PriorityClass|ResourceQuota|LimitRange|HorizontalPodAutoscaler|(?:Pod|Service)Monitor"
    r"|PrometheusRule|Certificate|(?:Cluster)?Issuer|(?:Sealed|External)Secret|(?:Scheduled)?Backup"
    r"|(?:Helm|OCI|Git)Repository"
)
"""Kinds that do not affect a simulated failover."""

_SEARCHED_KINDS: Final = re.compile(
    r"ConfigMap|Secret|\w*List|Pod|(?:Cron)?Job|Deployment|DaemonSet|PodDisruptionBudget"
    r"|OperatorConfiguration|StatefulSet|Pooler|Service|DeploymentConfig|Replica(?:Set|tionController)"
)
"""Kinds that are searched for settings."""

_POD_KINDS: Final = "ConfigMap|Secret|Service|Pod|Job|StatefulSet|Deployment.*|Replica.+"
_WORKLOADS: Final = "StatefulSet|Deployment.*|Replica(?:Set|tionController)|Job"
_RELEASES: Final = ("HelmRelease", "HelmChart", "Application")
_PATCHES: Final = ("patches", "patchesStrategicMerge", "patchesJson6902", "replicas", "helmCharts")
_OPERATOR_KEYS: Final = re.compile(r"enable_pod_antiaffinity|enable_patroni_failsafe_mode")
_STORE_IMAGES: Final = re.compile(r"redis|valkey|sentinel|cloudnative-pg")


@dataclass(frozen=True)
class Manifest(Config):
    """A workload, or an object that a workload may refer to.

    ``lines`` holds the text of the manifest's file.
    """

    lines: Sequence[str] = ()

    @cached_property
    def key(self) -> tuple[str, str]:
        """The object's kind and name."""
        return self.root.text("kind"), self.root.text("metadata", "name")


def pod_manifests(resources: Iterable[Directive], name: str, text: str) -> list[Config]:
    """Return the workloads in a file, and the objects that they may refer to."""
    lines = text.split("\n")
    manifests: list[Config] = []
    for resource in resources:
        is_relevant = re.fullmatch(_POD_KINDS, resource.text("kind")) and resource.last("metadata")
        # The pods and ReplicaSets of a running workload are counted with that workload.
        is_owned = re.fullmatch(_WORKLOADS, resource.text("metadata", "ownerReferences", "kind"))
        if is_relevant and not is_owned:
            manifests.append(Manifest(MANIFESTS, name, resource, lines=lines))
    return manifests


def render_documents(
    text: str, name: str, unread: list[SpecError]
) -> tuple[list[Directive], int | None]:
    """Return the documents of a file, and the line number of the first unresolved template tag."""
    kinds = IS_MANIFEST.findall(text)
    is_irrelevant = bool(kinds) and all(_IRRELEVANT_KINDS.fullmatch(kind) for kind in kinds)
    output = render(text, name, report_gaps=not is_irrelevant)
    if not output:
        return _parse_unrendered(text, name, unread)

    errors: list[SpecError] = []
    parsed = parse_documents(join_lines(output), name, errors)
    documents = [_restore_source_lines(document, output) for document in parsed]
    start = Mark(name, 1, 1)
    if not errors:
        return documents or [_make_stub(start, "List")], _find_unresolved_line(output)

    if directory := find_chart_directory(name):
        ChartFiles(directory).report_unevaluated("a template whose output is not valid YAML", start)
    return _parse_unrendered(text, name, unread)


def _find_unresolved_line(output: Text) -> int | None:
    for line in output:
        if re.match(r"(?!.*checksum).*<value>", line.text):
            return line.mark.line
    return None


def _parse_unrendered(
    text: str, name: str, unread: list[SpecError]
) -> tuple[list[Directive], int | None]:
    """Like `render_documents`, but strip any template tags instead of evaluating them."""
    # Flux and envsubst fill in the default of a variable that the cluster does not set.
    with_defaults = re.sub(r"(?m)(?<=: )\"?\$\{\w+:[-=](\d+)\}\"?$", r"\1", text)
    stripped, template_line = strip_template(with_defaults)
    documents = list(parse_documents(stripped, name, unread))

    # A template often wraps the whole file in a condition.
    if not documents:
        with_conditionals = strip_template(text, keep_conditionals=True).text
        documents = list(parse_documents(with_conditionals, name, unread))
    return documents, template_line


def _make_stub(mark: Mark, kind: str) -> Directive:
    return directive(mark, inside=[directive(mark, "apiVersion"), directive(mark, "kind", kind)])


def _restore_source_lines(line: Directive, output: Text) -> Directive:
    output_line = output[min(line.mark.line, len(output)) - 1]
    mark = replace(line.mark, line=output_line.mark.line)
    children = tuple(_restore_source_lines(child, output) for child in line.inside)
    return Directive(line.words, mark, children)


def expand_items(manifest: Directive) -> list[Directive]:
    """Expand a ``List`` or an OpenShift template into its objects; return others unchanged."""
    values = {
        line.text("name"): line.text("value") or line.text("name").lower()
        for line in manifest.each("parameters")
    }
    objects = (interpolate_directive(line, values) for line in manifest.each("objects"))
    return [*manifest.each("items"), *objects] or [manifest]


def parse_documents(text: str, name: str, errors: list[SpecError]) -> Iterator[Directive]:
    """Yield the documents of a file, and append any syntax errors to ``errors``."""
    offset = 0
    for part in _DOCUMENT_START.split(text):
        kind = IS_MANIFEST.search(part)
        if kind is not None and _IRRELEVANT_KINDS.fullmatch(kind[1]):
            yield _make_stub(Mark(name, offset + 1, 1), kind[1])
        else:
            try:
                yield from read_documents(part, name, offset)
            except SpecError as error:
                errors.append(error)
        offset += part.count("\n")


def build_pod_files(resource: Directive) -> Iterator[PodFile]:
    """Yield the files of a resource's pods, or the resource itself if it configures other pods."""
    yield from translate_resource(resource)

    release = resource.text("spec", "releaseName") or resource_name(resource)
    for chart, values, pinned in _find_release_charts(resource):
        yield from mark_old_release(chart(values, release), pinned)

    if _affects_other_pods(resource):
        yield PodFile(MANIFESTS, resource)


def _affects_other_pods(resource: Directive) -> bool:
    kind = resource.text("kind")
    if kind in ("PodDisruptionBudget", "StatefulSet", "Pooler"):
        return True

    settings = [line.words for line in resource.everywhere() if line.words]
    images = (words[-1] for words in settings if words[0] == "image")
    if kind == "Deployment" and any(_STORE_IMAGES.search(image) for image in images):
        return True
    return any(_OPERATOR_KEYS.fullmatch(words[0]) for words in settings)


def _find_release_charts(resource: Directive) -> Iterator[tuple[Chart, Directive, ChartRelease]]:
    if resource.text("kind") not in _RELEASES:
        return
    for pinned, release_values in read_release_charts(resource):
        for chart, values in find_charts(release_values, pinned.name):
            yield chart, values, pinned


def find_unknown_kinds(documents: Iterable[Directive]) -> list[str]:
    """List the distinct kinds that are not read but could change a result."""
    kinds: dict[str, None] = {}
    for document in documents:
        kind = document.text("kind")
        is_standard = _IRRELEVANT_KINDS.fullmatch(kind) or _SEARCHED_KINDS.fullmatch(kind)
        if kind in ("Kustomization", "Component"):
            if any(map(document.last, _PATCHES)):
                kinds["patches of a Kustomization: pass the output of kubectl kustomize"] = None
        elif kind in _RELEASES:
            if not any(_find_release_charts(document)):
                kinds[f"{kind}s of unsupported charts"] = None
        elif not is_standard and kind_of(document) not in RESOURCES:
            kinds[kind] = None

        kinds |= dict.fromkeys(find_unknown_kinds(document.each("items")))
    return [*kinds]
