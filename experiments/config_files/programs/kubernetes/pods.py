"""The pods that a resource or a chart creates, and their placement constraints.

Source: "Assigning Pods to Nodes" and "Pod Topology Spread Constraints" in the Kubernetes manual.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final, Literal

from sengu.experiments.config_files.base.containers import Frequency
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.values import is_disabled
from sengu.experiments.spec.errors import Mark

ZONE: Final = "topology.kubernetes.io/zone"
NODE: Final = "kubernetes.io/hostname"
_ZONES: Final = (ZONE, "failure-domain.beta.kubernetes.io/zone", "topology.gke.io/zone")
_DISABLED_VALUES: Final = ("", "false", "no", "off", "0", "null", "any")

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
        asks_sentinel: how often a Redis pod asks the Sentinels for its role, if at all.
        service_roles: if each pod has its own Service, the word before the ordinal in the
            Service's name, and that in the pod's.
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
    asks_sentinel: Frequency | None = None
    service_roles: tuple[str, str] | None = None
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
    if section is None:
        return ()

    constraints: list[tuple[str, Strictness]] = []
    for line in section.everywhere():
        name = _get_key(line)
        if name == "topologySpreadConstraints":
            constraints += _read_topology_spread(line)
        elif name.lower().endswith("podantiaffinity"):
            constraints += _read_anti_affinity(line)
    return tuple(constraints)


def _get_key(line: Directive) -> str:
    """Return the YAML key of a directive; empty for the root of a document."""
    return line.words[0] if line.words else ""


def _read_topology_spread(constraint: Directive) -> Iterator[tuple[str, Strictness]]:
    key = constraint.last("topologyKey")
    if key is not None:
        is_required = constraint.values("whenUnsatisfiable") != ("ScheduleAnyway",)
        yield key.value, "required" if is_required else "preferred"


def _read_anti_affinity(section: Directive) -> Iterator[tuple[str, Strictness]]:
    for term in section.inside:
        is_required = term.words[0].startswith("required")
        for line in term.everywhere():
            if line.words[0] == "topologyKey":
                yield line.value, "required" if is_required else "preferred"


def read_allowed_zones(section: Directive) -> tuple[Directive, ...]:
    """Return the zones that a ``nodeSelector`` or a required ``nodeAffinity`` allows."""
    labels = []
    for line in section.everywhere():
        name = _get_key(line)
        if name == "nodeSelector":
            labels += [label for label in line.inside if label.words[0] in _ZONES]
        elif name == "nodeSelectorTerms":
            for expression in line.each("matchExpressions"):
                if _selects_zones(expression):
                    labels += expression.each("values")

    by_zone = {label.value: label for label in labels if label.value}
    return tuple(by_zone.values())


def _selects_zones(expression: Directive) -> bool:
    has_zone_key = any(key in _ZONES for key in expression.values("key"))
    return has_zone_key and expression.values("operator") == ("In",)


def enabled_paths(section: Directive, *paths: str) -> tuple[str, ...]:
    """Return the paths, such as ``spec.replica.enabled``, whose value is enabled."""
    enabled = []
    for path in paths:
        line = section.at(*path.split("."))
        if line is None:
            continue
        if line.inside or line.value.lower() not in _DISABLED_VALUES:
            enabled.append(path.removeprefix("spec."))
    return tuple(enabled)


def unknown_keys(section: Directive, known: str) -> tuple[str, ...]:
    """Return the keys of a section that are set, and match neither ``known`` nor a common key."""
    is_top_level = section.words in ((), ("spec",))
    prefix = "" if is_top_level else f"{section.words[0]}."

    unknown = []
    for line in section.inside:
        key = line.words[0]
        is_known = re.fullmatch(f"{known}|{_COMMON_KEYS}", key)
        if not is_known and _is_set(line):
            unknown.append(prefix + key)
    return tuple(dict.fromkeys(unknown))


def _is_set(line: Directive) -> bool:
    """Return whether a key has a value or children, and is not switched off."""
    if line.value == "null" or is_disabled(line) or is_disabled(line.last("enabled")):
        return False
    return bool(line.value or line.inside)


def get_labels(resource: Directive, *keys: str) -> dict[str, str]:
    """Return the labels at a path of keys."""
    section = resource.section(*keys)
    return {label.words[0]: label.value for label in section.inside}
