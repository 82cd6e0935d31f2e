"""The embedded control system of the PRISM benchmarks.

Sensors feed an input processor, which feeds a main processor, which drives an output processor with
actuators. Once a minute on average, the main processor checks whether it has completed a cycle
since the last timeout; three skipped cycles in a row shut the system down. The input and output
processors have transient faults, which a reboot clears. Request passing follows the published model
(Muppala, Ciardo and Trivedi 1994; prism-benchmarks ``embedded.sm``). Its timeouts are a ticker
here.
"""

from collections.abc import Callable, Iterator
from functools import cache, partial
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Kernel
from sengu.sim.faults import Effect
from sengu.sim.metering import StateMeter
from sengu.sim.state import Entity, state
from sengu.sim.ticker import Ticker
from tests.validation.exact.markov import Chain
from tests.validation.exact.model import Family, Model, Row, Samples, mean_of, share_of
from tests.validation.exact.parts import board_of, exponential_h, hours, wear
from tests.validation.exact.poisson_grid import PoissonGrid

MAX_COUNT: Final = 2
SENSORS, MIN_SENSORS = 3, 2
ACTUATORS, MIN_ACTUATORS = 2, 1
PROCESSOR_H: Final = 365 * 24.0
SENSOR_H: Final = 30 * 24.0
ACTUATOR_H: Final = 60 * 24.0
TRANSIENT_H: Final = 24.0
REBOOT_H: Final = 30 / 3600
CYCLE_NS: Final = 60 * NS_PER_S
BOUND_H: Final = 12.0

OK, REBOOTING, BROKEN = 2, 1, 0
"""The states of an input or output processor, numbered as in the published model."""


class System(NamedTuple):
    """The system state: working components, skipped cycles and pending messages.

    ``complete``: a cycle has completed since the last timeout. ``input_pending``: the input
    processor has data for the main processor. ``output_pending``: instructions await the output
    processor.
    """

    sensors: int = SENSORS
    input_state: int = OK
    actuators: int = ACTUATORS
    output_state: int = OK
    main: bool = True
    skipped: int = 0
    complete: bool = True
    input_pending: bool = True
    output_pending: bool = False

    @property
    def reads(self) -> bool:
        """Whether the input processor delivers data."""
        return self.input_state == OK and self.sensors >= MIN_SENSORS

    @property
    def writes(self) -> bool:
        """Whether the output processor accepts instructions."""
        return self.output_state == OK and self.actuators >= MIN_ACTUATORS

    @property
    def condition(self) -> str:
        """``up``, ``danger`` (a processor is rebooting), or the cause of the shutdown."""
        if not self.main:
            return "main"
        if self.skipped > MAX_COUNT:
            return "I/O"
        if self.input_state == OK and self.sensors < MIN_SENSORS:
            return "sensors"
        if self.output_state == OK and self.actuators < MIN_ACTUATORS:
            return "actuators"
        return "danger" if REBOOTING in (self.input_state, self.output_state) else "up"

    def after_timeout(self) -> System:
        """Return the state after a timeout of the main processor."""
        processes = self.input_pending and self.main
        return self._replace(
            skipped=0 if self.complete else min(self.skipped + 1, MAX_COUNT + 1),
            complete=processes and not self.output_pending,
            input_pending=self.reads
            or (self.input_pending and (self.output_pending or not self.main)),
            output_pending=not self.writes and (self.output_pending or processes),
        )

    def after_input_reboot(self) -> System:
        """Return the state after the input processor has rebooted and has data to deliver."""
        return self._replace(
            input_state=OK,
            complete=self.complete or (self.main and not self.output_pending),
            input_pending=True,
            output_pending=not self.writes and (self.output_pending or self.main),
        )

    def after_output_reboot(self) -> System:
        """Return the state after the output processor has rebooted and taken its instructions."""
        return self._replace(
            output_state=OK,
            complete=self.complete or (self.input_pending and self.main),
            input_pending=self.reads or (self.input_pending and not self.main),
            output_pending=False,
        )


DOWN: Final = ("sensors", "actuators", "I/O", "main")


def is_down(system: System) -> bool:
    """Return whether the system has shut down."""
    return system.condition in DOWN


def _list_transitions(system: System) -> Iterator[tuple[float, System]]:
    """Yield the hourly transition rates.

    A processor without enough sensors or actuators neither fails nor reboots.
    """
    if system.sensors >= MIN_SENSORS:
        yield system.sensors / SENSOR_H, system._replace(sensors=system.sensors - 1)
    if system.actuators:
        yield system.actuators / ACTUATOR_H, system._replace(actuators=system.actuators - 1)
    if system.main:
        yield 1 / PROCESSOR_H, system._replace(main=False)
    if system.sensors >= MIN_SENSORS and system.input_state != BROKEN:
        yield 1 / PROCESSOR_H, system._replace(input_state=BROKEN)
        if system.input_state == OK:
            yield 1 / TRANSIENT_H, system._replace(input_state=REBOOTING)
        else:
            yield 1 / REBOOT_H, system.after_input_reboot()
    if system.actuators >= MIN_ACTUATORS and system.output_state != BROKEN:
        yield 1 / PROCESSOR_H, system._replace(output_state=BROKEN)
        if system.output_state == OK:
            yield 1 / TRANSIENT_H, system._replace(output_state=REBOOTING)
        else:
            yield 1 / REBOOT_H, system.after_output_reboot()
    yield 3600 * NS_PER_S / CYCLE_NS, system.after_timeout()


def chain_of(until: Callable[[System], bool] = lambda _: False) -> Chain[System]:
    """Return the system as a Markov chain that starts with all components working."""
    return Chain(System(), _list_transitions, until=until)


@cache
def exact() -> dict[str, float]:
    """Return the exact value of each figure, by row name."""
    chain = chain_of(until=is_down)
    spent_h, ends = chain.absorption()
    at_bound, _ = chain.transient(BOUND_H)

    def in_condition(condition: str) -> float:
        return float(spent_h @ chain.where(lambda system: system.condition == condition))

    values = {"hours up": in_condition("up"), "hours in danger": in_condition("danger")}
    for cause in DOWN:
        failed = chain.where(lambda system, cause=cause: system.condition == cause)  # type: ignore[misc]
        values[f"P(shut down by {cause})"] = float(ends @ failed)
        values[f"P(by {cause}, in {BOUND_H:g} h)"] = float(at_bound @ failed)
    values[f"P(any, in {BOUND_H:g} h)"] = float(at_bound @ chain.where(is_down))
    return values


PRINTED: Final = {
    "P(shut down by sensors)": ".621383703683",
    "P(shut down by actuators)": ".0876781903733",
    "P(shut down by I/O)": ".242520582774",
    "P(shut down by main)": ".0484175231698",
    "hours up": "423.844317281",
    "hours in danger": ".293185686242",
    "P(any, in 12 h)": ".009035237302",
    "P(by I/O, in 12 h)": ".006797071997",
    "P(by main, in 12 h)": ".0013638819",
    "P(by sensors, in 12 h)": ".0008058411396",
    "P(by actuators, in 12 h)": "6.844226e-5",
}


class Controller(Entity):
    """The simulated system; faults and timeouts change its state until it shuts down."""

    system: System = state(System())

    def transition(self, system: System) -> None:
        """Enter a new state, unless the system has shut down."""
        if not is_down(self.system):
            self.system = system

    def time_out(self) -> None:
        """Let the main processor's timer expire."""
        self.transition(self.system.after_timeout())

    def timeout_has_effect(self) -> bool:
        """Return whether a timeout would change the state."""
        return not is_down(self.system) and self.system.after_timeout() != self.system

    def lose_sensor(self) -> None:
        """Fail a sensor; below the minimum, further failures are ignored."""
        if self.system.sensors >= MIN_SENSORS:
            self.transition(self.system._replace(sensors=self.system.sensors - 1))

    def lose_actuator(self) -> None:
        """Fail an actuator."""
        self.transition(self.system._replace(actuators=self.system.actuators - 1))

    def lose_main(self) -> None:
        """Fail the main processor."""
        self.transition(self.system._replace(main=False))

    def fail_input(self, new_state: int) -> None:
        """Fail the input processor, permanently or until a reboot."""
        if self.system.sensors >= MIN_SENSORS and self.system.input_state > new_state:
            self.transition(self.system._replace(input_state=new_state))

    def fail_output(self, new_state: int) -> None:
        """Fail the output processor, permanently or until a reboot."""
        if self.system.actuators >= MIN_ACTUATORS and self.system.output_state > new_state:
            self.transition(self.system._replace(output_state=new_state))

    def recover_input(self) -> None:
        """Complete the input processor's reboot, if it is still in progress."""
        if self.system.input_state == REBOOTING and self.system.sensors >= MIN_SENSORS:
            self.transition(self.system.after_input_reboot())

    def recover_output(self) -> None:
        """Complete the output processor's reboot, if it is still in progress."""
        if self.system.output_state == REBOOTING and self.system.actuators >= MIN_ACTUATORS:
            self.transition(self.system.after_output_reboot())


_PERMANENT: Final = Fixed(1e11)
"""The duration of a permanent fault: about 3,000 years."""

_STRIDE_H: Final = 250.0


def _add_faults(kernel: Kernel, controller: Controller) -> None:
    board = board_of(kernel)

    def add_permanent(target: str, mean_h: float, begin: Callable[[], object]) -> None:
        effect = Effect(begin, lambda: None)
        wear(kernel, board, target, effect, exponential_h(mean_h), lasts=_PERMANENT)

    def add_transient(target: str, begin: Callable[[], object], end: Callable[[], object]) -> None:
        every, lasts = exponential_h(TRANSIENT_H), exponential_h(REBOOT_H)
        wear(kernel, board, target, Effect(begin, end), every, lasts=lasts, cause="transient")

    for number in range(SENSORS):
        add_permanent(f"sensor/{number}", SENSOR_H, controller.lose_sensor)
    for number in range(ACTUATORS):
        add_permanent(f"actuator/{number}", ACTUATOR_H, controller.lose_actuator)
    add_permanent("main", PROCESSOR_H, controller.lose_main)
    add_permanent("entry", PROCESSOR_H, partial(controller.fail_input, BROKEN))
    add_permanent("outlet", PROCESSOR_H, partial(controller.fail_output, BROKEN))
    add_transient("entry", partial(controller.fail_input, REBOOTING), controller.recover_input)
    add_transient("outlet", partial(controller.fail_output, REBOOTING), controller.recover_output)


def _run(until_h: float, kernel: Kernel) -> list[float]:
    """Run until shutdown, or for ``until_h`` hours.

    Returns the hours up, the hours in danger, and the index of the shutdown's cause (-1 if none).
    """
    controller = Controller(kernel, "controller")
    _add_faults(kernel, controller)
    grid = PoissonGrid(CYCLE_NS, kernel.stream("controller", "time-outs"))
    Ticker(kernel, "controller/time-out", grid, controller.timeout_has_effect, controller.time_out)
    meter = StateMeter(kernel, "condition", lambda: controller.system.condition, "up")
    end_ns = hours(until_h)
    while not is_down(controller.system) and kernel.now < end_ns:
        kernel.run_until(min(kernel.now + hours(_STRIDE_H), end_ns))
    up_h, danger_h = (meter.totals_ns.get(name, 0) / hours(1) for name in ("up", "danger"))
    condition = controller.system.condition
    return [up_h, danger_h, DOWN.index(condition) if condition in DOWN else -1]


def _make_share_row(name: str, happened: NDArray[np.bool_]) -> Row:
    value = exact()[name]
    share = share_of(happened.astype(np.float64), value)
    return Row(name, value, *share, printed=PRINTED[name])


def _make_rows(samples: Samples) -> list[Row]:
    up_h, danger_h, cause = samples.T
    shares = [
        _make_share_row(f"P(shut down by {name})", cause == number)
        for number, name in enumerate(DOWN)
    ]
    times = [
        Row(name, exact()[name], *mean_of(observed), "h", PRINTED[name])
        for name, observed in (("hours up", up_h), ("hours in danger", danger_h))
    ]
    return [*shares, *times]


def _make_time_bounded_rows(samples: Samples) -> list[Row]:
    cause = samples[:, -1]
    rows = [_make_share_row(f"P(any, in {BOUND_H:g} h)", cause >= 0)]
    for number, name in enumerate(DOWN):
        rows.append(_make_share_row(f"P(by {name}, in {BOUND_H:g} h)", cause == number))
    return rows


FAMILY: Final = Family(
    f"PRISM embedded control system, MAX_COUNT {MAX_COUNT}",
    (
        Model("embedded-control", partial(_run, 1e6), _make_rows, 10_000, 150),
        Model(
            "embedded-control/soon", partial(_run, BOUND_H), _make_time_bounded_rows, 75_000, 1500
        ),
    ),
)
