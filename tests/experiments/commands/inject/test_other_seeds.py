"""A single trial says when other seeds end differently."""

import re

import pytest

import sengu
from sengu.experiments.commands.inject import answer
from sengu.experiments.commands.inject.other_seeds import (
    MAX_SEEDS,
    describe_other_seeds,
    run_other_seeds,
)
from sengu.experiments.commands.inject.planning import plan_trials
from sengu.experiments.simulation.trials.event_log import Milestones
from sengu.experiments.simulation.trials.trial import run_trial
from tests.support.paths import TESTS

DESIGN = str(TESTS.parent / "notebooks" / "baseline.yaml")
PARTITION = "cut east-west at 60s for 45s"


def test_the_suggested_seed_shows_the_split_brain() -> None:
    """If this fails, the exception passes for the rule, or the suggested seed does not help."""
    lucky = sengu.inject(DESIGN, PARTITION)
    rows = [sengu.inject(DESIGN, PARTITION, seed=1 + n).rows[0] for n in range(MAX_SEEDS)]
    split_brains = sum("split_brain_s" in row for row in rows)
    text = " ".join(str(lucky).split())

    assert "split_brain_s" not in lucky.rows[0]
    assert f"Of 19 more, {split_brains} had a split brain" in text
    assert "at worst" not in text
    assert run_other_seeds(plan_trials(DESIGN, PARTITION)[1][0]) == dict(enumerate(rows, 1))

    (seed,) = re.findall(r"To see one: seed=(\d+)", text)
    assert "split_brain_s" in rows[int(seed) - 1]
    assert f"To see one: --seed {seed}" in str(next(iter(lucky.printed())))


@pytest.mark.parametrize(
    ("row", "other", "words"),
    [
        ({"total_downtime_s": 6.0}, {"total_downtime_s": 14.0}, ""),
        ({"total_downtime_s": 6.0}, {"total_downtime_s": 6.0, "lost_in_the_end": 1.2}, ""),
        ({"split_brain_s": 5.0}, {"split_brain_s": 9.0}, ""),
        ({"total_downtime_s": 0.0}, {"total_downtime_s": 6.0}, "had more downtime (up to 6.0 s)"),
        ({"total_downtime_s": 6.0}, {"total_downtime_s": 40.0}, "had more downtime (up to 40 s)"),
        ({"total_downtime_s": 6.0}, {"total_downtime_s": 0.0}, "had no downtime"),
        ({}, {"lost_in_the_end": 40.0}, "lost more writes (up to 40)"),
        ({}, {"outage_at_end": 1}, "ended with users still down"),
        (
            {"split_brain_s": 5.0},
            {"split_brain_s": 80.0},
            "had a longer split brain (up to 1 min 20 s)",
        ),
        ({"split_brain_s": 80.0}, {"split_brain_s": 5.0}, "had far less split brain"),
        ({"split_brain_s": 5.0}, {}, "had no split brain"),
    ],
)
def test_only_another_ending_is_mentioned(row: Milestones, other: Milestones, words: str) -> None:
    """If this fails, every trial gets the sentence, or a much worse one does not."""
    sentence = f"Other seeds end differently. Of 2 more, 1 {words}. To see one: --seed 8"
    assert describe_other_seeds(row, {7: row, 8: other}) == (sentence if words else "")


def test_a_recovery_is_mentioned_beside_worse_endings() -> None:
    """If this fails, seeds that recover seem to have the same outage, and more harm besides."""
    row = {"outage_at_end": 1.0}
    other = {"split_brain_s": 5.0, "split_brain_at_end": 1.0, "lost_in_the_end": 950.0}
    text = describe_other_seeds(row, {7: row, 8: other, 9: {}})
    assert "1 had a split brain; 2 ended with users served" in text
    assert text.endswith("--seed 8")


@pytest.mark.parametrize(
    ("count", "remark"),
    [(0, "No other seed was"), (1, "Only 1 other seed was"), (9, "Only 9 other"), (10, "")],
)
def test_few_seeds_are_mentioned(count: int, remark: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, one agreeing seed looks like nineteen."""
    trial = sengu.inject(DESIGN, PARTITION)
    agreeing = dict.fromkeys(range(1, count + 1), trial.rows[0])
    monkeypatch.setattr(answer, "run_other_seeds", lambda config: agreeing)

    text = " ".join(str(trial).split())
    assert remark in text
    assert ("may not be typical" in text) == bool(remark)


def test_the_work_is_bounded_by_events() -> None:
    """If this fails, one trial of a large design takes twenty times as long."""
    (config,) = plan_trials(DESIGN, PARTITION)[1]
    (first,) = plan_trials(DESIGN, PARTITION, seed=1)[1]
    events = run_trial(first).world.kernel.events

    assert [*run_other_seeds(config, max_events=events)] == [1]
    assert not run_other_seeds(config, max_events=events // 2)


def test_only_the_text_needs_other_seeds(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, scripts that read the numbers wait for trials that they never see."""
    monkeypatch.setattr(answer, "run_other_seeds", lambda config: pytest.fail("ran other seeds"))
    trial = sengu.inject(DESIGN, PARTITION)

    assert trial.json()["milestones"] == trial.rows[0]
    assert len(trial.frame) == 1
    assert "Other seeds" not in str(sengu.inject(DESIGN, PARTITION, trials=2, workers=1))
