"""Test the parts of the fault-chain lab (``tests/validation/chains``) that need no servers."""

from pathlib import Path

import pytest

from tests.validation.chains import __main__ as lab
from tests.validation.chains.name_metrics import name_metrics
from tests.validation.chains.outcomes import Chain, Outcome, find_contradictions
from tests.validation.chains.resolver import parse_answer
from tests.validation.chains.trial import LabTrial, main
from tests.validation.chains.truth import Ack, Observations


def test_no_server_starts_outside_the_labs_namespaces(tmp_path: Path) -> None:
    """If this fails, a trial that is started manually uses the machine's own network."""
    with pytest.raises(SystemExit, match="this starts servers"):
        main(tmp_path)


@pytest.mark.parametrize(
    ("design", "fault", "message"),
    [
        ("redis-durable", "slow a at 5s by 10", "does not support this fault: slow a"),
        ("redis-durable", "cut a-b at 5s refuse", "does not support this fault: cut a-b"),
        ("redis-durable", "down w at 5s", "cannot stop the writer"),
        (
            "patroni-sync",
            "down postgresql@db1 at 5s",
            "does not support this fault: down postgresql@db1",
        ),
        ("consul-5s", "kill dnsmasq@app1 at 5s", "does not support this fault: kill dnsmasq@app1"),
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


def test_the_outcome_of_a_split_brain_is_computed_correctly() -> None:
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
    assert find_contradictions([quiet], [lossy] * 5) == ["lost-writes did not happen"]
    assert find_contradictions([lossy], [quiet] * 5) == ["lost-writes was not predicted"]
    assert find_contradictions([quiet._replace(down_s=30)], [quiet]) == [
        "down for 30 s, not 10 to 10 s"
    ]
    assert not find_contradictions([quiet, lossy], [lossy] * 5)


def test_missing_programs_are_named(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a machine without Consul gets a traceback instead of the reason."""
    arguments = ["consul-5s", "--fault", "down redis1 at 5s", "--out", str(tmp_path)]
    monkeypatch.setattr("sys.argv", ["lab", *arguments])
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(SystemExit):
        lab.main()
    assert "not on the PATH: consul, consul-template, dnsmasq" in capsys.readouterr().err


def test_dns_responses_are_parsed() -> None:
    """If this fails, the lab's probe misreads Consul's answers."""
    question = b"\x01a\x00\x00\x01\x00\x01"
    records = [
        name + bytes.fromhex("0001 0001 00000000 0004") + bytes([192, 0, 2, last])
        for name, last in ((b"\xc0\x0c", 2), (b"\x01a\x00", 1))
    ]

    def parse(code: int, count: int) -> tuple[str, list[str]]:
        header = bytes([0, 1, 0x81, code, 0, 1, 0, count, 0, 0, 0, 0])
        return parse_answer(header + question + b"".join(records[:count]), 12 + len(question))

    assert parse(0, 2) == ("noerror", ["192.0.2.1", "192.0.2.2"])
    assert [parse(code, 0)[0] for code in (0, 2, 3)] == ["empty", "servfail", "nxdomain"]


def test_name_metrics_separate_failed_from_empty_answers() -> None:
    """If this fails, a timeout counts as an empty name, or as a change of the address."""
    answers = [(2, "nxdomain", ""), (5, "noerror", "b"), (6, "timeout", ""), (8, "noerror", "b")]
    events = [
        {"time_s": at_s, "entity": "consul@w", "event": "dns-answer", "status": status}
        | {"addresses": addresses}
        for at_s, status, addresses in answers
    ]
    assert [*name_metrics(events, ["w"], "a", 10).values()] == [2, 3, 5, 0]
    assert name_metrics(events[-1:], ["w"], "a", 10)["w_dns_settled_s"] == 8
