"""Incident mode, validated against a toy with a known mean and against whole years."""

from __future__ import annotations

import math

import numpy as np
import pytest

from sengu.experiments.results.metrics import ESTIMATED
from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.simulation import simulate
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.estimators.importance_sampling import study
from sengu.experiments.study.estimators.importance_sampling.adaptation import (
    Observations,
    build_initial_mixture,
    fit_mixture,
    fit_proposal,
)
from sengu.experiments.study.estimators.importance_sampling.control_variates import (
    subtract_expected,
)
from sengu.experiments.study.estimators.importance_sampling.cycles import (
    STREAM_SIZE,
    Cycle,
    IncidentModeError,
    StreamConfig,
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
    IncidentConfig,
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
    compute_incident_rate,
    compute_toy_mean,
    toy_stream,
    toy_study,
)
from tests.support.shipped_specs import AS_MEASURED, design_of, profile_of


@pytest.mark.slow
def test_the_toy_mean_is_unbiased_and_its_interval_covers() -> None:
    """If this fails, a missing weight or state would bias the mean, or the error would be too
    small.

    Measured over 600 studies, the bias is 0.03 +- 0.17 %.
    """
    truth, trials = compute_toy_mean(), 150
    estimates = [toy_study(number) for number in range(trials)]
    means = np.array([estimate.interval.estimate for estimate in estimates])
    error = float(means.std(ddof=1))
    assert abs(float(means.mean()) - truth) < 3.5 * error / math.sqrt(trials)
    assert 0.85 < float(np.mean([estimate.standard_error for estimate in estimates])) / error < 1.3
    covered = [
        (estimate.interval.low or 0.0) <= truth <= (estimate.interval.high or 0.0)
        for estimate in estimates
    ]
    assert np.mean(covered) > 0.92
    assert not any(estimate.interval.thin for estimate in estimates)


@pytest.mark.slow
def test_the_repair_control_reduces_variance_without_bias() -> None:
    """If this fails, one long repair would dominate a study."""
    per_s, trials = 2.0, 100
    truth = compute_toy_mean() + per_s * FIX_S * compute_incident_rate()
    estimates = [toy_study(number, per_s) for number in range(trials)]
    assert all(estimate.interval.method.endswith("control variates") for estimate in estimates)
    means = np.array([estimate.interval.estimate for estimate in estimates])
    error = float(means.std(ddof=1))
    # The sampling error of 1,024 equally important repairs alone.
    repairs_error = compute_incident_rate() * per_s * FIX_S / math.sqrt(32 * STREAM_SIZE)
    assert error < repairs_error / 2
    assert abs(float(means.mean()) - truth) < 3.5 * error / math.sqrt(trials)
    assert 0.75 < float(np.mean([estimate.standard_error for estimate in estimates])) / error < 1.3
    covered = [
        (estimate.interval.low or 0.0) <= truth <= (estimate.interval.high or 0.0)
        for estimate in estimates
    ]
    assert np.mean(covered) > 0.9


def test_the_start_control_removes_the_variance_of_weights() -> None:
    """If this fails, identical incidents would add variance because their weights differ."""
    mixture, values = build_initial_mixture(TOY), np.array([3.0, 5.0, 400.0])
    truth = compute_incident_rate() * float(RATES_PER_S / RATE_PER_S @ values)
    errors = []
    for trial in range(10):
        streams = [toy_stream(32 * trial + number, mixture) for number in range(32)]
        identical = [
            [cycle._replace(value=values[cycle.start.first_fault]) for cycle in stream]
            for stream in streams
        ]
        sample = WeightedSample(
            [IncidentStream(incidents, 0) for incidents in identical], TOY, [mixture]
        )
        errors.append([sample.mean - truth, subtract_expected(sample).mean - truth])
    as_weighted, controlled = np.sqrt(np.square(errors).mean(axis=0))
    assert controlled < as_weighted / 10 and controlled < 2e-3 * truth


def test_too_few_incidents_per_state_give_a_rough_mean() -> None:
    """If this fails, a state that was sampled twice would get a mean that looks reliable."""
    mixture = build_initial_mixture(TOY)
    streams = [IncidentStream(toy_stream(number, mixture, 2), 0) for number in range(3)]
    estimate = yearly_mean(WeightedSample(streams, TOY, [mixture]))
    assert estimate.gathered_share > 0.5 and estimate.interval.thin


SEEN = Observations(
    ["whole"],
    Starts.of([Start(1, 0.5, 600.0, 0, 60.0)]),
    np.array([0.1]),
    np.array([5.0]),
    np.ones(1),
)


def test_proposals_are_normalised_and_adapt_to_observations() -> None:
    """If this fails, a possible start would never be sampled, or would be counted twice."""
    seen = Starts.of([Start(2, 1.0, 0.0, 1, 60.0)])
    observations = Observations(["whole"], seen, np.array([0.1]), np.array([5.0]), np.ones(1))
    learned = fit_proposal(TOY, observations)
    for proposal in (TOY.natural, TOY.biased, learned):
        assert proposal.first_fault.sum() == pytest.approx(1)
        assert np.allclose(proposal.second_fault.sum(axis=1), 1)
    assert learned.density(seen) > 3 * TOY.biased.density(seen)
    alone = Starts.of([Start(0, 0.5, 60.0, NO_FAULT, 60.0)])
    harmless = fit_proposal(
        TOY, Observations(["whole"], alone, np.ones(1), np.zeros(1), np.ones(1))
    )
    assert np.array_equal(harmless.second_fault, TOY.biased.second_fault)


def test_a_rarely_sampled_fault_is_pooled_with_its_kind() -> None:
    """If this fails, the other host's crash would be undersampled after the master has moved
    there.
    """
    alone = Starts.of([Start(0, 0.5, 60.0, NO_FAULT, 60.0)])
    learned = fit_proposal(TOY, Observations(["whole"], alone, np.ones(1), np.ones(1), np.ones(1)))
    likely = learned.first_fault / TOY.natural.first_fault
    assert likely[1] == pytest.approx(likely[0], rel=0.1) and likely[1] > 5 * likely[2]


def test_harmful_durations_are_favoured() -> None:
    """If this fails, few partitions would be long enough to cause a split brain."""
    alone = Starts.of([Start(0, longer, 60.0, NO_FAULT, 60.0) for longer in (0.9, 0.1) * 50])
    harm = np.where(alone.p_longer < 0.5, 1.0, 0.0)
    learned = fit_proposal(
        TOY, Observations(["whole"] * 100, alone, np.ones(100), harm, np.ones(100))
    )
    likely = learned.duration / np.maximum(TOY.natural.duration, 1e-9)
    assert likely[0, 3] > 3 * likely[0, 0] and np.array_equal(likely[0], likely[1])
    # A fault of fixed duration has a single stratum.
    assert learned.duration[2, 0] == pytest.approx(1)


def test_a_rarely_seen_state_is_not_absorbing() -> None:
    """If this fails, after two incidents without a transition, all years would end in that
    state.
    """
    mixture = build_initial_mixture(TOY)
    streams = [toy_stream(number, mixture) for number in range(32)]
    baseline = WeightedSample(
        [IncidentStream(stream, 0) for stream in streams], TOY, [mixture]
    ).mean
    lost = [cycle._replace(state_before="lost", state_after="lost") for cycle in streams[0][:2]]
    ending_in_lost = [[*stream[:-1], stream[-1]._replace(state_after="lost")] for stream in streams]
    ending_in_lost[0] += lost
    sample = WeightedSample(
        [IncidentStream(stream, 0) for stream in ending_in_lost], TOY, [mixture]
    )
    assert sample.mean == pytest.approx(baseline, rel=0.1)


def test_weights_restore_the_natural_frequencies() -> None:
    """If this fails, forced second faults and long repairs would count as often as they were
    sampled.
    """
    mixture, size = fit_mixture(TOY, SEEN), 50_000
    random = np.random.default_rng(4)
    chosen = Starts.of([mixture.sample(random.random(DIMENSIONS).tolist()) for _ in range(size)])
    in_time = chosen.second_after_s < chosen.duration_s
    actual = chosen._replace(
        second_fault=np.where(in_time, chosen.second_fault, NO_FAULT),
        second_after_s=np.minimum(chosen.second_after_s, chosen.duration_s),
    )
    weights = TOY.natural.density(actual) / mixture.density(actual)
    assert weights.max() < 1 / 0.15 + 1e-9
    repaired = RATES_PER_S[:2].sum() / RATE_PER_S
    long = chosen.duration_s > 5 * REPAIR_S
    for indicator, truth in (
        (np.ones(size), 1.0),
        (long, repaired * math.exp(-5)),
        (in_time, repaired * RATE_PER_S / (RATE_PER_S + 1 / REPAIR_S)),
    ):
        counted = weights * indicator
        assert counted.mean() == pytest.approx(truth, abs=4 * counted.std() / math.sqrt(size))
    assert long.mean() > 5 * repaired * math.exp(-5) and in_time.mean() > 0.1


def test_a_sample_of_zeros_has_no_upper_bound() -> None:
    """If this fails, the interval would be 0 to 0."""
    mixture = Mixture((TOY.natural,), (1.0,))
    streams = [
        IncidentStream([cycle._replace(value=0.0) for cycle in toy_stream(number, mixture)], 0)
        for number in range(3)
    ]
    estimate = yearly_mean(WeightedSample(streams, TOY, [mixture]))
    assert (estimate.interval.estimate, estimate.interval.high, estimate.effective) == (
        0.0,
        None,
        0.0,
    )
    assert estimate.interval.text() == "0 (95 % CI at least 0)"


def run_deck_redis(word: str, incidents: int, workers: int = 1) -> IncidentStudy:
    """Run an incident study of deck-redis under clean-lab."""
    metric = next(metric for metric in ESTIMATED if metric.word == word)
    design, profile = design_of("deck-redis"), profile_of("clean-lab")
    config = IncidentConfig("deck-redis", design, "clean-lab", profile, incidents, metric)
    with worker_map(workers) as map_over:
        return run_incident_study(config, map_over)


@pytest.fixture(scope="module")
def split_brain() -> IncidentStudy:
    """Return a study that ran in this process."""
    return run_deck_redis("split-brain", 1000)


@pytest.mark.slow
def test_incident_mode_matches_whole_years_at_a_lower_cost(split_brain: IncidentStudy) -> None:
    """If this fails, overlapping faults, state changes or the gaps between faults would be
    simulated wrongly.
    """
    design, profile = design_of("deck-redis"), profile_of("clean-lab")
    years = np.array(
        [
            simulate(RunConfig("deck-redis", design, "clean-lab", profile, replication=number)).run[
                "split_brain_s"
            ]
            for number in range(150)
        ]
    )
    estimate = split_brain.estimate
    error = years.std(ddof=1) / math.sqrt(years.size)
    bias = estimate.interval.estimate - years.mean()
    assert abs(bias) < 4 * math.hypot(error, estimate.standard_error)
    assert estimate.standard_error < error / 3
    assert not estimate.interval.thin


@pytest.mark.slow
def test_the_number_of_processes_does_not_change_the_result(split_brain: IncidentStudy) -> None:
    """If this fails, streams would share state, or their order would depend on the workers."""
    assert split_brain.incidents == 1024
    assert run_deck_redis("split-brain", 1024, workers=2).estimate == split_brain.estimate


def test_a_study_uses_its_seed(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a second seed would repeat the first result."""
    design, profile = design_of("deck-redis"), profile_of("clean-lab")
    configs = [
        StreamConfig(design, profile, seed, 0, "split_brain_s", build_initial_mixture(TOY))
        for seed in (7, 8)
    ]
    assert simulate_stream(configs[0]) != simulate_stream(configs[1])

    class StopStudy(Exception):
        """Raised to stop the study when its first stream is requested."""

    def asked(config: StreamConfig) -> list[Cycle]:
        raise StopStudy(config.seed)

    monkeypatch.setattr(study, "simulate_stream", asked)
    with pytest.raises(StopStudy, match=r"^9$"):
        run_incident_study(IncidentConfig("deck-redis", design, "clean-lab", profile, 1, seed=9))


def refusal_message(design: str, profile: ProfileSpec, sets: tuple[str, ...] = ()) -> str:
    config = IncidentConfig(design, design_of(design, sets), "profile", profile, 1)
    with pytest.raises(IncidentModeError) as caught:
        run_incident_study(config)
    return str(caught.value)


def test_unsupported_profiles_are_refused_with_a_reason() -> None:
    """If this fails, the result would be silently wrong."""
    clean = profile_of("clean-lab")
    crash = clean.faults["host-crash"].model_copy(update={"every": Weibull(0.7, 1e7)})
    worn = clean.model_copy(update={"faults": {**clean.faults, "host-crash": crash}})
    assert "the weibull distribution is not memoryless" in refusal_message("deck-redis", worn)
    assert "no fault of the profile" in refusal_message("deck-redis", profile_of("no-faults"))


@pytest.mark.slow
def test_a_design_that_is_never_quiescent_is_refused() -> None:
    """If this fails, the study would never end."""
    alone = profile_of("cloud-2015").model_copy(update={"people": None})
    assert "did not end within a month" in refusal_message("sentinel-2-hosts", alone, AS_MEASURED)
