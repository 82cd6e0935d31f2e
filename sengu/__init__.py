"""The Python API of sengu: designs, studies, trials and incidents, with rich display in Jupyter.

This is the whole public interface; `docs/python.md` explains it. Everything else may change.

design, profile         load a built-in one by name, or a YAML file
parse_design, parse_profile   the same from text
designs, profiles       list the built-in names
assess                  the errors, figures, findings and steps of a design; returns Assessment
run, compare, sweep     estimate annual downtime and risk; return Results, Comparison, Sweep
review                  write a page for a design review
open_study              the Results of a study saved on disk
resume                  continue an interrupted study
sensitivity             rank parameters by their effect; returns Sensitivity
inject                  inject faults at given times; returns Trials
faults                  the effect of each single fault on a design; returns Faults
tune                    recommend timeouts; returns Tuning
learn                   fit a Profile to your outage history: exports, lists, boot records
board                   an interactive web page for a design, until Ctrl-C; returns Board
plan                    order reboots and upgrades for the least downtime; returns Plan
check                   lint configuration files, such as sentinel.conf; returns Findings
draft                   build an editable YAML design from such files
replay, shrink          replay an incident of a study; reduce it to a minimal set of faults

Names are imported on first use, so `import sengu` is fast.
"""

from __future__ import annotations

import ast
from importlib import import_module
from pathlib import Path
from typing import Any, Final

from sengu._source import ROOT as _ROOT

_HERE: Final = Path(__file__).parent
if _ROOT != _HERE:
    __path__.append(str(_ROOT))

_MODULES: Final = {
    alias.name: statement.module
    for statement in ast.parse((_HERE / "__init__.pyi").read_bytes()).body
    if isinstance(statement, ast.ImportFrom) and statement.module
    for alias in statement.names
}
"""The module of each public name. The stub lists them for type checkers and for run time."""

_HINTS: Final = {
    "load open read from_yaml": (
        "design(path) loads a design, profile(path) a profile; open_study(directory) opens a study"
    ),
    "simulate": "run(design, profile) estimates a year, and inject(design, fault) tries one fault",
}
"""Hints for names that users know from other libraries."""

__all__ = sorted([*_MODULES, "__version__"])  # noqa: PLE0605


def __getattr__(name: str) -> Any:
    if name == "__version__":
        return import_module("sengu.experiments.version").program_version()
    if name not in _MODULES:
        hint = next((f"; {text}" for names, text in _HINTS.items() if name in names.split()), "")
        raise AttributeError(f"module 'sengu' has no attribute '{name}'{hint}")
    return getattr(import_module(_MODULES[name]), name)


def __dir__() -> list[str]:
    return __all__
