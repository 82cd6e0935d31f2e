"""The options of fencing, and the validation of hook actions.

A manager's spec declares each hook with :func:`actions_validator`, and has a ``fencing`` field.
"""

from collections.abc import Collection
from typing import TYPE_CHECKING, ClassVar, Literal

from pydantic import BeforeValidator

from sengu.models.base.fencing.names import (
    FENCING_ACTIONS,
    MOVE_ADDRESS,
    POWER_OFF,
    find_store_addresses,
    list_actions,
)
from sengu.models.base.spec.base import (
    DistributionField,
    FieldError,
    PositiveDuration,
    Probability,
    StrictModel,
)
from sengu.models.base.spec.blocks import Place
from sengu.models.base.spec.remarks import warn_once
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Uniform

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class FencingSpec(StrictModel):
    """Fencing: the route of a failover's hook actions to the old master, and their failure mode.

    The actions are described in the [model card](../../models/fencing.md).
    """

    kind: ClassVar[str] = "fencing"
    on_failure: Literal["continue", "abort"] | None = None
    """The action if the old master cannot be fenced before the promotion: `continue` risks split
    brain, and `abort` leaves the service down. Default: what the program does if a hook fails
    """
    power_control: Literal["in-band", "out-of-band"] = "in-band"
    """The route to the power controller: `in-band` over the same links as its host, so that a
    partition blocks it, or `out-of-band` over a management network or a cloud API.
    """
    power_off_time: DistributionField = Uniform(7.0, 10.0)
    """Time to power a host off. The default is from the "Overview" of MHA's wiki."""
    timeout: PositiveDuration = 20 * NS_PER_S
    """Time that an action waits for an unresponsive target. The default is `power_timeout` of
    ClusterLabs' fence agents 4.17.
    """
    p_failure: Probability = 0.0
    """The probability that fencing fails for another reason, such as an outdated password."""


def actions_validator(known: Collection[str], *, allows_duration: bool = False) -> BeforeValidator:
    """Return a validator that rejects unknown actions, and lists the known ones."""

    def validate(hook: object) -> object:
        if allows_duration and isinstance(hook, str) and hook[:1].isdigit():
            return hook
        for action in list_actions(hook):
            if action not in known:
                raise ValueError(f"unknown action '{action}'; the actions are {', '.join(known)}")
        return tuple(hook) if isinstance(hook, list) else hook

    return BeforeValidator(validate)


def check_actions(
    design: DesignSpec, place: Place, actions: Collection[str], store: str, hosts: Collection[str]
) -> None:
    """Raise FieldError if an action of the hook at ``place`` can never work.

    ``hosts`` are those on which the hook can run.
    """
    servers = [
        server
        for server in design.programs()
        if server.system.stores_data and server.group == store
    ]
    master = next(program.host for program in servers if not program.copies)
    if POWER_OFF in actions and {*hosts} == {master}:
        raise FieldError(
            place,
            f"{POWER_OFF} would power off {master}, where the hook itself runs; "
            "run the failover from another host",
        )
    if MOVE_ADDRESS not in actions:
        return
    addresses = [*find_store_addresses(design, store)]
    if not addresses:
        raise FieldError(
            place,
            f"{MOVE_ADDRESS} has no address to move; add an address block, and connect to "
            f"'{store}' with resolver: address",
        )
    for name in addresses:
        for server in servers:
            if server.host not in design.address[name].hosts:
                message = f"{MOVE_ADDRESS} cannot move '{name}' to {server.host}; add that host"
                raise FieldError(("address", name, "hosts"), message)


def check_abort(spec: FencingSpec, place: Place, before: Collection[str], hook: str) -> None:
    """Raise FieldError if ``abort`` is set, but ``hook`` fences nothing before the promotion."""
    if spec.on_failure == "abort" and not {*before} & {*FENCING_ACTIONS}:
        raise FieldError(
            (*place, "fencing", "on_failure"),
            f"abort has no effect unless {hook} has {' or '.join(FENCING_ACTIONS)}",
        )


def warn_if_unmoved(design: DesignSpec, store: str, actions: Collection[str], hook: str) -> None:
    """Warn if clients use a virtual IP that neither one of ``actions`` nor a script moves."""
    if MOVE_ADDRESS not in actions and not design.scripts:
        for name in find_store_addresses(design, store):
            warn_once(
                f"nothing moves the address '{name}' after a failover of {store}; "
                f"add {MOVE_ADDRESS} to {hook}"
            )
