"""`Stage`: how far an assessment has got."""

from enum import IntEnum, auto


class Stage(IntEnum):
    """The progress of an assessment. Each stage has the results of those before it."""

    FAULTS_TRIED = auto()
    YEAR_EXPLAINED = auto()
    CHAINS_SEARCHED = auto()
    SEARCHING_STEPS = auto()
    STEPS_FOUND = auto()
    COMPLETE = auto()
