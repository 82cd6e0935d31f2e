"""Files of unknown programs in a repository never prevent the others from being read."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.overview.files import read_all
from sengu.experiments.config_files.assembly.reading import parse_configs
from sengu.experiments.config_files.assembly.text import MAX_BYTES
from sengu.experiments.config_files.inputs.file_set import read_files

GALERA = "[mysqld]\nwsrep_cluster_address = gcomm://ga,gb,gc\nwsrep_sst_method = mariabackup\n"
OTHERS = {
    "site.yml": b"- hosts: databases\n  tasks: []\n",
    "Chart.yaml": b"apiVersion: v2\nname: shop\ndescription: The shop\nversion: 0.3.0\n",
    "broken.yaml": b"a: [\n",
    "mkdocs.yml": b"services:\n  - [\n",
    "logo.png": bytes(range(256)) * 4,
    "words.txt": b"word\n" * 100_001,
    "notes.txt": b'save "the date\n',
    "README.md": b"Set this:\n\n[mysqld]\nwsrep_cluster_address = gcomm://\n",
    ".git/config.cnf": b"[mysqld]\nwsrep_cluster_address = gcomm://\n",
    "node_modules/redis/redis.conf": b"appendonly no\n",
}


@pytest.fixture(autouse=True)
def _repository(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("shop.cnf").write_text(GALERA)


@pytest.mark.parametrize("name", [*OTHERS, "dump.sql"])
def test_an_unknown_file_does_not_fail_a_command(
    name: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a playbook, chart or dump beside the configuration would make the command
    fail.
    """
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    with Path(name).open("wb") as file:
        file.write(OTHERS[name]) if name in OTHERS else file.truncate(MAX_BYTES + 1)
    assert main(["check", "."]) == 0
    assert "no findings in shop.cnf" in capsys.readouterr().out
    read = read_all(["."])
    assert ([config.name for config in read.configs], read.designs) == (["shop.cnf"], [])
    assert "members: [ga, gb, gc]" in sengu.draft(".")


@pytest.mark.parametrize(
    ("name", "text"),
    [("redis.conf", 'requirepass "a\n'), ("shop.yaml", "hosts: {a: east}\nredis: {shop: 3}\n")],
)
def test_a_broken_file_of_a_known_kind_is_an_error(name: str, text: str) -> None:
    """If this fails, a typo in a configuration or design would pass the check in CI."""
    Path(name).write_text(text)
    assert main(["check", "."]) == 2


def test_many_skipped_files_take_one_line() -> None:
    """If this fails, the result would be buried under one line for each source file of the
    repository.
    """
    for number in range(40):
        Path(f"module{number:02}.c").write_text("int main;\n")
    (line,) = read_files(["."]).deployment().unread
    assert line.startswith("left out: module00.c, module01.c, module02.c and 37 more")


def test_each_document_of_a_manifest_keeps_its_lines() -> None:
    """Findings in a multi-document manifest cite line numbers of the whole file."""
    cluster = "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nspec:\n  instances: 1\n"
    text = f"apiVersion: v1\nkind: Service\n---\n{cluster}---\nkind: Pod\na: [\n"
    (config,) = parse_configs(text, "all.yaml")
    assert config.root.section("spec", "instances").mark.line == 7
    assert config.unread[0].startswith("all.yaml:11: not read")
