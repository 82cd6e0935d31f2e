"""A fault can do harm without any program logging it."""

import pytest

from sengu.experiments.cli import main


@pytest.mark.parametrize("is_promoted", [True, False])
def test_a_latent_fault_has_an_effect_once_it_causes_an_outage(
    is_promoted: bool, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the cause of an outage is said to have no effect."""
    faults = ["latent mysql@db02 at 10s"]
    if is_promoted:
        faults.append("down mysql@db01 at 60s")
    main(["inject", "deck-mysql", "--until=5min", *(f"--fault={fault}" for fault in faults)])
    text = " ".join(capsys.readouterr().err.split())
    assert ("no effect in this trial" not in text) == is_promoted
