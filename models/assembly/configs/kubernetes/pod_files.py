"""Synthesise the configuration files of pods, so that the readers of real files apply.

A setting keeps its line in the manifest; a default gets the line of the pod set.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import NamedTuple

from sengu.models.assembly.configs.config import Config, Instance
from sengu.models.assembly.configs.parsing import parse_synthetic
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.formats.lines import read_lines
from sengu.models.base.files.programs import ConfiguredProgram
from sengu.models.base.files.sourced import MOST_HOSTS
from sengu.models.base.files.values import number
from sengu.models.kubernetes.pods import PodSet, pod_names, read_allowed_zones, read_spread
from sengu.models.mysql.config import MYSQL_FILES
from sengu.models.patroni.config import PATRONI_FILES
from sengu.models.redis.config import REDIS_FILES
from sengu.models.redis_cluster.config import CLUSTER_NODES
from sengu.models.redis_cluster.creation import cluster_nodes
from sengu.models.sentinel.config import SENTINEL_FILES


class PodFile(NamedTuple):
    """The file of a program in one pod; without ``pod``, that of its whole set."""

    program: ConfiguredProgram
    root: Directive
    pod_set: PodSet | None = None
    pod: str = ""


def pod_config(file: PodFile) -> Config:
    """The configuration of a pod, which is a host here."""
    hosts, mark = (file.pod,) if file.pod else (), file.root.mark
    is_declared = file.pod and (file.pod_set is None or file.program is MYSQL_FILES)
    instance = Instance(mark, is_container=True) if is_declared else None
    return Config(file.program, mark.source, file.root, (), hosts, file.pod_set, instance=instance)


def directive(mark: Mark, *words: object, inside: Iterable[Directive] = ()) -> Directive:
    """Build a synthetic directive."""
    return Directive(tuple(map(str, words)), mark, tuple(inside))


def pod_count(found: Directive | None, default: int) -> int:
    """The number of pods; raises SpecError for a number that no design can have."""
    count = number(found, default)
    if found is not None and not 0 < count <= MOST_HOSTS:
        raise found.mark.error(f"{found.words[0]} is {count}; from 1 to {MOST_HOSTS} are simulated")
    return count


def pods_named(
    store: str, name: str, about: Directive, key: str, default: int, *, first: int = 0
) -> PodSet:
    """A set of numbered pods: ``key`` gives their count, its section their anti-affinity."""
    found = about.last(key)
    return PodSet(
        store,
        name,
        pod_names(name, pod_count(found, default), first),
        (found or about).mark,
        called=rf"{re.escape(name)}-\d+",
        apart=read_spread(about),
        zones=read_allowed_zones(about),
        more=f"{key}: 3" if found is None or found.value.isdecimal() else "",
        is_guess=found is not None and not found.value.isdecimal(),
    )


def lines_in(*texts: Directive | None) -> list[Directive]:
    """The lines of ``redis.conf`` that these values hold, each at the place of its value."""
    return [
        replace(line, mark=text.mark)
        for text in filter(None, texts)
        for line in read_lines(text.value, text.mark.source).inside
    ]


def mysql(pods: PodSet, options: Directive | None, *defaults: str) -> Iterator[PodFile]:
    """MySQL in each pod, with these defaults and then the user's option file."""
    lines = parse_synthetic(MYSQL_FILES, "\n".join(("[mysqld]", *defaults)), pods.mark)
    if options:
        lines += parse_synthetic(MYSQL_FILES, f"[mysqld]\n{options.value}", options.mark)
    return (
        PodFile(MYSQL_FILES, directive(pods.mark, inside=lines), pods, pod) for pod in pods.pods
    )


def copies(
    program: ConfiguredProgram, text: str, name: str, about: Directive, key: str
) -> Iterator[PodFile]:
    """A proxy with this file in as many pods as ``key`` says."""
    pods = pods_named("", name, about, key, 1)
    root = directive(pods.mark, inside=parse_synthetic(program, text, pods.mark))
    return (PodFile(program, root, None, pod) for pod in pods.pods)


def patroni(pods: PodSet, settings: Iterable[Directive]) -> Iterator[PodFile]:
    """Patroni in each pod, with these sections beside its name and address."""
    mark, common = pods.mark, [*settings]
    for pod in pods.pods:
        own = directive(
            mark, "postgresql", inside=[directive(mark, "connect_address", f"{pod}:5432")]
        )
        said = [section for section in common if section.words[0] == "postgresql"]
        own = replace(
            own, inside=(*(line for section in said for line in section.inside), *own.inside)
        )
        lines = [*common, directive(mark, "scope", pods.group), directive(mark, "name", pod), own]
        yield PodFile(PATRONI_FILES, directive(mark, inside=lines), pods, pod)


def redis(pods: PodSet, settings: Iterable[Directive]) -> Iterator[PodFile]:
    """Redis in each pod: all follow the first one."""
    mark, first = pods.mark, pods.pods[0]
    own = re.compile(r"(?:replica|slave)(?:of|-announce-.+)|port")
    common = [line for line in settings if not own.fullmatch(line.words[0])]
    for pod in pods.pods:
        follows = [] if pod == first else [directive(mark, "replicaof", first, 6379)]
        yield PodFile(REDIS_FILES, directive(mark, inside=[*follows, *common]), pods, pod)


def sentinels(
    pods: PodSet,
    master: str,
    name: str,
    options: Mapping[str, Directive | int],
    more: Iterable[Directive] = (),
) -> Iterator[PodFile]:
    """A Sentinel in each pod, which knows all others; a number among ``options`` is a default."""
    mark = pods.mark
    said = {
        key: directive(mark, key, entry) if isinstance(entry, int) else entry
        for key, entry in options.items()
    }
    quorum = said.pop("quorum")
    common = [directive(quorum.mark, "sentinel", "monitor", name, master, 6379, quorum.value)]
    common += (
        directive(entry.mark, "sentinel", key, name, entry.value) for key, entry in said.items()
    )
    common += more
    ids = {entry: f"{place:040x}" for place, entry in enumerate(pods.pods, 1)}
    for pod, own in ids.items():
        others = (
            directive(mark, "sentinel", "known-sentinel", name, entry, 26379, known_as)
            for entry, known_as in ids.items()
            if entry != pod
        )
        lines = [directive(mark, "sentinel", "myid", own), *common, *others]
        yield PodFile(SENTINEL_FILES, directive(mark, inside=lines), pods, pod)


def redis_cluster(pods: PodSet, masters: int) -> PodFile:
    """Return the nodes of a Redis Cluster in these pods."""
    return PodFile(CLUSTER_NODES, cluster_nodes(pods.pods, masters, pods.mark), pods)
