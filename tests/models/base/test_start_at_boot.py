"""``start-at-boot``: the boots after which a process starts, and who starts it otherwise."""

import pytest

from tests.support.people_worlds import OperatorWorld

REBOOT = "reboot a01 at 60s"
SHUTDOWN = "shutdown a01 at 60s for 1min"
CRASH = "down a01 at 60s for 1min"


def run(policy: str, fault: str, until_s: float) -> OperatorWorld:
    settings = (f"redis.foo.start-at-boot={policy}", "operator.restore-redundancy={after: 1h}")
    world = OperatorWorld("deck-redis", *settings, faults=(fault,))
    world.run_until(until_s)
    return world


@pytest.mark.parametrize(
    ("policy", "fault", "starts"),
    [
        ("always", REBOOT, True),
        ("always", CRASH, True),
        ("after-crash", REBOOT, False),
        ("after-crash", SHUTDOWN, False),
        ("after-crash", CRASH, True),
        ("never", REBOOT, False),
        ("never", CRASH, False),
    ],
)
def test_the_policy_decides_about_the_start(policy: str, fault: str, starts: bool) -> None:
    """If this fails, a container without a restart policy returns with its host."""
    process = run(policy, fault, 600.0).world.processes["redis@a01"]

    assert process.alive == starts
    assert process.needs_manual_start != starts


def test_an_operator_starts_what_the_boot_did_not() -> None:
    """If this fails, one reboot takes a server away for the rest of the year."""
    assert run("never", REBOOT, 7200.0).world.processes["redis@a01"].alive
