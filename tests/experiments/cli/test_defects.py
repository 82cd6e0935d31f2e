"""Reports of internal errors."""

from pathlib import Path

import pytest

from sengu.experiments.cli import main
from sengu.experiments.cli.errors import report_bug


def test_internal_error_is_one_line_with_a_report_file(capsys) -> None:
    """If this fails, users would get a long traceback, and look for a mistake of their own."""
    try:
        raise IndexError("tuple index out of range")
    except IndexError as error:
        assert report_bug(error, ["run", "my design.yaml", "mysql://u:hunter2@db"]) == 1
    line = capsys.readouterr().err
    assert line.count("\n") == 1
    assert "internal error (IndexError: tuple index out of range). This is a bug in sengu" in line
    report = Path(line.split("with ")[1].split(" and ")[0])
    text = report.read_text(encoding="utf-8")
    report.unlink()
    assert "sengu run 'my design.yaml'" in text and "hunter2" not in text
    assert "Traceback" in text


@pytest.mark.parametrize("words", [[], ["run"], ["check"], ["design"], ["show"]])
@pytest.mark.parametrize("url", ["postgresql://u:hunter2@db1,db2/x", "postgres:/u:hunter2@db1"])
def test_a_url_is_refused_without_its_password(
    words: list[str], url: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a CI log would contain the database password."""
    main([*words, url, *(["--profile", "clean-lab"] if words == ["run"] else [])])
    assert "hunter2" not in "".join(capsys.readouterr())


def test_out_of_memory_is_not_reported_as_a_bug(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a user with a small container would be asked to report a bug."""

    def exhaust_memory(*_: object) -> None:
        raise MemoryError

    monkeypatch.setattr("sengu.experiments.spec.catalogue.shipped", exhaust_memory)
    assert main(["list"]) == 1
    assert capsys.readouterr().err == ("sengu: out of memory; try fewer --workers\n")
