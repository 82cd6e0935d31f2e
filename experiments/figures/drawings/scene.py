"""The state of a design at each moment of a trial: roles, failed hosts, broken links.

A :class:`Scene` is one frame. Processes are named by address (``redis@a``).
"""

from collections.abc import Mapping, Sequence
from typing import Final, Literal, NamedTuple

from sengu.experiments.simulation.world.service_state import AvailabilityClass
from sengu.models.base.system import Look

HostState = Literal["down", "hung", "partitioned", "slow"]
AddressPair = tuple[str, str]

MASTER: Final = "master"
"""The state of a server that acknowledges writes, whatever term its own documentation uses."""

_SEVERITY: Final = ("good", "unprotected", "degraded", "down", "split-brain")


class ProcessState(NamedTuple):
    """The role or condition of a process: ``word`` is its label, and ``look`` its colour style."""

    word: str
    look: Look


DOWN: Final = ProcessState("down", "failed")
HUNG: Final = ProcessState("hung", "frozen")


class Scene(NamedTuple):
    """The state of a design from ``at_s`` (seconds since the first fault) to the next scene.

    Attributes:
        service: the availability class, as users experience it.
        unserved_share: in an outage, the share of the users who are down.
        hosts: the hosts that are not healthy.
        broken_links: the pairs of sites that are partitioned, each sorted.
        broken_routes: partitioned pairs of hosts that are not explained by ``hosts`` or a link.
        processes: the state of each process that has one.
        masters: the servers that acknowledge writes, by store. More than one server in a store is a
            split brain.
        replication: (source, target) wherever data flows.
        requests: (client, server) for each hop of the requests that succeed, including proxies.
        notes: votes and quorums, such as "1 of 3 Sentinels consider the master of foo down".
    """

    at_s: float = 0.0
    service: AvailabilityClass = "good"
    unserved_share: float = 1.0
    hosts: Mapping[str, HostState] = frozendict()
    broken_links: frozenset[AddressPair] = frozenset()
    broken_routes: frozenset[AddressPair] = frozenset()
    processes: Mapping[str, ProcessState] = frozendict()
    masters: Mapping[str, tuple[str, ...]] = frozendict()
    replication: frozenset[AddressPair] = frozenset()
    requests: frozenset[AddressPair] = frozenset()
    notes: tuple[str, ...] = ()


def pick_key_scenes(
    scenes: Sequence[Scene], end_s: float, harm: AvailabilityClass = "split-brain"
) -> tuple[Scene, Scene, Scene]:
    """Pick the scenes before, during and after a failure; ``end_s`` is the end of the trial.

    The "after" scene is the last one. The "during" scene shows ``harm``, unless the "after" scene
    already shows it. Ties are broken by whether the fault is visible, then by the severity for
    users, then by duration.
    """
    ends_s = [*(scene.at_s for scene in scenes[1:]), end_s]

    def priority(index: int) -> tuple[bool, bool, int, float]:
        scene = scenes[index]
        halted = any(state in (DOWN, HUNG) for state in scene.processes.values())
        shows_fault = bool(halted or scene.hosts or scene.broken_links or scene.broken_routes)
        split_stores = sum(len(masters) > 1 for masters in scene.masters.values())
        severity = _SEVERITY.index(scene.service) + split_stores
        shows_harm = scene.service == harm != scenes[-1].service
        return shows_harm, shows_fault, severity, ends_s[index] - scene.at_s

    return scenes[0], scenes[max(range(1, len(scenes)), key=priority, default=0)], scenes[-1]
