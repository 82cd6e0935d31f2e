"""``python -m tests.benchmarks.size``: what hosts cost that have nothing to do with a fault.

For each size a process of its own builds the world and says how long that took, how much memory it
needs, and how many events follow from one fault. A system has Redis, Sentinel and an application on
every host, and knows nothing of the others. Beside one of 5 hosts there are ``idle`` hosts that run
nothing, or others of its size (``fives``); or there are 20 systems of equal size (``twenty``). The
counts of events do not depend on the machine.
"""

from __future__ import annotations

import argparse
import json
import resource
import subprocess
import sys
import time
from collections.abc import Sequence
from typing import Final

from sengu.experiments.simulation.trials.fault_script import parse_fault
from sengu.experiments.simulation.trials.trial import TrialConfig, names_of, run_trial
from sengu.experiments.spec.load import parse_spec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import NS_PER_S

SIZES: Final = (5, 50, 500, 1000)
SMALL: Final = 5
"""The hosts of a system, unless there are twenty."""
KINDS: Final = ("idle", "fives", "twenty")
UNTIL_NS: Final = 600 * NS_PER_S
FAULT: Final = "kill redis@h0 at 60s"


def main(arguments: Sequence[str] | None = None) -> int:
    """Measure and print; returns the exit code 0, as a machine's speed is no failure."""
    parser = argparse.ArgumentParser(prog="size", description="Build time, memory and events.")
    parser.add_argument("--hosts", type=int, nargs="+", default=SIZES)
    parser.add_argument("--one", choices=KINDS, help=argparse.SUPPRESS)
    given = parser.parse_args(arguments)
    if given.one:
        print(json.dumps(measured(given.one, given.hosts[0])))
        return 0
    print(f"{'hosts':>6}  {'':6}  {'build, s':>8}  {'memory, MB':>10}  {'events a fault':>14}")
    for kind in KINDS:
        for hosts in given.hosts:
            words = [sys.executable, "-m", "tests.benchmarks.size", "--one", kind, "--hosts"]
            done = subprocess.run([*words, str(hosts)], check=True, capture_output=True, text=True)
            build_s, memory_mb, events = json.loads(done.stdout)
            print(f"{hosts:>6}  {kind:6}  {build_s:>8.2f}  {memory_mb:>10.0f}  {events:>14}")
    return 0


def measured(kind: str, hosts: int) -> tuple[float, float, int]:
    """CPU seconds to build the world, the most memory so far in MB, and the events of a fault."""
    design = parse_spec(design_text(kind, hosts), "size.yaml", DesignSpec)
    started_s = time.process_time()
    names = names_of(design)
    build_s = time.process_time() - started_s
    memory_mb = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024
    events = [
        run_trial(TrialConfig(design, faults, UNTIL_NS)).world.kernel.events
        for faults in ((parse_fault(FAULT, names),), ())
    ]
    return build_s, memory_mb, events[0] - events[1]


def design_text(kind: str, hosts: int) -> str:
    """A design of so many hosts; with few of them, twenty systems are as many as there can be."""
    size = max(SMALL, hosts // 20) if kind == "twenty" else SMALL
    number_of_systems = 1 if kind == "idle" else hosts // size
    systems = {
        f"g{number}": [f"h{number * size + place}" for place in range(size)]
        for number in range(number_of_systems)
    }
    stores = {
        name: {"master": here[0], "replicas": here[1:3], "restart": "30s"}
        for name, here in systems.items()
    }
    sentinels = {
        name: {
            "quorum": 2,
            "processes": {f"{name}s{place}": host for place, host in enumerate(here[:3])},
        }
        for name, here in systems.items()
    }
    pool = {
        "resolver": "sentinel",
        "write-rate": "1/s",
        "connect-timeout": "1s",
        "read-timeout": "1s",
        "retry-interval": "1s",
    }
    applications = {
        f"{name}-app": {
            "instances": {f"{name}a{place}": host for place, host in enumerate(here)},
            "stores": {name: pool},
        }
        for name, here in systems.items()
    }
    design = {
        "title": f"{hosts} hosts",
        "hosts": {f"h{number}": {"site": "lan", "boot": "30s"} for number in range(hosts)},
        "network": {"within-site": "0.1ms"},
        "redis": stores,
        "sentinel": sentinels,
        "applications": applications,
    }
    return json.dumps(design)


if __name__ == "__main__":
    sys.exit(main())
