"""``sengu show --short`` saves the user's own file, with only the requested edits."""

import codecs
import shlex
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main

SHOP = """\
# Our shop
{hosts}
redis: {{shop: {{master: a, replicas: [b]}}}}  # sessions
sentinel: {{shop: {{processes: [a, b, c]}}}}
applications: {{web: {{instances: [a, b], stores: [shop]}}}}
"""
EDITS = ["hosts.c.site=north", "hosts.d={site: north}", "redis.shop.replicas=[b, d]"]


@pytest.fixture
def save(tmp_path, monkeypatch, capsys):
    """Return a function that runs ``sengu ... > FILE``, and returns the text."""
    monkeypatch.chdir(tmp_path)
    Path("sub").mkdir()

    def run(command):
        _, *words, _, file = shlex.split(command)
        assert main(words) == 0
        Path(file).write_text(text := capsys.readouterr().out)
        return text

    return run


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
@pytest.mark.parametrize(
    "hosts",
    ["hosts: {a: east, b: west, c: west}", "hosts:\n  east: [a]  # old\n  west: [b, c]  # new"],
)
def test_only_the_edited_lines_change(hosts, newline, save) -> None:
    """If this fails, five lines become 150, or lose their comments."""
    original = SHOP.format(hosts=hosts)
    Path("shop.yaml").write_text(original, newline=newline)
    edits = shlex.join(f"--set={edit}" for edit in EDITS)
    text = save(f"sengu show shop.yaml --short {edits} > new.yaml")
    assert text.splitlines()[-2:] == original.splitlines()[-2:]
    assert text.count("#") == original.count("#")
    assert text.count("\n") <= original.count("\n") + 1
    assert sengu.design("new.yaml").spec == sengu.Design.of("shop.yaml", EDITS).spec


def test_relative_paths_work_in_the_copy(save) -> None:
    """If this fails, the copy of a file from another directory cannot be loaded."""
    hosts = "hosts: {a: {site: x, boot: {distribution: trace, file: boots.txt}}, b: x, c: x}"
    Path("sub/shop.yaml").write_text(SHOP.format(hosts=hosts))
    Path("sub/boots.txt").write_text("60s\n90s\n")
    assert "# sessions" in save("sengu show sub/shop.yaml --short > new.yaml")
    assert sengu.design("new.yaml").spec == sengu.design("sub/shop.yaml").spec
    Path("sub/base.yaml").write_text("extends: clean-lab\n")
    Path("sub/rates.yaml").write_text("extends: base.yaml\n")
    save("sengu show sub/rates.yaml --short > rates.yaml")
    assert sengu.profile("rates.yaml").spec == sengu.profile("sub/rates.yaml").spec


def test_the_pasted_command_repeats_the_files_and_options(save, capsys) -> None:
    """If this fails, "To try them" names a file that does not exist."""
    Path("my redis.conf").write_text("port 6379\nsave 900 1\nappendonly no\n")
    inputs = ["my redis.conf", "--version=redis=7.0"]
    assert main(["faults", *inputs, "--repeat", "1", "--workers", "1"]) == 0
    command = capsys.readouterr().out.split("To try them: ")[1].splitlines()[0]
    drafting, editing = command.split(" && ")
    assert drafting == f"sengu design {shlex.join(inputs)} > my-design.yaml"
    assert save(drafting).splitlines()[0] == save(editing).splitlines()[0]
    assert sengu.design("improved.yaml").spec != sengu.design("my-design.yaml").spec


@pytest.mark.parametrize("mark", [b"", codecs.BOM_UTF8])
@pytest.mark.parametrize("end", ["", "\r\n", "\r\n\r\n"])
def test_the_bytes_of_a_file_stay(mark, end, tmp_path, capsysbinary) -> None:
    """If this fails, a file from Windows would differ from its copy in every line."""
    lines = SHOP.format(hosts="hosts: {a: east, b: west, c: west}  # é").rstrip("\n")
    design = mark + (lines.replace("\n", "\r\n") + end).encode()
    profile = mark + f"# Ours\r\nextends:   clean-lab{end}".encode()
    (tmp_path / "shop.yaml").write_bytes(design)
    (tmp_path / "rates.yaml").write_bytes(profile)

    assert main(["show", str(tmp_path / "shop.yaml"), "--short", "--set=hosts.c.site=north"]) == 0
    assert capsysbinary.readouterr().out == design.replace(b"c: west", b"c: north")
    assert main(["show", str(tmp_path / "rates.yaml"), "--short"]) == 0
    assert capsysbinary.readouterr().out == profile


def test_a_removed_comment_is_named(tmp_path, capsys) -> None:
    """If this fails, a comment would vanish from the user's file without a word."""
    file = tmp_path / "shop.yaml"
    file.write_text(SHOP.format(hosts="hosts:\n  east: [a]  # old\n  west: [b, c]  # new"))

    assert main(["show", str(file), "--short", "--set=hosts.a.site=west"]) == 0

    printed = capsys.readouterr()
    assert "hosts:\n  west: [b, c, a]  # new\n" in printed.out
    assert printed.err == "sengu: note: the edits remove this comment: # old\n"
