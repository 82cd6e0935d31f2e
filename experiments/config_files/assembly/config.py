"""The configuration of one program, and the container or host that it is declared to run on."""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import OTHER_VALUE, UNREAD_SETTING
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.shell.expansion import is_known
from sengu.experiments.config_files.base.supervision import Supervision
from sengu.experiments.config_files.programs.kubernetes.pods import PodSet
from sengu.experiments.config_files.programs.redis.role_reset import RoleReset
from sengu.experiments.config_files.programs.redis.sentinel_query import SentinelQuery
from sengu.experiments.spec.errors import Mark

TEMPLATE_NOTE: Final = "a template, so its variables are assumed; pass the rendered file"


class Release(NamedTuple):
    """The version of a program, and the line that states it (None for ``--version``).

    ``floating`` is true for an image tag such as ``8.0``, which means the newest release of that
    series.
    """

    program: str
    number: str
    line: Directive | None = None
    floating: bool = False


@dataclass(frozen=True)
class Instance:
    """A process that a Compose file or an Ansible inventory declares.

    Attributes:
        mark: the position of the service or host that declares the process.
        files: the files that the process reads.
        release: its version, if the image tag states one.
        other_releases: those of neighbouring services that are not read, such as consul-template.
        is_container: whether it runs in a container, which may share a machine with others.
        unread: neighbouring services that look like cluster components but were not read.
        inputs: its Dockerfile and env files.
        uncertain, guesses: the assumptions made while reading its files; see `Inventory`.
        inventory: the first file of its Ansible inventory (an inventory may span several files).
        extra_hosts: the names that Compose adds to the container's hosts file.
        written_to: the names of the Ansible host that gets a file, if the file selects a name
            server or an agent. Such a program is no part of the design, so it has no ``hosts``.
        has_password_variables: whether its image may set passwords from its environment.
        variable_defaults: what stands in for unset variables in its command and environment.
        lacks_files: whether it reads a configuration file that was not provided.
        has_unknown_flags: whether a variable may add flags to its command.
    """

    mark: Mark
    files: tuple[str, ...] = ()
    release: Release | None = None
    is_container: bool = False
    unread: tuple[str, ...] = ()
    inputs: tuple[str, ...] = ()
    uncertain: tuple[str, ...] = ()
    guesses: tuple[str, ...] = ()
    inventory: str = ""
    extra_hosts: tuple[str, ...] = ()
    written_to: tuple[str, ...] = ()
    has_password_variables: bool = False
    variable_defaults: tuple[str, ...] = ()
    lacks_files: bool = False
    has_unknown_flags: bool = False
    other_releases: tuple[Release, ...] = ()


@dataclass(frozen=True)
class Config:
    """One program's configuration.

    Attributes:
        program: the program that reads the configuration.
        name: the path as it was given.
        root: the configuration's directives, including those of included files.
        unread: notes on the parts that were not read.
        hosts: the names of its container, pod or Ansible host.
        pod_set: the set of Kubernetes pods that it belongs to.
        perhaps: for a template, the variant of ``root`` that includes conditional lines; otherwise
            None.
        instance: the declared process that reads the configuration; None if the configuration is
            not assigned to a host.
        scripts: the given files that have the name of a script that it runs.
        role_reset: for a Redis server or its unit, why each start restores its initial role.
        sentinel_query: for a Redis server, where its start asks the Sentinels for its role.
        supervision: that of a container's program, or of the program that a unit starts.
        installed_at: the path of a systemd file that a script writes or ``systemctl cat`` lists.
        unit_name: the name of a systemd unit, once its drop-ins are merged into it.
        has_main_file: whether the files of that unit include its main file, besides drop-ins.
        disabled_by: the task that disables that unit, if any.
        hides_announced: whether its announced address is no alias of its host, because another
            host has or announces it too.
    """

    program: ConfiguredProgram
    name: str
    root: Directive
    unread: tuple[str, ...] = ()
    hosts: tuple[str, ...] = ()
    pod_set: PodSet | None = None
    perhaps: Directive | None = None
    instance: Instance | None = None
    scripts: tuple[str, ...] = ()
    role_reset: RoleReset | None = None
    sentinel_query: SentinelQuery | None = None
    supervision: Supervision | None = None
    installed_at: str = ""
    unit_name: str = ""
    has_main_file: bool = False
    disabled_by: Directive | None = None
    hides_announced: bool = False

    @cached_property
    def is_complete(self) -> bool:
        """Whether all of its lines are known. A known image without a file has only defaults."""
        if self.perhaps or self.has_unread_settings:
            return False

        has_lines = any(line.inside or line.value for line in self.root.inside)
        return has_lines or bool(self.instance and self.instance.release)

    @cached_property
    def has_unread_settings(self) -> bool:
        """Whether it refers to a file, a command or a variable that may set further options."""
        if self.instance and (self.instance.lacks_files or self.instance.has_unknown_flags):
            return True

        gaps = (line.mark.gap for line in self.root.everywhere())
        hides_lines = any(gap and gap.hides_lines for gap in gaps)
        return hides_lines or any("not read" in note for note in self.unread)

    def is_certain(self, line: Directive) -> bool:
        """Return whether a line's whole value is known. A variable's default may be overridden."""
        words = line.words[1:]
        if line.mark.gap or any(is_placeholder(word) or not is_known(word) for word in words):
            return False

        defaults = line.mark.defaults
        if self.instance:
            defaults += self.instance.variable_defaults
        parts = [*default.split() for default in defaults]
        is_defaulted = any(part in word for part in parts for word in words)
        is_left_empty = "" in defaults and not line.value
        return not is_defaulted and not is_left_empty

    def find_doubt(self, line: Directive | None) -> str:
        """Return why a line, or the absence of one (None), is no proof of an error; else empty."""
        if line is None:
            return UNREAD_SETTING if self.has_unread_settings else ""
        return "" if self.is_certain(line) else OTHER_VALUE


def attach_notes(configs: list[Config], notes: Iterable[str]) -> list[Config]:
    """Attach notes about skipped input to the first configuration."""
    added = tuple(notes)
    if not added or not configs:
        return configs

    first, *others = configs
    return [replace(first, unread=added + first.unread), *others]
