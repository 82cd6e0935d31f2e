"""Configuration changes that reduce the impact of maintenance if they are made beforehand."""

from collections.abc import Iterator
from typing import Final, NamedTuple

from sengu.experiments.api.designs import Design
from sengu.experiments.commands.plan.strategies import RolloutStrategy, simulate_strategy
from sengu.experiments.config_files.assembly.instructions import find_renderer
from sengu.experiments.simulation.world.planned_rounds import CAREFUL, Work
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.changes import propose_more_voters
from sengu.models.base.system import ProposedChange
from sengu.sim.clock import NS_PER_S

_MIN_SAVING_S: Final = 3.0
_MIN_SAVING_SHARE: Final = 0.2
"""Heuristic: the minimum saving, in seconds and as a share, for a change to be proposed."""


class Saving(NamedTuple):
    """A configuration change, and the simulated rollout with that change applied."""

    change: ProposedChange
    rollout: RolloutStrategy


def find_best_saving(
    design: Design, work: Work, best: RolloutStrategy, *, seed: int
) -> Saving | None:
    """Return the configuration change that reduces the impact most, if any is worthwhile.

    Each change is screened with one trial, and the best is confirmed with all trials.
    """
    is_unfinished, impact_s = best.cost
    threshold = (
        (False, float("inf"))
        if is_unfinished
        else (False, min(impact_s - _MIN_SAVING_S, impact_s * (1 - _MIN_SAVING_SHARE)))
    )
    if threshold[1] < 0:
        return None
    # A switchover that was not worthwhile may become so after a change.
    has_no_switchover = best.manner.hands_over == "no" and not (
        best.manner.own or best.manner.paused
    )
    policies = (best.manner, CAREFUL) if has_no_switchover else (best.manner,)
    screened = [
        (simulate_strategy(changed, work, policy, trials=1, seed=seed), change, changed)
        for change in _propose_changes(design.spec)
        for changed in [Design.of(design, change.settings).spec]
        for policy in policies
    ]
    if not screened or min(outcome[0].cost for outcome in screened) > threshold:
        return None
    screening, change, changed = min(screened, key=lambda outcome: outcome[0].cost)
    confirmed = simulate_strategy(
        changed, work, screening.manner, trials=len(best.courses), seed=seed
    )
    return Saving(change, confirmed) if confirmed.cost <= threshold else None


def _propose_changes(design: DesignSpec) -> Iterator[ProposedChange]:
    """Yield maintenance-specific changes, and the systems' proposals that add no host."""
    for system in SYSTEMS:
        kinds = (kind for kind in system.changes if kind is not propose_more_voters)
        changes = (change for kind in kinds for change in kind(design, system))
        yield from (change for change in changes if not change.struck)
    for name, group in design.redis.items():
        if 0 < len(group.replicas) <= group.min_replicas_to_write:
            fewer = len(group.replicas) - 1
            option = find_renderer("redis").name(("min-replicas-to-write",), group.version)
            text = f"Set {option} {fewer} in Redis {name} during the maintenance"
            caveat = (
                "also change it in redis.conf; a crash may then lose writes, "
                "so revert the setting afterwards"
            )
            yield ProposedChange(
                text, (f"redis.{name}.min-replicas-to-write={fewer}",), price=caveat
            )
    for name, patroni in design.patroni.items():
        if patroni.synchronous_mode_strict:
            text = "Turn off Patroni's synchronous_mode_strict during the maintenance"
            caveat = "a crash may then lose writes, so revert the setting afterwards"
            yield ProposedChange(
                text, (f"patroni.{name}.synchronous-mode-strict=no",), price=caveat
            )
    for name, address in design.keepalived.items():
        if not address.nopreempt and not any(
            script.weight for script in address.track_script.values()
        ):
            settings = (f"keepalived.{name}.nopreempt=yes", f"keepalived.{name}.state={{}}")
            yield ProposedChange("Set nopreempt and state BACKUP in each keepalived", settings)
    for name, proxy in design.haproxy.items():
        for listen, section in proxy.listen.items():
            if section.inter > NS_PER_S and section.of in design.stores:
                path = f"haproxy.{name}.listen.{listen}.inter=1s"
                caveat = "a stalled server is also removed sooner"
                yield ProposedChange(f"Set inter 1s in HAProxy {listen}", (path,), price=caveat)
