"""Remediation advice: replay the same fault with one setting changed.

The design determines which changes are tried; only the simulation decides whether one helps.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from statistics import fmean
from typing import Any, Final, NamedTuple

from sengu.experiments.api.designs import Design
from sengu.experiments.commands.explain.causes import LIKELY
from sengu.experiments.commands.explain.hypotheses import FAULT_START_S
from sengu.experiments.commands.explain.hypothesis_runner import (
    NO_OUTAGE,
    HypothesisRunner,
    SimulatedOutcome,
)
from sengu.experiments.commands.explain.incidents import Incident
from sengu.experiments.commands.explain.inferred_design import InferredDesign
from sengu.experiments.config_files.base.errors import SpecError
from sengu.experiments.decisions.materiality import (
    NOTABLE_S,
    NOTABLE_WRITES,
    WEIGHTS_S,
    judge_trials,
)
from sengu.experiments.results.metrics import WRITES_LOST
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.changes import groups_of
from sengu.sim.clock import NS_PER_S, format_duration

_TRIALS: Final = 2

_SWITCHOVER_LEAD_S: Final = 30.0
"""The seconds by which the simulated switchover precedes planned work."""

_MIN_WAIT_S: Final = 2.0
"""Heuristic: an event logged less than this long before the promotion did not delay it."""

_WITH_SPECIFIC_ADVICE: Final = ("patroni", "sentinel", "haproxy", "keepalived")
"""Systems that have specific advice here; for the others, the timeouts of `tune` are tried."""

_DURABILITY_SETTINGS: Final = {
    "synchronous_mode": "true",
    "appendonly": "yes",
    "min-replicas-to-write": "1",
}
"""Settings that prevent lost writes. If one of them reduces downtime in a trial, that is noise."""

_RUNBOOK: Final = "your runbook"


class Advice(NamedTuple):
    """A recommended change: the setting, its file, and its old and new value.

    Attributes:
        was, better: the current and the recommended value.
        why: the reason why the change helps.
        changes: the change as ``--set`` arguments.
        orders: the ``--fault`` arguments that replace the original ones; empty if unchanged.
        down_s: the simulated outage with the change; None if it was not simulated.
        lost: the number of writes lost with the change; None unless it mainly saves writes.
        habit: whether the change is a manual step rather than a setting.
        gain_s: the observed outage minus ``down_s``.
    """

    setting: str
    file: str
    was: str
    better: str
    why: str
    changes: tuple[str, ...] = ()
    orders: tuple[str, ...] = ()
    down_s: float | None = None
    lost: float | None = None
    habit: bool = False
    gain_s: float = 0.0

    @property
    def saves(self) -> str:
        """The unit of the saving: ``seconds`` or ``writes``."""
        return "writes" if self.lost is not None else "seconds"


def find_advice(incident: Incident, seed: int = 0) -> list[Advice]:
    """Return helpful changes, best first. They are simulated only if the cause is likely."""
    logged = {advice.setting: advice for advice in _find_advice_in_logs(incident)}
    if incident.fit is None or incident.stood is None or incident.cause.sure < LIKELY:
        return [*logged.values()]
    design, outcome = incident.stood, incident.fit.played
    before = _simulate(design, outcome, Advice("", "", "", "", ""), seed)
    helpful: list[tuple[float, Advice]] = []
    for advice in (
        *_propose_general_changes(design.spec),
        *_propose_changes_for_cause(design.spec, outcome),
    ):
        after = _simulate(design, outcome, advice, seed)
        if not before or not after:
            continue
        saved_s = [old.down_s - new.down_s for old, new in zip(before, after, strict=True)]
        saved_writes = [
            old.writes_lost - new.writes_lost for old, new in zip(before, after, strict=True)
        ]
        benefit = fmean(saved_s) + WEIGHTS_S[WRITES_LOST] * fmean(saved_writes)
        helps = all(
            judge_trials(old.down_s, new.down_s, NOTABLE_S) == "better"
            or judge_trials(old.writes_lost, new.writes_lost, NOTABLE_WRITES) == "better"
            for old, new in zip(before, after, strict=True)
        )
        is_noise = (
            advice.better == _DURABILITY_SETTINGS.get(advice.setting) and fmean(saved_writes) < 1
        )
        if helps and benefit > 0 and not is_noise:
            down_s = fmean(outcome.down_s for outcome in after)
            saves_writes = fmean(saved_writes) > max(fmean(saved_s), 1)
            lost = max(outcome.writes_lost for outcome in after) if saves_writes else None
            gain_s = max(0.0, incident.down_s - down_s)
            helpful.append((benefit, advice._replace(down_s=down_s, lost=lost, gain_s=gain_s)))
    # Prefer a setting to a manual step, which can be forgotten.
    helpful.sort(key=lambda pair: (pair[1].habit and not pair[1].orders, -pair[0]))
    simulated: dict[str, Advice] = {}
    for _, advice in helpful:
        simulated.setdefault(advice.setting, advice)
    return [*(logged | simulated).values()]


def _simulate(
    design: InferredDesign, outcome: SimulatedOutcome, advice: Advice, seed: int
) -> list[SimulatedOutcome]:
    """Replay a fault with a change; return an empty list if the change is invalid."""
    if advice.habit and not advice.orders:
        return [NO_OUTAGE] * _TRIALS
    hypothesis = outcome.suspect._replace(orders=advice.orders or outcome.suspect.orders)
    try:
        changed = replace(design, design=Design.of(design.design, advice.changes))
        runners = (HypothesisRunner(changed, seed + trial) for trial in range(_TRIALS))
        return [runner.run(hypothesis, outcome.lasts_s) for runner in runners]
    except (SpecError, ValueError):
        return []


def _find_advice_in_logs(incident: Incident) -> Iterator[Advice]:
    """Yield advice for each setting that, according to the logs, delayed recovery."""
    until_s = incident.moments.get("promoted", incident.end_s) - _MIN_WAIT_S
    for event in incident.events:
        if event.line.setting and incident.start_s - 1.0 <= event.at_s <= until_s:
            reason = f"this setting controls the behaviour logged at {event.position}"
            yield Advice(event.line.setting, event.program, "", "", reason)


def _propose_general_changes(design: DesignSpec) -> Iterator[Advice]:
    """Yield the changes that could help against any fault."""
    for name, patroni in design.patroni.items():
        yield from _propose_patroni_changes(f"patroni.{name}", patroni)
    for name, sentinel in design.sentinel.items():
        yield from _propose_sentinel_changes(f"sentinel.{name}", sentinel)
    for name, redis in design.redis.items():
        if not redis.appendonly:
            yield Advice(
                "appendonly", "redis.conf", "no", "yes",
                "replicas copy the empty data set of a master that restarts without persistence",
                (f"redis.{name}.appendonly=yes",),
            )  # fmt: skip
        if not redis.min_replicas_to_write and redis.replicas:
            yield Advice(
                "min-replicas-to-write", "redis.conf", "0", "1",
                "an isolated master stops accepting writes",
                (f"redis.{name}.min-replicas-to-write=1",),
            )  # fmt: skip
        if 0 in (redis.replica_priority, *redis.replica_priorities.values()):
            yield Advice(
                "replica-priority", "redis.conf", "0", "100",
                "Sentinel never promotes a replica with priority 0",
                (f"redis.{name}.replica-priority=100", f"redis.{name}.replica-priorities={{}}"),
            )  # fmt: skip
        if redis.min_replicas_to_write:
            yield Advice(
                "min-replicas-to-write", "redis.conf", str(redis.min_replicas_to_write), "0",
                "the master accepts writes without a replica, though such writes can be lost",
                (f"redis.{name}.min-replicas-to-write=0",),
            )  # fmt: skip
    for name, haproxy in design.haproxy.items():
        yield from _propose_haproxy_changes(f"haproxy.{name}", haproxy)
    for name, address in design.keepalived.items():
        yield from _propose_keepalived_changes(f"keepalived.{name}", address)
        for proxy in design.haproxy if not address.track_script else ():
            yield Advice(
                "track_script", "keepalived.conf", "not set", "for HAProxy",
                "the virtual IP moves away from a host whose HAProxy is down",
                (f"keepalived.{name}.track-script={{haproxy: {{of: {proxy}}}}}",),
            )  # fmt: skip
    for system in SYSTEMS:
        for path, _, block in (
            groups_of(design, system) if system.name not in _WITH_SPECIFIC_ADVICE else ()
        ):
            for name, (minimum, _) in block.tunable.items():
                yield Advice(
                    name, system.singular, format_duration(getattr(block, name)), minimum,
                    "a server is considered down only after this timeout",
                    (f"{path}.{name.replace('_', '-')}={minimum}",),
                )  # fmt: skip


def _propose_patroni_changes(path: str, patroni: Any) -> Iterator[Advice]:
    file = "Patroni's dynamic configuration"
    if patroni.ttl > 20 * NS_PER_S:
        # Patroni's minimum (`validator.py`); loop_wait and retry_timeout must fit within it.
        yield Advice(
            "ttl", file, format_duration(patroni.ttl), "20s",
            "Patroni waits for the old leader key to expire",
            (f"{path}.ttl=20s", f"{path}.loop-wait=5s", f"{path}.retry-timeout=5s"),
        )  # fmt: skip
    if patroni.primary_start_timeout:
        yield Advice(
            "primary_start_timeout", file, format_duration(patroni.primary_start_timeout), "0",
            "Patroni waits for the primary to start again (master_start_timeout before 3.0)",
            (f"{path}.primary-start-timeout=0s",),
        )  # fmt: skip
    if not patroni.failsafe_mode:
        yield Advice(
            "failsafe_mode", file, "false", "true",
            "a healthy primary keeps running while the DCS is down (since Patroni 3.0)",
            (f"{path}.failsafe-mode=yes",),
        )  # fmt: skip
    if patroni.pause:
        yield Advice(
            "pause", file, "true", "false",
            "Patroni does not fail over in maintenance mode (end it with patronictl resume)",
            (f"{path}.pause=no",),
        )  # fmt: skip
    if patroni.synchronous_mode_strict:
        yield Advice(
            "synchronous_mode_strict", file, "true", "false",
            "commits no longer wait for a missing replica, but a failover can then lose writes",
            (f"{path}.synchronous-mode-strict=no",),
        )  # fmt: skip
    if not patroni.synchronous_mode:
        yield Advice(
            "synchronous_mode", file, "false", "true",
            "a commit waits until it has reached a replica",
            (f"{path}.synchronous-mode=yes",),
        )  # fmt: skip


def _propose_sentinel_changes(path: str, sentinel: Any) -> Iterator[Advice]:
    if sentinel.down_after_milliseconds > 5 * NS_PER_S:
        yield Advice(
            "down-after-milliseconds", "sentinel.conf",
            format_duration(sentinel.down_after_milliseconds), "5s",
            "Sentinel waits this long before it marks the master down",
            (f"{path}.down-after-milliseconds=5s",),
        )  # fmt: skip
    majority = len(sentinel.processes) // 2 + 1
    if sentinel.quorum > majority:
        yield Advice(
            "quorum", "sentinel.conf", str(sentinel.quorum), str(majority),
            "this many Sentinels must agree that the master is down",
            (f"{path}.quorum={majority}",),
        )  # fmt: skip


def _propose_haproxy_changes(path: str, haproxy: Any) -> Iterator[Advice]:
    for name, section in haproxy.listen.items():
        section_path = f"{path}.listen.{name}"
        if section.on_marked_down != "shutdown-sessions":
            yield Advice(
                "on-marked-down", "haproxy.cfg", "not set", "shutdown-sessions",
                "HAProxy closes the connections to the old primary",
                (f"{section_path}.on-marked-down=shutdown-sessions",),
            )  # fmt: skip
        if section.inter > 2 * NS_PER_S:  # HAProxy's default, configuration manual, "inter"
            yield Advice(
                "inter", "haproxy.cfg", format_duration(section.inter), "2s",
                "HAProxy checks the new primary at this interval",
                (f"{section_path}.inter=2s",),
            )  # fmt: skip
        if section.rise > 2:
            yield Advice(
                "rise", "haproxy.cfg", str(section.rise), "2",
                "HAProxy needs this many successful health checks of the new primary",
                (f"{section_path}.rise=2",),
            )  # fmt: skip


def _propose_keepalived_changes(path: str, address: Any) -> Iterator[Advice]:
    if address.nopreempt:
        yield Advice(
            "nopreempt", "keepalived.conf", "set", "not set",
            "the virtual IP moves away from a host whose priority has dropped",
            (f"{path}.nopreempt=no",),
        )  # fmt: skip
    if address.advert_int > NS_PER_S:
        yield Advice(
            "advert_int", "keepalived.conf", format_duration(address.advert_int), "1s",
            "the backup takes over the virtual IP after three missed advertisements",
            (f"{path}.advert-int=1s",),
        )  # fmt: skip


def _propose_changes_for_cause(design: DesignSpec, outcome: SimulatedOutcome) -> Iterator[Advice]:
    """Yield the changes that are specific to the cause of a simulated outcome."""
    hypothesis = outcome.suspect
    program = hypothesis.program.replace("_", "-")
    # A container has no systemd unit; the kubelet restarts it.
    is_container = any(design.hosts[host].pod for host in hypothesis.where)
    if hypothesis.kind == "program killed" and hypothesis.lasts and not is_container:
        blocks: Mapping[str, Any] | Any = getattr(design, hypothesis.program, {})
        names = [f".{name}" for name in blocks] if isinstance(blocks, Mapping) else [""]
        killed = tuple(
            f"kill {command.split()[1]} at {FAULT_START_S:.0f}s" for command in hypothesis.orders
        )
        yield Advice(
            "Restart", f"{program}.service", "no", "on-failure",
            "systemd restarts the program",
            tuple(f"{program}{name}.restart=100ms" for name in names), killed,
        )  # fmt: skip
    elif hypothesis.kind == "planned work" and hypothesis.program != "store":
        affected_groups = {
            placed_program.group
            for placed_program in design.programs()
            if placed_program.copies in hypothesis.where
        }
        for store in design.stores:
            if store in affected_groups:
                switchover = f"switchover {store} at {FAULT_START_S - _SWITCHOVER_LEAD_S:.0f}s"
                yield Advice(
                    "switchover", _RUNBOOK, "none", "before work on the primary",
                    "a replica takes over before the primary stops",
                    orders=(switchover, *hypothesis.orders), habit=True,
                )  # fmt: skip
    elif hypothesis.kind == "bad change":
        check = {"haproxy": "haproxy -c", "keepalived": "keepalived --config-test"}
        caveat = " (keepalived 2.0.4 or later)" * (hypothesis.program == "keepalived")
        yield Advice(
            check.get(hypothesis.program, "a trial start"), _RUNBOOK, "none", "before each restart",
            f"an invalid file is detected while the old process still runs{caveat}", habit=True,
        )  # fmt: skip
