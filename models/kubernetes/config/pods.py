"""The pods that a resource or a chart creates, and their placement constraints.

Source: "Assigning Pods to Nodes" and "Pod Topology Spread Constraints" in the Kubernetes manual.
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

Strictness = Literal["required", "preferred"]
Spread = tuple[tuple[str, Strictness], ...]
"""The topology keys across which pods are spread, each required or preferred."""

PREFERS_NODES: Final[Spread] = ((NODE, "preferred"),)

NO_VOLUME: Final = "the missing data volume (a deleted pod restarts without its data)"
REDIS_OPERATOR: Final = "the operator (it can choose a master itself, which may lose writes)"
"""Sources: ``reconcileRedis`` of OpsTree's operator (5dd04e17), ``CheckAndHeal`` of Spotahome's
(632aa3da).
"""

_COMMON_KEYS: Final = (
    r"\w*(?:[iI]mage|[lL]abels|[aA]nnotations|[sS]ecurityContext|[sS]ecret|[pP]ort)\w*"
    r"|\w*[aA]ffinity\w*|topologySpreadConstraints|nodeSelector|tolerations|\w*[pP]riorityClass\w*"
    r"|resources\w*|service(?:Account\w*)?|rbac|networkPolicy|metrics|exporter|monitoring|auth|tls"
    r"|\w*[nN]ameOverride|global|enabled|persist\w+|storage|volume\w*|extraVolume\w+|sidecars"
    r"|init[cC]ontainers|pdb|podDisruptionBudget|sysctl\w*"
)
"""Keys that most charts and operators share. Placement keys are read; the others are harmless.

Checked against the sources cited in ``charts.py`` and ``operators.py``. Environment variables are
not harmless: ``SPILO_CONFIGURATION``, for example, contains Patroni's settings.
"""


@dataclass(frozen=True, eq=False)
class PodSet:
    """A set of identical pods.

    Attributes:
        store: the kind of data store that the pods belong to.
        group: the name of that store.
        pods: the pod names, starting with the initial primary.
        mark: the position of the replica count in the file.
        name_pattern: the pattern of the pod names in a running cluster.
        spread: the anti-affinity and spread constraints.
        zones: the zones that the pods are restricted to, if any.
        remedy: the setting that gives each pod its own node.
        scale_up_setting: the setting that scales the set to three pods.
        hands_over: the kind of switchover that precedes the eviction of a master's pod, as a value
            of the design key ``hands-over``.
        labels: the labels by which a disruption budget selects the pods.
        budget: a disruption budget that is defined in the same file as the pods.
        is_guess: whether a template leaves the number of pods unspecified.
        unsimulated: settings that could affect the result but are not simulated.
        dropped: values that the Helm chart ignores.
        parallel_start: the setting that starts the pods in parallel, without their previous roles.
        guesses: assumptions made while reading the manifests.
        uncertain: assumptions about the kind of data store that the pods form.
        sentinel_version: the version of Sentinel's image, if a chart or a resource states it.
    """

    store: str
    group: str
    pods: tuple[str, ...]
    mark: Mark
    name_pattern: str
    spread: Spread = ()
    zones: tuple[Directive, ...] = ()
    remedy: str = f"required podAntiAffinity with topologyKey: {NODE}"
    scale_up_setting: str = ""
    hands_over: str = ""
    labels: Mapping[str, str] = field(default_factory=dict)
    budget: Directive | None = None
    is_guess: bool = False
    unsimulated: tuple[str, ...] = ()
    dropped: tuple[Directive, ...] = ()
    parallel_start: Directive | None = None
    guesses: tuple[str, ...] = ()
    uncertain: tuple[str, ...] = ()
    sentinel_version: str = ""

    @property
    def spreads_over_zones(self) -> bool:
        """Whether the pods are spread across zones where possible."""
        return any(key in _ZONES for key, _ in self.spread)


def pod_names(name: str, count: int, first: int = 0) -> tuple[str, ...]:
    """Return the pod names of a StatefulSet."""
    return tuple(f"{name}-{number}" for number in range(first, first + count))


def read_spread(section: Directive | None) -> Spread:
    """Return the anti-affinity and spread constraints anywhere in a section."""
    return tuple(_read_constraints(section.everywhere())) if section is not None else ()


def _read_constraints(lines: Iterable[Directive]) -> Iterator[tuple[str, Strictness]]:
    for line in lines:
        name = "".join(line.words[:1])
        if name == "topologySpreadConstraints" and (key := line.last("topologyKey")):
            is_required = line.values("whenUnsatisfiable") != ("ScheduleAnyway",)
            yield key.value, "required" if is_required else "preferred"
        for term in line.inside if name.lower().endswith("podantiaffinity") else ():
            is_required = term.words[0].startswith("required")
            for key in (inner for inner in term.everywhere() if inner.words[0] == "topologyKey"):
                yield key.value, "required" if is_required else "preferred"


def read_allowed_zones(section: Directive) -> tuple[Directive, ...]:
    """Return the zones that a ``nodeSelector`` or a required ``nodeAffinity`` allows."""
    zones: dict[str, Directive] = {}
    for line in section.everywhere():
        if line.words[:1] == ("nodeSelector",):
            zones |= {label.value: label for label in line.inside if label.words[0] in _ZONES}
        for term in (
            line.each("matchExpressions") if line.words[:1] == ("nodeSelectorTerms",) else ()
        ):
            if {*term.values("key")} & {*_ZONES} and term.values("operator") == ("In",):
                zones |= {label.value: label for label in term.each("values")}
    return tuple(label for zone, label in zones.items() if zone)


def enabled_paths(section: Directive, *paths: str) -> tuple[str, ...]:
    """Return the paths, such as ``spec.replica.enabled``, whose value is enabled."""
    values = ((path, section.at(*path.split("."))) for path in paths)
    off = ("", "false", "no", "off", "0", "null", "any")
    return tuple(
        path.removeprefix("spec.")
        for path, value in values
        if value is not None and (value.inside or value.value.lower() not in off)
    )


def unknown_keys(section: Directive, known: str) -> tuple[str, ...]:
    """Return the keys of a section that are set, and match neither ``known`` nor a common key."""
    prefix = "" if section.words in ((), ("spec",)) else f"{section.words[0]}."
    return tuple(
        dict.fromkeys(
            prefix + line.words[0]
            for line in section.inside
            if not re.fullmatch(f"{known}|{_COMMON_KEYS}", line.words[0])
            and line.value not in ("false", "null")
            and (line.value or line.inside)
            and line.text("enabled") != "false"
        )
    )


def get_labels(resource: Directive, *keys: str) -> dict[str, str]:
    """Return the labels at a path of keys."""
    section = resource.at(*keys)
    return {label.words[0]: label.value for label in section.inside} if section is not None else {}
