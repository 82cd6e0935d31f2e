"""A design that is down without any fault is rejected, with the cause and its line."""

import pytest

import sengu
from sengu.experiments.advice.advise import plan_changes
from sengu.experiments.cli import main
from sengu.experiments.simulation.trials.quiet_minute import (
    failure_without_faults,
    splits_without_faults,
)

SHOP = """\
title: A shop
hosts:
  a: {site: x, boot: 2min}
  b: {site: x, boot: 2min}
  c: {site: x, boot: 2min}
network: {within-site: 0.25ms}
mysql:
  shop:
    master: a
    slaves: [b]
%s
    version: "5.6"
    restart: null
operator: null
applications:
  web:
    instances: {w: c}
    restart: null
    stores:
      shop:
        resolver: fixed
        write-rate: 50/s
        connect-timeout: 1s
        read-timeout: 1s
        retry-interval: 1s
"""
READ_ONLY = SHOP % "    read-only: yes"
SEMI_SYNC_WITHOUT_ACKS = "    rpl-semi-sync-master-enabled: yes\n    rpl-semi-sync-master-timeout: "


@pytest.mark.parametrize("args", [["check"], ["run", "--profile", "cloud-2026"], ["faults"]])
def test_every_command_reports_the_cause_and_its_line(args, tmp_path, capsys) -> None:
    """Each command exits with the cause instead of simulating a permanent outage."""
    file = tmp_path / "shop.yaml"
    file.write_text(READ_ONLY, encoding="utf-8")
    command, *options = args
    assert main([command, str(file), *options]) == 2
    assert capsys.readouterr().err.strip() == (
        f"{file}:11:16: shop is down without any fault: web cannot write to shop: mysql@a is "
        "read-only"
    )


def test_the_python_api_reports_the_cause() -> None:
    """If this fails, a notebook shows half a million minutes of downtime."""
    with pytest.raises(sengu.SpecError, match=r":11:16: .*mysql@a is read-only"):
        sengu.run(sengu.parse_design(READ_ONLY), "clean-lab", years=1)


def test_a_commit_that_waits_forever_is_reported() -> None:
    """If this fails, semi-sync without an acknowledging replica looks like a network fault."""
    design = sengu.parse_design(SHOP % f"{SEMI_SYNC_WITHOUT_ACKS}infinite")
    failure = failure_without_faults(design.spec)
    assert failure is not None
    assert failure.reason == "web cannot write to shop: mysql@a waits for a replica to acknowledge"
    assert failure.path == ("mysql", "shop", "rpl_semi_sync_master_timeout")


def test_the_initial_semi_sync_timeout_is_not_downtime() -> None:
    """A run starts in the steady state, after the first commit's 10 s semi-sync timeout."""
    design = sengu.parse_design(SHOP % f"{SEMI_SYNC_WITHOUT_ACKS}10s")
    results = sengu.run(design, "no-faults", years=1, horizon="1d")
    assert results.tables.runs["class_down_s"].tolist() == [0.0]


def test_shipped_designs_are_accepted() -> None:
    """If this fails, working designs are refused."""
    for name in sengu.designs():
        assert failure_without_faults(sengu.design(name).spec) is None


def test_an_unresolvable_name_is_reported() -> None:
    """Looking up a Consul service by its bare name is reported, with the full DNS name."""
    design = sengu.parse_design(
        "hosts: [c1, w1, api1]\n"
        "consul: {servers: [c1], services: {api: {of: api, http-check: {interval: 10s}}}}\n"
        "applications:\n"
        "  web: {instances: [w1], calls: {api: {resolver: consul, lookup: api}}}\n"
        "  api: {instances: [api1]}\n"
    )
    failure = failure_without_faults(design.spec)
    assert failure is not None
    expected = (
        "web cannot serve requests: the name api does not resolve; use api.service.dc1.consul"
    )
    assert failure.reason == expected


def test_an_overloaded_first_hosts_line_is_explained() -> None:
    """A user with twice the needed capacity would not see why it is too little."""
    call = {"resolver": "system", "request-rate": "150/s"}
    design = {
        "hosts": ["web", "a", "b", "c"],
        "hosts-file": {"entries": {"api": ["a", "b", "c"]}},
        "applications": {
            "site": {"instances": ["web"], "calls": {"api": call}},
            "api": {"instances": ["a", "b", "c"], "traffic": "internal", "capacity": "100/s"},
        },
    }
    with pytest.raises(sengu.SpecError, match="another is idle, because callers use the first"):
        sengu.Design.of(design).require_service()


RENEWING = {
    "hosts": ["a", "b", "c"],
    "mysql": {"shop": ["a", "b"]},
    "haproxy": {
        "lb": {
            "hosts": ["c"],
            "listen": {
                "db": {"of": "shop", "check": "connect", "on-marked-down": "shutdown-sessions"}
            },
        }
    },
    "applications": {
        "web": {"instances": ["a", "c"], "stores": {"shop": {"max-lifetime": "30min"}}}
    },
}


@pytest.mark.usefixtures("few_trials")
def test_split_brains_without_faults_are_not_simulated_for_years() -> None:
    """If this fails, a proxy that also sends writes to the replica would make commands hang."""
    design = sengu.design(RENEWING).set("mysql.shop.read-only", False)
    assert splits_without_faults(design.spec)
    assert not splits_without_faults(design.set("mysql.shop.read-only", True).spec)
    with pytest.raises(sengu.SenguError, match=r"split brains without any fault.*max-lifetime"):
        sengu.run(design, "cloud-2026", workers=1)
    faults = sengu.faults(design, workers=1)
    plan = plan_changes(faults._evaluator, faults._analysis.findings, None, with_details=False)
    assert plan.steps and plan.effect is None
    assert not splits_without_faults(sengu.Design.of(design, plan.settings).spec)
