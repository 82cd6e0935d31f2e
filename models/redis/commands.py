"""Commands that scripts can send to a Redis server."""

from typing import Final

from sengu.models.base.spec.commands import Command, ServerTarget
from sengu.models.redis.runbook import RedisRunbook
from sengu.models.redis.server import RedisServer

type RedisTarget = ServerTarget[RedisServer, RedisRunbook]


def _require_loaded(target: RedisTarget) -> RedisServer:
    """Return the server. Raises OSError while it is loading its data."""
    if target.server.loading:
        raise OSError("LOADING Redis is loading the dataset in memory")
    return target.server


def _ping(target: RedisTarget) -> str:
    _require_loaded(target)
    return "PONG"


def _info(target: RedisTarget) -> dict[str, object]:
    server = target.server
    store = target.runbook.store
    if server.master is None:
        links = store.links.values()
        replicas = sum(link.is_up and link.server.master is server for link in links)
        return {"role": "master", "connected_slaves": replicas}

    link_status = "up" if store.links[server.address].is_up else "down"
    master = server.master.process.host.name
    return {"role": "slave", "master_host": master, "master_link_status": link_status}


def _promote(target: RedisTarget) -> str:
    target.runbook.make_master(_require_loaded(target))
    return "OK"


def _follow(target: RedisTarget, host: str, port: str) -> str:
    server = _require_loaded(target)
    master = target.require_other_server(target.runbook.store.server_on(host), host)
    server.replicaof(master)
    return "OK"


REDIS_COMMANDS: Final = (
    Command("PING", _ping, '`"PONG"`'),
    Command("ROLE", lambda target: target.server.role, '`"master"` or `"slave"`'),
    Command("INFO replication", _info, "a dict with `role`, `master_link_status` and others"),
    Command("REPLICAOF NO ONE", _promote, '`"OK"`; it becomes a master', acts=True),
    Command("REPLICAOF <host> <port>", _follow, '`"OK"`; it replicates from that host', acts=True),
    Command("SLAVEOF NO ONE", _promote, "the older name of the same command", acts=True),
    Command("SLAVEOF <host> <port>", _follow, "the older name of the same command", acts=True),
)
