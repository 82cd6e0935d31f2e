"""What a newcomer types first works, and its messages say what they are about."""

import errno
import os
from itertools import permutations
from pathlib import Path
from unittest.mock import Mock

import pytest

from sengu.experiments.cli import main
from sengu.experiments.cli.errors import report_os_error
from sengu.experiments.commands.overview import answer
from sengu.experiments.results.atomic_write import atomic_write

DESIGN = """\
hosts: {east: [a, b], west: [c]}
redis: {cache: [a, c]}
sentinel: {cache: {quorum: 2, processes: [a, b, c]}}
mysql: {orders: [a, c]}
mysqlfailover: {monitor: {host: b}}
consul: {servers: [a, b, c], services: {cache: {check: {interval: 10s}}}}
applications: {shop: {instances: [b], stores: [cache, orders]}}
"""


@pytest.fixture(autouse=True)
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "80")
    Path("shop.yaml").write_text(DESIGN)
    Path("ours.yaml").write_text("extends: own-rooms\nfaults: {host-crash: {mtbf: 1y}}")
    Path("sentinel.conf").write_text("sentinel monitor shop 192.0.2.1 6379 2\n")


@pytest.fixture
def first_look(monkeypatch: pytest.MonkeyPatch) -> Mock:
    """Record what would be simulated."""
    monkeypatch.setattr(answer, "show_assessment", recorder := Mock(return_value=None))
    return recorder


@pytest.mark.parametrize("source", ["shop.yaml", "sentinel.conf"])
@pytest.mark.parametrize("profile", ["ours.yaml", "cloud-2015"])
def test_a_profile_among_the_files_is_used(source: str, profile: str, first_look: Mock) -> None:
    """If this fails, the user's profile is read, and another one is simulated."""
    for words in permutations((source, profile)):
        assert main(words) == 0
        assert first_look.call_args.args[0].profile.word == profile
    assert main([source, profile, "--profile", "no-faults"]) == 0
    assert first_look.call_args.args[0].profile.word == "no-faults"
    assert first_look.call_count == 3


def test_each_lost_majority_names_its_program(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, two errors look like one that is printed twice."""
    assert main(["check", "shop.yaml"]) == 1
    out = capsys.readouterr().out
    assert "shop.yaml:3: error: Sentinel: no failover once east is lost [" in out
    assert "shop.yaml:6: error: Consul: no failover once east is lost [" in out
    assert "a dead host fails quickly only within its site" in out


@pytest.mark.parametrize(
    "path", ["consul.check", "consul.services.check", "consul.cache.check", "check", "consul"]
)
def test_an_incomplete_path_gets_a_valid_one(path: str, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, the user must guess which part of a path is missing."""
    assert main(["sweep", "shop.yaml", "--profile=no-faults", f"--vary={path}.interval=3s,9s"]) == 2
    assert "--vary consul.services.cache.check.interval" in capsys.readouterr().err


@pytest.mark.parametrize("command", ["--help", "list"])
def test_help_leads_to_a_design_file(command: str, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, somebody without configuration files does not know how to begin."""
    assert main([command]) == 0
    out = capsys.readouterr().out
    assert "sengu design --template redis-sentinel > my-design.yaml" in out
    assert max(map(len, out.splitlines())) <= 80


@pytest.mark.parametrize(
    ("arguments", "headline"),
    [
        (["down a at 60s for 5min"], "Split brain in cache and orders until an operator acts ("),
        (["down a at 60s for 5min", "--repeat=2", "--workers=1"], "split brain outlasted 2 of 2"),
        (["down east at 60s"], "Users are down until east is back (5 min in this trial)"),
        (["down east at 60s", "--until=62s"], "until east is back (2.0 s in this trial)"),
        (["down a at 60s", "--until=62s"], "Users are down for more than 2.0 s"),
    ],
)
def test_the_end_of_a_trial_is_not_the_end_of_its_harm(
    arguments: list[str], headline: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, an endless outage or split brain is headlined as a short one."""
    assert main(["inject", "shop.yaml", "--fault", *arguments]) == 0
    assert headline in " ".join(capsys.readouterr().out.split())


def test_a_failed_write_names_its_file(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a full disk is blamed on "the output", or counts as a usage error."""
    with pytest.raises(OSError, match="page") as raised, atomic_write(Path("page.html")):
        raise OSError(errno.EFBIG, os.strerror(errno.EFBIG))
    assert report_os_error(raised.value) == 1
    assert capsys.readouterr().err == "sengu: page.html: file too large\n"
