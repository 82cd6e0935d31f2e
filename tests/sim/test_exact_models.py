"""Small samples of the models with exact solutions, which the validation suite runs in full."""

import math
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor

import numpy as np
import pytest

from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Engine, Kernel, compute_rank
from sengu.sim.streams import Streams
from tests.support.parameters import slow_unless
from tests.validation.exact import embedded_control, latent, workstation_cluster
from tests.validation.exact.markov import Chain
from tests.validation.exact.model import Model, Row, Samples, mean_of, ratio_of, share_of
from tests.validation.exact.poisson_grid import PoissonGrid
from tests.validation.exact.standby import DESIGNS, Design, long_run, mttf_h
from tests.validation.exact.suite import FAMILIES, exact_report, judge_model

MODELS = [*family.models for family in FAMILIES.values()]
LENIENT = 4.0
SAMPLE = [*family.models[::3] for family in FAMILIES.values()]
"""A third of each family. The others differ from these in one parameter."""
QUICK = {family.models[0].name for family in [*FAMILIES.values()][::2]}


@pytest.mark.parametrize(
    "model",
    slow_unless(lambda model: model.name in QUICK, SAMPLE),
    ids=lambda model: model.name,
)
def test_the_kernel_gives_the_exact_answer(model: Model) -> None:
    """If this fails, faults, crews, tickers or meters would disagree with theory."""
    rows = model.rows(model.sample(model.quick))
    outliers = [row.sentence() for row in rows if not row.holds(LENIENT)]
    assert not outliers, "\n".join(outliers)
    assert any(row.judged for row in rows) or "rare" in model.name or "long" in model.name


@pytest.mark.slow
def test_exact_values_match_the_published_figures() -> None:
    """If this fails, an exact value would belong to a different model from the published one."""
    rows = [*model.rows(model.sample(min(model.quick, 3))) for model in MODELS]
    printed = [row for row in rows if row.printed]
    assert len(printed) > 70
    assert [row.name for row in printed if not row.matches_published] == []


@pytest.mark.parametrize("engine", ["naive", "audit"])
def test_engines_agree_on_models_with_tickers(engine: Engine) -> None:
    """If this fails, the fast engine would skip an inspection or a timeout that matters."""
    (model,) = (candidate for candidate in latent.FAMILY.models if candidate.name.endswith("720"))
    soon = embedded_control.FAMILY.models[1]
    for case, replications in ((model, range(1)), (soon, range(80))):
        for number in replications:
            by_engine = [
                case.run(Kernel(engine=kind, seed=3, replication=number))
                for kind in ("fast", engine)
            ]
            assert by_engine[0] == by_engine[1]


def test_the_chains_match_the_published_benchmarks() -> None:
    """If this fails, a transition of a published model would be missing; their counts are known."""
    embedded = embedded_control.chain_of()
    assert (len(embedded.states), embedded.transitions) == (3478, 14639)
    for case, size in zip(workstation_cluster.CASES, ((276, 1120), (820, 3616)), strict=False):
        cluster = workstation_cluster.chain_of(case)
        assert (len(cluster.states), cluster.transitions) == size


def test_a_chain_of_two_states_is_solved() -> None:
    """If this fails, every exact value without a closed form would be wrong."""
    failure_rate, repair_rate, time = 0.3, 2.0, 0.7

    def rates(up: bool) -> Iterator[tuple[float, bool]]:
        yield (failure_rate, False) if up else (repair_rate, True)

    chain = Chain(True, rates)
    total_rate = failure_rate + repair_rate
    at, spent = chain.transient(time)
    down = failure_rate / total_rate * -math.expm1(-total_rate * time)
    assert chain.stationary() == pytest.approx(
        [repair_rate / total_rate, failure_rate / total_rate]
    )
    assert at == pytest.approx([1 - down, down])
    assert spent[1] == pytest.approx(
        failure_rate / total_rate * (time + math.expm1(-total_rate * time) / total_rate)
    )
    # The integral of "down" of an alternating renewal process.
    variance = 2 * failure_rate * repair_rate / total_rate**3
    assert chain.variance_rate(np.array([0.0, 1.0])) == pytest.approx(variance)
    hours, ends = Chain(True, rates, until=lambda up: not up).absorption()
    assert (hours[0], ends[1]) == pytest.approx((1 / failure_rate, 1.0))


@pytest.mark.parametrize("design", DESIGNS, ids=lambda design: design.name)
def test_the_standby_formulas_solve_their_chain(design: Design) -> None:
    """If this fails, the closed forms of the standby model would not solve the chain that is
    described.
    """
    active, repair = 1 / design.active_h, 1 / 4
    idle = 0.0 if design.idle_h is None else 1 / design.idle_h

    def rates(condition: str) -> Iterator[tuple[float, str]]:
        if condition == "both":
            yield active * design.p_covered, "automatic"
            if design.p_covered < 1:
                yield active * (1 - design.p_covered), "by hand"
            if idle:
                yield idle, "one"
        elif condition == "one":
            yield repair, "both"
            yield active, "none"
        else:
            yield (
                {"automatic": 60.0, "by hand": 1.0, "none": design.people * repair}[condition],
                "one",
            )

    chain = Chain("both", rates)
    expected = long_run(design)
    assert chain.stationary() == pytest.approx([expected[state] for state in chain.states])
    first = Chain("both", rates, until=lambda condition: condition in ("by hand", "none"))
    spent, _ = first.absorption()
    served = spent @ first.where(lambda condition: condition in ("both", "one"))
    assert served == pytest.approx(mttf_h(design))


def test_poisson_ticks_have_the_right_rate_and_can_be_skipped() -> None:
    """If this fails, the embedded system's timeouts would have the wrong rate, or shift when
    skipped.
    """
    grid = PoissonGrid(NS_PER_S, Streams(5, 0).stream("ticks"))
    ticks = []
    at = 0
    while len(ticks) < 4000:
        at = grid.first_tick_after(at)
        ticks.append(at)
    gaps = np.diff(ticks) / NS_PER_S
    assert abs(np.mean(gaps) - 1) < LENIENT / math.sqrt(len(gaps))
    assert abs(np.mean(gaps > 1) - math.exp(-1)) < LENIENT * 0.48 / math.sqrt(len(gaps))
    for index in (2500, 17, 3999):
        assert (
            grid.first_tick_after(ticks[index] - 1)
            == grid.last_tick_at_or_before(ticks[index])
            == ticks[index]
        )
    assert grid.last_tick_at_or_before(ticks[0] - 1) is None


def test_a_row_reports_a_deviation() -> None:
    """If this fails, a wrong estimate would be reported as right, or one without events
    as exact.
    """
    good, bad = Row("a", 1.0, 1.02, 0.01), Row("b", 1.0, 1.04, 0.01, printed="1.02")
    assert (good.holds(), bad.holds(), good.matches_published, bad.matches_published) == (
        True,
        False,
        True,
        False,
    )
    report = exact_report("title", [good, bad])
    assert len(report.missed) == 3
    assert report.missed[0].startswith("b: exact 1 ")
    nothing = Row("c", 1e-9, *mean_of(np.zeros(100)))
    assert not nothing.judged
    assert share_of(np.zeros(100), 1e-9)[1] == math.inf
    assert ratio_of(np.zeros(3), np.ones(3))[1] == math.inf


@pytest.mark.parametrize("offset", [0.0, 2.0])
def test_an_outlier_is_resampled(offset: float) -> None:
    """If this fails, sampling noise would be reported as a miss, or a second sample would hide a
    real one.
    """

    def run(kernel: Kernel) -> list[float]:
        # The first sample deviates by chance; the second, with another seed, only by `offset`.
        chance = 5.0 if kernel.streams.seed == compute_rank("noise") else offset
        return [chance + kernel.stream("noise").uniform() - 0.5]

    def rows(samples: Samples) -> list[Row]:
        return [Row("noise", 1.0, 1 + float(np.mean(samples)), 0.1)]

    (row,) = judge_model(Model("noise", run, rows, 20, 5), seed=0)
    assert row.first_z is not None
    assert row.first_z > 3
    assert row.holds() is (offset == 0.0)


def test_results_do_not_depend_on_the_number_of_processes() -> None:
    """If this fails, the validation would print different numbers on another machine."""
    model = MODELS[0]
    serial = model.sample(5)
    with ProcessPoolExecutor(2) as pool:
        assert np.array_equal(serial, model.sample(5, pool=pool))
    assert np.array_equal(serial[:3], model.sample(3))
    assert not np.array_equal(serial, model.sample(5, seed=1))
