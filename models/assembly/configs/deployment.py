"""A deployment: configurations that belong together, with the sites and versions given."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase
from functools import cached_property
from pathlib import PurePath
from typing import Final, NamedTuple

from sengu.models.assembly.configs.config import TEMPLATE_NOTE, Config, Release
from sengu.models.assembly.configs.inventory import Inventory, take_inventory
from sengu.models.assembly.configs.kubernetes.workloads import resolve_pods
from sengu.models.assembly.configs.machines import Machines
from sengu.models.assembly.configs.overlooked import Overlooked
from sengu.models.assembly.configs.placement import choose_platform, place_files
from sengu.models.assembly.configs.programs import PROGRAMS, STORES, SYSTEMD
from sengu.models.assembly.configs.units import apply_unit_options, program_started
from sengu.models.base.files.addresses import Address
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.gaps import Gap, is_within
from sengu.models.base.files.hosts import host_in_path
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.programs import ConfiguredProgram

_SKIPPED_FILE: Final = re.compile(
    r"(?:.*: not read|left out): (?P<file>\S+)"
    r"(?:, which is (?P<missing>not here)| \((?P<other>another deployment) .*)"
)
"""A note on a missing include or mount, or on a file of a second deployment."""


@dataclass(frozen=True, eq=False)
class Deployment:
    """Configurations of programs that work together.

    Attributes:
        configs: one for each file or instance.
        sites: patterns of hosts, such as ``10.1.*``, and their site.
        versions: of programs, by their lower-case names: ``{"redis": "3.0.6"}``.
        unread: files that were left out, and why.
        mentions: programs after which files in the given folders are named, each with a path.
        copies: folders with the files of one host each, named after that host.
        by_login: prefer the host names of folders and /etc/hosts to Patroni's or HAProxy's.
        overlooked: timers in files that no reader understood.
        places: the hosts that the user assigned to each program.
        gaps: the parts of the input that were skipped or guessed.
    """

    configs: Sequence[Config]
    sites: Mapping[str, str] = field(default_factory=dict)
    versions: Mapping[str, str] = field(default_factory=dict)
    unread: Sequence[str] = ()
    mentions: Mapping[str, str] = field(default_factory=dict)
    copies: Sequence[PurePath] = ()
    by_login: bool = False
    overlooked: Sequence[Overlooked] = ()
    places: Mapping[str, Sequence[str]] = field(default_factory=dict)
    gaps: Sequence[Gap] = ()

    @cached_property
    def relevant_gaps(self) -> list[Gap]:
        """The gaps that may change the design, including those of files with unknown lines."""
        configs = [config for config in self.configs if config.program.block != "applications"]
        marks = [line.mark for config in configs for line in config.root.everywhere()]
        marks += (config.instance.mark for config in configs if config.instance)
        sources = {mark.source for mark in marks}
        gaps = [
            gap
            for gap in self.gaps
            if not gap.scope or any(is_within(source, gap.scope) for source in sources)
        ]
        gaps += (gap for config in configs for gap in _conditional_lines(config))
        for note in filter(None, map(_SKIPPED_FILE.fullmatch, self.notes)):
            if not any(note["file"] in gap.guess for gap in gaps):
                reason = note["missing"] or note["other"]
                gaps.append(Gap(f"that {note['file']} plays no part", reason, is_minor=True))
        return [
            *dict.fromkeys(gaps + [mark.gap for mark in marks if mark.gap and mark.gap.hides_lines])
        ]

    @cached_property
    def has_uncertain_lines(self) -> bool:
        """Whether any directive carries a gap or has a placeholder as its value."""
        configs = (config for config in self.configs if config.program.known_options)
        lines = (line for config in configs for line in config.root.everywhere())
        return any(line.mark.gap or is_placeholder(line.value) for line in lines)

    def host_in(self, path: str) -> tuple[str, ...]:
        """The host that a file was copied from, if its folder names one."""
        folders = (folder.name for folder in self.copies if folder in PurePath(path).parents)
        return tuple(folders)[:1] or host_in_path(path)

    def __post_init__(self) -> None:
        """Give each container and each pod its files."""
        configs = choose_platform(place_files(resolve_pods(self.configs)))
        object.__setattr__(self, "configs", apply_unit_options(configs))

    @property
    def notes(self) -> list[str]:
        """Notes on the parts of files that were not read; many templates share one line."""
        notes = dict.fromkeys(line for config in self.configs for line in config.unread)
        templates = [note for note in notes if note.endswith(TEMPLATE_NOTE)]
        if len(templates) > 3:
            first = templates[0].removesuffix(f": {TEMPLATE_NOTE}")
            templates = [f"{first} and {len(templates) - 1} more files: each {TEMPLATE_NOTE}"]
        return [*templates, *(note for note in notes if not note.endswith(TEMPLATE_NOTE))]

    def of(self, program: ConfiguredProgram) -> list[Config]:
        """The configurations of one program, one for each that reads several files together."""
        return [*self._by_program.get(program, ())]

    @cached_property
    def _by_program(self) -> dict[ConfiguredProgram, list[Config]]:
        found: dict[ConfiguredProgram, list[Config]] = {}
        for config in self.configs:
            found.setdefault(config.program, []).append(config)
        return {
            key: merge_parts(configs) if key.in_parts else configs for key, configs in found.items()
        }

    def unit_of(self, program: str) -> Directive | None:
        """The systemd unit that starts a program, such as ``redis-server``."""
        units = (config.root for config in self.of(SYSTEMD))
        return next((unit for unit in units if program_started(unit) == program), None)

    def site_of(self, host: str) -> str | None:
        """The site of a host, if the user gave one."""
        return next((site for hosts, site in self.sites.items() if fnmatchcase(host, hosts)), None)

    def release(self, program: str) -> Release | None:
        """The version of a program: by ``--version``, else by its own output, else by its image."""
        return self._releases.get(program)

    @cached_property
    def _releases(self) -> dict[str, Release]:
        found = [Release(program, number) for program, number in self.versions.items()]
        for config in self.configs:
            if line := config.program.release(config.root):
                found.append(Release(line.words[1], line.value, line))
        found += (
            config.instance.release
            for config in self.configs
            if config.instance and config.instance.release
        )
        return {release.program: release for release in reversed(found)}

    @cached_property
    def inventory(self) -> Inventory:
        """The data stores and their managers, each with its hosts."""
        return take_inventory(self)

    def older(self, program: str, than: str) -> bool | None:
        """Whether a program is older than a version; None if its version is unknown."""
        if program == "redis" and "valkey" in self.versions:
            return False  # it was made from Redis 7.2.4
        if (known := self.release(program)) and known.number:
            own = _numbers(known.number)
            return own < _numbers(than)[: len(own) if known.floating else None]
        least = self.needs.get(program)
        return False if least and _numbers(least.release) >= _numbers(than) else None

    @cached_property
    def machines(self) -> Machines:
        """The index of host aliases in these files, used by most rules on addresses."""
        return Machines(self)

    @cached_property
    def listening(self) -> Mapping[str, set[Address]]:
        """The listen addresses of each kind of data store; by default at its usual port."""
        found: dict[str, set[Address]] = {store: set() for store in STORES}
        for program in (program for program in PROGRAMS if program.store):
            for address in program.listens(self):
                if address.port.isdecimal() or is_placeholder(address.port):
                    found[program.store].add(address)
        return found

    @cached_property
    def proxied(self) -> set[str]:
        """The ports of the proxies in front of data stores."""
        found = (
            address
            for program in PROGRAMS
            if not program.store
            for address in program.listens(self)
        )
        return {address.port for address in found}

    def groups_of(self, store: str | None) -> Iterator[Mapping[str, Address]]:
        """The candidates for primary in each replication group, as the files name them."""
        for program in PROGRAMS:
            if program.store == store:
                yield from program.groups(self)

    @cached_property
    def needs(self) -> Mapping[str, MinimumRelease]:
        """The minimum version of a program, as its option names imply."""
        return minimum_releases(self.configs)


def _conditional_lines(config: Config) -> Iterator[Gap]:
    """Yield a gap if a template has options that matter under conditions that are undecided."""
    if config.perhaps and (known := config.program.known_options):
        certain = {line.mark for line in config.root.everywhere()}
        if names := dict.fromkeys(name for _, name in known.unaccounted(config.perhaps, certain)):
            guess = f"that {', '.join([*names][:3])} is not set"
            yield Gap(
                guess, f"a condition in {config.name}", "pass the file as it is on the server"
            )


def _numbers(version: str) -> tuple[int, ...]:
    return tuple(int(part) for part in version.split(".") if part.isdigit())


def merge_parts(configs: Sequence[Config]) -> list[Config]:
    """Merge the files of each server into one configuration, in the place of the first.

    A file in a folder such as ``conf.d`` is a part of the one beside that folder, if that is alone
    there: ``one.cnf`` and ``two.cnf`` are of two servers.
    """
    homes: dict[str, list[Config]] = {}
    for place, config in enumerate(configs):
        homes.setdefault(f"#{place}" if config.instance else _home(config.name), []).append(config)
    return [config for together in homes.values() for config in _of_home(together)]


def _home(name: str) -> str:
    above = PurePath(name).parent
    return str(above.parent if above.name.endswith(".d") else above)


def _of_home(configs: list[Config]) -> Iterator[Config]:
    parts = [config for config in configs if PurePath(config.name).parent.name.endswith(".d")]
    whole = [config for config in configs if config not in parts]
    if not parts or configs[0].instance:
        yield from configs
    elif len(whole) > 1:
        yield from (*whole, _one_of(parts))
    else:
        yield _one_of([*whole, *parts])


def _one_of(configs: list[Config]) -> Config:
    first = configs[0]
    certain = [line for config in configs for line in config.root.inside]
    perhaps = [line for config in configs for line in (config.perhaps or config.root).inside]
    return replace(
        first,
        root=Directive((), first.root.mark, tuple(certain)),
        unread=tuple(line for config in configs for line in config.unread),
        hosts=tuple(dict.fromkeys(host for config in configs for host in config.hosts)),
        perhaps=Directive((), first.root.mark, tuple(perhaps))
        if any(config.perhaps for config in configs)
        else None,
    )


class MinimumRelease(NamedTuple):
    """A minimum version, and the line whose option requires it."""

    release: str
    line: Directive


def minimum_releases(configs: Iterable[Config]) -> dict[str, MinimumRelease]:
    """The minimum version of each program, as the option names in its files imply."""
    found: dict[str, MinimumRelease] = {}
    for config in configs:
        if config.program.new_words is not None:
            program, release, names = config.program.new_words
            lines = config.root.everywhere()
            new = (line for line in lines if names.fullmatch(_name(line)))
            if program not in found and (line := next(new, None)):
                found[program] = MinimumRelease(release, line)
    return found


def _name(line: Directive) -> str:
    """The name of the option; each command of ``sentinel`` has one of its own."""
    return next((word for word in line.words if word != "sentinel"), "")
