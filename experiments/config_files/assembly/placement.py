"""Match declared instances with unassigned files, so that each server is counted once.

A file is *unassigned* if no container, pod or Ansible host is known to read it.
"""

import os
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import PurePath
from typing import Final

from sengu.experiments.config_files.assembly.config import Config, attach_notes
from sengu.experiments.config_files.base.directives import Directive, overlay_settings
from sengu.experiments.config_files.base.hosts import is_address, own_aliases
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.programs.redis.reader import drop_included
from sengu.experiments.config_files.programs.redis.start_command import master_line

_DEFAULT_STEMS: Final = ("compose", "docker-compose")


def place_files(configs: Sequence[Config]) -> list[Config]:
    """Drop unassigned files that duplicate a file of a declared instance. This is idempotent."""
    if not any(config.instance for config in configs):
        return [*configs]

    assigned = {os.path.realpath(file) for config in configs for file in _instance_files(config)}
    remaining: list[Config] = []
    seen: set[tuple[str, object, Directive]] = set()
    for config in configs:
        path = os.path.realpath(config.name)
        key = (path, config.program, config.root)
        is_duplicate = path in assigned or key in seen
        if config.instance or not is_duplicate:
            remaining.append(config)
        seen.add(key)

    remaining = _select_deployment(remaining)
    remaining = _split_by_directory(remaining)
    remaining = _attach_unassigned_files(remaining)
    remaining = _drop_unused_files(remaining)
    return _drop_single_redis(remaining)


def _split_by_directory(configs: list[Config]) -> list[Config]:
    """Put all services of a file on one host, if each machine has a directory with its own file."""
    declared = [config for config in configs if config.hosts and _declaring_file(config)]
    copies = set(_find_numbered_copies(declared))
    addresses = _find_machine_addresses(configs)
    services = {(_declaring_file(config), name) for config in declared for name in config.hosts}
    uses = Counter(name for _, name in services)

    moved = {}
    for config in declared:
        directory = _directory(config)
        if _declaring_file(config) in copies or directory in addresses:
            unique = (name for name in config.hosts if uses[name] == 1)
            names = (directory.name, *unique, addresses.get(directory))
            hosts = tuple(dict.fromkeys(name for name in names if name))
            moved[id(config)] = replace(config, hosts=hosts)
    return [moved.get(id(config), config) for config in configs]


def _directory(config: Config) -> PurePath:
    return PurePath(_declaring_file(config) or config.name).parent


def _find_numbered_copies(configs: Sequence[Config]) -> Iterator[str]:
    """Yield the files that repeat a service in numbered directories, such as vm1 and vm2."""
    copies: dict[object, list[Config]] = {}
    for config in configs:
        unnumbered_directory = re.sub(r"\d", "", str(_directory(config)))
        key = (config.program, config.hosts[0], unnumbered_directory)
        copies.setdefault(key, []).append(config)

    for group in copies.values():
        directories = {_directory(config) for config in group}
        if len(directories) > 1:
            yield from map(_declaring_file, group)


def _find_machine_addresses(configs: Sequence[Config]) -> dict[PurePath, str]:
    """Return the sibling directories that each have one server, with its distinct IP address."""
    servers: dict[object, list[Config]] = {}
    for config in configs:
        if config.program.store and not _is_ansible_host(config):
            key = (config.program, _directory(config).parent)
            servers.setdefault(key, []).append(config)

    machines = {}
    for group in servers.values():
        addresses = {}
        for config in group:
            for aliases in own_aliases(config):
                if aliases.addresses and is_address(aliases.addresses[0]):
                    addresses[_directory(config)] = aliases.addresses[0]

        each_has_own_address = len(set(addresses.values())) == len(group)
        if len(group) > 1 and each_has_own_address:
            machines.update(addresses)
    return machines


def _drop_single_redis(configs: list[Config]) -> list[Config]:
    """Drop and report a lone Redis container if the deployment has a cluster of another store."""
    servers = [config for config in configs if config.program.store]
    redis_servers = [config for config in servers if config.program.store == "redis"]
    if len(redis_servers) != 1 or len(servers) < 3:
        return configs

    redis = redis_servers[0]
    if not redis.instance or master_line(redis.root):
        return configs

    name = redis.hosts[0] if redis.hosts else redis.name
    return _exclude_configs(configs, {id(redis): f"{name} (a single Redis)"})


def drop_redis_includes(configs: Sequence[Config]) -> list[Config]:
    """Drop the files that another Redis or Sentinel includes; they are no servers of their own."""
    unassigned = (config for config in configs if not (config.instance or config.pod_set))
    files = [config for config in unassigned if config.program.store == "redis"]
    main_files = drop_included(files) or files  # they may include each other

    included = {id(file) for file in files} - {id(file) for file in main_files}
    return [config for config in configs if id(config) not in included]


def drop_unrelated_redis(configs: Sequence[Config], unrelated: Sequence[Config]) -> list[Config]:
    """Drop and report the Redis servers that are no part of the replicated ones."""
    reasons = {}
    for config in unrelated:
        name = config.hosts[0] if config.hosts else config.name
        reasons[id(config)] = f"{name} (a separate Redis: no file connects it to the master)"
    return _exclude_configs(list(configs), reasons)


def _exclude_configs(configs: list[Config], reasons: Mapping[int, str]) -> list[Config]:
    """Drop the configurations with these ids, but keep their "left out" notes."""
    dropped = (config for config in configs if id(config) in reasons)
    notes = [note for config in dropped for note in config.unread if note.startswith("left out")]
    notes += (f"left out: {reason}" for reason in reasons.values())

    remaining = [config for config in configs if id(config) not in reasons]
    return attach_notes(remaining, dict.fromkeys(notes))


def _instance_files(config: Config) -> tuple[str, ...]:
    return config.instance.files if config.instance else ()


def _declaring_file(config: Config) -> str:
    """Return the inventory or Compose file that declares a process; empty if there is none."""
    if config.pod_set or not config.instance:
        return ""
    return config.instance.inventory or config.instance.mark.source


def _is_ansible_host(config: Config) -> bool:
    return config.instance is not None and bool(config.hosts) and not config.instance.is_container


def choose_platform(configs: list[Config]) -> list[Config]:
    """Keep one platform for each data store, preferring Ansible, then Kubernetes, then Compose."""
    pod_sets = [config.pod_set for config in configs if config.pod_set]
    manifests = {pods.store: pods.mark.source for pods in pod_sets}

    replacements: dict[str, str] = {}
    for config in configs:
        source = _declaring_file(config)
        manifest = manifests.get(config.program.store)
        if not source or not manifest or not config.hosts:
            continue

        if _is_ansible_host(config):
            replacements[manifest] = source
        else:
            replacements[source] = manifest
    return _drop_declared(configs, replacements)


def _drop_declared(configs: list[Config], replacements: Mapping[str, str]) -> list[Config]:
    """Drop the configurations of the files that have a replacement."""
    reasons = {}
    for config in configs:
        if config.pod_set:
            file = config.pod_set.mark.source
        else:
            file = _declaring_file(config) or config.name

        if file in replacements:
            reasons[id(config)] = f"{file} (another deployment was chosen: {replacements[file]})"
    return _exclude_configs(configs, reasons)


def _select_deployment(configs: list[Config]) -> list[Config]:
    """If several files declare the same data store, prefer Ansible, then the main Compose file."""
    counts = Counter(
        (_declaring_file(config), config.program)
        for config in configs
        if config.program.store and (config.hosts or not config.instance)
    )
    inventories = {_declaring_file(config) for config in configs if _is_ansible_host(config)}

    def preference(key: tuple[str, ConfiguredProgram]) -> tuple[object, ...]:
        file, _ = key
        is_single_server = counts[key] < 2
        return is_single_server, file not in inventories, _rank(file)

    chosen: dict[ConfiguredProgram, str] = {}
    replacements: dict[str, str] = {}
    for file, program in sorted(counts, key=preference):
        if not file:
            continue
        if program in chosen:
            replacements[file] = chosen[program]
        elif counts[file, program] > 1:
            chosen[program] = file

    chosen_files = set(chosen.values())
    for variant, main in _find_variants(configs, chosen_files):
        replacements.setdefault(variant, main)

    # A file that was chosen for another store stays, if it is next to its replacement.
    for file in chosen_files.intersection(replacements):
        if PurePath(file).parent == PurePath(replacements[file]).parent:
            del replacements[file]
    return _drop_declared(configs, replacements)


def _find_variants(configs: list[Config], chosen_files: set[str]) -> Iterator[tuple[str, str]]:
    """Yield each Compose file that repeats a server of a chosen file, with that file."""
    main_files = {}
    for config in configs:
        file = _declaring_file(config)
        if config.hosts and file in chosen_files:
            main_files[config.hosts[0]] = file

    for config in configs:
        if config.pod_set or not config.hosts or not config.program.store:
            continue
        file = _declaring_file(config) or config.name
        main = main_files.get(config.hosts[0], "")
        if file != main and "compose" in file and "compose" in main:
            yield file, main


def _drop_unused_files(configs: list[Config]) -> list[Config]:
    """Drop a program's unassigned files, such as old copies, if each instance has a file."""
    declared = [config for config in configs if config.instance and config.hosts]
    complete = {config.program for config in declared if config.program.images}
    for config in declared:
        is_configured = _instance_files(config) or config.root.last("sentinel", "monitor")
        if not is_configured:
            complete.discard(config.program)

    unused = {}
    for config in configs:
        is_assigned = config.instance or config.pod_set or config.hosts
        if config.program in complete and not is_assigned and "mysqld-auto" not in config.name:
            unused[id(config)] = f"{config.name} (no container or host uses it)"
    return _exclude_configs(configs, unused)


def _rank(file: str) -> tuple[bool, int, bool, str]:
    """Return a sort key that puts the main Compose file first, and scripts last."""
    path = PurePath(file)
    return path.suffix == ".sh", len(path.parts), path.stem not in _DEFAULT_STEMS, file


def _attach_unassigned_files(configs: list[Config]) -> list[Config]:
    """If a program has exactly one unassigned file, assign it to the instances without a file."""
    for program in dict.fromkeys(config.program for config in configs if config.instance):
        of_program = [config for config in configs if config.program is program]
        file = _find_sole_unassigned_file(program, of_program)
        if file is None or file.hosts or not program.images:
            continue

        without_file = [
            config
            for config in of_program
            if config.instance and config.hosts and not _instance_files(config)
        ]
        names = [*aliases.names for aliases in own_aliases(file)]
        fits_all = len(without_file) == 1 or all(is_placeholder(name) for name in names)
        if without_file and fits_all:
            adopted = {id(config): _attach_file(config, file) for config in without_file}
            configs = [adopted.get(id(config), config) for config in configs if config is not file]
    return configs


def _find_sole_unassigned_file(program: ConfiguredProgram, configs: list[Config]) -> Config | None:
    """Return a program's only unassigned file. Of several templates, the longest is used."""
    files = [
        config for config in configs if not config.instance and any(program.machines(config.root))
    ]
    if program.in_parts and files and all(_is_template(file) for file in files):
        return max(files, key=lambda file: len(list(file.root.everywhere())))
    return files[0] if len(files) == 1 else None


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
        instance=replace(config.instance, files=(file.name,), lacks_files=False),
        role_reset=config.role_reset,
        supervision=config.supervision,
    )
