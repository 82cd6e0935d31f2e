"""Derive each host's configurations from the files and commands that the plays produced."""

import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.assembly.ansible.aliases import find_aliases, merge_aliases
from sengu.experiments.config_files.assembly.ansible.services import (
    apply_disabled_units,
    list_disabled_units,
)
from sengu.experiments.config_files.assembly.config import Config, Instance
from sengu.experiments.config_files.assembly.drop_ins import merge_drop_ins
from sengu.experiments.config_files.assembly.lone_containers import apply_lone_containers
from sengu.experiments.config_files.assembly.parsing import Parser, parse_lines, parse_synthetic
from sengu.experiments.config_files.assembly.processes import (
    CONFIG_NAME,
    ContainerPrograms,
    configs_from_commands,
)
from sengu.experiments.config_files.assembly.programs import SYSTEMD
from sengu.experiments.config_files.assembly.repository import is_false_match
from sengu.experiments.config_files.assembly.scripts import read_docker_runs
from sengu.experiments.config_files.assembly.units import find_started_program
from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.directives import Directive, overlay_settings
from sengu.experiments.config_files.base.hosts import is_generic_host
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.shell.files import Span, Text, join_lines
from sengu.experiments.config_files.base.shell.utilities import Command
from sengu.experiments.config_files.programs.application.reader import PGBOUNCER
from sengu.experiments.config_files.programs.consul_template.reader import CONSUL_TEMPLATE_FILES
from sengu.experiments.config_files.programs.haproxy.reader import HAPROXY_FILES
from sengu.experiments.config_files.programs.mysql.reader import MYSQL_FILES
from sengu.experiments.config_files.programs.names.resolver_files import RESOLVER_FILES
from sengu.experiments.config_files.programs.patroni.reader import PATRONI_FILES
from sengu.experiments.config_files.programs.proxysql.reader import ADMIN_SQL, PROXYSQL_FILES
from sengu.experiments.spec.errors import SpecError
lazy from sengu.experiments.config_files.assembly.ansible.modules import Host

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.ansible.plays import PlaybookRun

COMPONENT_NAME: Final = re.compile(
    r"(?i)(haproxy|keepalived|proxysql|etcd|maxscale|pgbouncer)|mysql|maria|galera|percona|pxc"
    r"|redis|sentinel|valkey|patroni|postgres|orchestrator|consul"
)
"""Role names of cluster components; the capture group matches those outside the data store."""

_ROLES: Final = (
    ("galera|xtradb.cluster|pxc", MYSQL_FILES, "[mysqld]\nwsrep_on=ON"),
    ("patroni", PATRONI_FILES, ""),
    ("haproxy", HAPROXY_FILES, ""),
    ("proxysql", PROXYSQL_FILES, ""),
)
"""Names of roles, each with its program and the settings that the name implies."""

_IGNORED_PATH: Final = re.compile(
    r"\.(?:sh|py|repo|list|bak|orig)$|/(?:s?bin|init\.d|logrotate\.d)/"
)
"""Paths of scripts, backups and other files that configure no program."""

_HOSTNAME: Final = re.compile(r"(?m)^[^#\n]*ansible_(?:hostname|fqdn) *[=!]= *['\"]([\w.-]+)['\"]")
"""A comparison with the host name of a machine, which may differ from its inventory name."""


def collect_configs(run: PlaybookRun, parse: Parser) -> list[Config]:
    """Return the configurations of all hosts, including those that commands create."""
    marks = {name: mark for name, mark in run.inventory.marks.items() if not is_generic_host(name)}
    disabled = [*list_disabled_units(host.shell.commands) for host in run.hosts.values()]
    configs: list[Config] = []
    for name, mark in marks.items():
        instance = Instance(mark, inventory=run.inventory.file)
        configs += _collect_host_configs(run.hosts[name], instance, parse, disabled)
    configs += _assume_missing_roles(run, configs)
    configs = merge_aliases(run.inventory, configs)

    commands = []
    for name, host in run.hosts.items():
        for command in host.shell.commands:
            if not _parse_proxysql_rows(command):
                commands.append(replace(command, host=name))
    return [*dict.fromkeys(configs), *configs_from_commands(commands)]


def _assume_missing_roles(run: PlaybookRun, known: list[Config]) -> list[Config]:
    """Assume that a missing role installs the program it is named after, with default settings."""
    present = {config.program for config in known if config.root.inside}
    configs = {}
    for role, hosts in run.missing.items():
        if role.endswith("ml"):  # a YAML file of tasks
            continue

        known_hosts = [host for host in hosts if host in run.inventory.marks]
        for pattern, program, settings in _ROLES:
            if re.search(pattern, role) and program not in present:
                for host in known_hosts:
                    configs[program, host] = _assume_config(run, host, program, settings)
    return list(configs.values())


def _assume_config(
    run: PlaybookRun, host: str, program: ConfiguredProgram, settings: str
) -> Config:
    mark = run.inventory.marks[host]
    lines = parse_synthetic(program, settings, mark) if settings else ()
    return Config(
        program=program,
        name=mark.source,
        root=Directive((), mark, lines),
        hosts=run.hosts[host].names,
        instance=Instance(mark, inventory=run.inventory.file),
    )


def _parse_proxysql_rows(command: Command) -> tuple[Directive, ...]:
    """Return the rows that a command inserts into the tables of a local ProxySQL."""
    is_local = is_generic_host(command.option("-h", "--host"))
    return (*ADMIN_SQL.in_script(command),) if is_local else ()


def collect_guesses(
    run: PlaybookRun, configs: list[Config]
) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return the guesses that affect the kind or size of the data store, and the other guesses."""
    guesses = dict.fromkeys(run.inventory.guesses, False)  # True if it affects the data store
    for group in run.inventory.assumed:
        hosts = run.groups[group]
        stores = [config.program.store for config in configs if set(config.hosts) & set(hosts)]
        if stores:
            guesses[f"that the group {group} has {len(hosts)} hosts (no size found)"] = any(stores)

    guesses.update(_list_unread_parts(run))
    for path, playbook in run.overwritten:
        guesses[f"that {playbook} runs last (it overwrites {path})"] = True

    placed = {config.hosts[0] for config in configs if config.hosts}
    for (address, _), names in find_aliases(run.inventory).items():
        count = len(placed.intersection(names))
        if count > 1:
            guesses[f"that the {count} hosts at {address} are separate machines"] = False

    for name in sorted(run.undefined_conditions)[:3]:
        guesses[f"that each condition on {name} is true (no file defines it)"] = True
    for name, file in [*_find_unknown_hostnames(run)][:3]:
        guesses[f"that no host is called {name} (a condition in {file})"] = False
    if run.is_exhausted:
        guesses["what the last tasks do (the playbooks are too long)"] = True

    store_guesses = tuple(guess for guess, affects_store in guesses.items() if affects_store)
    other_guesses = tuple(guess for guess, affects_store in guesses.items() if not affects_store)
    return store_guesses, other_guesses


def _list_unread_parts(run: PlaybookRun) -> Iterator[tuple[str, bool]]:
    """Yield a guess for each missing role or unreadable file, and whether it affects the store."""
    unread: dict[str, list[str]] = {}
    for name, host in run.hosts.items():
        for path in host.unread_files:
            unread.setdefault(path, []).append(name)

    for parts, reason in ((run.missing, "it was not found"), (unread, "it cannot be read")):
        for name, hosts in parts.items():
            if component := COMPONENT_NAME.search(name.replace("my.cnf", "mysql")):
                listed = ", ".join(dict.fromkeys(hosts))
                affects_store = not component[1]
                yield f"what {name} does on {listed} ({reason})", affects_store


def _find_unknown_hostnames(run: PlaybookRun) -> Iterator[tuple[str, str]]:
    """Yield each host name that is used in a condition but not in the inventory, with its file."""
    known = {*host.names for host in run.hosts.values()}
    for file in sorted(run.sources.used):
        names = dict.fromkeys(_HOSTNAME.findall(run.sources.text(file)))
        yield from ((name, Path(file).name) for name in names if name not in known)


def _collect_host_configs(
    host: Host, instance: Instance, parse: Parser, disabled_units: list[str]
) -> list[Config]:
    """Return one configuration for each program of a host; for Redis, one for each port."""
    files = merge_drop_ins(list(_parse_files(host, parse)), is_one_host=True)
    from_commands = _collect_other_configs(host, instance, files)
    found = apply_lone_containers([*files, *read_docker_runs(host.shell), *from_commands])

    by_key: dict[tuple[object, ...], Config] = {}
    for config in apply_disabled_units(found, host.shell.commands, instance.mark, disabled_units):
        program = config.program
        if config.instance and config.instance.is_container and config.hosts:
            key: tuple[object, ...] = (program, config.hosts[0])
            # A container supersedes the plain files of its program.
            by_key = {
                other_key: other
                for other_key, other in by_key.items()
                if other.instance or other.program is not program
            }
        elif program.store == "redis":
            key = (program, config.root.text("port") or "6379")
        elif program.images or program.store:
            key = (program,)
        else:
            key = (program, config.name, config.unit_name)
        by_key[key] = _combine(by_key[key], config) if key in by_key else config

    configs = [config for config in by_key.values() if any(config.program.machines(config.root))]
    return [_assign_host(config, host, instance, configs) for config in configs]


def _collect_other_configs(host: Host, instance: Instance, files: list[Config]) -> list[Config]:
    """Return the programs that only flags, SQL statements or a file's name reveal."""
    with_file = {config.program for config in files}
    from_flags = _parse_command_line_configs(host, files)
    configs = [config for config in from_flags if config.program not in with_file]

    rows = tuple(row for command in host.shell.commands for row in _parse_proxysql_rows(command))
    if rows:
        root = Directive((), rows[0].mark, rows)
        configs.append(Config(PROXYSQL_FILES, root.mark.source, root, instance=instance))

    for path, lines in host.shell.files.written.items():
        if lines and re.search(r"pgbouncer[^/]*\.ini$", path):
            mark = lines[0].mark
            configs.append(Config(PGBOUNCER, mark.source, Directive((), mark)))
    return configs


def _assign_host(config: Config, host: Host, instance: Instance, on_host: list[Config]) -> Config:
    """Assign a program to its host, unless it runs in one of several containers there."""
    declared = config.instance
    same_program = [other for other in on_host if other.program is config.program]
    if declared and declared.is_container and len(same_program) > 1:
        return config

    if config.program.block in ("", "applications") and not config.program.store:
        written_to = host.names if _selects_consul_agent(config) else ()
        return replace(config, instance=Instance(config.root.mark, written_to=written_to))

    files = (config.name, *(line.mark.source for line in config.root.everywhere()))
    release = (declared or instance).release
    instance = replace(instance, files=tuple(dict.fromkeys(files)), release=release)
    return replace(config, hosts=host.names, instance=instance)


def _selects_consul_agent(config: Config) -> bool:
    """Return whether a file decides how its host reaches Consul."""
    if config.program is SYSTEMD:
        return find_started_program(config.root) == "consul-template"
    return config.program in (*RESOLVER_FILES, CONSUL_TEMPLATE_FILES)


def _parse_files(host: Host, parse: Parser) -> Iterator[Config]:
    """Parse the files written to a host. Drop-in files, as in ``conf.d``, come last."""
    written = host.shell.files.written
    for path in sorted(written, key=lambda path: path if ".d/" in path else ""):
        lines = written[path]
        if _IGNORED_PATH.search(path) or join_lines(lines).startswith("#!"):
            continue

        configs = _try_parse(lines, path, parse)
        if configs is None and CONFIG_NAME.search(path):
            host.unread_files.append(path)

        full_lines, names = host.rendered.get(lines, (lines, []))
        undefined = [name for name in names if not re.search("(?i)pass|secret|token", name)]
        for config in configs or ():
            if is_false_match(replace(config, name=path), join_lines(lines)):
                continue

            # Included files were either written by other tasks, or come from a package.
            notes = [note for note in config.unread if "not read" not in note]
            if undefined:
                missing = ", ".join(undefined[:5])
                notes.append(f"{config.name}: the files do not define {missing}")

            full_configs = _try_parse(full_lines, path, parse) if full_lines != lines else None
            perhaps = full_configs[0].root if full_configs else config.perhaps
            yield replace(config, unread=tuple(notes), perhaps=perhaps)


def _try_parse(lines: Text, path: str, parse: Parser) -> list[Config] | None:
    try:
        return parse_lines(lines, path, parse)
    except SpecError as error:
        return [] if hasattr(error, "left_out") else None  # unrelated, or invalid


def _parse_command_line_configs(host: Host, files: list[Config]) -> Iterator[Config]:
    """Yield the configurations given as command-line flags, in a systemd unit or in a task."""
    starts = []
    for config in files:
        if config.program is SYSTEMD and (line := config.root.at("service", "execstart")):
            starts.append([Span(word, line.mark) for word in line.value.split()])
    for command in host.shell.commands:
        if command.name.startswith(("redis-s", "mysqlr")):  # server, Sentinel, MySQL Router
            starts.append([*command.spans])

    for start in filter(None, starts):
        service = Directive(host.names[:1], start[0].mark)
        container = Container(service, "host", {}, start=start)
        configs = ContainerPrograms(container, ("host",), ()).configs(Instance(service.mark))
        yield from (config for config in configs if config.root.inside)


def _combine(first: Config, second: Config) -> Config:
    """Combine two configurations of one program.

    MySQL option files are merged. A file is also merged with settings from command-line flags or
    SQL tables. Otherwise, the longer file is used.
    """
    if not first.program.in_parts and not (second.hosts or second.instance):
        return max(second, first, key=lambda config: len([*config.root.everywhere()]))

    root = overlay_settings(first.root, second.root)
    return replace(first, root=root, unread=first.unread + second.unread, perhaps=None)
