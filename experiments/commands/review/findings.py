"""A finding on the review page, with the same sentence and share wherever it appears."""

from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.finding_wording import list_details
from sengu.experiments.assessment.incidents.annual_share import list_headline_shares
from sengu.experiments.assessment.verdict.outcome_wording import has_several_masters
from sengu.experiments.phrases import join_words, lowercase_first
from sengu.experiments.text.advice.brief_findings import summarise_finding
from sengu.models.assembly.design.design import DesignSpec


def summarise(finding: Finding, design: DesignSpec) -> str:
    """Return the harm, its share and an example, with any moved master that the example needs."""
    text = summarise_finding(finding, design)
    if finding.reason and finding.placement.moves and not finding.occurs_as_designed:
        text += f", {finding.placement.describe(names_stores=has_several_masters(design))}"
    return f"{text}."


def list_facts(finding: Finding) -> list[tuple[str, str]]:
    """Return the lines below the summary. Every share is that of all the finding's faults."""
    details = list_details(finding, with_shares=False)
    annual = finding.annual
    if annual is None:
        return [("Example", lowercase_first(finding.heading)), *details]

    facts = [("Main fault", f"{annual.faults}: {annual.cost}.")]
    _, *other_shares = list_headline_shares(finding.shares)
    if other_shares and not finding.loses_all_data:  # Then the summary names the lost writes.
        facts.insert(0, ("It also causes", f"{join_words(other_shares)}."))
    return [*facts, *details]
