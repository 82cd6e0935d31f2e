"""An operating system process, which can crash, hang and be restarted by a supervisor.

What its peers see follows POSIX signals and TCP on Linux:

- Killed: the host answers with RST, so connections are refused at once.
- Stopped (SIGSTOP): the kernel accepts connections and buffers data until the process resumes.
- Host down or paused: nothing answers.

Model card: ``docs/models/host-and-process.md``.
"""

from collections.abc import Callable
from typing import Final, Protocol, runtime_checkable

from sengu.models.base.hosts.host import Host
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Distribution
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, hidden, state
from sengu.sim.timer import Timer
lazy from sengu.models.base.spec.base import BootPolicy

START_LIMIT_BURST: Final = 5
START_LIMIT_INTERVAL_NS: Final = 10 * NS_PER_S
"""The default start rate limit of systemd.unit(5). Manual starts count too."""


class Program(Protocol):
    """The callbacks through which a process notifies its program."""

    def on_start(self) -> None:
        """Handle the start of the process, whose memory is empty."""

    def on_stop(self) -> None:
        """Handle the end of the process. Memory is lost, but files remain."""

    def on_resume(self, paused_ns: int) -> None:
        """Handle the end of a pause of ``paused_ns``. Memory and sockets are intact."""


@runtime_checkable
class GracefulProgram(Program, Protocol):
    """A program with a graceful shutdown."""

    def terminate(self) -> None:
        """Handle SIGTERM, and call :meth:`Process.finished` when the shutdown is complete."""


@runtime_checkable
class ReloadableProgram(Program, Protocol):
    """A program that can reload its configuration while it runs."""

    def reload(self) -> None:
        """Reload the configuration, as on ``systemctl reload``."""


@runtime_checkable
class FencingProgram(Program, Protocol):
    """A program that can fence the server that it manages."""

    def fence(self, count: int) -> None:
        """Add a fencing request (``count`` 1) or remove one (``count`` -1)."""


class Process(Entity):
    """An operating system process, with its supervisor.

    Attributes:
        running: whether it is executing now, as opposed to dead, hung or on a paused host.
        incarnation: the number of starts. A connection belongs to one incarnation of its peer.
        boot: the delay from the host's boot to its start; None if another program starts it.
        boot_policy: the boots after which it starts.
        misses_boot: whether its policy skips the start at the next boot.
        runs: the name of the program, by default taken from the path.
        latent_faults: the number of defects that appear only on promotion, such as configuration
            drift.
        latent_noticed: true from the time a latent fault appears until all of them are repaired.
        is_proven: whether it served until a swap that has not succeeded yet. Promoting it is then a
            rollback, which reveals no latent fault.
        logins_refused: the number of active faults that make it accept connections but reject new
            logins.
        disk_full: the number of active faults that prevent writes to its data directory.
        held_down: the number of active faults that keep it stopped, whoever tries to start it.
        given_up: whether the supervisor leaves it dead: at its start limit, or after a boot.
        shutting_down: whether its program has begun to shut down.

    The fault counters are stored here, but the program implements their effects.
    """

    host: Final[Host]
    runs: Final[str]
    supervisor: Final[Distribution | None]
    boot: Final[Distribution | None]
    boot_policy: Final[BootPolicy]
    misses_boot: bool = hidden(False)
    alive: bool = state(False)
    hung: int = hidden(0)
    running: bool = state(False)
    incarnation: int = state(0)
    latent_faults: int = hidden(0)
    latent_noticed: bool = state(False)
    is_proven: bool = hidden(False)
    logins_refused: int = state(0)
    disk_full: int = state(0)
    is_wanted: bool = state(True)
    held_down: int = state(0)
    shutting_down: bool = hidden(False)
    start_deferred: bool = hidden(False)
    program: Program | None = hidden(None)
    inbox: tuple[Callable[[], object], ...] = hidden(())
    frozen_since_ns: int = hidden(-1)
    start_timer: Final[Timer]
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
        boot_policy: BootPolicy = "always",
        runs: str = "",
    ) -> None:
        super().__init__(kernel, path)
        self.host = host
        self.runs = runs or path.partition("@")[0]
        self.supervisor = supervisor
        self.boot = boot
        self.boot_policy = boot_policy
        self.start_timer = Timer(kernel, f"{path}/start")
        host.power_listeners = (*host.power_listeners, self._on_power)
        host.pause_listeners = (*host.pause_listeners, self._on_host_pause_changed)

    @property
    def enabled(self) -> bool:
        """Whether the process may start: nobody has stopped it, and no fault holds it down."""
        return self.is_wanted and not self.held_down

    @enabled.setter
    def enabled(self, is_wanted: bool) -> None:
        self.is_wanted = is_wanted

    @property
    def halt_label(self) -> str:
        """The timeline label "frozen" or "down"; empty while the process is running."""
        if self.running:
            return ""
        return "frozen" if self.alive else "down"

    @property
    def listening(self) -> bool:
        """Whether a TCP connection to the process succeeds, which it does even during a hang."""
        return self.alive and self.host.running

    @property
    def refuses_connections(self) -> bool:
        """Whether connections are refused at once, as the host is up but the process is dead."""
        return not self.alive and self.host.running

    @property
    def is_unsupervised(self) -> bool:
        """Whether the process has no supervisor, and so is started only when its host boots."""
        return self.supervisor is None and self.boot is not None

    @property
    def needs_manual_start(self) -> bool:
        """Whether the process has crashed on a running host and must be restarted manually."""
        unsupervised = self.given_up or self.is_unsupervised
        return unsupervised and self.enabled and not self.alive and self.host.running

    @property
    def may_start(self) -> bool:
        """Whether systemd's rate limit allows another start.

        The limit uses consecutive fixed windows, not a sliding one (``ratelimit_below``).
        """
        return self._window_expired or self.window_starts < START_LIMIT_BURST

    @property
    def _window_expired(self) -> bool:
        return self.window_ns < 0 or self.kernel.now - self.window_ns > START_LIMIT_INTERVAL_NS

    def start(self) -> None:
        """Start the process now, unless it is alive or disabled, or its host is down."""
        self._cancel_start()
        if self.alive or not self.enabled or self.host.down:
            return
        if self.host.paused:
            self.start_deferred = True
            return
        if self._window_expired:
            self.window_ns, self.window_starts = self.kernel.now, 0
        self.window_starts += 1
        self.given_up = self.shutting_down = self.misses_boot = False
        self.alive = True
        self.incarnation += 1
        self._update_running()
        self.record("started")
        if self.program is not None:
            self.program.on_start()

    def start_at_boot(self) -> None:
        """Start the process now that its host has booted, unless its policy leaves it dead."""
        if not self.misses_boot:
            self.start()
            return

        self._cancel_start()
        self.given_up = True
        self.record("not-started-at-boot")

    def reveal_latent_faults(self) -> None:
        """Expose any latent faults, because the process has been promoted."""
        if self.latent_faults and not self.is_proven:
            self.latent_noticed = True

    def kill(self) -> None:
        """Kill the process (kill -9). Its supervisor, if any, restarts it after a delay."""
        if not self.alive:
            return
        self._die("killed")
        if self.supervisor is not None and self.enabled:
            self._call_after(self.supervisor, self._restart)

    def _restart(self) -> None:
        if self.may_start:
            self.start()
        else:
            self.give_up()

    def give_up(self) -> None:
        """Refuse a start at the start limit; the process stays dead until somebody starts it."""
        self.given_up = True
        self.record("start-limit-hit")

    def restart_in_place(self) -> None:
        """Restart at once after the crash of a child process, losing memory and connections.

        During a shutdown it only exits (``PostmasterStateMachine`` in PostgreSQL's postmaster.c).
        """
        if self.alive:
            self._die("crashed")
            if not self.shutting_down:
                self.start()

    def exit(self) -> None:
        """Exit voluntarily. The supervisor does not restart it."""
        if self.alive:
            self._die("exited")

    def remove(self) -> None:
        """Stop the process permanently and detach it from its host."""
        self.stop()
        host = self.host
        host.power_listeners = tuple(
            listener for listener in host.power_listeners if listener != self._on_power
        )
        host.pause_listeners = tuple(
            listener for listener in host.pause_listeners if listener != self._on_host_pause_changed
        )

    def stop(self) -> None:
        """Stop and disable the process immediately."""
        self.enabled = False
        self._cancel_start()
        if self.alive:
            self._die("stopped")

    def terminate(self) -> None:
        """Disable the process and shut it down gracefully, like ``systemctl stop``."""
        if self.running and isinstance(self.program, GracefulProgram):
            self.enabled = False
            self._cancel_start()
            self.program.terminate()
        else:
            self.stop()

    def hold_down(self) -> None:
        """Shut the process down gracefully, and refuse every start until `release`."""
        was_wanted = self.is_wanted
        self.held_down += 1
        self.terminate()
        self.is_wanted = was_wanted

    def release(self) -> None:
        """Undo one `hold_down`, and start the process unless somebody has stopped it."""
        self.held_down -= 1
        # A booting host starts the process on its own schedule; Patroni starts PostgreSQL.
        if not self.start_timer.is_pending and self.boot is not None:
            self.start()

    def finished(self) -> None:
        """Complete a graceful shutdown, and start again if a start was requested meanwhile."""
        if self.alive:
            self._die("stopped")
            self.start()

    def _call_after(self, delay: Distribution, start: Callable[[], object]) -> None:
        self._cancel_start()
        drawn_ns = delay.sample_ns(self.kernel.stream(self.path, "start"))
        wait_ns = round(drawn_ns * self.host.slow_factor)
        self.start_timer.set(self.kernel.now + wait_ns, start)

    def hang(self) -> None:
        """Stop executing, keeping memory and sockets (SIGSTOP, a long GC, a swap storm)."""
        self.hung += 1
        self._update_running()
        self._track_freeze()

    def end_hang(self) -> None:
        """Undo one ``hang``."""
        self.hung -= 1
        self._update_running()
        self._track_freeze()

    def deliver(self, handle: Callable[[], object]) -> None:
        """Handle incoming data now, or after a hang. Data for a dead process is dropped."""
        if self.running:
            handle()
        elif self.alive and self.host.running:
            self.inbox = (*self.inbox, handle)

    def _die(self, event: str) -> None:
        self.alive = False
        self.hung = 0
        self._update_running()
        self.inbox = ()
        self.frozen_since_ns = -1
        self.record(event)
        if self.program is not None:
            self.program.on_stop()

    def _on_power(self, on: bool) -> None:
        if on:
            if self.boot is not None:
                self._call_after(self.boot, self.start_at_boot)
        else:
            self._cancel_start()
            self.window_ns = -1
            # Only a clean shutdown has stopped the process by now.
            was_stopped = self.misses_boot or not self.is_wanted
            policy = self.boot_policy
            self.misses_boot = policy == "never" or (policy == "after-crash" and was_stopped)
            if self.alive:
                self._die("lost")

    def _on_host_pause_changed(self) -> None:
        self._update_running()
        self._track_freeze()
        if self.start_deferred and not self.host.paused:
            self.start()

    def _update_running(self) -> None:
        """Update ``running``. It is stored rather than computed because most guards read it."""
        self.running = self.alive and not self.hung and self.host.running

    def _track_freeze(self) -> None:
        """Record the start of a freeze or, at its end, deliver the buffered data."""
        if not self.alive:
            return
        if not self.running:
            if self.frozen_since_ns < 0:
                self.frozen_since_ns = self.kernel.now
                self.record("hung")
            return
        if self.frozen_since_ns < 0:
            return
        frozen_ns = self.kernel.now - self.frozen_since_ns
        self.frozen_since_ns = -1
        self.record("resumed")
        queued, self.inbox = self.inbox, ()
        if self.program is not None:
            self.program.on_resume(frozen_ns)
        for handle in queued:
            handle()

    def _cancel_start(self) -> None:
        self.start_deferred = False
        self.start_timer.clear()

    def record(self, event: str, **fields: object) -> None:
        """Add an event of this process to the trace."""
        self.host.trace.add(self.kernel.now, self.path, event, **fields)
