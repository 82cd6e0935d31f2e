"""The record of a decision between designs, or between the values of a sweep.

An *option* is a design or a combination of swept values. Each is compared with the *reference*: the
first design, or the current values, or else the first values. A *condition* is a profile, or a
value of each swept rate. Nobody chooses a condition, so options are compared only within one.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES, Priorities
from sengu.experiments.estimate.decisions.recommendation import Recommendation
from sengu.experiments.results.metrics import FAILOVERS_TRUE, HARM, Metric
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary

Outcome = Literal["best", "ahead", "trade-off", "tie", "too few years", "effect", "no effect"]
"""The result of comparing the leader with the other options.

It dominates them all; or it only leads; or it and a rival each have an advantage; or no option is
clearly better than the reference. The last three have no leader. An *effect* is a difference where
nothing can be chosen, because only rates vary, or because the real program has only one value.
"""

CautionKind = Literal[
    "hypothetical",
    "priorities",
    "unattended",
    "unpunished",
    "small",
    "stuck",
    "guessed",
    "uncertain",
]


@dataclass(frozen=True, eq=False)
class ComparedOption:
    """A design, or a combination of swept values, under one condition.

    Attributes:
        summary: its estimates.
        values: the labels of its swept values, without those of its condition; empty for a design.
        is_current: whether it is the first design, or has the values of the unchanged one.
        is_hypothetical: whether it differs from the others in a value that no real program offers.
        is_forbidden: whether it changes a setting that the design's ``keep`` protects.
        fatal_hosts: the hosts after whose death users stay down.
        later_fatal_hosts: those after whose death they do so only after a failover.
        leaves_users_down: whether another option survives one of the first deaths.
        priorities: those of the reference.
    """

    summary: DesignSummary
    values: Mapping[str, str] = field(default_factory=dict)
    is_current: bool = False
    is_hypothetical: bool = False
    is_forbidden: bool = False
    fatal_hosts: Sequence[str] = ()
    later_fatal_hosts: Sequence[str] = ()
    leaves_users_down: bool = False
    priorities: Priorities = NO_PRIORITIES

    @property
    def weighted_s(self) -> float:
        """Its weighted harm, in seconds a year."""
        means = {metric: self.summary.estimate(metric) for metric in HARM}
        amounts = [(metric, mean.estimate_or_bound) for metric, mean in means.items() if mean]
        return sum(self.priorities.weigh(metric, amount) for metric, amount in amounts)

    @property
    def name(self) -> str:
        """Its name in the study."""
        return self.summary.design

    @property
    def is_eligible(self) -> bool:
        """Whether the real programs offer it, and the constraints allow it."""
        return not (self.is_hypothetical or self.is_forbidden)

    @property
    def key(self) -> object:
        """The identifier of the option, which is the same under every condition."""
        return tuple(self.values.items()) or self.name


class Change(NamedTuple):
    """A difference in one metric.

    Attributes:
        before, after: the estimates; None for an outage that outlasts its trials.
        decides: whether it counts for the choice. Split brain without victims does not.
        is_echo: whether it only repeats another change, as a bad year may repeat the downtime.
    """

    metric: Metric
    before: Interval | None
    after: Interval | None
    is_rise: bool
    decides: bool = False
    is_echo: bool = False

    @property
    def is_harm(self) -> bool:
        """Whether less is better. A true failover is neither good nor bad."""
        return self.metric != FAILOVERS_TRUE

    @property
    def share(self) -> float:
        """The size of the difference, relative to the larger value."""
        if self.before is None or self.after is None:
            return 1.0
        smaller, larger = sorted((self.before.estimate, self.after.estimate))
        return 1 - smaller / larger if larger else 0.0


class Loss(NamedTuple):
    """The loss of a host or of a site."""

    kind: Literal["host", "site"]
    name: str


class OptionStep(NamedTuple):
    """The differences between the reference, ``start``, and another option.

    Attributes:
        changes: the clear ones, the most harmful first.
        doubts: the costs that are large, but not significant.
        hosts, sites: how many more the option needs; negative if it needs fewer.
        needs_power_control: whether only the option powers hosts off out of band.
        fatal: the hosts and sites whose loss is fatal only with the option.
        survived: those whose loss is fatal only with the reference.
    """

    start: ComparedOption
    end: ComparedOption
    changes: Sequence[Change] = ()
    doubts: Sequence[Change] = ()
    hosts: int = 0
    sites: int = 0
    needs_power_control: bool = False
    fatal: Sequence[Loss] = ()
    survived: Sequence[Loss] = ()

    @property
    def gains(self) -> list[Change]:
        """The harms that clearly fall."""
        return [each for each in self._harms if not each.is_rise]

    @property
    def costs(self) -> list[Change]:
        """The harms that clearly rise."""
        return [each for each in self._harms if each.is_rise]

    @property
    def _harms(self) -> list[Change]:
        return [each for each in self.changes if each.is_harm and not each.is_echo]

    @property
    def is_notable(self) -> bool:
        """Whether anything differs."""
        return any((self.changes, self.doubts, self.hosts, self.sites, self.fatal, self.survived))


class Caution(NamedTuple):
    """A reason not to rely on a choice.

    Attributes:
        kind: an option has a setting that no program offers; the reference states priorities;
            nobody is on call; an option reacts faster, under a profile that cannot punish that; the
            gain is small; most of the gain comes from clients that are stuck on an old master, or
            from guessed rates; or rates are uncertain.
        names: the profile without operators, or the guessed faults.
        settings: the paths of the hypothetical settings, each with the program that lacks it.
        downtime: the range of the reference's annual downtime under uncertain rates.
    """

    kind: CautionKind
    names: Sequence[str] = ()
    settings: Mapping[str, str] = frozendict()
    downtime: Interval | None = None


@dataclass(frozen=True, eq=False)
class Choice:
    """The decision under one condition.

    Attributes:
        rates: the labels of the swept rates, if settings are swept too.
        options: all of them, in the order of the study.
        steps: that to each option but the reference, by its name.
        leader: the option to choose, if there is one.
        equals: the options that are as good as the leader.
        step: that to the leader; if the reference leads, to its nearest rival. Without a leader,
            the largest effect.
        rivals: the steps from the leader to the other real options, to the runner-up first.
        advice: the pairwise evidence among the real options, if there are several.
    """

    outcome: Outcome
    rates: Mapping[str, str]
    options: Sequence[ComparedOption]
    reference: ComparedOption
    steps: Mapping[str, OptionStep]
    leader: ComparedOption | None = None
    equals: Sequence[ComparedOption] = ()
    step: OptionStep | None = None
    rivals: Sequence[OptionStep] = ()
    cautions: Sequence[Caution] = ()
    advice: Recommendation | None = None

    @property
    def profile(self) -> str:
        """The name of the profile."""
        return self.reference.summary.profile


@dataclass(frozen=True, eq=False)
class Conclusion:
    """The decision of a comparison or a sweep.

    Attributes:
        choices: one for each condition, in the order of the study.
        main: the one that is described: that of the current rates, unless the options differ only
            under another condition.
        leader: the option that leads under every condition, alone or in a tie; None if none does.
        best: the name of the option that is recommended without reservation, if any.
    """

    choices: Sequence[Choice]
    main: Choice
    leader: ComparedOption | None = None
    best: str | None = None

    @property
    def outcome(self) -> Outcome | Literal["depends"]:
        """The outcome under all conditions; it *depends* if their leaders differ."""
        if self.main.leader and not self.leader:
            return "depends"
        if self.best:
            return "best"

        is_local = any(choice.outcome != self.main.outcome for choice in self.choices)
        if self.main.outcome == "best" or (self.main.outcome == "tie" and is_local):
            return "ahead"
        return self.main.outcome

    @property
    def cautions(self) -> list[Caution]:
        """The cautions of the main choice, and each other profile in which nobody is on call."""
        others = [*each.cautions for each in self.choices if each.profile != self.main.profile]
        return [*self.main.cautions, *(each for each in others if each.kind == "unattended")]
