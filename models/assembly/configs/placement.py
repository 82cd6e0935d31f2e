"""Match declared instances with unassigned files, so that each server is counted once.

A file is *unassigned* if no container, pod or Ansible host is known to read it.
"""

from __future__ import annotations

import os
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import PurePath
from typing import Final

from sengu.models.assembly.configs.config import Config, attach_notes
from sengu.models.assembly.configs.processes import overlay_settings
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.hosts import is_address, own_aliases
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.redis.config.start_command import master_line

_DEFAULT_STEMS: Final = ("compose", "docker-compose")


def place_files(configs: Sequence[Config]) -> list[Config]:
    """Drop unassigned files that duplicate a file of a declared instance. This is idempotent."""
    if not any(config.instance for config in configs):
        return [*configs]
    assigned = {os.path.realpath(file) for config in configs for file in _instance_files(config)}
    remaining: list[Config] = []
    seen: set[tuple[str, object, Directive]] = set()
    for config in configs:
        key = os.path.realpath(config.name), config.program, config.root
        if config.instance or not (key[0] in assigned or key in seen):
            remaining.append(config)
        seen.add(key)
    return _drop_single_redis(
        _drop_unused_files(
            _attach_unassigned_files(_split_by_directory(_select_deployment(remaining)))
        )
    )


def _split_by_directory(configs: list[Config]) -> list[Config]:
    """Put all services of a file on one host, if each machine has a directory with its own file."""
    declared = [config for config in configs if config.hosts and _declaring_file(config)]
    copies, addresses = {*_find_numbered_copies(declared)}, _find_machine_addresses(configs)
    services = {(_declaring_file(config), name) for config in declared for name in config.hosts}
    uses = Counter(name for _, name in services)
    moved = {}
    for config in declared:
        directory = _directory(config)
        if _declaring_file(config) in copies or directory in addresses:
            unique = (name for name in config.hosts if uses[name] == 1)
            names = filter(None, (directory.name, *unique, addresses.get(directory)))
            moved[id(config)] = replace(config, hosts=(*dict.fromkeys(names),))
    return [moved.get(id(config), config) for config in configs]


def _directory(config: Config) -> PurePath:
    return PurePath(_declaring_file(config) or config.name).parent


def _find_numbered_copies(configs: Sequence[Config]) -> Iterator[str]:
    """Yield the files that repeat a service in numbered directories, such as vm1 and vm2."""
    copies: dict[object, list[Config]] = {}
    for config in configs:
        key = config.program, config.hosts[0], re.sub(r"\d", "", str(_directory(config)))
        copies.setdefault(key, []).append(config)
    for group in copies.values():
        if len({*map(_directory, group)}) > 1:
            yield from map(_declaring_file, group)


def _find_machine_addresses(configs: Sequence[Config]) -> dict[PurePath, str]:
    """Return the sibling directories that each have one server, with its distinct IP address."""
    servers: dict[object, list[Config]] = {}
    for config in configs:
        if config.program.store and not _is_ansible_host(config):
            servers.setdefault((config.program, _directory(config).parent), []).append(config)
    machines = {}
    for group in servers.values():
        addresses = {
            _directory(config): word
            for config in group
            for aliases in own_aliases(config)
            for word in filter(is_address, aliases.addresses[:1])
        }
        if 1 < len(group) == len({*addresses.values()}):
            machines.update(addresses)
    return machines


def _drop_single_redis(configs: list[Config]) -> list[Config]:
    """Drop and report a lone Redis container if the deployment has a cluster of another store."""
    redis = [config for config in configs if config.program.store == "redis"]
    is_single = len(redis) == 1 and redis[0].instance and not master_line(redis[0].root)
    if not is_single or sum(bool(config.program.store) for config in configs) < 3:
        return configs
    return _exclude_configs(
        configs, {id(redis[0]): f"{(*redis[0].hosts, redis[0].name)[0]} (a single Redis)"}
    )


def _exclude_configs(configs: list[Config], reasons: Mapping[int, str]) -> list[Config]:
    """Drop the configurations with these ids, but keep their "left out" notes."""
    dropped = (config for config in configs if id(config) in reasons)
    notes = [note for config in dropped for note in config.unread if note.startswith("left out")]
    notes += (f"left out: {reason}" for reason in reasons.values())
    return attach_notes([c for c in configs if id(c) not in reasons], dict.fromkeys(notes))


def _instance_files(config: Config) -> tuple[str, ...]:
    return config.instance.files if config.instance else ()


def _declaring_file(config: Config) -> str:
    instance = None if config.pod_set else config.instance
    return (instance.inventory or instance.mark.source) if instance else ""


def _is_ansible_host(config: Config) -> bool:
    return config.instance is not None and bool(config.hosts) and not config.instance.is_container


def choose_platform(configs: list[Config]) -> list[Config]:
    """Keep one platform for each data store, preferring Ansible, then Kubernetes, then Compose."""
    pods = {
        config.pod_set.store: config.pod_set.mark.source for config in configs if config.pod_set
    }
    others: dict[str, str] = {}
    for config in configs:
        if (
            _declaring_file(config)
            and config.hosts
            and (manifest := pods.get(config.program.store))
        ):
            source = _declaring_file(config)
            others |= {manifest: source} if _is_ansible_host(config) else {source: manifest}
    return _drop_declared(configs, others)


def _drop_declared(configs: list[Config], others: Mapping[str, str]) -> list[Config]:
    """Drop the configurations of replaced files; ``others`` maps each file to its replacement."""
    reasons = {}
    for config in configs:
        file = (
            config.pod_set.mark.source if config.pod_set else _declaring_file(config) or config.name
        )
        if file in others:
            reasons[id(config)] = f"{file} (another deployment was chosen: {others[file]})"
    return _exclude_configs(configs, reasons)


def _select_deployment(configs: list[Config]) -> list[Config]:
    """If several files declare the same data store, prefer Ansible, then the main Compose file."""
    counts = Counter(
        (_declaring_file(config), config.program)
        for config in configs
        if config.program.store and (config.hosts or not config.instance)
    )
    chosen: dict[object, str] = {}
    others: dict[str, str] = {}
    inventories = {_declaring_file(config) for config in configs if _is_ansible_host(config)}
    ranks = {key: (counts[key] < 2, key[0] not in inventories, _rank(key[0])) for key in counts}
    for file, program in sorted(counts, key=ranks.__getitem__):
        if file and counts[file, program] > 1:
            chosen.setdefault(program, file)
        if file and chosen.get(program, file) != file:
            others[file] = chosen[program]
    # A variant of the chosen file has services with the same names.
    mains = {
        c.hosts[0]: file
        for c in configs
        if c.hosts and (file := _declaring_file(c)) in chosen.values()
    }
    for config in (c for c in configs if c.hosts and c.hosts[0] in mains and not c.pod_set):
        file, main = _declaring_file(config) or config.name, mains[config.hosts[0]]
        if file != main and "compose" in file and "compose" in main and config.program.store:
            others.setdefault(file, main)
    others = {
        file: main
        for file, main in others.items()
        if file not in chosen.values() or PurePath(file).parent != PurePath(main).parent
    }
    return _drop_declared(configs, others)


def _drop_unused_files(configs: list[Config]) -> list[Config]:
    """Drop a program's unassigned files, such as old copies, if each instance has a file."""
    declared = [config for config in configs if config.instance and config.hosts]
    complete = {config.program for config in declared if config.program.images}
    complete -= {
        config.program
        for config in declared
        if not (_instance_files(config) or config.root.last("sentinel", "monitor"))
    }
    unused = {
        id(config): f"{config.name} (no container or host uses it)"
        for config in configs
        if config.program in complete
        and not (config.instance or config.pod_set or config.hosts or "mysqld-auto" in config.name)
    }
    return _exclude_configs(configs, unused)


def _rank(file: str) -> tuple[bool, int, bool, str]:
    path = PurePath(file)
    return path.suffix == ".sh", len(path.parts), path.stem not in _DEFAULT_STEMS, file


def _attach_unassigned_files(configs: list[Config]) -> list[Config]:
    """If a program has exactly one unassigned file, assign it to the instances without a file."""
    for program in dict.fromkeys(config.program for config in configs if config.instance):
        of_program = [config for config in configs if config.program is program]
        unassigned = [
            config
            for config in of_program
            if not config.instance and any(program.machines(config.root))
        ]
        without_file = [
            config
            for config in of_program
            if config.instance and config.hosts and not _instance_files(config)
        ]
        if (
            program.in_parts and unassigned and all(map(_is_template, unassigned))
        ):  # only one of them is used
            unassigned = [max(unassigned, key=lambda config: len([*config.root.everywhere()]))]
        names = [
            name for file in unassigned for aliases in own_aliases(file) for name in aliases.names
        ]
        is_shared = len(without_file) == 1 or all(map(is_placeholder, names))
        if (
            program.images
            and without_file
            and len(unassigned) == 1
            and not unassigned[0].hosts
            and is_shared
        ):
            adopted = {id(config): _attach_file(config, unassigned[0]) for config in without_file}
            configs = [
                adopted.get(id(config), config) for config in configs if config is not unassigned[0]
            ]
    return configs


def _is_template(config: Config) -> bool:
    """Return whether a MySQL option file has a placeholder as its ``server_id``."""
    lines = (line for line in config.root.everywhere() if line.words[:1] == ("server-id",))
    return any(not line.value.isdecimal() for line in lines)


def _attach_file(config: Config, file: Config) -> Config:
    assert config.instance is not None
    return replace(
        file,
        root=overlay_settings(file.root, config.root) if config.program.store else file.root,
        unread=(*config.unread, *file.unread),
        hosts=config.hosts,
        perhaps=None,
        instance=replace(config.instance, files=(file.name,)),
        role_reset=config.role_reset,
    )
