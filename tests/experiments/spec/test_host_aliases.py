"""Overrides accept the names and addresses under a host's `also`."""

import sengu

DESIGN = """\
title: a shop
hosts:
  db1: {site: east, also: [pg1, 192.0.2.31]}
  db2: {site: east, also: shop}
  db3: {site: east, also: [192.0.2.33]}
postgresql: {shop: [db1, db2]}
patroni: {shop: {}}
etcd: {members: [db1, db2, db3]}
applications: {web: {instances: [db3], stores: {shop: {}}}}
"""


def test_alias_resolves_in_paths_and_values() -> None:
    """If this fails, a setting would stop working once a draft refers to the host by its name."""
    design = sengu.parse_design(DESIGN)
    for alias in ("pg1", "192.0.2.31"):
        changed = design.set(f"hosts.{alias}.boot", "5min").spec
        assert changed == design.set("hosts.db1.boot", "5min").spec != design.spec
        moved = design.set("applications.web.instances", [alias, "192.0.2.33"]).spec
        assert moved == design.set("applications.web.instances", ["db1", "db3"]).spec


def test_alias_does_not_replace_other_names() -> None:
    """If this fails, a data store or a title that is spelled like an alias would be taken for a
    host.
    """
    design = sengu.parse_design(DESIGN)
    assert design.set("patroni.shop.ttl", "40s").spec.patroni["shop"] != design.spec.patroni["shop"]
    assert design.set("title", "pg1").title == "pg1"
    assert design.set("hosts.db1.also", ["pg1"]).spec.hosts["db1"].also == ("pg1",)
