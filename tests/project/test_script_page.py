"""Run the design, code and commands in ``docs/scripts.md`` and its reference, as a reader would."""

import re
import shlex
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from tests.support.paths import ROOT

PAGE = "".join(
    (ROOT / "docs" / name).read_text(encoding="utf-8")
    for name in ("scripts.md", "reference/scripts.md")
)
BLOCKS = re.findall(r"^```([^\n`]*)\n(.*?)^```$", PAGE, re.MULTILINE | re.DOTALL)
BLOCKS_BY_NAME = {info.split()[-1]: text for info, text in BLOCKS}
PROMOTER = BLOCKS_BY_NAME["promoter.py"]


def make_fixed_promoter() -> str:
    """Return the promoter script with the page's fix applied."""
    (line,) = (line for line in PROMOTER.splitlines(keepends=True) if '"PING"' in line)
    return PROMOTER.replace(line, BLOCKS_BY_NAME["cure"]) + "\n" + BLOCKS_BY_NAME["helper"]


@pytest.fixture(autouse=True)
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    for name in ("watched.yaml", "promoter.py"):
        Path(name).write_text(BLOCKS_BY_NAME[name], encoding="utf-8")
    Path("cured.py").write_text(make_fixed_promoter(), encoding="utf-8")


def test_the_failure_is_as_shown(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """The page would show events that do not occur."""
    monkeypatch.setenv("COLUMNS", "100")
    (index,) = (number for number, (info, _) in enumerate(BLOCKS) if info == "sh")
    assert main(shlex.split(BLOCKS[index][1])[1:]) == 0
    printed = capsys.readouterr().out.splitlines()
    shown = BLOCKS[index + 1][1].splitlines()
    assert [line for line in printed if line in shown] == shown


def test_the_fix_prevents_the_split_brain() -> None:
    """The page would recommend a fix that does not work."""
    fault = "cut east-middle at 60s for 2min"
    rows = {
        code: sengu.inject(sengu.design("watched.yaml", scripts=code), fault).rows[0]
        for code in ("promoter.py", "cured.py")
    }
    assert rows["promoter.py"]["split_brain_s"] > 100
    assert "split_brain_s" not in rows["cured.py"]
    # The fixed script must still fail over.
    down = sengu.inject(sengu.design("watched.yaml", scripts="cured.py"), "down a at 60s").rows[0]
    assert 5 < down["class_down_s"] < 20


PROFILE = """\
title: links that fail all the time
faults:
  cut: {fault: cut, on: site-paths, every: 20min, lasts: 1min, source: none}
  kill: {fault: kill, on: [promoter@c, redis@a], every: 30min, source: none}
"""


@pytest.mark.slow
def test_engines_and_workers_agree(tmp_path: Path) -> None:
    """Results would depend on the engine or on the number of workers."""
    Path("bad.yaml").write_text(PROFILE, encoding="utf-8")
    tables = []
    for number, options in enumerate(("--workers 1", "--workers 2", "--workers 1 --engine naive")):
        words = "run watched.yaml --script promoter.py --profile bad.yaml --years 4 --horizon 1h"
        assert main([*words.split(), "--out", str(number), *options.split()]) == 0
        tables.append(sengu.open_study(str(number)).tables)
    serial, parallel, naive = tables
    assert serial.runs["split_brain_s"].sum() > 0
    assert serial.runs.equals(parallel.runs)
    assert serial.incidents.equals(parallel.incidents)
    assert serial.incidents.equals(naive.incidents)
    differing = serial.runs.compare(naive.runs).columns.get_level_values(0)
    assert set(differing) == {"kernel_events"}


REDIS = {"shop": ["a", "b"]}
BY_ADDRESS = {"instances": ["c"], "stores": {"shop": {"resolver": "address"}}}
BY_HOSTS_FILE = {"instances": ["b"], "stores": {"shop": {"resolver": "fixed"}}}


@pytest.mark.parametrize(
    ("name", "on", "stores", "fault", "follows"),
    [
        ("revive", "a", {"redis": {"shop": {"master": "a"}}}, "kill redis@a", "redis@a started"),
        (
            "fence",
            "a",
            {"postgresql": {"pg": ["a", "b", "c"]}, "patroni": ["pg"]},
            "isolate a",
            "patroni@a stopped",
        ),
        (
            "follow",
            ["a", "b"],
            {
                "redis": REDIS,
                "sentinel": ["a", "b", "c"],
                "address": {"vip": ["a", "b"]},
                "applications": {"web": BY_ADDRESS},
            },
            "down a",
            "web1@c connected server=redis@b",
        ),
        (
            "rewrite",
            "b",
            {"redis": REDIS, "sentinel": ["a", "b", "c"], "applications": {"web": BY_HOSTS_FILE}},
            "down a",
            "web1@b connected server=redis@b",
        ),
    ],
)
def test_the_other_scripts_work(
    name: str, on: str | list[str], stores: dict[str, object], fault: str, follows: str
) -> None:
    """A script copied from the page would have no effect."""
    Path("own.py").write_text(BLOCKS_BY_NAME[name], encoding="utf-8")
    design = {
        "hosts": {"a": "east", "b": "west", "c": "middle"},
        "applications": {"web": ["b"]},
        "scripts": {name: on},
        "operator": {"on-call": False},
        **stores,
    }
    events = sengu.inject(sengu.design(design, scripts="own.py"), f"{fault} at 60s").trace()
    lines = (events["entity"] + " " + events["event"] + " " + events["words"]).str.strip()
    assert follows in set(lines[events["time_s"] > 60]), lines.to_string()
