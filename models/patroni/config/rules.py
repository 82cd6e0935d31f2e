"""Lint rules for Patroni: the leader lease, the HA loop, and the DCS."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.errors import Mark
from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.placeholders import is_filled_in
from sengu.models.base.files.values import TimeSetting, format_seconds, is_enabled, time_setting
from sengu.models.consul.config.reader import CONSUL_FILES
from sengu.models.patroni.config.instructions import DEVICE_WARNING, RELOAD_WARNING, RENDERER
from sengu.models.patroni.config.reader import (
    PATRONI_FILES,
    dynamic_setting,
    format_setting_advice,
    timer,
)
from sengu.models.patroni.timers import DEFAULTS_S, MIN_TIMERS
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment

_DOCS: Final = "https://patroni.readthedocs.io/en/latest"

_MINIMUM_S: Final = {
    "ttl": MIN_TIMERS.ttl_ns // NS_PER_S,
    "retry_timeout": MIN_TIMERS.retry_timeout_ns // NS_PER_S,
    "loop_wait": MIN_TIMERS.loop_wait_ns // NS_PER_S,
}


def _minimum_ttl(deployment: Deployment, config: Config, **changed_s: float) -> str:
    """Format the shortest ``ttl`` that passes all rules; ``changed_s`` overrides other timers."""
    loop_s, retry_s = (
        changed_s.get(name, timer(deployment, config, name).value_s)
        for name in ("loop_wait", "retry_timeout")
    )
    minimum_s = max(loop_s + 2 * retry_s, _MINIMUM_S["ttl"])
    if config.root.at("consul"):
        minimum_s = max(minimum_s, 2 * _minimum_session(deployment).value_s)
    return f"ttl: {minimum_s:g}"


def _minimum_session(deployment: Deployment) -> TimeSetting:
    """Return the shortest session that Consul grants."""
    lines = (consul.root.at("session_ttl_min") for consul in deployment.of(CONSUL_FILES))
    return time_setting("session_ttl_min", next(filter(None, lines), None), 10)


def _first_mark(config: Config, *times: TimeSetting) -> Mark:
    """Return the position of the first timer that the file sets, or else the start of the file."""
    return next(
        (timer_setting.mark for timer_setting in times if timer_setting.mark), config.root.mark
    )


@rule(
    "error",
    "The leader lease can expire within one cycle of the HA loop",
    happens="When the DCS is slow, the lease expires before Patroni can renew it, and a healthy "
    "primary is demoted. Patroni 3.2.0 and later shorten the other two timers and log a warning; "
    "older versions do not.",
    source=f"{_DOCS}/dynamic_configuration.html",
    effect="simulated",
)
def lease_shorter_than_loop(deployment: Deployment) -> Iterator[Breach]:
    """Find ``ttl < loop_wait + 2 * retry_timeout``."""
    for config in deployment.of(PATRONI_FILES):
        ttl, loop, retry = (
            timer(deployment, config, name) for name in ("ttl", "loop_wait", "retry_timeout")
        )
        needed_s = loop.value_s + 2 * retry.value_s
        if ttl.value_s < needed_s and ttl.is_valid and loop.is_valid and retry.is_valid:
            values = f"{ttl} < {loop} + 2 × {retry} = {format_seconds(needed_s)}"
            instead = format_setting_advice(deployment, config, _minimum_ttl(deployment, config))
            yield Breach(_first_mark(config, ttl, loop, retry), values, instead)


@rule(
    "warning",
    "A timer is below Patroni's minimum",
    happens="Patroni 3.2.0 and later use the minimum instead. Older versions use the value "
    "unchanged, which causes unnecessary failovers.",
    source=f"{_DOCS}/dynamic_configuration.html",
)
def time_below_least(deployment: Deployment) -> Iterator[Breach]:
    """Find ``ttl < 20``, ``retry_timeout < 3`` or ``loop_wait < 1``."""
    for config in deployment.of(PATRONI_FILES):
        for name, minimum_s in _MINIMUM_S.items():
            configured = timer(deployment, config, name)
            if configured.mark and configured.value_s < minimum_s:
                instead = _minimum_ttl(deployment, config, **{name: minimum_s})
                if name != "ttl":
                    is_enough = timer(deployment, config, "ttl").value_s >= float(
                        instead.split()[1]
                    )
                    instead = f"{name}: {minimum_s}" + ("" if is_enough else f" and {instead}")
                values = f"{configured} < {format_seconds(minimum_s)}"
                yield Breach(
                    configured.mark, values, format_setting_advice(deployment, config, instead)
                )


@rule(
    "warning",
    "This lease is shorter than Consul's minimum session",
    happens="Patroni requests a session of half its ttl, which Consul rejects. Patroni logs an "
    "error and uses Consul's minimum, so a dead leader keeps its role for longer than ttl.",
    source="https://github.com/patroni/patroni/issues/1579",
)
def session_too_short_for_consul(deployment: Deployment) -> Iterator[Breach]:
    """Find ``ttl / 2 < session_ttl_min``, which is 10 s by default."""
    minimum = _minimum_session(deployment)
    for config in deployment.of(PATRONI_FILES):
        ttl = timer(deployment, config, "ttl")
        if config.root.at("consul") and ttl.is_valid and ttl.value_s / 2 < minimum.value_s:
            values = f"{ttl} / 2 = {format_seconds(ttl.value_s / 2)} < {minimum}"
            instead = format_setting_advice(deployment, config, _minimum_ttl(deployment, config))
            yield Breach(_first_mark(config, ttl), values, instead)


@rule(
    "notice",
    "Without an active watchdog, a primary keeps accepting writes when Patroni dies",
    happens="Only a watchdog stops a PostgreSQL whose Patroni has crashed or hangs. Without one, "
    "another host is promoted when the lease expires. Two primaries then accept writes, and the "
    "writes to the old primary are lost. In mode automatic, the watchdog protects only the hosts "
    "on which Patroni can open the device.",
    source="https://github.com/patroni/patroni/blob/master/docs/watchdog.rst",
)
def no_watchdog(deployment: Deployment) -> Iterator[Breach]:
    """Find clusters with neither a ``required`` watchdog nor ``synchronous_mode``."""
    for config in deployment.of(PATRONI_FILES):
        watchdog = config.root.at("watchdog")
        synchronous = dynamic_setting(deployment, config, "synchronous_mode")
        is_single_pod = config.pod_set is not None and len(config.pod_set.pods) == 1
        if is_single_pod or (synchronous and synchronous.value not in ("off", "false")):
            continue
        setting = format_setting_advice(deployment, config, "synchronous_mode: true")
        instead = f"{setting}; {_OR_WATCHDOG}"
        warnings: tuple[str, ...] = DEVICE_WARNING, RELOAD_WARNING
        if config.pod_set is not None:  # pods have no watchdog device
            instead, warnings = "synchronous_mode: true in the Patroni settings of the manifest", ()
        if watchdog is None:
            # The watchdog is a local setting, so `patronictl show-config` never shows it.
            server = config.root.at("postgresql")
            if server and (config.root.at("scope") or config.root.at("name")):
                values = _describe_watchdog(config, "automatic (default)")
                yield Breach(server.mark, values, instead, warnings=warnings)
            continue
        mode = watchdog.last("mode")
        word = mode.value if mode else "automatic (default)"
        if word != "required" and is_filled_in(mode):
            values = _describe_watchdog(config, word)
            yield Breach((mode or watchdog).mark, values, instead, warnings=warnings)


def _describe_watchdog(config: Config, mode: str) -> str:
    """Return the settings. In mode automatic, Patroni uses the device if it is accessible."""
    if config.pod_set is not None:
        return "no watchdog, synchronous_mode off"
    gap = ": a host that cannot open the device still leads" if mode.startswith("automatic") else ""
    return f"watchdog mode {mode}, synchronous_mode off{gap}"


_OR_WATCHDOG: Final = "or watchdog: {mode: required, device: /dev/watchdog}"


@rule(
    "notice",
    "A crashed PostgreSQL may keep its role for minutes",
    happens="Patroni tries to restart the crashed primary for primary_start_timeout before it "
    "fails over. Crash recovery of a busy database can take all of that time.",
    source=f"{_DOCS}/dynamic_configuration.html",
)
def crashed_primary_keeps_role(deployment: Deployment) -> Iterator[Breach]:
    """Find a ``primary_start_timeout + 2 * loop_wait`` that is longer than the default."""
    default_s = DEFAULTS_S["primary_start_timeout"]
    limit_s = default_s + 2 * DEFAULTS_S["loop_wait"]
    # Patroni 3.0.0 introduced the new name, and still accepts the old one (``config.py``).
    old, new = "master_start_timeout", "primary_start_timeout"
    names = (old,) if deployment.older("patroni", "3") else (new, old)
    for config in deployment.of(PATRONI_FILES):
        line = next(
            filter(None, (dynamic_setting(deployment, config, word) for word in names)), None
        )
        name = line.words[0] if line else names[0]
        start = time_setting(name, line, default_s)
        loop = timer(deployment, config, "loop_wait")
        longest_s = start.value_s + 2 * loop.value_s
        if start.value_s and longest_s > limit_s:
            values = (
                f"{start} + 2 × {loop} = {format_seconds(longest_s)} > {format_seconds(limit_s)}"
            )
            instead = format_setting_advice(deployment, config, f"{name}: 60")
            risk = RENDERER.risks["primary-start-timeout"].format(value="60s")
            yield Breach(_first_mark(config, start, loop), values, instead, warnings=(risk,))


@rule(
    "error",
    "Patroni is paused: there is no failover",
    happens="Patroni only monitors. If the primary fails, no replica is promoted until an operator "
    "resumes the cluster.",
    source=f"{_DOCS}/pause.html",
    effect="simulated",
)
def failover_paused(deployment: Deployment) -> Iterator[Breach]:
    """Find ``pause: true``, which ``patronictl pause`` sets."""
    for config in deployment.of(PATRONI_FILES):
        line = dynamic_setting(deployment, config, "pause")
        if line is not None and is_enabled(line):
            yield Breach(line.mark, "pause: true", "patronictl resume")


@rule(
    "notice",
    "Writes stop while the Kubernetes API server is unavailable",
    happens="A primary that cannot renew its leader key turns read-only, even if it is the only "
    "instance. A control plane upgrade is enough to trigger this.",
    source=f"{_DOCS}/dcs_failsafe_mode.html",
)
def api_server_stops_writes(deployment: Deployment) -> Iterator[Breach]:
    """Find Kubernetes as the DCS without ``failsafe_mode`` (Patroni 3.0)."""
    for config in deployment.of(PATRONI_FILES):
        store = config.root.at("kubernetes")
        failsafe = dynamic_setting(deployment, config, "failsafe_mode")
        if store and not is_enabled(failsafe) and is_filled_in(failsafe):
            instead = format_setting_advice(deployment, config, "failsafe_mode: true")
            if deployment.older("patroni", "3"):
                instead = f"an upgrade to Patroni 3.0 or later, and then {instead}"
            elif deployment.older("patroni", "3") is None:
                instead += ", with Patroni 3.0 or later"
            yield Breach((failsafe or store).mark, "failsafe_mode off", instead)
