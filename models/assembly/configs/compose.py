"""Docker Compose: the container of each service, with its image, files, variables and names.

Source: the Compose Specification (``volumes``, ``configs``, ``env_file``, ``deploy.replicas``).
"""

from __future__ import annotations

import os
import posixpath
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path, PurePosixPath
from typing import Final

from sengu.models.assembly.configs.compose_file import ComposeFile, network_values
from sengu.models.assembly.configs.config import Config, Instance
from sengu.models.assembly.configs.dockerfile import Image, read_dockerfile
from sengu.models.assembly.configs.embedded import (
    extract_connections,
    read_environment,
    scalar_lines,
)
from sengu.models.assembly.configs.interpolation import read_env_file
from sengu.models.assembly.configs.processes import (
    CONFIG_NAME,
    TOOLS,
    ContainerPrograms,
    configs_from_commands,
    parse_image_release,
    split_image,
)
from sengu.models.assembly.configs.programs import MANAGERS
from sengu.models.base.files.containers import Container, Mount, start_command
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.gaps import Gap, report_gap
from sengu.models.base.files.servers import ROLE
from sengu.models.base.files.shell.files import Text
from sengu.models.base.files.sourced import MAX_HOSTS
from sengu.models.base.files.values import is_enabled

_CLUSTER_PARTS: Final = re.compile(f"router|proxy|keepalived|predixy|{MANAGERS.pattern}")
"""Names of proxies and failover managers."""

_PUBLIC_IMAGES: Final = (
    r"(?:bitnami\w*|library|mysql|percona\w*|proxysql|coreos|hashicorp)/.*|redis|mysql|mariadb"
)
"""Images published by the programs' vendors, and Docker's official images."""

_GATEWAYS: Final = re.compile(r"nginx|traefik|envoy|caddy|pgbouncer|pgcat|odyssey")
"""General-purpose proxies. They matter only if their configuration mentions a database server."""


def read_compose(
    documents: Sequence[Directive],
    lines: Sequence[str] = (),
    files: Mapping[str, Text] | None = None,
    overrides: Sequence[str] | None = None,
) -> list[Config]:
    """Return the configurations of the containers, then of their scripts and applications.

    A data store with only one container is either a development database or one host's part of a
    cluster, so it does not count as a host. The arguments are the same as for `ComposeFile`.
    """
    project = ComposeFile(documents, lines, files or {}, overrides)
    services = _select_running([_Service(entry, project) for entry in project.entries], project)
    for service in services:
        service.report_gaps()
    configs = _drop_unrelated([config for service in services for config in service.configs()])
    counts = Counter(config.program for config in configs if config.program.store)
    is_cluster = sum(len(service.inline_configs) for service in services) > 1 or {
        *counts.values()
    } != {1}
    if is_cluster:
        servers = {name for config in configs if config.program.store for name in config.hosts}
        unread = tuple(
            service.label for service in services if service.is_unsupported_component(servers)
        )
        configs = [
            replace(config, instance=config.instance and replace(config.instance, unread=unread))
            for config in configs
        ]
    else:
        configs = [config for service in services for config in service.standalone_configs()]
    commands = [command for service in services for command in service.container.commands]
    local_names = {name for service in services for name in service.names if not is_cluster}
    connections = (
        embedded
        for s in services
        for embedded in extract_connections(s.container.service, local_names)
    )
    return [
        *configs,
        *configs_from_commands(commands),
        *(c for embedded in connections for c in embedded.parse(lines)),
    ]


def _select_running(services: list[_Service], project: ComposeFile) -> list[_Service]:
    """Drop the services that Compose does not start, unless no data store would be left."""
    idle = [service for service in services if service.idle_reason]
    running = [service for service in services if service not in idle]
    has_store = any(program.store for service in running for program in service.programs)
    for service in (service for service in idle if service.programs):
        name, mark = service.container.service.words[0], service.container.mark
        guess = f"that {name} {'does not run' if has_store else 'runs'}"
        place = f"{service.idle_reason}, {mark.source}:{mark.line}"
        remedy = "" if has_store else project.remedy.replace(" config", " --profile NAME config")
        report_gap(Gap(guess, place, remedy, (mark.source,), is_minor=has_store))
    return running if has_store else services


class _Service(ContainerPrograms):
    """An entry of ``services``, with the programs that its container runs."""

    def __init__(self, entry: Directive, project: ComposeFile) -> None:
        self.project, self.missing = project, list[str]()
        self._skipped: list[tuple[str, Mark]] = []
        self.inputs: list[Path] = []
        variables: dict[str, Directive] = {}
        for line in entry.each("env_file"):
            self.inputs.append(file := project.directory / (line.value or line.text("path")))
            values = {name: variable.value for name, variable in variables.items()}
            variables |= read_env_file(file, project.values | values)
            if not os.path.isfile(file) and line.text("required") != "false":
                self._skipped.append((f"{file.name}, which was not found", line.mark))
        image = self._resolve_image(entry)
        self._skipped += image.skipped
        self.reference = image.base or entry.text("image")
        name = entry.words[0]
        hostname = Directive(("HOSTNAME", entry.text("hostname") or name), entry.mark)
        variables = (
            {"HOSTNAME": hostname} | image.variables | variables | dict(read_environment(entry))
        )
        self._mount_volumes(entry, image)
        start = start_command(entry, "entrypoint", "command")
        if not entry.last("entrypoint"):
            start = [*image.entrypoint, *(start or image.command)]
        directory, base = (
            entry.text("working_dir") or image.directory,
            split_image(self.reference)[0],
        )
        others = (
            *(entry.text(key) for key in ("hostname", "container_name")),
            *network_values(entry, "ipv4_address"),
            *(alias for alias, owner in project.aliases.items() if owner == name),
        )
        names = (*dict.fromkeys((name, *(word for word in others if word and "{" not in word))),)
        if (network := entry.text("network_mode")).startswith(("service:", "container:")):
            names = (network.partition(":")[2], *names)  # a sidecar
        mounts = [*_list_mounts(entry)]
        container = Container(entry, base, variables, image.files, directory, start, mounts)
        super().__init__(container, names, project.lines)

    def _resolve_image(self, entry: Directive) -> Image:
        """Return the service's image, which may be built by this service or by another one."""
        build = entry.last("build") or self.project.builds.get(entry.text("image") or "?")
        if build is None:
            return self._find_local_image(split_image(entry.text("image"))[0])
        context = self.project.directory / (build.value or build.text("context"))
        self.inputs.append(file := context / (build.text("dockerfile") or "Dockerfile"))
        arguments = {name: line.value for name, line in read_environment(build, "args")}
        return read_dockerfile(file, context, arguments)

    def _find_local_image(self, name: str) -> Image:
        """Find the Dockerfile of an image that is built outside Compose.

        Use the Dockerfile in the directory named after the image. Failing that, use the Dockerfile
        whose base image has a similar name, if there is exactly one.
        """
        directory, short_name = self.project.directory, name.rpartition("/")[2]
        if not short_name or re.fullmatch(_PUBLIC_IMAGES, name) or TOOLS.search(short_name):
            return Image()
        files = (file for depth in range(3) for file in directory.glob(f"{'*/' * depth}Dockerfile"))
        images = {
            "-".join(file.parent.relative_to(directory).parts): read_dockerfile(
                file, file.parent, {}
            )
            for file in sorted(files)[:20]
        }
        bases = ((image, split_image(image.base)[0]) for image in images.values())
        similar = [image for image, base in bases if base != name and base[:5] == short_name[:5]]
        local_image = images.get(short_name) or (similar[0] if len(similar) == 1 else Image())
        return Image() if split_image(local_image.base)[0] == name else local_image

    def _mount_volumes(self, entry: Directive, image: Image) -> None:
        mounts = [
            (line.text("source"), line.text("target")) if line.inside else line.value.split(":")[:2]
            for line in entry.each("volumes")
        ]
        for line in (*entry.each("configs"), *entry.each("secrets")):
            name = line.text("source") or line.value
            config = self.project.document.section(line.words[0], name)
            target = _find_config_target(line)
            mounts.append((config.text("file") and f"./{config.text('file')}", target))
            if variable := config.last("environment") if line.words[0] == "configs" else None:
                self._skipped.append(("a config that is read from a variable", variable.mark))
            if content := config.last("content"):
                lines = scalar_lines(content.value, content.mark, self.project.lines)
                image.files.written[target] = lines
        for name, destination in (pair for pair in mounts if len(pair) == 2 and pair[0]):
            target = os.path.normpath(os.path.join("/", destination))
            source = self.project.document.text("volumes", name, "driver_opts", "device") or name
            for path, text in self.project.files.items():
                if PurePosixPath(path).is_relative_to(source):
                    image.files.written[path.replace(source.rstrip("/"), target, 1)] = text
            is_exact = self.project.is_rendered and os.path.isabs(source) and os.path.exists(source)
            if (
                real := _make_relative(source)
                if is_exact
                else _resolve_source(source, self.project.directory)
            ):
                image.files.mounts.append((target, real))
            elif CONFIG_NAME.search(source) and target not in image.files.written:
                file, mark = os.path.normpath(self.project.directory / source), entry.mark
                self.missing.append(
                    f"{mark.source}:{mark.line}: not read: {file}, which was not found"
                )
                self._skipped.append((f"{file}, which was not found", mark))

    @property
    def idle_reason(self) -> str:
        """The setting that prevents Compose from starting the service; empty if it starts."""
        entry = self.container.service
        if not self.project.is_active(entry):
            return "inactive profile"
        count = entry.text("deploy", "replicas") or entry.text("scale")
        return (
            "0 replicas"
            if count == "0" and entry.words[0] not in self.project.scaled_services
            else ""
        )

    def report_gaps(self) -> None:
        """Report the constructs that were not evaluated, if the service runs a known program."""
        if self.programs:
            entry = self.container.service
            self.project.report_unknown_keys(entry)
            count = entry.at("deploy", "replicas") or entry.last("scale")
            if count and (count.mark.gap or not count.value.isdecimal()):
                self.project.report_unevaluated(
                    f"a variable number of replicas of {entry.words[0]}", count.mark
                )
            for subject, mark in self._skipped:
                self.project.report_unevaluated(subject, mark)

    @property
    def label(self) -> str:
        """The service's name, followed by its image unless the name already includes the image."""
        name, image = self.names[0], self.container.image.rpartition("/")[2]
        return name if image in name else f"{name} ({image})"

    def is_unsupported_component(self, servers: set[str]) -> bool:
        """Return whether the service is a proxy or failover manager that sengu cannot read."""
        words, files = f"{self.names[0]} {self.container.image}", self.container.files
        if (
            self.programs
            or TOOLS.search(words)
            or re.search("base|init|setup|config", self.names[0])
        ):
            return False
        if not _GATEWAYS.search(words):
            return _CLUSTER_PARTS.search(words) is not None
        texts = (files.get(path) or () for path in files.paths() if CONFIG_NAME.search(path))
        values = (line.value for line in self.container.variables.values())
        content = " ".join((*values, *(line.text for text in texts for line in text)))
        return bool(servers & {*re.findall(r"[\w.-]+", content)})

    def _build_instance(self) -> Instance:
        entry, container = self.container.service, self.container
        scripts = (command.mark.source for command in container.commands)
        inputs = (*map(os.path.normpath, (*self.inputs, *self.project.inputs)), *scripts)
        release = parse_image_release(self.reference, entry.last("image") or entry)
        return Instance(
            entry.mark, (), release, is_container=True, inputs=(*dict.fromkeys(inputs),)
        )

    def configs(self, instance: Instance | None = None) -> list[Config]:
        """Return the configuration of each program in each replica of the service."""
        entry = self.container.service
        count = entry.text("deploy", "replicas") or entry.text("scale")
        guesses = []
        if entry.text("restart") == "no":
            guesses.append("that a crashed container is restarted (restart: no)")
        if count in ("", "0", "1") and (scaled := self.project.scaled_services.get(entry.words[0])):
            count = scaled[0]
            guesses.append(f"that {entry.words[0]} is scaled as in {scaled[1]}")
        instance = replace(instance or self._build_instance(), guesses=(*guesses,))
        configs = [
            replace(config, unread=(*self.missing, *config.unread))
            for config in super().configs(instance)
        ]
        if not count.isdecimal() or count in ("0", "1"):
            return configs
        if len(count) > 9 or int(count) > MAX_HOSTS:
            raise entry.mark.error(f"the service has {count} replicas; the limit is {MAX_HOSTS}")
        names = [f"{self.names[0]}-{number}" for number in range(1, int(count) + 1)]
        return [replace(config, hosts=(name,)) for name in names for config in configs]

    def standalone_configs(self) -> list[Config]:
        """Return the settings in the command and environment of a service outside any cluster."""
        others = [config for config in self.configs() if not config.program.store]
        stores = [
            replace(config, role_reset=self._find_role_reset(config.program, config.root))
            for config in self.inline_configs
            if config.program.store
        ]
        derived = [p for p in self.programs if p.store and any(p.in_container(self.container))]
        if derived and not stores:
            stores = [
                replace(self._merge_settings(derived[0], Instance(self.container.mark)), hosts=())
            ]
        return [*stores, *others]


def _find_config_target(line: Directive) -> str:
    """Return the path in the container of an entry of ``configs`` or ``secrets``."""
    default_directory = "/run/secrets" if line.words[0] == "secrets" else "/"
    return os.path.join(default_directory, line.text("target") or line.text("source") or line.value)


def _list_mounts(entry: Directive) -> Iterator[Mount]:
    """Yield the file systems of a service. Configs and secrets are always read-only."""
    if root := entry.last("read_only"):
        yield Mount("/", root.mark, is_read_only=is_enabled(root))
    for line in entry.each("tmpfs"):
        yield Mount(posixpath.normpath(line.value.partition(":")[0]), line.mark)

    for line in entry.each("volumes"):
        if line.inside:
            target = line.text("target")
            is_read_only = is_enabled(line.last("read_only"))
        else:
            paths = [part for part in line.value.split(":") if part.startswith("/")]
            target = "".join(paths[-1:])
            is_read_only = "ro" in line.value.rpartition(":")[2].split(",")
        if target:
            yield Mount(posixpath.normpath(target), line.mark, is_read_only=is_read_only)

    for line in (*entry.each("configs"), *entry.each("secrets")):
        yield Mount(_find_config_target(line), line.mark, is_read_only=True)


def _make_relative(path: str) -> str:
    """Make a path relative to the current directory, if it is inside that directory."""
    return os.path.relpath(path) if Path(path).is_relative_to(Path.cwd()) else path


def _resolve_source(source: str, directory: Path) -> str:
    """Resolve a volume's source. An absolute path is matched by its trailing components."""
    parts = PurePosixPath(source).parts
    is_relative = source.startswith(".") or (source[0].isalnum() and len(parts) > 1)
    tails = [parts] if is_relative else [parts[start:] for start in range(1, len(parts))]
    candidates = (os.path.normpath(directory.joinpath(*tail)) for tail in tails)
    return next(filter(os.path.exists, candidates), "")


def _drop_unrelated(configs: Sequence[Config]) -> list[Config]:
    """Drop data stores that have no settings and that nothing refers to, such as test databases.

    All MySQL servers behind a proxy or failover manager are kept. So are servers whose names differ
    only by a number or a role, because a script or an operator may join them into a cluster.
    """
    lines = (line for config in configs for line in config.root.everywhere())
    words = {part for line in lines for word in line.words for part in re.split(r"[:/,@]", word)}
    managed = {config.program.manages for config in configs}
    stems = {id(c): (c.program, re.sub(r"[\W\d_]", "", ROLE.sub("", c.hosts[0]))) for c in configs}
    peers = Counter(stems.values())
    return [
        config
        for config in configs
        if config.root.inside
        or config.unread  # it mounts a configuration file that is generated later
        or config.program.store in ("", *managed)
        or config.program.block in ("sentinel", "patroni")
        or words & {*config.hosts}
        or peers[stems[id(config)]] > 1
    ]
