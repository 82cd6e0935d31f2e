"""The registry of fault effects, and the context from which an effect is built."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from sengu.models.assembly.faults.options import FaultOptions
from sengu.models.assembly.faults.targets import Target, Targets, TargetType
from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.sim.faults import Effect


class FaultContext(NamedTuple):
    """The arguments of an effect builder: cause, available targets, chosen target and options."""

    cause: str
    targets: Targets
    target: Target
    options: FaultOptions

    @property
    def process(self) -> Process:
        """The target process."""
        return self.targets.processes[self.target.text]

    @property
    def host(self) -> Host:
        """The target host."""
        return self.targets.hosts[self.target.text]


def combine_effects(effects: Sequence[Effect]) -> Effect:
    """Combine effects into one that begins and ends them all."""

    def begin() -> None:
        for effect in effects:
            effect.begin()

    def end() -> None:
        for effect in effects:
            effect.end()

    def on_duration(lasts_ns: int | None) -> None:
        for effect in effects:
            if effect.on_duration is not None:
                effect.on_duration(lasts_ns)

    return Effect(begin, end, on_duration)


class EffectDefinition(NamedTuple):
    """The effect of one kind of fault on one type of target.

    ``during`` and ``after`` describe the effect in the fault reference. ``sort`` is the target
    type.
    """

    kind: str
    sort: TargetType
    during: str
    after: str
    build: Callable[[FaultContext], Effect]


type EffectBuilder = Callable[[FaultContext], Effect]


class EffectRegistry(list[EffectDefinition]):
    """The effects that one module defines."""

    def register(
        self, kind: str, sort: TargetType, *, during: str, after: str
    ) -> Callable[[EffectBuilder], EffectBuilder]:
        """Register the decorated function as the effect of ``kind`` on a type of target."""

        def add(build: EffectBuilder) -> EffectBuilder:
            self.append(EffectDefinition(kind, sort, during, after, build))
            return build

        return add
