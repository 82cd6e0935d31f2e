"""Inventory aliases: several names for the same machine, often one for each role.

Source: Ansible's "How to build your inventory", "Inventory aliases".
"""

from __future__ import annotations

from collections import Counter
from dataclasses import replace

from sengu.models.assembly.configs.ansible.hosts import AnsibleInventory
from sengu.models.assembly.configs.config import Config
from sengu.models.base.files.hosts import is_address, is_generic_host


def find_aliases(inventory: AnsibleInventory) -> dict[tuple[str, str], list[str]]:
    """Return the host names that share an ``ansible_host``, keyed by address and SSH port."""
    by_address: dict[tuple[str, str], list[str]] = {}
    for name, variables in inventory.host_vars.items():
        address = str(variables.get("ansible_host"))
        if is_address(address) and not is_generic_host(address):
            by_address.setdefault((address, str(variables.get("ansible_port", 22))), []).append(
                name
            )
    return {key: names for key, names in by_address.items() if len(names) > 1}


def merge_aliases(inventory: AnsibleInventory, configs: list[Config]) -> list[Config]:
    """Put the programs of a machine's aliases on one host.

    Aliases that run the same program stay separate, because their shared address is probably just
    an example.
    """
    merged: dict[str, tuple[str, ...]] = {}
    for (address, _), names in find_aliases(inventory).items():
        aliased = [config for config in configs if config.hosts and config.hosts[0] in names]
        runs = {(config.program, config.hosts[0]) for config in aliased}
        if max(Counter(program for program, _ in runs).values(), default=0) == 1:
            others = (word for config in aliased for word in config.hosts)
            hosts = tuple(dict.fromkeys((aliased[0].hosts[0], address, *others, *names)))
            merged |= dict.fromkeys(names, hosts)
    return [
        replace(config, hosts=merged.get(config.hosts[0], config.hosts)) if config.hosts else config
        for config in configs
    ]
