"""Commands refuse an oversized design before they simulate."""

from pathlib import Path
from unittest.mock import PropertyMock

import pytest

from sengu import parse_design
from sengu.experiments.api import designs
from sengu.experiments.cli import main
from sengu.experiments.estimate import size_limit
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.hosts.infrastructure import ProcessTable
from sengu.sim.engine import Kernel


@pytest.mark.parametrize(
    "command",
    [
        "run deck-redis --profile cloud-2015",
        "compare deck-redis deck-redis-never-moved",
        "deck-redis",
        "faults deck-redis",
        "faults deck-redis --profile cloud-2015",
        "review deck-redis",
        "review deck-redis --years 2",
        "tune deck-redis",
    ],
)
def test_nothing_is_simulated(
    command: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, the refusal would come after hours, or name an option that does not help."""
    monkeypatch.chdir(tmp_path)
    for module in (designs, size_limit):
        monkeypatch.setattr(module, "MAX_HOSTS", 1)
    monkeypatch.setattr(Kernel, "run_until", lambda *_, **__: pytest.fail("a world was simulated"))
    monkeypatch.setattr(ProcessTable, "make", lambda *_, **__: pytest.fail("a world was built"))
    assert main([*command.split(), "--workers", "1"]) == 2
    error = capsys.readouterr().err
    assert "an annual estimate allows 1" in error
    assert ("--years" in error) == command.startswith(("run", "compare"))


def test_validation_does_not_list_the_sites_for_each_host(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, thousands of hosts take minutes to load, before they can be refused."""
    sites = PropertyMock(return_value=("east",))
    monkeypatch.setattr(DesignSpec, "sites", sites)
    parse_design("hosts: {'h[1-600]': east}\nredis: [h1]\napplications: {shop: ['h[2-600]']}")
    assert sites.call_count < 10
