"""``sengu plot`` draws every kind of figure from a stored study, or gives a one-line error."""

import re
import shutil
from pathlib import Path

import pytest

from sengu.experiments.cli import main
from sengu.experiments.commands.plot.question import plot
from sengu.experiments.commands.run.figures import KINDS
from sengu.experiments.estimate.analysis.sweep.metrics import SWEPT
from sengu.experiments.results.parquet import read_tables
from tests.support.parameters import one_in

SHORT = ["--profile", "cloud-2015", "--horizon", "60d", "--workers", "1"]
TESTED_APART = {"curve", "heat", "distributions", "tornado", "timeline"}
PNG = b"\x89PNG"


@pytest.fixture(scope="module")
def study(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Two designs, three runs of 60 days each."""
    out = tmp_path_factory.mktemp("studies") / "two"
    command = ["run", "deck-full", "deck-full-manual", "--years", "3", *SHORT]
    assert main([*command, "--out", str(out)]) == 0
    return out


@pytest.fixture(scope="module")
def sweep(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Two values of each of two options."""
    out = tmp_path_factory.mktemp("studies") / "sweep"
    vary = [f"sentinel.foo.{values}" for values in ("down-after-milliseconds=1s,30s", "quorum=1,2")]
    command = ["sweep", "deck-redis", "--vary", vary[0], "--vary", vary[1], "--years", "2", *SHORT]
    assert main([*command, "--out", str(out)]) == 0
    return out


@pytest.mark.parametrize("kind", one_in(len(KINDS), sorted(set(KINDS) - TESTED_APART)))
def test_every_kind_is_drawn(kind: str, study: Path, tmp_path: Path) -> None:
    """If this fails, a kind would be listed in the help and end in a traceback."""
    file = tmp_path / f"{kind}.svg"
    assert main(["plot", kind, str(study), "--out", str(file)]) == 0
    assert b"</svg>" in file.read_bytes()


def test_a_picture_is_written_to_several_files(study: Path, tmp_path: Path) -> None:
    """If this fails, a second format needs a second command."""
    files = [tmp_path / "nines.png", tmp_path / "nines.svg"]
    assert main(["plot", "nines", str(study), "--out", str(files[0]), "--out", str(files[1])]) == 0
    assert files[0].read_bytes().startswith(PNG)
    assert b"</svg>" in files[1].read_bytes()
    assert sorted(path.name for path in tmp_path.iterdir()) == sorted(f.name for f in files)


@pytest.mark.slow
def test_downtime_is_split_by_stage_or_by_cause(study: Path, tmp_path: Path) -> None:
    """If this fails, both charts would show the same bars, or the command would crash."""
    written = []
    for by in ("stage", "cause"):
        file = tmp_path / f"{by}.svg"
        assert main(["plot", "waterfall", str(study), "--by", by, "--out", str(file)]) == 0
        written.append(file.read_text())
    assert "clients stuck" in written[0] and "clients stuck" not in written[1]
    assert "vpn-flap" in written[1] and "vpn-flap" not in written[0]


@pytest.mark.slow
def test_a_saved_sweep_has_the_outage_per_failover(sweep: Path, tmp_path: Path) -> None:
    """If this fails, `plot` lacks a metric that `sweep --figure` draws."""
    file = tmp_path / "outage.svg"
    words = ["plot", "curve", str(sweep), "--metric", "failover-outage", "--out", str(file)]
    assert main(words) == 0
    assert "Outage per failover" in file.read_text(encoding="utf-8")


def test_a_heat_map_shows_the_chosen_metric(sweep: Path, tmp_path: Path) -> None:
    """If this fails, the heat map of split brain would show downtime."""
    written = set()
    for metric in ("downtime", "split-brain"):
        file = tmp_path / f"{metric}.svg"
        assert main(["plot", "heat", str(sweep), "--metric", metric, "--out", str(file)]) == 0
        written.add(file.read_bytes())
    assert len(written) == 2


@pytest.mark.slow
def test_an_incident_is_drawn_by_its_id(study: Path, tmp_path: Path) -> None:
    """If this fails, the figure would show a different incident from the one requested."""
    incidents = read_tables(study).incidents.sort_values("total_downtime_s")
    worst, other = (str(incidents["id"].iloc[place]) for place in (-1, -2))
    for words, name in (([], worst), ([other], other)):
        file = tmp_path / "incident.svg"
        assert main(["plot", "timeline", str(study), *words, "--out", str(file)]) == 0
        assert f"Incident {name}" in file.read_text()


def test_the_default_file_is_named_after_the_kind(
    study: Path,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, the figure would be saved under an unexpected name."""
    monkeypatch.chdir(tmp_path)
    assert main(["plot", "ccdf", str(study), "--design", "deck-full-manual"]) == 0
    assert capsys.readouterr().out == "wrote ccdf.png\n"
    assert [path.name for path in tmp_path.iterdir()] == ["ccdf.png"]


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["ccfd", "STUDY"], "unknown figure 'ccfd'; did you mean 'ccdf'?"),
        (["ccdf", "EMPTY"], "contains no study"),
        (["paired", "STUDY", "--design", "deck-full"], "paired needs two designs"),
        (["heat", "STUDY"], "a heat map needs a sweep over two parameters"),
        (["tornado", "STUDY"], "is not a sensitivity study"),
        (
            ["nines", "STUDY", "--design", "dekc"],
            "no design 'dekc'; available: deck-full, deck-full-m",
        ),
        (["nines", "STUDY", "--profile", "x"], "no profile 'x'; available: cloud-2015"),
        (["timeline", "STUDY", "a/b/1/2"], "no incident 'a/b/1/2'"),
        (
            ["ccdf", "STUDY", "a/b/1/2"],
            "an incident applies only to timeline and names, not to ccdf",
        ),
        (
            ["nines", "STUDY", "--by", "stage"],
            "--by: applies only to waterfall and curve, not to nines",
        ),
        (
            ["waterfall", "STUDY", "--by", "colour"],
            "--by: expected one of cause, fault, stage",
        ),
        (["paired", "STUDY", "--metric", "joy"], "--metric: expected one of downtime, split-brain"),
        (["ccdf", "STUDY", "--out", "x.jpeg"], "figures are written as .png or .svg"),
        (["ccdf", "STUDY", "--out", "nowhere/x.png"], "no such directory"),
    ],
)
def test_errors_are_one_line(
    words: list[str],
    message: str,
    study: Path,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, a typo ends in a traceback or an empty figure."""
    monkeypatch.chdir(tmp_path)
    places = {"STUDY": str(study), "EMPTY": str(tmp_path)}
    assert main(["plot", *(places.get(word, word) for word in words)]) == 2
    complaint = capsys.readouterr().err
    assert message in complaint
    assert complaint.count("\n") == 1
    assert not list(tmp_path.iterdir())


def test_an_unfinished_study_is_not_drawn(
    study: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, an incomplete study would be drawn as if it were complete."""
    half = tmp_path / "half"
    shutil.copytree(study, half)
    (half / "complete.json").unlink()
    (half / "chunks").mkdir()
    assert main(["plot", "nines", str(half), "--out", str(tmp_path / "x.png")]) == 2
    assert f"to finish the study, run `sengu resume {half}`" in capsys.readouterr().err


def test_the_help_lists_every_kind_and_metric(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a figure exists but is not documented."""
    assert main(["plot", "--help"]) == 0
    text = " ".join(capsys.readouterr().out.replace("│", " ").split())
    for name, kind in KINDS.items():
        assert f"{name}: {kind.description}" in text
    for metric in SWEPT:
        assert metric.word in text


@pytest.mark.parametrize("option", ["by", "metric", "incident", "rows"])
def test_the_help_of_an_option_names_its_kinds_and_their_choices(option: str) -> None:
    """If this fails, the help promises an option that a kind refuses, or omits one."""
    arguments = str(plot.__doc__).partition("Args:")[2]
    entry = re.search(rf"^( +){option}: .*(\n\1 +.*)*", arguments, re.MULTILINE)
    assert entry
    words = set(re.findall(r"[\w-]+", entry[0]))

    takers = {name: kind for name, kind in KINDS.items() if option in kind.options}
    assert words & KINDS.keys() == takers.keys()
    for kind in takers.values():
        assert set(kind.options[option].choices) <= words
