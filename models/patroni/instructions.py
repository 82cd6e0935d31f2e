"""The text of a change for Patroni, whose cluster-wide settings live in the DCS.

A running cluster ignores ``bootstrap.dcs``. Source: "Dynamic Configuration Settings" in its manual.
"""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Mapping
from typing import ClassVar, Final

from sengu.models.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
    format_yaml,
    nest,
    warn,
)
from sengu.models.patroni.system import PATRONICTL
from sengu.models.postgresql.instructions import PostgresqlRenderer


def _edit_config(change: BlockChange, flag: str, options: Mapping[str, str]) -> Iterator[Step]:
    # patronictl needs a file to find the cluster (``CONFIG_FILE_PATH`` in ``ctl.py``).
    words = (word for name, value in options.items() for word in (flag, f"{name}={value}"))
    command = f"{PATRONICTL} edit-config {shlex.join(words)}"
    yield Step("on a Patroni host, using its configuration file", (command,))
    if change.design and change.design.kubernetes:
        yield Step("if an operator manages the cluster, set the same in its manifest")


class _PatroniRenderer(Renderer):
    """Patroni, whose durations are integers (``_safe_copy_dynamic_configuration``)."""

    file = "patroni.yml"
    separator = "_"
    activation = "reload Patroni"
    risks: ClassVar = {
        "ttl": "a primary whose Patroni lags by {value} under load is replaced",
        "retry-timeout": "a DCS that answers later than {value} under load demotes the primary",
        "primary-start-timeout": "a crash recovery that takes longer than {value} is abandoned",
    }

    def name(self, path: Path, version: str = "") -> str:
        return ".".join(path[::2] if path[0] == "tags" else path).replace("-", "_")

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        """Yield nothing: the members are those of the PostgreSQL block."""
        return iter(())

    def commands(self, change: BlockChange) -> Iterator[Step]:
        pause, dynamic = change.split("watchdog", "tags")[1].split("pause")
        if "quorum" in dynamic.values.values():
            yield Step("every member must run Patroni 4.0.0 or later")
        if dynamic.values:
            yield from _edit_config(change, "-s", self.spell(dynamic))
        for is_paused in pause.values():
            yield Step("on a Patroni host", (f"{PATRONICTL} {'pause' if is_paused else 'resume'}",))

    def write(self, change: BlockChange) -> Iterator[Step]:
        if watchdog := change.split("watchdog")[0]:
            if change.new.watchdog.mode == "required":  # docs/watchdog.rst
                yield warn(
                    "unless postgres can open the watchdog device on every host, also after a "
                    "reboot, the healthy primary demotes itself at once and none is promoted"
                )
            yield from super().write(change._replace(values=watchdog))
        for path, value in change.split("tags")[0].items():
            yield from super().write(change._replace(values={path: value}, hosts=path[1:2]))

    def format_lines(self, change: BlockChange) -> tuple[str, ...]:
        options = self.spell(change).items()
        return format_yaml(nest((name.split("."), value) for name, value in options))


class _ServerRenderer(PostgresqlRenderer):
    """PostgreSQL under Patroni, which overwrites ``postgresql.conf``."""

    joining = (
        "start Patroni on {hosts} with a copy of patroni.yml that has its own name and addresses, "
        "and an empty data directory; pg_hba must allow replication from there"
    )
    leaving = "stop Patroni on {hosts} while it is a replica"

    def apply(self, change: BlockChange) -> Iterator[Step]:
        # patronictl reads a value as YAML, in which a bare on is true.
        options = self.spell(change).items()
        quoted = {name: f'"{value}"' if value in self.switch else value for name, value in options}
        return _edit_config(change, "-p", quoted)


RENDERER: Final = _PatroniRenderer()
SERVERS: Final = _ServerRenderer()
