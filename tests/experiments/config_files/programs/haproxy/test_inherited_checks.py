"""The path of an HTTP check. HAProxy 2.6.12 requested each of these from a mock server."""

from __future__ import annotations

import pytest

from sengu.experiments.config_files.programs.haproxy.backends import Backend
from sengu.experiments.config_files.programs.haproxy.defaults import pair_with_defaults
from sengu.experiments.config_files.programs.haproxy.reader import HAPROXY_FILES

SEND = "http-check send meth GET uri /replica"
OPTION = "option httpchk GET /primary"


@pytest.mark.parametrize("has_second_defaults", [False, True])
@pytest.mark.parametrize(
    ("inherited", "own", "path"),
    [
        (f"option httpchk\n{SEND}", OPTION, "/primary"),
        (f"option httpchk\n{SEND}", "option httpchk", "/"),
        (f"option httpchk\n{SEND}", "", "/replica"),
        (OPTION, "http-check send meth GET", "/"),
        (OPTION, SEND, "/replica"),
        (OPTION, "http-check disable-on-404", "/primary"),
        (SEND, OPTION, "/primary"),
        ("", f"{SEND}\n{OPTION}", "/primary"),
        ("", f"{SEND}\noption httpchk", "/replica"),
        ("", f"{OPTION}\n{SEND}", "/replica"),
    ],
)
def test_a_new_request_replaces_the_inherited_one(
    inherited: str, own: str, path: str, has_second_defaults: bool
) -> None:
    """A proxy for the primary would be read as one for the replicas."""
    listen = "listen db\nserver a a:5432 check\n"
    rest = f"defaults b from a\n{own}\n{listen}" if has_second_defaults else listen + own
    root = HAPROXY_FILES.read(f"defaults a\n{inherited}\n{rest}\n", "haproxy.cfg")
    ((section, defaults),) = pair_with_defaults(root)
    assert Backend(section, defaults.section).check.request == path
