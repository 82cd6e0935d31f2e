"""``sengu FILE...``, and other things that new users type."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from sengu.experiments.advice import plan
from sengu.experiments.cli import main

SENTINEL = """\
port 26379
sentinel monitor shop 192.0.2.11 6379 2
sentinel known-replica shop 192.0.2.12 6379
sentinel known-sentinel shop 192.0.2.12 26379 0b
"""
SHOP = """\
hosts: {a: east, b: west, c: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [a, b], stores: [shop]}}
"""
HINTS = {
    "report": "there is no command 'report'; try sengu review",
    "sentinel.cnf": "sentinel.cnf: no such file; did you mean 'sentinel.conf'?",
    "show patroni-3-hosts --set ttl=20": "did you mean --set patroni.pg.ttl?",
    "show patroni-3-hosts --set patroni.ttl=20": "did you mean --set patroni.pg.ttl?",
    "show cloud-2026 --set x=1": "cloud-2026 is a profile",
    "inject sentinel-3-hosts": 'try --fault "down a at 60s for 5min"',
    "inject sentinel-3-hosts --fault crash|a|at|60s": "kill for a program, down for a host",
    "inject sentinel-3-hosts --fault down|primary|at|60s": "; available: a, b, c, ",
    "sweep sentinel-3-hosts --profile no-faults --vary sentinel.foo.quorum=1,x": "--vary sentinel",
    "run sentinel-3-hosts --profile no-faults --slo 0": "--slo: expected a share",
}


@pytest.fixture(autouse=True)
def _in_tmp_path(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("sentinel.conf").write_text(SENTINEL)


def count_text_lines(text: str) -> int:
    return sum(map(bool, text.splitlines()))


def test_unsimulated_input_is_listed_first(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a script among the files would stop the command, or be ignored without a
    note.
    """
    Path("sentinel.conf").write_text(f"{SENTINEL}sentinel client-reconfig-script shop /to-consul\n")
    Path("dnsmasq.conf").write_text("no-hosts\naddn-hosts=/etc/hosts.consul\nlocal-ttl=60\n")
    Path("to-consul.sh").write_text("#!/bin/sh\ncurl -X PUT localhost:8500\n")
    Path("my-design.yaml").write_text("# Made from others\ntitle: old\n")
    files = ["my-design.yaml", "to-consul.sh", "dnsmasq.conf", "sentinel.conf"]
    assert main([*files, "--workers", "1"]) == 0
    assert capsys.readouterr().out.partition("\n\n")[2].splitlines()[:5] == [
        "Not simulated:",
        "  left out: to-consul.sh (belongs to no supported program)",
        "  dnsmasq.conf: no-hosts, addn-hosts, local-ttl",
        "  sentinel.conf: client-reconfig-script",
        "",
    ]


def test_files_are_checked_drafted_and_simulated(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a first look at two files would take four commands."""
    assert main(["sentinel.conf", "--all", "--workers", "1"]) == 0
    out, err = capsys.readouterr()
    findings, rest = out.split("error in", 1)
    read_as, findings = findings.split("\n\n", 1)
    assert read_as.startswith("Read as: Redis on 192.0.2.11, 192.0.2.12 (sentinel.conf)")
    assert "Read as" not in err
    assert findings.startswith("sentinel.conf:2: error: No failover once one host is lost")
    table, assumed = "One fault of 30 min", "Assumed hosts, not mentioned"
    places = [
        rest.index(text)
        for text in (
            "An average year under",
            "Where it comes from",
            "\n1. ",
            "Every harmful fault",
            assumed,
            table,
        )
    ]
    assert places == sorted(places)
    title = rest[rest.index("\n1. ") : rest.index("\n   Cause: ")]
    assert "192.0.2.1" in title and "app1" not in title
    assert "\n       sengu tune sentinel.conf\n" in rest
    assert "my-design.yaml: the design made from these files" in err
    first = Path("my-design.yaml").read_text()
    Path("my-design.yaml").write_text(f"{first}# mine\n")
    assert main(["sentinel.conf", "--workers", "1"]) == 0
    assert Path("my-design.yaml").read_text().endswith("# mine\n")
    assert Path("my-design-2.yaml").read_text() == first
    Path("my-design.yaml").write_text(first.replace("boot: 2min", "boot: 9min", 1))
    capsys.readouterr()
    assert main(["sentinel.conf", "--workers", "1"]) == 0
    err = capsys.readouterr().err
    assert "my-design.yaml was not overwritten; the new one has boot 2min in place of 9min" in err
    assert "--out my-design.yaml" in err


def test_a_design_is_simulated_as_it_is(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """A design needs no options, writes no second file, and ends with its result."""
    monkeypatch.setenv("COLUMNS", "100")
    assert main(["sentinel-2-hosts"]) == 0
    out = capsys.readouterr().out
    assert out.startswith("sentinel-2-hosts: ")
    assert "error: No failover once one host is lost" in out
    parts = "an average year has", "\nA  ", "\nC  ", "Changes, in", "with the changes", "Usual"
    assert sorted(parts, key=out.index) == [*parts]
    assert out.endswith(" sengu review sentinel-2-hosts\n")
    assert not [line for line in out.splitlines() if line.startswith(" " * 5 + "#")]
    assert count_text_lines(out) <= 45
    assert "with the changes" in "".join(out.splitlines()[-24:])
    assert " -> " not in out
    assert [path.name for path in Path().iterdir()] == ["sentinel.conf"]


@pytest.mark.parametrize("command", [[], ["faults"]])
def test_no_fixes_skips_the_search(
    command: list[str], capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, users would wait for changes that they did not ask for."""
    monkeypatch.setattr(plan, "StepSearch", lambda *_: pytest.fail("a step was tried"))
    options = ["--no-fixes", "--workers", "1"]
    assert main([*command, "sentinel-2-hosts", *options]) == 0
    out = capsys.readouterr().out
    assert out.count("Cause: ") == 3
    assert "An average year (95 % CI)" in out and "The worst" not in out
    assert "fault of 30 min" in out and "with the changes" not in out
    assert "Change" not in out
    assert "No change" not in out and "No fix" not in out


def test_the_first_screen_says_each_thing_once(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, one partition fills the screen, or what was left out is not in --all."""
    monkeypatch.setenv("COLUMNS", "80")
    Path("shop.yaml").write_text(SHOP)
    command = ["shop.yaml", "--profile", "two-regions", "--no-fixes", "--workers", "1"]
    assert main(command) == 0
    out = capsys.readouterr().out
    assert count_text_lines(out) <= 27
    screen = " ".join(out.split())
    assert main([*command, "--all"]) == 0
    details = " ".join(capsys.readouterr().out.split())
    assert "site west is lost no outage; down if b is master" in screen
    assert "The loss of west can need an operator." in screen
    assert "of site west while b is master" in details
    assert "[majority-at-one-site]" in details
    assert "Other plausible rates give " in screen and "uncertain rates" in details
    for text in ("[majority-at-one-site]", "fault of 30 min", "asking the Sentinels"):
        assert screen.count(text) == 1
    for text in ("Guessed rates cause", "% available", "Where it comes from", "[cut-off-master"):
        assert text in details and text not in screen
    assert "zone-cut" in details and "zone-cut" not in screen
    assert "and 1 warning: --all" in screen


def test_a_warning_is_only_counted(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, warnings fill the screen, or the user never learns of them."""
    Path("shop.yaml").write_text(
        SHOP.replace("{processes", "{down-after-milliseconds: 500ms, processes")
    )
    command = ["shop.yaml", "--profile", "no-faults", "--no-fixes", "--workers", "1"]
    assert main(command) == 0
    out = capsys.readouterr().out
    assert "[down-after-too-short]" not in out and "and 2 warnings: --all" in out
    assert "No fault of this design has a rate" in out and "has no downtime" not in out

    assert main([*command, "--all"]) == 0
    assert "[down-after-too-short]" in capsys.readouterr().out


def test_json_without_fixes_makes_no_annual_estimate(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, users would wait for figures that are not printed."""
    target = "sengu.experiments.estimate.annual.batches.simulate"
    monkeypatch.setattr(target, lambda *_: pytest.fail("an incident was simulated"))
    options = ["--json", "--no-fixes", "--repeat", "1", "--workers", "1"]
    assert main(["faults", "sentinel-2-hosts", *options]) == 0
    assert '"steps": []' in capsys.readouterr().out


def test_sengu_without_arguments_suggests_a_first_command(
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, the bare command would answer with a list of twenty commands."""
    assert main([]) == 2
    lines = capsys.readouterr().out.splitlines()
    assert len(lines) < 15
    assert "  sengu sentinel.conf" in lines


@pytest.mark.parametrize("line", HINTS)
def test_common_mistakes_get_a_hint(line: str, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, users who guess a command would have to read the manual to ask a question."""
    assert main([word.replace("|", " ") for word in line.split()]) == 2
    err = capsys.readouterr().err
    assert HINTS[line] in err
    assert err.count("\n") == 1


def test_help_version_and_profiles_are_answered(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, conventional commands such as `help` and `version` would be refused."""
    for words, expected in (
        (["help"], "Usage: sengu"),
        (["help", "run"], "Usage: sengu run"),
        (["version"], "sengu "),
        (["show", "cloud-2026"], "zone-outage:"),
    ):
        assert main(words) == 0
        assert expected in capsys.readouterr().out


def test_milliseconds_need_no_unit_where_the_key_has_it(
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, a value from sentinel.conf would be refused under the same name."""
    path = "sentinel.foo.down-after-milliseconds"
    assert main(["show", "sentinel-3-hosts", "--set", f"{path}=5000"]) == 0
    assert "down-after-milliseconds: 5s" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("typed", "completed"),
    [
        ("sengu re", {"resume", "review", "replay"}),
        ("sengu run patroni-3", {"patroni-3-hosts", "patroni-3-sites"}),
        ("sengu re", {"review", "resume", "replay"}),
        ("sengu faults mi", {"mine.yaml"}),
        ("sengu run a --profile cloud-2", {"cloud-2015", "cloud-2026"}),
    ],
)
def test_the_tab_key_completes(typed: str, completed: set[str]) -> None:
    """If this fails, names of designs would have to be copied from a list."""
    Path("mine.yaml").touch()
    variables = {
        "_SENGU_COMPLETE": "complete_bash",
        "COMP_WORDS": typed,
        "COMP_CWORD": str(typed.count(" ")),
    }
    command = [sys.executable, "-m", "sengu"]
    process = subprocess.run(
        command, env={**os.environ, **variables}, capture_output=True, text=True, check=False
    )
    assert (process.returncode, {*process.stdout.split()}) == (0, completed), process.stderr


def test_ctrl_c_keeps_the_findings(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a user who stops the search for fixes loses the findings as well."""

    def interrupt(*arguments: object) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(plan, "build_recipe", interrupt)
    assert main(["sentinel-2-hosts", "--profile", "no-faults", "--workers", "1"]) == 130
    out, err = capsys.readouterr()
    assert "\nUsual outcome of a fault of 30 min" in out and "with the changes" not in out
    assert [out.count(f"\n{letter}  ") for letter in "ABC"] == [1, 1, 1]
    assert "Change" not in out
    assert "Ctrl-C stops the search, and --no-fixes skips it" in err
    assert "Traceback" not in err


def test_a_profile_without_operators_says_so(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, months of split brain are printed without their reason."""
    Path("shop.yaml").write_text(SHOP)
    Path("rates.yaml").write_text("faults: {crash: {fault: down, on: [c], mtbf: 3y, mttr: 1h}}")
    assert main(["shop.yaml", "rates.yaml", "--no-fixes", "--workers", "1"]) == 0
    assert "no repair crew" in capsys.readouterr().out
