"""The names of the hook actions, and their targets in a design. This module imports no spec."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final, Literal, get_args

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

Action = Literal[
    "power-off-old-master", "set-old-master-read-only", "make-new-master-writable", "move-address"
]
ACTIONS: Final[tuple[Action, ...]] = get_args(Action)
POWER_OFF, SET_READ_ONLY, MAKE_WRITABLE, MOVE_ADDRESS = ACTIONS
FENCING_ACTIONS: Final = (POWER_OFF, SET_READ_ONLY)


def list_actions(hook: object) -> tuple[str, ...]:
    """Return the actions of a hook, which has one action, several or none."""
    if isinstance(hook, str):
        return (hook,)
    return tuple(hook) if isinstance(hook, list | tuple) else ()


def find_store_addresses(design: DesignSpec, store: str) -> Iterator[str]:
    """Yield the virtual IPs through which applications connect directly to a store."""
    for application in design.applications.values():
        use = application.stores.get(store)
        if use is not None and use.resolver == "address" and use.haproxy is None:
            names = [use.lookup] if use.lookup else design.address
            yield from (name for name in names if name in design.address)
