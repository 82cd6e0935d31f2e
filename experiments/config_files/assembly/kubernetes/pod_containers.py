"""The containers of a workload's pods: their images, volumes, variables and programs.

Sources: the Kubernetes API reference (``PodSpec``, ``Volume``, ``EnvVar``, ``Service``), and
"StatefulSets" in its manual (ordinals, pod labels, stable network IDs).
"""

import posixpath
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.config import Config, Instance
from sengu.experiments.config_files.assembly.container_supervision import supervise_pod_container
from sengu.experiments.config_files.assembly.dockerfile import Image, read_dockerfile
from sengu.experiments.config_files.assembly.embedded import read_entries, scalar_lines
from sengu.experiments.config_files.assembly.kubernetes.manifests import Manifest
from sengu.experiments.config_files.assembly.kubernetes.operators import resource_name
from sengu.experiments.config_files.assembly.kubernetes.pod_files import numbered_pod_set
from sengu.experiments.config_files.assembly.parsing import parse_synthetic
from sengu.experiments.config_files.assembly.paths import shared_path_depth
from sengu.experiments.config_files.assembly.processes import (
    TOOLS,
    ContainerPrograms,
    parse_image_release,
    split_image,
)
from sengu.experiments.config_files.assembly.text import read_text_or_empty
from sengu.experiments.config_files.base.containers import Container, Mount
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.gaps import report_gap, unevaluated_gap
from sengu.experiments.config_files.base.shell.files import Span, Text, lines_at
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.kubernetes.pods import get_labels
from sengu.experiments.config_files.programs.mysql.reader import MYSQL_FILES
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES
from sengu.experiments.config_files.programs.sentinel.reader import SENTINEL_FILES
from sengu.experiments.spec.errors import Mark

_SERVERS: Final = re.compile(r"(?:redis|valkey|mysql|mariadb)(?:-\w+)?|.*(?:patroni|spilo).*")
"""Images that run a data store even without settings; other images may just have a similar name."""

_SIGNATURES: Final = (
    (SENTINEL_FILES, r"^(?:26379 |\d{4,5}(?<!6379) )?/(?:\S*-)?sentinel |^26379 /"),
    (REDIS_FILES, r"\b6379 /.*(?:redis|valkey)|^/(?:redis|valkey)(?:-server|-master|-slave)? "),
    (MYSQL_FILES, r"\b3306 .*(?:mysql|maria|galera)"),
)
"""Patterns of ``PORTS /NAME IMAGE`` that identify a program whose command is in the image."""

_IMPLIED: Final = (
    (REDIS_FILES, r"\b16379 ", "cluster-enabled yes"),
    (MYSQL_FILES, r"\b4567 |/\S*galera", "[mysqld]\nwsrep_on=ON"),
)
"""Settings implied by the bus port of Redis Cluster, and by Galera's port or name."""

_READ_ONLY_VOLUMES: Final = ("configMap", "secret", "projected", "downwardAPI")
_POD_VOLUMES: Final = ("emptyDir", "ephemeral", *_READ_ONLY_VOLUMES)
"""The kinds of volume that keep no data beyond the life of their pod."""

_WEB_PORTS: Final = {"80", "443", "3000", "5000", "8000", "8080"}


class Workload:
    """A StatefulSet, Deployment, Job or similar, with access to the other manifests and files.

    Attributes:
        spec: the pod specification.
        pod_set: the workload's pods. If a Deployment has only one pod, that pod takes the
            Deployment's name.
    """

    def __init__(
        self,
        manifest: Manifest,
        others: Mapping[tuple[str, str], Sequence[Manifest]],
        files: Sequence[str],
    ) -> None:
        self.root = manifest.root
        self.source = manifest.name
        self._lines = manifest.lines
        self._others = others
        self._files = files
        self._skipped: dict[Mark, list[tuple[str, Mark]]] = {}  # by container

        self.name = resource_name(manifest.root)
        self.kind = manifest.root.text("kind")
        self.namespace = manifest.root.text("metadata", "namespace")
        self._template = manifest.root.at("spec", "template") or manifest.root
        self.spec = self._template.section("spec")
        self.image = self.spec.text("containers", "image")

        pods = numbered_pod_set("", self.name, manifest.root.section("spec"), "replicas", 1)
        is_single = len(pods.pods) == 1 and self.kind != "StatefulSet"
        pattern = rf"{re.escape(self.name)}-(?:\d+|(?:\w+-)?\w{{5}})"
        names = (self.name,) if is_single else pods.pods
        self.pod_set = replace(pods, pods=names, name_pattern=pattern)

    @cached_property
    def container_marks(self) -> set[Mark]:
        """The positions of all directives in the container definitions of any workload."""
        roots = (manifest.root for manifests in self._others.values() for manifest in manifests)
        containers = (
            line for root in roots for line in root.everywhere() if line.words == ("containers",)
        )
        return {line.mark for container in containers for line in container.everywhere()}

    def select_pods(self, service: Directive) -> list[str]:
        """Return the pods that a Service selects."""
        selector = get_labels(service, "spec", "selector")
        if not selector:
            return []

        shared_labels = get_labels(self._template, "metadata", "labels")
        selected = []
        for pod in self.pods:
            labels = shared_labels | {"statefulset.kubernetes.io/pod-name": pod}
            if selector.items() <= labels.items():
                selected.append(pod)
        return selected

    @property
    def pods(self) -> tuple[str, ...]:
        """The names of the workload's pods."""
        return self.pod_set.pods

    @property
    def has_lasting_volume(self) -> bool:
        """Whether any volume may keep data when a pod is deleted."""
        kinds = {line.words[0] for volume in self.spec.each("volumes") for line in volume.inside}
        claims = self.root.section("spec", "volumeClaimTemplates")
        return bool(claims.inside or claims.value or kinds - {"name", *_POD_VOLUMES})

    @cached_property
    def first_pod_containers(self) -> list[ContainerPrograms]:
        """The containers of the workload's first pod."""
        return [*self._start_containers(self.pods[0])]

    @cached_property
    def programs(self) -> list[Config]:
        """The configuration of each program in the workload's first pod."""
        configs: list[Config] = []
        for processes in self.first_pod_containers:
            configs.extend(self._build_configs(processes))
        return configs

    def configs(self) -> list[Config]:
        """Return the configuration of each program in each pod."""
        configs = list(self.programs)
        for pod in self.pods[1:]:
            for processes in self._start_containers(pod):
                configs.extend(self._build_configs(processes))
        return configs

    def _build_configs(self, processes: ContainerPrograms) -> Iterator[Config]:
        entry = processes.container.service
        image = processes.container.image
        ports = {port.text("containerPort") for port in entry.each("ports")}
        name = image.rpartition("/")[2]
        label = f"{image} {entry.text('name')}"

        # Sentinels often use port 5000 too, so inline settings outweigh the ports.
        is_web = ports and ports <= _WEB_PORTS and not processes.inline_configs
        is_tool = TOOLS.search(label) or "operator" in name or is_web
        if entry.words != ("containers",) or is_tool or not image:
            return

        signature = " ".join((*sorted(ports), f"/{entry.text('name')}", image))
        if not processes.inline_configs and all(program.store for program in processes.programs):
            evident = [program for program, pattern in _SIGNATURES if re.search(pattern, signature)]
            is_proxy = re.search("proxy|router|scale", label)
            if evident and not is_proxy:
                processes.programs = evident[:1]

        release = parse_image_release(entry.text("image"), entry.section("image"))
        scripts = tuple({command.mark.source: None for command in processes.container.commands})
        instance = Instance(self.pod_set.mark, release=release, is_container=True, inputs=scripts)
        is_server = ports & {"3306", "6379", "26379"} or _SERVERS.fullmatch(name)

        for config in processes.configs(instance):
            for subject, mark in self._skipped.get(entry.mark, ()):
                gap = unevaluated_gap(subject, mark, "pass that object too")
                report_gap(replace(gap, scope=(self.source,)))

            implied = _parse_implied_settings(config, signature, entry.mark)
            root = replace(config.root, inside=implied + config.root.inside)
            if root.inside or is_server or not config.program.store:
                supervision = supervise_pod_container(processes.container, config.program)
                yield replace(config, root=root, supervision=supervision)

    def _start_containers(self, pod: str) -> Iterator[ContainerPrograms]:
        """Evaluate a pod's containers in order; each sees what earlier ones wrote to volumes."""
        volumes = {
            line.text("name"): dict(self._read_volume(line)) for line in self.spec.each("volumes")
        }
        init_containers: list[Container] = []
        for entry in (*self.spec.each("initContainers"), *self.spec.each("containers")):
            image = self._find_image(entry.text("image"))
            mounts = []
            for line in entry.each("volumeMounts"):
                volume = volumes.setdefault(line.text("name"), {})
                inner = posixpath.normpath(f"/{line.text('subPath')}").rstrip("/")
                target = line.text("mountPath").rstrip("/")
                mounts.append((volume, inner, target))
                image.files.written |= _move_files(volume, inner, target)

            container = self._build_container(entry, image, pod, tuple(init_containers))
            if entry.words == ("initContainers",):
                init_containers.append(container)
            processes = ContainerPrograms(container, (pod,), self._lines)

            written = container.written_files()
            for volume, inner, target in mounts:
                volume.update(_move_files(written, target, inner))
            yield processes

    def _list_mounts(self, entry: Directive) -> Iterator[Mount]:
        """Yield the file systems of a container. That of its image is new at each start."""
        yield Mount("/", entry.mark, entry.text("name"), is_temporary=True)

        volumes = {volume.text("name"): volume for volume in self.spec.each("volumes")}
        for line in entry.each("volumeMounts"):
            volume = volumes.get(line.text("name"))
            kinds = {kind.words[0] for kind in volume.inside} if volume else set()
            is_projected = not kinds.isdisjoint(_READ_ONLY_VOLUMES)
            yield Mount(
                target=posixpath.normpath(line.text("mountPath")),
                mark=line.mark,
                source=posixpath.join(line.text("name"), line.text("subPath")),
                is_read_only=is_projected or is_enabled(line.last("readOnly")),
                is_temporary=not kinds.isdisjoint(_POD_VOLUMES),
            )

    def _build_container(
        self, entry: Directive, image: Image, pod: str, before: Sequence[Container]
    ) -> Container:
        variables = self._read_variables(entry, image, pod)

        def expand(line: Directive) -> Span:
            return Span(_expand_variables(line.value, variables), line.mark)

        command = [expand(line) for line in entry.each("command")]
        arguments = [expand(line) for line in entry.each("args")]
        start = [*command, *arguments]
        if not command:
            start = [*image.entrypoint, *(arguments or image.command)]

        base = split_image(image.base or entry.text("image"))[0]
        directory = entry.text("workingDir") or image.directory
        mounts = [*self._list_mounts(entry)]
        return Container(entry, base, variables, image.files, directory, start, mounts, before)

    def _read_variables(self, entry: Directive, image: Image, pod: str) -> dict[str, Directive]:
        """Return a container's environment: the image's, then ``envFrom``, then ``env``."""
        variables = {"HOSTNAME": _make_directive(entry, "HOSTNAME", pod)} | image.variables

        for source in entry.each("envFrom"):
            config_map = source.last("configMapRef")
            if config_map and not self._find_manifest(config_map):
                subject = f"the ConfigMap {config_map.text('name')}, which was not found"
                self._skipped.setdefault(entry.mark, []).append((subject, source.mark))
            for line in self._read_entries(config_map or source.section("secretRef")):
                variables[source.text("prefix") + line.words[0]] = line

        for line in entry.each("env"):
            name = line.text("name")
            value_line = line.last("value") or self._resolve_value_from(line, pod)
            value = _expand_variables(value_line.value, variables)
            variables[name] = _make_directive(value_line, name, value)
        return variables

    def _resolve_value_from(self, variable: Directive, pod: str) -> Directive:
        """Evaluate ``valueFrom``. A pod's name is used in place of its IP address."""
        source = next(iter(variable.inside_of("valueFrom")), variable)
        for entry in self._read_entries(source):
            if entry.words[0] == source.text("key"):
                return entry

        fields = {
            "metadata.name": pod,
            "status.podIP": pod,
            "metadata.namespace": self.namespace or "default",
            "metadata.labels['apps.kubernetes.io/pod-index']": pod.rpartition("-")[2],
        }
        unknown = "" if source is variable else f"${{{variable.text('name')}}}"
        value = fields.get(source.text("fieldPath"), unknown)
        return _make_directive(source, "value", value)

    def _find_manifest(self, reference: Directive) -> Manifest | None:
        """Return the nearest ConfigMap or Secret that matches a reference."""
        kind = "Secret" if "".join(reference.words[:1]).startswith("secret") else "ConfigMap"
        key = kind, reference.text("name") or reference.text("secretName")
        candidates = self._others.get(key, ())
        return max(
            candidates, key=lambda other: shared_path_depth(other.name, self.source), default=None
        )

    def _read_entries(self, reference: Directive) -> list[Directive]:
        manifest = self._find_manifest(reference)
        return read_entries(manifest.root) if manifest else []

    def _read_volume(self, volume: Directive) -> Iterator[tuple[str, Text]]:
        """Yield the files of a volume.

        If its ConfigMap is missing, use the repository files that the workload mentions.
        """
        parts = (volume, *volume.section("projected").each("sources"))
        sources = (part.last("configMap") or part.last("secret") for part in parts)
        for source in filter(None, sources):
            data: dict[str, Text] = {}
            if manifest := self._find_manifest(source):
                for entry in read_entries(manifest.root):
                    data[entry.words[0]] = scalar_lines(entry.value, entry.mark, manifest.lines)
            elif source.words == ("configMap",):
                data = dict(self._read_mentioned_files())

            paths = {item.text("key"): item.text("path") for item in source.each("items")}
            for key in paths or data:
                if key in data:
                    yield f"/{paths.get(key, key)}", data[key]

    def _read_mentioned_files(self) -> Iterator[tuple[str, Text]]:
        words = " ".join(line.value for line in self.spec.everywhere())
        names = {*re.findall(r"[\w-]+\.[\w.]+", words)}
        mentioned = (file for file in self._files if Path(file).name in names)
        for file in self._sort_by_proximity(mentioned):
            lines = lines_at(read_text_or_empty(file), Mark(file, 1, 1), numbered=True)
            yield Path(file).name, lines

    def _sort_by_proximity(self, files: Iterable[str]) -> list[str]:
        """Sort files by their proximity to the workload, nearest last."""
        return sorted(files, key=lambda file: shared_path_depth(file, self.source))

    def _find_image(self, reference: str) -> Image:
        """Return the image built by the Dockerfile whose directory best matches the image name."""
        name = split_image(reference)[0]
        dockerfiles = (file for file in self._files if file.endswith("Dockerfile"))
        files = [Path(file) for file in self._sort_by_proximity(dockerfiles)]
        matching = [file for file in files if name.endswith(file.absolute().parent.name.lower())]
        if not matching:
            return Image()

        file = max(reversed(matching), key=lambda file: len(file.parent.name))
        image = read_dockerfile(file, file.parent, {})
        base, _ = split_image(image.base)
        return Image() if base == name else image


def _parse_implied_settings(config: Config, signature: str, mark: Mark) -> tuple[Directive, ...]:
    texts = []
    for program, pattern, text in _IMPLIED:
        if program is config.program and re.search(pattern, signature):
            texts.append(text)
    return parse_synthetic(config.program, "\n".join(texts), mark) if texts else ()


def _make_directive(source: Directive, *words: str) -> Directive:
    return Directive(words, source.mark)


def _move_files(files: dict[str, Text], old: str, new: str) -> dict[str, Text]:
    """Return the files at or below the path ``old``, relocated to ``new``."""
    below = (path for path in files if f"{path}/".startswith(f"{old}/"))
    return {new + path.removeprefix(old): files[path] for path in below}


def _expand_variables(text: str, variables: dict[str, Directive]) -> str:
    """Replace ``$(NAME)``, as the kubelet does."""

    def substitute(reference: re.Match[str]) -> str:
        variable = variables.get(reference[1])
        return variable.value if variable else reference[0]

    return re.sub(r"\$\((\w+)\)", substitute, text)
