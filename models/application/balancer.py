"""The users' load balancer, with a readiness check that includes each instance's dependencies.

Checks are timed and counted as in HAProxy 2.6: see ``inter``, ``fall``, ``rise`` and ``timeout
check`` in ``doc/configuration.txt``. Measurements: ``tests/fidelity/data/readiness``.
"""

from typing import TYPE_CHECKING, Final

from sengu.models.application.spec import ReadinessCheckSpec
from sengu.sim.engine import Kernel
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, computed, state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer

if TYPE_CHECKING:
    from sengu.models.application.application import Application


class ReadinessCheck(Entity):
    """The check of one instance. ``streak`` counts the results that contradict ``is_ready``."""

    instance: Final[Application]
    spec: Final[ReadinessCheckSpec]
    ticker: Final[Ticker]
    reply_timer: Final[Timer]
    is_ready: bool = state(True)
    streak: int = state(0)
    in_progress: bool = state(False)

    def __init__(self, instance: Application, spec: ReadinessCheckSpec) -> None:
        kernel = instance.kernel
        path = f"{instance.path}/readiness"
        super().__init__(kernel, path)
        self.instance = instance
        self.spec = spec
        self.reply_timer = Timer(kernel, f"{path}/reply")

        phase_ns = kernel.stream(path, "phase").between(0, spec.interval)
        grid = Regular(phase_ns, spec.interval)
        self.ticker = Ticker(kernel, f"{path}/begin", grid, self._should_check, self._begin)

    @computed
    def passes(self) -> bool:
        """Whether the instance can write to all its stores, and gets answers to all its calls."""
        instance = self.instance
        return (
            instance.is_reachable
            and all(pool.write_target is not None for pool in instance.pools)
            and all(call.success_share_for((instance.path,)) for call in instance.calls)
        )

    def _should_check(self) -> bool:
        """Return whether a check could change the instance's state or its streak."""
        if self.in_progress:
            return False
        return self.passes != self.is_ready or self.streak > 0

    def _begin(self) -> None:
        """Start a check. It lasts while the instance waits for a store, up to one interval."""
        wait_ns = 0 if self.passes else self._time_to_failure_ns()
        if wait_ns:
            self.in_progress = True
            self.reply_timer.set(self.kernel.now + wait_ns, self._finish)
        else:
            self._finish()

    def _time_to_failure_ns(self) -> int:
        longest_ns = 0
        for pool in self.instance.pools:
            wait_ns = pool.reply_timeout_ns or pool.next_attempt.attempt.takes_ns
            longest_ns = max(longest_ns, wait_ns)
        return min(longest_ns, self.spec.interval)

    def _finish(self) -> None:
        """Count the result. The interval runs from the end of a check."""
        self.in_progress = False
        if self.passes == self.is_ready:
            self.streak = 0
        else:
            self.streak += 1

        threshold = self.spec.fall if self.is_ready else self.spec.rise
        if self.streak >= threshold:
            self.is_ready = not self.is_ready
            self.streak = 0
            self.instance.process.record("ready" if self.is_ready else "not-ready")

        interval_ns = self.spec.interval
        self.ticker.reschedule_ticks(Regular(self.kernel.now + interval_ns, interval_ns))


class Balancer(Entity):
    """The load balancer of one application. It never fails, and it is at none of the sites."""

    spec: Final[ReadinessCheckSpec]
    checks: Final[tuple[ReadinessCheck, ...]]

    def __init__(
        self,
        kernel: Kernel,
        name: str,
        spec: ReadinessCheckSpec,
        instances: tuple[Application, ...],
    ) -> None:
        super().__init__(kernel, f"balancer/{name}")
        self.spec = spec
        self.checks = tuple(ReadinessCheck(instance, spec) for instance in instances)

        for instance in instances:
            instance.balancer = self

    @computed
    def reachable(self) -> tuple[Application, ...]:
        """The instances that would receive requests without the check."""
        return tuple(check.instance for check in self.checks if check.instance.is_reachable)

    @computed
    def targets(self) -> tuple[Application, ...]:
        """The instances that receive requests."""
        ready = (check.instance for check in self.checks if check.is_ready)
        targets = tuple(each for each in ready if each.is_reachable and not each.is_drained)
        if not targets and self.spec.fail_open:
            return tuple(instance for instance in self.reachable if not instance.is_drained)
        return targets

    def load_factor(self, instance: Application) -> float:
        """Return an instance's write rate, as a multiple of its rate without the check."""
        if instance in self.targets:
            return len(self.reachable) / len(self.targets)
        return 0.0
