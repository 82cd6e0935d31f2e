"""Injection of a script's faults into the lab's hosts."""

import asyncio
import math
import signal
import time
from collections.abc import Awaitable, Callable
from contextlib import ExitStack, suppress
from functools import partial
from typing import Final

from sengu.experiments.simulation.trials.fault_script import FaultCommand
from sengu.models.assembly.faults.kinds import resolve_target
from sengu.models.assembly.faults.operations import HALT_DELAY_NS
from sengu.models.assembly.faults.targets import TargetNames
from sengu.sim.clock import to_seconds
from tests.validation.chains.cluster import NO_ANSWER, Cluster, ServerError
from tests.validation.chains.hosts import POLL_S, Hosts, send
from tests.validation.chains.network import Drop

_OPTIONS: Final = {"direction", "one_way", "p_loss", "period_ns"}

# A fault ends slightly late, so that one that starts at the same time comes first, as in a
# simulation.
_OVERLAP_S: Final = 0.01


class Fault:
    """A fault; raises ValueError if the lab cannot inject it."""

    def __init__(
        self, command: FaultCommand, names: TargetNames, hosts: Hosts, cluster: Cluster
    ) -> None:
        self.command, self.hosts, self.cluster = command, hosts, cluster
        self.target = resolve_target(command.kind, command.target, names)
        self.ends = [names.hosts_of(name) for name in self.target.names]
        self.end_s = math.inf
        actions: dict[tuple[str, str], Callable[[], Awaitable[None]]] = {
            ("kill", "process"): self._kill,
            ("restart", "process"): partial(self._hold_down, signal.SIGKILL),
            ("down", "process"): partial(self._hold_down, signal.SIGTERM),
            ("hang", "process"): self._hang_process,
            ("hang", "host"): self._hang_host,
            ("down", "host"): self._power_off,
            ("down", "site"): self._power_off,
            ("shutdown", "host"): self._shut_down,
            ("reboot", "host"): self._shut_down,
            ("isolate", "host"): self._drop,
            ("isolate", "site"): self._drop,
            ("partition", "group"): self._drop,
            ("cut", "pair"): self._drop,
            ("loss", "host"): self._drop,
            ("loss", "pair"): self._drop,
            ("flap", "host"): self._flap,
            ("flap", "pair"): self._flap,
            ("switchover", "store"): self._switch_over,
        }
        action = actions.get((command.kind, self.target.sort))
        by_patroni = command.kind in ("restart", "down") and "postgresql@" in command.target
        is_daemon = self.target.text.startswith("dnsmasq@")
        if (
            action is None
            or by_patroni
            or is_daemon
            or set(command.options.non_default_names()) - _OPTIONS
        ):
            raise ValueError(
                f"the lab does not support this fault: {command.kind} {command.target}"
            )
        self._action = action

    @property
    def halted(self) -> tuple[str, ...]:
        """The hosts that the fault stops."""
        stops = self.command.kind in ("down", "hang", "shutdown", "reboot")
        return self.ends[0] if stops else ()

    async def inject(self, zero_s: float) -> None:
        """Inject the fault into a script that started at the Unix time ``zero_s``."""
        begin_s = zero_s + to_seconds(self.command.at_ns)
        if self.command.lasts_ns is not None:
            self.end_s = begin_s + to_seconds(self.command.lasts_ns)
        elif self.command.kind == "reboot":
            self.end_s = begin_s + self.hosts.boot_s[self.target.text]
        await asyncio.sleep(begin_s - time.time())
        await self._action()

    async def _wait_for_end(self) -> None:
        await asyncio.sleep(self.end_s + _OVERLAP_S - time.time())

    async def _kill(self) -> None:
        send(self.hosts.pids(self.target.text), signal.SIGSTOP, signal.SIGKILL)

    async def _hold_down(self, number: int) -> None:
        process = self.target.text
        with self.hosts.holding(process):
            send(self.hosts.pids(process), number)
            await self._wait_for_end()
        if not self.hosts.pids(process):
            self.hosts.due_s.setdefault(process, time.time())

    async def _hang_process(self) -> None:
        with self.hosts.stopping(self.target.text):
            await self._wait_for_end()

    async def _hang_host(self) -> None:
        hosts, host = self.hosts, self.target.text
        silence = hosts.network.dropping(hosts.network.around(host))
        with hosts.holding(host), hosts.stopping(host), silence:
            await self._wait_for_end()

    async def _power_off(self) -> None:
        with ExitStack() as stack:
            for host in self.ends[0]:
                stack.enter_context(self.hosts.powered_off(host, self.hosts.boot_s[host]))
            await self._wait_for_end()

    async def _shut_down(self) -> None:
        hosts, host = self.hosts, self.target.text
        with hosts.holding(host):
            hosts.terminate(host)
            while hosts.pids(host) and time.time() < self.end_s:
                await asyncio.sleep(POLL_S)
            await asyncio.sleep(min(to_seconds(HALT_DELAY_NS), self.end_s - time.time()))
        with hosts.powered_off(host, 0.0 if self.command.kind == "reboot" else hosts.boot_s[host]):
            await self._wait_for_end()

    @property
    def drops(self) -> list[Drop]:
        """The packets that a network fault drops."""
        options, all_hosts = self.command.options, self.hosts.network.addresses
        sources, targets = self.ends[0], [*all_hosts]
        if self.target.sort == "pair":
            targets = [*self.ends[1]]
        elif self.target.sort == "group":
            sources, targets = self.target.names, sorted({*all_hosts} - {*self.target.names})
        outbound = [
            (source, target) for source in sources for target in targets if source != target
        ]
        inbound = [(target, source) for source, target in outbound]
        if options.direction or options.one_way:
            pairs = inbound if options.direction == "inbound" else outbound
        else:
            pairs = outbound + inbound
        return [Drop(*pair, options.p_loss or 1.0) for pair in pairs]

    async def _drop(self) -> None:
        with self.hosts.network.dropping(self.drops):
            await self._wait_for_end()

    async def _flap(self) -> None:
        down_s, period_s = time.time(), to_seconds(self.command.options.period_ns or 0)
        while down_s < self.end_s - _OVERLAP_S:
            await asyncio.sleep(down_s - time.time())
            with self.hosts.network.dropping(self.drops):
                await asyncio.sleep(min(down_s + period_s / 2, self.end_s) - time.time())
            down_s += period_s

    async def _switch_over(self) -> None:
        # A refusal is a valid result, and is in the manager's log.
        with suppress(ServerError, *NO_ANSWER):
            await self.cluster.switch_over()
