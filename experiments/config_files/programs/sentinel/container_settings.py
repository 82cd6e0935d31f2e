"""Read Sentinel settings from a container's environment and from ``redis-cli`` commands."""

import re
from collections.abc import Iterator
from typing import Final

from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.shell.utilities import Command
from sengu.experiments.config_files.base.values import is_enabled

_VARIABLES: Final = {
    "name": ("MASTER_(?:SET|NAME)", "mymaster"),
    "host": ("MASTER(?:_HOST(?:NAME)?|_IP|_ADDR)?", "redis"),
    "port": ("MASTER_PORT(?:_NUMBER)?", "6379"),
    "quorum": ("QUORUM", "2"),
    "resolve-hostnames": ("RESOLVE_HOSTNAMES", "yes"),
    "announce-hostnames": ("ANNOUNCE_HOSTNAMES", "no"),
    "announce-ip": ("ANNOUNCE_IP", ""),
    "announce-port": ("ANNOUNCE_PORT", ""),
    "down-after-milliseconds": ("DOWN_AFTER(?:_MILLISECONDS|_MS)?", "60000"),
    "failover-timeout": ("FAILOVER(?:_TIMEOUT)?", "180000"),
}
"""For each setting, the suffix of its variable and its default in Bitnami's image."""


def read_container_settings(container: Container) -> Iterator[Directive]:
    """Yield the file that an image generates, as Bitnami's ``redis-sentinel-env.sh`` does.

    Other images use similar variable names, but their defaults are unknown.
    """
    if "sentinel" not in f"{container.service.words[0]} {container.image}":
        return

    settings = _read_variables(container)
    name = settings.pop("name", None)
    port = settings.pop("port", None)
    host = settings.pop("host", None)
    quorum = settings.pop("quorum", None)
    if not (name and port and host):
        yield Directive((), container.mark, ())
        return

    quorum_word = quorum.value if quorum else "${QUORUM}"
    monitor = ("sentinel", "monitor", name.value, host.value, port.value, quorum_word)
    lines = [Directive(monitor, (quorum or host).mark)]
    for key, line in settings.items():
        is_global = key.startswith(("resolve-", "announce-"))
        arguments = (line.value,) if is_global else (name.value, line.value)
        lines.append(Directive(("sentinel", key, *arguments), line.mark))

    yield Directive((), container.mark, (*lines, *_read_ports(container)))


def _read_ports(container: Container) -> list[Directive]:
    """Return the ports to listen on (``redis_initialize`` in Bitnami's ``libredissentinel.sh``)."""
    lines = container.setting(_find_variable(container, "SENTINEL_PORT(?:_NUMBER)?"), "port")

    switch = container.variables.get(_find_variable(container, "SENTINEL_TLS_ENABLED"))
    if switch and is_enabled(switch):
        tls_port = _find_variable(container, "SENTINEL_TLS_PORT(?:_NUMBER)?")
        lines += container.setting(tls_port, "tls-port", default="26379")
        lines.append(Directive(("tls-replication", "yes"), switch.mark))
    return lines


def _find_variable(container: Container, suffix: str) -> str:
    """Return the name of the first variable with this suffix; empty if there is none."""
    pattern = rf"(?:\w+_)?{suffix}"
    return next((name for name in container.variables if re.fullmatch(pattern, name)), "")


def _read_variables(container: Container) -> dict[str, Directive]:
    """Return the settings that have a variable or a known default."""
    is_bitnami = re.fullmatch(r"bitnami\w*/(?:redis|valkey)-sentinel", container.image)

    settings: dict[str, Directive] = {}
    for key, (suffix, bitnami_default) in _VARIABLES.items():
        variable = _find_variable(container, suffix)
        has_default = is_bitnami or key in ("name", "port")
        default = bitnami_default if has_default else ""
        for line in container.setting(variable, key, default=default):
            settings[key] = line

    # The file inside an unknown image may have this option.
    unknown = Directive(("", "${RESOLVE_HOSTNAMES}"), container.mark)
    settings.setdefault("resolve-hostnames", unknown)
    return settings


def read_cli_settings(command: Command) -> Iterator[Directive]:
    """Translate ``SENTINEL MONITOR`` and ``SENTINEL SET`` commands to directives."""
    if not command.name.endswith("-cli"):
        return

    lowered = [word.lower() for word in command.arguments]
    if "sentinel" not in lowered:
        return

    start = lowered.index("sentinel") + 1
    match command.arguments[start:]:
        case [action, *rest] if action.lower() == "monitor" and len(rest) == 4:
            yield Directive(("sentinel", "monitor", *rest), command.mark)
        case [action, name, *pairs] if action.lower() == "set":
            for key, value in zip(pairs[::2], pairs[1::2], strict=False):
                yield Directive(("sentinel", key.lower(), name, value), command.mark)
