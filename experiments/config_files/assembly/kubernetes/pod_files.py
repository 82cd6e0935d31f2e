"""Synthesise configuration files for pods, so that the ordinary file readers can be reused.

A setting keeps its line in the manifest; a default gets the line of the pod set.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import NamedTuple

from sengu.experiments.config_files.assembly.config import Config, Instance
from sengu.experiments.config_files.assembly.parsing import parse_synthetic
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.lines import read_lines
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.supervision import supervise_pod
from sengu.experiments.config_files.base.values import read_int
from sengu.experiments.config_files.programs.kubernetes.pods import (
    PodSet,
    pod_names,
    read_allowed_zones,
    read_spread,
)
from sengu.experiments.config_files.programs.mysql.reader import MYSQL_FILES
from sengu.experiments.config_files.programs.patroni.reader import PATRONI_FILES
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES
from sengu.experiments.config_files.programs.redis.sentinel_query import SentinelQuery
from sengu.experiments.config_files.programs.redis_cluster.creation import cluster_nodes
from sengu.experiments.config_files.programs.redis_cluster.reader import CLUSTER_NODES
from sengu.experiments.config_files.programs.sentinel.reader import SENTINEL_FILES
from sengu.experiments.spec.errors import Mark
from sengu.models.base.spec.sourced import MAX_HOSTS


class PodFile(NamedTuple):
    """A program's file in one pod, or in every pod of the set if ``pod`` is empty.

    ``is_main_process`` is true if the program's container is known to end with it.
    """

    program: ConfiguredProgram
    root: Directive
    pod_set: PodSet | None = None
    pod: str = ""
    is_main_process: bool = False


def pod_config(file: PodFile) -> Config:
    """Return the configuration of a pod, which sengu treats as a host."""
    mark = file.root.mark
    is_declared = file.pod and (file.pod_set is None or file.program is MYSQL_FILES)
    frequency = file.pod_set.asks_sentinel if file.pod_set else None
    supervision = None
    if file.pod and file.program.started_as:
        name = file.program.started_as[0]
        supervision = supervise_pod(name, mark, is_main_process=file.is_main_process)

    return Config(
        program=file.program,
        name=mark.source,
        root=file.root,
        hosts=(file.pod,) if file.pod else (),
        pod_set=file.pod_set,
        instance=Instance(mark, is_container=True) if is_declared else None,
        sentinel_query=SentinelQuery(mark, frequency) if frequency else None,
        supervision=supervision,
    )


def directive(mark: Mark, *words: object, inside: Iterable[Directive] = ()) -> Directive:
    """Build a synthetic directive."""
    return Directive(tuple(map(str, words)), mark, tuple(inside))


def pod_count(line: Directive | None, default: int) -> int:
    """Return the number of pods; raise SpecError if it is outside the supported range."""
    count = read_int(line, default)
    if line is not None and not 0 < count <= MAX_HOSTS:
        raise line.mark.error(f"{line.words[0]} must be between 1 and {MAX_HOSTS}, not {count}")
    return count


def numbered_pod_set(
    store: str, name: str, section: Directive, key: str, default: int, *, first: int = 0
) -> PodSet:
    """Build a set of numbered pods, reading the count (``key``) and affinity from ``section``."""
    line = section.last(key)
    count = pod_count(line, default)
    is_guess = line is not None and not line.value.isdecimal()
    return PodSet(
        store=store,
        group=name,
        pods=pod_names(name, count, first),
        mark=(line or section).mark,
        name_pattern=rf"{re.escape(name)}-\d+",
        spread=read_spread(section),
        zones=read_allowed_zones(section),
        scale_up_setting="" if is_guess else f"{key}: 3",
        is_guess=is_guess,
    )


def parse_tag_version(image: str) -> str:
    """Return the version at the start of an image's tag, or of a bare tag; empty if it has none."""
    match = re.search(r"(?:^|:)v?(\d+(?:\.\d+)+)[^:/]*$", image.partition("@")[0])
    return match[1] if match else ""


def parse_redis_lines(*texts: Directive | None) -> list[Directive]:
    """Parse these values as ``redis.conf``; each line gets the position of its value."""
    lines = []
    for text in texts:
        if text is not None:
            root = read_lines(text.value, text.mark.source)
            lines += [replace(line, mark=text.mark) for line in root.inside]
    return lines


def mysql_files(pods: PodSet, options: Directive | None, *defaults: str) -> Iterator[PodFile]:
    """Yield a MySQL option file for each pod, with ``defaults`` followed by the user's options."""
    lines = parse_synthetic(MYSQL_FILES, "\n".join(("[mysqld]", *defaults)), pods.mark)
    if options:
        lines += parse_synthetic(MYSQL_FILES, f"[mysqld]\n{options.value}", options.mark)

    root = directive(pods.mark, inside=lines)
    return (PodFile(MYSQL_FILES, root, pods, pod) for pod in pods.pods)


def proxy_files(
    program: ConfiguredProgram, text: str, name: str, section: Directive, key: str
) -> Iterator[PodFile]:
    """Yield a proxy's file for as many pods as ``key`` specifies."""
    pods = numbered_pod_set("", name, section, key, 1)
    root = directive(pods.mark, inside=parse_synthetic(program, text, pods.mark))
    return (PodFile(program, root, pod=pod) for pod in pods.pods)


def patroni_files(pods: PodSet, settings: Iterable[Directive]) -> Iterator[PodFile]:
    """Yield a Patroni file for each pod, adding the pod's name and address to ``settings``."""
    mark = pods.mark
    common = list(settings)
    sections = [section for section in common if section.words[0] == "postgresql"]
    postgresql_settings = [*section.inside for section in sections]

    for pod in pods.pods:
        address = directive(mark, "connect_address", f"{pod}:5432")
        lines = [
            *common,
            directive(mark, "scope", pods.group),
            directive(mark, "name", pod),
            directive(mark, "postgresql", inside=[*postgresql_settings, address]),
        ]
        yield PodFile(PATRONI_FILES, directive(mark, inside=lines), pods, pod)


def redis_files(pods: PodSet, settings: Iterable[Directive]) -> Iterator[PodFile]:
    """Yield a Redis file for each pod. The first pod is the master, and the others replicate it."""
    mark = pods.mark
    first = pods.pods[0]
    per_pod = re.compile(r"(?:replica|slave)(?:of|-announce-.+)|port")
    common = [line for line in settings if not per_pod.fullmatch(line.words[0])]

    for pod in pods.pods:
        replicaof = [] if pod == first else [directive(mark, "replicaof", first, 6379)]
        yield PodFile(REDIS_FILES, directive(mark, inside=[*replicaof, *common]), pods, pod)


def sentinel_files(
    pods: PodSet,
    master: str,
    name: str,
    options: Mapping[str, Directive | int],
    extra: Iterable[Directive] = (),
) -> Iterator[PodFile]:
    """Yield a file for each Sentinel, listing all its peers. An int in ``options`` is a default."""
    mark = pods.mark
    settings = {
        key: directive(mark, key, entry) if isinstance(entry, int) else entry
        for key, entry in options.items()
    }

    quorum = settings.pop("quorum")
    common = [directive(quorum.mark, "sentinel", "monitor", name, master, 6379, quorum.value)]
    for key, entry in settings.items():
        common.append(directive(entry.mark, "sentinel", key, name, entry.value))
    common += extra

    run_ids = {pod: f"{index:040x}" for index, pod in enumerate(pods.pods, 1)}
    for pod, run_id in run_ids.items():
        peers = [
            directive(mark, "sentinel", "known-sentinel", name, peer, 26379, peer_id)
            for peer, peer_id in run_ids.items()
            if peer != pod
        ]
        lines = [directive(mark, "sentinel", "myid", run_id), *common, *peers]
        yield PodFile(SENTINEL_FILES, directive(mark, inside=lines), pods, pod)


def redis_cluster_files(
    pods: PodSet, masters: int, settings: Mapping[str, Iterable[Directive]]
) -> Iterator[PodFile]:
    """Yield the node list of a Redis Cluster, and a file with the ``settings`` of each pod."""
    yield PodFile(CLUSTER_NODES, cluster_nodes(pods.pods, masters, pods.mark), pods)
    enabled = directive(pods.mark, "cluster-enabled", "yes")
    for pod, lines in settings.items():
        yield PodFile(REDIS_FILES, directive(pods.mark, inside=[enabled, *lines]), pods, pod)
