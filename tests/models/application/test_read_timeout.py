"""A client without a read timeout is written as `none`."""

import pytest

import sengu

DESIGN = sengu.parse_design("""
hosts: [a, w, x]
redis: {db: [a]}
applications:
  web: {instances: [w], stores: [db], calls: {api: {resolver: system}}}
  api: {instances: [x], traffic: internal}
""")


@pytest.mark.parametrize("client", ["stores.db", "calls.api"])
def test_none_is_the_duration_that_means_no_timeout(client):
    """Users would have to find 924600ms in the reference."""
    path = f"applications.web.{client}.read-timeout"
    assert DESIGN.set(path, "none").spec == DESIGN.set(path, "924600ms").spec
    assert DESIGN.set(path, "none").spec != DESIGN.set(path, "9s").spec
