"""Orchestrator's options, named as in ``orchestrator.conf.json`` with hyphens between words.

The defaults are from ``newConfiguration`` in ``go/config/config.go``.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Literal, Self

from pydantic import Field, model_validator

from sengu.models.base.fencing.names import (
    ACTIONS,
    FENCING_ACTIONS,
    MAKE_WRITABLE,
    POWER_OFF,
    Action,
    list_actions,
)
from sengu.models.base.fencing.spec import (
    FencingSpec,
    actions_validator,
    check_abort,
    check_actions,
    warn_if_unmoved,
)
from sengu.models.base.spec.base import (
    DistributionField,
    Duration,
    FieldError,
    Name,
    PositiveDuration,
    StartAtBoot,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, listed, require_distinct_hosts, require_server
from sengu.models.base.system import PlacedProgram
from sengu.models.orchestrator.system import ORCHESTRATOR
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Fixed

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

PromotionRule = Literal["prefer", "neutral", "prefer_not", "must_not"]
"""The promotion rules, in order of preference."""


class OrchestratorSpec(StrictModel):
    """Identically configured Orchestrator nodes that monitor the `mysql` block of the same name.

    The defaults are those of Orchestrator 3.2. The design's sites are its data centers.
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
        "post-master-failover-processes": "post-failover-processes",
        **dict.fromkeys(
            ("fence", "stonith"),
            "fencing is a hook action, as in pre-failover-processes: power-off-old-master",
        ),
    }
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "instance_poll_seconds": ("1s", "10s"),
    }
    hosts: tuple[Name, ...] = Field(min_length=1, examples=[["a", "b", "c"]])
    """The hosts that run Orchestrator. The first one is the initial leader."""
    raft_enabled: YesNo = True
    """Elect the leader by Raft, which needs a majority. With `no`, the nodes share a database that
    is assumed never to fail.
    """
    instance_poll_seconds: PositiveDuration = from_seconds(5)
    """The age at which a server's status is considered outdated. The next poll follows one second
    after that.
    """
    recover_master_cluster_filters: YesNo = True
    """Whether `RecoverMasterClusterFilters` matches the cluster. If no filter matches or none is
    set, Orchestrator only reports a dead source.
    """
    recovery_period_block_seconds: Duration = from_seconds(3600)
    """Time for which a failover blocks further ones, unless an operator acknowledges the recovery.
    """
    replication_lag_query: YesNo = False
    """Whether Orchestrator reads the lag from a heartbeat table. If so, it does not have to wait
    for the replicas to time out on an unresponsive source.
    """
    reasonable_replication_lag_seconds: PositiveDuration = from_seconds(10)
    """With `replication-lag-query`: the lag at which Orchestrator restarts replication to test the
    source.
    """
    promotion_rules: dict[Name, PromotionRule] = Field(default={}, examples=[{"b": "prefer"}])
    """The promotion rule of each server, as set by `register-candidate`. Default: `neutral`"""
    prevent_cross_data_center_master_failover: YesNo = False
    """Never promote a replica at another site."""
    instance_bulk_operations_wait_timeout_seconds: PositiveDuration = from_seconds(10)
    """Time that Orchestrator waits for the replicas to apply their relay logs before it chooses a
    replica to promote. It does not wait if there is only one replica.
    """
    delay_master_promotion_if_sql_thread_not_up_to_date: YesNo = False
    """Wait until the chosen replica has applied its relay log. Otherwise the unapplied part is
    lost.
    """
    fail_master_promotion_if_sql_thread_not_up_to_date: YesNo = False
    """Abort the promotion if the chosen replica has not applied its relay log."""
    apply_mysql_promotion_after_master_failover: YesNo = True
    """Make the chosen replica a writable source. Otherwise an operator has to do that, or the hook
    action `make-new-master-writable`.
    """
    recover_non_writeable_master: YesNo = False
    """Turn `read_only` off on a source that has replicas, for example after a restart."""
    pre_failover_processes: Annotated[
        Action | tuple[Action, ...] | DistributionField,
        actions_validator(ACTIONS, allows_duration=True),
    ] = Fixed(0.0)
    """The [actions](../../models/fencing.md) that run before a failover, in order, or the duration
    of other hooks.
    """
    post_failover_processes: Annotated[
        Action | tuple[Action, ...] | None, actions_validator(ACTIONS)
    ] = None
    """The actions that run after a promotion."""
    fences_takeovers: YesNo = True
    """Whether the fencing actions also hit the healthy source in a planned takeover, which runs
    both hooks. Set `no` if the scripts skip them when `ORC_COMMAND` is `graceful-master-takeover`.
    """
    fences_non_writeable_master: YesNo = True
    """Whether the fencing actions also hit a healthy source that `recover-non-writeable-master`
    makes writable, which runs `pre-failover-processes` first. Set `no` if the scripts skip them
    when `ORC_FAILURE_TYPE` is `NoWriteableMasterStructureWarning`.
    """
    fencing: FencingSpec = FencingSpec()
    """The options of these actions. By default, a failover is aborted if fencing fails."""
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"

    @model_validator(mode="after")
    def _validate_options(self) -> Self:
        delays = self.delay_master_promotion_if_sql_thread_not_up_to_date
        if delays and self.fail_master_promotion_if_sql_thread_not_up_to_date:
            message = (
                "Orchestrator does not start with both this option and "
                "delay-master-promotion-if-..."
            )
            raise FieldError(("fail_master_promotion_if_sql_thread_not_up_to_date",), message)
        return self

    @property
    def completes_promotion(self) -> bool:
        """Whether the chosen replica becomes a writable source, through Orchestrator or a hook."""
        has_hook = MAKE_WRITABLE in list_actions(self.post_failover_processes)
        return self.apply_mysql_promotion_after_master_failover or has_hook

    @property
    def fences_healthy_source(self) -> bool:
        """Whether a planned takeover powers the old source off."""
        hooks = (self.pre_failover_processes, self.post_failover_processes)
        return self.fences_takeovers and any(POWER_OFF in list_actions(hook) for hook in hooks)

    def related_tunables(
        self, design: DesignSpec, name: str
    ) -> Iterator[tuple[Place, int, tuple[str, str]]]:
        """Yield the replicas' network timeout, which every failover has to wait for."""
        yield (
            ("mysql", name, "slave-net-timeout"),
            design.mysql[name].net_timeout_ns,
            ("2s", "1min"),
        )

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each Orchestrator process with its host."""
        for number, host in enumerate(self.hosts):
            place, text = ("hosts", number), f"Orchestrator of {name}"
            yield PlacedProgram(ORCHESTRATOR, place, "orchestrator", host, text, watches=name)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError if MySQL lacks GTIDs or has another manager, or a host is repeated."""
        name = str(place[-1])
        if name not in design.mysql:
            raise FieldError(
                place, f"unknown mysql '{name}'; the design has {listed(design.mysql)}"
            )
        if any(monitor.of == name for monitor in design.mysqlfailover.values()):
            raise FieldError(
                place, f"'{name}' is already managed by mysqlfailover; remove one of the two blocks"
            )
        if not design.mysql[name].gtid_mode:
            raise FieldError(place, f"Orchestrator needs gtid-mode: yes in mysql '{name}'")
        require_distinct_hosts(self.hosts, (*place, "hosts"))
        for host in self.promotion_rules:
            require_server(host, design.mysql[name].hosts, (*place, "promotion_rules", host))
        before = list_actions(self.pre_failover_processes)
        after = list_actions(self.post_failover_processes)
        check_actions(design, (*place, "pre_failover_processes"), before, name, self.hosts)
        check_actions(design, (*place, "post_failover_processes"), after, name, self.hosts)
        for action in before:
            if action not in FENCING_ACTIONS:
                raise FieldError(
                    (*place, "pre_failover_processes"),
                    f"{action} needs the new source, which Orchestrator has not chosen yet; "
                    "move it to post-failover-processes",
                )
        check_abort(self.fencing, place, before, "pre-failover-processes")
        warn_if_unmoved(design, name, after, "post-failover-processes")
