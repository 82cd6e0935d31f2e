"""Requirements for the script of each hook action, for the text of a fix."""

from collections.abc import Iterator
from typing import Final

from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Step,
    caution,
    require,
    warn_of_side_effect,
)
from sengu.models.base.fencing.names import (
    MAKE_WRITABLE,
    MOVE_ADDRESS,
    POWER_OFF,
    SET_READ_ONLY,
    list_actions,
)

_HEALTHY_MASTER: Final = "fencing can power off a healthy master that is only unreachable"

_DUTIES: Final = {
    POWER_OFF: "power the old master's host off, and succeed only once it is off",
    SET_READ_ONLY: "set read_only on the old master, and close its clients' connections",
    MAKE_WRITABLE: "turn read_only off on the new master",
    MOVE_ADDRESS: "leave the virtual IP on the new master only, and announce it there",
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


def describe_script(change: BlockChange, key: str, subject: str, link: str) -> Iterator[Step]:
    """Yield what the user's new script in a hook must do; ``subject`` ends in "a script"."""
    actions = list_new_actions(change, key)
    if not actions:
        return

    duties = "; next, ".join(_DUTIES[action] for action in actions)
    timeout_s = change.new.fencing.timeout / 1e9
    yield require(f"{subject} that must {duties}; it gives up after {timeout_s:g} s", link)
    if POWER_OFF in actions:
        yield warn_of_side_effect(_HEALTHY_MASTER)


def describe_power_control(change: BlockChange, *, aborts: bool) -> Iterator[Step]:
    """Yield what fencing relies on; ``aborts`` is whether its failure prevents the failover."""
    if aborts and change.split("power-control", "on-failure")[0]:
        yield caution("a host that loses power with its controller blocks the failover")
    if change.values.get(("fencing", "power-control")) == "out-of-band":
        yield warn_of_side_effect(_HEALTHY_MASTER)
        state = "the fencing script reaches the power controller without the hosts' network"
        yield require(f"{state}, for each server of {getattr(change.new, 'of', change.name)}")
