"""Rank changes on a sample of incidents, by successive halving.

A *race* has several rounds, or *heats*. All candidates are simulated on a few incidents, the better
ones on some more, and the finalists on all of them. The heats count only gains (the *gross* gain),
since another replica may yet remove the losses of a safeguard.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import Final, Literal, NamedTuple

from sengu.experiments.advice.search.incident_sample import draw_systematically
from sengu.experiments.advice.search.sample import HarmSample
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.candidates.errors import adds_error
from sengu.experiments.assessment.candidates.redundancy import (
    find_new_fatal_losses,
    list_redundant_variants,
)
from sengu.experiments.assessment.candidates.tiebreakers import lacks_vote
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.estimate.annual.harm import WEIGHTS_S, Floats
from sengu.experiments.estimate.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.results.margins import NEGLIGIBLE
from sengu.experiments.results.metrics import DOWNTIME
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import ProposedChange


class Heat(NamedTuple):
    """One round: the incidents to draw, and the candidates that advance."""

    incidents: int
    places: int


HEATS: Final = (Heat(incidents=6, places=8), Heat(incidents=14, places=5))
"""Heuristic: the rounds before the final."""

NEARLY: Final = 0.75
"""Heuristic: a change with this share of the best gain is nearly equal to the best."""

_MIN_SHARE_LEFT: Final = 0.1
MIN_GAIN_S: Final = NEGLIGIBLE[DOWNTIME]
"""Heuristic: a step must save this share of the avoidable harm that is left, and so much a year."""

Ineffective = set[tuple[Settings, object]]
"""Changes, each with a fault, a target and harms against which it has not helped."""


class Finalist(NamedTuple):
    """A change that has passed the heats.

    Attributes:
        gain_s: its gross gain a year in the last heat; once measured, its net gain in the sample.
        is_fragile: it makes the loss of a site fatal; known once it is completed.
        stage: "entered" after the heats; "completed" once it makes the loss of no host fatal;
            "measured" once it is simulated on all incidents.
        adds_error: it gives the design an error of `sengu check`; known once it is completed.
    """

    change: ProposedChange
    gain_s: float
    is_fragile: bool = False
    stage: Literal["entered", "completed", "measured"] = "entered"
    adds_error: bool = False

    @property
    def price(self) -> tuple[int, ...]:
        """A sort key that puts the cheapest change first. The gravest drawback leads the key."""
        change = self.change
        return (
            self.is_fragile,
            change.adds_site,
            len(change.new_hosts),
            change.needs_power_control,
            self.adds_error,
            bool(change.price or change.slower_ns),
        )


def choose(finalists: Sequence[Finalist]) -> Finalist:
    """Return the cheapest of the changes that are nearly equal to the best."""
    best_s = max(finalist.gain_s for finalist in finalists)
    near = [finalist for finalist in finalists if finalist.gain_s >= NEARLY * best_s]
    return min(near, key=lambda finalist: (finalist.price, -finalist.gain_s))


def select_avoidable(sample: HarmSample, design: DesignSpec, harms_s: Floats) -> Floats:
    """Return the harms of a sample, without the downtime while the design's only site is down."""
    if len(design.sites) > 1:
        return harms_s

    avoidable_s = harms_s.copy()
    column = list(WEIGHTS_S).index(DOWNTIME)
    for number, case in enumerate(sample.cases):
        if design.sites[0] in case.targets:
            avoidable_s[number, column] -= sample.priorities.downtime * sample.exposures_s[number]
    return avoidable_s.clip(min=0)


class Race:
    """The ranking of the candidates for one step. A new host must save ``host_price_s`` a year.

    Attributes:
        left_s: the weighted harm a year before the step.
    """

    def __init__(
        self,
        sample: HarmSample,
        evaluator: ChangedEvaluator,
        ineffective: Ineffective,
        host_price_s: float,
    ) -> None:
        self._sample = sample
        self._evaluator = evaluator
        self._ineffective = ineffective
        self._host_price_s = host_price_s
        self._harms_s = sample.measure(evaluator.settings)
        self._avoidable_s = select_avoidable(sample, evaluator.design.spec, self._harms_s)
        self._case_totals_s = self._harms_s.sum(axis=1)
        self.left_s = float(self._case_totals_s.sum())
        self._finalists: list[Finalist] = []

    def enter(self, changes: Iterable[ProposedChange]) -> None:
        """Run the heats of some candidates, and add those that pass to the finalists."""
        candidates = list(changes)
        for heat in HEATS:
            gains_s = self._run_heat(candidates, heat.incidents)
            ranked = sorted(gains_s, key=lambda change: -gains_s[change])
            candidates = ranked[: heat.places]

        self._finalists += [Finalist(change, gain_s=gains_s[change]) for change in candidates]

    def withdraw(self, finalist: Finalist) -> None:
        """Exclude a finalist from later results."""
        self._finalists.remove(finalist)

    def find_winner(self) -> Finalist | None:
        """Return the next change. Only the leader is simulated further (lazy evaluation)."""
        while self._finalists:
            leader = choose(self._finalists)
            if leader.stage == "measured":
                return leader

            # Advance the leader by one stage. It may drop out, or lose its lead.
            self.withdraw(leader)
            if leader.stage == "entered":
                self._finalists += self._complete(leader)
            else:
                gain_s = self.measure_gain_s(leader.change)
                if gain_s:
                    self._finalists.append(leader._replace(gain_s=gain_s, stage="measured"))
        return None

    def _run_heat(
        self, candidates: Sequence[ProposedChange], size: int
    ) -> dict[ProposedChange, float]:
        """Return the gross gain of each change that has one, on a few of the incidents."""
        evaluator = self._evaluator
        counts_of = {change: self._draw(change, size) for change in candidates}

        untried = {}
        for change in candidates:
            numbers = [
                number
                for number in counts_of[change]
                if self._identify(change, number) not in self._ineffective
            ]
            if numbers and not evaluator.is_undone_by(change):
                untried[change] = numbers

        evaluator.variants.preload([Scenario(change.settings) for change in untried])
        cases_of = {change: untried[change] for change in untried if self._is_allowed(change)}

        requests = {evaluator.add(change.settings): numbers for change, numbers in cases_of.items()}
        self._sample.replay(requests, evaluator.settings)

        gains_s: dict[ProposedChange, float] = {}
        for change, numbers in cases_of.items():
            gain_s = self._measure_gross_gain_s(change, numbers, counts_of[change])
            if gain_s:
                gains_s[change] = gain_s
            else:
                self._ineffective.update(self._identify(change, number) for number in numbers)
        return gains_s

    def _draw(self, change: ProposedChange, size: int) -> Counter[int]:
        """Draw incidents in proportion to the harm that a change could avoid."""
        weights_s = self._get_avoidable_s(change).sum(axis=1)
        return draw_systematically(weights_s, size) if weights_s.any() else Counter()

    def _get_avoidable_s(self, change: ProposedChange) -> Floats:
        return self._harms_s if change.adds_site else self._avoidable_s

    def _measure_gross_gain_s(
        self, change: ProposedChange, numbers: Sequence[int], counts: Counter[int]
    ) -> float:
        """Return the annual gain in those harms of a heat's incidents that a change reduces."""
        avoidable_s = self._get_avoidable_s(change)
        reductions_s = self._harms_s[numbers] - self._measure(change, numbers)
        saved_s = reductions_s.clip(min=0, max=avoidable_s[numbers])
        saved_shares = saved_s.sum(axis=1) / avoidable_s[numbers].sum(axis=1)

        # Each draw stands for an equal part of the avoidable harm.
        part_s = float(avoidable_s.sum()) / counts.total()
        gain_s = 0.0
        for number, saved_share in zip(numbers, saved_shares, strict=True):
            if saved_share >= ANNUAL_SHARE:
                gain_s += saved_share * counts[number] * part_s
        return gain_s

    def _identify(self, change: ProposedChange, number: int) -> tuple[Settings, object]:
        """Return a key of `Ineffective`. A change is retried if the target or the harms differ."""
        case = self._sample.cases[number]
        is_notable = self._harms_s[number] > ANNUAL_SHARE * self._case_totals_s[number]
        return change.settings, (case.sources, *is_notable.tolist())

    def _is_allowed(self, change: ProposedChange) -> bool:
        if self._evaluator.is_undone_by(change):
            return False
        return self._evaluator.variants.build(Scenario(change.settings)) is not None

    def _complete(self, finalist: Finalist) -> Iterator[Finalist]:
        """Yield the forms of a change that add no single point of failure."""
        evaluator = self._evaluator
        for variant in list_redundant_variants(evaluator, finalist.change, self._is_allowed):
            if variant != finalist.change and lacks_vote(evaluator, variant):
                continue
            fatal = find_new_fatal_losses(evaluator, variant, evaluator.design.spec.sites)
            yield Finalist(
                variant,
                finalist.gain_s,
                is_fragile=bool(fatal),
                stage="completed",
                adds_error=adds_error(evaluator, variant),
            )

    def _measure(self, change: ProposedChange, numbers: Sequence[int] | None = None) -> Floats:
        evaluator = self._evaluator
        return self._sample.measure(evaluator.add(change.settings), evaluator.settings, numbers)

    def measure_gain_s(self, change: ProposedChange) -> float:
        """Return the net gain of a change on all incidents; 0 if that is not worth a step."""
        gain_s = self.left_s - float(self._measure(change).sum())

        hosts = len(change.new_hosts)
        if change.adds_site:
            hosts += 1  # Heuristic: a site counts as a host.
        share_s = _MIN_SHARE_LEFT * float(self._get_avoidable_s(change).sum())
        required_s = max(MIN_GAIN_S, share_s, hosts * self._host_price_s)
        return gain_s if gain_s >= required_s else 0.0
