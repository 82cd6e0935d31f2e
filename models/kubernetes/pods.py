"""The pods that a resource or a chart makes, and what it says of where they may stand.

Source: "Assigning Pods to Nodes" and "Pod Topology Spread Constraints" in the manual of Kubernetes.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final, Literal

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark

ZONE: Final = "topology.kubernetes.io/zone"
NODE: Final = "kubernetes.io/hostname"
_ZONES: Final = (ZONE, "failure-domain.beta.kubernetes.io/zone", "topology.gke.io/zone")

Firmness = Literal["required", "preferred"]
Apart = tuple[tuple[str, Firmness], ...]
"""The labels of nodes in which pods are to differ, each with how firmly."""

PREFERS_NODES: Final[Apart] = ((NODE, "preferred"),)

_USUAL_KEYS: Final = (
    r"\w*(?:[iI]mage|[lL]abels|[aA]nnotations|[sS]ecurityContext|[sS]ecret|[pP]ort)\w*"
    r"|\w*[aA]ffinity\w*|topologySpreadConstraints|nodeSelector|tolerations|\w*[pP]riorityClass\w*"
    r"|resources\w*|service(?:Account\w*)?|rbac|networkPolicy|metrics|exporter|monitoring|auth|tls"
    r"|\w*[nN]ameOverride|global|enabled|persist\w+|storage|volume\w*|extraVolume\w+|sidecars"
    r"|init[cC]ontainers|pdb|podDisruptionBudget|sysctl\w*"
)
"""Keys that most charts and operators share: those of placement are read, the others harmless.

Compared with the sources that ``charts.py`` and ``operators.py`` name. Environment variables are
not harmless: ``SPILO_CONFIGURATION``, for one, holds Patroni's settings.
"""


@dataclass(frozen=True, eq=False)
class PodSet:
    """Pods that are copies of each other.

    Attributes:
        store: the kind of data store that they belong to, ``group`` which one of that kind.
        pods: their names; that of the first primary before all.
        mark: where the file says how many they are.
        called: the pattern of their names in a cluster that runs.
        apart: what keeps them from each other.
        zones: the only ones in which they may stand, if any are said.
        remedy: what to write so that each has a node of its own.
        more: what to write for three of them.
        hands_over: how a master is handed over before its pod is evicted, as a design says it.
        labels: by which a disruption budget finds them; ``budget``: one that their file has.
        is_guess: whether a template leaves their number open.
        unsimulated: what their file says that could change an answer.
        dropped: values that their chart does not pass on.
        parallel_start: the value by which they start together, each without its last role.
        guesses: what was assumed to read them; ``uncertain``: the same of their kind.
    """

    store: str
    group: str
    pods: tuple[str, ...]
    mark: Mark
    called: str
    apart: Apart = ()
    zones: tuple[Directive, ...] = ()
    remedy: str = f"podAntiAffinity that is required, with topologyKey: {NODE}"
    more: str = ""
    hands_over: str = ""
    labels: Mapping[str, str] = field(default_factory=dict)
    budget: Directive | None = None
    is_guess: bool = False
    unsimulated: tuple[str, ...] = ()
    dropped: tuple[Directive, ...] = ()
    parallel_start: Directive | None = None
    guesses: tuple[str, ...] = ()
    uncertain: tuple[str, ...] = ()

    @property
    def in_zones(self) -> bool:
        """Whether they are spread over zones, if there is room."""
        return any(key in _ZONES for key, _ in self.apart)


def numbered(name: str, count: int, first: int = 0) -> tuple[str, ...]:
    """The names of pods as a StatefulSet gives them."""
    return tuple(f"{name}-{number}" for number in range(first, first + count))


def kept_apart(about: Directive | None) -> Apart:
    """What the anti-affinity and the spread constraints anywhere in it ask for."""
    return tuple(_asked(about.everywhere())) if about is not None else ()


def _asked(lines: Iterable[Directive]) -> Iterator[tuple[str, Firmness]]:
    for line in lines:
        name = "".join(line.words[:1])
        if name == "topologySpreadConstraints" and (key := line.last("topologyKey")):
            is_firm = line.values("whenUnsatisfiable") != ("ScheduleAnyway",)
            yield key.value, "required" if is_firm else "preferred"
        for term in line.inside if name.lower().endswith("podantiaffinity") else ():
            is_firm = term.words[0].startswith("required")
            for key in (inner for inner in term.everywhere() if inner.words[0] == "topologyKey"):
                yield key.value, "required" if is_firm else "preferred"


def pinned_to(about: Directive) -> tuple[Directive, ...]:
    """The zones that a ``nodeSelector`` or a required ``nodeAffinity`` in it allows."""
    found: dict[str, Directive] = {}
    for line in about.everywhere():
        if line.words[:1] == ("nodeSelector",):
            found |= {label.value: label for label in line.inside if label.words[0] in _ZONES}
        for term in (
            line.each("matchExpressions") if line.words[:1] == ("nodeSelectorTerms",) else ()
        ):
            if {*term.values("key")} & {*_ZONES} and term.values("operator") == ("In",):
                found |= {label.value: label for label in term.each("values")}
    return tuple(label for zone, label in found.items() if zone)


def said(about: Directive, *paths: str) -> tuple[str, ...]:
    """Those of the paths, such as ``spec.replica.enabled``, at which something is switched on."""
    found = ((path, about.at(*path.split("."))) for path in paths)
    off = ("", "false", "no", "off", "0", "null", "any")
    return tuple(
        path.removeprefix("spec.")
        for path, value in found
        if value is not None and (value.inside or value.value.lower() not in off)
    )


def unknown_keys(about: Directive, known: str) -> tuple[str, ...]:
    """The keys of a section that are set, and that neither ``known`` nor the usual keys match."""
    prefix = "" if about.words in ((), ("spec",)) else f"{about.words[0]}."
    return tuple(
        dict.fromkeys(
            prefix + line.words[0]
            for line in about.inside
            if not re.fullmatch(f"{known}|{_USUAL_KEYS}", line.words[0])
            and line.value not in ("false", "null")
            and (line.value or line.inside)
            and line.text("enabled") != "false"
        )
    )


def labels_at(resource: Directive, *keys: str) -> dict[str, str]:
    """The labels to which the keys lead."""
    above = resource.at(*keys)
    return {label.words[0]: label.value for label in above.inside} if above is not None else {}
