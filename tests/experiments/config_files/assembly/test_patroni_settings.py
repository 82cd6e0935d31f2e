"""Drafts and rules use the cluster-wide settings that Patroni itself would use."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.config_files.programs.patroni.dynamic import CLUSTER_WIDE
from sengu.experiments.config_files.programs.patroni.reader import DYNAMIC
from sengu.sim.clock import NS_PER_S
from tests.support.deployments import design_of, rules, write

MEMBER = "scope: pg\nname: db1\npostgresql: {connect_address: 'db1:5432', use_pg_rewind: true}\n"


def test_every_simulated_setting_is_cluster_wide() -> None:
    """If this fails, a new option would not be reported when it is misplaced."""
    assert {*DYNAMIC} <= {*CLUSTER_WIDE}


@pytest.mark.parametrize(
    ("text", "ttl_s"),
    [
        ("bootstrap: {dcs: {ttl: 90}}\nttl: 10\nsynchronous_mode: true", 90),
        ("bootstrap: {dcs: {ttl: 90}, ttl: 10, synchronous_mode: true}", 90),
        ("ttl: 10\nsynchronous_mode: true", 30),
    ],
)
def test_misplaced_settings_are_ignored(text: str, ttl_s: int, tmp_path: Path) -> None:
    """If this fails, an asynchronous cluster is simulated as synchronous."""
    spec = design_of(write(tmp_path, {"patroni.yml": MEMBER + text})).patroni["pg"]
    assert spec.ttl == ttl_s * NS_PER_S
    assert not spec.synchronous_mode
    assert rules(tmp_path) == {"no-watchdog"}
    assert "ttl and synchronous_mode (ignored by Patroni" in " ".join(
        sengu.check(tmp_path).remarks()
    )


def test_show_config_replaces_all_initial_settings(tmp_path: Path) -> None:
    """If this fails, a setting that was removed from the cluster still protects it."""
    initial = "ttl: 10, synchronous_mode: true, postgresql: {parameters: {wal_sender_timeout: 5s}}"
    files = {
        "patroni.yml": f"{MEMBER}bootstrap: {{dcs: {{{initial}}}}}",
        "live.yml": "ttl: 40\nloop_wait: 10\npostgresql: {use_pg_rewind: false}",
    }
    design = design_of(write(tmp_path, files))
    assert design.patroni["pg"].ttl == 40 * NS_PER_S
    assert not design.patroni["pg"].synchronous_mode
    assert design.patroni["pg"].postgresql.use_pg_rewind  # the member's own line
    assert design.postgresql["pg"].wal_sender_timeout == 60 * NS_PER_S
    assert rules(tmp_path) == {"no-watchdog"}
    assert "live.yml replaces bootstrap.dcs" in " ".join(sengu.check(tmp_path).remarks())


@pytest.mark.parametrize(
    ("value", "is_on"),
    [
        *(
            (word, False)
            for word in ("false", "False", "FALSE", "no", "No", "Off", "0", "", "null")
        ),
        *((word, True) for word in ("true", "True", "ON", "1", "quorum", "Quorum")),
    ],
)
def test_the_rule_and_the_draft_read_a_switch_alike(
    value: str, is_on: bool, tmp_path: Path
) -> None:
    """If this fails, a spelling of "off" hides the notice about two primaries."""
    write(tmp_path, {"patroni.yml": f"{MEMBER}bootstrap:\n  dcs:\n    synchronous_mode: {value}\n"})

    assert bool(design_of(tmp_path).patroni["pg"].synchronous_mode) == is_on
    assert ("no-watchdog" in rules(tmp_path)) != is_on
