"""Commands that scripts can send to a Sentinel."""

from typing import Final

from sengu.models.base.spec.commands import Command
from sengu.models.sentinel.sentinel import Sentinel


def _force_failover(sentinel: Sentinel, name: str) -> str:
    if not sentinel.failover.force():
        raise OSError("NOGOODSLAVE No suitable replica to promote")
    return "OK"


SENTINEL_COMMANDS: Final = (
    Command("PING", lambda sentinel: "PONG", '`"PONG"`'),
    Command(
        "SENTINEL get-master-addr-by-name <name>",
        lambda sentinel, name: sentinel.reported_master.partition("@")[2],
        "the host of the master",
    ),
    Command(
        "SENTINEL FAILOVER <name>", _force_failover, '`"OK"`; it promotes a replica', acts=True
    ),
)
