"""The terminal, the review page, the board and Python print the same annual figures."""

import re
from html import unescape
from pathlib import Path
from typing import Any

import pytest

import sengu
from sengu.experiments.advice.search.race import Race
from sengu.experiments.cli import main
from sengu.experiments.commands.board.routes import ROUTES
from sengu.experiments.commands.board.simulator import Simulator
from sengu.experiments.commands.board.state import BoardState
from sengu.experiments.commands.review import appendix
from sengu.experiments.estimate.analysis.model_estimates import ModelEstimates
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.results.formatting import format_in_unit, short_number
from sengu.experiments.results.metrics import DOWNTIME, HARM, LONG_SPLIT_BRAIN_S, WRITES_LOST
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.text.estimates.annual_table import format_estimate
from sengu.experiments.workers.pool import InlineExecutor
from sengu.sim.process_lock import PROCESS_LOCK

pytestmark = pytest.mark.usefixtures("few_trials")

DESIGN = """\
hosts: [a, b, c, web]
redis: {shop: [a, b]}
sentinel: {shop: [a, b, c]}
applications: {web: [web]}
"""
PROFILE = """\
title: crashes
faults:
  crash: {fault: down, on: [a, b, web], mtbf: 90d, mttr: 30min, source: a test}
"""


def test_every_output_prints_the_same_annual_figures(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, one design has a different annual downtime in each output."""
    monkeypatch.setattr(Race, "find_winner", lambda race: None)
    design, profile = tmp_path / "shop.yaml", tmp_path / "crashes.yaml"
    design.write_text(DESIGN)
    profile.write_text(PROFILE)
    year = estimate_year(sengu.design(design).spec, sengu.profile(profile).spec)
    assert all(year.mean_of(harm) for harm in HARM)
    expected = {harm.name: format_estimate(year, harm) for harm in HARM}

    main([str(design), "--profile", str(profile), "--workers", "1"])
    terminal = " ".join(capsys.readouterr().out.split())
    for harm, number in ((DOWNTIME, format_in_unit), (WRITES_LOST, short_number)):
        interval = year.interval_of(harm)
        unit, printed = read_row(terminal, harm.name)
        values = (interval.estimate, interval.low, interval.high)
        assert printed == [number(value / unit) for value in values], terminal

    main([str(design), "--profile", str(profile), "--workers", "1", "--all"])
    report = " ".join(capsys.readouterr().out.split())
    assert f"split brain {expected['split brain'].partition(' (')[0]}" in report

    other = sengu.design(design).set("sentinel.shop.quorum", 3, name="other")
    swept = sengu.sweep(design, profile, {"sentinel.shop.quorum": [2, 3]}, workers=1).frame
    compared = sengu.compare([design, other], profile, workers=1).frame
    for frame in (sengu.run(design, profile, workers=1).frame, compared, swept):
        row = frame.iloc[0]
        assert 60 * row["downtime_min_per_year"] == pytest.approx(year.mean_of("total_downtime_s"))
        assert row["writes_lost_per_year"] == pytest.approx(year.mean_of("writes_lost"))
        assert row["split_brain_risk_high"] == pytest.approx(year.risk().high)
    varied = sengu.sensitivity(design, profile, {"sentinel.shop.quorum": [1, 3]}, workers=1)
    assert 60 * varied.frame["base"].item() == pytest.approx(year.mean_of("total_downtime_s"))

    monkeypatch.setattr(appendix, "render_downtime_figures", lambda review: ())
    options: dict[str, Any] = {"workers": 1, "slo": 0.999}
    html = sengu.review(design, profile, out=tmp_path / "page.html", **options).read_text()
    page = " ".join(unescape(html).split())
    card = sengu.run(design, profile, workers=1).scorecard.frame.set_index("row")
    assert re.search(f">Downtime</th><td[^>]*>{card.text['Downtime']} <small", page)

    # Beside a plan, lost writes that do not differ have no row.
    alone = sengu.review(design, profile, out=tmp_path / "alone.html", no_fixes=True, **options)
    row = f">Lost writes</th><td[^>]*>{card.text['Lost writes']} <small"
    assert re.search(row, " ".join(unescape(alone.read_text()).split()))
    assert 60 * card.value["Downtime"] == pytest.approx(year.mean_of(DOWNTIME))
    assert "rates of <b>crashes</b>" in page
    availability, *_with_steps = re.findall(r"mean ([\d.]+) %", page)
    assert 1 - float(availability) / 100 == pytest.approx(1 - year.availability, rel=0.06)

    simulator = Simulator(1, lambda *count, **options: InlineExecutor())
    board = BoardState("shop", DESIGN, design, profile, simulator=simulator)
    messages: list[Any] = []
    with PROCESS_LOCK:
        ROUTES["/year"](board, {"text": DESIGN, "rates": {}, "prices": [0, 0]}, messages.append)
    (rows,) = messages[-1]["columns"]
    assert [format_with_interval(*rows[label]) for label in expected] == [*expected.values()]


def test_annual_differences_are_weighed_in_the_unit_of_their_metric(tmp_path: Path) -> None:
    """If this fails, seconds of downtime are read as minutes when designs are compared."""
    profile = tmp_path / "crashes.yaml"
    profile.write_text(PROFILE)
    year = estimate_year(sengu.parse_design(DESIGN).spec, sengu.profile(profile).spec)
    worse = year.restrict_to(fault.scaled(1.01) for fault in year.faults)
    estimates = ModelEstimates({("a", "p"): year, ("b", "p"): worse}, LONG_SPLIT_BRAIN_S)
    summaries = [DesignSummary(design, "p", 40, 0, 40, "year", 40) for design in "ab"]
    conclusion = conclude(SweptPoints(estimates, summaries))
    assert conclusion.best is None
    assert not conclusion.main.step.changes


def read_row(screen: str, label: str) -> tuple[int, list[str]]:
    """Return the unit of a row of the first screen, in seconds or writes, and its three numbers."""
    row = re.search(rf"{label} (\S+) (?:(s|min|h) )?\((?:rough, )?(\S+) to (\S+)\)", screen)
    estimate, unit, low, high = row.groups()
    return {"min": 60, "h": 3600}.get(unit, 1), [estimate, low, high]


def format_with_interval(mean: str, bounds: str) -> str:
    """Return an estimate and its interval as the page prints them."""
    bounds = bounds.replace("95 % CI ", "")
    return mean if bounds == mean else f"{mean} ({bounds})"
