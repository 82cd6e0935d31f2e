"""Why a client still writes to a demoted master when a trial ends."""

import pytest

import sengu
from sengu.experiments.simulation.trials.still_failing import describe_failures
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import NS_PER_S


@pytest.mark.parametrize(
    ("asks", "reconnects", "reason"),
    [
        ("alive", True, "uses an address that still routes to mysql@db1, which is not the master"),
        ("alive", False, "uses an address that still routes to mysql@db1, which is not the master"),
        ("role:master", True, None),
    ],
)
def test_a_stale_address_is_not_blamed_on_the_client(asks, reconnects, reason):
    """The user would be sent to the connection pool, although the virtual IP has not moved."""
    script = {"running": {"of": "shop", "asks": asks}}
    pool = {"resolver": "keepalived", "leaves-on-read-only": reconnects}
    document = {
        "hosts": ["db1", "db2", "admin", "web"],
        "mysql": {"shop": {"master": "db1", "slaves": ["db2"], "read-only": "yes"}},
        "orchestrator": {"shop": ["admin"]},
        "keepalived": {"vip": {"priority": {"db1": 101, "db2": 100}, "track-script": script}},
        "applications": {"site": {"instances": ["web"], "stores": {"shop": pool}}},
    }
    design = sengu.Design.of(document).spec
    faults = parse_script(design, ["switchover shop at 60s"])
    trial = run_trial(TrialConfig(design, faults, 300 * NS_PER_S))
    assert list(describe_failures(trial.world).values()) == ([reason] if reason else [])
