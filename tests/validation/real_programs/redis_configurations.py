"""The measured Redis Sentinel configurations, and the simulation of each.

Source: "Setup" and "Results" in the README of ``tests/fidelity/data/redis-real``; for
`OWN_CONFIGURATIONS`, the README of ``tests/fidelity/data/own``.
"""

from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

from sengu.experiments.commands.inject.instruments import DEFAULT_SETUP, MeasurementSetup
from sengu.experiments.commands.inject.milestones import milestones
from sengu.experiments.simulation.trials.event_log import Milestones
from sengu.experiments.simulation.trials.trial import Attach, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.catalogue import load_design
from sengu.sim.clock import from_seconds
from tests.support.shipped_specs import AS_MEASURED
from tests.validation.real_programs.redis_measurements import (
    DATA,
    OF_2015,
    OWN,
    Measured,
    make_info_phase_hook,
    make_restart_hook,
)


@dataclass(frozen=True)
class Configuration:
    """A configuration: its data (``table``), and the design, faults and setup that repeat it.

    ``restarts`` means that the harness restarted the old master some time after the switch.
    ``settled_briefly`` means that most clusters settled for 16 to 19 s, which restricts the phase
    of the 10 s INFO cycle; otherwise the phase is random, as in a simulated trial.
    """

    name: str
    table: str
    title: str
    design: str
    faults: tuple[str, ...]
    observed_s: float
    overrides: tuple[str, ...] = ()
    setup: MeasurementSetup = DEFAULT_SETUP
    restarts: bool = False
    settled_briefly: bool = False


_SLOW_WRITER: Final = "applications.app.stores.foo.write-rate=20/s"

CONFIGURATIONS: Final[dict[str, Configuration]] = {
    configuration.name: configuration
    for configuration in (
        Configuration(
            "C1",
            "C1_crash_da5",
            "3 hosts, the master's process killed, restarted after the switch",
            "sentinel-3-hosts",
            ("kill redis@a at 1s",),
            observed_s=31,
            # The writer that returns to the restarted master: 20 writes a second, with immediate
            # retries.
            overrides=(_SLOW_WRITER, "applications.app.stores.foo.retry-interval=50ms"),
            restarts=True,
            settled_briefly=True,
        ),
        Configuration(
            "C3",
            "C3_hostA_down",
            "2 hosts, the master's host down",
            "sentinel-2-hosts",
            ("down a at 1s",),
            observed_s=30,
            settled_briefly=True,
        ),
        Configuration(
            "C4",
            "C4_hostB_down",
            "2 hosts, the replica's host down; 20 s later the master's process killed",
            "sentinel-2-hosts",
            ("down b at 1s", "kill redis@a at 21s"),
            observed_s=60,
            overrides=(_SLOW_WRITER,),
        ),
        Configuration(
            "C6, 3 s",
            "C6_stop3",
            "3 hosts, the master stopped for 3 s",
            "sentinel-3-hosts",
            ("hang redis@a at 1s for 3s",),
            observed_s=15,
            setup=MeasurementSetup(role_poll_s=0.02, writer_stops_s=12.07),
        ),
        Configuration(
            "C6, 6 s",
            "C6_stop6",
            "3 hosts, the master stopped for 6 s",
            "sentinel-3-hosts",
            ("hang redis@a at 1s for 6s",),
            observed_s=30,
            setup=MeasurementSetup(role_poll_s=0.02, writer_stops_s=12.07),
        ),
        Configuration(
            "C7",
            "C7_part30",
            "3 hosts, the master's host cut off for 30 s",
            "sentinel-3-hosts",
            ("isolate a at 1s for 30s",),
            observed_s=60,
        ),
        Configuration(
            "C9",
            "C9_fastrestart",
            "3 hosts, the master killed and restarted 1 s later without data on disk",
            "sentinel-3-hosts",
            ("restart redis@a at 1s after 1s",),
            observed_s=40,
            overrides=("applications.app.stores.foo.retry-interval=10ms",),
            setup=MeasurementSetup(writer_stops_s=26.01),
        ),
        Configuration(
            "C10",
            "C10_hostA_down_minrep1",
            "2 hosts, min-replicas-to-write 1, the master's host down",
            "sentinel-2-hosts",
            ("down a at 1s",),
            observed_s=35,
            overrides=(_SLOW_WRITER, "redis.foo.min-replicas-to-write=1"),
        ),
    )
}

_STOPPED: Final = CONFIGURATIONS["C6, 6 s"]
_KILLED: Final = replace(
    CONFIGURATIONS["C1"], observed_s=40, overrides=(), restarts=False, settled_briefly=False
)
_LOGGED: Final = MeasurementSetup(role_poll_s=0.01)
"""Role changes are read from the server's own log."""
_STARTED_APART: Final = ("sentinel.foo.started-apart=null", "sentinel.foo.started-ago=0s")

OWN_CONFIGURATIONS: Final[dict[str, Configuration]] = {
    configuration.name: configuration
    for configuration in (
        replace(
            _STOPPED,
            name="C6, 6 s, started together",
            table="C6_stop6_started_together",
            title=f"{_STOPPED.title}; Sentinels started 50 ms after each other",
            # 50 ms plus the start-up time of a process, about 25 s before the fault.
            overrides=("sentinel.foo.started-apart=60ms", "sentinel.foo.started-ago=25s"),
        ),
        replace(
            _STOPPED,
            name="C6, 6 s, started apart",
            table="C6_stop6_started_apart",
            title=f"{_STOPPED.title}; Sentinels started a random time after each other",
            overrides=_STARTED_APART,
        ),
        *(
            replace(
                _KILLED,
                name=f"C1, down-after {seconds} s",
                table=f"C1_kill_da{seconds}",
                title="3 hosts, the master's process killed, no restart",
                overrides=(*_STARTED_APART, f"sentinel.foo.down-after-milliseconds={seconds}s"),
            )
            for seconds in (1, 30)
        ),
        Configuration(
            "M1",
            "M1_hostA_down",
            "3 hosts, the master's host down",
            "sentinel-3-hosts",
            ("down a at 1s",),
            observed_s=20,
            overrides=(*_STARTED_APART, _SLOW_WRITER),
        ),
        Configuration(
            "M2",
            "M2_part30_minrep1",
            "3 hosts, min-replicas-to-write 1, the master's host cut off for 30 s",
            "sentinel-3-hosts",
            ("isolate a at 1s for 30s",),
            observed_s=60,
            setup=_LOGGED,
            overrides=(*_STARTED_APART, "redis.foo.min-replicas-to-write=1"),
        ),
        Configuration(
            "M3",
            "M3a_stop20",
            "3 hosts, the master stopped for 20 s",
            "sentinel-3-hosts",
            ("hang redis@a at 1s for 20s",),
            observed_s=50,
            setup=_LOGGED,
            overrides=_STARTED_APART,
        ),
        Configuration(
            "M7",
            "M7_five",
            "5 hosts, quorum 3, 4 replicas reconfigured in turn, the master's process killed",
            str(OWN / "five-hosts.yaml"),
            ("kill redis@a at 1s",),
            observed_s=20,
        ),
    )
}
"""The project's own measurements: C6 again, because 47 failovers were too few, and other timers,
other faults and more Sentinels.
"""

_OF_2015: Final = (
    'redis.foo.version="2015"',
    'sentinel.foo.version="2015"',
    "applications.app.stores.foo.write-rate=25/s",
    *_STARTED_APART,
)
_THIRD_HOST: Final = ("hosts.c={site: lan, boot: 30s}", "sentinel.foo.processes.s3=c")

CONFIGURATIONS_OF_2015: Final[dict[str, Configuration]] = {
    configuration.name: configuration
    for configuration in (
        Configuration(
            "F1",
            "F1_hostA_silent",
            "2.8.19, 2 hosts, the master's host silent",
            "sentinel-2-hosts",
            ("down a at 1s",),
            observed_s=25,
            overrides=_OF_2015,
        ),
        Configuration(
            "F2",
            "F2_stop12",
            "2.8.19, 2 hosts, the master stopped for 12 s",
            "sentinel-2-hosts",
            ("hang redis@a at 1s for 12s",),
            observed_s=25,
            overrides=_OF_2015,
        ),
        Configuration(
            "F3",
            "F3_crash",
            "2.8.19, 2 hosts, the master's process killed",
            "sentinel-2-hosts",
            ("kill redis@a at 1s",),
            observed_s=25,
            overrides=_OF_2015,
        ),
        Configuration(
            "F5",
            "F5_hostA_silent_3hosts",
            "2.8.19, 3 hosts, the master's host silent",
            "sentinel-2-hosts",
            ("down a at 1s",),
            observed_s=25,
            overrides=(*_OF_2015, *_THIRD_HOST),
        ),
    )
}
"""Redis 2.8.19, the version of the talk (``tests/fidelity/data/redis-2.8-real``)."""

MEASURED: Final[dict[Configuration, Path]] = {
    **dict.fromkeys(CONFIGURATIONS.values(), DATA),
    **dict.fromkeys(OWN_CONFIGURATIONS.values(), OWN),
    **dict.fromkeys(CONFIGURATIONS_OF_2015.values(), OF_2015),
}
"""All configurations, each with the directory of its measurements."""

_FAULT_S: Final = 1.0
"""The time of the first fault in all scripts above."""


def simulate_trials(
    configuration: Configuration, measured: Measured, replications: range, seed: int = 0
) -> list[Milestones]:
    """Simulate a configuration, and return a row of milestones for each replication."""
    _, design = load_design(configuration.design, (*AS_MEASURED, *configuration.overrides))
    faults = parse_script(design, configuration.faults)
    until_ns = from_seconds(_FAULT_S + configuration.observed_s)
    harness: list[Attach] = []
    if configuration.settled_briefly:
        harness.append(make_info_phase_hook(measured))
    if configuration.restarts:
        harness.append(make_restart_hook(measured))
    return [
        milestones(
            run_trial(TrialConfig(design, faults, until_ns, seed, replication), *harness),
            configuration.setup,
        )
        for replication in replications
    ]
