"""The programs that a container runs, and their settings.

Settings are applied in this order: files, environment variables, the command line.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property, partial
from typing import Final

from sengu.models.assembly.configs.config import Config, Instance, Release, attach_notes
from sengu.models.assembly.configs.embedded import extract_settings
from sengu.models.assembly.configs.interpolation import interpolate_directive
from sengu.models.assembly.configs.parsing import parse_as, parse_lines, parse_plain
from sengu.models.assembly.configs.programs import PROGRAMS
from sengu.models.base.files.containers import Container
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import SpecError
from sengu.models.base.files.gaps import Gap, report_gap
from sengu.models.base.files.programs import ConfiguredProgram
from sengu.models.base.files.shell.files import Span, first_gap
from sengu.models.base.files.shell.utilities import Command
from sengu.models.redis.config.reader import REDIS_FILES
from sengu.models.redis.config.role_reset import RoleReset, find_container_reset
from sengu.models.sentinel.config.reader import SENTINEL_FILES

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

_HARMLESS: Final = re.compile(
    r"PASS|PWD|SECRET|TOKEN|KEY|USER|AUTH|SSL|TLS|CERT|DATABASE|_DB|NAME|HOST|ADDR|PORT|URL|_IP|ID$"
    r"|^TZ$|LANG|^LC_|^TERM$|^DEBIAN|PATH|HOME|DIR|DATA|FILE|LOG|DEBUG|VERSION|CHARSET|COLLAT",
    re.IGNORECASE,
)
"""Variables for credentials, addresses, paths and the locale."""

_VERSIONED: Final = {
    "mariadb": re.compile(r"mariadb(?:-galera)?"),
    "mysql": re.compile(r"mysql(?:-server)?|community-server|percona(?:-server|-xtradb-cluster)?"),
    "redis": re.compile(r"redis(?:-sentinel|-cluster)?"),
}
"""The images whose tag is a program's version, keyed by the program's name in ``--version``."""


def split_image(reference: str) -> tuple[str, str]:
    """Split ``docker.io/bitnami/redis:7.2`` into ``bitnami/redis`` and ``7.2``."""
    prefix, _, last = reference.partition("@")[0].rpartition("/")
    name, _, tag = last.partition(":")
    return f"{prefix.rpartition('/')[2]}/{name}".lstrip("/").lower(), tag


def parse_image_release(reference: str, line: Directive) -> Release | None:
    """Parse the program version from an image tag."""
    image, tag = split_image(reference)
    version = re.split(r"[^\d.]", tag)[0].strip(".")
    owner, _, name = image.rpartition("/")
    is_public = not re.match(r"[01](?:\.|$)", version) and "$" not in owner  # else a custom version
    for program, pattern in _VERSIONED.items():
        if is_public and pattern.fullmatch(name) and (version or program == "mariadb"):
            return Release(program, version, line, floating=version.count(".") < 2)
    return None


def configs_from_commands(commands: Sequence[Command]) -> Iterator[Config]:
    """Yield the settings made by commands such as ``redis-cli --cluster create``."""
    for program in PROGRAMS:
        if lines := tuple(line for command in commands for line in program.in_script(command)):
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
        self.container, self.names = container, names
        self.inline_configs = [
            config
            for embedded in extract_settings(container, names)
            for config in embedded.parse(lines)
        ]
        self._parsed: dict[str, list[Config]] = {}

    @cached_property
    def programs(self) -> list[ConfiguredProgram]:
        """The programs that the container's command starts, or that its image or files imply."""
        programs = [config.program for config in self.inline_configs]
        # redis-server may be a Sentinel; the settings in its command decide.
        programs += (p for p in _RUNNABLE if p is not REDIS_FILES and any(self._find_commands(p)))
        container = self.container
        if TOOLS.search(container.image):
            return [*dict.fromkeys(programs)]
        is_default = not any(container.find_commands(".*")) or any(
            container.find_commands(_IMAGE_LAUNCHER)
        )
        if not is_default and (programs or any(container.find_commands(_CLIENTS))):
            return [*dict.fromkeys(programs)]
        likely = self._infer_programs_from_image()
        evident = [
            p for p in likely if self._find_config_files(p) or any(p.in_container(container))
        ]
        stores = [program for program in likely if program.store]
        programs += (program for program in evident if not program.store)
        # A service named haproxy runs HAProxy, even if its image is named haproxy-patroni.
        if named := [p for p in likely if not p.store and re.match(p.images, self.names[0])]:
            stores = [program for program in stores if program in evident] or named
        if not {*programs} & {*(stores or likely)}:
            programs += [p for p in evident if p.store][:1] or (stores or likely)[-1:] * is_default
        mounted = {source for _, source in container.files.mounts}
        programs += (
            program
            for program in _RUNNABLE
            if not (program.store and (programs or likely))
            and any(file.name in mounted for file in self._find_config_files(program))
        )
        return [*dict.fromkeys(programs)]

    def _infer_programs_from_image(self) -> list[ConfiguredProgram]:
        """Infer the programs from the base image.

        If that fails, a proxy may still be inferred from the name of the service or its image.
        """
        base, label = self.container.image.rpartition("/")[2], self.container.service.text("image")
        if not base or re.search(r"[$<]", base):
            base = self.names[0]
        names = f"{label} {self.names[0]}"
        by_name = [p for p in _RUNNABLE if not p.store and re.search(p.images, names)]
        return [program for program in _RUNNABLE if re.search(program.images, base)] or by_name

    def _find_commands(self, program: ConfiguredProgram) -> Iterator[Command]:
        return self.container.find_commands(
            rf"(?:{'|'.join(program.started_as) or '(?!)'})(?:\.py)?"
        )

    def _parse_file(self, path: str, program: ConfiguredProgram | None = None) -> list[Config]:
        """Parse a file of the container, detecting its program unless ``program`` is given."""
        if path not in self._parsed or (program and not self._parsed[path]):
            parse = partial(parse_as, program) if program else parse_plain
            try:
                self._parsed[path] = parse_lines((*self._expand_includes(path),), path, parse)
            except SpecError:
                self._parsed[path] = []  # reported elsewhere if the user passed this file
        return self._parsed[path]

    def _expand_includes(self, path: str, depth: int = 0) -> Iterator[Span]:
        """Yield the lines of a file, expanding includes of other files in the container."""
        files = self.container.files
        for line in files.get(path) or ():
            include = re.fullmatch(r"\s*!?include(dir)?\s+[\"']?([^\s\"']+)[\"']?\s*", line.text)
            if include and not include[1] and depth < 2 and (other := files.find(include[2])):
                yield from self._expand_includes(other, depth + 1)
            elif not (include and include[1]):  # all files in such a directory are read anyway
                yield line

    def _find_config_files(self, program: ConfiguredProgram) -> list[Config]:
        """Return the files named on a program's command line, or else all files in its format."""
        files = self.container.files

        def parse_all(
            paths: Iterable[str], forced: ConfiguredProgram | None = None
        ) -> list[Config]:
            configs = (
                config
                for path in paths
                for config in self._parse_file(path) or self._parse_file(path, forced)
            )
            return [c for c in configs if c.program is program and any(program.machines(c.root))]

        is_redis = program in (REDIS_FILES, SENTINEL_FILES)
        commands = [*self._find_commands(program), *[*self._find_commands(REDIS_FILES)] * is_redis]
        for command in (*commands, *self.container.find_commands(_IMAGE_LAUNCHER)):
            words = (span.text.rpartition("=")[2] for span in command.spans)
            paths = (posixpath.normpath(posixpath.join(command.directory, word)) for word in words)
            named = [*filter(None, map(files.find, filter(CONFIG_NAME.search, paths)))]
            if configs := parse_all(
                named, program if command in commands and not is_redis else None
            ):
                return configs
        config_paths = [*filter(CONFIG_NAME.search, files.paths())]
        written = [path for path in config_paths if path in files.written]
        installed = [path for path in config_paths if re.search("/(?:etc|conf)/", path)]
        if program.in_parts:
            return parse_all(installed) or parse_all(written) or parse_all(config_paths)
        return next(
            (
                configs
                for configs in map(parse_all, (written, installed, config_paths))
                if len(configs) == 1
            ),
            [],
        )

    def configs(self, instance: Instance) -> list[Config]:
        """Return the configuration of each program in the container."""
        instance = replace(instance, extra_hosts=self.container.extra_hosts)
        configs = [self._merge_settings(program, instance) for program in self.programs]
        for config in configs:
            self._report_start_gaps(config)
        return attach_notes(configs, self._describe_unread_variables(configs))

    def _report_start_gaps(self, config: Config) -> None:
        """Report a gap if the start command is ambiguous, or refers to a missing file."""
        is_redis = config.program in (REDIS_FILES, SENTINEL_FILES)
        commands = [
            *self._find_commands(config.program),
            *[*self._find_commands(REDIS_FILES)] * is_redis,
        ]
        variants = {
            frozenset(filter(_DECISIVE_WORD.fullmatch, command.arguments)) for command in commands
        }
        gaps = [gap for command in commands if (gap := first_gap(command.spans[:1]))]
        scope = (self.container.mark.source, config.name)
        if gaps and len(variants) > 1:
            report_gap(replace(gaps[0], scope=scope))
        named = [word for words in variants for word in words if CONFIG_NAME.search(word)]
        if named and config.instance and config.instance.is_container and not config.instance.files:
            mark = commands[0].mark
            guess = f"the content of {min(named).rpartition('=')[2]}"
            place = f"{mark.source}:{mark.line}"
            report_gap(Gap(guess, place, "pass that file", scope, is_minor=True))

    def _describe_unread_variables(self, configs: Sequence[Config]) -> Iterator[str]:
        """Yield a note on the environment variables that may matter but were not used."""
        lines = [line for config in configs for line in config.root.everywhere()]
        scripts = (word for command in self.container.commands for word in command.arguments)
        used = {*scripts, *(word for line in lines for word in line.words)}
        marks = {line.mark for line in lines}
        unread = [
            line
            for name, line in self.container.variables.items()
            if not (_HARMLESS.search(name) or line.mark in marks or line.value in ("", *used))
        ]
        if unread:
            names = ", ".join(sorted(line.words[0] for line in unread))
            yield f"{unread[0].mark.source}: ignored variables: {names}"

    def _merge_settings(self, program: ConfiguredProgram, instance: Instance) -> Config:
        files = self._find_config_files(program)
        values = {name: line.value for name, line in self.container.variables.items()}
        mark = files[0].root.mark if files else self.container.mark
        lines = (line for file in files for line in interpolate_directive(file.root, values).inside)
        root = Directive((), mark, tuple(lines))
        derived = program.in_container(self.container) if program.in_parts or not files else ()
        for layer in (
            *derived,
            *(inline.root for inline in self.inline_configs if inline.program is program),
        ):
            root = overlay_settings(root, layer)
        sources = (line.mark.source for file in files for line in file.root.everywhere())
        return Config(
            program,
            files[0].name if files else mark.source,
            root,
            tuple(note for file in files for note in file.unread),
            self.names,
            instance=replace(
                instance,
                files=(*dict.fromkeys(sources),),
                has_password_variables=self._has_password_variables(),
            ),
            role_reset=self._find_role_reset(program, root),
        )

    def _has_password_variables(self) -> bool:
        """Return whether there are such variables, and an unread script starts the server."""
        if not any(re.search("PASS|AUTH", name) for name in self.container.variables):
            return False
        return not any(self.container.find_commands(r"\w+-(?:server|sentinel)"))

    def _find_role_reset(self, program: ConfiguredProgram, root: Directive) -> RoleReset | None:
        return find_container_reset(self.container, root) if program is REDIS_FILES else None


def overlay_settings(base: Directive, overlay: Directive) -> Directive:
    """Append ``overlay`` to ``base``, merging any section that occurs once in both."""
    inside = [*base.inside]
    for line in overlay.inside:
        positions = [n for n, old in enumerate(inside) if old.words == line.words and old.inside]
        if line.inside and len(positions) == len([*overlay.each(*line.words)]) == 1:
            inside[positions[0]] = overlay_settings(inside[positions[0]], line)
        else:
            inside.append(line)
    return replace(base, inside=tuple(inside))
