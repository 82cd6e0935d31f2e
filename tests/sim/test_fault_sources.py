"""Random faults and repair crews, checked against renewal and queueing theory."""

import math
from itertools import pairwise

import pytest

from sengu.sim.clock import NS_PER_S, from_seconds, to_seconds
from sengu.sim.distributions import Distribution, Exponential, Fixed, Lognormal, Weibull
from sengu.sim.engine import Kernel
from sengu.sim.fault_sources import FaultSource, source_path
from sengu.sim.faults import Effect, FaultBoard, FaultOccurrence
from sengu.sim.repair import Crew
from sengu.sim.trace import Trace

NO_EFFECT = Effect(lambda: None, lambda: None)
MTTF_S, MTTR_S = 100.0, 8.0


def _no_effect() -> Effect:
    return Effect(lambda: None, lambda: None)


class DownTime:
    """Integrates the number of active faults over time."""

    def __init__(self, kernel: Kernel, board: FaultBoard) -> None:
        self.kernel = kernel
        self.active = 0
        self.total_s = 0.0
        self.since_ns = 0
        self.begun = 0
        board.listen(self._follow)

    def _follow(self, _: FaultOccurrence, began: bool) -> None:
        self.read_s()
        self.active += 1 if began else -1
        self.begun += began

    def read_s(self) -> float:
        """Return fault-seconds up to now."""
        self.total_s += self.active * to_seconds(self.kernel.now - self.since_ns)
        self.since_ns = self.kernel.now
        return self.total_s


def _board(seed: int) -> tuple[Kernel, FaultBoard, DownTime]:
    kernel = Kernel(seed=seed)
    board = FaultBoard(kernel, Trace(enabled=False))
    return kernel, board, DownTime(kernel, board)


def _source(
    kernel: Kernel,
    board: FaultBoard,
    target: str,
    every: Distribution,
    lasts: Distribution | None,
    crew: Crew | None,
) -> FaultSource:
    path = source_path("wear", target)
    members = [(target, _no_effect())]
    return FaultSource(kernel, board, path, "wear", "down", members, every, lasts, crew)


@pytest.mark.parametrize(
    ("every", "sd_s"),
    [
        (Exponential(MTTF_S), MTTF_S),
        (Weibull.from_mean_shape(MTTF_S, 0.7), MTTF_S * math.sqrt(2.139)),
        (Lognormal.from_mean_median(MTTF_S, MTTF_S / 2), MTTF_S * math.sqrt(3.0)),
        (Fixed(MTTF_S), 0.0),
    ],
    ids=["exponential", "weibull-0.7", "lognormal", "fixed"],
)
def test_availability_depends_on_the_means_alone(every: Distribution, sd_s: float) -> None:
    """If this fails, up times or durations would not follow the profile's distributions."""
    kernel, board, down = _board(seed=7)
    units, horizon_s = 20, 60_000.0
    for number in range(units):
        _source(kernel, board, f"u{number}", every, Exponential(MTTR_S), None)
    kernel.run_until(from_seconds(horizon_s))
    unavailability = down.read_s() / (units * horizon_s)
    variance = (MTTR_S**2 * sd_s**2 + MTTF_S**2 * MTTR_S**2) / (MTTF_S + MTTR_S) ** 3
    standard_error = math.sqrt(variance / (units * horizon_s))
    # All units start healthy, so a fault that might be in progress at time 0 is missing.
    start_bias = MTTR_S / horizon_s
    exact = MTTR_S / (MTTF_S + MTTR_S)
    assert abs(unavailability - exact) < 3 * standard_error + start_bias


@pytest.mark.parametrize("shape", [0.7, 1.0, 1.5])
def test_a_unit_in_service_fails_once_in_its_first_mean_life(shape: float) -> None:
    """If this fails, the start of a run would be biased: new units with shape 0.7 fail
    1.4 times.
    """
    kernel, board, down = _board(seed=11)
    units = 4000
    for number in range(units):
        every = Weibull.from_mean_shape(MTTF_S, shape)
        _source(kernel, board, f"u{number}", every, None, None)
    kernel.run_until(from_seconds(MTTF_S))
    # The variance of the count is 1.57 at shape 0.7, and less at larger shapes.
    assert abs(down.begun / units - 1.0) < 3 * math.sqrt(1.57 / units)


@pytest.mark.slow
@pytest.mark.parametrize(("people", "mean_down"), [(1, 2.14582343), (2, 1.03863782)])
def test_the_machine_repair_model(people: int, mean_down: float) -> None:
    """If this fails, a crew would repair faster or slower than queueing theory predicts."""
    batches_s = []
    for seed in range(20):
        kernel, board, down = _board(seed)
        crew = Crew(kernel, "crew/all", people, Fixed(0.0), Exponential(10.0), Trace(enabled=False))
        for number in range(10):
            _source(kernel, board, f"m{number}", Exponential(100.0), None, crew)
        kernel.run_until(1000 * NS_PER_S)
        before_s = down.read_s()
        kernel.run_until(11_000 * NS_PER_S)
        batches_s.append((down.read_s() - before_s) / 10_000)
    mean = math.fsum(batches_s) / len(batches_s)
    spread = math.sqrt(math.fsum((x - mean) ** 2 for x in batches_s) / (len(batches_s) - 1))
    assert abs(mean - mean_down) < 3 * spread / math.sqrt(len(batches_s))
    assert spread < 0.5


def test_a_crew_handles_jobs_in_order() -> None:
    """If this fails, jobs would be done out of order, or an operator would do two at once."""
    kernel = Kernel()
    trace = Trace()
    crew = Crew(kernel, "crew/all", 1, Fixed(10.0), Fixed(60.0), trace)
    done = []
    for name in ("b", "a", "c"):
        crew.call(name, lambda name=name: done.append((to_seconds(kernel.now), name)))  # type: ignore[misc]
    assert (crew.busy, len(crew.queue), crew.pages) == (1, 2, 3)
    kernel.run_until(100 * NS_PER_S)
    assert (crew.busy, len(crew.queue)) == (1, 1)
    kernel.run_until(1000 * NS_PER_S)
    assert done == [(70.0, "b"), (130.0, "a"), (190.0, "c")]
    assert (crew.busy, len(crew.queue)) == (0, 0)
    first = [record.event for record in trace.records if ("job", "b") in record.fields]
    assert first == ["page", "acknowledged", "fixed"]


def test_an_open_job_cannot_be_submitted_twice() -> None:
    """If this fails, two jobs with the same name would share their draws."""
    crew = Crew(Kernel(), "crew/all", 1, Fixed(1.0), Fixed(1.0), Trace())
    crew.call("a", lambda: None)
    with pytest.raises(ValueError, match="job a is already open"):
        crew.call("a", lambda: None)
    with pytest.raises(ValueError, match="at least one operator, not 0"):
        Crew(Kernel(), "crew/none", 0, Fixed(1.0), Fixed(1.0), Trace())


def test_a_common_cause_fails_members_together_and_recovers_them_separately() -> None:
    """If this fails, a power cut would take the hosts of a rack down at different times."""
    kernel = Kernel(seed=3)
    trace = Trace()
    board = FaultBoard(kernel, trace)
    members = [(f"h{number}", _no_effect()) for number in (3, 1, 2)]
    every, lasts = Exponential(1000.0), Exponential(50.0)
    path = source_path("power", "rack")
    FaultSource(kernel, board, path, "power", "down", members, every, lasts)
    kernel.run_until(100_000 * NS_PER_S)
    begun = [record for record in trace.records if record.event == "fault-begin"]
    ended = [record for record in trace.records if record.event == "fault-end"]
    assert len(begun) > 150
    times = sorted({record.time_ns for record in begun})
    for time_ns in times:
        targets = [dict(record.fields)["target"] for record in begun if record.time_ns == time_ns]
        assert targets == ["h1", "h2", "h3"]
    assert len({record.time_ns for record in ended}) == len(ended)
    # The next fault waits for the last member to recover.
    for earlier, later in pairwise(times):
        assert sum(earlier < record.time_ns < later for record in ended) == 3


def test_a_fault_without_a_duration_ends_at_once() -> None:
    """If this fails, a kill would count as a fault that never ends."""
    kernel, board, down = _board(seed=1)
    _source(kernel, board, "u", Fixed(10.0), None, None)
    kernel.run_until(100 * NS_PER_S)
    assert down.begun == 10
    assert (board.active, board.faults, down.read_s()) == (0, (), 0.0)


def test_an_invalid_source_is_rejected() -> None:
    """If this fails, an invalid profile would cause an endless loop, or a fault that ends twice."""
    kernel, board, _ = _board(seed=1)
    crew = Crew(kernel, "crew", 1, Fixed(1.0), Fixed(1.0), Trace())
    with pytest.raises(ValueError, match="not both"):
        _source(kernel, board, "u", Fixed(1.0), Fixed(1.0), crew)
    with pytest.raises(ValueError, match="must not be 0"):
        _source(kernel, board, "u", Fixed(0.0), Fixed(1.0), None)
    for members in ([], [("u", NO_EFFECT), ("u", NO_EFFECT)]):
        with pytest.raises(ValueError, match="distinct targets"):
            FaultSource(kernel, board, "p", "wear", "down", members, Fixed(1.0), Fixed(1.0))


def test_a_driven_source_fails_only_when_triggered_and_idle() -> None:
    """If this fails, a driven source would also draw up times, or start two overlapping faults."""
    kernel = Kernel(seed=0)
    board = FaultBoard(kernel, Trace(enabled=False))
    down = DownTime(kernel, board)
    members = [(target, _no_effect()) for target in ("a", "b")]
    source = FaultSource(
        *(kernel, board, source_path("wear", "both"), "wear", "down", members),
        *(Exponential(MTTF_S), Fixed(MTTR_S)),
        driven=True,
    )
    kernel.run_until(from_seconds(100 * MTTF_S))
    assert down.begun == 0 and not source.is_active
    source.trigger()
    source.trigger()
    assert down.begun == 2 and source.is_active
    kernel.run_until(kernel.now + from_seconds(100 * MTTF_S))
    assert down.active == 0 and down.begun == 2 and not source.is_active
    source.trigger()
    assert down.begun == 4


def test_a_kind_of_job_can_have_its_own_repair_time() -> None:
    """If this fails, a manual failover would take the same time as a restart."""
    kernel = Kernel()
    fix_times = {"decide": Fixed(90.0)}
    crew = Crew(kernel, "crew", 2, Fixed(10.0), Fixed(30.0), Trace(enabled=False), fix_times)
    done: dict[str, float] = {}
    for job in ("decide/foo", "restart/foo"):
        crew.call(job, lambda job=job: done.update({job: to_seconds(kernel.now)}))
    kernel.run_until(from_seconds(200.0))
    assert done == {"restart/foo": 40.0, "decide/foo": 100.0}


def test_a_withdrawn_job_is_dropped() -> None:
    """If this fails, the only operator would spend hours on a problem that has already cleared."""
    kernel = Kernel()
    crew = Crew(kernel, "crew", 1, Fixed(10.0), Fixed(1000.0), Trace(enabled=False))
    done: list[tuple[str, float]] = []
    for job in ("one/foo", "two/foo"):
        crew.call(job, lambda job=job: done.append((job, to_seconds(kernel.now))))
    kernel.run_until(from_seconds(5.0))
    crew.withdraw("one/foo")  # No effect yet: the job has not been acknowledged.
    kernel.run_until(from_seconds(200.0))
    crew.withdraw("one/foo")
    assert crew.open_jobs == {"two/foo"}
    kernel.run_until(from_seconds(2000.0))
    assert done == [("two/foo", 1200.0)]
    assert (crew.busy, crew.fixes, crew.open_jobs) == (0, 1, frozenset())
