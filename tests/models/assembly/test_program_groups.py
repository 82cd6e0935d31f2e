"""The programs that a name in a design file refers to."""

import pytest

import sengu
from sengu.models.assembly.faults.targets import TargetNames

PAIR = sengu.design("keepalived-pair")
CONSUL = {"servers": ["lb1", "lb2", "db1"]}


def test_consul_and_keepalived_can_be_combined() -> None:
    """If this fails, a design that has both causes a traceback."""
    assert failures(PAIR.set("consul", CONSUL)) == 0


def failures(design: sengu.Design) -> int:
    runs = sengu.run(design, "no-faults", years=1, horizon="1h").tables.runs
    return int((runs["status"] != "ok").sum())


@pytest.mark.parametrize("other", ["servers", "shop-address"])
def test_a_track_script_must_name_a_local_program(other: str) -> None:
    """If this fails, a mistyped name is accepted, and the address never moves."""
    with pytest.raises(sengu.SpecError, match=f"nothing called '{other}' runs on lb1, lb2"):
        PAIR.set("consul", CONSUL).set("keepalived.shop-address.track-script.haproxy.of", other)


def test_a_sentinel_is_not_a_server_of_its_group() -> None:
    """If this fails, a script that checks the role on a host without Redis ends in a traceback."""
    with_sentinels = PAIR.set("sentinel.cart.processes", {"s1": "lb1", "s2": "lb2", "s3": "db1"})
    with pytest.raises(sengu.SpecError, match="nothing called 'cart' runs on lb1, lb2"):
        with_sentinels.set("keepalived.shop-address.track-script.haproxy.of", "cart")


def test_a_host_may_be_named_after_its_program() -> None:
    """If this fails, no design with the host names of a docker-compose file can run."""
    names = TargetNames({"redis": "x", "redis2": "x"}, ("redis@redis", "redis@redis2"))
    assert names.resolve("redis", ("process", "host")).sort == "host"
    with pytest.raises(ValueError, match="is ambiguous; specify"):
        names.resolve("redis", ("process",))
