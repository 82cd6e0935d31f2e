"""Put a finding into words: its heading, its labelled details, and its advice."""

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.assessment.incidents.annual_share import AnnualShare, describe_shares
from sengu.experiments.outcomes.clauses import describe_any
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.result_words import name_affected_users
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.phrases import capitalise_first, join_words, lowercase_first
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.models.base.stores.cause import Cause
from sengu.sim.clock import to_seconds

if TYPE_CHECKING:
    from sengu.experiments.assessment.findings.finding import Finding

NOT_IDENTIFIED: Final = "not identified"
IDLE_SPLIT: Final = "Clients rarely write to both masters."

_HARM_NAMES: Final[Mapping[HarmKind, str]] = {
    "split brain": "Two masters",
    "lost writes": "Writes are lost",
    "outage": "Users are down",
    "lost redundancy": "Redundancy is lost",
}


class StoreCause(NamedTuple):
    """A mechanism as a clause, and the stores that it harms if the design has several."""

    stores: str
    text: str


def name_harm(finding: Finding) -> str:
    """Return the harm in a few words, such as ``Two masters for up to 10 s``."""
    if finding.loses_all_data:
        return "All data is lost"

    name = _HARM_NAMES[finding.harm]
    if finding.harm == "outage" and finding.reason:
        name = f"{capitalise_first(name_affected_users(summarise(finding.outcome)))} are down"
    if not finding.is_brief:
        return name
    if finding.harm == "outage":
        return f"{name} briefly"
    return f"{name} for up to {format_seconds(finding.greatest_amount)}"


def describe_heading(finding: Finding) -> str:
    """Return a sentence with the annual share and amount; without a rate, with the effect."""
    annual = finding.annual
    if annual is None:
        return f"{finding.when}, {finding.effect} ({finding.origin})."

    is_only_downtime = annual.amounts.keys() == {"outage"}
    amounts = annual.text if is_only_downtime else f"{annual.share}, {annual.cost}"
    return f"{capitalise_first(annual.faults)}: {amounts}."


def list_details(finding: Finding, *, with_shares: bool = True) -> list[tuple[str, str]]:
    """Return the lines below the heading, each as a label and a text.

    ``with_shares``: each further fault has its part of the annual figures.
    """
    details = []
    if finding.annual and finding.reason:
        details.append(_describe_example(finding, finding.annual))

    details += list_explanations(finding)

    other_faults = [
        f"{name} ({describe_shares(shares)})" if with_shares else name
        for name, shares in finding.other_faults.items()
    ]
    if other_faults:
        details.append(("Same cause", f"{join_words(other_faults)}."))

    loss = finding.fatal_loss
    if loss and not finding.has_example_of(loss):
        details.append(("Not survived", lowercase_first(loss.title)))
    return details


def _describe_example(finding: Finding, annual: AnnualShare) -> tuple[str, str]:
    """Return a label and the trial's effect, with its fault unless the heading states that."""
    mode = finding.outcome.mode
    if finding.is_pair:
        delay_s = to_seconds(mode.script[-1].at_ns - mode.script[0].at_ns)
        label = f"Example, {format_seconds(delay_s)} apart"
        return label, f"{lowercase_first(finding.when)}, {finding.effect}."

    label = "Example"
    if mode.lasts_ns:
        label += f", lasting {format_seconds(to_seconds(mode.lasts_ns))}"

    heading_has_fault = annual.event == describe_any(mode.faults[:1])
    if heading_has_fault and not finding.placement.moves:
        return label, f"{finding.effect}."

    # The label already gives the duration.
    when = finding.untimed_when or finding.when
    return label, f"{lowercase_first(when)}, {finding.effect}."


def list_explanations(finding: Finding) -> list[tuple[str, str]]:
    """Return the causes, each as a label and a text. Remarks on the finding follow the last."""
    explanations = _list_causes(finding)
    label, text = explanations.pop()

    if finding.is_idle_split:
        text += f" {IDLE_SPLIT}"
    if finding.is_shared_limit and finding.annual:
        text += " Even sound designs have this limit."
    elif finding.is_shared_limit:
        text += f" {_describe_limit(finding)}"
    if finding.assumed:
        text += " It affects only assumed hosts."

    return [*explanations, (label, text)]


def describe_cause(finding: Finding) -> str:
    """Return the mechanism as a sentence, with the options that are shown to cause it."""
    return f"{_describe_mechanism(finding, finding.known_cause)}."


def _describe_mechanism(finding: Finding, cause: Cause) -> str:
    return cause.describe(_list_blamed_settings(finding)) or NOT_IDENTIFIED


def list_store_causes(finding: Finding, *, brief: bool = False) -> list[StoreCause]:
    """Return the cause for each blocked data store, and each further blocker.

    ``brief`` omits what leads up to each cause.
    """
    cause = _shorten(finding.known_cause, finding.harm) if brief else finding.known_cause
    factors = cause.describe_factors(_list_blamed_settings(finding))
    if not factors:
        return [StoreCause(_name_sole_store(finding), _describe_mechanism(finding, cause))]

    has_several = finding.outcome.several_stores
    return [StoreCause(stores if has_several else "", text) for stores, text in factors]


def _shorten(cause: Cause, harm: HarmKind) -> Cause:
    """Return an outage from its longest stage on, or the safeguard against a split brain.

    The last stage of an outage always stays, since it outlasts the trial. A master that restarts
    needs another safeguard, so that cause stays whole.
    """
    if cause.factors:
        factors = [factor._replace(cause=_shorten(factor.cause, harm)) for factor in cause.factors]
        return cause._replace(factors=tuple(factors))
    if cause.option or "restarted-master" in cause.kinds:
        return cause
    if harm == "split brain":
        return cause.root

    last_stage = cause.details[-1] if cause.ends_with_longest else cause
    return last_stage if isinstance(last_stage, Cause) else cause


def _list_causes(finding: Finding) -> list[tuple[str, str]]:
    """Return a label and a sentence for each of `list_store_causes`."""
    causes: list[tuple[str, str]] = []
    for stores, text in list_store_causes(finding):
        if stores:
            label = f"Cause for {stores}"
        elif causes:
            label = "Also"
        else:
            label = "Cause"
        causes.append((label, f"{text}."))
    return causes


def _name_sole_store(finding: Finding) -> str:
    """Return the harmed store, if it is the only one among several; otherwise ""."""
    if not finding.known_cause or finding.harm == "lost redundancy":
        return ""

    if finding.incident:
        return name_together(finding.incident.stores, finding.outcome)

    worst_trial = finding.outcome.trial_of(finding.harm)
    return name_together(worst_trial.stores_of(finding.harm), finding.outcome)


def name_together(stores: Iterable[str], outcome: FaultOutcome) -> str:
    """Return the one name that sets data stores apart from the design's others; otherwise "".

    Several shards of one cluster have the name of the cluster.
    """
    names = set(stores)
    if len(names) == 1 and outcome.several_stores:
        return names.pop()

    used_names = {outcome.used_store_of.get(name, name) for name in names}
    has_others = len(set(outcome.used_store_of.values())) > 1
    if len(used_names) == 1 and has_others:
        return used_names.pop()
    return ""


def _list_blamed_settings(finding: Finding) -> dict[str, tuple[str, ...]]:
    """Return the blamed options that the cause does not name itself, each with its stores."""
    named_options = {finding.reason.root.option}
    named_options.update(factor.cause.root.option for factor in finding.reason.factors)

    stores_by_label: dict[str, tuple[str, ...]] = {}
    for option in finding.blamed:
        if option.key not in named_options:
            stores_by_label[option.label] = stores_by_label.get(option.label, ()) + option.stores
    return stores_by_label


def _describe_limit(finding: Finding) -> str:
    """Say that sound designs share a weakness, and why, unless its cause already says that."""
    if finding.inherent in describe_cause(finding):
        return "Even sound designs have this limit."
    return f"Even sound designs have this limit: {finding.inherent}."
