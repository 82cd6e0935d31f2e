"""A beginner's design is read as a design, with the names that its author uses."""

import pytest

import sengu
from sengu.experiments.cli import main

STORES = {
    "patroni": "postgresql: {db: [a, b]}\npatroni: [db]\netcd: [a, b]\n",
    "sentinel": "redis: {db: [a, b]}\nsentinel: {db: {processes: [a, b]}}\n",
    "mysql": "mysql: {db: [a, b]}\n",
}
REQUIRED = {
    "hosts": "hosts: [a, b]\n",
    "applications": "applications: {web: {instances: [a], stores: [db]}}\n",
}


@pytest.mark.parametrize("missing", REQUIRED)
@pytest.mark.parametrize("store", STORES)
def test_a_missing_block_is_named(store, missing, tmp_path, capsys):
    """A design would be read as a program's own file, and get invented servers."""
    (present,) = (text for block, text in REQUIRED.items() if block != missing)
    path = tmp_path / "design.yaml"
    path.write_text(present + STORES[store], encoding="utf-8")

    assert main(["check", str(path)]) == 2
    assert missing in capsys.readouterr().err.replace(str(path), "")


@pytest.mark.parametrize("name", ["サーバー", "代々木", "〆切", "いすゞ", "こゝろ", "ヽヾ", "二〇"])
def test_a_japanese_name_may_have_length_and_iteration_marks(name):
    """Ordinary Japanese words would be refused as names."""
    text = f"hosts: {{a: {name}, b: {name}}}\n" + STORES["mysql"] + REQUIRED["applications"]
    assert list(sengu.parse_design(text).spec.sites) == [name]
