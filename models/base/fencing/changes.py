"""Proposed changes that add an action to a failover hook."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

from sengu.models.base.fencing.names import (
    MOVE_ADDRESS,
    POWER_OFF,
    find_store_addresses,
    list_actions,
)
from sengu.models.base.system import ChangeKind, ProposedChange, format_possessive
lazy from sengu.models.base.fencing.spec import FencingSpec

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class HookSetting(NamedTuple):
    """A hook in a design: the path of its block, its key, and its current value."""

    block: str
    key: str
    value: object

    def prepend(self, action: str) -> str:
        """Return the ``--set`` argument that runs ``action`` before the hook's other actions."""
        actions = ", ".join((action, *list_actions(self.value)))
        return f"{self.block}.{self.key}={f'[{actions}]' if list_actions(self.value) else actions}"


def propose_power_off(store: str, hook: HookSetting, spec: FencingSpec) -> Iterator[ProposedChange]:
    """Propose powering off the old master out of band, or else the two answers to its failure."""
    is_present, options = POWER_OFF in list_actions(hook.value), f"{hook.block}.fencing"
    if not is_present or spec.power_control == "in-band":
        added = () if is_present else (hook.prepend(POWER_OFF),)
        manager, _, _ = hook.block.partition(".")
        yield ProposedChange(
            f"Fence the old master of {store}: power it off out of band in {hook.key}",
            (*added, f"{options}.power-control=out-of-band"),
            "split brain",
            note="this needs a management network (IPMI) or a cloud API that works during a "
            "partition. An operator must power the host on again, with its server read-only",
            precaution="after a power-off, start the old master read-only",
            automated_by=f"mysql.{store}.read-only=yes",
            labels=("fencing",),
            brief=f"Let {manager} power off {format_possessive(store)} old master",
            needs_power_control=True,
            kind=ChangeKind.PROTECTION,
        )
    if is_present and spec.on_failure != "abort":
        text = f"Abort the failover of {store} if the old master cannot be fenced"
        yield ProposedChange(
            text, (f"{options}.on-failure=abort",), "split brain", kind=ChangeKind.PROTECTION
        )
    if is_present and spec.on_failure != "continue":
        text = f"Continue the failover of {store} if the old master cannot be fenced"
        yield ProposedChange(text, (f"{options}.on-failure=continue",), kind=ChangeKind.PROTECTION)


def propose_address_move(
    design: DesignSpec, store: str, hook: HookSetting
) -> Iterator[ProposedChange]:
    """Propose moving the virtual IP of a store's clients to the new master."""
    address = next(find_store_addresses(design, store), None)
    if address is not None and MOVE_ADDRESS not in list_actions(hook.value) and not design.scripts:
        yield ProposedChange(
            f"Move the address {address} to the new master of {store} in {hook.key}",
            (hook.prepend(MOVE_ADDRESS),),
            labels=("a hook that moves the address",),
            kind=ChangeKind.CLIENT,
        )
