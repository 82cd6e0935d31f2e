"""Consistency checks across the blocks of a design; each error names its place."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from sengu.models.assembly.faults.options import LONGEST_DELAY_NS
from sengu.models.base.spec.base import FieldError
from sengu.models.base.spec.blocks import Place, listed
from sengu.sim.clock import NS_PER_S, YEAR_NS, format_duration

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

LONGEST_FSYNC_NS: Final = 60 * NS_PER_S
SHORTEST_SWAPS_NS: Final = 60 * NS_PER_S
LONGEST_SWAPS_NS: Final = 100 * YEAR_NS
"""Chosen: beyond what anybody would build, and within what a year can be simulated with."""


def check_design(design: DesignSpec) -> None:
    """Raise FieldError for the first thing that does not fit."""
    _hosts_are_known(design)
    _require_distinct_names(design)
    for place, _, block in design.blocks():
        if hasattr(block, "check_references"):
            block.check_references(design, place)
    _people_fit(design)
    _times_are_possible(design)


def _hosts_are_known(design: DesignSpec) -> None:
    for program in design.programs():
        if program.host not in design.hosts:
            known = listed(design.hosts)
            raise FieldError(program.place, f"unknown host '{program.host}'; the hosts are {known}")


def _require_distinct_names(design: DesignSpec) -> None:
    for name in design.hosts:
        if name in design.sites:
            raise FieldError(("hosts", name), f"a site is called '{name}' too; faults name both")
    if len(design.sites) > 1 and design.network.between_sites is None:
        raise FieldError(
            ("network",), f"between-sites is missing, and there are sites {listed(design.sites)}"
        )
    blocks: dict[str, str] = {}
    for program in design.programs():
        if not program.system.stores_data:
            continue
        block, name = str(program.place[0]), program.group
        if blocks.setdefault(name, block) != block:
            called = f"a {blocks[name]} is called '{name}' too; rename one of them"
            raise FieldError((block, name), called)


def _people_fit(design: DesignSpec) -> None:
    operator = design.operator
    if operator is None:
        return
    if operator.move_sentinels is not None and not design.sentinel:
        raise FieldError(("operator", "move-sentinels"), "there are no Sentinels to move")
    if operator.promote_by_hand and not operator.on_call:
        raise FieldError(("operator", "promote-by-hand"), "on-call is no: nobody would come")
    named: list[tuple[Place, tuple[str, ...]]] = [(("promote-by-hand",), operator.promote_by_hand)]
    if operator.swaps is not None:
        named.append((("swaps", "stores"), operator.swaps.stores))
    for keys, stores in named:
        for place, store in enumerate(stores):
            if store not in design.stores:
                raise FieldError(
                    ("operator", *keys, place),
                    f"unknown data store '{store}'; there is {listed(design.stores)}",
                )


def _times_are_possible(design: DesignSpec) -> None:
    network, operator = design.network, design.operator
    bounded = [
        (("network", "within-site"), network.within_site, 0, LONGEST_DELAY_NS),
        (("network", "between-sites"), network.between_sites, 0, LONGEST_DELAY_NS),
        *((("hosts", n, "fsync"), h.fsync, 0, LONGEST_FSYNC_NS) for n, h in design.hosts.items()),
    ]
    if operator is not None and operator.swaps is not None:
        every = (("operator", "swaps", "every"), operator.swaps.every)
        bounded.append((*every, SHORTEST_SWAPS_NS, LONGEST_SWAPS_NS))
    for place, found, least, most in bounded:
        if found is not None and not least <= found <= most:
            within = f"{format_duration(least)} to {format_duration(most)}"
            raise FieldError(place, f"'{place[-1]}' is {within}, not {format_duration(found)}")
