"""The programs that a container runs, and their settings.

Settings are applied in this order: files, environment variables, the command line.
"""

import posixpath
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property, partial
from typing import Final

from sengu.experiments.config_files.assembly.config import Config, Instance, Release, attach_notes
from sengu.experiments.config_files.assembly.embedded import extract_settings
from sengu.experiments.config_files.assembly.interpolation import interpolate_directive
from sengu.experiments.config_files.assembly.parsing import parse_as, parse_lines, parse_plain
from sengu.experiments.config_files.assembly.programs import PROGRAMS
from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.directives import Directive, overlay_settings
from sengu.experiments.config_files.base.gaps import report_gap
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.shell.files import Span, first_gap
from sengu.experiments.config_files.base.shell.utilities import Command
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES
from sengu.experiments.config_files.programs.redis.role_reset import (
    RoleReset,
    find_container_reset,
    find_sentinel_query,
)
from sengu.experiments.config_files.programs.sentinel.reader import SENTINEL_FILES
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.gap import Gap

TOOLS: Final = re.compile(
    r"exporter|insight|-stat\b|monitor|commander|admin|shell|backup|client|_ui\b|-ui\b"
)
"""Images that are named after a program but do not run it."""

CONFIG_NAME: Final = re.compile(r"\.(?:cnf|conf|cfg|ya?ml|hcl|json|ini)(?:\.\w+)?$")

_RUNNABLE: Final = tuple(program for program in PROGRAMS if program.images)
_CLIENTS: Final = r"(?:redis|valkey)-(?:cli|trib.rb|benchmark)|mysql(?:sh)?|mariadb|psql|\w+ctl"
_IMAGE_LAUNCHER: Final = (
    r".*entrypoint.*|run\.sh|launch\.sh|.*\.conf|supervisord|runsvdir|init|service|systemctl"
    r"|init\.d/.*|galera_new_cluster"
)
"""Commands that start the image's own program."""

_DECISIVE_WORD: Final = re.compile(r"--(?!replicaof|slaveof|\w*(?:auth|pass)).*|.*\.(?:conf|cnf)")
"""An argument that affects the settings, other than the role and passwords."""

_FLAGS_VARIABLE: Final = re.compile(r"\$\{?\w*(?:ARGS|OPTS|OPTIONS|FLAGS|EXTRA)\w*\}?")
"""Heuristic: an unset variable that stands for any number of flags."""

_CONFIG_DIRECTORY: Final = re.compile(r"/(?:conf|config|(?:conf|consul)\.d)$")
"""Heuristic: a directory from which an image loads settings."""

_PATH_FLAG: Final = re.compile(r"-f|--?config-(?:dir|file)|--defaults(?:-extra)?-file")
"""The flags of HAProxy, Consul and MySQL that name a configuration file or directory."""

_HARMLESS: Final = re.compile(
    r"PASS|PWD|SECRET|TOKEN|KEY|USER|AUTH|SSL|TLS|CERT|DATABASE|_DB|NAME|HOST|ADDR|PORT|URL|_IP|ID$"
    r"|^TZ$|LANG|^LC_|^TERM$|^DEBIAN|PATH|HOME|DIR|DATA|FILE|LOG|DEBUG|VERSION|CHARSET|COLLAT",
    re.IGNORECASE,
)
"""Variables for credentials, addresses, paths and the locale."""

_PATCH: Final = r"(?:\.\d{1,3})?"
_REDIS: Final = rf"[2-9]|(?:2\.[68]|[36]\.[02]|[45]\.0|7\.[024]|[89]\.\d+){_PATCH}"
_MYSQL: Final = rf"[589]|1\d|(?:5\.[5-7]|(?:[89]|1\d)\.\d+){_PATCH}"

_VERSIONED: Final = {
    "mariadb": (r"mariadb(?:-galera)?", f"{_MYSQL}|"),
    "mysql": (r"mysql(?:-server)?|community-server|percona(?:-server|-xtradb-cluster)?", _MYSQL),
    "redis": (r"redis(?:-sentinel|-cluster)?", _REDIS),
    "valkey": (r"valkey(?:-sentinel|-cluster)?", rf"[7-9]|(?:7\.2|[89]\.\d+){_PATCH}"),
    "consul": (r"consul(?:-enterprise)?", r"(?:0\.[5-9]|[12]\.\d+)(?:\.\d+)?"),
    "consul-template": (r"consul-template", r"0\.[1-9]\d(?:\.\d+)?"),
    "patroni": (r"patroni", r"(?:2\.1|[3-5]\.\d)\.\d+"),
    "vip-manager": (r"vip-manager", r"(?!1\.0\.[01]$)[1-5]\.\d+\.\d+"),
}
"""Heuristic: for each name in ``--version``, its images and the tags that are its releases.

Other tags number a team's own builds or, for Patroni, name the version of PostgreSQL.
"""

_TAGGED_WITH_V: Final = re.compile(
    r"(?:.*(?:patroni|vip-manager)|opstree/.*):.*|(?:.*/)?consul:v0\..*"
)
"""Heuristic: the images in whose tags a release may begin with ``v``, as in ``v3.1.0``."""

_VERSION_IN_TAG: Final = re.compile(r"\d+(?:\.\d+)*(?=$|[-_+])|\d+(?:\.\d+)+(?=\.?[a-z])")
"""A tag's leading version. A single number before a letter begins a commit's hash."""

_FIRST_BUILD: Final = re.compile(r"1\.[01](?:\.0)?|1\.0\.\d+")
"""Heuristic: tags that are releases of Consul only in the images of `_CONSUL_PUBLISHERS`."""

_CONSUL_PUBLISHERS: Final = re.compile(r"|library|docker\.io|hashicorp|bitnami\w*")


def split_image(reference: str) -> tuple[str, str]:
    """Split ``docker.io/bitnami/redis:7.2`` into ``bitnami/redis`` and ``7.2``."""
    without_digest = reference.partition("@")[0]
    prefix, _, last = without_digest.rpartition("/")
    owner = prefix.rpartition("/")[2]
    name, _, tag = last.partition(":")
    return f"{owner}/{name}".lstrip("/").lower(), tag


def parse_image_release(reference: str, line: Directive) -> Release | None:
    """Parse the program version from an image tag."""
    image, tag = split_image(reference)
    owner, _, name = image.rpartition("/")
    if _TAGGED_WITH_V.fullmatch(f"{image}:{tag}"):
        tag = re.sub(r"^v(?=\d+\.\d+\.\d)", "", tag)

    leading = _VERSION_IN_TAG.match(tag)
    version = leading[0] if leading else ""
    is_own_build = _FIRST_BUILD.fullmatch(version) and not _CONSUL_PUBLISHERS.fullmatch(owner)
    if is_own_build or "$" in owner:
        return None

    for program, (names, releases) in _VERSIONED.items():
        if re.fullmatch(names, name) and re.fullmatch(releases, version):
            return Release(program, version, line, floating=version.count(".") < 2)
    return None


def configs_from_commands(commands: Sequence[Command]) -> Iterator[Config]:
    """Yield the settings made by commands such as ``redis-cli --cluster create``."""
    for program in PROGRAMS:
        lines = tuple(line for command in commands for line in program.in_script(command))
        if lines:
            mark = lines[0].mark
            yield Config(program, mark.source, Directive((), mark, lines), instance=Instance(mark))


class ContainerPrograms:
    """The programs in one container.

    Attributes:
        container: the container.
        names: the container's host names.
        inline_configs: the settings found in the container's command and environment, regardless of
            its image.
    """

    def __init__(self, container: Container, names: tuple[str, ...], lines: Sequence[str]) -> None:
        self.container = container
        self.names = names
        self.inline_configs: list[Config] = []
        for embedded in extract_settings(container, names):
            self.inline_configs += embedded.parse(lines)
        self._parsed: dict[str, list[Config]] = {}

    @cached_property
    def programs(self) -> list[ConfiguredProgram]:
        """The programs that the container's command starts, or that its image or files imply."""
        programs = [config.program for config in self.inline_configs]
        for program in _RUNNABLE:
            # redis-server may be a Sentinel; the settings in its command decide.
            if program is not REDIS_FILES and any(self._find_commands(program)):
                programs.append(program)

        if self._may_run_others(programs):
            likely = self._infer_programs_from_image()
            self._add_image_programs(programs, likely)
            self._add_mounted_programs(programs, likely)
        return list(dict.fromkeys(programs))

    def _has_command(self, pattern: str) -> bool:
        return any(self.container.find_commands(pattern))

    def _has_default_start(self) -> bool:
        """Return whether the container starts its image's own program."""
        return not self._has_command(".*") or self._has_command(_IMAGE_LAUNCHER)

    def _may_run_others(self, started: list[ConfiguredProgram]) -> bool:
        """Return whether the container may run programs that its command does not name."""
        if TOOLS.search(self.container.image):
            return False
        if self._has_default_start():
            return True
        return not started and not self._has_command(_CLIENTS)

    def _add_image_programs(
        self, programs: list[ConfiguredProgram], likely: list[ConfiguredProgram]
    ) -> None:
        """Add the image's main program, and its proxies and managers that have settings."""
        configured = [program for program in likely if self._has_settings(program)]
        configured_stores = [program for program in configured if program.store]
        programs.extend(program for program in configured if not program.store)

        # A service named haproxy runs HAProxy, even if its image is named haproxy-patroni.
        named = [
            program
            for program in likely
            if not program.store and re.match(program.images, self.names[0])
        ]
        if named:
            candidates = configured_stores or named
        else:
            candidates = [program for program in likely if program.store] or likely

        if any(program in programs for program in candidates):
            return
        if configured_stores:
            programs.append(configured_stores[0])
        elif candidates and self._has_default_start():
            programs.append(candidates[-1])

    def _has_settings(self, program: ConfiguredProgram) -> bool:
        return bool(self._find_config_files(program)) or any(program.in_container(self.container))

    def _add_mounted_programs(
        self, programs: list[ConfiguredProgram], likely: list[ConfiguredProgram]
    ) -> None:
        """Add the programs whose files are mounted; a store only if no other program is known."""
        mounted = {source for _, source in self.container.files.mounts}
        for program in _RUNNABLE:
            if program.store and (programs or likely):
                continue
            if any(file.name in mounted for file in self._find_config_files(program)):
                programs.append(program)

    def _infer_programs_from_image(self) -> list[ConfiguredProgram]:
        """Infer the programs from the base image.

        If that fails, a proxy may still be inferred from the name of the service or its image.
        """
        base = self.container.image.rpartition("/")[2]
        if not base or re.search(r"[$<]", base):
            base = self.names[0]
        by_base = [program for program in _RUNNABLE if re.search(program.images, base)]
        if by_base:
            return by_base

        names = f"{self.container.service.text('image')} {self.names[0]}"
        proxies = [program for program in _RUNNABLE if not program.store]
        return [proxy for proxy in proxies if re.search(proxy.images, names)]

    def _find_commands(self, program: ConfiguredProgram) -> Iterator[Command]:
        executables = "|".join(program.started_as) or "(?!)"  # (?!) never matches
        return self.container.find_commands(rf"(?:{executables})(?:\.py)?")

    def _list_start_commands(self, program: ConfiguredProgram) -> list[Command]:
        """Return the commands that may start a program; redis-server also starts Sentinel."""
        commands = list(self._find_commands(program))
        if program in (REDIS_FILES, SENTINEL_FILES):
            commands += self._find_commands(REDIS_FILES)
        return commands

    def _parse_file(self, path: str, program: ConfiguredProgram | None = None) -> list[Config]:
        """Parse a file of the container, detecting its program unless ``program`` is given."""
        if path not in self._parsed or (program and not self._parsed[path]):
            parse = partial(parse_as, program) if program else parse_plain
            try:
                lines = tuple(self._expand_includes(path))
                self._parsed[path] = parse_lines(lines, path, parse)
            except SpecError:
                self._parsed[path] = []  # reported elsewhere if the user passed this file
        return self._parsed[path]

    def _expand_includes(self, path: str, depth: int = 0) -> Iterator[Span]:
        """Yield the lines of a file, expanding includes of other files in the container."""
        files = self.container.files
        for line in files.get(path) or ():
            include = re.fullmatch(r"\s*!?include(dir)?\s+[\"']?([^\s\"']+)[\"']?\s*", line.text)
            if include is None:
                yield line
                continue

            is_directory, name = include.groups()
            if is_directory:  # all files in such a directory are read anyway
                continue
            if depth < 2 and (included := files.find(name)):
                yield from self._expand_includes(included, depth + 1)
            else:
                yield line

    def _find_config_files(self, program: ConfiguredProgram) -> list[Config]:
        """Return the files named on a program's command line, or else all files in its format."""
        return self._find_named_files(program) or self._find_files_by_format(program)

    def _find_named_files(self, program: ConfiguredProgram) -> list[Config]:
        is_redis = program in (REDIS_FILES, SENTINEL_FILES)
        own_commands = self._list_start_commands(program)

        for command in own_commands + self._list_launchers(program):
            named = _list_config_paths(command)
            paths = [*self._list_files_at(program, path) for path in named]
            fallback = program if command in own_commands and not is_redis else None
            if configs := self._parse_files(program, paths, fallback):
                return configs
        return []

    def _list_launchers(self, program: ConfiguredProgram) -> list[Command]:
        """Return the commands that an image passes on to its program, such as ``agent``."""
        pattern = f"{_IMAGE_LAUNCHER}|agent" if program.block == "consul" else _IMAGE_LAUNCHER
        return list(self.container.find_commands(pattern))

    def _list_files_at(self, program: ConfiguredProgram, path: str) -> list[str]:
        """Return the file at a path, or the files that a program loads from that directory."""
        files = self.container.files
        if file := files.find(path):
            return [file]
        entries = files.list_directory(path)
        return [entry for entry in entries if entry.endswith(program.directory_suffixes)]

    def _lacks_files(self, program: ConfiguredProgram, commands: Sequence[Command]) -> bool:
        """Return whether a named file, or the content of a mounted directory, is missing."""
        container = self.container
        for command in commands:
            for path in _list_config_paths(command):
                is_expected = CONFIG_NAME.search(path) or container.find_mount(path)
                if is_expected and not self._list_files_at(program, path):
                    return True

        targets = (mount.target for mount in container.mounts)
        directories = filter(_CONFIG_DIRECTORY.search, targets)
        return not all(map(container.files.list_directory, directories))

    def _find_files_by_format(self, program: ConfiguredProgram) -> list[Config]:
        files = self.container.files
        all_paths = [path for path in files.paths() if CONFIG_NAME.search(path)]
        written = [path for path in all_paths if path in files.written]
        installed = [path for path in all_paths if re.search("/(?:etc|conf)/", path)]

        parse = partial(self._parse_files, program)
        if program.in_parts:
            return parse(installed) or parse(written) or parse(all_paths)

        for paths in (written, installed, all_paths):
            configs = parse(paths)
            if len(configs) == 1:
                return configs
        return []

    def _parse_files(
        self,
        program: ConfiguredProgram,
        paths: Iterable[str],
        fallback: ConfiguredProgram | None = None,
    ) -> list[Config]:
        """Return a program's files among ``paths``. An undetected one is parsed as ``fallback``."""
        configs = []
        for path in paths:
            parsed = self._parse_file(path) or self._parse_file(path, fallback)
            for config in parsed:
                if config.program is program and any(program.machines(config.root)):
                    configs.append(config)
        return configs

    def configs(self, instance: Instance) -> list[Config]:
        """Return the configuration of each program in the container."""
        instance = replace(instance, extra_hosts=self.container.extra_hosts)
        configs = [self._merge_settings(program, instance) for program in self.programs]
        for config in configs:
            self._report_start_gaps(config)
        return attach_notes(configs, self._describe_unread_variables(configs))

    def _report_start_gaps(self, config: Config) -> None:
        """Report a gap if the start command is ambiguous, or refers to a missing file."""
        commands = self._list_start_commands(config.program)
        variants = {
            frozenset(filter(_DECISIVE_WORD.fullmatch, command.arguments)) for command in commands
        }

        gaps = [gap for command in commands if (gap := first_gap(command.spans[:1]))]
        scope = (self.container.mark.source, config.name)
        if gaps and len(variants) > 1:
            report_gap(replace(gaps[0], scope=scope))

        named = [word for words in variants for word in words if CONFIG_NAME.search(word)]
        instance = config.instance
        lacks_files = instance and instance.is_container and not instance.files
        if named and lacks_files:
            mark = commands[0].mark
            file = min(named).rpartition("=")[2]
            guess = f"the content of {file}"
            place = f"{mark.source}:{mark.line}"
            report_gap(Gap(guess, place, "pass that file", scope, is_minor=True))

    def _describe_unread_variables(self, configs: Sequence[Config]) -> Iterator[str]:
        """Yield a note on the environment variables that may matter but were not used."""
        lines = [*config.root.everywhere() for config in configs]
        used_marks = {line.mark for line in lines}
        used_words = {*line.words for line in lines}
        for command in self.container.commands:
            used_words.update(command.arguments)

        unread = []
        for name, line in self.container.variables.items():
            is_used = line.mark in used_marks or line.value in used_words
            is_candidate = line.value and not is_used and not _HARMLESS.search(name)
            if is_candidate and not self._affects_settings(name):
                unread.append(line)

        if unread:
            names = ", ".join(sorted(line.words[0] for line in unread))
            yield f"{unread[0].mark.source}: ignored variables: {names}"

    def _affects_settings(self, variable: str) -> bool:
        """Return whether the image's settings differ without a variable, as without a switch."""
        others = {name: line for name, line in self.container.variables.items() if name != variable}
        without = replace(self.container, variables=others)
        return any(
            list(program.in_container(self.container)) != list(program.in_container(without))
            for program in self.programs
            if program.in_parts or not self._find_config_files(program)
        )

    def _merge_settings(self, program: ConfiguredProgram, instance: Instance) -> Config:
        files = self._find_config_files(program)
        values = {name: line.value for name, line in self.container.variables.items()}
        mark = files[0].root.mark if files else self.container.mark
        lines = (line for file in files for line in interpolate_directive(file.root, values).inside)
        root = Directive((), mark, tuple(lines))

        layers: list[Directive] = []
        if program.in_parts or not files:
            layers.extend(program.in_container(self.container))
        layers.extend(inline.root for inline in self.inline_configs if inline.program is program)
        for layer in layers:
            root = overlay_settings(root, layer)

        sources = (line.mark.source for file in files for line in file.root.everywhere())
        commands = self._list_start_commands(program) or self._list_launchers(program)
        arguments = [*command.spans for command in commands]
        instance = replace(
            instance,
            files=tuple(dict.fromkeys(sources)),
            variable_defaults=self.container.variable_defaults,
            lacks_files=instance.is_container and self._lacks_files(program, commands),
            has_unknown_flags=any(map(_may_add_flags, arguments)),
            has_password_variables=self._has_password_variables(),
        )
        return Config(
            program=program,
            name=files[0].name if files else mark.source,
            root=root,
            unread=tuple(note for file in files for note in file.unread),
            hosts=self.names,
            instance=instance,
            role_reset=self._find_role_reset(program, root),
            sentinel_query=find_sentinel_query(self.container) if program is REDIS_FILES else None,
        )

    def _has_password_variables(self) -> bool:
        """Return whether there are such variables, and an unread script starts the server."""
        if not any(re.search("PASS|AUTH", name) for name in self.container.variables):
            return False
        return not self._has_command(r"\w+-(?:server|sentinel)")

    def _find_role_reset(self, program: ConfiguredProgram, root: Directive) -> RoleReset | None:
        return find_container_reset(self.container, root) if program is REDIS_FILES else None


def _list_config_paths(command: Command) -> Iterator[str]:
    """Yield the configuration files and directories that a command names."""
    previous = ""
    for span in command.spans:
        flag, _, argument = span.text.rpartition("=")
        is_state_file = previous == "--cluster-config-file"  # Redis creates it
        is_config = CONFIG_NAME.search(argument) or _PATH_FLAG.fullmatch(flag or previous)
        if is_config and not is_state_file:
            yield posixpath.normpath(posixpath.join(command.directory, argument))
        previous = span.text


def _may_add_flags(argument: Span) -> bool:
    has_empty_default = "" in argument.mark.defaults
    return has_empty_default or _FLAGS_VARIABLE.fullmatch(argument.text) is not None
