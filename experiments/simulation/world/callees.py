"""The programs and hosts that scripts can call, with their commands."""

from collections.abc import Callable, Iterator, Mapping
from functools import partial
from typing import Any, Final, NamedTuple

from sengu.experiments.simulation.world.host_commands import HOSTS, HostContext
from sengu.experiments.simulation.world.kinds import STORES
from sengu.models.application.commands import APPLICATION_COMMANDS
from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.infrastructure import PUBLIC
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.base.spec.commands import Command, ServerTarget, parse_command
from sengu.models.base.stores.fronts import Addresses, Front
from sengu.models.base.stores.runbook import Runbook
from sengu.models.script.address import MovedAddress
from sengu.models.script.request import Request, outcome_of
lazy from sengu.experiments.simulation.world.world import World

LOCALHOST: Final = "localhost"
CONNECT: Final = Command("connect", lambda subject: True, "`True` if it accepts TCP connections")
"""A command that every program accepts, even a hung one."""


class Callee(NamedTuple):
    """The target of a script's call: a program, or a host if ``process`` is None.

    ``table`` lists the callee's commands, which are applied to ``subject``. ``listens`` returns
    whether its port is open. ``check_login`` raises OSError if the callee rejects logins.
    """

    host: Host
    process: Process | None
    table: tuple[Command, ...]
    subject: Any
    listens: Callable[[], object]
    check_login: Callable[[], object] = lambda: None

    @classmethod
    def program(
        cls,
        process: Process,
        table: tuple[Command, ...],
        subject: Any,
        listens: Callable[[], object] | None = None,
    ) -> Callee:
        """Return the callee for a program. By default, its port is open while it is alive."""
        return cls(process.host, process, table, subject, listens or (lambda: process.alive))

    def answer(self, command: Command, arguments: tuple[str, ...]) -> object:
        """Execute a command. Raises OSError if the callee refuses it."""
        if not self.listens():
            raise ConnectionRefusedError
        if command is CONNECT:
            return True
        self.check_login()
        return command.answer(self.subject, *arguments)


class Callees:
    """The registry of everything that scripts can call, by name: ``redis@b``, or a host."""

    def __init__(self, world: World, runbooks: Mapping[str, Runbook]) -> None:
        self._network = world.network
        # Later entries have more commands, and replace earlier ones of the same name.
        self._by_name = dict(_host_callees(world))
        self._by_name.update(_program_callees(world))
        self._by_name.update(_server_callees(world, runbooks))

    def build_request(self, host: str, target: str, command_line: str, via: str = "") -> Request:
        """Return the request that a script on ``host`` sends to ``target``.

        If ``via`` names another host, the request is relayed through that host. Raises ValueError
        for an unknown target.
        """
        if via and via != host:
            send, acts = self._relay(via, target, command_line)
            relay_host = self._find(via).host
            return Request(f"{via} about {target}", command_line, relay_host, None, send, acts)

        callee = self._find(host if target == LOCALHOST else target)
        command, arguments = parse_command(command_line, (*callee.table, CONNECT), target)
        process = None if command is CONNECT else callee.process
        answer = partial(callee.answer, command, arguments)
        work_ns = command.takes_ns(callee.subject)
        return Request(target, command_line, callee.host, process, answer, command.acts, work_ns)

    def _find(self, target: str) -> Callee:
        callee = self._by_name.get(target)
        if callee is None:
            known = ", ".join(sorted(self._by_name))
            raise ValueError(f"unknown host or process '{target}'; available: {known}")
        return callee

    def _relay(
        self, host: str, target: str, command_line: str
    ) -> tuple[Callable[[], object], bool]:
        """Return a function that relays a request via ``host``, and the request's ``acts`` flag."""
        request = self.build_request(host, target, command_line)

        def send() -> object:
            outcome = outcome_of(self._network, host, request)
            if outcome.kind in ("silent", "hung"):
                raise TimeoutError
            if outcome.kind == "refused":
                raise ConnectionRefusedError
            if outcome.kind == "failed":
                raise OSError(outcome.value)
            return outcome.value

        return send, request.acts


def _host_callees(world: World) -> Iterator[tuple[str, Callee]]:
    consul = world.consul
    static_addresses = world.directory.static_addresses

    for name, host in world.hosts.items():
        if name == PUBLIC:
            continue

        dig = None
        if consul is not None:
            dig = consul.name_servers.get(name) or partial(consul.dns.answer, from_host=name)

        addresses = _assignable_addresses(name, world.frontends.get("address"))
        subject = HostContext(host, world.processes, world.stores, static_addresses, dig, addresses)
        yield name, Callee(host, process=None, table=HOSTS, subject=subject, listens=lambda: True)


def _assignable_addresses(host: str, front: Front | None) -> dict[str, MovedAddress]:
    """Return the virtual IPs that scripts may assign to a host."""
    if not isinstance(front, Addresses):
        return {}

    assignable = {}
    for name, address in front.items():
        for holder in address.holders:
            if isinstance(holder, MovedAddress) and holder.host == host:
                assignable[name] = holder
    return assignable


def _server_callees(world: World, runbooks: Mapping[str, Runbook]) -> Iterator[tuple[str, Callee]]:
    for kind in STORES:
        for name in world.service.design.stores_in(kind.block):
            for address, server in world.stores[name].servers.items():
                callee = Callee(
                    host=server.process.host,
                    process=server.process,
                    table=kind.commands,
                    subject=ServerTarget(server, runbooks[name]),
                    listens=partial(getattr, server, "listening"),
                    check_login=partial(_check_login, server),
                )
                yield address, callee


def _check_login(server: Server) -> None:
    """Raise the error that a client gets if the server rejects logins."""
    if server.refuses_logins:
        raise OSError("too many connections")


def _program_callees(world: World) -> Iterator[tuple[str, Callee]]:
    """Yield a generic callee for each process, then the callees with program-specific commands."""
    for path, process in world.processes.items():
        yield path, Callee.program(process, (), None)
    for program in world.instances:
        yield program.process.path, Callee.program(program.process, APPLICATION_COMMANDS, program)

    for manager in world.managers.values():
        for program in manager.programs:
            listens = partial(manager.is_listening, program)
            callee = Callee.program(program.process, manager.commands, program, listens)
            yield program.process.path, callee

    for cluster in world.clusters.values():
        for program in cluster.programs:
            yield program.process.path, Callee.program(program.process, cluster.commands, program)
