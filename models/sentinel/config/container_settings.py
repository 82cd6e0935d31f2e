"""Read Sentinel settings from a container's environment and from ``redis-cli`` commands."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final

from sengu.models.base.files.containers import Container
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.shell.utilities import Command

_VARIABLES: Final = {
    "name": ("MASTER_(?:SET|NAME)", "mymaster"),
    "host": ("MASTER(?:_HOST(?:NAME)?|_IP|_ADDR)?", "redis"),
    "port": ("MASTER_PORT(?:_NUMBER)?", "6379"),
    "quorum": ("QUORUM", "2"),
    "resolve-hostnames": ("RESOLVE_HOSTNAMES", "yes"),
    "announce-hostnames": ("ANNOUNCE_HOSTNAMES", "no"),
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
    is_bitnami = re.fullmatch(r"bitnami\w*/(?:redis|valkey)-sentinel", container.image)
    settings: dict[str, Directive] = {}
    for key, (suffix, default) in _VARIABLES.items():
        names = (name for name in container.variables if re.fullmatch(rf"(?:\w+_)?{suffix}", name))
        is_needed = is_bitnami or key in ("name", "port")
        for line in container.setting(next(names, ""), key, default=default if is_needed else ""):
            settings[key] = line
    # The file inside an unknown image may have this option.
    settings.setdefault(
        "resolve-hostnames", Directive(("", "${RESOLVE_HOSTNAMES}"), container.mark)
    )
    name, port, host, quorum = (
        settings.pop(key, None) for key in ("name", "port", "host", "quorum")
    )
    lines = []
    if name and port and host:
        words = (name.value, host.value, port.value, quorum.value if quorum else "${QUORUM}")
        lines.append(Directive(("sentinel", "monitor", *words), (quorum or host).mark))
        for key, line in settings.items():
            master = () if key.endswith("-hostnames") else (name.value,)
            lines.append(Directive(("sentinel", key, *master, line.value), line.mark))
    yield Directive((), container.mark, tuple(lines))


def read_cli_settings(command: Command) -> Iterator[Directive]:
    """Translate ``SENTINEL MONITOR`` and ``SENTINEL SET`` commands to directives."""
    words = command.arguments if command.name.endswith("-cli") else []
    start = next((index for index, word in enumerate(words) if word.lower() == "sentinel"), None)
    match words[start + 1 :] if start is not None else []:
        case [action, *rest] if action.lower() == "monitor" and len(rest) == 4:
            yield Directive(("sentinel", "monitor", *rest), command.mark)
        case [action, name, *pairs] if action.lower() == "set":
            for key, value in zip(pairs[::2], pairs[1::2], strict=False):
                yield Directive(("sentinel", key.lower(), name, value), command.mark)
