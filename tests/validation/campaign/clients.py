"""Skipped retries and omitted routes between clients must not change the harm of an incident."""

from typing import Final
from unittest.mock import patch

import numpy as np

from tests.validation.campaign.cases import Case, Disagreement, Figures
lazy import sengu
lazy from sengu.experiments.estimate.annual.harm import harm_names
lazy from sengu.experiments.estimate.annual.incidents import (
    History,
    Incident,
    Outcome,
    read_outline,
    release_worlds,
    simulate,
)
lazy from sengu.experiments.estimate.annual.sampling import Injection
lazy from sengu.experiments.estimate.annual.setup import Setup
lazy from sengu.experiments.estimate.annual.sources import list_sources

_INCIDENTS: Final = 8
_FAULTS: Final = {
    "stall": {"fault": "disk-stall", "on": "hosts", "mtbf": "1y", "mttr": "2min"},
    "crash": {"fault": "down", "on": "hosts", "mtbf": "1y", "mttr": "2min"},
    "cut-off": {"fault": "isolate", "on": "hosts", "mtbf": "1y", "mttr": "2min"},
}


def check_clients(case: Case) -> Figures:
    """Compare a stalled disk and a second fault, with and without `enable_shortcuts`.

    The imports are local, so that the other rows also run on releases without these modules.
    """
    design = case.load().spec
    people = {"acknowledge": "1min", "restart": "1min", "manual-failover": "3min"}
    profile = sengu.profile({"faults": _FAULTS, "people": people}).spec
    setup = Setup(design, profile, case.seed)
    hosts = [program.host for program in design.programs() if program.system.stores_data]
    sources = case.shuffled("sources", list_sources(design, profile))
    stream = case.stream("incidents")
    incidents = []
    for nonce, source in enumerate(sources[:_INCIDENTS]):
        first = Injection(f"stall {hosts[nonce % len(hosts)]}", stream.uniform_at(nonce), (), nonce)
        second = stream.between(0, 200 * 10**9), Injection(source.name, 0.5, (), nonce)
        incidents.append(Incident(setup, None, History(0), first, second))

    names = np.array(harm_names(tuple(read_outline(setup, None).write_rates)))
    identical = 0
    for incident, fast, slow in zip(incidents, *simulate_both_ways(incidents), strict=True):
        differs = ~np.isclose(fast.harm, slow.harm, atol=0.001)
        if differs.any() or fast.state != slow.state:
            harms = f"{names[differs]} are {fast.harm[differs]}, not {slow.harm[differs]}"
            raise Disagreement("a shortcut changes an incident", f"{incident.injections}: {harms}")
        identical += np.array_equal(fast.harm, slow.harm)
    return {"trials": len(incidents), "identical": identical}


@patch("sengu.models.application.pool.MAX_FUTILE_TIMEOUTS", 10**9)
def simulate_both_ways(incidents: list[Incident]) -> tuple[list[Outcome], list[Outcome]]:
    """Return the outcomes with the shortcuts, and those with every retry and route."""
    release_worlds()
    with patch("sengu.experiments.estimate.annual.incidents.enable_shortcuts", lambda run: None):
        slow = [simulate(incident) for incident in incidents]
    release_worlds()
    return [simulate(incident) for incident in incidents], slow
