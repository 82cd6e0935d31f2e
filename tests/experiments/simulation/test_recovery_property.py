"""With operators on call, no harm outlasts its faults by a week, whichever switch is changed."""

from pathlib import Path
from random import Random
from zlib import crc32

import pytest

from tests.support.shipped_specs import design_of
from tests.support.switches import find_lasting_harm, list_settings, load_variant

SMALL = sorted(map(str, (Path(__file__).parent / "small_designs").glob("*.yaml")))
SHIPPED = [
    *("aurora", "deck-names", "deck-redis", "galera-haproxy", "innodb-cluster", "keepalived-pair"),
    *("mysql-orchestrator", "patroni-vip-manager", "redis-cluster-3-hosts"),
]
EPISODES = 8

pytestmark = pytest.mark.filterwarnings("ignore::UserWarning")  # Some variants are ill-advised.


def check_variants(name: str, settings: list[str]) -> None:
    results = {
        setting: find_lasting_harm(design, crc32(setting.encode()), EPISODES)
        for setting in settings
        if (design := load_variant(name, setting)) is not None
    }
    assert not {setting: harm for setting, harm in results.items() if harm}
    assert "" in results.values()


@pytest.mark.parametrize("name", SMALL, ids=lambda name: Path(name).stem)
def test_a_sample_of_variants_recovers(name: str) -> None:
    """If this fails, a gap in the operators' procedures becomes months of downtime."""
    check_variants(name, Random(0).sample(list_settings(name), 4))


@pytest.mark.slow
@pytest.mark.parametrize("name", [*SMALL, *SHIPPED], ids=lambda name: Path(name).stem)
def test_every_variant_recovers(name: str) -> None:
    """If this fails, some switch leads to an outage or a split brain that nobody ends."""
    check_variants(name, list_settings(name))


def test_an_unattended_design_does_not_recover() -> None:
    """If this fails, the tests above cannot detect lasting harm."""
    design = design_of(
        next(name for name in SMALL if "redis-vip" in name), ("operator.on-call=no",)
    )
    assert "a week after" in str(find_lasting_harm(design, 0, EPISODES))
