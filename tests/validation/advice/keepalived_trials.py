"""Trials of the advice for keepalived with one address on two hosts."""

from collections.abc import Mapping
from typing import Final

from tests.validation.advice.haproxy_trials import LEADER
from tests.validation.advice.trial import Change, Trial


def address_file(priority: int = 100, more: str = "", script: str = "", tracks: str = "") -> str:
    """Return the ``keepalived.conf`` of one host."""
    return f"""global_defs {{
  enable_script_security
  script_user root
}}
{script}vrrp_instance DB {{
  interface eth0
  virtual_router_id 51
  priority {priority}
  {more}
  virtual_ipaddress {{ 192.0.2.100/24 }}
  {tracks}
}}
"""


HAPROXY_SCRIPT: Final = 'vrrp_script haproxy { script "/usr/bin/pgrep -x haproxy" }\n'

TRACK_SCRIPT: Final = "track_script { haproxy }"

WEIGHTED_SCRIPT: Final = (
    'vrrp_script haproxy {\n  script "/usr/bin/pgrep -x haproxy"\n  weight -20\n}\n'
)

_SECURE: Final = "global_defs {\n  enable_script_security\n  script_user root\n}\n"

BARE: Final = address_file(tracks="# here").replace(_SECURE, "# top\n")

_SECURED: Final = (
    Change(
        "keepalived.conf",
        "# top",
        "global_defs {\n  enable_script_security\n  script_user root\n}",
        in_words=True,
    ),
)

TRIALS: Final[Mapping[str, Trial]] = {
    "nopreempt-without-effect": Trial(
        {"keepalived.conf": address_file(more="nopreempt\n  state MASTER")},
        (Change("keepalived.conf", "state MASTER", "state BACKUP"),),
    ),
    "nopreempt-without-effect, of the owner": Trial(
        {"keepalived.conf": address_file(255, "nopreempt\n  state BACKUP")},
        (Change("keepalived.conf", "priority 255", "priority 254"),),
    ),
    "equal-priority": Trial(
        {"one.conf": address_file(more="# here"), "two.conf": address_file(more="# here")},
        (
            Change("one.conf", "priority 100", "priority 101", in_words=True),
            Change("one.conf", "# here", "state BACKUP\n  nopreempt", in_words=True),
            Change("two.conf", "# here", "state BACKUP\n  nopreempt", in_words=True),
        ),
    ),
    "weight-moves-nothing": Trial(
        {
            "one.conf": address_file(150, script=WEIGHTED_SCRIPT, tracks=TRACK_SCRIPT),
            "two.conf": address_file(100, script=WEIGHTED_SCRIPT, tracks=TRACK_SCRIPT),
        },
        (
            Change("one.conf", "  weight -20\n", "", in_words=True),
            Change("two.conf", "  weight -20\n", "", in_words=True),
        ),
    ),
    "weight-moves-nothing, nopreempt": Trial(
        {"one.conf": address_file(150, "state BACKUP\n  nopreempt", WEIGHTED_SCRIPT, TRACK_SCRIPT)},
        (Change("one.conf", "  weight -20\n", "", in_words=True),),
    ),
    "nothing-tracked": Trial(
        {"haproxy.cfg": LEADER, "keepalived.conf": BARE},
        (
            Change("keepalived.conf", "vrrp_instance", f"{HAPROXY_SCRIPT}vrrp_instance"),
            Change("keepalived.conf", "# here", TRACK_SCRIPT),
            *_SECURED,
        ),
    ),
    "nothing-tracked, a script that nobody tracks": Trial(
        {"keepalived.conf": BARE.replace("vrrp_inst", f"{HAPROXY_SCRIPT}vrrp_inst")},
        (Change("keepalived.conf", "# here", TRACK_SCRIPT), *_SECURED),
    ),
    "nothing-tracked, a script that is not there": Trial(
        {"keepalived.conf": BARE.replace("# here", TRACK_SCRIPT)},
        (
            Change(
                "keepalived.conf", "vrrp_instance", f"{HAPROXY_SCRIPT}vrrp_instance", in_words=True
            ),
            *_SECURED,
        ),
    ),
    "both-have-the-address": Trial(
        {"one.conf": address_file(), "two.conf": address_file(90).replace("id 51", "id 52")},
        (Change("two.conf", "virtual_router_id 52", "virtual_router_id 51"),),
    ),
    "both-have-the-address, another pace": Trial(
        {"one.conf": address_file(), "two.conf": address_file(90, "advert_int 5")},
        (Change("two.conf", "advert_int 5", "advert_int 1", in_words=True),),
    ),
}
