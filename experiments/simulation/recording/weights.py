"""Weight the stand-ins of a `Fleet` in a world, and check that they can speak for their blocks.

Hosts of one block still differ in their timers and random choices. While its stand-ins disagree,
nothing says which of them the other hosts resemble. A second is *undecided* if that matters: the
service would be down if every block were like its worst stand-in, and up if like its best. Writes
are undecided in a split brain if the stand-ins use different masters, or chance has chosen theirs.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from itertools import chain
from typing import Final, NamedTuple

from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.fleet import Block
from sengu.models.application.application import Application
from sengu.models.application.pool import Pool
from sengu.sim.clock import to_seconds
from sengu.sim.metering import StateMeter
from sengu.sim.state import Entity, state

MAX_UNDECIDED: Final = 0.1
"""Heuristic: weighted hosts will do up to this undecided share of the downtime and lost writes.

It indicates the error, but does not bound it. The campaign's row ``weighted`` measures the error.
"""

Twins = tuple[Application, ...]
"""Instances of one application on the hosts of a block; or a single instance."""


class Undecided(NamedTuple):
    """The seconds that may be downtime, and the writes that may be lost."""

    downtime_s: float = 0.0
    writes: float = 0.0


class Weights(Entity):
    """The weights of a world's instances, and the meter of what they leave undecided."""

    _world: Final[World]
    _meter: Final[StateMeter[Undecided]]
    _twins: tuple[tuple[Twins, ...], ...] = state(())

    def __init__(self, world: World, blocks: Sequence[Block]) -> None:
        super().__init__(world.kernel, "meter/weights")
        self._world = world
        self._meter = StateMeter(world.kernel, "meter/undecided", self._read_rates, Undecided())
        self.assign(blocks)

    def assign(self, blocks: Sequence[Block]) -> None:
        """Set the weights of a world at rest, and restart the meter."""
        numbers = {host: number for number, block in enumerate(blocks) for host in block.weights}

        applications = []
        for instances in self._world.applications.values():
            twins = defaultdict[object, list[Application]](list)
            for instance in instances:
                key: object = instance
                host = instance.process.host.name
                if host in numbers:
                    hosts, weights = blocks[numbers[host]]
                    instance.weight = weights[host]
                    has_omitted_hosts = len(hosts) > len(weights)
                    if has_omitted_hosts:
                        key = numbers[host]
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
        return all(instance.success_share >= 1.0 for instance in instances if instance.weight > 1)

    def read_undecided(self) -> Undecided:
        """Return the totals since the weights were assigned."""
        self._meter.close()
        spans = [(rates, to_seconds(ns)) for rates, ns in self._meter.totals_ns.items()]
        return Undecided(
            downtime_s=sum(rates.downtime_s * span_s for rates, span_s in spans),
            writes=sum(rates.writes * span_s for rates, span_s in spans),
        )

    def _read_rates(self) -> Undecided:
        """Return what each second now adds to the totals."""
        downtime_s = float(any(map(self._is_downtime_undecided, self._twins)))
        if not self._twins or self._world.service.availability_class != "split-brain":
            return Undecided(downtime_s)

        stores = self._world.stores.values()
        split = {store.name for store in stores if len(store.writable_masters) > 1}
        writes = sum(_count_undecided_writes(twins, split) for twins in chain(*self._twins))
        return Undecided(downtime_s, writes)

    def _is_downtime_undecided(self, groups: tuple[Twins, ...]) -> bool:
        application = groups[0][0].name
        limit = self._world.service.design.applications[application].down_below

        def merit(instance: Application) -> float:
            return instance.success_share if instance.is_in_rotation else limit

        worst = [min(twins, key=merit) for twins in groups]
        best = [max(twins, key=merit) for twins in groups]
        return _success_share(groups, worst) < limit <= _success_share(groups, best)


def _count_undecided_writes(twins: Twins, split_stores: set[str]) -> float:
    """Return the writes a second that the hosts of a block may send to another master.

    Many hosts that draw one of two masters divide about evenly. Whatever the stand-ins have drawn,
    they are then wrong about at most half of the writes.
    """
    if all(instance.weight == 1 for instance in twins):
        return 0.0

    undecided: list[Pool] = []
    for pools in zip(*(instance.pools for instance in twins), strict=False):
        if pools[0].store in split_stores and _may_use_two_masters(pools):
            undecided += pools
    return sum(pool.spec.write_rate * pool.load_factor() / 2 for pool in undecided)


def _may_use_two_masters(pools: Iterable[Pool]) -> bool:
    """Return whether some pools write to two masters, or would if they had drawn differently."""
    masters = set()
    for pool in pools:
        if pool.write_target is None:
            continue
        for server in (pool.write_target, *pool.rivals):
            if server.accepts_writes:
                masters.add(pool.co_writers(server))
    return len(masters) > 1


def _success_share(groups: Iterable[Twins], examples: Iterable[Application]) -> float:
    """Return the share of successful requests if each group were like its example."""
    served = 0.0
    total = 0.0
    for twins, example in zip(groups, examples, strict=True):
        if example.is_in_rotation:
            weight = sum(instance.weight for instance in twins)
            served += weight * example.success_share
            total += weight
    return served / total if served else 0.0
