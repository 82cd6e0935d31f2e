"""Patroni: the lease of its leader, its loop, and the store that both depend on."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.errors import Mark
from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.placeholders import is_filled_in
from sengu.models.base.files.values import TimeSetting, on, seconds, time
from sengu.models.consul.config import CONSUL_FILES
from sengu.models.patroni.config import PATRONI_FILES, dynamic, setting, timer
from sengu.models.patroni.timers import DEFAULTS_S, LEAST_TIMERS
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment

_DOCS: Final = "https://patroni.readthedocs.io/en/latest"

_LEAST_S: Final = {
    "ttl": LEAST_TIMERS.ttl_ns // NS_PER_S,
    "retry_timeout": LEAST_TIMERS.retry_timeout_ns // NS_PER_S,
    "loop_wait": LEAST_TIMERS.loop_wait_ns // NS_PER_S,
}


def _right_ttl(deployment: Deployment, config: Config, **changed_s: float) -> str:
    """The shortest ttl that no rule finds too short once these other times are changed."""
    loop_s, retry_s = (
        changed_s.get(name, timer(config, name).held_s) for name in ("loop_wait", "retry_timeout")
    )
    least_s = max(loop_s + 2 * retry_s, _LEAST_S["ttl"])
    if config.root.at("consul"):
        least_s = max(least_s, 2 * _least_session(deployment).held_s)
    return f"ttl: {least_s:g}"


def _least_session(deployment: Deployment) -> TimeSetting:
    """The shortest session that Consul gives."""
    found = (consul.root.at("session_ttl_min") for consul in deployment.of(CONSUL_FILES))
    return time("session_ttl_min", next(filter(None, found), None), 10)


def _place(config: Config, *times: TimeSetting) -> Mark:
    """The first of these that the file sets, or its beginning."""
    return next((given.mark for given in times if given.mark), config.root.mark)


@rule(
    "error",
    "The leader's lease is shorter than its loop may take",
    happens="While the store is slow to answer, the lease ends before Patroni can renew it: a "
    "healthy primary is demoted. Patroni 3.2.0 and later shorten the other two times by "
    "themselves and log a warning; older ones do not.",
    source=f"{_DOCS}/dynamic_configuration.html",
)
def lease_shorter_than_loop(deployment: Deployment) -> Iterator[Breach]:
    """``ttl < loop_wait + 2 * retry_timeout``."""
    for config in deployment.of(PATRONI_FILES):
        ttl, loop, retry = (timer(config, name) for name in ("ttl", "loop_wait", "retry_timeout"))
        needed_s = loop.held_s + 2 * retry.held_s
        if ttl.held_s < needed_s and ttl.sure and loop.sure and retry.sure:
            values = f"{ttl} < {loop} + 2 × {retry} = {seconds(needed_s)}"
            instead = setting(config, _right_ttl(deployment, config))
            yield Breach(_place(config, ttl, loop, retry), values, instead)


@rule(
    "warning",
    "A time is below the least that Patroni takes",
    happens="Patroni 3.2.0 and later take the least value instead. Older ones take the value as it "
    "is, and fail over although nothing is broken.",
    source=f"{_DOCS}/dynamic_configuration.html",
)
def time_below_least(deployment: Deployment) -> Iterator[Breach]:
    """``ttl < 20``, ``retry_timeout < 3`` or ``loop_wait < 1``."""
    for config in deployment.of(PATRONI_FILES):
        for name, least_s in _LEAST_S.items():
            found = timer(config, name)
            if found.mark and found.held_s < least_s:
                instead = _right_ttl(deployment, config, **{name: least_s})
                if name != "ttl":
                    is_enough = timer(config, "ttl").held_s >= float(instead.split()[1])
                    instead = f"{name}: {least_s}" + ("" if is_enough else f" and {instead}")
                values = f"{found} < {seconds(least_s)}"
                yield Breach(found.mark, values, setting(config, instead))


@rule(
    "warning",
    "Consul refuses sessions as short as this lease",
    happens="Patroni asks Consul for a session of half its ttl. Consul refuses it; Patroni logs an "
    "error, takes the shortest that Consul allows, and a dead leader keeps its role for "
    "longer than ttl says.",
    source="https://github.com/patroni/patroni/issues/1579",
)
def session_too_short_for_consul(deployment: Deployment) -> Iterator[Breach]:
    """``ttl / 2 < session_ttl_min``, which is 10 s unless Consul's configuration says otherwise."""
    least = _least_session(deployment)
    for config in deployment.of(PATRONI_FILES):
        ttl = timer(config, "ttl")
        if config.root.at("consul") and ttl.sure and ttl.held_s / 2 < least.held_s:
            values = f"{ttl} / 2 = {seconds(ttl.held_s / 2)} < {least}"
            instead = setting(config, _right_ttl(deployment, config))
            yield Breach(_place(config, ttl), values, instead)


@rule(
    "notice",
    "When Patroni dies, its primary goes on taking writes",
    happens="Nothing stops a PostgreSQL whose Patroni has crashed or hangs. Another host is "
    "promoted when the lease ends: two primaries take writes, and those of the old one are "
    "lost.",
    source="https://github.com/patroni/patroni/blob/master/docs/watchdog.rst",
)
def no_watchdog(deployment: Deployment) -> Iterator[Breach]:
    """No watchdog is ``required``, and ``synchronous_mode`` is off."""
    for config in deployment.of(PATRONI_FILES):
        watchdog, synchronous = config.root.at("watchdog"), dynamic(config, "synchronous_mode")
        is_alone = config.pod_set is not None and len(config.pod_set.pods) == 1
        if is_alone or (synchronous and synchronous.value not in ("off", "false")):
            continue
        instead = f"{setting(config, 'synchronous_mode: true')}; {_OR_WATCHDOG}"
        if config.pod_set is not None:  # which has no such device
            instead = "synchronous_mode: true, among Patroni's settings in the manifest"
        if watchdog is None:
            # `patronictl show-config` has none either: it belongs to the file of each server.
            server = config.root.at("postgresql")
            if server and (config.root.at("scope") or config.root.at("name")):
                yield Breach(server.mark, "no watchdog, synchronous_mode off", instead)
            continue
        mode = watchdog.last("mode")
        word = mode.value if mode else "automatic (default)"
        if word != "required" and is_filled_in(mode):
            values = f"watchdog mode {word}, synchronous_mode off"
            yield Breach((mode or watchdog).mark, values, instead)


_OR_WATCHDOG: Final = (
    "or watchdog: {mode: required, device: /dev/watchdog} on hosts whose user postgres can open "
    "that device: without it, none becomes the leader"
)


@rule(
    "notice",
    "A crashed PostgreSQL may keep its role for minutes",
    happens="Patroni first tries to start the crashed primary again, for primary_start_timeout, "
    "and only then fails over. Crash recovery of a busy database can take all of that.",
    source=f"{_DOCS}/dynamic_configuration.html",
)
def crashed_primary_keeps_role(deployment: Deployment) -> Iterator[Breach]:
    """``loop_wait + primary_start_timeout + loop_wait`` is longer than with Patroni's defaults."""
    default_s = DEFAULTS_S["primary_start_timeout"]
    usual_s = default_s + 2 * DEFAULTS_S["loop_wait"]
    # Patroni 3.0.0 brought the new name, and goes on to take the old one (``config.py``).
    old, new = "master_start_timeout", "primary_start_timeout"
    names = (old,) if deployment.older("patroni", "3") else (new, old)
    for config in deployment.of(PATRONI_FILES):
        found = next(filter(None, (dynamic(config, word) for word in names)), None)
        name = found.words[0] if found else names[0]
        start, loop = time(name, found, default_s), timer(config, "loop_wait")
        longest_s = start.held_s + 2 * loop.held_s
        if start.held_s and longest_s > usual_s:
            values = f"{start} + 2 × {loop} = {seconds(longest_s)} > {seconds(usual_s)}"
            instead = setting(config, f"{name}: 60")
            yield Breach(_place(config, start, loop), values, instead)


@rule(
    "error",
    "Patroni is paused: there is no failover",
    happens="Patroni watches and does nothing. If the primary fails, nobody takes over until "
    "somebody resumes it.",
    source=f"{_DOCS}/pause.html",
)
def failover_paused(deployment: Deployment) -> Iterator[Breach]:
    """``pause: true``, which ``patronictl pause`` writes."""
    for config in deployment.of(PATRONI_FILES):
        found = dynamic(config, "pause")
        if found is not None and on(found):
            yield Breach(found.mark, "pause: true", "patronictl resume")


@rule(
    "notice",
    "Writes stop while the Kubernetes API server is unavailable",
    happens="A primary that cannot renew its leader key turns read-only, even if it is the only "
    "instance. An upgrade of the control plane is enough.",
    source=f"{_DOCS}/dcs_failsafe_mode.html",
)
def api_server_stops_writes(deployment: Deployment) -> Iterator[Breach]:
    """Kubernetes is the DCS, and ``failsafe_mode`` (Patroni 3.0) is off."""
    for config in deployment.of(PATRONI_FILES):
        store, failsafe = config.root.at("kubernetes"), dynamic(config, "failsafe_mode")
        if store and not on(failsafe) and is_filled_in(failsafe):
            instead = setting(config, "failsafe_mode: true")
            if deployment.older("patroni", "3"):
                instead = f"an upgrade to Patroni 3.0 or later, and then {instead}"
            elif deployment.older("patroni", "3") is None:
                instead += ", with Patroni 3.0 or later"
            yield Breach((failsafe or store).mark, "failsafe_mode off", instead)
