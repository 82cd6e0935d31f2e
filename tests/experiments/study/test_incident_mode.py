"""Incident mode against a toy whose truth is known, against whole years, and its refusals."""

from __future__ import annotations

import math

import numpy as np
import pytest

from sengu.experiments.results.metrics import ESTIMATED
from sengu.experiments.simulation.recording.driven_world import RunOrder
from sengu.experiments.simulation.recording.simulation import simulate
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.estimators.importance_sampling import study
from sengu.experiments.study.estimators.importance_sampling.adaptation import (
    Observations,
    adapted_mixture,
    adapted_proposal,
    first_mixture,
)
from sengu.experiments.study.estimators.importance_sampling.control_variates import (
    subtract_expected,
)
from sengu.experiments.study.estimators.importance_sampling.cycles import (
    STREAM_SIZE,
    Cycle,
    NotExact,
    StreamOrder,
    simulate_stream,
)
from sengu.experiments.study.estimators.importance_sampling.proposal import (
    DIMENSIONS,
    NO_FAULT,
    Mixture,
    Start,
    Starts,
)
from sengu.experiments.study.estimators.importance_sampling.study import (
    IncidentOrder,
    IncidentStudy,
    run_incident_study,
)
from sengu.experiments.study.estimators.importance_sampling.weighted_sample import (
    IncidentStream,
    WeightedSample,
)
from sengu.experiments.study.estimators.importance_sampling.yearly_mean import yearly_mean
from sengu.experiments.study.worker_map import worker_map
from sengu.sim.distributions import Weibull
from tests.support.incident_toy import (
    FIX_S,
    RATE_PER_S,
    RATES_PER_S,
    REPAIR_S,
    TOY,
    incidents_a_year,
    toy_stream,
    toy_study,
    toy_truth,
)
from tests.support.shipped_specs import AS_MEASURED, design_of, profile_of


@pytest.mark.slow
def test_the_mean_of_a_toy_is_not_biased_and_its_interval_holds() -> None:
    """A weight that is forgotten, a state that is left out, an error that is too small.

    Measured on 600 studies, the mean is off by 0.03 +- 0.17 %.
    """
    truth, trials = toy_truth(), 150
    found = [toy_study(number) for number in range(trials)]
    means = np.array([one.interval.estimate for one in found])
    error = float(means.std(ddof=1))
    assert abs(float(means.mean()) - truth) < 3.5 * error / math.sqrt(trials)
    assert 0.85 < float(np.mean([one.standard_error for one in found])) / error < 1.3
    held = [(one.interval.low or 0.0) <= truth <= (one.interval.high or 0.0) for one in found]
    assert np.mean(held) > 0.92
    assert not any(one.interval.thin for one in found)


@pytest.mark.slow
def test_a_wait_counts_with_its_mean_and_the_mean_stays() -> None:
    """One long repair would decide a study."""
    per_s, trials = 2.0, 100
    truth = toy_truth() + per_s * FIX_S * incidents_a_year()
    found = [toy_study(number, per_s) for number in range(trials)]
    assert all(one.interval.method.endswith("control variates") for one in found)
    means = np.array([one.interval.estimate for one in found])
    error = float(means.std(ddof=1))
    # The scatter of 1,024 repairs alone, all of which matter alike.
    repairs_error = incidents_a_year() * per_s * FIX_S / math.sqrt(32 * STREAM_SIZE)
    assert error < repairs_error / 2
    assert abs(float(means.mean()) - truth) < 3.5 * error / math.sqrt(trials)
    assert 0.75 < float(np.mean([one.standard_error for one in found])) / error < 1.3
    held = [(one.interval.low or 0.0) <= truth <= (one.interval.high or 0.0) for one in found]
    assert np.mean(held) > 0.9


def test_what_a_fault_usually_brings_is_not_left_to_weights() -> None:
    """Incidents that are all alike would scatter, as some of them weigh more."""
    mixture, brings = first_mixture(TOY), np.array([3.0, 5.0, 400.0])
    truth = incidents_a_year() * float(RATES_PER_S / RATE_PER_S @ brings)
    off = []
    for trial in range(10):
        streams = [toy_stream(32 * trial + number, mixture) for number in range(32)]
        alike = [
            [one._replace(value=brings[one.start.first_fault]) for one in each] for each in streams
        ]
        sample = WeightedSample(
            [IncidentStream(incidents, 0) for incidents in alike], TOY, [mixture]
        )
        off.append([sample.mean - truth, subtract_expected(sample).mean - truth])
    as_weighted, less = np.sqrt(np.square(off).mean(axis=0))
    assert less < as_weighted / 10 and less < 2e-3 * truth


def test_too_few_incidents_for_their_states_give_no_mean() -> None:
    """A state met twice, and a bound that knows nothing of what may happen there."""
    mixture = first_mixture(TOY)
    streams = [IncidentStream(toy_stream(number, mixture, 2), 0) for number in range(3)]
    found = yearly_mean(WeightedSample(streams, TOY, [mixture]))
    assert found.gathered_share > 0.5 and found.interval.thin


SEEN = Observations(
    ["whole"],
    Starts.of([Start(1, 0.5, 600.0, 0, 60.0)]),
    np.array([0.1]),
    np.array([5.0]),
    np.ones(1),
)


def test_chances_add_up_and_weights_average_to_one() -> None:
    """A choice that nature makes and we never do, or one that is counted twice."""
    seen = Starts.of([Start(2, 1.0, 0.0, 1, 60.0)])
    observations = Observations(["whole"], seen, np.array([0.1]), np.array([5.0]), np.ones(1))
    learned = adapted_proposal(TOY, observations)
    for proposal in (TOY.natural, TOY.biased, learned):
        assert proposal.first_fault.sum() == pytest.approx(1)
        assert np.allclose(proposal.second_fault.sum(axis=1), 1)
    assert learned.density(seen) > 3 * TOY.biased.density(seen)
    alone = Starts.of([Start(0, 0.5, 60.0, NO_FAULT, 60.0)])
    nothing = adapted_proposal(
        TOY, Observations(["whole"], alone, np.ones(1), np.zeros(1), np.ones(1))
    )
    assert np.array_equal(nothing.second_fault, TOY.biased.second_fault)


def test_a_fault_that_was_hardly_met_is_taken_to_do_what_its_kind_does() -> None:
    """The crash of the other host would be sought when the master has long moved there."""
    alone = Starts.of([Start(0, 0.5, 60.0, NO_FAULT, 60.0)])
    learned = adapted_proposal(
        TOY, Observations(["whole"], alone, np.ones(1), np.ones(1), np.ones(1))
    )
    likely = learned.first_fault / TOY.natural.first_fault
    assert likely[1] == pytest.approx(likely[0], rel=0.1) and likely[1] > 5 * likely[2]


def test_lengths_that_do_harm_are_sought() -> None:
    """Of the cuts that bring a split brain few would be met, as most are too short."""
    alone = Starts.of([Start(0, longer, 60.0, NO_FAULT, 60.0) for longer in (0.9, 0.1) * 50])
    harm = np.where(alone.p_longer < 0.5, 1.0, 0.0)
    learned = adapted_proposal(
        TOY, Observations(["whole"] * 100, alone, np.ones(100), harm, np.ones(100))
    )
    likely = learned.duration / np.maximum(TOY.natural.duration, 1e-9)
    assert likely[0, 3] > 3 * likely[0, 0] and np.array_equal(likely[0], likely[1])
    # One that always lasts the same has one length.
    assert learned.duration[2, 0] == pytest.approx(1)


def test_a_state_that_was_hardly_seen_is_left_again() -> None:
    """Two incidents that changed nothing there, and all years end there."""
    mixture = first_mixture(TOY)
    streams = [toy_stream(number, mixture) for number in range(32)]
    told = WeightedSample([IncidentStream(stream, 0) for stream in streams], TOY, [mixture]).mean
    lost = [one._replace(state_before="lost", state_after="lost") for one in streams[0][:2]]
    led = [[*stream[:-1], stream[-1]._replace(state_after="lost")] for stream in streams]
    led[0] += lost
    found = WeightedSample([IncidentStream(stream, 0) for stream in led], TOY, [mixture])
    assert found.mean == pytest.approx(told, rel=0.1)


def test_what_is_made_to_come_often_counts_as_often_as_it_comes_by_nature() -> None:
    """Second faults and long repairs that are told to be as common as they were made."""
    mixture, size = adapted_mixture(TOY, SEEN), 50_000
    random = np.random.default_rng(4)
    chosen = Starts.of([mixture.sample(random.random(DIMENSIONS).tolist()) for _ in range(size)])
    in_time = chosen.second_after_s < chosen.duration_s
    met = chosen._replace(
        second_fault=np.where(in_time, chosen.second_fault, NO_FAULT),
        second_after_s=np.minimum(chosen.second_after_s, chosen.duration_s),
    )
    weights = TOY.natural.density(met) / mixture.density(met)
    assert weights.max() < 1 / 0.15 + 1e-9
    repaired = RATES_PER_S[:2].sum() / RATE_PER_S
    long = chosen.duration_s > 5 * REPAIR_S
    for which, truth in (
        (np.ones(size), 1.0),
        (long, repaired * math.exp(-5)),
        (in_time, repaired * RATE_PER_S / (RATE_PER_S + 1 / REPAIR_S)),
    ):
        counted = weights * which
        assert counted.mean() == pytest.approx(truth, abs=4 * counted.std() / math.sqrt(size))
    assert long.mean() > 5 * repaired * math.exp(-5) and in_time.mean() > 0.1


def test_what_was_never_seen_has_no_upper_bound() -> None:
    """An interval of 0 to 0."""
    mixture = Mixture((TOY.natural,), (1.0,))
    streams = [
        IncidentStream([one._replace(value=0.0) for one in toy_stream(number, mixture)], 0)
        for number in range(3)
    ]
    found = yearly_mean(WeightedSample(streams, TOY, [mixture]))
    assert (found.interval.estimate, found.interval.high, found.effective) == (0.0, None, 0.0)
    assert found.interval.text() == "0 (95 % CI at least 0)"


def study_of(word: str, incidents: int, workers: int = 1) -> IncidentStudy:
    """Of deck-redis under clean-lab."""
    metric = next(metric for metric in ESTIMATED if metric.word == word)
    design, profile = design_of("deck-redis"), profile_of("clean-lab")
    order = IncidentOrder("deck-redis", design, "clean-lab", profile, incidents, metric)
    with worker_map(workers) as map_over:
        return run_incident_study(order, map_over)


@pytest.fixture(scope="module")
def split_brain() -> IncidentStudy:
    """A study by this process alone."""
    return study_of("split-brain", 1000)


@pytest.mark.slow
def test_it_agrees_with_whole_years_and_needs_far_fewer_of_them(split_brain: IncidentStudy) -> None:
    """Faults that strike while one stands, states that wear out, a gap that is drawn wrongly."""
    design, profile = design_of("deck-redis"), profile_of("clean-lab")
    years = np.array(
        [
            simulate(RunOrder("deck-redis", design, "clean-lab", profile, replication=number)).run[
                "split_brain_s"
            ]
            for number in range(150)
        ]
    )
    estimate = split_brain.estimate
    error = years.std(ddof=1) / math.sqrt(years.size)
    off = estimate.interval.estimate - years.mean()
    assert abs(off) < 4 * math.hypot(error, estimate.standard_error)
    assert estimate.standard_error < error / 3
    assert not estimate.interval.thin


@pytest.mark.slow
def test_the_number_of_processes_changes_no_bit(split_brain: IncidentStudy) -> None:
    """Streams that share a state, or come back in another order."""
    assert split_brain.incidents == 1024
    assert study_of("split-brain", 1024, workers=2).estimate == split_brain.estimate


def test_a_study_uses_its_seed(monkeypatch: pytest.MonkeyPatch) -> None:
    """A second opinion that is the first one again."""
    design, profile = design_of("deck-redis"), profile_of("clean-lab")
    orders = [
        StreamOrder(design, profile, seed, 0, "split_brain_s", first_mixture(TOY))
        for seed in (7, 8)
    ]
    assert simulate_stream(orders[0]) != simulate_stream(orders[1])

    class Enough(Exception):
        """The first stream has been asked for."""

    def asked(order: StreamOrder) -> list[Cycle]:
        raise Enough(order.seed)

    monkeypatch.setattr(study, "simulate_stream", asked)
    with pytest.raises(Enough, match=r"^9$"):
        run_incident_study(IncidentOrder("deck-redis", design, "clean-lab", profile, 1, seed=9))


def refused(design: str, profile: ProfileSpec, sets: tuple[str, ...] = ()) -> str:
    order = IncidentOrder(design, design_of(design, sets), "profile", profile, 1)
    with pytest.raises(NotExact) as caught:
        run_incident_study(order)
    return str(caught.value)


def test_where_it_is_not_exact_it_says_why() -> None:
    """A number that is wrong without anybody knowing."""
    clean = profile_of("clean-lab")
    crash = clean.faults["host-crash"].model_copy(update={"every": Weibull(0.7, 1e7)})
    worn = clean.model_copy(update={"faults": {**clean.faults, "host-crash": crash}})
    assert "its distribution (weibull) is not memoryless" in refused("deck-redis", worn)
    assert "no fault of the profile" in refused("deck-redis", profile_of("no-faults"))


@pytest.mark.slow
def test_a_design_that_does_not_come_to_rest_is_refused() -> None:
    """A study that never ends."""
    alone = profile_of("cloud-2015").model_copy(update={"people": None})
    assert "does not come to rest" in refused("sentinel-2-hosts", alone, AS_MEASURED)
