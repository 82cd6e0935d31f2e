"""Patroni versions between the measured ones: each change applies from its own release."""

import warnings

import pytest

from sengu.models.patroni import versions
from sengu.models.patroni.versions import RELEASES
from tests.support.patroni_trials import PatroniTrial


@pytest.mark.parametrize(
    ("version", "demotes_in_cycle"),
    [
        ("3.0", False),
        ("3.2.2", False),
        ("3.3.6", False),
        ("3.3.7", True),
        ("3.3", True),
        ("4.0.0", False),
        ("4.0.5", False),
        ("4.0.6", True),
        ("4.1", True),
        ("4.1.0", True),
    ],
)
def test_a_backported_change_applies_to_its_release_series(
    version: str, demotes_in_cycle: bool
) -> None:
    """3.3.7 has a fix that was backported to it, but 4.0.5 does not."""
    assert versions.DEMOTES_IN_CYCLE.applies_to(version) is demotes_in_cycle


@pytest.mark.parametrize(("version", "takes_back"), [("3.0", True), ("3.0.3", False)])
def test_an_old_primary_takes_the_key_back_until_3_0_3(version: str, takes_back: bool) -> None:
    """If this fails, 3.0.3 to 3.3 would lose the new leader's writes, as only 3.0.2 does."""
    thefts = 0
    for replication in range(6):
        result = PatroniTrial(
            "isolate a at 0s for 100s",
            sets=(f"version={version}",),
            until_s=200,
            replication=replication,
        )
        thefts += result.writes_to == ["a"]
    assert (thefts > 0) is takes_back


@pytest.mark.parametrize(("version", "word"), [("2.1.4", "older"), ("5.0.1", "newer")])
def test_unknown_version_gives_a_warning(version: str, word: str) -> None:
    """If this fails, a user would trust rules that were never compared with their version."""
    with pytest.warns(UserWarning, match=f"Patroni {version} is {word}"):
        assert RELEASES.read(version) == version


def test_invalid_version_is_rejected() -> None:
    """If this fails, a typo would be simulated as some version."""
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        assert [RELEASES.read(text) for text in ("v3.3.2", 4.1, " 4.0.5 ")] == [
            "3.3.2",
            "4.1",
            "4.0.5",
        ]
    for wrong in ("newest", "", "4.x", True, None):
        with pytest.raises(ValueError, match="such as 4"):
            RELEASES.read(wrong)


STRICT = ("synchronous-mode-strict=yes", "tags={c: {nosync: yes}}")


@pytest.mark.filterwarnings("ignore:Patroni 5")
@pytest.mark.parametrize("mode", ["yes", "quorum"])
@pytest.mark.parametrize(("version", "blocks"), [("4.1", False), ("5.0.0", True)])
def test_strict_mode_accepts_any_standby_until_5(version: str, mode: str, blocks: bool) -> None:
    """If this fails, a member with `nosync` acknowledges commits that Patroni 5 holds back."""
    sets = (f"version={version}", f"synchronous-mode={mode}", *STRICT)
    without_standby = PatroniTrial("down b at 0s", sets=sets)
    assert (without_standby.trial.world.service.success_share == 0) is blocks

    repaired = PatroniTrial("down b at 0s for 100s", sets=sets, until_s=400)
    assert repaired.trial.world.service.success_share == 1


@pytest.mark.filterwarnings("ignore:Patroni 5")
@pytest.mark.parametrize("mode", ["yes", "quorum"])
def test_strict_mode_of_5_fails_over(mode: str) -> None:
    """If this fails, a new primary waits for the dead one although a standby follows it."""
    sets = ("version=5.0.0", f"synchronous-mode={mode}", "synchronous-mode-strict=yes")
    result = PatroniTrial("down a at 0s", sets=sets)
    assert result.writes_to in (["b"], ["c"])
    assert result.trial.world.service.success_share == 1
