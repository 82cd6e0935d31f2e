"""Each reader, with the same content saved as editors save it: the same answer, or the cause."""

import json
from pathlib import Path

import pytest

from sengu.experiments.cli import main
from sengu.experiments.commands.board.state import BoardState
from sengu.experiments.commands.learn.outage_tables import ParseOptions
from sengu.experiments.commands.learn.record_files import read_records
from sengu.experiments.commands.overview.files import is_drafted
from sengu.experiments.spec.errors import SpecError
from sengu.models.script.code import Code, CodeError
from sengu.sim.distributions import distribution_from_mapping
from sengu.sim.encoding import DecodeError, decode_text

MARKED = ["utf-8-sig", "utf-16"]
SENTINEL = "sentinel monitor shop 192.0.2.1 6379 2\nsentinel down-after-milliseconds shop 100\n"
CONSUL = """\
service {
  name = "redis"
  port = 6379
  check {
    args = ["/usr/bin/role.sh"]
    interval = "10s"
  }
}
"""


@pytest.fixture(autouse=True)
def _empty_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def save(name: str, text: str, encoding: str) -> Path:
    Path(name).write_text(text, encoding=encoding, newline="\r\n")
    return Path(name)


@pytest.mark.parametrize(
    ("data", "cause", "position"),
    [
        (b"a\nSt\xf6rung", "byte 0xf6 is not UTF-8", (2, 3)),
        (b"\xef\xbb\xbfSt\xf6rung", "byte 0xf6 is not UTF-8", (1, 3)),
        ("a\nb".encode("utf-16") + b"c", "byte 0x63 is not UTF-16", (2, 2)),
        ("ab".encode("utf-16-le"), "NUL byte", (1, 2)),
        ("ab".encode("utf-32"), "NUL byte", (1, 1)),
    ],
)
def test_an_error_locates_the_byte(data: bytes, cause: str, position: tuple[int, int]) -> None:
    """If this fails, a file in an unknown encoding would be garbled, or rejected without a cure."""
    with pytest.raises(DecodeError, match=f"{cause}.*; save the file as UTF-8") as caught:
        decode_text(data)
    assert (caught.value.line, caught.value.column) == position


@pytest.mark.parametrize("encoding", [*MARKED, "cp932"])
def test_comments_in_a_configuration_and_its_script_do_no_harm(encoding: str, capsys) -> None:
    """If this fails, a script in UTF-16, or a file with Japanese comments, would be ignored."""
    comment = f"# {'本番の設定です' * 80}\n"
    script = f"#!/bin/sh\n{comment}redis-cli info replication | grep -q role:master || exit 1\n"

    answers = []
    for way in ("utf-8", encoding):
        save("consul.hcl", comment + CONSUL, way)
        save("role.sh", script, way)
        answers.append((main(["check", "."]), capsys.readouterr()))

    assert answers[0][0] == 1
    assert answers[1] == answers[0]


@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be"])
def test_a_configuration_with_nul_bytes_is_refused(encoding: str, capsys) -> None:
    """If this fails, a file in UTF-16 without a mark would seem to have no settings."""
    save("sentinel.conf", SENTINEL, encoding)
    save("redis.conf", "port 6379\n", "utf-8")

    assert main(["check", "sentinel.conf", "redis.conf"]) == 2
    assert "sentinel.conf: the file has a NUL byte" in "".join(capsys.readouterr())

    main(["check", ".", "--json"])
    reading = json.loads(capsys.readouterr().out)["read_as"]
    assert not reading["conclusive"]
    assert "sentinel.conf (the file has a NUL byte" in reading["not_simulated"][0]


def test_a_dump_among_configuration_files_is_skipped(capsys) -> None:
    """If this fails, `sengu check *` would fail in a data directory."""
    save("sentinel.conf", SENTINEL, "utf-8")
    Path("dump.rdb").write_bytes(b"REDIS0009\xfa\x00\xff")

    assert main(["check", "dump.rdb", "sentinel.conf"]) == 1
    assert "dump.rdb" in "".join(capsys.readouterr())


@pytest.mark.parametrize(
    ("cause", "encoding"), [("Störung", "cp1252"), ("停電", "cp932"), ("crash", "utf-16-le")]
)
def test_a_table_in_another_encoding_is_refused(cause: str, encoding: str) -> None:
    """If this fails, the causes of outages would be garbled, and never match `--cause`."""
    file = save("outages.csv", f"start,duration,cause\n2026-01-14 10:00,5min,{cause}\n", encoding)
    with pytest.raises(SpecError, match=r'outages.csv:\d:\d+: .*in Excel: "CSV UTF-8"'):
        read_records(file, ParseOptions())


def test_an_error_in_a_trace_names_the_line_and_the_cure() -> None:
    """If this fails, users would get the codec's message."""
    save("trace.txt", "30\n45 # Störung\n", "cp1252")
    with pytest.raises(ValueError, match=r"trace.txt:2: byte 0xf6 is not UTF-8; save the file"):
        distribution_from_mapping({"law": "trace", "file": "trace.txt"}, Path())


@pytest.mark.parametrize(
    ("head", "encoding"), [("", "utf-8-sig"), ("# coding: cp1252\n", "cp1252")]
)
def test_a_script_is_decoded_as_python_does(head: str, encoding: str) -> None:
    """If this fails, a script that Python runs would be refused."""
    file = save("tick.py", f"{head}def tick():\n    return 'Störung'\n", encoding)
    assert Code.read(file).load("tick")() == "Störung"


@pytest.mark.parametrize(
    ("head", "encoding"),
    [("", "cp1252"), ("\n\n", "cp1252"), ("", "utf-16"), ("# coding: x\n", "utf-8")],
)
def test_a_script_that_python_cannot_decode_is_refused(head: str, encoding: str) -> None:
    """If this fails, the script would end in a traceback."""
    file = save("tick.py", f"{head}# Störung\n", encoding)
    with pytest.raises(CodeError, match="save the file as UTF-8"):
        Code.read(file)


@pytest.mark.parametrize("encoding", MARKED)
def test_a_draft_is_recognised_after_an_editor_saved_it(encoding: str) -> None:
    """If this fails, an earlier draft would be taken for the user's own design."""
    save("my-design.yaml", "# Made from sentinel.conf\n", encoding)
    assert is_drafted("my-design.yaml")


@pytest.mark.parametrize("encoding", MARKED)
def test_the_board_reads_its_file_as_it_was_opened(encoding: str) -> None:
    """If this fails, an untouched design would seem to differ from its file."""
    text = "# Störung\nhosts: [a]\n"
    board = BoardState("design", text, save("design.yaml", text, encoding))
    assert board.saved == text

    board.save("hosts: [b]\n")
    assert board.file.read_bytes() == b"hosts: [b]\r\n"
