"""Designs that earlier releases wrote keep their meaning."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.migration.document import FORMAT, migrate
from sengu.experiments.spec.catalogue import find, load_design
from sengu.experiments.spec.rewriting.editing import apply_settings
from sengu.experiments.study.serialization import from_json, to_json
from sengu.models.assembly.design.design import DesignSpec


def write_consul(keys: str) -> str:
    """Return a shipped design with these lines in place of Consul's version."""
    return find("design", "deck-names").text.replace("version: 0.5.2", keys)


@pytest.mark.parametrize(
    ("keys", "version"),
    [
        ("era: '2015'", "0.5.2"),
        ("era: 2015", "0.5.2"),
        ("era: new", "1.19.2"),
        ("era: '2015'\n  version: 0.9.3", "0.9.3"),
        ("era: new\n  version: 1.10", "1.10"),
    ],
)
def test_an_era_becomes_a_version(keys: str, version: str) -> None:
    """If this fails, saved output of `sengu show` is refused, or gets another Consul."""
    design = sengu.parse_design(write_consul(keys))

    assert design.spec == load_design("deck-names", [f"consul.version={version}"])[1]
    assert " era:" not in design.yaml


def test_the_version_of_a_file_with_an_era_can_be_changed() -> None:
    """If this fails, `--set consul.version` conflicts with the era, or saves a file that does."""
    text = write_consul("era: '2015'")
    changed = sengu.parse_design(text).set("consul.version", "1.7.2")
    saved = apply_settings(text, ["consul.version=1.7.2"])

    assert changed.spec == load_design("deck-names", ["consul.version=1.7.2"])[1]
    assert sengu.parse_design(saved).spec == changed.spec


@pytest.mark.parametrize("keys", ["era: new\n  version: 0.5.2", "era: old"])
def test_an_era_that_cannot_be_migrated_is_refused(keys: str) -> None:
    """If this fails, the key is silently ignored."""
    with pytest.raises(sengu.SpecError, match="version replaces it"):
        sengu.parse_design(write_consul(keys))


@pytest.mark.parametrize("has_version", [False, True])
def test_a_stored_era_becomes_a_version(has_version: bool) -> None:
    """If this fails, a study with Consul does not open, or reports another version."""
    design = load_design("deck-names")[1]
    stored = to_json(design)
    stored["consul"]["era"] = "2015"
    if not has_version:
        del stored["consul"]["version"]

    document = migrate({"format": FORMAT, "designs": {"talk": stored}}, Path("results"))

    assert from_json(document["designs"]["talk"], DesignSpec) == design


OLD_DRAFT = """\
provenance:
  read: ["Redis on a, b (redis.conf)"]
hosts:
  a: {site: east, boot: 2min}
  b: {site: east, boot: 2min}
  web[1-3]: {site: east, boot: 2min}
network: {within-site: 0.25ms}
applications:
  app:
    instances: {app1: web1}
    restart: &restart 100ms
    stores:
      shop: {resolver: fixed, haproxy: shop, write-rate: 50/s, client: ioredis}
redis:
  shop:
    master: a  # redis.conf:1
    replicas: [b]
haproxy:
  lb:
    hosts: [web1]
    timeout-connect: 5s
    timeout-server: 1min
    restart: *restart
    listen:
      shop: {of: shop}
consul:
  servers: [a]
"""


def list_typical(design: sengu.Design) -> list[bool]:
    """Return whether the draft has a supervisor for Redis, a role check, and an operator."""
    spec = design.spec
    has_role_check = spec.haproxy["lb"].listen["shop"].check != "connect"
    return [spec.redis["shop"].restart is not None, has_role_check, spec.operator is not None]


def test_an_old_draft_still_lacks_what_it_omits() -> None:
    """If this fails, a saved draft gets a supervisor or a check that its files do not have."""
    draft = sengu.parse_design(OLD_DRAFT)

    assert list_typical(draft) == [False, False, False]
    assert draft.spec.consul.restart is not None


def test_an_edited_old_draft_keeps_its_meaning_and_layout() -> None:
    """If this fails, saving the advice for an old draft changes more than the advice."""
    settings = ["hosts.c=west", "redis.shop.appendonly=yes"]
    saved = apply_settings(OLD_DRAFT, settings)
    changed = sengu.Design.of(sengu.parse_design(OLD_DRAFT), settings)

    assert sengu.parse_design(saved).spec == changed.spec
    assert list_typical(changed) == [False, False, False]
    assert "web[1-3]:" in saved
    assert "# redis.conf:1" in saved


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("provenance:\n", "provenance:\n  format: 2\n"),
        ('provenance:\n  read: ["Redis on a, b (redis.conf)"]\n', ""),
        ("{app1: web1}", "[web1]"),
        ("network: {within-site: 0.25ms}\n", ""),
    ],
    ids=["new draft", "no draft", "short form", "required key"],
)
def test_only_a_complete_old_draft_is_migrated(old: str, new: str) -> None:
    """If this fails, there are two sets of defaults, or an edited draft loses its supervisors."""
    assert list_typical(sengu.parse_design(OLD_DRAFT.replace(old, new))) == [True, True, True]


def test_a_new_draft_states_each_absence(tmp_path: Path) -> None:
    """If this fails, a draft gets a supervisor or a check that its files do not have."""
    files = {
        "redis.conf": "replicaof 192.0.2.11 6379\n",
        "redis.service": "[Service]\nExecStart=/usr/bin/redis-server /etc/redis.conf\n",
        "haproxy.cfg": "listen shop\n  server a 192.0.2.11:6379 check\n"
        "  server b 192.0.2.12:6379 check\n",
    }
    for name, text in files.items():
        (tmp_path / name).write_text(text)

    text = sengu.draft(tmp_path)
    spec = sengu.parse_design(text).spec
    (redis,) = spec.redis.values()
    (proxy,) = spec.haproxy.values()

    assert "restart: null" in text
    assert "check: connect" in text
    assert redis.restart is None
    assert [section.check for section in proxy.listen.values()] == ["connect"]


def test_a_key_can_be_set_in_a_block_that_is_turned_off() -> None:
    """If this fails, `--set` and the advice cannot give an operator to a draft without one."""
    draft = sengu.parse_design(OLD_DRAFT).set("operator.promote-by-hand", ["shop"])

    assert draft.spec.operator.promote_by_hand == ("shop",)
