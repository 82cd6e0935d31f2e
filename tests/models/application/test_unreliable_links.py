"""Calls over a link that loses packets, or that is cut for a short time."""

from pathlib import Path

import pytest

from sengu.experiments.cli import main
from sengu.experiments.simulation.trials.causes import CauseRecorder
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds
from tests.support.short_trials import downtime_s, parse_design, run_faults

STATIC = """
hosts: [w, a, b]
network: {unreachable-hosts: dropped}
hosts-file: {multi: yes, entries: {api: [a, b]}}
applications:
  web: {instances: [w], calls: {api: {resolver: system}}}
  api: [a, b]
"""
PROXIED = """
hosts: [w, lb, a]
haproxy: {lb: [lb]}
applications:
  web: {instances: [w], calls: [api]}
  api: [a]
"""
CONSUL = """
hosts: [k, w, a, b]
consul: {servers: [k]}
applications:
  web: {instances: [w], calls: {api: {resolver: consul}}}
  api: [a, b]
"""
CALL = "applications.web.calls.api"
PATIENT = (f"{CALL}.connect-timeout=5s",)


@pytest.mark.parametrize(
    ("design", "target"), [(STATIC, "a"), (STATIC, "w"), (PROXIED, "w-lb"), (PROXIED, "lb-a")]
)
def test_heavy_loss_on_any_hop_fails_calls(design: str, target: str) -> None:
    """If this fails, a link that loses nine packets in ten costs nothing."""
    trial = run_faults(design, f"loss {target} at 10s for 60s p 90%", until_s=90)
    assert downtime_s(trial) == pytest.approx(60)


def test_loss_fails_more_calls_with_a_shorter_timeout() -> None:
    """If this fails, calls ignore their timeout, or light loss causes an outage."""

    def success_share(timeout: str) -> float:
        sets = (f"{CALL}.timeout={timeout}",)
        trial = run_faults(STATIC, "loss a at 10s p 20%", until_s=20, sets=sets)
        return trial.world.service.success_shares["web"]

    assert 0.5 < success_share("1s") < success_share("5s") < success_share("10min") == 1.0


@pytest.mark.parametrize(
    ("fault", "down_s"),
    [
        ("isolate a at 10s for 14s", 10),
        ("isolate a at 10s for 3s", 0),
        ("cut w-a at 10s for 14s one-way", 10),
        ("isolate a at 10s for 14s; cut w-a at 15s for 15s", 16),
        ("flap a at 10s for 40s every 20s", 12),
        ("isolate a at 10s for 14s refuse", 14),
        ("down api1@a at 10s for 14s", 14),
    ],
)
def test_requests_that_wait_for_a_partition_to_heal_succeed(fault: str, down_s: int) -> None:
    """Measured: with a timeout of 5 s, a partition of 14 s fails requests for 10 s."""
    trial = run_faults(STATIC, *fault.split("; "), until_s=60, sets=PATIENT)
    assert downtime_s(trial) == pytest.approx(down_s, abs=0.2)
    assert trial.world.service.availability_class == "good"


def test_requests_that_wait_in_vain_fail() -> None:
    """If this fails, a longer timeout shortens an outage that ends by removing the backend."""
    strict = ("applications.web.down-below=0.9",)
    hasty, patient = (
        run_faults(CONSUL, "isolate a at 10s", until_s=90, sets=sets)
        for sets in (strict, (*strict, *PATIENT))
    )
    assert downtime_s(patient) == pytest.approx(downtime_s(hasty))
    assert downtime_s(patient) > 1


@pytest.mark.parametrize("fault", ["isolate a at 10s", "loss a at 10s p 95%"])
def test_the_link_is_named_as_the_cause(fault: str) -> None:
    """If this fails, an outage from late replies has no cause."""
    design = parse_design(CONSUL, ("applications.web.down-below=0.9", *PATIENT))
    recorders: list[CauseRecorder] = []
    config = TrialConfig(design, parse_script(design, (fault,)), from_seconds(90))
    trial = run_trial(config, lambda trial: recorders.append(CauseRecorder(trial)))
    assert "cannot reach" in recorders[0].causes(trial)["outage"].text


@pytest.mark.parametrize("text", [STATIC, CONSUL])
def test_the_engines_agree(text: str) -> None:
    """If this fails, a waiting request depends on state that wakes nobody."""
    design = parse_design(text, PATIENT)
    faults = ("flap a at 5s for 30s every 7s", "isolate b at 20s for 20s", "loss w at 50s p 80%")
    script = parse_script(design, faults)
    fast, *others = (
        run_trial(TrialConfig(design, script, from_seconds(70), engine=engine)).classes
        for engine in ("fast", "naive", "audit")
    )
    assert others == [fast, fast]


@pytest.mark.parametrize(
    ("text", "fault", "remark"),
    [
        (CONSUL, "loss a at 10s p 1%", "no effect in this trial; the simulation omits the effect"),
        (CONSUL, "loss a at 10s for 9s p 95%", "omits the effect of packet loss on Consul"),
        (STATIC, "delay a at 10s by 80ms", "omits the effect of added latency on client libraries"),
        (STATIC, "loss a at 10s p 1%", "the programs that it reaches tolerate it"),
    ],
)
def test_inject_names_the_models_that_ignore_a_fault(
    text: str, fault: str, remark: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, an omission passes for robustness, or users try seeds that cannot differ."""
    design = tmp_path / "design.yaml"
    design.write_text(text)
    assert main(["inject", str(design), "--fault", fault, "--until", "30s"]) == 0

    remarks = " ".join(capsys.readouterr().err.split())
    assert remark in remarks
    assert "--repeat" not in remarks
