"""Docker Compose: the container of each service, with its image, files, variables and names.

Source: the Compose Specification (``volumes``, ``configs``, ``env_file``, ``deploy.replicas``).
"""

import os
import posixpath
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path, PurePosixPath
from typing import Final

from sengu.experiments.config_files.assembly.compose_file import ComposeFile, network_values
from sengu.experiments.config_files.assembly.config import Config, Instance, Release
from sengu.experiments.config_files.assembly.container_supervision import (
    find_swarm_evidence,
    supervise_service,
)
from sengu.experiments.config_files.assembly.dockerfile import Image, read_dockerfile
from sengu.experiments.config_files.assembly.embedded import (
    extract_connections,
    read_environment,
    scalar_lines,
)
from sengu.experiments.config_files.assembly.interpolation import read_env_file
from sengu.experiments.config_files.assembly.lone_containers import make_placeholder
from sengu.experiments.config_files.assembly.processes import (
    CONFIG_NAME,
    TOOLS,
    ContainerPrograms,
    configs_from_commands,
    parse_image_release,
    split_image,
)
from sengu.experiments.config_files.assembly.programs import MANAGERS
from sengu.experiments.config_files.base.containers import Container, Mount, start_command
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.gaps import report_gap
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.servers import ROLE
from sengu.experiments.config_files.base.shell.files import Text
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.spec.errors import Mark
from sengu.experiments.spec.gap import Gap
from sengu.models.base.spec.sourced import MAX_HOSTS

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

    configs = _drop_unrelated([*service.configs() for service in services])
    local_names: set[str] = set()
    if _is_cluster(services, configs):
        configs = _note_unsupported(services, configs)
    else:
        configs = [*service.standalone_configs() for service in services]
        local_names = {*service.names for service in services}

    commands = [*service.container.commands for service in services]
    configs.extend(configs_from_commands(commands))

    for service in services:
        for embedded in extract_connections(service.container.service, local_names):
            configs.extend(embedded.parse(lines))
    return configs


def _is_cluster(services: Sequence[_Service], configs: Sequence[Config]) -> bool:
    inline_count = sum(len(service.inline_configs) for service in services)
    servers_per_store = Counter(config.program for config in configs if config.program.store)
    has_only_single_servers = set(servers_per_store.values()) == {1}
    return inline_count > 1 or not has_only_single_servers


def _note_unsupported(services: Sequence[_Service], configs: Sequence[Config]) -> list[Config]:
    """Record in each instance which of the cluster's services sengu cannot read."""
    servers = {*config.hosts for config in configs if config.program.store}
    unread = tuple(
        service.label for service in services if service.is_unsupported_component(servers)
    )

    releases = (service.release for service in services)
    templates = tuple(each for each in releases if each and each.program == "consul-template")

    noted = []
    for config in configs:
        instance = config.instance
        if instance:
            instance = replace(instance, unread=unread, other_releases=templates)
        noted.append(replace(config, instance=instance))
    return noted


def _select_running(services: list[_Service], project: ComposeFile) -> list[_Service]:
    """Drop the services that Compose does not start, unless no data store would be left."""
    idle = [service for service in services if service.idle_reason]
    running = [service for service in services if service not in idle]
    has_store = any(program.store for service in running for program in service.programs)

    for service in idle:
        if not service.programs:
            continue

        name = service.container.service.words[0]
        if has_store:
            guess = f"that {name} does not run"
            remedy = ""
        else:
            guess = f"that {name} runs"
            remedy = project.remedy.replace(" config", " --profile NAME config")

        mark = service.container.mark
        place = f"{service.idle_reason}, {mark.source}:{mark.line}"
        report_gap(Gap(guess, place, remedy, (mark.source,), is_minor=has_store))

    return running if has_store else services


class _Service(ContainerPrograms):
    """An entry of ``services``, with the programs that its container runs."""

    def __init__(self, entry: Directive, project: ComposeFile) -> None:
        self.project = project
        self.missing: list[str] = []
        self._skipped: list[tuple[str, Mark]] = []
        self.inputs: list[Path] = []

        file_variables = self._read_env_files(entry)
        image = self._resolve_image(entry)
        self._skipped += image.skipped
        self.reference = image.base or entry.text("image")

        # Later sources take precedence.
        hostname = entry.text("hostname") or entry.words[0]
        variables = {"HOSTNAME": Directive(("HOSTNAME", hostname), entry.mark)}
        variables.update(image.variables)
        variables.update(file_variables)
        variables.update(read_environment(entry))

        self._mount_volumes(entry, image)
        start = start_command(entry, "entrypoint", "command")
        if not entry.last("entrypoint"):
            start = [*image.entrypoint, *(start or image.command)]

        directory = entry.text("working_dir") or image.directory
        base, _ = split_image(self.reference)
        mounts = list(_list_mounts(entry))
        container = Container(entry, base, variables, image.files, directory, start, mounts)
        super().__init__(container, self._list_names(entry), project.lines)

    def _read_env_files(self, entry: Directive) -> dict[str, Directive]:
        """Return the variables in ``env_file``. A file can refer to those of earlier files."""
        variables: dict[str, Directive] = {}
        for line in entry.each("env_file"):
            file = self.project.directory / (line.value or line.text("path"))
            self.inputs.append(file)

            values = {name: variable.value for name, variable in variables.items()}
            variables |= read_env_file(file, self.project.values | values)
            if not os.path.isfile(file) and line.text("required") != "false":
                self._skipped.append((f"{file.name}, which was not found", line.mark))
        return variables

    def _list_names(self, entry: Directive) -> tuple[str, ...]:
        """Return the names and addresses at which other containers reach the service."""
        name = entry.words[0]
        aliases = [entry.text("hostname"), entry.text("container_name")]
        aliases += network_values(entry, "ipv4_address")
        aliases += [alias for alias, owner in self.project.aliases.items() if owner == name]
        literal_aliases = [alias for alias in aliases if alias and "{" not in alias]
        names = tuple(dict.fromkeys([name, *literal_aliases]))

        network = entry.text("network_mode")
        is_sidecar = network.startswith(("service:", "container:"))
        if is_sidecar:
            _, _, main_container = network.partition(":")
            return (main_container, *names)
        return names

    def _resolve_image(self, entry: Directive) -> Image:
        """Return the service's image, which may be built by this service or by another one."""
        build = entry.last("build") or self.project.builds.get(entry.text("image") or "?")
        if build is None:
            return self._find_local_image(split_image(entry.text("image"))[0])

        context = self.project.directory / (build.value or build.text("context"))
        file = context / (build.text("dockerfile") or "Dockerfile")
        self.inputs.append(file)
        arguments = {name: line.value for name, line in read_environment(build, "args")}
        return read_dockerfile(file, context, arguments)

    def _find_local_image(self, name: str) -> Image:
        """Find the Dockerfile of an image that is built outside Compose.

        Use the Dockerfile in the directory named after the image. Failing that, use the Dockerfile
        whose base image has a similar name, if there is exactly one.
        """
        directory = self.project.directory
        short_name = name.rpartition("/")[2]
        if not short_name or re.fullmatch(_PUBLIC_IMAGES, name) or TOOLS.search(short_name):
            return Image()

        files = (file for depth in range(3) for file in directory.glob(f"{'*/' * depth}Dockerfile"))
        images = {}
        for file in sorted(files)[:20]:
            directory_name = "-".join(file.parent.relative_to(directory).parts)
            images[directory_name] = read_dockerfile(file, file.parent, {})

        if image := images.get(short_name):
            base, _ = split_image(image.base)
            return Image() if base == name else image

        similar = []
        for image in images.values():
            base, _ = split_image(image.base)
            if base != name and base[:5] == short_name[:5]:
                similar.append(image)
        return similar[0] if len(similar) == 1 else Image()

    def _mount_volumes(self, entry: Directive, image: Image) -> None:
        """Add the service's volumes, configs and secrets to the files of its image."""
        mounts = []
        for line in entry.each("volumes"):
            if line.inside:
                mounts.append((line.text("source"), line.text("target")))
            elif ":" in line.value:
                source, target, *_ = line.value.split(":")
                mounts.append((source, target))

        for line in (*entry.each("configs"), *entry.each("secrets")):
            kind = line.words[0]
            config = self.project.document.section(kind, line.text("source") or line.value)
            target = _find_config_target(line)
            if file := config.text("file"):
                mounts.append((f"./{file}", target))

            variable = config.last("environment")
            if variable and kind == "configs":
                self._skipped.append(("a config that is read from a variable", variable.mark))
            if content := config.last("content"):
                lines = scalar_lines(content.value, content.mark, self.project.lines)
                image.files.written[target] = lines

        for source, target in mounts:
            if source:
                self._mount(image, source, target, entry.mark)

    def _mount(self, image: Image, volume: str, destination: str, mark: Mark) -> None:
        """Mount a named volume or a host path, and report a missing configuration file."""
        target = os.path.normpath(os.path.join("/", destination))
        source = self.project.document.text("volumes", volume, "driver_opts", "device") or volume
        for path, text in self.project.files.items():
            if PurePosixPath(path).is_relative_to(source):
                container_path = path.replace(source.rstrip("/"), target, 1)
                image.files.written[container_path] = text

        is_exact = self.project.is_rendered and os.path.isabs(source) and os.path.exists(source)
        if is_exact:
            local_path = _make_relative(source)
        else:
            local_path = _resolve_source(source, self.project.directory)

        if local_path:
            image.files.mounts.append((target, local_path))
        elif CONFIG_NAME.search(source) and target not in image.files.written:
            file = os.path.normpath(self.project.directory / source)
            subject = f"{file}, which was not found"
            self.missing.append(f"{mark.source}:{mark.line}: not read: {subject}")
            self._skipped.append((subject, mark))

    @property
    def idle_reason(self) -> str:
        """The setting that prevents Compose from starting the service; empty if it starts."""
        entry = self.container.service
        if not self.project.is_active(entry):
            return "inactive profile"

        count = entry.text("deploy", "replicas") or entry.text("scale")
        if count == "0" and entry.words[0] not in self.project.scaled_services:
            return "0 replicas"
        return ""

    def report_gaps(self) -> None:
        """Report the constructs that were not evaluated, if the service runs a known program."""
        if not self.programs:
            return

        entry = self.container.service
        self.project.report_unknown_keys(entry)

        count = entry.at("deploy", "replicas") or entry.last("scale")
        if count and (count.mark.gap or not count.value.isdecimal()):
            subject = f"a variable number of replicas of {entry.words[0]}"
            self.project.report_unevaluated(subject, count.mark)

        for subject, mark in self._skipped:
            self.project.report_unevaluated(subject, mark)

    @property
    def label(self) -> str:
        """The service's name, followed by its image unless the name already includes the image."""
        name = self.names[0]
        image = self.container.image.rpartition("/")[2]
        return name if image in name else f"{name} ({image})"

    def is_unsupported_component(self, servers: set[str]) -> bool:
        """Return whether the service is a proxy or failover manager that sengu cannot read."""
        words = f"{self.names[0]} {self.container.image}"
        is_setup_job = re.search("base|init|setup|config", self.names[0])
        if self.programs or TOOLS.search(words) or is_setup_job:
            return False
        if not _GATEWAYS.search(words):
            return _CLUSTER_PARTS.search(words) is not None

        files = self.container.files
        texts = [line.value for line in self.container.variables.values()]
        for path in files.paths():
            if CONFIG_NAME.search(path):
                texts.extend(line.text for line in files.get(path) or ())
        mentioned = re.findall(r"[\w.-]+", " ".join(texts))
        return not servers.isdisjoint(mentioned)

    @property
    def release(self) -> Release | None:
        """The version that the tag of its image states."""
        entry = self.container.service
        return parse_image_release(self.reference, entry.last("image") or entry)

    def _build_instance(self) -> Instance:
        entry = self.container.service
        files = [os.path.normpath(file) for file in self.inputs + self.project.inputs]
        scripts = [command.mark.source for command in self.container.commands]
        return Instance(
            mark=entry.mark,
            release=self.release,
            is_container=True,
            inputs=tuple(dict.fromkeys(files + scripts)),
        )

    def configs(self, instance: Instance | None = None) -> list[Config]:
        """Return the configuration of each program in each replica of the service."""
        entry = self.container.service
        service = entry.words[0]
        guesses = []
        count = entry.text("deploy", "replicas") or entry.text("scale")
        if count in ("", "0", "1") and service in self.project.scaled_services:
            count, script = self.project.scaled_services[service]
            guesses.append(f"that {service} is scaled as in {script}")

        instance = replace(instance or self._build_instance(), guesses=tuple(guesses))
        configs = [
            replace(self._supervise(config), unread=(*self.missing, *config.unread))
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
        configs = self.configs()
        others = [config for config in configs if not config.program.store]
        stores = [
            replace(config, role_reset=self._find_role_reset(config.program, config.root))
            for config in self.inline_configs
            if config.program.store
        ]

        derived = [
            program
            for program in self.programs
            if program.store and any(program.in_container(self.container))
        ]
        if derived and not stores:
            merged = self._merge_settings(derived[0], Instance(self.container.mark))
            stores = [replace(merged, hosts=())]

        placeholders = [
            make_placeholder(config, self.container.mark.source)
            for config in configs
            if config.program.store and config.instance and config.instance.files
        ]
        return [*map(self._supervise, stores), *others, *placeholders]

    def _supervise(self, config: Config) -> Config:
        swarm = find_swarm_evidence(self.project.document)
        return replace(config, supervision=supervise_service(self.container, config.program, swarm))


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

    for tail in tails:
        candidate = os.path.normpath(directory.joinpath(*tail))
        if os.path.exists(candidate):
            return candidate
    return ""


def _drop_unrelated(configs: Sequence[Config]) -> list[Config]:
    """Drop data stores that have no settings and that nothing refers to, such as test databases.

    All MySQL servers behind a proxy or failover manager are kept. So are servers whose names differ
    only by a number or a role, because a script or an operator may join them into a cluster.
    """
    lines = (line for config in configs for line in config.root.everywhere())
    words = {*re.split(r"[:/,@]", word) for line in lines for word in line.words}
    managed = {config.program.manages for config in configs}
    peer_counts = Counter(_peer_key(config) for config in configs)

    related = []
    for config in configs:
        # An unread file is mounted, but generated later.
        has_settings = config.root.inside or config.unread
        is_unmanaged_store = config.program.store and config.program.store not in managed
        is_manager = config.program.block in ("sentinel", "patroni")
        is_mentioned = not words.isdisjoint(config.hosts)
        has_peers = peer_counts[_peer_key(config)] > 1
        if has_settings or not is_unmanaged_store or is_manager or is_mentioned or has_peers:
            related.append(config)
    return related


def _peer_key(config: Config) -> tuple[ConfiguredProgram, str]:
    """Return a server's program, and its name without role, digits and punctuation."""
    without_role = ROLE.sub("", config.hosts[0])
    return config.program, re.sub(r"[\W\d_]", "", without_role)
