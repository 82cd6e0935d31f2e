"""The command ``sengu inject``."""

import csv
import json
from pathlib import Path

import pytest

from sengu import design
from sengu.experiments.api.designs import design as design_of
from sengu.experiments.cli import main
from sengu.experiments.commands.inject.planning import plan_trials
from sengu.experiments.commands.inject.question import inject
from sengu.experiments.simulation.timeline.timeline import record_timeline
from sengu.experiments.workers import process_map

KILL = ("inject", "sentinel-3-hosts", "--fault", "kill redis@a at 60s", "--until", "80s")


def test_one_trial_prints_the_trace_in_script_time(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, times are not those of the script, or the summary is missing."""
    assert main(KILL) == 0
    lines = capsys.readouterr().out.splitlines()
    assert lines[0].startswith("Users are down until an operator acts (20 s in this trial).")
    blank = lines.index("")
    assert "0 or 1 acknowledged writes lost" in " ".join(lines[:blank])
    assert lines[blank + 1].split() == ["time_s", "entity", "event"]
    assert lines[blank + 2].split()[:3] == ["60.000", "faults", "fault-begin"]
    assert any("+switch-master" in line for line in lines)
    assert len(lines) <= 24
    assert main([*KILL, "--all"]) == 0
    omitted = int(lines[-1].removesuffix(" more events: --all"))
    assert len(capsys.readouterr().out.splitlines()) == len(lines) - 1 + omitted


def test_downtime_includes_outages_during_a_split_brain() -> None:
    """If this fails, the replay of a finding shows less downtime than `sengu faults` reported."""
    trials = inject("deck-redis", "cut east-west at 60s for 10min", until="12min")
    (row,) = trials.rows
    config = plan_trials("deck-redis", "cut east-west at 60s for 10min", until="12min")[1][0]
    trial, timeline = record_timeline(config)
    users = timeline.intervals.query("kind == 'class' and state == 'down'")
    assert row["class_down_s"] == pytest.approx(trial.class_seconds()["down"])
    assert float(row["total_downtime_s"]) > float(row["class_down_s"])
    assert row["total_downtime_s"] == pytest.approx(trial.recorder.total_downtime_s)
    assert (
        row["total_downtime_s"] >= (users["end_s"] - users["start_s"]).sum() > row["class_down_s"]
    )


def test_the_title_and_the_label_count_the_same_lost_writes() -> None:
    """If this fails, a timeline says "2,900 writes lost" above a label with 2,850."""
    document = {
        "hosts": {"a": "east", "b": "west", "c": "west"},
        "redis": {"shop": ["a", "b"]},
        "sentinel": {"shop": ["a", "b", "c"]},
        "applications": {"web": ["a", "b"]},
    }
    (ax,) = inject(design(document), "cut east-west at 60s for 45s").figure().figure.axes
    (label,) = (text.get_text() for text in ax.texts if text.get_text().endswith("writes lost"))
    assert " ".join(ax.get_title("left").split()).endswith(f" and {label}")


def test_an_untitled_design_is_shown_by_its_name() -> None:
    """If this fails, a figure has a generated name such as "web, shop in redis"."""
    document = {
        "hosts": {"a": "east"},
        "redis": {"shop": ["a"]},
        "applications": {"web": {"instances": ["a"], "stores": ["shop"]}},
    }
    untitled = design(document, "naive")
    assert inject(untitled, "down a at 60s").figure().about == "naive: down a at 60s"
    assert "<b>naive</b>" in untitled._repr_html_()


def test_json_holds_events_and_summary(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, JSON lacks something that the text output has."""
    assert main([*KILL, "--json"]) == 0
    document = json.loads(capsys.readouterr().out)
    assert document["events"][0]["time_s"] == 60
    assert document["milestones"]["failover"] == 1
    assert sum(document["seconds"].values()) == pytest.approx(80)


NOT_OVER = "not recovered when the trial ends: down"


@pytest.mark.parametrize(
    ("design", "faults", "remarks"),
    [
        ("deck-redis", ["cut consul02-admin01 at 1s for 2s"], ["no effect in this trial"]),
        ("deck-redis", ["loss east-west at 1s for 5min p 10%"], ["to try other timer phases"]),
        ("deck-redis", ["kill redis@a01 at 1s"], [NOT_OVER]),
        (
            "deck-redis",
            ["kill redis@a01 at 1s", "kill redis@a01 at 2s"],
            ["kill redis@a01 at 2s", NOT_OVER],
        ),
        ("deck-redis", ["cut east-west at 1s for 20s"], ["writes to redis@a01, which has been"]),
        ("deck-redis", ["cut east-west at 1s for 3s"], []),
        ("deck-full", ["kill monitor@admin01 at 1s"], ["the process stays down"]),
    ],
)
def test_a_probably_unintended_fault_gets_a_note(
    design: str, faults: list[str], remarks: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a fault on the wrong target makes a design look robust."""
    words = [word for fault in faults for word in ("--fault", fault)]
    assert main(["inject", design, *words, "--until", "30s"]) == 0
    captured = capsys.readouterr()
    lines = captured.err.splitlines()
    assert len(lines) == len(remarks)
    for line, remark in zip(lines, remarks, strict=True):
        assert line.startswith("sengu: note: ") and remark in line


def test_an_endless_outage_does_not_suggest_a_longer_trial(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    """If this fails, each longer trial asks for an even longer one."""
    design = tmp_path / "pair.yaml"
    design.write_text(
        "hosts: [db01, db02, web]\n"
        "mysql: {shop: {master: db01, slaves: [db02]}}\n"
        "applications: {app: {instances: [web], stores: [shop]}}\n"
        "operator: {promote-by-hand: [shop]}\n"
    )
    words = ["inject", str(design), "--fault", "down db01 at 60s", "--until", "3h"]
    assert main(words) == 0
    notes = capsys.readouterr().err
    assert "No operator is on call: the outage lasts until db01 is back" in notes
    assert "--until" not in notes
    assert main([*words, "--profile", "cloud-2026", "--set", "profile.people.crew=1"]) == 0
    captured = capsys.readouterr()
    assert "promotes server=mysql@db02" in captured.out and "not recovered" not in captured.err
    assert main([*words, "--set", "profile.people.crew=1"]) == 2
    assert "--profile: required" in capsys.readouterr().err


def test_the_trace_shows_which_calls_fail(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, users are down and no event says where or why."""
    design = tmp_path / "consul.yaml"
    design.write_text(
        "hosts: [c1, c2, c3, w1, w2, w3, api1]\n"
        "consul: {servers: [c1, c2, c3], services: {api: {of: api}}}\n"
        "applications: {web: {instances: [w1, w2, w3], calls: [api]}, api: {instances: [api1]}}\n"
    )
    assert main(["inject", str(design), "--fault", "down api1 at 60s for 10s", "--all"]) == 0
    out = capsys.readouterr().out
    assert out.count("calls-fail to=api share=1.0") == 3
    assert out.count("calls-succeed to=api") == 3


def test_repeated_trials_become_a_table(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, trials are not independent, or the file lacks some."""
    file = tmp_path / "trials.csv"
    assert main([*KILL, "--repeat", "5", "--csv", str(file)]) == 0
    out = capsys.readouterr().out
    assert "(+sdown)" in out and "median" in out
    assert "sdown_first" not in out and len(out.splitlines()) <= 24
    assert main([*KILL, "--repeat", "2", "--all"]) == 0
    assert "sdown_first" in capsys.readouterr().out
    rows = list(csv.DictReader(file.read_text().splitlines()))
    assert [row["trial"] for row in rows] == list("01234")
    assert len({row["sdown_first"] for row in rows}) == 5


def test_a_trial_is_reproducible_by_its_seed(tmp_path: Path) -> None:
    """If this fails, a trial cannot be repeated."""
    files = [tmp_path / name for name in "abc"]
    for file, seed in zip(files, "112", strict=True):
        assert main([*KILL, "--csv", str(file), "--seed", seed]) == 0
    first, second, third = (file.read_text() for file in files)
    assert first == second != third


def test_an_override_changes_the_outcome(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, --set is accepted and changes nothing."""
    slow = ["--set", "sentinel.foo.down-after-milliseconds=30s"]
    assert main([*KILL, *slow]) == 0
    assert "+switch-master" not in capsys.readouterr().out


@pytest.mark.slow
def test_a_picture_is_drawn(tmp_path: Path) -> None:
    """If this fails, --timeline writes no figure."""
    file = tmp_path / "kill.png"
    assert main([*KILL, "--timeline", str(file)]) == 0
    assert file.stat().st_size > 10_000


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["inject", "sentinel-3-hosts", "--fault", "kill redis@x at 1s"], "redis@x"),
        (["inject", "sentinel-3-hosts", "--fault", "kil redis@a at 1s"], "did you mean 'kill'"),
        (["inject", "sentinel-9-hosts", "--fault", "kill redis@a at 1s"], "sentinel-9-hosts"),
        (["inject", "sentinel-3-hosts"], "--fault"),
        ([*KILL[:4], "--until", "soon"], "--until"),
        ([*KILL[:4], "--until", "10s"], "must be after the fault at 60s"),
        ([*KILL, "--set", "sentinel.foo.quorum=9"], "quorum 9"),
        ([*KILL, "--timeline", "a.gif"], ".png or .svg"),
        ([*KILL, "--csv", "/nowhere/at/all.csv"], "/nowhere/at/all.csv"),
    ],
)
def test_errors_are_one_line(
    words: list[str], message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a typo ends in a traceback or is ignored."""
    assert main(words) == 2
    caught = capsys.readouterr()
    assert message in caught.err
    assert len(caught.err.splitlines()) == 1


def test_help_has_examples(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, the help does not show the syntax of a fault."""
    assert main(["inject", "--help"]) == 0
    out = " ".join(capsys.readouterr().out.split())
    assert "kill redis@a01 at 60s" in out
    assert "--repeat 500" in out


@pytest.mark.parametrize(("site", "min_s", "max_s"), [("west", 20, 120), ("east", 880, 1400)])
def test_a_site_is_one_network_segment(site: str, min_s: float, max_s: float) -> None:
    """If this fails, the manual is wrong about how much the monitor's site (west) matters."""
    design = design_of("deck-mysql").set("hosts.db01.site", site)
    trials = inject(design, "down db01 at 60s", trials=12, until="30min")
    promoted_s = trials.milestones["db_promoted"]
    assert min_s < promoted_s.median() < max_s


@pytest.mark.slow
def test_repeated_trials_do_not_depend_on_the_number_of_processes(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """If this fails, a table would change from one machine to another."""
    monkeypatch.setattr(process_map, "_should_use_pool", lambda spent_s, done, left: done == 9)
    words = ["inject", "sentinel-3-hosts", "--fault", "kill redis@a at 60s", "--repeat", "20"]
    for workers in "12":
        table = tmp_path / f"{workers}.csv"
        assert main([*words, "--workers", workers, "--csv", str(table)]) == 0
    assert (tmp_path / "1.csv").read_text() == (tmp_path / "2.csv").read_text()
