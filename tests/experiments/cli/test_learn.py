"""``sengu learn``: the profile on stdout, and its summary on stderr."""

import json
from pathlib import Path

import pytest

from sengu.experiments.api.designs import parse_profile
from sengu.experiments.cli import main
from sengu.sim.distributions import Counted
from tests.support.site_designs import THREE_ROOMS

CUTS = """\
start;minutes;cause
02.10.2024 14:01;8,5;network between zones
08.09.2025 01:30;3,5;network between zones
03.03.2026 05:05;22,0;network between zones
"""
PROFILE = """\
title: Rooms are cut off from each other
faults:
  cut: {fault: cut, on: site-paths, every: 400d, lasts: 10min, source: a toy}
"""
YEARS = ["--since", "2024-01-01", "--until", "2027-01-01"]


@pytest.fixture(autouse=True)
def _files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("cuts.csv").write_text(CUTS, encoding="utf-8")
    Path("rooms.yaml").write_text(THREE_ROOMS, encoding="utf-8")
    Path("toy.yaml").write_text(PROFILE, encoding="utf-8")


@pytest.mark.slow
def test_design_determines_which_faults_cause_outages(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, only a third of the outages would be reproduced, because only one link in
    three is critical.
    """
    words = ["learn", "cuts.csv", "--design", "rooms.yaml", "--profile", "toy.yaml"]
    assert main([*words, *YEARS, "--workers", "1"]) == 0
    out, err = capsys.readouterr()
    cut = parse_profile(out).spec.faults["cut"]
    assert cut.every == Counted.from_event_count(3, 3)
    assert cut.source.endswith("one in 3 such faults causes an outage in rooms")
    assert "sengu: 3 outages in 3 years, from 2024-01-01 to 2027-01-01.\n" in err
    assert (
        "sengu: 2026: 1 outage, within the normal range (expected 1); 22 min of downtime, within "
        "the normal range (expected 11 min)." in err
    )


def test_json_output_is_the_same_profile(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a script would get a different profile, or none."""
    words = ["learn", "cuts.csv", "--profile", "toy.yaml", *YEARS, "--count", "sites=3"]
    outputs = []
    for more in ([], ["--json"]):
        assert main([*words, *more]) == 0
        outputs.append(capsys.readouterr().out)
    assert json.loads(outputs[1])["faults"]
    assert parse_profile(outputs[1]).spec == parse_profile(outputs[0]).spec


def test_missing_input_is_requested(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a user would get a traceback, or an empty profile."""
    assert main(["cuts.csv"]) == 2
    assert "outages, run: sengu learn cuts.csv --design my-des" in capsys.readouterr().err
    assert main(["learn", "cuts.csv", *YEARS]) == 2
    message = "the rate of 'network between zones' depends on how many sites you have; add --design"
    assert message in capsys.readouterr().err
    assert main(["learn", "cuts.csv", "--count", "sites=3", "--cause", "zones=rain"]) == 2
    assert capsys.readouterr().err.startswith("sengu: --cause: expected one of none, host-crash")
    day, id_ = "Fri 2026-01-02 10:00:00 UTC", "0" * 32
    Path("db1.txt").write_text(f"-1 {id_} {day} {day}\n 0 {id_} {day} {day}\n", encoding="utf-8")
    assert main(["learn", "db1.txt"]) == 2
    assert capsys.readouterr().err.startswith(
        "db1.txt: cannot determine whether this reboot was plan"
    )
    assert main(["learn", "cuts.csv", "--since", "03/04/2026"]) == 2
    assert "--since: expected a date such as 2024-01-31" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("hosts", "counted", "note"),
    [
        (("a", "b", "c"), 3, ""),
        (
            ("a", "A", "b"),
            2,
            "Merged 1 record that overlapped an earlier one at the same location.",
        ),
        (("", "", ""), 3, "Counted 2 records separately that overlapped an earlier one;"),
    ],
)
def test_only_records_of_one_host_are_merged(
    hosts: tuple[str, ...], counted: int, note: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a crash would not count while another host is being repaired."""
    rows = [
        f"2025-03-0{day} 10:00,2025-03-09 10:00,host crash,{host}\n"
        for day, host in enumerate(hosts, 1)
    ]
    Path("faults.csv").write_text("".join(["start,end,cause,host\n", *rows]), encoding="utf-8")

    assert main(["learn", "faults.csv", *YEARS, "--count", "hosts=12"]) == 0

    summary = capsys.readouterr().err
    assert f"sengu: {counted} outages in 3 years" in summary
    assert note in summary and ("overlapped" in summary) == bool(note)
