"""A printed command selects the design that was simulated, or none is printed."""

import pytest
import yaml

import sengu
from sengu.experiments.api.designs import Design

TEXT = """
hosts: {a: east, b: west}
redis: {cache: {master: a, replicas: [b]}}
applications: {web: [a, b]}
"""


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "pair.yaml"
    path.write_text(TEXT)
    return path


def test_the_arguments_include_every_change(file) -> None:
    """A command would replay the file without the changes that Python made."""
    design = Design.of(file, ["hosts.a=north"]).set("hosts.b", "north", name="moved")
    source, *options = design.command_arguments()
    assert (source, options[::2]) == (str(file), ["--set", "--set"])
    assert Design.of(source, options[1::2]).spec == design.spec


def test_a_shipped_design_is_selected_by_its_name() -> None:
    """A command would name a file inside the package."""
    assert sengu.design("deck-redis", name="ours").command_arguments() == ["deck-redis"]


def test_a_design_without_a_file_has_no_arguments(file) -> None:
    """A command would name a design that does not exist, or another one."""
    assert sengu.design(yaml.safe_load(TEXT)).command_arguments() is None
    assert sengu.parse_design(TEXT, "deck-redis").command_arguments() is None

    design = sengu.design(file)
    file.unlink()
    assert design.command_arguments() is None
