"""``python -m tests.benchmarks.size``: how cost scales with hosts that a fault does not affect.

For each size, a separate process builds the world and reports the build time, the memory, and the
events caused by one fault. A system has Redis, Sentinel and an application on every host, and is
independent of the others. There are three layouts: one 5-host system plus ``idle`` hosts, many
5-host systems (``fives``), and 20 systems of equal size (``twenty``). Event counts do not depend on
the machine.
"""

import argparse
import json
import resource
import subprocess
import sys
import time
from collections.abc import Sequence
from typing import Final

from sengu.experiments.simulation.trials.fault_script import parse_fault
from sengu.experiments.simulation.trials.trial import TrialConfig, list_targets, run_trial
from sengu.experiments.spec.load import parse_spec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import NS_PER_S

SIZES: Final = (5, 50, 500, 1000)
SMALL: Final = 5
"""The hosts per system, except in the ``twenty`` layout."""
KINDS: Final = ("idle", "fives", "twenty")
UNTIL_NS: Final = 600 * NS_PER_S
FAULT: Final = "kill redis@h0 at 60s"


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark and print the results. Always returns 0."""
    parser = argparse.ArgumentParser(prog="size", description="Build time, memory and events.")
    parser.add_argument("--hosts", type=int, nargs="+", default=SIZES)
    parser.add_argument("--one", choices=KINDS, help=argparse.SUPPRESS)
    options = parser.parse_args(arguments)
    if options.one:
        print(json.dumps(measured(options.one, options.hosts[0])))
        return 0
    print(f"{'hosts':>6}  {'':6}  {'build, s':>8}  {'memory, MB':>10}  {'events/fault':>14}")
    for kind in KINDS:
        for hosts in options.hosts:
            command = [sys.executable, "-m", "tests.benchmarks.size", "--one", kind, "--hosts"]
            process = subprocess.run(
                [*command, str(hosts)], check=True, capture_output=True, text=True
            )
            build_s, memory_mb, events = json.loads(process.stdout)
            print(f"{hosts:>6}  {kind:6}  {build_s:>8.2f}  {memory_mb:>10.0f}  {events:>14}")
    return 0


def measured(kind: str, hosts: int) -> tuple[float, float, int]:
    """Return the CPU seconds to build the world, the peak memory in MB, and a fault's events."""
    design = parse_spec(make_design_text(kind, hosts), "size.yaml", DesignSpec)
    started_s = time.process_time()
    names = list_targets(design)
    build_s = time.process_time() - started_s
    memory_mb = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024
    events = [
        run_trial(TrialConfig(design, faults, UNTIL_NS)).world.kernel.events
        for faults in ((parse_fault(FAULT, names),), ())
    ]
    return build_s, memory_mb, events[0] - events[1]


def make_design_text(kind: str, hosts: int) -> str:
    """Return a design with ``hosts`` hosts; a small ``twenty`` layout has fewer than 20 systems."""
    size = max(SMALL, hosts // 20) if kind == "twenty" else SMALL
    number_of_systems = 1 if kind == "idle" else hosts // size
    systems = {
        f"g{number}": [f"h{number * size + index}" for index in range(size)]
        for number in range(number_of_systems)
    }
    stores = {
        name: {"master": members[0], "replicas": members[1:3], "restart": "30s"}
        for name, members in systems.items()
    }
    sentinels = {
        name: {
            "quorum": 2,
            "processes": {f"{name}s{index}": host for index, host in enumerate(members[:3])},
            "restart": None,
        }
        for name, members in systems.items()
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
            "instances": {f"{name}a{index}": host for index, host in enumerate(members)},
            "stores": {name: pool},
            "restart": None,
        }
        for name, members in systems.items()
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
