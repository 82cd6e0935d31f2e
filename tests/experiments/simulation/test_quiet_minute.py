"""A design that never works: every command says so, with the cause and its line."""

from __future__ import annotations

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.simulation.trials.quiet_minute import failure_without_faults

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
applications:
  web:
    instances: {w: c}
    stores:
      shop:
        resolver: fixed
        write-rate: 50/s
        connect-timeout: 1s
        read-timeout: 1s
        retry-interval: 1s
"""
READ_ONLY = SHOP % "    read-only: yes"
NOBODY_ACKNOWLEDGES = "    rpl-semi-sync-master-enabled: yes\n    rpl-semi-sync-master-timeout: "


@pytest.mark.parametrize("words", [["check"], ["run", "--profile", "cloud-2026"], ["faults"]])
def test_every_command_tells_the_cause_and_its_line(words, tmp_path, capsys) -> None:
    """If this fails, a hundred years of an outage are simulated, and put down to something else."""
    file = tmp_path / "shop.yaml"
    file.write_text(READ_ONLY, encoding="utf-8")
    command, *options = words
    assert main([command, str(file), *options]) == 2
    assert capsys.readouterr().err.strip() == (
        f"{file}:11:16: shop is down without any fault: web cannot write to shop, mysql@a is "
        "read-only"
    )


def test_python_tells_it_too() -> None:
    """If this fails, a notebook shows half a million minutes of downtime."""
    with pytest.raises(sengu.SpecError, match=r":11:16: .*mysql@a is read-only"):
        sengu.run(sengu.parse_design(READ_ONLY), "clean-lab", years=1)


def test_a_commit_that_waits_for_ever_is_the_cause() -> None:
    """If this fails, semi-sync without a slave that acknowledges looks like a network fault."""
    design = sengu.parse_design(SHOP % f"{NOBODY_ACKNOWLEDGES}infinite")
    failure = failure_without_faults(design.spec)
    assert failure is not None
    assert failure.reason == "web cannot write to shop, mysql@a waits for a replica to acknowledge"
    assert failure.path == ("mysql", "shop", "rpl_semi_sync_master_timeout")


def test_a_run_does_not_begin_with_the_first_write() -> None:
    """If this fails, each year has 10 s of downtime more: the wait of a commit years ago."""
    design = sengu.parse_design(SHOP % f"{NOBODY_ACKNOWLEDGES}10s")
    results = sengu.run(design, "no-faults", years=1, horizon="1d")
    assert results.tables.runs["downtime_s"].tolist() == [0.0]


def test_what_works_is_let_through() -> None:
    """If this fails, sound designs are refused."""
    for name in sengu.designs():
        assert failure_without_faults(sengu.design(name).spec) is None


def test_a_name_that_nobody_knows_is_the_cause() -> None:
    """If this fails, a service that is looked up by its bare name fails, and why is a riddle.

    The name of a service in Consul's DNS is longer than that of the service.
    """
    design = sengu.parse_design(
        "hosts: [c1, w1, api1]\n"
        "consul: {servers: [c1], services: {api: {of: api, http-check: {interval: 10s}}}}\n"
        "applications:\n"
        "  web: {instances: [w1], calls: {api: {resolver: consul, lookup: api}}}\n"
        "  api: {instances: [api1]}\n"
    )
    failure = failure_without_faults(design.spec)
    assert failure is not None
    expected = "web does not serve: the name api does not resolve; write api.service.dc1.consul"
    assert failure.reason == expected
