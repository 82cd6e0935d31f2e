"""An invalid design or profile gives one line with the position, and exit code 2."""

import json
import re
from pathlib import Path

import pytest

from sengu.experiments.cli import main
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.load import parse_spec
from sengu.models.assembly.design.design import DesignSpec
from tests.experiments.cli.wrong_files import DESIGN, PROFILE, WRONG_DESIGNS, WRONG_PROFILES

EXPECTED = json.loads((Path(__file__).parent / "wrong_files.json").read_text())
CASES = [("design", *case) for case in WRONG_DESIGNS]
CASES += [("profile", *case) for case in WRONG_PROFILES]


@pytest.mark.parametrize(
    ("kind", "name", "old", "new"), CASES, ids=[f"{case[0]}, {case[1]}" for case in CASES]
)
def test_an_invalid_file_gives_a_one_line_error(
    kind: str,
    name: str,
    old: str,
    new: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, the user would get a traceback, a wrong position, or an unintended
    simulation.
    """
    monkeypatch.chdir(tmp_path)
    valid = DESIGN if kind == "design" else PROFILE
    assert old in valid
    Path("x.yaml").write_text(valid.replace(old, new, 1))
    command = ["check", "x.yaml"]
    assert main(command) == 2
    captured = capsys.readouterr()
    assert captured.out == ""
    # " ... " matches the rest of a list that grows with each new system.
    parts = map(re.escape, EXPECTED[f"{kind}, {name}"].split(" ... "))
    assert re.fullmatch(" .*".join(parts) + "\n", captured.err)


@pytest.mark.parametrize("text", [DESIGN, PROFILE])
def test_base_files_are_valid(
    text: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the cases above would fail for a reason other than the intended one."""
    path = tmp_path / "x.yaml"
    path.write_text(text)
    assert main(["check", str(path)]) == 0
    assert capsys.readouterr().out.startswith(("ok: ", "design x, "))


@pytest.mark.parametrize(("size", "limit"), [(2_000_000, 1_000_000), (50_000_000, 10_000_000)])
def test_a_large_file_is_refused(
    size: int,
    limit: int,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, an untrusted file could exhaust memory. Manifests have a larger limit."""
    monkeypatch.chdir(tmp_path)
    with Path("x.yaml").open("wb") as file:
        file.truncate(size)
    assert main(["check", "x.yaml"]) == 2
    assert (
        capsys.readouterr().err == f"x.yaml: the file has {size:,} bytes; the limit is {limit:,}\n"
    )


def test_all_files_are_checked(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """One run reports the errors of all files, not just the first."""
    wrong = tmp_path / "wrong.yaml"
    wrong.write_text(DESIGN.replace("quorum", "quorom"))
    assert main(["check", str(wrong), "aurora", "cloud-2015", str(tmp_path / "none.yaml")]) == 2
    captured = capsys.readouterr()
    assert [line.split(",")[0] for line in captured.out.splitlines()] == [
        "ok: design aurora",
        "    shop finds orders through the managed endpoint",
        "ok: profile cloud-2015",
    ]
    assert len(captured.err.splitlines()) == 2


def test_a_password_in_a_wrong_file_is_not_printed(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a file given by mistake would put its secrets into a log."""
    for text in (
        "--master=root:hunter2@db01:3306",
        "requirepass hunter2",
        "password: hunter2",
        "redis://:hunter2@db01:6379/0",
        "mysql -uroot -phunter2 -h db01",
        "MYSQL_PWD=hunter2 mysqldump",
        "grant all on *.* to a identified by 'hunter2'",
    ):
        (tmp_path / "wrong.yaml").write_text(text)
        assert main(["check", str(tmp_path / "wrong.yaml")]) == (1 if "://" in text else 2)
        assert "hunter2" not in "".join(capsys.readouterr())


@pytest.mark.parametrize(
    ("right", "wrong", "hint"),
    [
        ("    replicas:", "    maxmemory: 1gb\n    replicas:", "memory is assumed to suffice"),
    ],
)
def test_key_from_another_tool_gets_a_hint(
    right: str, wrong: str, hint: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the closest key by spelling would be a misleading suggestion."""
    (tmp_path / "d.yaml").write_text(DESIGN.replace(right, wrong, 1))
    assert main(["check", str(tmp_path / "d.yaml")]) == 2
    assert hint in capsys.readouterr().err


def test_a_design_accepts_the_option_names_of_its_programs() -> None:
    """If this fails, options copied from PostgreSQL and Patroni would be rejected one after
    another.
    """
    text = """
hosts: {db1: Süd, db2: Nord}
postgresql: {erp: {primary: db1, %s: [db2]}}
patroni: {erp: {synchronous_mode: %s, ttl: %s, loop_wait: 10}}
etcd: [db1, db2]
applications: {web: {instances: [db1], stores: [erp]}}
"""
    native, canonical = (
        parse_spec(text % words, "d", DesignSpec)
        for words in (("standbys", "on", "30"), ("replicas", "yes", "30s"))
    )
    assert native == canonical
    assert native.hosts["db1"].site == "Süd"


def test_a_number_is_in_the_unit_of_its_program() -> None:
    """If this fails, a value from redis.conf would be rejected, or 15 seconds be read as 15 ms."""
    text = """
hosts: {a: east, b: east, c: east}
redis-cluster: {cache: {shards: [[a, b], [b, c], [c, a]], cluster-node-timeout: %s}}
applications: {web: {instances: [a], stores: [cache]}}
"""
    assert parse_spec(text % "5000", "d", DesignSpec) == parse_spec(text % "5s", "d", DesignSpec)
    with pytest.raises(SpecError, match="add a unit"):
        parse_spec(text % "15", "d", DesignSpec)


def test_a_no_break_space_is_named(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, the error would be about an invisible character that it does not name."""
    wrong = DESIGN.replace("quorum: 2", "quorum:\u00a02")
    (tmp_path / "d.yaml").write_text(wrong, encoding="utf-8")
    assert main(["check", str(tmp_path / "d.yaml")]) == 2
    assert "a no-break space (U+00A0) is not allowed" in capsys.readouterr().err


def test_a_version_may_be_a_number(tmp_path: Path) -> None:
    """If this fails, `version: 2015` would have to be quoted, although it is unambiguous."""
    (tmp_path / "d.yaml").write_text(DESIGN.replace("quorum: 2", "quorum: 2\n    version: 2015"))
    assert main(["check", str(tmp_path / "d.yaml")]) == 0
