"""A small design model with one field of each type, for testing the spec parser."""

from typing import Literal

from pydantic import Field, model_validator

from sengu.models.base.spec.base import (
    DistributionField,
    Duration,
    FieldError,
    Name,
    PerSecond,
    PositiveDuration,
    Probability,
    StrictModel,
    YesNo,
)
from sengu.sim.clock import NS_PER_S


class Disk(StrictModel):
    kind = "disk"
    size_gb: int = Field(ge=1, le=1000)
    failures: DistributionField | None = None


class Host(StrictModel):
    kind = "host"
    name: Name
    site: Literal["east", "west"] = "east"
    disk: Disk | None = None
    weights: tuple[tuple[int, ...], ...] = ()


class Sentinel(StrictModel):
    kind = "sentinel"
    quorum: int = Field(gt=0)
    down_after_milliseconds: PositiveDuration = 30 * NS_PER_S
    failover_timeout: Duration = 180 * NS_PER_S
    appendonly: YesNo = False
    master: Name | None = None


class Check(StrictModel):
    kind = "check"
    command: str = Field(default="true", min_length=1, max_length=20)
    port: int = Field(default=80, lt=65536)


class Load(StrictModel):
    writes: PerSecond = 1.0
    faults: PerSecond = 0.0
    p_lost: Probability = 0.0


class Design(StrictModel):
    kind = "design"
    name: Name
    hosts: tuple[Host, ...] = Field(min_length=1)
    sentinels: dict[Name, Sentinel] = Field(default={})
    checks: tuple[Check, ...] = ()
    load: Load = Load()
    verbose: bool = False
    note: str = ""

    @model_validator(mode="after")
    def masters_are_hosts(self) -> Design:
        names = [host.name for host in self.hosts]
        for key, sentinel in self.sentinels.items():
            if sentinel.master is not None and sentinel.master not in names:
                message = f"sentinel '{key}' watches '{sentinel.master}', which is no host"
                raise FieldError(("sentinels", key, "master"), message)
        return self


HEAD = "name: two\nhosts:\n  - name: a01\n"
"""Three lines that form a valid `Design`. Test cases continue at line 4."""
