"""Reading ``higher_prio_send_advert``, which counts only on the host that yields the address."""

from pathlib import Path

import pytest

from tests.support.deployments import design_of, write

HAPROXY = """\
defaults
    timeout connect 4s
    timeout server 30s
listen web
    mode http
    bind *:80
    server web1 10.0.0.11:80 check
    server web2 10.0.0.12:80 check
"""
KEEPALIVED = """\
global_defs {{
    {defaults}
}}
vrrp_instance front {{
    virtual_router_id 7
    priority {priority}
    {option}
    virtual_ipaddress {{
        10.0.0.100
    }}
}}
"""


@pytest.mark.parametrize(
    ("defaults", "on_master", "on_backup", "expected"),
    [
        ("", "", "higher_prio_send_advert", True),
        ("", "higher_prio_send_advert", "", False),
        ("vrrp_higher_prio_send_advert true", "", "", True),
        ("vrrp_higher_prio_send_advert", "", "higher_prio_send_advert false", False),
        ("vrrp_strict", "", "higher_prio_send_advert", False),
    ],
)
def test_the_option_is_drafted_only_if_it_takes_effect(
    tmp_path: Path, defaults: str, on_master: str, on_backup: str, expected: bool
) -> None:
    """If this fails, a draft has a protection against stale ARP entries that the files lack."""
    files = {}
    for host, priority, option in (("lb1", 150, on_master), ("lb2", 100, on_backup)):
        files[f"{host}/haproxy.cfg"] = HAPROXY
        files[f"{host}/keepalived.conf"] = KEEPALIVED.format(
            defaults=defaults, priority=priority, option=option
        )
    (instance,) = design_of(write(tmp_path, files)).keepalived.values()
    assert instance.higher_prio_send_advert == expected
