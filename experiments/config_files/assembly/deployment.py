"""A deployment: configurations that belong together, with the user's sites and versions."""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, fields, replace
from fnmatch import fnmatchcase
from functools import cached_property
from pathlib import PurePath
from typing import Final, NamedTuple

from sengu.experiments.config_files.assembly.config import (
    TEMPLATE_NOTE,
    Config,
    Release,
)
from sengu.experiments.config_files.assembly.drop_ins import merge_drop_ins
from sengu.experiments.config_files.assembly.inventory import Inventory, build_inventory
from sengu.experiments.config_files.assembly.lone_containers import apply_lone_containers
from sengu.experiments.config_files.assembly.machines import Machines
from sengu.experiments.config_files.assembly.overlooked import OverlookedTimer
from sengu.experiments.config_files.assembly.paths import shared_path_depth
from sengu.experiments.config_files.assembly.placement import (
    choose_platform,
    drop_redis_includes,
    drop_unrelated_redis,
    place_files,
)
from sengu.experiments.config_files.assembly.programs import PROGRAMS, STORES, SYSTEMD
from sengu.experiments.config_files.assembly.unit_supervision import supervise_units
from sengu.experiments.config_files.assembly.units import (
    apply_role_resets,
    apply_unit_options,
    find_started_program,
)
from sengu.experiments.config_files.base.addresses import Address
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.gaps import is_within
from sengu.experiments.config_files.base.hosts import host_in_path
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.supervision import Supervision
from sengu.experiments.config_files.programs.application.reader import Connection, list_writers
from sengu.experiments.config_files.programs.haproxy.defaults import sort_parts
from sengu.experiments.config_files.programs.haproxy.reader import backends
from sengu.experiments.config_files.programs.names.lookups import Lookups
from sengu.experiments.config_files.programs.names.name_servers import NameServers
from sengu.experiments.config_files.programs.sentinel.announcements import (
    hide_foreign_announcements,
)
from sengu.experiments.config_files.programs.sentinel.membership import Membership
from sengu.experiments.spec.errors import Mark
from sengu.experiments.spec.gap import Gap
lazy from sengu.experiments.config_files.assembly.kubernetes.workloads import resolve_pods

_SKIPPED_FILE: Final = re.compile(
    r"(?:.*: not read|left out): (?P<file>\S+)"
    r"(?:, which was (?P<missing>not found)| \((?P<other>another deployment|a separate Redis)\b.*)"
)
"""Matches a note about a missing include or mount, or about a file that belongs elsewhere."""


@dataclass(frozen=True, eq=False)
class Deployment:
    """Configurations of programs that work together.

    Attributes:
        configs: one for each file or instance.
        sites: the site of each host pattern, such as ``10.1.*``.
        versions: program versions by lower-case name: ``{"redis": "3.0.6"}``.
        unread: files that were left out, and why.
        mentions: programs whose names appear in file paths, each with an example path.
        copies: directories that each hold a copy of one host's files, and are named after that
            host.
        by_login: prefer host names from directories and /etc/hosts to the names used by Patroni or
            HAProxy.
        overlooked: timers in files that no reader understood.
        places: the hosts that the user assigned to each program.
        gaps: the parts of the input that were skipped or guessed.
        positions: the position of each file among the arguments.
        is_design: whether the configurations were generated from a design.
        site_marks: where that design first names each site. Only one of its deployments has them.
    """

    configs: Sequence[Config]
    sites: Mapping[str, str] = field(default_factory=dict)
    versions: Mapping[str, str] = field(default_factory=dict)
    unread: Sequence[str] = ()
    mentions: Mapping[str, str] = field(default_factory=dict)
    copies: Sequence[PurePath] = ()
    by_login: bool = False
    overlooked: Sequence[OverlookedTimer] = ()
    places: Mapping[str, Sequence[str]] = field(default_factory=dict)
    gaps: Sequence[Gap] = ()
    positions: Mapping[str, int] = field(default_factory=dict)
    is_design: bool = False
    site_marks: Mapping[str, Mark] = field(default_factory=dict)

    @property
    def configs_as_given(self) -> Sequence[Config]:
        """The ``configs`` in the order of the arguments. No result may depend on that order."""
        if not all(config.name in self.positions for config in self.configs):
            return self.configs
        return sorted(self.configs, key=lambda config: self.positions[config.name])

    @cached_property
    def relevant_gaps(self) -> list[Gap]:
        """The gaps that may change the design, including gaps that hide lines of a file."""
        configs = [config for config in self.configs if config.program.block != "applications"]
        marks = [line.mark for config in configs for line in config.root.everywhere()]
        marks += (config.instance.mark for config in configs if config.instance)
        sources = {mark.source for mark in marks}

        gaps = [
            gap
            for gap in self.gaps
            if not gap.scope or any(is_within(source, gap.scope) for source in sources)
        ]
        for config in configs:
            gaps.extend(_find_conditional_gaps(config))

        for note in self.notes:
            skipped = _SKIPPED_FILE.fullmatch(note)
            if skipped is None:
                continue
            file = skipped["file"]
            is_reported = any(file in gap.guess for gap in gaps)
            if not is_reported:
                reason = skipped["missing"] or skipped["other"]
                gaps.append(Gap(f"that {file} is irrelevant", reason, is_minor=True))

        gaps.extend(mark.gap for mark in marks if mark.gap and mark.gap.hides_lines)
        return list(dict.fromkeys(gaps))

    @cached_property
    def has_uncertain_lines(self) -> bool:
        """Whether any directive carries a gap or has a placeholder as its value."""
        configs = (config for config in self.configs if config.program.known_options)
        lines = (line for config in configs for line in config.root.everywhere())
        return any(line.mark.gap or is_placeholder(line.value) for line in lines)

    def host_in(self, path: str) -> tuple[str, ...]:
        """Return the host that a file was copied from, if a directory is named after that host."""
        for directory in self.copies:
            if directory in PurePath(path).parents:
                return (directory.name,)
        return host_in_path(path)

    def __post_init__(self) -> None:
        """Assign files to containers and pods, and drop those of unrelated servers."""
        configs = self.configs
        if not self.is_design:  # it has no manifests, so its rules need not load their readers
            configs = resolve_pods(configs)

        configs = apply_lone_containers(configs)
        configs = merge_drop_ins(configs)
        configs = drop_redis_includes(configs)
        configs = place_files(configs)
        configs = _join_haproxy_parts(configs)
        configs = choose_platform(configs)
        configs = apply_unit_options(configs)
        configs = supervise_units(configs)
        if not self.is_design:  # its units state only the restart policy
            configs = apply_role_resets(configs)
        object.__setattr__(self, "configs", configs)

        configs = list(hide_foreign_announcements(self))
        object.__setattr__(self, "configs", configs)

        if sum(config.program.store == "redis" for config in configs) > 2 and not self.is_design:
            # A view answers, so that no cached property includes the files that are dropped.
            unrelated = self.view(configs).redis_membership.unrelated
            object.__setattr__(self, "configs", drop_unrelated_redis(configs, unrelated))

    def view(self, configs: Sequence[Config]) -> Deployment:
        """Return a copy with exactly these configurations, and without any cached property."""
        view = object.__new__(Deployment)
        vars(view).update({each.name: getattr(self, each.name) for each in fields(self)})
        vars(view).update(configs=configs)
        return view

    @property
    def notes(self) -> list[str]:
        """Notes about skipped parts of files. Notes about many templates are combined into one."""
        notes = dict.fromkeys(line for config in self.configs for line in config.unread)
        templates = [note for note in notes if note.endswith(TEMPLATE_NOTE)]
        if len(templates) > 3:
            first = templates[0].removesuffix(f": {TEMPLATE_NOTE}")
            templates = [f"{first} and {len(templates) - 1} more files: each is {TEMPLATE_NOTE}"]

        others = [note for note in notes if not note.endswith(TEMPLATE_NOTE)]
        return templates + others

    def of(self, program: ConfiguredProgram) -> list[Config]:
        """Return a program's configurations, with the files of each multi-file instance merged."""
        return [*self._by_program.get(program, ())]

    @cached_property
    def _by_program(self) -> dict[ConfiguredProgram, list[Config]]:
        grouped: dict[ConfiguredProgram, list[Config]] = {}
        for config in self.configs:
            grouped.setdefault(config.program, []).append(config)

        return {
            key: merge_parts(configs) if key.in_parts else configs
            for key, configs in grouped.items()
        }

    def is_manifest(self, file: str) -> bool:
        """Return whether a file declares containers or pods, whose own files derive from it."""
        for config in self.configs:
            if config.pod_set and config.name == file:
                return True
            if config.instance and config.instance.mark.source == file:
                return True
        return False

    def units_of(self, program: str) -> list[Config]:
        """Return the systemd units that start a program, such as ``redis-server``."""
        return [unit for unit in self.of(SYSTEMD) if find_started_program(unit.root) == program]

    def supervisions_of(self, program: str) -> list[tuple[Config, Supervision]]:
        """Return the units and containers that run a program, each with its supervision."""
        return [
            (config, config.supervision)
            for config in self.configs
            if config.supervision and config.supervision.program == program
        ]

    def supervisions_near(self, config: Config) -> list[Supervision]:
        """Return the supervision of a file's container, or else of the nearest units."""
        if config.supervision:
            return [config.supervision]

        supervised = self.supervisions_of(config.program.started_as[0])
        depths = [shared_path_depth(other.name, config.name) for other, _ in supervised]
        pairs = zip(supervised, depths, strict=True)
        return [supervision for (_, supervision), depth in pairs if depth == max(depths)]

    @property
    def has_backends(self) -> bool:
        """Whether an HAProxy routes to any server."""
        return bool(backends(self))

    def site_of(self, host: str) -> str | None:
        """Return the site of a host, if the user gave one."""
        return next((site for hosts, site in self.sites.items() if fnmatchcase(host, hosts)), None)

    def release(self, program: str) -> Release | None:
        """Return a program's version, from ``--version``, its own output or its image tag."""
        return self._releases.get(program)

    @cached_property
    def _releases(self) -> dict[str, Release]:
        releases = [Release(program, number) for program, number in self.versions.items()]
        for config in self.configs:
            if line := config.program.release(config.root):
                releases.append(Release(line.words[1], line.value, line))

        for config in self.configs:
            if config.instance:
                releases += filter(None, (config.instance.release, *config.instance.other_releases))

        # The first source of each program's version wins.
        return {release.program: release for release in reversed(releases)}

    @property
    def runs_valkey(self) -> bool:
        """Whether the Redis servers are Valkey, by ``--version`` or else by all tagged images."""
        if "valkey" in self.versions:
            return True
        return self.release("valkey") is not None and self.release("redis") is None

    @cached_property
    def inventory(self) -> Inventory:
        """The data stores and their managers, each with its hosts."""
        return build_inventory(self)

    @cached_property
    def redis_membership(self) -> Membership:
        """The Redis servers of each master, for both the rules and the draft."""
        return Membership(self)

    @cached_property
    def writers(self) -> list[Connection]:
        """The connections and host variables that may carry writes, to any kind of store."""
        return [*list_writers(self, store) for store in STORES]

    @cached_property
    def lookups(self) -> Lookups:
        """The name resolution of each client, for both the rules and the draft."""
        return Lookups(self.inventory)

    @cached_property
    def name_servers(self) -> NameServers:
        """The route from the clients' hosts to Consul, for both the rules and the draft."""
        return NameServers(self.inventory)

    def older(self, program: str, than: str, config: Config | None = None) -> bool | None:
        """Return whether a program is older than a version; None if its version is unknown.

        With ``config``, the image of that process outranks those of the others.
        """
        if program == "redis" and self.runs_valkey:
            return False  # Valkey is a fork of Redis 7.2.4

        known = self.release(program)
        if config and config.instance and program not in self.versions:
            known = config.instance.release
        if known and known.number:
            numbers = _parse_version(known.number)
            threshold = _parse_version(than)
            if known.floating:  # the newest release of its series, so compare only the series
                threshold = threshold[: len(numbers)]
            return numbers < threshold

        minimum = self.needs.get(program)
        if minimum and _parse_version(minimum.release) >= _parse_version(than):
            return False
        return None

    @cached_property
    def machines(self) -> Machines:
        """The index of host aliases in these files, which most address-related rules use."""
        return Machines(self)

    @cached_property
    def listening(self) -> Mapping[str, set[Address]]:
        """The listen addresses of each kind of data store, with default ports filled in."""
        addresses: dict[str, set[Address]] = {store: set() for store in STORES}
        for program in PROGRAMS:
            if not program.store:
                continue
            for address in program.listens(self):
                if address.port.isdecimal() or is_placeholder(address.port):
                    addresses[program.store].add(address)
        return addresses

    @cached_property
    def proxied(self) -> set[str]:
        """The ports of the proxies in front of data stores."""
        proxies = [program for program in PROGRAMS if not program.store]
        return {address.port for proxy in proxies for address in proxy.listens(self)}

    def groups_of(self, store: str | None) -> Iterator[Mapping[str, Address]]:
        """Yield the servers that can become primary in each replication group, by name."""
        for program in PROGRAMS:
            if program.store == store:
                yield from program.groups(self)

    @cached_property
    def needs(self) -> Mapping[str, MinimumRelease]:
        """The minimum version of each program, as implied by the options that it uses."""
        return infer_minimum_releases(self.configs)


def _find_conditional_gaps(config: Config) -> Iterator[Gap]:
    """Yield a gap if a template sets significant options under unknown conditions."""
    known = config.program.known_options
    if not config.perhaps or not known:
        return

    certain = {line.mark for line in config.root.everywhere()}
    conditional = known.unaccounted(config.perhaps, certain)
    names = list(dict.fromkeys(name for _, name in conditional))
    if names:
        guess = f"that {', '.join(names[:3])} is not set"
        yield Gap(guess, f"a condition in {config.name}", "pass the file as it is on the server")


def _parse_version(version: str) -> tuple[int, ...]:
    return tuple(int(part) for part in version.split(".") if part.isdigit())


def merge_parts(configs: Sequence[Config]) -> list[Config]:
    """Merge the files of each server into one configuration, at the position of its first file.

    A file in a directory such as ``conf.d`` belongs to the main file next to that directory,
    provided there is only one main file. ``one.cnf`` and ``two.cnf`` configure two servers.
    """
    by_directory: dict[str, list[Config]] = {}
    for position, config in enumerate(configs):
        # The configuration of a declared instance is merged with no other.
        key = f"#{position}" if config.instance else _base_directory(config.name)
        by_directory.setdefault(key, []).append(config)

    return [*_merge_directory(group) for group in by_directory.values()]


def _join_haproxy_parts(configs: Sequence[Config]) -> list[Config]:
    """Concatenate the files of a directory that one HAProxy loads together."""
    by_directory: dict[str, list[Config]] = {}
    for config in configs:
        is_assigned = config.instance or config.pod_set or config.hosts
        if config.program.block == "haproxy" and not is_assigned:
            by_directory.setdefault(_base_directory(config.name), []).append(config)

    joined = list(configs)
    for files in by_directory.values():
        parts = sort_parts(files)
        if len({part.name for part in parts}) > 1:
            joined[joined.index(parts[0])] = _concatenate(parts)
            joined = [config for config in joined if config not in parts[1:]]
    return joined


def _base_directory(name: str) -> str:
    parent = PurePath(name).parent
    return str(parent.parent if parent.name.endswith(".d") else parent)


def _merge_directory(configs: list[Config]) -> Iterator[Config]:
    parts = [config for config in configs if PurePath(config.name).parent.name.endswith(".d")]
    main_files = [config for config in configs if config not in parts]
    if not parts or configs[0].instance:
        yield from configs
    elif len(main_files) > 1:
        yield from (*main_files, _concatenate(parts))
    else:
        yield _concatenate([*main_files, *parts])


def _concatenate(configs: list[Config]) -> Config:
    first = configs[0]
    certain = [*config.root.inside for config in configs]

    perhaps = None
    if any(config.perhaps for config in configs):
        roots = [config.perhaps or config.root for config in configs]
        with_conditionals = tuple(line for root in roots for line in root.inside)
        perhaps = Directive((), first.root.mark, with_conditionals)

    return replace(
        first,
        root=Directive((), first.root.mark, tuple(certain)),
        unread=tuple(line for config in configs for line in config.unread),
        hosts=tuple(dict.fromkeys(host for config in configs for host in config.hosts)),
        perhaps=perhaps,
    )


class MinimumRelease(NamedTuple):
    """A minimum version, and the line whose option requires it."""

    release: str
    line: Directive


def infer_minimum_releases(configs: Iterable[Config]) -> dict[str, MinimumRelease]:
    """Infer the minimum version of each program from the option names in its files."""
    releases: dict[str, MinimumRelease] = {}
    for config in configs:
        if config.program.new_words is None:
            continue
        program, release, new_options = config.program.new_words
        if program in releases:
            continue

        for line in config.root.everywhere():
            if new_options.fullmatch(_option_name(line)):
                releases[program] = MinimumRelease(release, line)
                break
    return releases


def _option_name(line: Directive) -> str:
    """Return the name of an option, skipping the prefix ``sentinel``."""
    return next((word for word in line.words if word != "sentinel"), "")
