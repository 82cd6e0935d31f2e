"""What the script of each hook action must do, for the text of a fix."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from sengu.models.base.fencing.names import (
    MAKE_WRITABLE,
    MOVE_ADDRESS,
    POWER_OFF,
    SET_READ_ONLY,
    list_actions,
)
from sengu.models.base.instructions import BlockChange, Step

SCRIPTS: Final = "/usr/local/bin"
"""The directory in which the printed hooks expect the user's scripts."""

_DUTIES: Final = {
    POWER_OFF: "power the old master's host off, wait until it is off, and fail otherwise",
    SET_READ_ONLY: "set read_only on the old master, and close its clients' connections",
    MAKE_WRITABLE: "run SET GLOBAL read_only = 0 on the new master",
    MOVE_ADDRESS: "run ip address del on the old master if that answers, then ip address add and "
    "arping on the new one",
    "register-master-db.sh": "register the new master's address under the master's name in Consul",
    "deregister-master-db.sh": "remove the master's name from Consul",
}


def list_new_actions(change: BlockChange, hook: str) -> list[str]:
    """Return the actions that a change adds to a hook, which is named by its key."""
    old, new = (
        list_actions(getattr(spec, hook.replace("-", "_"), None))
        for spec in (change.old, change.new)
    )
    return [action for action in new if action not in old]


def describe_script(change: BlockChange, action: str) -> Step:
    """Return what the user's script for an action must do."""
    timeout_s = change.new.fencing.timeout / 1e9
    return Step(f"write {action}: it must {_DUTIES[action]}; give up after {timeout_s:g} s")


def describe_power_control(change: BlockChange) -> Iterator[Step]:
    """Yield the precondition of a change of ``power-control``."""
    if change.values.get(("fencing", "power-control")) == "out-of-band":
        yield Step(f"{POWER_OFF} must reach the power controller without the hosts' network")
