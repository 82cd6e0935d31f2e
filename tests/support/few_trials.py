"""Limit commands to one trial per fault, for tests that check only the printed output."""

from collections.abc import Iterator
from contextlib import contextmanager

import pytest

lazy from sengu.experiments.assessment.differences import evaluator
lazy from sengu.experiments.commands.compare import single_faults as comparison
lazy from sengu.experiments.commands.faults import answer as faults
lazy from sengu.experiments.commands.faults.search import preview
lazy from sengu.experiments.commands.review import review
lazy from sengu.experiments.estimate.annual import estimator


@contextmanager
def one_trial_each() -> Iterator[None]:
    """Make `sengu faults` and related commands run one trial of each fault.

    The annual estimate uses its smallest sample size.
    """
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(faults, "TRIALS", 1)
        patch.setattr(evaluator, "TRIALS", 1)
        patch.setattr(comparison, "TRIALS", 1)
        patch.setattr(review, "TRIALS", 1)
        for name in ("FULL", "ROUGH"):
            patch.setattr(estimator, name, estimator.Effort(1.0, 1, min_occupancy=0.5))
        patch.setattr(preview, "BUDGET", 2)
        yield
