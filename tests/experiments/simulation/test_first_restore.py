"""A process checks its first restore, and builds every world anew if that is not exact."""

import pytest

from sengu.experiments.simulation.recording import resettable
from sengu.experiments.simulation.trials.runner import TrialRunner
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.experiments.spec.shipped import shipped
from sengu.sim import checkpoint
from sengu.sim.clock import NS_PER_S
from tests.support.shipped_specs import design_of

UNTIL_NS = 300 * NS_PER_S


@pytest.fixture(autouse=True)
def new_process(monkeypatch):
    monkeypatch.setattr(resettable._Restores, "are_exact", None)


def hide_instance_dicts(monkeypatch):
    """Let checkpoints miss what only an object's ``__dict__`` refers to."""
    hidden = []
    list_contents = checkpoint._list_contents

    def remember(obj):
        hidden.append(vars(obj))
        return hidden[-1]

    def list_visible(containers):
        addresses = set(map(id, hidden))
        return list_contents([found for found in containers if id(found) not in addresses])

    monkeypatch.setattr(checkpoint, "vars", remember, raising=False)
    monkeypatch.setattr(checkpoint, "_list_contents", list_visible)


@pytest.mark.parametrize("name", shipped("design"))
def test_a_complete_checkpoint_passes(name):
    """A false alarm would make every command several times slower."""
    runner = TrialRunner(TrialConfig(design_of(name), (), UNTIL_NS))

    assert resettable._Restores.are_exact
    assert runner.reset() is runner.reset()


@pytest.mark.parametrize("name", ["patroni-haproxy", "deck-redis", "deck-mysql"])
def test_an_incomplete_checkpoint_is_not_used(name, monkeypatch):
    """A trial would inherit state from the one before it, and report a harm that never occurs."""
    design = design_of(name)
    faults = parse_script(design, (f"isolate {min(design.hosts)} at 10s for 100s",))
    expected = run_trial(TrialConfig(design, faults, UNTIL_NS))
    hide_instance_dicts(monkeypatch)

    runner = TrialRunner(TrialConfig(design, (), UNTIL_NS))

    assert resettable._Restores.are_exact is False
    for _ in range(2):
        trial = runner.run(faults, UNTIL_NS)
        assert trial.class_seconds() == expected.class_seconds()
        assert list(trial.world.trace.records) == list(expected.world.trace.records)
