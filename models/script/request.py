"""The network requests of a script, and their outcomes.

Each request opens a new connection, like ``redis-cli`` or ``psql``: a handshake, then the command
and its reply. If the host is unreachable, Linux retries after a second (``sim/tcp.py``). A closed
port refuses at once. A hung program receives the request in its socket, and replies when it
resumes.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

import simpy

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.script.moment import Moment
from sengu.sim.clock import to_seconds
from sengu.sim.network import Network

if TYPE_CHECKING:
    from sengu.models.script.environment import ScriptEnvironment


class Request(NamedTuple):
    """A network request of a script.

    Attributes:
        process: the target process, or None if the host itself answers.
        answer: returns the reply, or raises OSError.
        acts: whether the request has side effects. If not, ``answer`` reads only observable state.
        work_ns: the time that the target needs to produce the reply.
    """

    target: str
    command: str
    host: Host
    process: Process | None
    answer: Callable[[], object]
    acts: bool = False
    work_ns: int = 0

    @property
    def key(self) -> tuple[str, str]:
        """The key that identifies repetitions of this request within a script."""
        return self.target, self.command


class Outcome(NamedTuple):
    """The outcome of a request that is sent now; ``takes_ns`` is its duration."""

    kind: Literal["answered", "failed", "refused", "hung", "silent"]
    value: object = None
    takes_ns: int = 0


def outcome_of(network: Network, source: str, request: Request) -> Outcome:
    """Return the outcome of a request from ``source``; execute the request if it arrives."""
    host, process = request.host, request.process
    route = network.route(source, host.name)
    if not route.open:
        return Outcome("refused" if network.refuses(source, host.name) else "silent")
    if not host.running or route.connection.stalled:
        return Outcome("silent")
    round_trip_ns = route.forward.delay_ns + route.back.delay_ns
    if process is not None and not process.alive:
        return Outcome("refused", takes_ns=round_trip_ns)
    if process is not None and not process.running:
        return Outcome("hung")
    return execute(request, round_trip_ns)


def execute(request: Request, round_trip_ns: int) -> Outcome:
    """Execute a request that has reached its target."""
    try:
        return Outcome("answered", request.answer(), 2 * round_trip_ns + request.work_ns)
    except ConnectionRefusedError:
        return Outcome("refused", takes_ns=round_trip_ns)
    except TimeoutError:
        return Outcome("silent")
    except OSError as error:
        return Outcome("failed", str(error), 2 * round_trip_ns)


class Reply(simpy.Event):
    """An event that succeeds with the reply, or fails with an OSError."""

    def __init__(self, env: ScriptEnvironment, request: Request, timeout_s: float) -> None:
        super().__init__(env)
        # Raise the error only in a process that waits for it; a script may ignore a request.
        self.defused = True
        self.script: Final = env
        self.request: Final = request
        self.started_at: Final = env.now
        self.deadline: Final = env.now + timeout_s
        self._attempt()

    def _attempt(self) -> None:
        """Try to connect and send the request."""
        if self.triggered:
            return
        outcome, process = self.script.look(self.request), self.request.process
        if outcome.kind == "hung" and process is not None:
            self.script.record_side_effect()
            process.deliver(self._on_resumed)
            self._call_at(self.deadline, self._time_out)
        elif outcome.kind == "silent":
            syns = (self.started_at + to_seconds(after_ns) for after_ns in self.script.syns_ns)
            retry_at = next((syn_at for syn_at in syns if syn_at > self.script.now), self.deadline)
            self._call_at(
                min(retry_at, self.deadline),
                self._attempt if retry_at < self.deadline else self._time_out,
            )
        elif self.script.now + to_seconds(outcome.takes_ns) > self.deadline:
            self._call_at(self.deadline, self._time_out)
        else:
            self._complete(outcome)

    def _on_resumed(self) -> None:
        """Execute the buffered request, now that its target has resumed."""
        if not self.triggered:
            self._complete(execute(self.request, 0))

    def _complete(self, outcome: Outcome) -> None:
        target = self.request.target
        if outcome.kind == "answered":
            self._ok, self._value = True, outcome.value
        elif outcome.kind == "refused":
            self._ok, self._value = False, ConnectionRefusedError(f"{target} refuses connections")
        else:
            self._ok, self._value = False, OSError(f"{target}: {outcome.value}")
        self.script.schedule(self, delay=to_seconds(outcome.takes_ns))

    def _time_out(self) -> None:
        if not self.triggered:
            timeout_s = self.deadline - self.started_at
            self.fail(TimeoutError(f"{self.request.target} did not answer within {timeout_s:g} s"))

    def _call_at(self, at: Moment, call: Callable[[], None]) -> None:
        simpy.Timeout(self.script, at - self.script.now).callbacks.append(lambda event: call())
