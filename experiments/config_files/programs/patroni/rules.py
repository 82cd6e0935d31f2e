"""Lint rules for Patroni: the leader lease, the HA loop, and the DCS."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.placeholders import is_filled_in
from sengu.experiments.config_files.base.values import (
    TimeSetting,
    format_seconds,
    is_enabled,
    time_setting,
)
from sengu.experiments.config_files.programs.consul.reader import CONSUL_FILES
from sengu.experiments.config_files.programs.patroni.dynamic import (
    is_member_file,
    may_be_synchronous,
)
from sengu.experiments.config_files.programs.patroni.instructions import (
    DEVICE_WARNING,
    RELOAD_WARNING,
    RENDERER,
)
from sengu.experiments.config_files.programs.patroni.reader import (
    PATRONI_FILES,
    dynamic_sections,
    dynamic_setting,
    format_setting_advice,
    timer,
)
from sengu.experiments.spec.errors import Mark
from sengu.models.patroni.timers import DEFAULTS_S, MIN_TIMERS
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment

_DOCS: Final = "https://patroni.readthedocs.io/en/latest"

_HANGS: Final = "Without an active watchdog, a primary keeps accepting writes when Patroni hangs"

_REJOIN_OPTIONS: Final = ("use_pg_rewind", "remove_data_directory_on_diverged_timelines")
_REWIND_WARNING: Final = (
    "pg_rewind discards the writes that only the old primary has; it needs wal_log_hints or data "
    "checksums"
)

_MINIMUM_S: Final = {
    "ttl": MIN_TIMERS.ttl_ns // NS_PER_S,
    "retry_timeout": MIN_TIMERS.retry_timeout_ns // NS_PER_S,
    "loop_wait": MIN_TIMERS.loop_wait_ns // NS_PER_S,
}


def _minimum_ttl(deployment: Deployment, config: Config, **changed_s: float) -> str:
    """Format the shortest ``ttl`` that passes all rules; ``changed_s`` overrides other timers."""
    loop_s = changed_s.get("loop_wait", timer(deployment, config, "loop_wait").value_s)
    retry_s = changed_s.get("retry_timeout", timer(deployment, config, "retry_timeout").value_s)

    minimum_s = max(loop_s + 2 * retry_s, _MINIMUM_S["ttl"])
    if config.root.at("consul"):
        minimum_s = max(minimum_s, 2 * _minimum_session(deployment).value_s)
    return f"{minimum_s:g}"


def _advise_ttl(deployment: Deployment, config: Config) -> str:
    ttl = _minimum_ttl(deployment, config)
    return format_setting_advice(deployment, config, f"ttl: {ttl}")


def _minimum_session(deployment: Deployment) -> TimeSetting:
    """Return the shortest session that Consul grants."""
    lines = (consul.root.at("session_ttl_min") for consul in deployment.of(CONSUL_FILES))
    first = next((line for line in lines if line), None)
    return time_setting("session_ttl_min", first, 10)


def _first_mark(config: Config, *times: TimeSetting) -> Mark:
    """Return the position of the first timer that the file sets, or else the start of the file."""
    for setting in times:
        if setting.mark:
            return setting.mark
    return config.root.mark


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
        ttl = timer(deployment, config, "ttl")
        loop = timer(deployment, config, "loop_wait")
        retry = timer(deployment, config, "retry_timeout")
        if not (ttl.is_valid and loop.is_valid and retry.is_valid):
            continue

        needed_s = loop.value_s + 2 * retry.value_s
        if ttl.value_s < needed_s:
            values = f"{ttl} < {loop} + 2 × {retry} = {format_seconds(needed_s)}"
            instead = _advise_ttl(deployment, config)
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
                values = f"{configured} < {format_seconds(minimum_s)}"
                settings = _format_raised_timer(deployment, config, name)
                instead = format_setting_advice(deployment, config, settings)
                yield Breach(configured.mark, values, instead)


def _format_raised_timer(deployment: Deployment, config: Config, name: str) -> str:
    """Format a timer at its minimum, together with a longer ``ttl`` if it needs one."""
    minimum_s = _MINIMUM_S[name]
    needed_ttl = _minimum_ttl(deployment, config, **{name: minimum_s})
    if name == "ttl":
        return f"ttl: {needed_ttl}"

    ttl = timer(deployment, config, "ttl")
    if ttl.value_s >= float(needed_ttl):
        return f"{name}: {minimum_s}"
    return f"{name}: {minimum_s} and ttl: {needed_ttl}"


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
        if not config.root.at("consul") or not ttl.is_valid:
            continue

        session_s = ttl.value_s / 2
        if session_s < minimum.value_s:
            values = f"{ttl} / 2 = {format_seconds(session_s)} < {minimum}"
            instead = _advise_ttl(deployment, config)
            yield Breach(_first_mark(config, ttl), values, instead)


@rule(
    "notice",
    "Without an active watchdog, a primary keeps accepting writes when Patroni dies",
    happens="Only a watchdog stops a PostgreSQL whose Patroni hangs, or has crashed and left it "
    "running. Without one, another host is promoted when the lease expires. Two primaries then "
    "accept writes, and the writes to the old primary are lost. In mode automatic, the watchdog "
    "protects only the hosts on which Patroni can open the device.",
    source="https://github.com/patroni/patroni/blob/master/docs/watchdog.rst",
)
def no_watchdog(deployment: Deployment) -> Iterator[Breach]:
    """Find clusters with neither a ``required`` watchdog nor ``synchronous_mode``."""
    for config in deployment.of(PATRONI_FILES):
        synchronous = dynamic_setting(deployment, config, "synchronous_mode")
        is_single_pod = config.pod_set is not None and len(config.pod_set.pods) == 1
        if is_single_pod or may_be_synchronous(synchronous):
            continue

        supervisions = deployment.supervisions_near(config)
        dies_with_patroni = supervisions and all(each.kill_line for each in supervisions)
        title = _HANGS if dies_with_patroni else ""
        instead, warnings = _advise_fencing(deployment, config)
        watchdog = config.root.at("watchdog")
        if watchdog is None:
            # The watchdog is a local setting, so `patronictl show-config` never shows it.
            server = config.root.at("postgresql")
            describes_member = config.root.at("scope") or config.root.at("name")
            if server and describes_member:
                values = _describe_watchdog(config, "automatic (default)")
                yield Breach(server.mark, values, instead, warnings=warnings, title=title)
            continue

        mode = watchdog.last("mode")
        word = mode.value if mode else "automatic (default)"
        if word != "required" and is_filled_in(mode):
            values = _describe_watchdog(config, word)
            yield Breach((mode or watchdog).mark, values, instead, warnings=warnings, title=title)


def _advise_fencing(deployment: Deployment, config: Config) -> tuple[str, tuple[str, ...]]:
    """Return the advice for a cluster without a watchdog, and its warnings."""
    if config.pod_set is not None:  # pods have no watchdog device
        return "synchronous_mode: true in the Patroni settings of the manifest", ()

    setting = format_setting_advice(deployment, config, "synchronous_mode: true")
    instead = setting + "; or watchdog: {mode: required, device: /dev/watchdog}"
    return instead, (DEVICE_WARNING, RELOAD_WARNING)


def _describe_watchdog(config: Config, mode: str) -> str:
    """Return the settings. In mode automatic, Patroni uses the device if it is accessible."""
    if config.pod_set is not None:
        return "no watchdog, synchronous_mode off"

    description = f"watchdog mode {mode}, synchronous_mode off"
    if mode.startswith("automatic"):
        description += ": a host that cannot open the device still leads"
    return description


@rule(
    "notice",
    "After a failover, the old primary may not rejoin",
    happens="A primary that fails usually has writes that no replica received. Patroni then cannot "
    "make it a replica, so the cluster has one server fewer until an operator reinitialises it.",
    source=f"{_DOCS}/yaml_configuration.html",
)
def no_rewind(deployment: Deployment) -> Iterator[Breach]:
    """Find clusters that neither rewind nor reinitialise a server whose timeline has diverged."""
    configs = deployment.of(PATRONI_FILES)
    for config in list(filter(is_member_file, configs)) or configs:
        is_single_pod = config.pod_set is not None and len(config.pod_set.pods) == 1
        dynamic = next(reversed(dynamic_sections(deployment, config)), None)
        if is_single_pod or dynamic is None:  # the DCS may have the setting
            continue

        lines = [_find_server_setting(deployment, config, name) for name in _REJOIN_OPTIONS]
        if any(is_enabled(line) or not is_filled_in(line) for line in lines):
            continue

        line = lines[0] or dynamic.last("postgresql") or dynamic
        values = "use_pg_rewind off" if lines[0] else "use_pg_rewind off (default)"
        instead = "use_pg_rewind: true under postgresql"
        yield Breach(line.mark, values, instead, warnings=(_REWIND_WARNING,))


def _find_server_setting(deployment: Deployment, config: Config, name: str) -> Directive | None:
    """Return a setting of the ``postgresql`` section; a local one overrides the cluster's."""
    fragments = [file.root for file in deployment.of(PATRONI_FILES) if not is_member_file(file)]
    roots = (*dynamic_sections(deployment, config), *fragments, config.root)
    lines = (root.at("postgresql", name) for root in reversed(roots))
    return next(filter(None, lines), None)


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
    names = ["master_start_timeout"]
    if not deployment.older("patroni", "3"):
        names.insert(0, "primary_start_timeout")

    for config in deployment.of(PATRONI_FILES):
        lines = (dynamic_setting(deployment, config, name) for name in names)
        line = next((line for line in lines if line), None)
        name = line.words[0] if line else names[0]
        start = time_setting(name, line, default_s)
        loop = timer(deployment, config, "loop_wait")

        longest_s = start.value_s + 2 * loop.value_s
        if start.value_s and longest_s > limit_s:
            longest = format_seconds(longest_s)
            values = f"{start} + 2 × {loop} = {longest} > {format_seconds(limit_s)}"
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
        if not store or is_enabled(failsafe) or not is_filled_in(failsafe):
            continue

        instead = format_setting_advice(deployment, config, "failsafe_mode: true")
        is_too_old = deployment.older("patroni", "3")
        if is_too_old:
            instead = f"an upgrade to Patroni 3.0 or later, and then {instead}"
        elif is_too_old is None:
            instead += ", with Patroni 3.0 or later"
        yield Breach((failsafe or store).mark, "failsafe_mode off", instead)
