"""Combine some annual incidents with the trial that reproduces them, and describe the result."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from functools import partial
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.findings.harm_rules import is_lost_by_split_brain
from sengu.experiments.assessment.findings.weaknesses import explain_inherent
from sengu.experiments.assessment.incidents.annual_share import AnnualShare
from sengu.experiments.assessment.incidents.examples import Example, find_spec, is_lost_after_trial
from sengu.experiments.assessment.incidents.harm_groups import METRIC_OF_HARM
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.outcomes.clauses import describe_any, label_faults
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.rates import RARE_PER_YEAR
from sengu.experiments.phrases import join_first
from sengu.experiments.results.wording import cause_label, formatter_for
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.stores.cause import NO_CAUSE

_MEAN_EFFECTS: Final[Mapping[HarmKind, str]] = {
    "outage": "users are down for {} on average",
    "split brain": "two masters are writable for {} on average",
    "lost writes": "{} acknowledged writes are lost on average",
}


class Explanation(NamedTuple):
    """Some annual incidents, a trial that reproduces one of them, and the finding of both.

    ``repeats`` are the incidents of other faults with the same cause.
    """

    annual: AnnualShare
    example: Example
    finding: Finding
    repeats: tuple[AnnualShare, ...] = ()

    @property
    def harm(self) -> HarmKind:
        """The harm of its incidents. Its finding may name the split brain behind lost writes."""
        return self.annual.group.harm

    @property
    def priority(self) -> tuple[bool, bool, bool]:
        """A sort key that is greater for the example to keep."""
        return self.example.is_required, self.example.shows_harm, self.finding.is_flaw


def build_explanation(
    annual: AnnualShare, example: Example, evaluator: FixEvaluator
) -> Explanation:
    """Return some annual incidents as a finding, with the effect and the cause of an example."""
    annual = _describe_events(annual, evaluator)

    if example.shows_harm:
        finding = _build_from_trial(annual, example, evaluator)
    else:
        finding = _build_from_estimate(annual, example, evaluator.design.spec)
    return Explanation(annual=annual, example=example, finding=finding)


def _build_from_trial(annual: AnnualShare, example: Example, evaluator: FixEvaluator) -> Finding:
    """Return the finding of incidents whose harm the example shows."""
    design = evaluator.design.spec
    outcome = example.outcome
    mode = outcome.mode

    harm = annual.group.harm
    is_split_loss = is_lost_by_split_brain(outcome) or is_lost_after_trial(outcome, annual.group)
    if harm == "lost writes" and is_split_loss:
        harm = "split brain"  # It includes the writes that it loses.

    has_own_duration = mode.lasts_ns not in (0, evaluator.variants.lasts_ns)
    with_duration = has_own_duration and len(mode.faults) == 1
    finding = describe_harm(outcome, harm, design, example.placement, with_duration=with_duration)

    is_frequent = annual.per_year >= RARE_PER_YEAR
    rare_faults = () if is_frequent else (outcome.fault,)
    inherent = ""
    if not annual.group.pairs:
        inherent = explain_inherent(finding, design, is_frequent=is_frequent)
    return finding._replace(annual=annual, inherent=inherent, rare_faults=rare_faults)


def _build_from_estimate(annual: AnnualShare, example: Example, design: DesignSpec) -> Finding:
    """Return the finding of incidents that no trial reproduces. Its effect is their mean harm."""
    group = annual.group
    faults = " and then ".join(cause_label(cause) for cause in group.causes)
    format_amount = formatter_for(METRIC_OF_HARM[group.harm])
    mean_harm = format_amount(group.amount / group.per_year)

    finding = describe_harm(example.outcome, group.harm, design, example.placement)
    return finding._replace(
        when=f"When {faults} occurs",
        effect=_MEAN_EFFECTS[group.harm].format(mean_harm),
        harm=example.incident.harm if example.incident else group.harm,
        reason=NO_CAUSE,
        incident=example.incident,
        annual=annual,
    )


def _describe_events(annual: AnnualShare, evaluator: FixEvaluator) -> AnnualShare:
    """Describe the profile's fault on all targets of a finding, whichever its example has."""
    describe = partial(describe_source, design=evaluator.design.spec, profile=evaluator.profile)
    sources = [group.source for group in annual.groups]
    event = describe(sources, annual.targets)

    if not annual.group.pairs:
        spec = find_spec(annual.group.source, evaluator)
        short_event = describe(sources, annual.targets, is_short=True)
        return annual._replace(
            event=event, short_event=short_event, kind=spec.fault if spec else ""
        )

    second_source = annual.group.pairs[0].second
    second_targets = {pair.second.target for group in annual.groups for pair in group.pairs}
    second_event = describe([second_source], sorted(second_targets))
    return annual._replace(event=event, second_event=second_event)


def describe_source(
    sources: Sequence[IncidentSource],
    targets: Sequence[str],
    design: DesignSpec,
    profile: ProfileSpec,
    *,
    is_short: bool = False,
) -> str:
    """Describe one fault or planned work of a profile, on any of some targets, as a clause."""
    # A site with one host would hide that the fault can affect only part of another.
    source = max(sources, key=lambda source: len(source.exposed_hosts))
    names = [*target.split(", ") for target in targets]

    entry = profile.faults.get(source.cause)
    if entry is None:
        return f"planned work on {join_first(names)}"

    # One entry may cut both single links and whole sites off.
    faults_by_kind = defaultdict[str, list[Fault]](list)
    for name in names:
        spec = entry.select_part(name, design.sites)
        faults_by_kind[spec.fault].append(Fault.resolve(spec.fault, name, list_targets(design)))

    clauses = []
    for kind, faults in sorted(faults_by_kind.items(), reverse=True):
        affects_several_at_once = len(names) > len(targets)
        if affects_several_at_once:
            described = [Fault(kind=kind, sort="group", names=tuple(names))]
        elif kind == "partition" and all(fault.target in design.sites for fault in faults):
            described = [fault._replace(sort="site") for fault in faults]
        else:
            described = faults

        if is_short and described[0].sort in ("pair", "host", "process"):
            clauses.append(label_faults(described, design))
        else:
            clauses.append(describe_any(described, is_partial=len(source.exposed_hosts) > 1))
    return ", or ".join(clauses)
