"""Consistency checks across the blocks of a design. Each error points to its place in the file."""

from typing import TYPE_CHECKING, Final

from sengu.models.assembly.faults.options import MAX_DELAY_NS
from sengu.models.base.spec.base import FieldError
from sengu.models.base.spec.blocks import Place, listed
from sengu.sim.clock import NS_PER_S, YEAR_NS, format_duration
lazy from sengu.models.base.system import PlacedProgram

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

MAX_FSYNC_NS: Final = 60 * NS_PER_S
MIN_SWAP_INTERVAL_NS: Final = 60 * NS_PER_S
MAX_SWAP_INTERVAL_NS: Final = 100 * YEAR_NS
"""Assumed limits. They are wider than any real design needs, but keep simulations fast."""


def check_design(design: DesignSpec) -> None:
    """Raise FieldError for the first inconsistency."""
    _check_hosts(design)
    _check_names(design)
    for place, _, block in design.blocks():
        if hasattr(block, "check_references"):
            block.check_references(design, place)
    _check_processes(design)
    _check_operator(design)
    _check_durations(design)
    if design.constraints is not None:
        design.constraints.check_paths(design)


def _check_hosts(design: DesignSpec) -> None:
    for program in design.programs():
        if program.host not in design.hosts:
            known = listed(design.hosts)
            raise FieldError(program.place, f"unknown host '{program.host}'; the hosts are {known}")


def _check_names(design: DesignSpec) -> None:
    sites = {*design.sites}
    for name in design.hosts:
        if name in sites:
            message = f"'{name}' is also the name of a site; a fault target would be ambiguous"
            raise FieldError(("hosts", name), message)
    if len(design.sites) > 1 and design.network.between_sites is None:
        raise FieldError(
            ("network",),
            f"between-sites is missing; it is needed for the sites {listed(design.sites)}",
        )
    blocks: dict[str, str] = {}
    for program in design.programs():
        if not program.system.stores_data:
            continue
        block, name = str(program.place[0]), program.group
        if blocks.setdefault(name, block) != block:
            message = f"'{name}' is already the name of a {blocks[name]} store; rename one of them"
            raise FieldError((block, name), message)


def _check_processes(design: DesignSpec) -> None:
    first: dict[tuple[str, str], PlacedProgram] = {}
    for program in design.programs():
        other = first.setdefault((program.process, program.host), program)
        if other is not program:
            owner = f" of '{other.group}'" if other.group else ""
            raise FieldError(
                program.place,
                f"'{program.host}' already runs the {other.system.singular}{owner}, and only one "
                f"{other.process} for each host can be simulated; use another host",
            )


def _check_operator(design: DesignSpec) -> None:
    operator = design.operator
    if operator is None:
        return
    if operator.move_sentinels is not None and not design.sentinel:
        raise FieldError(("operator", "move-sentinels"), "there are no Sentinels to move")
    if operator.promote_by_hand and not operator.on_call:
        raise FieldError(("operator", "promote-by-hand"), "promote-by-hand needs on-call: yes")
    store_lists: list[tuple[Place, tuple[str, ...]]] = [
        (("promote-by-hand",), operator.promote_by_hand)
    ]
    if operator.swaps is not None:
        store_lists.append((("swaps", "stores"), operator.swaps.stores))
    for keys, stores in store_lists:
        for index, store in enumerate(stores):
            if store not in design.stores:
                raise FieldError(
                    ("operator", *keys, index),
                    f"unknown data store '{store}'; available: {listed(design.stores)}",
                )


def _check_durations(design: DesignSpec) -> None:
    network, operator = design.network, design.operator
    bounded = [
        (("network", "within-site"), network.within_site, 0, MAX_DELAY_NS),
        (("network", "between-sites"), network.between_sites, 0, MAX_DELAY_NS),
        *(
            (("hosts", name, "fsync"), host.fsync, 0, MAX_FSYNC_NS)
            for name, host in design.hosts.items()
        ),
    ]
    if operator is not None and operator.swaps is not None:
        every = (("operator", "swaps", "every"), operator.swaps.every)
        bounded.append((*every, MIN_SWAP_INTERVAL_NS, MAX_SWAP_INTERVAL_NS))
    for place, value, lower, upper in bounded:
        if value is not None and not lower <= value <= upper:
            bounds = f"between {format_duration(lower)} and {format_duration(upper)}"
            raise FieldError(place, f"'{place[-1]}' must be {bounds}, not {format_duration(value)}")
