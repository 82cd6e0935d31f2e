"""Commands that scripts can send to an etcd member."""

from typing import Final

from sengu.models.base.spec.commands import Command
from sengu.models.base.stores.leased_keys import LeasedKeys
from sengu.models.etcd.member import Member


def _committed_keys(member: Member) -> LeasedKeys:
    """Return the committed keys; raise OSError if the member has no leader."""
    if not member.can_serve("read"):
        raise OSError("etcdserver: no leader")
    return member.keys


def _is_healthy(member: Member) -> bool:
    return bool(_committed_keys(member))


def _get(member: Member, key: str) -> str | None:
    item = _committed_keys(member).get(_strip_prefix(key))
    return None if item is None else str(item.value)


def _put(member: Member, key: str, value: str) -> str:
    _committed_keys(member).put(_strip_prefix(key), value)
    return "OK"


def _strip_prefix(key: str) -> str:
    """Remove Patroni's ``/service/<cluster>/`` prefix, which the model omits."""
    return key.split("/", 3)[-1] if key.startswith("/service/") else key


ETCD_COMMANDS: Final = (
    Command("endpoint health", _is_healthy, "`True`; raises OSError if there is no leader"),
    Command("get <key>", _get, "the value of a key such as `/service/orders/leader`, or `None`"),
    Command("put <key> <value>", _put, '`"OK"`', acts=True),
)
