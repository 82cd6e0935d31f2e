"""CPU time of five incidents on 100 hosts with two data stores, without weighted hosts.

To time another version, run this file with that version's directory as ``PYTHONPATH``.
"""

import json
from time import process_time
from typing import Final

import sengu
from sengu.experiments.estimate.annual.incidents import History, Incident, simulate
from sengu.experiments.estimate.annual.sampling import Injection
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.estimate.annual.sources import list_sources
from sengu.experiments.simulation.recording.garbage import collect_between_runs
from tests.benchmarks.stores import build_service

FAULTS: Final = (
    "application-crash",
    "host-crash s1a",
    "host-crash s2a",
    "zone-cut",
    "zone-network",
)
TRIALS: Final = 3


def main() -> None:
    """Print the mean time of each fault; building the world is not timed."""
    collect_between_runs()
    design = sengu.parse_design(json.dumps(build_service(2, 100))).spec
    profile = sengu.profile("evidence-2026").spec
    setup = Setup(design, profile, 0)
    sources = list_sources(design, profile)
    for fault in FAULTS:
        source = next(source for source in sources if source.name.startswith(fault))
        injection = Injection(source.name, 0.7 if source.duration else None, (), 1)
        incident = Incident(setup, None, History(0), injection, needs_all_hosts=True)
        simulate(incident)
        started_s = process_time()
        for _ in range(TRIALS):
            simulate(incident)
        print(f"{fault:20}{1000 * (process_time() - started_s) / TRIALS:5.0f} ms")


if __name__ == "__main__":
    main()
