"""A few weighted application hosts must give the annual figures of all the hosts.

Both estimates stop after their first samples. They then consist of the same incidents, and differ
only by the weights and by the timers of the applications.
"""

from copy import deepcopy
from typing import Final
from unittest import mock

import sengu
from sengu.experiments.estimate.annual import incidents
from sengu.experiments.estimate.annual.estimator import ROUGH, summarise_table
from sengu.experiments.estimate.annual.integration import Integration
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.estimate.annual.sources import list_sources
from sengu.experiments.estimate.annual.weighting import find_weighting
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.results.margins import NEGLIGIBLE
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.spec.fleet import MIN_CLASS, find_fleet
from sengu.models.assembly.design.design import DesignSpec
from tests.support.generated_designs import Block
from tests.validation.campaign.cases import (
    Case,
    Disagreement,
    Figures,
    forget_incidents,
    read_profile,
)
from tests.validation.campaign.sampling import CONFIRMING_TRIALS
from tests.validation.campaign.symmetry import find_difference

_CLOSE: Final = 0.1
_FAULTS: Final = 4
_NEGLIGIBLE: Final = {metric.harm: amount for metric, amount in NEGLIGIBLE.items()} | {
    "risk": 0.001
}
_PARTIAL: Final = ("zone-outage", "zone-network")


def check_weighted(case: Case) -> Figures:
    """Compare the four headline figures with and without weights, if the design allows them."""
    setup = Setup(case.load(scale_out(case)).spec, _choose_profile(case).spec, case.seed)
    if find_weighting(setup) is None:
        return {}
    _check_trials(case, setup.design)
    try:
        weighted, unweighted_causes = _estimate(setup)
        forget_incidents()
        with mock.patch.object(incidents, "find_weighting", return_value=None):
            full, _ = _estimate(setup)
    except incidents.NotIntegrable:
        return {}
    figures: Figures = {name: [weighted[name].estimate, full[name].estimate] for name in full}
    figures["recoveries"] = sorted(unweighted_causes)
    if wrong := [name for name in full if not _agree(weighted[name], full[name], name)]:
        details = (f"{name}: {weighted[name]}, but {full[name]} with all hosts" for name in wrong)
        raise Disagreement("a figure differs", "; ".join(details), figures)
    return figures


def _check_trials(case: Case, design: DesignSpec) -> None:
    """Compare some rows of the fault table with their trials in the full design."""
    fleet = find_fleet(design)
    assert fleet is not None
    faults = possible_faults(design, REPAIRED_NS)
    own = [fault for fault in faults if not fleet.find_hosts(fault.script[0].target)]
    for fault in case.shuffled("faults", own)[:_FAULTS]:
        if find_difference(design, [fault], case.seed, 1) and (
            difference := find_difference(design, [fault], case.seed, CONFIRMING_TRIALS)
        ):
            raise Disagreement("a trial differs", difference)


def scale_out(case: Case) -> Block:
    """Give the first application a large class of hosts at each of up to two sites."""
    design = deepcopy(case.document)
    name, application = next(iter(design["applications"].items()))
    for site in case.shuffled("sites", sorted({*design["hosts"].values()}))[:2]:
        count = case.stream(f"class {site}").between(MIN_CLASS, 3 * MIN_CLASS)
        hosts = [f"{name}-{site}-{number}" for number in range(count)]
        design["hosts"] |= dict.fromkeys(hosts, site)
        application["instances"] = [*application["instances"], *hosts]
    return design


def _choose_profile(case: Case) -> sengu.Profile:
    """Return a few causes of a shipped profile, and a fault that hits part of a site."""
    if case.thorough:
        return case.profile()
    document, partial = read_profile(case.profile().name), _PARTIAL[case.seed % 2]
    faults = {cause: document["faults"][cause] for cause in case.short_profile().spec.faults}
    faults[partial] = read_profile("evidence-2026")["faults"][partial]
    return sengu.profile(document | {"faults": faults})


def _estimate(setup: Setup) -> tuple[dict[str, Interval], frozenset[str]]:
    sources = list_sources(setup.design, setup.profile)
    integration = Integration(setup.design, setup.profile, sources, setup.seed)
    integration.run(ROUGH._replace(max_events=1), lambda share: None)
    year = summarise_table(integration.table(), sources, setup.seed, rough=True)
    figures = {metric.harm: year.interval_of(metric) for metric in NEGLIGIBLE}
    figures["risk"] = year.risk()
    return figures, integration.unweighted


def _agree(weighted: Interval, full: Interval, name: str) -> bool:
    difference = abs(weighted.estimate - full.estimate)
    return difference <= _CLOSE * full.estimate + _NEGLIGIBLE[name]
