"""The text of a change for Redis: ``CONFIG SET``, and the line of ``redis.conf``."""

from __future__ import annotations

import shlex
from collections.abc import Iterable
from typing import ClassVar, Final

from sengu.models.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
)
from sengu.models.redis.versions import USES_REPLICA_TERM


class RedisRenderer(Renderer):
    """Redis, whose durations are bare seconds (``config.c``)."""

    file = "redis.conf"
    switch = ("no", "yes")
    activation = ""
    members: ClassVar[tuple[str, ...]] = ("master", "replicas")
    joining = (
        "on {hosts}, start Redis with a copy of a replica's redis.conf, and make it a replica of "
        "the current master; its first sync forks the master"
    )
    leaving = "stop the replica on {hosts}; then run SENTINEL RESET on any Sentinels"
    by_host: ClassVar = {"replica-priorities": "replica-priority"}
    risks: ClassVar = {
        "repl-timeout": "a full sync that stalls for {value}, as a large one may, starts over",
        "min-replicas-max-lag": "a replica that is busy for {value} no longer counts for writes",
    }

    def name(self, path: Path, version: str = "") -> str:
        is_old = version and not USES_REPLICA_TERM.applies_to(version)
        return path[-1].replace("replica", "slave") if is_old else path[-1]

    def commands(self, change: BlockChange) -> Iterable[Step]:
        # "Redis persistence": a server that starts with appendonly, but no such file, is empty.
        warning = (
            ", before any restart: a server that starts with appendonly, but no AOF yet, is empty"
        )
        text = change.where + warning * (change.values.get(("appendonly",)) is True)
        options = self.spell(change).items()
        return [
            Step(text, tuple(f"redis-cli {shlex.join(('CONFIG', 'SET', *o))}" for o in options))
        ]


RENDERER: Final = RedisRenderer()
