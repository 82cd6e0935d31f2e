"""``sengu improve``: what it prints, and the designs that it writes."""

from __future__ import annotations

from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main

DESIGN = """
hosts: {db: here, web: here}
redis: {shop: {master: db, restart: null}}
applications: {site: {instances: [web], stores: {shop: {resolver: fixed}}}}
"""
PROFILE = """
title: Redis crashes once a month
faults:
  crash: {fault: kill, on: redis, every: 30d, source: made up}
people: {crew: 1, acknowledge: 4min, fix: 40min, restart: 3min, manual-failover: 30min,
  source: made up}
"""


def test_a_change_is_printed_and_written(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, users would have to write the changed design themselves to examine it."""
    design, profile, out = tmp_path / "mine.yaml", tmp_path / "crashes.yaml", tmp_path / "better"
    design.write_text(DESIGN)
    profile.write_text(PROFILE)
    words = ["--profile", str(profile), "--workers", "1", "--minute-costs", "10"]
    assert main(["improve", str(design), *words, "--out", str(out)]) == 0
    captured = capsys.readouterr()
    assert "\n1. Let a supervisor restart Redis after a crash: " in captured.out
    assert "It pays for itself" in " ".join(captured.out.split())
    # The first line has no number, since later replications could contradict it.
    assert captured.out.startswith("Most of the downtime is from crash redis@db.\n")
    assert captured.out.count("The design has ") == 1
    assert f"sengu compare {design} {out / 'mine-1.yaml'}" in captured.err
    assert sengu.design(out / "mine-1.yaml").spec.redis["shop"].restart is not None
