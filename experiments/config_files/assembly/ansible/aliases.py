"""Inventory aliases: several names for the same machine, often one for each role.

Source: Ansible's "How to build your inventory", "Inventory aliases".
"""

from dataclasses import replace

from sengu.experiments.config_files.assembly.ansible.hosts import AnsibleInventory
from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.base.hosts import is_address, is_generic_host


def find_aliases(inventory: AnsibleInventory) -> dict[tuple[str, str], list[str]]:
    """Return the host names that share an ``ansible_host``, keyed by address and SSH port."""
    by_address: dict[tuple[str, str], list[str]] = {}
    for name, variables in inventory.host_vars.items():
        address = str(variables.get("ansible_host"))
        if is_address(address) and not is_generic_host(address):
            port = str(variables.get("ansible_port", 22))
            by_address.setdefault((address, port), []).append(name)
    return {key: names for key, names in by_address.items() if len(names) > 1}


def merge_aliases(inventory: AnsibleInventory, configs: list[Config]) -> list[Config]:
    """Put the programs of a machine's aliases on one host.

    Aliases that run the same program stay separate, because their shared address is probably just
    an example.
    """
    merged: dict[str, tuple[str, ...]] = {}
    for (address, _), names in find_aliases(inventory).items():
        aliased = [config for config in configs if config.hosts and config.hosts[0] in names]
        processes = {(config.program, config.hosts[0]) for config in aliased}
        programs = {program for program, _ in processes}
        repeats_program = len(programs) < len(processes)
        if not aliased or repeats_program:
            continue

        first_name, *other_names = (name for config in aliased for name in config.hosts)
        hosts = tuple(dict.fromkeys((first_name, address, *other_names, *names)))
        merged |= dict.fromkeys(names, hosts)

    result = list(configs)
    for index, config in enumerate(configs):
        if config.hosts and config.hosts[0] in merged:
            result[index] = replace(config, hosts=merged[config.hosts[0]])
    return result
