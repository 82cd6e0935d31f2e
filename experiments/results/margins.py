"""The margins beyond which a harm, or a difference between the trials of one fault, matters."""

from typing import Final, Literal, NamedTuple

from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, WRITES_LOST

NEGLIGIBLE: Final = {DOWNTIME: 6.0, SPLIT_BRAIN: 1.0, WRITES_LOST: 1.0}
"""Heuristic: nobody changes a design for less of a harm a year than this."""


Judgement = Literal["better", "worse", "small", "unknown"]
"""A difference that matters, in either direction; one too small to matter; one not significant."""

MANY_WRITES: Final = 1000
"""Heuristic: the number of lost writes that is as serious as an outage of a minute."""

NOTEWORTHY: Final = NEGLIGIBLE | {WRITES_LOST: 100.0}
"""Heuristic: the smallest annual amount of each harm that the brief output mentions."""


class Margin(NamedTuple):
    """A difference matters if it exceeds both this share of the larger value and this amount."""

    share: float
    amount: float

    def is_exceeded(self, difference: float, level: float) -> bool:
        """Return whether a difference matters, given the larger of the two values."""
        return abs(difference) > max(self.share * level, self.amount)


NOTABLE_S: Final = Margin(share=0.1, amount=2.0)
NOTABLE_WRITES: Final = Margin(share=0.1, amount=1.0)
"""Heuristic: a difference in one fault's harm that is reported when two designs are compared."""

LARGE_S: Final = Margin(share=1 / 3, amount=15.0)
LARGE_WRITES: Final = Margin(share=1 / 3, amount=50.0)
"""Heuristic: an increase in one fault's harm that is reported as a cost of a fix."""

SERIOUS_WRITES: Final = Margin(share=0.5, amount=MANY_WRITES)
"""Heuristic: an increase in one fault's lost writes that counts against a fix."""


def judge_trials(before: float, after: float, margin: Margin) -> Judgement:
    """Judge one harm of a fault, in two designs that were tried with the same seeds."""
    if not margin.is_exceeded(after - before, max(before, after)):
        return "small"
    return "worse" if after > before else "better"
