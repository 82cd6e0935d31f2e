"""Options of Orchestrator, by the names of ``orchestrator.conf.json`` with dashes between words.

Source of the defaults: ``newConfiguration`` in ``go/config/config.go``.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, ClassVar, Literal, Self

from pydantic import Field, model_validator

from sengu.models.base.spec.base import (
    DistributionField,
    Duration,
    FieldError,
    Name,
    PositiveDuration,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, listed, require_one_per_host, require_server
from sengu.models.base.system import PlacedProgram
from sengu.models.orchestrator.system import ORCHESTRATOR
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Fixed

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

PromotionRule = Literal["prefer", "neutral", "prefer_not", "must_not"]
"""The best first."""


class OrchestratorSpec(StrictModel):
    """The Orchestrators that watch the `mysql` of the same name, each with the same configuration.

    Defaults are those of Orchestrator 3.2. Its data centers are the sites of the design.
    """

    kind: ClassVar[str] = "orchestrator"
    short_form: ClassVar[tuple[str, ...] | None] = ("hosts",)
    units: ClassVar[Mapping[str, str]] = {
        "instance-poll-seconds": "s",
        "reasonable-replication-lag-seconds": "s",
        "recovery-period-block-seconds": "s",
        "instance-bulk-operations-wait-timeout-seconds": "s",
    }
    other_names: ClassVar[Mapping[str, str]] = {
        "raft-nodes": "hosts",
        "nodes": "hosts",
        "raft": "raft-enabled",
    }
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "instance_poll_seconds": ("1s", "10s"),
    }
    hosts: tuple[Name, ...] = Field(min_length=1, examples=[["a", "b", "c"]])
    """Its hosts. The first one leads at the beginning."""
    raft_enabled: YesNo = True
    """Several choose their leader by Raft, which needs most of them. With `no` they share a
    database, which is taken never to fail."""
    instance_poll_seconds: PositiveDuration = from_seconds(5)
    """How old what it knows of a server gets. It asks a second after that."""
    recover_master_cluster_filters: YesNo = True
    """Whether one of these filters matches the cluster. If none does, as in a file without them, it
    only tells of a dead source."""
    recovery_period_block_seconds: Duration = from_seconds(3600)
    """For how long after a failover it makes no other, unless somebody acknowledges the first."""
    replication_lag_query: YesNo = False
    """Whether it reads the lag from a heartbeat. Then it need not wait until the replicas give a
    silent source up."""
    reasonable_replication_lag_seconds: PositiveDuration = from_seconds(10)
    """With that: from which lag on it restarts their replication, to see if the source is there."""
    promotion_rules: dict[Name, PromotionRule] = Field(default={}, examples=[{"b": "prefer"}])
    """What `register-candidate` says of a server. Default: `neutral`"""
    prevent_cross_data_center_master_failover: YesNo = False
    """Promote no replica at another site."""
    instance_bulk_operations_wait_timeout_seconds: PositiveDuration = from_seconds(10)
    """How long several replicas may apply their relay logs before it chooses one. For a single
    replica it does not wait."""
    delay_master_promotion_if_sql_thread_not_up_to_date: YesNo = False
    """Wait until the chosen one has applied its relay log. Otherwise the rest of that is lost."""
    fail_master_promotion_if_sql_thread_not_up_to_date: YesNo = False
    """Promote nobody if it has not."""
    apply_mysql_promotion_after_master_failover: YesNo = True
    """Make the chosen one a source that takes writes. Otherwise operators have to."""
    recover_non_writeable_master: YesNo = False
    """Switch `read_only` off at a source that has replicas, as after its restart."""
    pre_failover_processes: DistributionField = Fixed(0.0)
    """How long the scripts take that it runs before a failover."""
    restart: SupervisorDelay = None

    @model_validator(mode="after")
    def _as_its_parser_wants(self) -> Self:
        delays = self.delay_master_promotion_if_sql_thread_not_up_to_date
        if delays and self.fail_master_promotion_if_sql_thread_not_up_to_date:
            told = "Orchestrator does not start with both this and delay-master-promotion-if-..."
            raise FieldError(("fail_master_promotion_if_sql_thread_not_up_to_date",), told)
        return self

    def worth_choosing_beside(
        self, design: DesignSpec, name: str
    ) -> Iterator[tuple[Place, int, tuple[str, str]]]:
        """The time-out of the replicas: it replaces no source that they have not given up."""
        yield (
            ("mysql", name, "slave-net-timeout"),
            design.mysql[name].net_timeout_ns,
            ("2s", "1min"),
        )

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield its programs, each with its host."""
        for number, host in enumerate(self.hosts):
            place, text = ("hosts", number), f"Orchestrator of {name}"
            yield PlacedProgram(ORCHESTRATOR, place, "orchestrator", host, text, watches=name)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless only it watches a MySQL with GTIDs and is alone on its hosts."""
        name = str(place[-1])
        if name not in design.mysql:
            raise FieldError(place, f"no mysql is called '{name}'; there is {listed(design.mysql)}")
        if any(one.of == name for one in design.mysqlfailover.values()):
            raise FieldError(
                place, f"mysqlfailover watches '{name}' already; leave one of them out"
            )
        if not design.mysql[name].gtid_mode:
            raise FieldError(place, f"Orchestrator needs gtid-mode: yes in mysql '{name}'")
        require_one_per_host("Orchestrator of", design.orchestrator, place)
        for host in self.promotion_rules:
            require_server(host, design.mysql[name].hosts, (*place, "promotion_rules", host))
