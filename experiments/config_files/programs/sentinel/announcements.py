"""Compare the address that a Redis server or a Sentinel announces with the host that it runs on.

Sentinels connect to the announced address (Redis 7.0.15: ``sentinelSendHello`` in ``sentinel.c``,
``replconfCommand`` in ``replication.c``). It may be copied from another host, or belong to a NAT
gateway or a Docker host. So hosts are identified without it. It is then accepted as one more alias
of its host, unless another host has or announces it too.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv6Address
from pathlib import PurePath
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.experiments.config_files.base.addresses import Address, address_of
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.hosts import (
    announced_line,
    is_generic_host,
    is_local,
    own_aliases,
)
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.shell.expansion import is_known
from sengu.experiments.config_files.programs.redis.reader import announced_port, multi_master_line
from sengu.experiments.config_files.programs.redis.start_command import master_line
from sengu.experiments.config_files.programs.sentinel.peers import read_sentinel_port

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment

_PORT_OPTION: Final = re.compile(r"(?:tls-|\w+[ -]announce-)?port|tls-replication")

_SAME_PROCESS: Final = "both files belong to one process"
_OTHER_HOST: Final = "it runs on another host than the Redis in its directory"


@dataclass(frozen=True, eq=False)
class Process:
    """A Redis server or a Sentinel.

    Attributes:
        config: its configuration.
        line: the line with its announced address; None unless that address is known.
        hosts: the names and addresses of its machine, without the announced one.
        location: the host that its file was copied from, or else the file's directory.
    """

    config: Config
    line: Directive | None
    hosts: tuple[str, ...]
    location: str

    @property
    def is_sentinel(self) -> bool:
        """Whether it is a Sentinel."""
        return self.config.program.block == "sentinel"

    @property
    def is_container(self) -> bool:
        """Whether it runs in a container."""
        return self.config.instance is not None and self.config.instance.is_container

    @property
    def announced(self) -> str:
        """The announced address or name; empty if there is none."""
        return self.line.value if self.line else ""

    @property
    def port(self) -> str:
        """The port by which Sentinels know it."""
        root = self.config.root
        return read_sentinel_port(root) if self.is_sentinel else announced_port(root)

    @property
    def bound_ports(self) -> tuple[str, str]:
        """Its plain port and its TLS port, as written."""
        return self.config.root.text("port"), self.config.root.text("tls-port")

    @property
    def port_lines(self) -> list[Directive]:
        """The lines that may decide `port`."""
        lines = self.config.root.inside
        return [line for line in lines if _PORT_OPTION.fullmatch(" ".join(line.words[:-1]))]

    @property
    def label(self) -> str:
        """Its program with its host, or else with its file."""
        program = "Sentinel" if self.is_sentinel else "Redis"
        if self.hosts:
            return f"{program} on {self.hosts[0]}"
        return f"{program} with {self.config.name}"


class Conflict(NamedTuple):
    """Why an announced address is wrong.

    Attributes:
        kind: ``other`` announces it too (shared), or runs there (owned); or it is the address in
            the process's own ``replicaof`` (master).
        unless: a doubt that the files leave open.
    """

    kind: Literal["shared", "owned", "master"]
    other: Process | None = None
    unless: str = ""


class Announcements:
    """The Redis servers and Sentinels of a deployment, with the addresses that they announce."""

    def __init__(self, deployment: Deployment) -> None:
        self.processes = [
            _read_process(deployment, config)
            for config in deployment.configs
            if config.program.announces and not config.pod_set and not multi_master_line(config)
        ]
        bare = [replace(config, hides_announced=True) for config in deployment.configs]
        self._machines = deployment.view(bare).machines

    def _is_one_of(self, address: str, hosts: Sequence[str]) -> bool | None:
        """Return whether an address is that of a machine with these aliases; None if unknown."""
        answers = {self._machines.same(address, host) for host in hosts}
        if True in answers or _normalise(address) in map(_normalise, hosts):
            return True
        return False if False in answers else None

    def _locate(self, process: Process) -> tuple[str, ...]:
        """Return a process's hosts. Without any, it runs beside the only other file near it."""
        if process.hosts:
            return process.hosts

        near = [other for other in self.processes if other.location == process.location]
        if len(near) != 2 or near[0].is_sentinel == near[1].is_sentinel:
            return ()
        return near[0].hosts or near[1].hosts

    def _are_apart(self, first: Process, second: Process) -> bool:
        """Return whether two processes are on different machines, or in different containers."""
        answers = {self._is_one_of(host, self._locate(second)) for host in self._locate(first)}
        return False in answers and True not in answers

    def _may_share_host(self, first: Process, second: Process) -> bool:
        """Return whether two files may lie side by side because their processes run on one host."""
        if first.config.hosts and second.config.hosts:
            return not self._are_apart(first, second)
        if first.is_sentinel != second.is_sentinel:
            return first.location == second.location or not self._are_apart(first, second)

        have_own_ports = first.bound_ports != second.bound_ports
        is_near = first.location == second.location and not self._are_apart(first, second)
        return is_near and have_own_ports

    def announces_itself(self, process: Process) -> bool | None:
        """Return whether a process announces its own machine; None if that is unknown."""
        return self._is_one_of(process.announced, self._locate(process))

    def _list_imitators(self, process: Process) -> list[Process]:
        """Return the other processes that announce the same address."""
        return [
            other
            for other in self.processes
            if other is not process and self._machines.same(other.announced, process.announced)
        ]

    def _find_owner(self, process: Process) -> Process | None:
        """Return a process on another machine, if that machine has the announced address."""
        for other in self.processes:
            is_owner = self._is_one_of(process.announced, other.hosts)
            if is_owner and self._are_apart(process, other):
                return other
        return None

    def _announces_its_master(self, process: Process) -> bool:
        line = master_line(process.config.root)
        if line is None or not process.config.is_certain(line):
            return False

        master = address_of(":".join(line.words[1:3]))
        announced = Address(process.announced, process.port)
        return bool(master.host and master.is_same_endpoint(announced, self._machines))

    def is_alias(self, process: Process) -> bool:
        """Return whether the announced address can stand for the machine of a process."""
        if process.line is None:  # `Machines` already distrusts a placeholder
            line = announced_line(process.config)
            return line is None or is_placeholder(line.value)
        if self.announces_itself(process):
            return True
        if self._find_owner(process) or self._announces_its_master(process):
            return False
        return all(self._may_share_host(process, other) for other in self._list_imitators(process))

    def find_other_bind(self, process: Process) -> Directive | None:
        """Return ``bind`` if it lacks the announced address. A container's port is forwarded."""
        bind = process.config.root.last("bind")
        if not process.line or not bind or process.is_container:
            return None

        bound = [word.lstrip("-") for word in bind.words[1:] if not is_local(word.lstrip("-"))]
        if any(map(is_generic_host, bound)) or not process.config.is_certain(bind):
            return None
        return bind if self._is_one_of(process.announced, bound) is False else None

    def find_conflict(self, process: Process) -> Conflict | None:
        """Return why Sentinels would reach another process or machine at the announced address."""
        if not process.line:
            return None

        twins = self._list_twins(process)
        distinct = [other for other in twins if self._are_distinct(process, other)]
        if self.announces_itself(process):
            # A twin on another host is the one to blame.
            on_same_host = [other for other in distinct if self.announces_itself(other)]
            return Conflict("shared", on_same_host[0]) if on_same_host else None

        if distinct:
            return Conflict("shared", distinct[0])

        owner = self._find_owner(process)
        # A container announces its Docker host, on which Redis may also run directly.
        if owner and (owner.is_container or not process.is_container):
            return Conflict("owned", owner, unless="" if process.hosts else _OTHER_HOST)
        if self._announces_its_master(process):
            return Conflict("master")
        return Conflict("shared", twins[0], unless=_SAME_PROCESS) if twins else None

    def _list_twins(self, process: Process) -> list[Process]:
        """Return the processes of the same program that announce the same address and port."""
        if not process.port.isdecimal() or process.port == "0":
            return []
        return [
            other
            for other in self._list_imitators(process)
            if other.is_sentinel == process.is_sentinel and other.port == process.port
        ]

    def _are_distinct(self, first: Process, second: Process) -> bool:
        """Return whether two files belong to two processes, and not to one and its old copy."""
        if self._are_apart(first, second):
            return True
        if first.bound_ports != second.bound_ports:
            return True

        names = {first.config.name, second.config.name}
        are_numbered = len({re.sub(r"\d", "", name) for name in names}) < len(names)
        return are_numbered and not (first.hosts and second.hosts)


def _normalise(host: str) -> str:
    """Return one spelling of an IPv6 address; any other host stays as it is."""
    try:
        return str(IPv6Address(host))
    except ValueError:
        return host


def _read_process(deployment: Deployment, config: Config) -> Process:
    bound = next(own_aliases(replace(config, hides_announced=True))).addresses
    copied_from = deployment.host_in(config.name)
    hosts = config.hosts or (*bound, *copied_from)
    return Process(
        config=config,
        line=_find_known_announcement(config),
        hosts=tuple(host for host in (*hosts, *bound) if not is_placeholder(host)),
        location="".join(copied_from) or str(PurePath(config.name).parent),
    )


def _find_known_announcement(config: Config) -> Directive | None:
    """Return the line with the announced address, unless that stands for another one."""
    line = announced_line(config)
    if line is None or len(line.words) != (3 if line.words[0] == "sentinel" else 2):
        return None

    address = line.value
    if is_placeholder(address) or not is_known(address) or re.fullmatch("[A-Z_]+", address):
        return None

    # The copies of a scaled service are read with one value of $HOSTNAME.
    is_scaled = any(re.fullmatch(rf"{re.escape(address)}-\d+", host) for host in config.hosts)
    is_wildcard = is_generic_host(address) and not is_local(address)
    return None if is_scaled or is_wildcard else line


def list_unbound_announcements(deployment: Deployment) -> list[Directive]:
    """Return the lines that announce an address which only NAT can make right."""
    if not has_announcements(deployment):
        return []

    announcements = Announcements(deployment)
    return [
        process.line
        for process in announcements.processes
        if process.line and announcements.find_other_bind(process)
        if not announcements.find_conflict(process)
    ]


def has_announcements(deployment: Deployment) -> bool:
    """Return whether any file announces an address. Those of a design only name their host."""
    return not deployment.is_design and any(map(announced_line, deployment.configs))


def hide_foreign_announcements(deployment: Deployment) -> Iterator[Config]:
    """Yield the configurations; an announced address that is no alias of its host is hidden."""
    foreign = set()
    if has_announcements(deployment):
        announcements = Announcements(deployment)
        processes = announcements.processes
        foreign = {id(each.config) for each in processes if not announcements.is_alias(each)}

    for config in deployment.configs:
        is_foreign = id(config) in foreign
        is_current = config.hides_announced == is_foreign
        yield config if is_current else replace(config, hides_announced=is_foreign)
