"""The parts of the fault-chain lab (``tests/validation/chains``) that need no servers."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.validation.chains.outcomes import Chain, Outcome, differences
from tests.validation.chains.trial import LabTrial, main
from tests.validation.chains.truth import Ack, Observations


def test_no_server_starts_outside_the_labs_namespaces(tmp_path: Path) -> None:
    """If this fails, a trial that is started manually uses the machine's own network."""
    with pytest.raises(SystemExit, match="this starts servers"):
        main(tmp_path)


@pytest.mark.parametrize(
    ("design", "fault", "message"),
    [
        ("redis-durable", "slow a at 5s by 10", "cannot do this: slow a"),
        ("redis-durable", "cut a-b at 5s refuse", "cannot do this: cut a-b"),
        ("redis-durable", "down w at 5s", "cannot stop the writer"),
        ("patroni-sync", "down postgresql@db1 at 5s", "cannot do this: down postgresql@db1"),
        ("galera-haproxy", "down a at 5s", "Redis or PostgreSQL"),
    ],
)
def test_unsupported_faults_are_refused(design: str, fault: str, message: str) -> None:
    """If this fails, the lab measures a different fault from the simulated one."""
    with pytest.raises(ValueError, match=message):
        LabTrial(Chain(design, (fault,), 60))


@pytest.mark.parametrize(
    ("fault", "dropped"),
    [
        ("cut a-b at 5s", "ab ba"),
        ("cut a-b at 5s one-way", "ab"),
        ("isolate a at 5s inbound", "ba ca wa"),
        ("partition a,w at 5s one-way", "ab ac wb wc"),
        ("flap c at 5s for 9s every 2s", "ac bc ca cb cw wc"),
    ],
)
def test_a_fault_drops_the_packets_that_it_names(fault: str, dropped: str) -> None:
    """If this fails, the lab and the simulation cut different links."""
    (only,) = LabTrial(Chain("redis-durable", (fault,), 60)).faults
    assert sorted(drop.source + drop.target for drop in only.drops) == dropped.split()


def test_the_outcome_of_a_split_brain() -> None:
    """If this fails, the lab miscounts lost writes, or counts a split brain as downtime."""
    old = [Ack(tenth / 10, tenth, "app", "a") for tenth in range(41)]
    new = [Ack(tenth / 10, tenth, "app", "b") for tenth in range(70, 101)]
    probes = {"a": [half / 2 for half in range(13)], "b": [half / 2 for half in range(11, 21)]}
    stored = {"a": set(range(41)), "b": {*range(20), *range(70, 101)}}
    seen = Observations(10, ["app"], old + new, probes, stored, ["b"])
    assert seen.outcome == Outcome(1.0, 21, 2.0, "b", back_at_end=True)
    assert not seen._replace(masters=[]).lost
    assert not seen._replace(acks=old).outcome.back_at_end


def test_a_contradiction_is_reported() -> None:
    """If this fails, every chain counts as predicted."""
    quiet = Outcome(0, 0, 10, "b", back_at_end=True)
    lossy = quiet._replace(lost=300)
    assert differences([quiet], [lossy] * 5) == ["lost-writes did not happen"]
    assert differences([lossy], [quiet] * 5) == ["lost-writes was not predicted"]
    assert differences([quiet._replace(down_s=30)], [quiet]) == ["down for 30 s, not 10 to 10 s"]
    assert not differences([quiet, lossy], [lossy] * 5)
