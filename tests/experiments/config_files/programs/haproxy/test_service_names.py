"""HAProxy follows a Consul name only with ``resolvers``, and that name is never a host."""

from pathlib import Path

import pytest

from tests.support.deployments import design_of, rules, write

FILES = {
    "r1/redis.conf": "bind 192.0.2.11\nappendonly yes\n",
    "r2/redis.conf": "bind 192.0.2.12\nreplicaof 192.0.2.11 6379\n",
    "sentinel.conf": "sentinel monitor shop 192.0.2.11 6379 2\n",
    "consul.json": '{"data_dir": "/c", "alt_domain": "example."}',
}
SERVER = "server master shop.service.consul:6379 check"
DEFAULT = "default-server resolvers consul"


@pytest.mark.parametrize("check", ["", "option tcp-check\ntcp-check expect string role:master"])
@pytest.mark.parametrize(
    ("lines", "fails"),
    [
        (SERVER, True),
        ("server master master.shop.service.dc1.Consul.:6379 check", True),
        ("server master shop.query.example:6379 check", True),
        ("server-template shop 1 shop.service.consul:6379 check", True),
        (f"{SERVER}\n{DEFAULT}", True),
        (f"{DEFAULT}\n{SERVER}", False),
        (f"{SERVER} resolvers consul", False),
        (f"{SERVER} ${{OPTIONS}}", False),
    ],
)
def test_a_service_name(tmp_path: Path, check: str, lines: str, fails: bool) -> None:
    """If this fails, a proxy that stays with the old master "survives", or a host is renamed."""
    write(tmp_path, FILES | {"haproxy.cfg": f"listen redis\nbind :6379\n{check}\n{lines}\n"})
    design = design_of(tmp_path)
    errors = [fix.rule for fix in design.provenance.assumed_fixes]
    assert errors == (["name-resolved-once"] if fails else [])
    assert "shop" not in str(design.hosts)
    assert len(design.redis["shop"].replicas) == 1


def test_an_error_in_a_section_for_readers_blocks_no_failover(tmp_path: Path) -> None:
    """If this fails, the verdict is withheld although the writes fail over."""
    writes = f"listen redis\nbind :6379\n{SERVER} resolvers consul\n"
    write(tmp_path, FILES | {"haproxy.cfg": f"{writes}listen replicas\nbind :6380\n{SERVER}\n"})
    assert "name-resolved-once" in rules(tmp_path)
    assert not design_of(tmp_path).provenance.assumed_fixes
