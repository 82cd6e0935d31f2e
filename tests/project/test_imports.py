"""Lazy imports fail late, so this resolves each of them."""

import inspect
import os
import subprocess
import sys
from importlib import import_module
from types import LazyImportType
from typing import get_type_hints

import pytest

import sengu
from tests.support.paths import ROOT

MODULES = sorted(
    ".".join(("sengu", *file.relative_to(ROOT).with_suffix("").parts)).removesuffix(".__init__")
    for top in ("sim", "models", "experiments")
    for file in (ROOT / top).rglob("*.py")
)


@pytest.mark.quick
def test_every_lazy_name_resolves():
    """A misspelt or moved name would first fail for a user, in a rarely used command."""
    resolved = 0
    for name in ("sengu", *MODULES):
        for value in [*vars(import_module(name)).values()]:
            if isinstance(value, LazyImportType):
                value.resolve()
                resolved += 1

    assert resolved > 0


@pytest.mark.parametrize("name", sorted(sengu.__all__))
def test_the_annotations_of_public_names_resolve(name):
    """A tool that reads annotations, such as help() or Sphinx, would raise NameError."""
    member = getattr(sengu, name)
    functions = [member]
    if inspect.isclass(member):
        functions = [value for key, value in vars(member).items() if not key.startswith("_")]

    for each in functions:
        function = getattr(each, "fget", None) or getattr(each, "func", each)
        if inspect.isfunction(function):
            assert "return" in get_type_hints(function)


def test_a_simulation_is_the_same_if_all_imports_are_lazy():
    """A module would be imported only for its side effect, which then never happens."""
    command = [sys.executable, "-m", "sengu", "inject", "deck-redis", "--json", "--workers", "1"]
    command += ["--fault", "down a01 at 60s", "--repeat", "1"]

    def run(mode):
        environment = {**os.environ, "PYTHON_LAZY_IMPORTS": mode}
        return subprocess.run(command, env=environment, capture_output=True, check=True).stdout

    assert run("all") == run("normal")
