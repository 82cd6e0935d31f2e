"""Options of consul-template, under its own names."""

from __future__ import annotations

from typing import ClassVar, Final, Literal

from sengu.models.base.spec.base import (
    DistributionField,
    PositiveDuration,
    StrictModel,
    SupervisorDelay,
)
from sengu.sim.distributions import Uniform

Version = Literal["0.10", "0.39"]
Order = Literal["by-name", "as-listed", "shuffled"]

# consul-template 0.39.1, config/wait.go, WaitConfig.Finalize.
_MAX_FACTOR: Final = 4


class WaitSpec(StrictModel):
    """Wait for changes to settle before writing the file."""

    kind: ClassVar[str] = "wait"
    min: PositiveDuration
    """How long nothing must have changed."""
    max: PositiveDuration | None = None
    """How long it waits at most. Default: 4 times `min`"""

    @property
    def max_ns(self) -> int:
        """The longest wait."""
        return self.max if self.max is not None else _MAX_FACTOR * self.min


class ConsulTemplateSpec(StrictModel):
    """consul-template, which writes what Consul says into the hosts file."""

    kind: ClassVar[str] = "consul-template"
    version: Version = "0.39"
    """Decides what it does about errors, and how `wait` works: 0.10.0 of the talk's time, or
    0.39.1."""
    wait: WaitSpec | None = None
    """Wait for changes to settle. Without it, as on slide 83 of the talk, each change is written at
    once."""
    order: Order = "by-name"
    """The order of a service's lines in the hosts file; the first line gets all requests of a host.
    consul-template sorts by node name (`by-name`). What-if, for a template that sorts itself:
    `as-listed` follows the application's `instances`; `shuffled` gives each host its own random
    order, drawn once for each run."""
    fetch_delay: DistributionField = Uniform(0.005, 0.05)
    """Time from a change in Consul to the file on disk, drawn once for each change. The default is
    an estimate."""
    restart: SupervisorDelay = None

    @property
    def allows_stale(self) -> bool:
        """Whether queries are stale reads: `max_stale` is 0 in v0.10.0 and 2 s in v0.39.1."""
        return self.version != "0.10"
