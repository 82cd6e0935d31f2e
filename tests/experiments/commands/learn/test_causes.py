"""The cause of a record is read rightly, or visibly not at all. The texts are model-labelled."""

from pathlib import Path

import pandas as pd
import pytest

import sengu
from sengu.experiments import profiles
from sengu.experiments.commands.learn.causes import CauseClassifier, add_program_crashes

EVIDENCE = sengu.profile("evidence-2026").spec.faults
PROFILES = sorted(file.stem for file in Path(*profiles.__path__).glob("*.yaml"))
PERIOD = {"since": "2023-01-01", "until": "2025-01-01"}

TEXTS = {
    "zone-cut": """
        zone-cut | Zone_Cut | zone-cut: power at the carrier | zone-cut [low urgency]
        VPN flap | vpn-flap | path-outage | WAN link down | link to site west down | DC uplink down
        site-to-site VPN down | site west cut off | IPsec tunnel to DR dropped | link flapping
        backhoe took out the fibre | carrier maintenance on the MPLS circuit | east<->west link lost
        lost connectivity to DC2 | dc1 can't reach dc2 | cross-AZ packet loss | VPN gateway crashed
        both sites up, but could not see each other | DC2 isolated | connection to site west down
        power failure at the carrier's POP | uplink of site b failed, power was fine | line down
        firewall change blocked traffic between the DCs | link to dc2 down, db3 unreachable
        FRA-AMS link went away | cable cut near site west | site west lost connectivity
        site west lost, but its hosts kept running | east and west lost each other
        GRE keepalives lost | wg1 down | metro ethernet bouncing | 30% pkt loss fra <-> ams
        VPN certificate expired | zone cut east | netsplit | region unreachable from the others
    """,
    "zone-network": """
        zone unreachable | core switch died | ToR switch rebooted | network outage in AZ b
        spanning tree loop in dc1 | switch lost power | rack uplink down | spine hung
        network failure, all VMs unreachable
    """,
    "zone-outage": """
        zone lost | site west down | us-east-1a outage | lost the whole AZ | UPS failed | DC fire
        chiller failure in hall 2 | all hosts in zone b down | region-outage | no power in room 2
        power outage, all servers in the data centre down | site west power cut
    """,
    "cut-off": """
        cut-off | NIC flap | db1 NIC link down | eth0 link flapping on web02 | link down on host a
        host unreachable | db2 lost its network | bad switch port | host db1 in zone b unreachable
        NIC failed on a server in site west | network cable unplugged | db1 cut off in site west
        i40e tx timeout | redis-c lost its network
    """,
    "host-crash": """
        host crash in zone b | server in DC2 died | PSU failure | web02 down | db1 lost power
        sentinel host rebooted | mysqld down, host crashed | EC2 instance terminated | bad DIMM
        hypervisor failure | app server crashed | kernel panic (not the network)
    """,
    "data-store-crash": """
        redis down in zone b | postgres OOM killed, Patroni failed over | mysqld_safe died
        redis crashed and sentinel restarted it | segfault in postgres, a known bug | redis-crash
    """,
    "etcd-crash": "etcd OOM on node 2 | etcd in dc1 crashed | etcd signal 6",
    "mysql-router-crash": "MySQL Router crashed | mysql-router on host a died",
    "application-crash": "app crashed | JVM out of memory | puma master killed",
    "script-crash": "failover script died",
    "pause": """
        long GC pause | VM froze in zone b | snapshot stun | VM unresponsive | hung, no reboot
    """,
    "live-migration": "live migration | vMotion paused the VM",
    "migration-stall": "disk stalled during a live migration",
    "disk-stall": "slow fsync | I/O latency spike on db1",
    "volume-outage": "EBS volume detached | SAN outage in dc1",
    "none": "planned VPN maintenance | bad deploy to region west | disk full | bug in checkout",
    None: """
        site west | errors in site west | site down | API in region west down | slow VPN
        replication lag between sites | replication link down | DNS zone failure | table partition
        power failure, and the WAN link down | router at site west crashed
    """,
}


def _list_cases() -> list[tuple[str, str | None]]:
    return [
        (text.strip(), cause)
        for cause, texts in TEXTS.items()
        for text in texts.strip().replace("\n", "|").split("|")
    ]


def _make_log(*causes: str, where: str = "") -> pd.DataFrame:
    starts = pd.date_range("2023-01-20", periods=len(causes), freq="20D")
    return pd.DataFrame({"start": starts, "minutes": 9, "cause": causes, "where": where})


def _learn(log: pd.DataFrame, **options) -> sengu.Profile:
    return sengu.learn(log, count={"hosts": 3, "sites": 3}, **PERIOD, **options)


def _list_recorded(profile: sengu.Profile) -> dict[str, float]:
    faults = profile.spec.faults.items()
    return {name: fault.every.events for name, fault in faults if fault.source.startswith("your")}


def test_texts_are_read_as_their_faults() -> None:
    """If this fails, a failed link might count as a power failure, which hides split brain."""
    causes = CauseClassifier(EVIDENCE, {}, add_program_crashes(EVIDENCE))
    assert [(text, causes.classify(text)) for text, _ in _list_cases()] == _list_cases()


@pytest.mark.parametrize("name", [name for name in PROFILES if name != "no-faults"])
def test_the_name_of_a_fault_is_that_fault(name: str) -> None:
    """If this fails, records in sengu's own terms would change the rate of another fault."""
    faults = sengu.profile(name).spec.faults
    counts = {"sites": 3} | {fault.on: 3 for fault in faults.values()}

    learned = sengu.learn(_make_log(*faults), profile=name, count=counts, **PERIOD)

    assert _list_recorded(learned) == dict.fromkeys(faults, 1)


def test_a_fault_of_all_targets_is_counted_once() -> None:
    """If this fails, the rate of a common-cause failure would be divided by its targets."""
    log = _make_log("closed-by-hand")
    learned = sengu.learn(log, profile="mistakes", count={"applications": 4}, **PERIOD)
    assert learned.spec.faults["closed-by-hand"].every.years == 2


@pytest.mark.parametrize("cause", ["zone-cut", "WAN link down", "VPN flap"])
@pytest.mark.parametrize("where", ["east-west", "site west"])
def test_failed_links_set_the_rate_of_cuts(cause: str, where: str) -> None:
    """If this fails, the same six failures would give a split-brain risk of 2 % or of 48 %."""
    learned = _learn(_make_log(*[cause] * 6, "host crash", "host crash", where=where))
    assert _list_recorded(learned) == {"zone-cut": 6, "host-crash": 2}


def test_the_summary_shows_how_the_records_were_read() -> None:
    """If this fails, a user could not see a misread cause, or correct it."""
    log = _make_log("host crash", "fibre cut", "VPN flap", "VPN flap", "line down", "BGP reset")

    lines = _learn(log).spec.description.splitlines()
    corrected = _learn(log, cause={"VPN flap": "pause"}).spec.description.splitlines()

    assert lines[-3:] == [
        "Read as zone-cut: 5 outages ('VPN flap', 'fibre cut', 'line down' and 1 more).",
        "Read as host-crash: 1 outage ('host crash').",
        "To correct a cause, add --cause 'WORDS=CAUSE'.",
    ]
    assert "Read as pause: 2 outages ('VPN flap')." in corrected


def test_unrecognised_causes_do_not_become_host_crashes() -> None:
    """If this fails, a team's own word for a cut would raise the rate of crashes."""
    log = _make_log("host crash", "host crash", "gremlins", "gremlins", "TBD", where="site west")

    learned = _learn(log)

    assert _list_recorded(learned) == {"host-crash": 3}
    assert "2 outages without a recognised cause ('gremlins') were left" in learned.spec.description


def test_mostly_unrecognised_causes_are_an_error() -> None:
    """If this fails, a profile would rest on a minority of the records."""
    log = _make_log("host crash", "host crash", "imps", "blue box", "blue box")

    with pytest.raises(sengu.SpecError) as raised:
        _learn(log)

    assert "3 of 5 stated causes are not recognised ('blue box', 'imps')" in str(raised.value)
    assert "cause 'blue box=CAUSE'" in str(raised.value)
    mapped = _learn(log, cause={"blue box": "zone-cut"})
    assert _list_recorded(mapped) == {"host-crash": 2, "zone-cut": 2}
