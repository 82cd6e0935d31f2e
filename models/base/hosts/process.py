"""A process: it runs on a host, dies, hangs, and is started again by a supervisor.

Model card: ``docs/models/host-and-process.md``. What others notice depends on the fault, as with
POSIX signals and TCP on Linux:

* killed: its host answers with RST, so connections are refused at once;
* stopped (SIGSTOP): the kernel accepts connections and queues bytes, which it reads when it goes
on;
* its host is down or paused: nothing answers.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, Protocol, runtime_checkable

from sengu.models.base.hosts.host import Host
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Distribution
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, hidden, state
from sengu.sim.timer import Timer

START_LIMIT_BURST: Final = 5
START_LIMIT_INTERVAL_NS: Final = 10 * NS_PER_S
"""systemd.unit(5): a unit is started at most so often in that time, by hand included."""


class Program(Protocol):
    """The code of a process; these methods are called when it starts, ends or resumes."""

    def started(self) -> None:
        """The process has started, with empty memory."""

    def stopped(self) -> None:
        """The process is gone: memory is lost, files remain."""

    def resumed(self, paused_ns: int) -> None:
        """It goes on after a pause of ``paused_ns``, with its memory and sockets."""


@runtime_checkable
class OrderlyProgram(Program, Protocol):
    """A program that has something to do before it ends on purpose."""

    def terminate(self) -> None:
        """SIGTERM has come: do it, and then call :meth:`Process.finished`."""


@runtime_checkable
class ReloadableProgram(Program, Protocol):
    """A program that reads its configuration again while it runs."""

    def reload(self) -> None:
        """``systemctl reload``."""


@runtime_checkable
class FencingProgram(Program, Protocol):
    """A program that can be told to keep the server down which it runs."""

    def fence(self, count: int) -> None:
        """One more order to do so, or with -1 one less."""


class Process(Entity):
    """An operating system process, with its supervisor.

    ``running``: it executes its own code now. ``incarnation`` counts its starts: a connection
    belongs to one incarnation of its peer.

    ``boot``: how long after its host it starts; None if another program starts it. ``runs`` is the
    program, which its name mostly tells.

    Some faults only the program can act out; they are counted here. ``latent_faults``: defects that
    show only when it is promoted, such as a drifted configuration. ``latent_noticed``: one has
    shown, and not all are repaired. ``logins_refused``: it accepts connections and turns each new
    login down. ``disk_full``: nothing can be written where its data are.

    ``given_up``: it has crashed so often that its supervisor leaves it dead.
    ``shutting_down``: its program has begun to end.
    """

    host: Final[Host]
    runs: Final[str]
    supervisor: Final[Distribution | None]
    boot: Final[Distribution | None]
    alive: bool = state(False)
    hung: int = hidden(0)
    running: bool = state(False)
    incarnation: int = state(0)
    latent_faults: int = hidden(0)
    latent_noticed: bool = state(False)
    logins_refused: int = state(0)
    disk_full: int = state(0)
    enabled: bool = state(True)
    shutting_down: bool = hidden(False)
    start_waits: bool = hidden(False)
    program: Program | None = hidden(None)
    inbox: tuple[Callable[[], object], ...] = hidden(())
    stood_still_at_ns: int = hidden(-1)
    starting: Final[Timer]
    given_up: bool = state(False)
    window_ns: int = hidden(-1)
    window_starts: int = hidden(0)

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        host: Host,
        *,
        supervisor: Distribution | None,
        boot: Distribution | None,
        runs: str = "",
    ) -> None:
        super().__init__(kernel, path)
        self.host = host
        self.runs = runs or path.partition("@")[0]
        self.supervisor = supervisor
        self.boot = boot
        self.starting = Timer(kernel, f"{path}/start")
        host.power_listeners = (*host.power_listeners, self._power)
        host.pause_listeners = (*host.pause_listeners, self._machine_paused_or_resumed)

    @property
    def halt(self) -> str:
        """What a timeline calls it while it does nothing: frozen or down; empty if it runs."""
        if self.running:
            return ""
        return "frozen" if self.alive else "down"

    @property
    def listening(self) -> bool:
        """Whether a TCP connection to it succeeds (also while hung)."""
        return self.alive and self.host.running

    @property
    def refuses(self) -> bool:
        """Whether a connection attempt is refused at once: no process, but a host that answers."""
        return not self.alive and self.host.running

    @property
    def stays_dead(self) -> bool:
        """Whether nothing starts it again after a crash, but for a boot."""
        return self.supervisor is None and self.boot is not None

    @property
    def lies_dead(self) -> bool:
        """Whether it has crashed on a host that runs, and only an operator would start it."""
        left = self.given_up or self.stays_dead
        return left and self.enabled and not self.alive and self.host.running

    @property
    def may_start(self) -> bool:
        """Whether systemd's limit lets one more start pass.

        It counts in windows that follow one another, not over the last 10 s (``ratelimit_below``).
        """
        return self._window_over or self.window_starts < START_LIMIT_BURST

    @property
    def _window_over(self) -> bool:
        return self.window_ns < 0 or self.kernel.now - self.window_ns > START_LIMIT_INTERVAL_NS

    def start(self) -> None:
        """Start it now (no effect if it is alive, disabled or its host is down)."""
        self._forget_start()
        if self.alive or not self.enabled or self.host.down:
            return
        if self.host.paused:
            self.start_waits = True
            return
        if self._window_over:
            self.window_ns, self.window_starts = self.kernel.now, 0
        self.window_starts += 1
        self.given_up = self.shutting_down = False
        self.alive = True
        self.incarnation += 1
        self._update()
        self.record("started")
        if self.program is not None:
            self.program.started()

    def reveal_latent_faults(self) -> None:
        """It has been promoted: latent faults show now."""
        if self.latent_faults:
            self.latent_noticed = True

    def kill(self) -> None:
        """Crash it (kill -9); a supervisor, if there is one, starts it again after its delay."""
        if not self.alive:
            return
        self._die("killed")
        if self.supervisor is not None and self.enabled:
            self._call_after(self.supervisor, self._start_again)

    def _start_again(self) -> None:
        if self.may_start:
            self.start()
        else:
            self.given_up = True
            self.record("start-limit-hit")

    def renew(self) -> None:
        """Lose memory and connections because a child has crashed, and restart at once.

        During a shutdown it just ends (``PostmasterStateMachine`` in PostgreSQL's postmaster.c).
        """
        if self.alive:
            self._die("crashed")
            if not self.shutting_down:
                self.start()

    def exit(self) -> None:
        """End by itself; a supervisor does not start it again."""
        if self.alive:
            self._die("exited")

    def remove(self) -> None:
        """Stop it, and have it forgotten by its host: it never comes back."""
        self.stop()
        host = self.host
        host.power_listeners = tuple(one for one in host.power_listeners if one != self._power)
        host.pause_listeners = tuple(
            one for one in host.pause_listeners if one != self._machine_paused_or_resumed
        )

    def stop(self) -> None:
        """Stop it for good, on purpose."""
        self.enabled = False
        self._forget_start()
        if self.alive:
            self._die("stopped")

    def terminate(self) -> None:
        """Stop it for good, as by ``systemctl stop``: it ends when it has done what it has to."""
        if self.running and isinstance(self.program, OrderlyProgram):
            self.enabled = False
            self._forget_start()
            self.program.terminate()
        else:
            self.stop()

    def finished(self) -> None:
        """End, as told before; start at once if somebody has asked for it meanwhile."""
        if self.alive:
            self._die("stopped")
            self.start()

    def start_after(self, law: Distribution) -> None:
        """Start it after a delay drawn from ``law``."""
        self._call_after(law, self.start)

    def _call_after(self, law: Distribution, start: Callable[[], object]) -> None:
        self._forget_start()
        drawn_ns = law.sample_ns(self.kernel.stream(self.path, "start"))
        wait_ns = round(drawn_ns * self.host.slow_factor)
        self.starting.set(self.kernel.now + wait_ns, start)

    def hang(self) -> None:
        """Stop executing, keeping memory and sockets (SIGSTOP, a long GC, a swap storm)."""
        self.hung += 1
        self._update()
        self._stillness()

    def proceed(self) -> None:
        """Undo one ``hang``."""
        self.hung -= 1
        self._update()
        self._stillness()

    def deliver(self, handle: Callable[[], object]) -> None:
        """Hand over bytes that have arrived: now, or after the pause; never if it is gone."""
        if self.running:
            handle()
        elif self.alive and self.host.running:
            self.inbox = (*self.inbox, handle)

    def _die(self, how: str) -> None:
        self.alive = False
        self.hung = 0
        self._update()
        self.inbox = ()
        self.stood_still_at_ns = -1
        self.record(how)
        if self.program is not None:
            self.program.stopped()

    def _power(self, on: bool) -> None:
        if on:
            if self.boot is not None:
                self.start_after(self.boot)
        else:
            self._forget_start()
            self.window_ns = -1
            if self.alive:
                self._die("lost")

    def _machine_paused_or_resumed(self) -> None:
        self._update()
        self._stillness()
        if self.start_waits and not self.host.paused:
            self.start()

    def _update(self) -> None:
        """Set ``running``. It is stored and not computed, because nearly every guard reads it."""
        self.running = self.alive and not self.hung and self.host.running

    def _stillness(self) -> None:
        """Note when a pause begins; when it ends, let the program read what has queued."""
        if not self.alive:
            return
        if not self.running:
            if self.stood_still_at_ns < 0:
                self.stood_still_at_ns = self.kernel.now
                self.record("hung")
            return
        if self.stood_still_at_ns < 0:
            return
        stood_still_ns = self.kernel.now - self.stood_still_at_ns
        self.stood_still_at_ns = -1
        self.record("resumed")
        queued, self.inbox = self.inbox, ()
        if self.program is not None:
            self.program.resumed(stood_still_ns)
        for handle in queued:
            handle()

    def _forget_start(self) -> None:
        self.start_waits = False
        self.starting.clear()

    def record(self, event: str, **fields: object) -> None:
        """Trace one event of this process."""
        self.host.trace.add(self.kernel.now, self.path, event, **fields)
