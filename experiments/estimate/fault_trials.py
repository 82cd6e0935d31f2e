"""The results of the single faults of a comparison or a sweep, as plain values that a study saves.

``experiments/scorecard`` runs the trials. The decision and the tables read only these records.
"""

from collections.abc import Mapping, Sequence
from typing import Literal, NamedTuple

from sengu.experiments.estimate.failover_outages import FailoverOutages

Mark = Literal["better", "worse", ""]
"""A clear difference from the reference, if there is one."""


class LossVerdicts(NamedTuple):
    """The names of the hosts and sites whose loss is fatal, and of those that are survived."""

    fatal: Sequence[str]
    survived: Sequence[str]


class FaultResult(NamedTuple):
    """The outcome of one fault in one design.

    Attributes:
        wait_s: the median outage of the usual trials; None if those have a lasting harm instead.
        harm: that harm, such as ``two masters``; empty if there is a wait.
        remarks: when that harm ends or what follows the wait, and then the rarer outcomes.
        trials: the number of trials, whose seeds begin with that of the study.
    """

    wait_s: float | None
    harm: str
    remarks: Sequence[str]
    trials: int
    mark: Mark = ""


class ComparedFault(NamedTuple):
    """A row of the table of single faults.

    Attributes:
        label: the fault in words, with the role of its target.
        fault, placement: its names in the rows of `sengu.faults`.
        incidents: by design, except those that lack the target.
        is_failover: whether the reference replaces a master.
    """

    label: str
    fault: str
    placement: str
    incidents: Mapping[str, FaultResult]
    is_failover: bool = False


class FaultTrials(NamedTuple):
    """The outage per failover, the losses that each design survives, and the rows worth showing."""

    outages: FailoverOutages | None = None
    losses: Mapping[str, LossVerdicts] = frozendict()
    incidents: Sequence[ComparedFault] = ()
