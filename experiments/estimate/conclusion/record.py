"""The record of a decision between designs, or between the values of a sweep.

An *option* is a design or a row of a sweep. Every difference counts from the *reference*: the first
design, or the row with the current values, or else the first row. A *condition* is a profile, or a
value of each swept rate. Nobody chooses a condition, so options are compared only within one.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Literal, NamedTuple

from sengu.experiments.estimate.analysis.sweep.record import SweepRecord, is_harm
from sengu.experiments.estimate.analysis.verdict import SignTestCounts
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.metrics import Metric
from sengu.experiments.results.statistics.interval import Interval

if TYPE_CHECKING:
    from sengu.experiments.estimate.decisions.recommendation import Recommendation

Outcome = Literal["best", "ahead", "trade-off", "tie", "too few years", "effect", "no effect"]
"""The result of comparing the leader with the other options.

It dominates them all; or it only leads; or it and a rival each have an advantage; or no contender
has one. The last three have no leader. An *effect* is a difference where nothing can be chosen,
because only rates vary, or because a sweep's sample is too small to rank its rows.
"""

CautionKind = Literal[
    "hypothetical", "unattended", "unpunished", "small", "stuck", "guessed", "uncertain"
]


@dataclass(frozen=True, eq=False)
class Option:
    """A design, or a row of a sweep.

    Attributes:
        name: its name in the study.
        values: a row's labels, without those of its condition; empty for a design.
        is_current: whether a row has the values of the unchanged design or profile.
        hypothetical: the paths of its settings that no real program offers, with that program.
        fatal_hosts: the hosts after whose death users stay down.
        leaves_users_down: whether another option survives one of those deaths.
    """

    name: str
    values: Mapping[str, str] = field(default_factory=dict)
    is_current: bool = False
    hypothetical: Mapping[str, str] = field(default_factory=dict)
    fatal_hosts: Sequence[str] = ()
    leaves_users_down: bool = False

    @property
    def key(self) -> object:
        """The identifier of the option, which is the same under every condition."""
        return tuple(self.values.items()) or self.name


class Change(NamedTuple):
    """A difference in one metric.

    Attributes:
        before, after: the estimates; None for an outage that outlasts its trials.
        amounts: a format in which the two differ.
        years: the sign test of paired years, if only that is significant.
        decides: False for more split brain that has no victims, and so outweighs no gain.
    """

    metric: Metric
    before: Interval | None
    after: Interval | None
    is_rise: bool
    amounts: AmountFormat
    years: SignTestCounts | None = None
    decides: bool = True


class Step(NamedTuple):
    """The differences between the reference, ``start``, and another option.

    Attributes:
        changes: the clear ones, the most harmful first.
        doubts: the costs that are large, but not significant.
        written: the time with writes to both masters, beside split brain that does not decide.
        hosts, sites: how many more the option needs; negative if it needs fewer.
        fatal: the hosts and sites whose loss leaves users down only with the option.
        survived: those whose loss does so only with the reference.
    """

    start: Option
    end: Option
    changes: Sequence[Change] = ()
    doubts: Sequence[Change] = ()
    written: Change | None = None
    hosts: int = 0
    sites: int = 0
    fatal: Sequence[Loss] = ()
    survived: Sequence[Loss] = ()

    @property
    def gains(self) -> list[Change]:
        """The harms that clearly fall."""
        return [each for each in self.changes if is_harm(each.metric) and not each.is_rise]

    @property
    def costs(self) -> list[Change]:
        """The harms that clearly rise."""
        return [each for each in self.changes if is_harm(each.metric) and each.is_rise]

    @property
    def is_notable(self) -> bool:
        """Whether anything differs."""
        return any((self.changes, self.doubts, self.hosts, self.sites, self.fatal, self.survived))


class Loss(NamedTuple):
    """The loss of a host or of a site."""

    kind: Literal["host", "site"]
    name: str


class Rival(NamedTuple):
    """The other side of a trade-off.

    Attributes:
        advantage: the metric in which it beats the leader.
        disadvantage: that in which the leader beats it; None if it only loses a failover.
    """

    option: Option
    advantage: Metric
    disadvantage: Metric | None


class Caution(NamedTuple):
    """A reason not to rely on the figures of an option.

    Attributes:
        kind: it has a setting that no program offers; nobody is on call; it reacts faster, under
            a profile that cannot punish that; its gain is small; most of its gain comes from
            clients that are stuck on an old master, or from guessed rates; or rates are uncertain.
        option: the option that it concerns.
        rival: the option over which that one gains.
        names: the profile without operators, or the guessed faults.
        settings: the hypothetical settings of all options, as in `Option`.
        downtime: the range of the annual downtime under uncertain rates.
    """

    kind: CautionKind
    option: Option
    rival: Option | None = None
    names: Sequence[str] = ()
    settings: Mapping[str, str] = {}
    downtime: Interval | None = None


@dataclass(frozen=True, eq=False)
class Choice:
    """The decision under one condition.

    Attributes:
        rates: the labels of the swept rates, if settings are swept too.
        options: all of them, the reference first.
        leader: the option to choose, if there is one.
        step: that to the leader; if the reference leads, to its nearest rival. Without a leader,
            the largest effect.
        equals: the options that are as good as the leader.
        rival: the other side of a trade-off.
        unsafe: the contenders that do not lead, because they lose a failover.
        ruled_out: the options that another one dominates.
        sturdiest: the tied options that survive more losses than the others, on no more hardware.
        advice: the pairwise evidence.
    """

    outcome: Outcome
    profile: str
    rates: Mapping[str, str]
    options: Sequence[Option]
    leader: Option | None = None
    step: Step | None = None
    equals: Sequence[Option] = ()
    rival: Rival | None = None
    unsafe: Sequence[Option] = ()
    ruled_out: Sequence[Option] = ()
    sturdiest: Sequence[Option] = ()
    cautions: Sequence[Caution] = ()
    advice: Recommendation | None = None

    @property
    def reference(self) -> Option:
        """The option from which every difference counts."""
        return self.options[0]


@dataclass(frozen=True, eq=False)
class Conclusion:
    """The decision of a comparison or a sweep.

    Attributes:
        choices: one for each condition, in the order of the study.
        main: the one that is described: that of the current rates, unless the options differ only
            under another condition.
        leader: the option that leads under every condition, alone or in a tie; None if none does.
        best: the name of the option that is recommended without reservation, if any.
        bounds: the largest relative change that a sweep's rows may have in the downtime and in that
            of a bad year, where no row changes it clearly.
        only_rates: whether a sweep varies no setting, so that there is nothing to choose.
        only_shape: whether it varies only the shape of a distribution, at the same mean.
        sweep: the marks of a sweep's table; None for designs.
    """

    choices: Sequence[Choice]
    main: Choice
    leader: Option | None = None
    best: str | None = None
    bounds: Mapping[Metric, float] = field(default_factory=dict)
    only_rates: bool = False
    only_shape: bool = False
    sweep: SweepRecord | None = None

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
        others = [choice for choice in self.choices if choice.profile != self.main.profile]
        unattended = [
            each for other in others for each in other.cautions if each.kind == "unattended"
        ]
        return [*self.main.cautions, *unattended]
