"""The incident commands: their output, their files and their errors."""

import json
from pathlib import Path

import pytest

from sengu.experiments.cli import main

PNG = b"\x89PNG"


@pytest.fixture(scope="module")
def study(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A study of one design, with three runs of 60 days."""
    out = tmp_path_factory.mktemp("incidents") / "study"
    words = ["--profile", "cloud-2015", "--years", "3", "--horizon", "60d", "--workers", "1"]
    assert main(["run", "deck-redis", *words, "--out", str(out)]) == 0
    return out


def list_incidents(
    study: Path, capsys: pytest.CaptureFixture[str], *words: str
) -> list[dict[str, object]]:
    capsys.readouterr()
    assert main(["incidents", str(study), "--json", *words]) == 0
    rows: list[dict[str, object]] = json.loads(capsys.readouterr().out)
    return rows


def test_the_worst_are_listed_first(study: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a reader would look at an ordinary incident and think that it was the
    worst.
    """
    down = [float(str(row["total_downtime_s"])) for row in list_incidents(study, capsys)]
    assert len(down) == 10 and down == sorted(down, reverse=True)
    split = list_incidents(study, capsys, "--sort", "split-brain", "--limit", "2")
    assert len(split) == 2 and split[0]["split_brain_s"] >= split[1]["split_brain_s"]  # type: ignore[operator]
    assert main(["incidents", str(study), "--limit", "3"]) == 0
    table = capsys.readouterr().out
    assert str(list_incidents(study, capsys)[0]["id"]) in table
    assert max(map(len, table.splitlines())) <= 100


def test_incidents_are_filtered(study: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, incidents of another cause or another run would be listed."""
    flaps = list_incidents(
        study, capsys, "--cause", "vpn-flap", "--replication", "1", "--limit", "99"
    )
    assert flaps and all(row["cause"] == "vpn-flap" and row["replication"] == 1 for row in flaps)
    long = list_incidents(study, capsys, "--min-downtime", "1min", "--limit", "999")
    assert long and all(float(str(row["total_downtime_s"])) >= 60 for row in long)
    assert main(["incidents", str(study), "--min-downtime", "1y"]) == 0
    assert capsys.readouterr().out == "no matching incidents\n"


@pytest.mark.slow
def test_a_replay_is_printed_drawn_and_written(
    study: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a file would be missing, or show a different incident than the trace."""
    identity = str(list_incidents(study, capsys, "--sort", "split-brain")[0]["id"])
    picture, story, trace = (tmp_path / name for name in ("a.png", "a.md", "a.txt"))
    command = ["replay", str(study), identity, "--timeline", str(picture)]
    assert main([*command, "--post-mortem", str(story), "--trace", str(trace)]) == 0
    printed = capsys.readouterr().out
    assert printed.startswith("        time_s  entity")
    assert "fault-begin" in printed
    assert picture.read_bytes().startswith(PNG)
    assert identity in story.read_text()
    assert printed.splitlines()[1] == trace.read_text().splitlines()[1]
    assert main(["replay", str(study), identity, "--json"]) == 0
    document = json.loads(capsys.readouterr().out)
    assert document["incident"]["id"] == identity and document["events"]


def test_a_long_trace_says_what_it_leaves_out(
    study: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, the end of an incident would be cut off silently."""
    monkeypatch.setattr("sengu.experiments.commands.incidents.replaying.MAX_LINES", 5)
    identity = str(list_incidents(study, capsys)[0]["id"])
    assert main(["replay", str(study), identity]) == 0
    short = capsys.readouterr().out.splitlines()
    assert len(short) == 7 and short[-1].endswith("--all prints them, --trace FILE saves them")
    assert main(["replay", str(study), identity, "--all"]) == 0
    assert len(capsys.readouterr().out.splitlines()) == 6 + int(short[-1].split()[1])


def test_shrinking_names_the_faults(study: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, the output would give the number of faults, but not name them."""
    identity = str(list_incidents(study, capsys)[0]["id"])
    assert main(["shrink", str(study), identity]) == 0
    head, *faults = capsys.readouterr().out.splitlines()
    assert head.startswith(f"{identity}: of ") and faults
    assert main(["shrink", str(study), identity, "--json"]) == 0
    document = json.loads(capsys.readouterr().out)
    assert len(document["faults"]) == len(faults) and document["kept_share"] >= 0.5


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["incidents", "NOWHERE"], "no incidents.parquet: this is not a results directory"),
        (["incidents", "STUDY", "--sort", "downtme"], "cannot sort by 'downtme'; did you mean"),
        (["incidents", "STUDY", "--design", "deck-redys"], "did you mean 'deck-redis'?"),
        (["incidents", "STUDY", "--min-downtime", "5"], "--min-downtime: "),
        (["replay", "STUDY", "deck-redis/cloud-2015/9/9"], "no incident"),
        (["replay", "STUDY", "deck-redis/cloud-2015/0/1", "--timeline", "x.gif"], ".png or .svg"),
        (["replay", "STUDY", "deck-redis/cloud-2015/0/1", "--trace", "no/x"], "no such directory"),
        (
            ["shrink", "STUDY", "deck-redis/cloud-2015/0/1", "--least", "half"],
            "a percentage such as",
        ),
        (["shrink", "STUDY", "deck-redis/cloud-2015/0/1", "--least", "0%"], "above 0 and at"),
    ],
)
def test_invalid_request_gives_a_one_line_error(
    words: list[str], message: str, study: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a typo would cause a traceback, or an empty answer."""
    places = {"STUDY": str(study), "NOWHERE": str(tmp_path)}
    capsys.readouterr()
    assert main([places.get(word, word) for word in words]) == 2
    printed = capsys.readouterr()
    assert printed.out == "" and message in printed.err and printed.err.count("\n") == 1
