"""The workstation cluster of Haverkort, Hermanns and Katoen (2000), a PRISM case study.

Two sub-clusters of N workstations, each behind a switch, are joined by a backbone. Every component
can fail, and there is one repairman. The published values are those of the QComp benchmarks
(``ctmc/cluster``). A case with twenty times the failure rates tests the quality of service more
precisely.
"""

from collections.abc import Callable, Iterator, Mapping
from functools import cache, partial
from typing import Final, NamedTuple

from sengu.sim.distributions import Distribution
from sengu.sim.engine import Kernel, ScheduledCall
from sengu.sim.faults import FaultBoard
from sengu.sim.metering import StateMeter
from sengu.sim.repair import Crew, job_kind
from sengu.sim.state import hidden
from sengu.sim.trace import Trace
from tests.validation.exact.markov import Chain
from tests.validation.exact.model import Family, Model, Row, Samples, mean_of, share_of
from tests.validation.exact.parts import Unit, board_of, exponential_h, hours, wear

_Waiting = tuple[str, Callable[[], object]]


class RacingRepairman(Crew):
    """A single repairman, who starts on the kind of job whose response delay ends first.

    While the repairman is idle, each waiting kind has its own delay, freshly drawn from
    ``acknowledge``. Jobs of one kind are served in order.
    """

    jobs: tuple[_Waiting, ...] = hidden(())
    racing: tuple[tuple[str, ScheduledCall], ...] = hidden(())

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        response: Distribution,
        fix_of: Mapping[str, Distribution],
        trace: Trace,
    ) -> None:
        super().__init__(kernel, path, 1, response, next(iter(fix_of.values())), trace, fix_of)

    def call(
        self,
        job_name: str,
        done: Callable[[], object],
        *,
        wanted: Callable[[], object] = lambda: True,
        again: bool = False,
        is_involved: bool = False,
    ) -> None:
        if job_name in self.open_jobs:
            raise ValueError(f"{self.path}: job {job_name} is already open")
        self.open_jobs |= {job_name}
        self.pages += 1
        self.jobs = (*self.jobs, (job_name, done))
        if not self.busy:
            self._race(job_kind(job_name))

    def _race(self, kind: str) -> None:
        if any(other == kind for other, _ in self.racing):
            return
        name = f"{self.path}/{kind}"
        wait_ns = self.acknowledge.sample_ns(self.kernel.stream(name, "way"))
        rank = self.kernel.claim_rank(name)
        start = self.kernel.call_at(self.kernel.now + wait_ns, rank, partial(self._start, kind))
        self.racing = (*self.racing, (kind, start))

    def _start(self, kind: str) -> None:
        self.busy = 1
        for other, start in self.racing:
            if other != kind:
                start.cancel()
        self.racing = ()
        job = next(job for job in self.jobs if job_kind(job[0]) == kind)
        name = f"{self.path}/{kind}"
        wait_ns = self.fix_of[kind].sample_ns(self.kernel.stream(name, "fix"))
        rank = self.kernel.claim_rank(name)
        self.kernel.call_at(self.kernel.now + wait_ns, rank, partial(self._finish, job))

    def _finish(self, job: _Waiting) -> None:
        name, done = job
        self.busy = 0
        self.fixes += 1
        self.jobs = tuple(other for other in self.jobs if other[0] != name)
        self.open_jobs -= {name}
        done()
        for kind in sorted({job_kind(waiting) for waiting, _ in self.jobs}):
            self._race(kind)


LEFT, RIGHT, TO_LEFT, TO_RIGHT, LINE = "left", "right", "to-left", "to-right", "line"
KINDS: Final = (LEFT, RIGHT, TO_LEFT, TO_RIGHT, LINE)
MTTF_H: Final = dict(zip(KINDS, (500.0, 500.0, 4000.0, 4000.0, 5000.0), strict=True))
MTTR_H: Final = dict(zip(KINDS, (0.5, 0.5, 4.0, 4.0, 8.0), strict=True))
RESPONSE_H: Final = 0.1
"""The mean response delay: repair starts at a rate of 10 per hour for each waiting kind."""

OBSERVED_AT_H: Final = 20.0

PREMIUM, MINIMUM, BELOW = "premium", "minimum", "below"


class Case(NamedTuple):
    """N, the factor on the failure rates, the time horizon, and the published values.

    ``printed``: the hours below minimum quality, the probability of any, the percentage of
    workstations up after 20 h, and the repairs. ``printed_below_premium``: the stationary
    probability of less than premium quality.
    """

    size: int
    rate_factor: float
    span_h: float
    printed: tuple[str, str, str, str] = ("", "", "", "")
    printed_below_premium: str = ""

    @property
    def name(self) -> str:
        """The label in reports."""
        faster = "" if self.rate_factor == 1 else f", {self.rate_factor:g} x failures"
        return f"N = {self.size}{faster}"


CASES: Final = (
    Case(
        2,
        1.0,
        2000.0,
        ("0.004659192406", "0.001158395575", "99.87643558", "17.36977828"),
        "3.84664376e-5",
    ),
    Case(
        4,
        1.0,
        2000.0,
        ("0.007363146871", "0.001822105149", "99.87593254", "33.34469884"),
        "7.87591486e-5",
    ),
    Case(2, 20.0, 200.0),
)


class Working(NamedTuple):
    """The number of working components of each kind."""

    left: int
    right: int
    to_left: int
    to_right: int
    line: int


def quality(good: Working, size: int) -> str:
    """Return the quality of service; premium needs N connected workstations, minimum 3N/4."""

    def has_connected(count: int) -> bool:
        return (
            (good.left >= count and good.to_left > 0)
            or (good.right >= count and good.to_right > 0)
            or (
                good.left + good.right >= count
                and good.to_left > 0
                and good.to_right > 0
                and good.line > 0
            )
        )

    if has_connected(size):
        return PREMIUM
    return MINIMUM if has_connected(3 * size // 4) else BELOW


State = tuple[Working, str]
"""The working components, and the kind under repair (empty if none)."""


def _list_transitions(case: Case, state: State) -> Iterator[tuple[float, State]]:
    good, under_repair = state
    installed = _all_working(case.size)
    for index, kind in enumerate(KINDS):
        if good[index]:
            rate = good[index] * case.rate_factor / MTTF_H[kind]
            yield rate, (_adjust_count(good, index, -1), under_repair)
        if good[index] < installed[index] and not under_repair:
            yield 1 / RESPONSE_H, (good, kind)
        if kind == under_repair:
            yield 1 / MTTR_H[kind], (_adjust_count(good, index, +1), "")


def _adjust_count(good: Working, index: int, by: int) -> Working:
    return Working._make(count + by * (position == index) for position, count in enumerate(good))


def _all_working(size: int) -> Working:
    return Working(size, size, 1, 1, 1)


def chain_of(case: Case, until: Callable[[State], bool] = lambda _: False) -> Chain[State]:
    """Return the cluster as a Markov chain that starts with all components working."""
    return Chain((_all_working(case.size), ""), partial(_list_transitions, case), until=until)


class Exact(NamedTuple):
    """The exact values of a case, as in :class:`Case`."""

    below_h: float
    p_below: float
    up_percent: float
    repairs: float
    below_premium: float


@cache
def exact(case: Case) -> Exact:
    """Solve a case."""
    chain = chain_of(case)
    _, spent_h = chain.transient(case.span_h)
    at_observation, _ = chain.transient(OBSERVED_AT_H)

    def is_below(state: State) -> bool:
        return quality(state[0], case.size) == BELOW

    absorbing = chain_of(case, until=is_below)
    at_end, _ = absorbing.transient(case.span_h)
    workstations = chain.values(lambda state: state[0].left + state[0].right)
    repair_rates = chain.values(lambda state: 1 / MTTR_H[state[1]] if state[1] else 0.0)
    below_premium = chain.where(lambda state: quality(state[0], case.size) != PREMIUM)
    return Exact(
        float(spent_h @ chain.where(is_below)),
        float(at_end @ absorbing.where(is_below)),
        float(at_observation @ workstations) * 50 / case.size,
        float(spent_h @ repair_rates),
        float(chain.stationary() @ below_premium),
    )


class Cluster:
    """The simulated cluster: a unit for each component, and the repairman."""

    def __init__(self, kernel: Kernel, case: Case) -> None:
        self.board: FaultBoard = board_of(kernel)
        repair_times = {kind: exponential_h(mean_h) for kind, mean_h in MTTR_H.items()}
        response = exponential_h(RESPONSE_H)
        self.repairman = RacingRepairman(
            kernel, "repairman", response, repair_times, self.board.trace
        )
        self.size = case.size
        self.units: dict[str, tuple[Unit, ...]] = {}
        for kind, count in zip(KINDS, _all_working(case.size), strict=True):
            every = exponential_h(MTTF_H[kind] / case.rate_factor)
            self.units[kind] = tuple(Unit(kernel, f"{kind}/{n}") for n in range(count))
            for unit in self.units[kind]:
                target, effect = unit.path, unit.effect()
                wear(kernel, self.board, target, effect, every, crew=self.repairman, cause=kind)

    def good(self) -> Working:
        """Return the number of working components of each kind."""
        return Working(*(sum(unit.good for unit in self.units[kind]) for kind in KINDS))

    def quality(self) -> str:
        """Return the current quality of service."""
        return quality(self.good(), self.size) if self.board.active else PREMIUM


def _run_first_hours(case: Case, kernel: Kernel) -> list[float]:
    """Return hours below minimum, whether any, percent of workstations up, and repairs."""
    cluster = Cluster(kernel, case)
    meter = StateMeter(kernel, "quality", cluster.quality, PREMIUM)
    kernel.run_until(hours(OBSERVED_AT_H))
    good = cluster.good()
    kernel.run_until(hours(case.span_h))
    meter.close()
    below_h = meter.totals_ns.get(BELOW, 0) / hours(1)
    up_percent = (good.left + good.right) * 50 / case.size
    return [below_h, below_h > 0, up_percent, cluster.repairman.fixes]


def _make_first_hours_rows(case: Case, samples: Samples) -> list[Row]:
    below_h, any_below, up_percent, repairs = samples.T
    value, printed = exact(case), case.printed
    name, span = case.name, f"in {case.span_h:g} h"
    happened = share_of(any_below, value.p_below)
    return [
        Row(f"{name}: below minimum {span}", value.below_h, *mean_of(below_h), "h", printed[0]),
        Row(f"    P(below minimum {span})", value.p_below, *happened, printed=printed[1]),
        Row("    workstations up at 20 h", value.up_percent, *mean_of(up_percent), "%", printed[2]),
        Row(f"    repairs {span}", value.repairs, *mean_of(repairs), printed=printed[3]),
    ]


_WARM_UP_H: Final = 200.0
_MEASURED_H: Final = 20_000.0


def _run_steady_state(case: Case, kernel: Kernel) -> tuple[float]:
    """Return the fraction of time with less than premium quality."""
    cluster = Cluster(kernel, case)
    measured_h = _MEASURED_H / case.rate_factor
    kernel.run_until(hours(_WARM_UP_H))
    meter = StateMeter(kernel, "quality", cluster.quality, cluster.quality())
    kernel.run_until(hours(_WARM_UP_H + measured_h))
    meter.close()
    return (1 - meter.totals_ns.get(PREMIUM, 0) / hours(measured_h),)


def _make_steady_state_rows(case: Case, samples: Samples) -> list[Row]:
    name = f"{case.name}: below premium, long run"
    estimate = mean_of(samples[:, 0])
    return [Row(name, exact(case).below_premium, *estimate, printed=case.printed_below_premium)]


def _make_models(case: Case, first: int, long: int) -> tuple[Model, Model]:
    path = f"workstation-cluster/{case.size}/{case.rate_factor:g}"
    return (
        Model(
            path, partial(_run_first_hours, case), partial(_make_first_hours_rows, case), first, 100
        ),
        Model(
            f"{path}/long",
            partial(_run_steady_state, case),
            partial(_make_steady_state_rows, case),
            long,
            30,
        ),
    )


FAMILY: Final = Family(
    "PRISM workstation cluster: two sub-clusters of N, one repairman",
    (
        *_make_models(CASES[0], 12_000, 600),
        *_make_models(CASES[1], 6_000, 400),
        *_make_models(CASES[2], 6_000, 400),
    ),
)
