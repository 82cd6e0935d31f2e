"""Commands that scripts can send to a Consul agent."""

from typing import Final

from sengu.models.base.spec.commands import Command
from sengu.models.consul.http_api import HttpApi


def _require_leader(api: HttpApi) -> HttpApi:
    """Return the API if a write would commit; otherwise raise OSError."""
    if not api.can_commit:
        raise OSError("500 No cluster leader")
    return api


def _kv_get(api: HttpApi, key: str) -> str | None:
    catalogue = _require_leader(api).catalogue
    return dict(catalogue.kv).get(key)


def _kv_put(api: HttpApi, key: str, value: str) -> bool:
    _require_leader(api).put_kv(key, value, lambda status: None)
    return True


CONSUL_COMMANDS: Final = (
    Command("kv get <key>", _kv_get, "the value, or `None`", acts=True),
    Command(
        "kv put <key> <value>", _kv_put, "`True`", acts=True, takes_ns=lambda api: api.commit_ns + 1
    ),
)
