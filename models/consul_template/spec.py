"""Options of consul-template, named as in its configuration file."""

from collections.abc import Mapping
from typing import ClassVar, Final, Literal

from sengu.models.base.spec.base import (
    DistributionField,
    PositiveDuration,
    StartAtBoot,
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
    """Time for which the data must stay unchanged before the file is rendered."""
    max: PositiveDuration | None = None
    """The maximum delay. Default: 4 times `min`"""

    @property
    def max_ns(self) -> int:
        """The maximum delay."""
        return self.max if self.max is not None else _MAX_FACTOR * self.min


class ConsulTemplateSpec(StrictModel):
    """consul-template, which renders Consul's catalogue into the hosts file."""

    kind: ClassVar[str] = "consul-template"
    hypothetical: ClassVar[Mapping[str, str]] = {"order": "consul-template"}
    version: Version = "0.39"
    """The version, 0.10.0 (as in the talk) or 0.39.1. It determines error handling, stale reads and
    how `wait` works.
    """
    wait: WaitSpec | None = None
    """Wait for changes to settle. Without it, as on slide 83 of the talk, each change is written at
    once.
    """
    order: Order = "by-name"
    """The order of a service's lines in the hosts file; a host sends all its requests to the first
    instance. consul-template sorts by node name (`by-name`). The other values are hypothetical, and
    model a template that does its own sorting: `as-listed` follows the application's `instances`,
    and `shuffled` gives each host a random order that is fixed for a run.
    """
    fetch_delay: DistributionField = Uniform(0.005, 0.05)
    """Time from a change in Consul to the file on disk, drawn once for each change. The default is
    an estimate."""
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"

    @property
    def allows_stale(self) -> bool:
        """Whether queries are stale reads: `max_stale` is 0 in v0.10.0 and 2 s in v0.39.1."""
        return self.version != "0.10"
