"""The events ``dns-answer`` and ``hosts-entry`` of a trial."""

import sengu
from sengu.experiments.simulation.trials.name_events import trace_names
from sengu.experiments.simulation.trials.trial import run_trial
from tests.validation.chains.outcomes import DATA, Chain

FAULT = "down redis1 at 5s"
NAME = "cache.service.dc1.consul"


def test_inject_reports_dns_answers_and_hosts_entries() -> None:
    """If this fails, `inject --json` does not show when a host learns of the new master."""
    events = sengu.inject(str(DATA / "consul-30s.yaml"), FAULT, until="60s").json()["events"]
    answers = [
        (event["name"], event["status"], event["addresses"])
        for event in events
        if (event["entity"], event["event"]) == ("consul@app2", "dns-answer")
    ]
    assert answers == [(NAME, "nxdomain", ""), (NAME, "noerror", "redis2")]
    entries = [event for event in events if event["event"] == "hosts-entry"]
    assert {event["entity"] for event in entries} == {"hosts@app1", "hosts@app2"}
    assert entries[-1]["addresses"] == "redis2"


def test_tracing_names_does_not_change_the_trial() -> None:
    """If this fails, a reported trial differs from the same trial in `--repeat`."""
    config = Chain("consul-5s", (FAULT, "cut east-west at 20s for 30s"), 90).order()
    traced = run_trial(config, trace_names).world.trace.records
    others = [record for record in traced if record.event not in ("dns-answer", "hosts-entry")]
    assert len(others) < len(traced)
    assert others == run_trial(config).world.trace.records
