"""Report a Helm chart that is much older than the release from which its behaviour was read."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Final, NamedTuple

from sengu.experiments.config_files.assembly.kubernetes.pod_files import PodFile
from sengu.experiments.config_files.assembly.text import read_text_or_empty
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.mappings import read_documents
from sengu.experiments.spec.errors import SpecError

_READ_RELEASES: Final = {
    "redis": ("23.1", 20),
    "valkey": ("4.0", 1),
    "redis-cluster": ("13.0", 10),
    "redis-ha": ("4.39", 4),
    "mysql": ("14.0", 11),
    "mariadb": ("23.0", 20),
    "mariadb-galera": ("16.0", 13),
}
"""Heuristic: each chart's release in ``charts.py``, and the first major version taken to be alike.

In Bitnami's charts, three earlier major versions count as alike.
"""

_PAUSES_WRITES: Final = (17, 4, 2)
"""The first ``redis`` chart whose ``prestop-redis.sh`` sends CLIENT PAUSE (commit 0274e44ae4)."""

_PINNED: Final = re.compile(r"[=~^ ]*v?(\d{1,6}(?:\.\d{1,6}){0,2})(?:\.[x*])*(?:[-+][\w.]+)?")
"""A version, or a range within one major version, such as ``17.x`` or ``^17.1.0``."""


class ChartRelease(NamedTuple):
    """The name of a chart, and its version or range of versions; empty where unknown."""

    name: str = ""
    version: str = ""


def find_declared_release(values: Directive) -> ChartRelease:
    """Return what ``Chart.yaml`` beside a values file says of the chart that has these values."""
    file = str(Path(values.mark.source).with_name("Chart.yaml"))
    try:
        documents = read_documents(read_text_or_empty(file), file)
    except SpecError:
        return ChartRelease()

    for metadata in documents[:1]:
        if not values.words:
            return ChartRelease(metadata.text("name"), metadata.text("version"))
        for dependency in metadata.each("dependencies"):
            name = dependency.text("name")
            if (dependency.text("alias") or name) == values.words[0]:
                return ChartRelease(name, dependency.text("version"))
    return ChartRelease()


def mark_old_release(files: Iterable[PodFile], release: ChartRelease) -> Iterator[PodFile]:
    """Yield a chart's files, whose pods get a guess if the chart is old."""
    marked = {}
    for file in files:
        pods = file.pod_set
        guess = _describe_age(release, hands_over=bool(pods and pods.hands_over))
        if pods is None or not guess:
            yield file
            continue

        # The files of one set of pods must still share it.
        if pods not in marked:
            marked[pods] = replace(pods, guesses=(*pods.guesses, guess))
        yield file._replace(pod_set=marked[pods])


def _describe_age(release: ChartRelease, *, hands_over: bool) -> str:
    """Return the guess for a much older chart; empty for any other."""
    pinned = _PINNED.fullmatch(release.version)
    if pinned is None or release.name not in _READ_RELEASES:
        return ""

    read, first_alike = _READ_RELEASES[release.name]
    numbers = tuple(map(int, pinned[1].split(".")))
    if numbers[0] >= first_alike:
        return ""

    guess = f"that chart {release.name} {release.version} behaves like {read}"
    if release.name == "redis" and hands_over and numbers < _PAUSES_WRITES[: len(numbers)]:
        guess += " (before 17.4.2, it does not pause writes for an eviction: hands-over: plain)"
    return guess
