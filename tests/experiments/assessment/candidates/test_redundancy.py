"""The choice of a change that restores redundancy, on made-up trials."""

from types import SimpleNamespace

import pytest

from sengu.experiments.assessment.candidates import redundancy
from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.outcomes.fault import Fault, lose_host, lose_site
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.simulation.trials.unserved import UnservedUsers
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import make_trial

SITES = ("east", "west")
SECTIONS = {"a": "redis", "b": "redis", "web": "applications"}
FAULTS = [*map(lose_host, SECTIONS), *map(lose_site, SITES), Fault("isolate", "host", ("c",))]
LASTING = make_trial(total_downtime_s=300, serving="after repair", unserved=UnservedUsers(1.0))


def change_of(name, **fields):
    return ProposedChange(name, (f"{name}=1",), **fields)


def name_of(change):
    """Return the name of the last change in a combination or a scenario."""
    return change.settings[-1].removesuffix("=1") if change.settings else "baseline"


class GivenEvaluator:
    """An evaluator that looks up each change's fatal targets; None means an invalid design."""

    seeds = (0,)

    def __init__(self, fatal):
        self.fatal = fatal
        self.variants = self.trials = self
        programs = [SimpleNamespace(host=host, place=(key,)) for host, key in SECTIONS.items()]
        self.design = SimpleNamespace(spec=SimpleNamespace(sites=SITES, programs=lambda: programs))

    def build(self, scenario):
        return None if self.fatal.get(name_of(scenario), ()) is None else self.design.spec

    def faults(self, scenario):
        return {fault: FailureMode((fault,), (), (), False) for fault in FAULTS}

    def replay(self, scenario, modes, seeds=()):
        fatal = self.fatal.get(name_of(scenario), ())
        outcomes = {}
        for mode in modes:
            trial = LASTING if mode.fault.target in fatal else make_trial()
            outcomes[mode] = FaultOutcome(mode, "5min", 0, (trial,))
        return outcomes


@pytest.mark.parametrize(
    ("fatal", "chosen"),
    [
        ({}, "fix"),
        ({"fix": None}, None),
        # Only the new loss of a server's host calls for a restorer.
        ({"fix": ["web", "east", "c"]}, "fix"),
        ({"fix": ["a"], "baseline": ["a"]}, "fix"),
        # A restorer that is meant for all the fatal hosts is tried first.
        ({"fix": ["a"]}, "specific"),
        ({"fix": ["b"]}, "general"),
        ({"fix": ["a", "b"]}, "general"),
        ({"fix": ["a"], "specific": None}, "general"),
        ({"fix": ["a"], "specific": ["a"]}, "general"),
        ({"fix": ["a"], "specific": ["a"], "general": ["a"]}, None),
        # The fewest fatal sites win, and a tie goes to the first restorer.
        ({"fix": ["a"], "specific": ["east"]}, "general"),
        ({"fix": ["a"], "specific": SITES, "general": ["east"]}, "general"),
        ({"fix": ["a"], "specific": ["east"], "general": SITES}, "specific"),
        ({"fix": ["a"], "specific": ["east"], "general": ["west"]}, "specific"),
    ],
)
def test_the_restorer_leaves_the_fewest_fatal_losses(monkeypatch, fatal, chosen):
    """A fix would add a single point of failure that another variant avoids."""
    restorers = [
        change_of("unrelated", against="lost writes"),
        change_of("unhelpful"),
        change_of("general"),
        change_of("specific", struck=("a",)),
    ]
    monkeypatch.setattr(redundancy, "proposed_changes", lambda design: restorers)

    change = redundancy.preserve_redundancy(
        GivenEvaluator(fatal), change_of("fix"), helps=lambda change: name_of(change) != "unhelpful"
    )
    assert (name_of(change) if change else None) == chosen
