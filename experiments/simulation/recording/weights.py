"""Weight the stand-ins of a `Fleet` in a world, and check that they can speak for their blocks.

Hosts of one block still differ in their timers and random choices. While its stand-ins disagree,
nothing says which of them the other hosts resemble. A second is *undecided* if that matters: the
service would be down if every block were like its worst stand-in, and up if like its best. So is
a second of a split brain in which they write to different masters.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from functools import partial
from typing import Final

from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.fleet import Block
from sengu.models.application.application import Application
from sengu.sim.clock import to_seconds
from sengu.sim.metering import StateMeter
from sengu.sim.state import Entity, state

MAX_UNDECIDED: Final = 0.1
"""Heuristic: the undecided time, as a share of the downtime, up to which weighted hosts will do.

It indicates the error, but does not bound it. The campaign's row ``weighted`` measures the error.
"""

Twins = tuple[Application, ...]
"""Instances of one application on the hosts of a block; or a single instance."""


class Weights(Entity):
    """The weights of a world's instances, and the meter of its undecided time."""

    _world: Final[World]
    _meter: Final[StateMeter[bool]]
    _twins: tuple[tuple[Twins, ...], ...] = state(())

    def __init__(self, world: World, blocks: Sequence[Block]) -> None:
        super().__init__(world.kernel, "meter/weights")
        self._world = world
        self._meter = StateMeter(world.kernel, "meter/undecided", self._is_undecided, False)
        self.assign(blocks)

    def assign(self, blocks: Sequence[Block]) -> None:
        """Set the weights of a world at rest, and restart the meter."""
        numbers = {host: number for number, block in enumerate(blocks) for host in block.weights}
        applications = []
        for instances in self._world.applications.values():
            twins = defaultdict[object, list[Application]](list)
            for instance in instances:
                key: object = instance
                if (host := instance.process.host.name) in numbers:
                    hosts, weights = blocks[numbers[host]]
                    _set_weight(instance, weights[host])
                    key = numbers[host] if len(hosts) > len(weights) else instance
                twins[key].append(instance)
            if len(twins) < len(instances):
                applications.append(tuple(map(tuple, twins.values())))
        self._twins = tuple(applications)
        self._meter.close()
        self._meter.totals_ns.clear()

    @property
    def have_recovered(self) -> bool:
        """Whether all weighted instances serve again; else their weights are part of the state."""
        instances = self._world.instances
        return all(each.success_share >= 1.0 for each in instances if each.weight > 1)

    def read_undecided_s(self) -> float:
        """Return the undecided seconds since the weights were assigned."""
        self._meter.close()
        return to_seconds(self._meter.totals_ns.get(True, 0))

    def _is_undecided(self) -> bool:
        return any(map(self._is_application_undecided, self._twins))

    def _is_application_undecided(self, groups: tuple[Twins, ...]) -> bool:
        if self._world.service.has_split_writes and any(map(_write_to_different_servers, groups)):
            return True
        limit = self._world.service.design.applications[groups[0][0].name].down_below

        def merit(instance: Application) -> float:
            return instance.success_share if instance.is_in_rotation else limit

        worst, best = ([pick(twins, key=merit) for twins in groups] for pick in (min, max))
        return _success_share(groups, worst) < limit <= _success_share(groups, best)


def _write_to_different_servers(twins: Twins) -> bool:
    """Return whether the same pool of two instances has its writes acknowledged by two servers."""
    by_pool = zip(*(instance.pools for instance in twins), strict=False)
    return any(len({pool.write_target for pool in pools} - {None}) > 1 for pools in by_pool)


def _set_weight(instance: Application, weight: int) -> None:
    if weight != instance.weight:
        instance.weight = weight
        for pool in instance.pools:
            pool.load_factor = partial(float, weight)


def _success_share(groups: Iterable[Twins], examples: Iterable[Application]) -> float:
    """Return the share of successful requests if each group were like its example."""
    served = total = 0.0
    for twins, example in zip(groups, examples, strict=True):
        if example.is_in_rotation:
            weight = sum(instance.weight for instance in twins)
            served, total = served + weight * example.success_share, total + weight
    return served / total if served else 0.0
