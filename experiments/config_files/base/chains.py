"""Chained replication, which a design cannot express: all its replicas follow the master."""

from typing import TYPE_CHECKING

lazy from sengu.experiments.config_files.base.directives import Directive

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.inventory import Inventory


def describe_chain(inventory: Inventory, line: Directive) -> str:
    """Return the guess for a line that makes a server replicate from another replica."""
    return (
        f"that all replicas follow the master directly ({inventory.place(line)} suggests a chain "
        "of replicas, which is not simulated)"
    )
