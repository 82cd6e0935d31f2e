"""The merge key of YAML in configuration files."""

import pytest

from sengu import SpecError
from sengu.experiments.config_files.base.formats.mappings import read_yaml


@pytest.mark.parametrize("value", ["defaults", "[defaults]", "[{user: redis}, [a, b]]"])
def test_a_merge_of_anything_but_mappings_names_its_line(value):
    """A forgotten asterisk would give an internal error."""
    with pytest.raises(SpecError, match=r"compose.yml:2:3: << takes a mapping"):
        read_yaml(f"redis:\n  <<: {value}\n", "compose.yml")


def test_an_empty_merge_adds_nothing():
    """A file whose alias refers to an empty block would be refused."""
    root = read_yaml("common: &common\nredis:\n  <<: *common\n  user: redis\n", "compose.yml")
    assert root.text("redis", "user") == "redis"
