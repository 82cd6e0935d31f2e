"""Check the incidents of a scorecard against `sengu.inject`."""

from statistics import median

import pytest

import sengu

LASTING_S = 1500
"""Most of a fault of 30 min."""


def check_incidents(results, designs, seed=0):
    """Check each cell against the fault that its row names, with as many trials."""
    cells = results.scorecard.frame.query("placement == 'as designed' and trials > 0")
    assert len(cells)
    for cell in cells.itertuples():
        check_cell(cell, designs[cell.design], seed)


def check_cell(cell, design, seed):
    """Check one row of `Scorecard.frame`. The trials end just before the repair."""
    duration = "" if cell.fault.startswith("kill") else " for 30min"
    fault = f"{cell.fault} at 60s{duration}"
    trials = sengu.inject(
        design, fault, trials=int(cell.trials), until="1859s", seed=seed, workers=1
    ).frame

    down_s = median(trials["total_downtime_s"])
    assert (down_s > LASTING_S) == ("down" in cell.text or cell.text == "no failover"), cell
    if "two masters" in cell.text:
        assert median(trials["split_brain_s"]) > LASTING_S / 2, cell
    elif down_s < LASTING_S and not cell.remarks:
        assert cell.value == pytest.approx(down_s, rel=0.15, abs=2), cell
