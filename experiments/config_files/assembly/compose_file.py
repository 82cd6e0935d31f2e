"""A Compose project as Docker resolves it: merged files, ``extends``, ``.env`` and profiles.

Keys that sengu neither evaluates nor knows to be harmless are reported as gaps.

Source: the Compose Specification ("Services", "Profiles", "Merge and override").
"""

import os
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property, reduce
from pathlib import Path
from shlex import join
from typing import Final

from sengu.experiments.config_files.assembly.compose_merge import (
    join_variables,
    merge,
    normalise_service,
    resolve,
)
from sengu.experiments.config_files.assembly.interpolation import (
    interpolate_directive,
    read_env_file,
)
from sengu.experiments.config_files.assembly.text import read_text_or_empty
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.mappings import read_documents
from sengu.experiments.config_files.base.gaps import attach_gap, report_gap, unevaluated_gap
from sengu.experiments.config_files.base.shell.files import Text
from sengu.experiments.spec.contents import is_stream
from sengu.experiments.spec.errors import Mark, SpecError
from sengu.experiments.spec.gap import Gap

_SCALE: Final = re.compile(r"(?:--scale[ =]|compose scale |(?<=\d ))([\w-]+)=(\d{1,2})\b")
_DEFAULT_NAME: Final = re.compile(r"(?:docker-)?compose\.ya?ml")
_OVERRIDE_NAMES: Final = tuple(
    f"{stem}.override.{suffix}"
    for stem in ("compose", "docker-compose")
    for suffix in ("yml", "yaml")
)
_EXAMPLE_NAMES: Final = (".env.example", ".env.sample", ".env.template", ".env.dist")
_RENDERED: Final = re.compile(
    r'(?ms)\A(?:\{\s*")?name"?: "?([\w-]+)"?,?$.*^ +"?name"?: "?\1_[\w-]+"?,?$'
)
"""``docker compose config`` prints the project name first, and adds it to each network name."""

_MAX_EXTENDS: Final = 20

_TOP_LEVEL_KEYS: Final = re.compile(r"services|version|name|networks|volumes|configs|secrets|x-.*")
_SERVICE_KEYS: Final = {
    "": re.compile(
        # Evaluated.
        r"image|build|command|entrypoint|environment|env_file|volumes|configs|secrets|hostname"
        r"|container_name|networks|network_mode|links|extends|deploy|scale|restart|profiles"
        r"|working_dir"
        # Harmless.
        r"|ports|expose|depends_on|healthcheck|labels?(?:_file)?|annotations|logging|user|ulimits"
        r"|sysctls|cap_\w+|mem\w+|cpu\w*|oom_\w+|pids?(?:_limit)?|ipc|shm_size|tmpfs|tty|stdin_open"
        r"|privileged|read_only|security_opt|init|platform|pull_policy|stop_\w+|dns\w*|domainname"
        r"|extra_hosts|external_links|mac_address|group_add|devices|develop|attach|runtime|x-.*"
    ),
    "build": re.compile(
        r"context|dockerfile|args|cache_\w+|labels|network|tags|pull|no_cache|platforms|x-.*"
    ),
    "deploy": re.compile(
        r"replicas|mode replicated|resources|restart_policy|placement|labels|endpoint_mode"
        r"|(?:update|rollback)_config|x-.*"
    ),
}
"""The keys of a service, and of two of its sections, that are evaluated or harmless."""


def is_compose(document: Directive) -> bool:
    """Return whether a document is a Docker Compose or Swarm file."""
    keys = ("image", "build", "extends")
    return any(service.last(key) for service in _services(document) for key in keys)


def is_rendered(text: str) -> bool:
    """Return whether a text is the output of ``docker compose config``."""
    is_source = re.search(r"(?<!\$)\$\{|^ {0,4}#|^ +(?:env_file|extends):", text, re.MULTILINE)
    return not is_source and ": null" in text and _RENDERED.match(text) is not None


def find_default_overrides(file: str) -> list[str]:
    """Return the override file that Compose would apply automatically, if it exists."""
    path = Path(file)
    names = _OVERRIDE_NAMES if _DEFAULT_NAME.fullmatch(path.name) else ()
    for name in (*names, f"{path.stem}.override{path.suffix}"):
        override = path.parent / name
        if os.path.isfile(override):
            return [os.path.normpath(override)]
    return []


def _services(document: Directive) -> Sequence[Directive]:
    """Return the entries of ``services``; version 1 of the format has them at the top level."""
    is_old = "compose" in Path(document.mark.source).name and not document.last("services")
    return document.inside if is_old else document.inside_of("services")


class ComposeFile:
    """The services of a Compose project.

    Args:
        documents: the YAML documents of the project's first file.
        overrides: the files to merge into the first one; defaults to the standard override file.

    Attributes:
        document: all files, merged and interpolated.
        entries: the project's services.
        variables: the directives in ``.env``; ``values`` has their values.
        files: in-memory files of the Docker host.
        inputs: the other Compose files that were read.
        builds: the ``build`` section of each image that a service builds.
        aliases: the service behind each unambiguous link or network alias.
        remedy: the command that lets sengu read the project without guessing.
    """

    def __init__(
        self,
        documents: Sequence[Directive],
        lines: Sequence[str],
        files: Mapping[str, Text],
        overrides: Sequence[str] | None = None,
    ) -> None:
        self.source = documents[0].mark.source
        self.lines = lines
        self.files = files
        self.directory = Path() if is_stream(self.source) else Path(self.source).parent
        self.is_rendered = is_rendered("\n".join(lines))

        if overrides is None:
            overrides = find_default_overrides(self.source)
        self.inputs = [Path(file) for file in overrides]
        self.variables = {} if self.is_rendered else read_env_file(self.directory / ".env")
        self.values = {name: line.value for name, line in self.variables.items()}
        self.remedy = f"{self._render_command(overrides)} | sengu check -" if lines else ""

        layers = list(documents)
        for file in overrides:
            layers += self._read(Path(file))
        merged = reduce(merge, (self._prepare(layer) for layer in layers))
        self.document = resolve(merged, self.variables)

        services = self.document.inside_of("services")
        self.entries = [self._fill_from_examples(service) for service in services]
        self.builds: dict[str, Directive] = {}
        for entry in self.entries:
            if build := entry.last("build"):
                self.builds[entry.text("image")] = build
        self.aliases = self._find_aliases()

        self._report_project_gaps()

    def _render_command(self, overrides: Sequence[str]) -> str:
        """Return the command with which Docker prints the resolved project."""
        if "COMPOSE_FILE" in self.variables:  # -f would override it
            change_directory = join(["cd", str(self.directory)])
            return f"({change_directory} && docker compose config)"

        options = []
        for file in (self.source, *overrides):
            options += ["-f", file]
        return f"docker compose {join(options)} config"

    def _find_aliases(self) -> dict[str, str]:
        pairs = set()
        for entry in self.entries:
            for link in entry.values("links"):
                owner, _, alias = link.partition(":")
                pairs.add((alias, owner))
            for alias in network_values(entry, "aliases"):
                pairs.add((alias, entry.words[0]))

        owner_counts = Counter(alias for alias, _ in pairs)
        return {alias: owner for alias, owner in sorted(pairs) if owner_counts[alias] == 1}

    def _report_project_gaps(self) -> None:
        for line in self.document.inside:
            if not _TOP_LEVEL_KEYS.fullmatch(line.words[0]):
                self.report_unevaluated(line.words[0], line.mark)

        for name, line in self.variables.items():
            if re.fullmatch(r"COMPOSE_(?:FILE|ENV_FILES|DISABLE_ENV_FILE)", name):
                self.report_unevaluated(name, line.mark)

    def report_unevaluated(self, subject: str, mark: Mark) -> None:
        """Report a construct that may change any setting of the project."""
        files = (self.source, *map(str, self.inputs))
        gap = unevaluated_gap(subject, mark, self.remedy)
        report_gap(replace(gap, affects=files))

    def report_unknown_keys(self, service: Directive) -> None:
        """Report the keys of a service that are neither evaluated nor harmless."""
        for section, keys in _SERVICE_KEYS.items():
            lines = service.inside_of(section) if section else service.inside
            for line in lines:
                key = line.words[0]
                is_known = keys.fullmatch(key) or keys.fullmatch(" ".join(line.words))
                if not is_known:
                    self.report_unevaluated(f"{section}.{key}".lstrip("."), line.mark)

        if foreign := service.last("x-extends-elsewhere"):
            subject = "paths inherited from another directory (extends)"
            self.report_unevaluated(subject, foreign.mark)

    def is_active(self, service: Directive) -> bool:
        """Return whether ``docker compose up`` starts a service, given the profiles in ``.env``."""
        profiles = set(service.values("profiles"))
        if self.is_rendered or not profiles:
            return True

        active = {name.strip() for name in self.values.get("COMPOSE_PROFILES", "").split(",")}
        return "*" in active or bool(profiles & active)

    @cached_property
    def scaled_services(self) -> dict[str, tuple[str, str]]:
        """The services that a Makefile or script scales, each with the count and the file name.

        If there are several counts, the first one is used.
        """
        makefiles = sorted(self.directory.glob("[Mm]akefile"))
        scripts = sorted(self.directory.glob("*.sh"))

        scaled: dict[str, tuple[str, str]] = {}
        for file in makefiles + scripts:
            for line in read_text_or_empty(file).split("\n"):
                if "scale" not in line:
                    continue
                for name, count in _SCALE.findall(line):
                    if int(count) > 1:
                        scaled.setdefault(name, (count, file.name))
        return scaled

    @cached_property
    def _examples(self) -> dict[str, Directive]:
        for name in _EXAMPLE_NAMES:
            if variables := read_env_file(self.directory / name):
                return variables
        return {}

    def _fill_from_examples(self, line: Directive) -> Directive:
        """Fill in unset variables from a file such as ``.env.example``, which Compose ignores."""
        if self.variables or self.is_rendered or not self._examples:
            return line

        mark = line.mark

        def substitute_example(reference: re.Match[str]) -> str:
            nonlocal mark
            variable = self._examples.get(reference[1] or reference[2])
            if variable is None:
                return reference[0]

            guess = "that the example values are used"
            mark = attach_gap(mark, Gap(guess, variable.mark.source, "copy it to .env"))
            return variable.value

        words = tuple(
            re.sub(r"\$\{(\w+)\}|\$(\w+)", substitute_example, word) for word in line.words
        )
        return Directive(words, mark, tuple(map(self._fill_from_examples, line.inside)))

    def _read(self, file: Path) -> list[Directive]:
        name = os.path.normpath(file)
        try:
            documents = read_documents(read_text_or_empty(file), name, exact=True)
        except SpecError:
            documents = []

        if not os.path.isfile(file) or (not documents and ":" in read_text_or_empty(file)):
            self.report_unevaluated("a Compose file that cannot be read", Mark(name, 1, 1))
        return documents

    def _prepare(self, document: Directive) -> Directive:
        """Interpolate a document and resolve its ``extends``, as Compose does before merging."""
        document = interpolate_directive(document, self.values)
        for entry in _services(document):
            for line in entry.inside_of("environment"):
                if line.value == "!reset":  # Compose ignores it if the earlier file has a list
                    self.report_unevaluated("!reset of a variable", line.mark)

        entries = tuple(self._resolve_extends(entry, document) for entry in _services(document))
        services = Directive(("services",), document.mark, entries)
        is_version_1 = not document.last("services") and is_compose(document)
        if is_version_1:
            return replace(document, inside=(services,))

        others = [line for line in document.inside if line.words[0] != "services"]
        return replace(document, inside=(*others, services))

    def _resolve_extends(
        self, service: Directive, document: Directive, depth: int = 0
    ) -> Directive:
        service = join_variables(normalise_service(service))
        extends = service.last("extends")
        if extends is None or depth > _MAX_EXTENDS:
            return service

        directory = Path(document.mark.source).parent
        if file := extends.text("file"):
            self.inputs.append(directory / file)
            documents = self._read(directory / file) or [Directive((), extends.mark)]
            document = interpolate_directive(documents[0], self.values)

        name = extends.value or extends.text("service")
        base = next((entry for entry in _services(document) if entry.words[0] == name), None)
        if base is None:
            return service

        base = self._resolve_extends(base, document, depth + 1)
        has_paths = any(base.last(key) for key in ("volumes", "env_file", "build"))
        base_directory = Path(document.mark.source).parent
        is_elsewhere = os.path.normpath(base_directory) != os.path.normpath(directory)
        if has_paths and is_elsewhere:
            marker = Directive(("x-extends-elsewhere",), extends.mark)
            base = replace(base, inside=(*base.inside, marker))

        merged = merge(base, service, is_service=True)
        return replace(merged, words=service.words, mark=service.mark)


def network_values(service: Directive, key: str) -> Iterator[str]:
    """Yield the values of a key, such as ``aliases``, in all networks of a service."""
    return (word for network in service.inside_of("networks") for word in network.values(key))
