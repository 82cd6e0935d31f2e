"""Commands that scripts can send to a Redis server."""

from __future__ import annotations

from typing import Final, TypeAlias

from sengu.models.base.spec.commands import Command, ServerTarget
from sengu.models.redis.runbook import RedisRunbook
from sengu.models.redis.server import RedisServer

RedisCalled: TypeAlias = ServerTarget[RedisServer, RedisRunbook]


def _ready(at: RedisCalled) -> RedisServer:
    """Return the server; raises OSError while it loads its data."""
    if at.server.loading:
        raise OSError("LOADING Redis is loading the dataset in memory")
    return at.server


def _ping(at: RedisCalled) -> str:
    _ready(at)
    return "PONG"


def _info(at: RedisCalled) -> dict[str, object]:
    server, store = at.server, at.runbook.store
    if server.master is None:
        links = store.links.values()
        replicas = sum(link.up and link.server.master is server for link in links)
        return {"role": "master", "connected_slaves": replicas}
    linked = "up" if store.links[server.address].up else "down"
    master = server.master.process.host.name
    return {"role": "slave", "master_host": master, "master_link_status": linked}


def _promote(at: RedisCalled) -> str:
    at.runbook.make_master(_ready(at))
    return "OK"


def _follow(at: RedisCalled, host: str, port: str) -> str:
    _ready(at).replicaof(at.other(at.runbook.store.server_on(host), host))
    return "OK"


REDIS_COMMANDS: Final = (
    Command("PING", _ping, '`"PONG"`'),
    Command("ROLE", lambda at: at.server.role, '`"master"` or `"slave"`'),
    Command("INFO replication", _info, "a dict with `role`, `master_link_status` and others"),
    Command("REPLICAOF NO ONE", _promote, '`"OK"`; it is a master', acts=True),
    Command("REPLICAOF <host> <port>", _follow, '`"OK"`; it follows that one', acts=True),
    Command("SLAVEOF NO ONE", _promote, "the same in old words", acts=True),
    Command("SLAVEOF <host> <port>", _follow, "the same in old words", acts=True),
)
