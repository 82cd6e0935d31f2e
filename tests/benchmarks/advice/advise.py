"""Print the advice for one design as JSON: ``advise.py DESIGN PROFILE SEED [OVERRIDE ...]``.

It runs as a script, with the sengu on ``PYTHONPATH``: 0.14.0 or later.
"""

import json
import sys
from collections.abc import Sequence
from pkgutil import resolve_name

import sengu
from sengu.experiments.api.designs import Design
from sengu.experiments.commands.faults.answer import analyse_design

# Its own module differs between versions, but this one has always imported it.
plan_changes = resolve_name("sengu.experiments.commands.faults.answer:plan_changes")


def advise(path: str, profile: str, seed: int, overrides: Sequence[str]) -> dict[str, list[str]]:
    """Do the work of ``sengu FILE`` with one worker.

    Returns the overrides of its ``steps``, and of any ``free`` plan beside them.
    """
    design = Design.of(path, overrides)
    faults = analyse_design(design, seed=seed, workers=1, profile=sengu.profile(profile).spec)
    findings = faults._analysis.findings
    # The only keyword-only argument, which asks for the details, had another name before 0.17.0.
    without_details = dict.fromkeys(plan_changes.__kwdefaults__, False)
    plan = plan_changes(faults._evaluator, findings, faults._year, **without_details)

    plans = {"steps": list(plan.settings)}
    if free := getattr(plan, "free", None):
        plans["free"] = list(free.settings)
    return plans


if __name__ == "__main__":
    design_path, profile_name, first_seed, *settings = sys.argv[1:]
    print(json.dumps(advise(design_path, profile_name, int(first_seed), settings)))
