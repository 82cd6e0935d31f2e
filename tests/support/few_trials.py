"""Commands that try each fault once, for tests of what they print, and where."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

import pytest


@contextmanager
def one_trial_each() -> Iterator[None]:
    """Have `sengu faults`, and what else tries the faults of a design, do it once, or for a year.

    What strikes a year is tried at two of its moments.
    """
    from sengu.experiments.commands.compare import answer as comparison
    from sengu.experiments.commands.faults import answer as faults
    from sengu.experiments.commands.faults.search import preview
    from sengu.experiments.commands.look import simulation as look
    from sengu.experiments.commands.review import review
    from sengu.experiments.fmea import single_incidents

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(faults, "TRIALS", 1)
        patch.setattr(comparison, "TRIALS", 1)
        patch.setattr(review, "TRIALS", 1)
        patch.setattr(look, "YEARS", 1)
        patch.setattr(single_incidents, "PARTS", 2)
        patch.setattr(preview, "BUDGET", 2)
        yield
