"""Commands that scripts can send to a Patroni."""

from typing import Final

from sengu.models.base.spec.commands import Command
from sengu.models.patroni.patroni import Patroni


def _get_endpoint(patroni: Patroni, path: str) -> int:
    code = patroni.api.status_code(path)
    if code is None:
        raise TimeoutError
    return code


def _find_leader(patroni: Patroni) -> Patroni | None:
    return next((member for member in patroni.members.values() if member.is_leader), None)


def _find_member(patroni: Patroni, host: str) -> Patroni:
    if host not in patroni.members:
        raise ValueError(f"no member '{host}'; members: {', '.join(sorted(patroni.members))}")
    return patroni.members[host]


def _switch_over(patroni: Patroni, host: str) -> None:
    leader, candidate = _find_leader(patroni), _find_member(patroni, host)
    if leader is None:
        raise OSError("this cluster has no leader")
    leader.requests.switch_over(candidate.name)


def _fail_over(patroni: Patroni, host: str) -> None:
    leader, candidate = _find_leader(patroni), _find_member(patroni, host)
    if leader is None:
        candidate.requests.fail_over()
    else:
        leader.requests.switch_over(candidate.name)


def _restart(patroni: Patroni, host: str) -> None:
    _find_member(patroni, host).requests.restart()


def _reinit(patroni: Patroni, host: str) -> None:
    _find_member(patroni, host).requests.reinitialize()


PATRONI_COMMANDS: Final = (
    Command(
        "GET <path>",
        _get_endpoint,
        "`200` or `503`, for endpoints such as `/primary` and `/replica`",
    ),
    Command("patronictl switchover --candidate <host>", _switch_over, "`None`", acts=True),
    Command("patronictl failover --candidate <host>", _fail_over, "`None`", acts=True),
    Command("patronictl restart <host>", _restart, "`None`; its PostgreSQL restarts", acts=True),
    Command("patronictl reinit <host>", _reinit, "`None`", acts=True),
)
