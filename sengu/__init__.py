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
inject                  inject faults at given times; returns Trials, or FaultSweep with vary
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

from pathlib import Path
from typing import TYPE_CHECKING, Final

from sengu._source import ROOT as _ROOT
lazy from sengu.experiments.api.annual_results import Estimates
lazy from sengu.experiments.api.arguments import ArgumentError
lazy from sengu.experiments.api.configs import Findings, draft
lazy from sengu.experiments.api.designs import (
    Design,
    Profile,
    design,
    designs,
    parse_design,
    parse_profile,
    profile,
    profiles,
)
lazy from sengu.experiments.commands.assess.assessment import Assessment
lazy from sengu.experiments.commands.board.answer import Board
lazy from sengu.experiments.commands.board.question import board
lazy from sengu.experiments.commands.check.question import check
lazy from sengu.experiments.commands.faults.answer import FaultChanges, Faults
lazy from sengu.experiments.commands.faults.question import faults
lazy from sengu.experiments.commands.faults.search.answer import FaultChains
lazy from sengu.experiments.commands.incidents.listing import IncidentError
lazy from sengu.experiments.commands.incidents.question import incidents, replay, shrink
lazy from sengu.experiments.commands.incidents.replaying import Replay
lazy from sengu.experiments.commands.incidents.shrinking import Shrunk
lazy from sengu.experiments.commands.incidents.stored_run import NotReproduced
lazy from sengu.experiments.commands.inject.answer import Trials
lazy from sengu.experiments.commands.inject.question import inject
lazy from sengu.experiments.commands.inject.sweep_answer import FaultSweep
lazy from sengu.experiments.commands.learn.question import learn
lazy from sengu.experiments.commands.overview.question import assess
lazy from sengu.experiments.commands.plan.answer import Plan
lazy from sengu.experiments.commands.plan.question import plan
lazy from sengu.experiments.commands.resume.answer import open_study
lazy from sengu.experiments.commands.resume.question import resume
lazy from sengu.experiments.commands.review.question import review
lazy from sengu.experiments.commands.run.answer import Comparison, Results
lazy from sengu.experiments.commands.run.question import compare, run
lazy from sengu.experiments.commands.run.summary import Summary
lazy from sengu.experiments.commands.sensitivity.answer import Sensitivity
lazy from sengu.experiments.commands.sensitivity.question import sensitivity
lazy from sengu.experiments.commands.sweep.answer import Sweep
lazy from sengu.experiments.commands.sweep.question import sweep
lazy from sengu.experiments.commands.tune.answer import Tuning
lazy from sengu.experiments.commands.tune.question import tune
lazy from sengu.experiments.errors import StudyError, StudyRefused
lazy from sengu.experiments.figures.picture import Picture
lazy from sengu.experiments.results.statistics.interval import Interval
lazy from sengu.experiments.scorecard.scorecard import Scorecard
lazy from sengu.experiments.spec.errors import SpecError
lazy from sengu.experiments.version import program_version as _program_version
lazy from sengu.models.base.errors import SenguError

__all__ = [
    "ArgumentError",
    "Assessment",
    "Board",
    "Comparison",
    "Design",
    "Estimates",
    "FaultChains",
    "FaultChanges",
    "FaultSweep",
    "Faults",
    "Findings",
    "IncidentError",
    "Interval",
    "NotReproduced",
    "Picture",
    "Plan",
    "Profile",
    "Replay",
    "Results",
    "Scorecard",
    "SenguError",
    "Sensitivity",
    "Shrunk",
    "SpecError",
    "StudyError",
    "StudyRefused",
    "Summary",
    "Sweep",
    "Trials",
    "Tuning",
    "__version__",
    "assess",
    "board",
    "check",
    "compare",
    "design",
    "designs",
    "draft",
    "faults",
    "incidents",
    "inject",
    "learn",
    "open_study",
    "parse_design",
    "parse_profile",
    "plan",
    "profile",
    "profiles",
    "replay",
    "resume",
    "review",
    "run",
    "sensitivity",
    "shrink",
    "sweep",
    "tune",
]

__version__: str

if Path(__file__).parent != _ROOT:
    __path__.append(str(_ROOT))

_HINTS: Final = {
    "load open read from_yaml": (
        "design(path) loads a design, profile(path) a profile; open_study(directory) opens a study"
    ),
    "simulate": "run(design, profile) estimates a year, and inject(design, fault) tries one fault",
}
"""Hints for names that users know from other libraries."""


def _get_missing(name: str) -> str:
    if name == "__version__":
        return _program_version()

    hint = next((f"; {text}" for names, text in _HINTS.items() if name in names.split()), "")
    raise AttributeError(f"module 'sengu' has no attribute '{name}'{hint}")


def __dir__() -> list[str]:
    return __all__


if not TYPE_CHECKING:  # A type checker would accept every name.
    __getattr__ = _get_missing
