"""The search for changes works under a profile that names a process which a step moves."""

import pytest

import sengu
from sengu.experiments.advice.search.recipe import build_recipe
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.cli import main

MONITOR = """
hosts: {east: [db1, web1], west: [db2, web2], north: [ops]}
mysql: {db: [db1, db2]}
mysqlfailover: {monitor: web1}
applications: {web: [web1, web2]}
"""
RATES = """
faults:
  host-crash: {fault: down, on: hosts, mtbf: 2y, mttr: 1h}
  monitor-crash: {fault: kill, on: [monitor@web1], mtbf: 1y}
"""


def test_a_moved_process_keeps_its_rate():
    """A move would seem to end the crashes of a process."""
    profile = sengu.parse_profile(RATES)
    evaluator = FixEvaluator(sengu.parse_design(MONITOR), map, profile=profile.spec)
    (year,) = evaluator.years.estimate(("mysqlfailover.monitor.host=ops",), rough=True)

    rates = {fault.name: fault.source.per_year for fault in year.faults}
    assert rates["monitor-crash monitor@ops"] == pytest.approx(1)


@pytest.mark.slow
def test_the_search_gives_advice(tmp_path, capsys):
    """It would end with an internal error, since the textbook design moves the monitor."""
    design = tmp_path / "design.yaml"
    design.write_text(MONITOR)
    profile = tmp_path / "rates.yaml"
    profile.write_text(RATES)

    recipe = build_recipe(FixEvaluator(sengu.design(design), map))
    assert "mysqlfailover.monitor.host=ops" in recipe.settings

    assert main([str(design), "--profile", str(profile), "--workers", "1"]) == 0
    assert "power off db's old master" in " ".join(capsys.readouterr().out.split())
