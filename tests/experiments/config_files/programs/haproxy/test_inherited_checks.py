"""The path of an HTTP check. HAProxy 2.6.12 requested each of these from a mock server."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.config_files.programs.haproxy.backends import Backend
from sengu.experiments.config_files.programs.haproxy.defaults import pair_with_defaults
from sengu.experiments.config_files.programs.haproxy.reader import HAPROXY_FILES
from tests.support.config_rule_cases import EXPECT, REST, haproxy, patroni
from tests.support.deployments import design_of, write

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


def write_proxy(directory: Path, inherited: str, own: str) -> Path:
    proxy = haproxy(own).replace("mode tcp", f"mode tcp\n{inherited}")
    return write(directory, {"haproxy.cfg": proxy, "patroni.yml": patroni(REST)})


@pytest.mark.parametrize(
    ("inherited", "own", "version", "level"),
    [
        (OPTION, EXPECT, "2.6", "error"),
        (OPTION, EXPECT, "", "warning"),
        (OPTION, EXPECT, "2.0", ""),
        (OPTION, f"http-check connect\n{EXPECT}", "", "error"),
        (OPTION, f"{OPTION}\n{EXPECT}", "2.6", ""),
        (OPTION, f"{SEND}\n{EXPECT}", "2.6", ""),
        (f"{OPTION}\n{EXPECT}", "", "2.6", ""),
        (OPTION, "option pgsql-check user a", "2.6", ""),
    ],
)
def test_an_own_expectation_discards_the_inherited_request(
    inherited: str, own: str, version: str, level: str, tmp_path: Path
) -> None:
    """HAProxy 2.6.12 sent nothing and marked the server down, but the draft would hide that."""
    directory = write_proxy(tmp_path, inherited, own)
    findings = sengu.check(directory, versions={"haproxy": version} if version else {})

    rules = [each.rule for each in findings if each.rule.name == "check-sends-no-request"]
    assert [rule.level for rule in rules] == ([level] if level else [])
    if not version:
        assert "check-sends-no-request" in str(design_of(directory).provenance.uncertain)


def test_an_own_connect_rule_leaves_only_a_connection_check(tmp_path: Path) -> None:
    """Every server passes it, so writes go to the replicas too."""
    findings = sengu.check(write_proxy(tmp_path, OPTION, "http-check connect"))
    assert "writes-go-to-replicas" in {each.rule.name for each in findings}
