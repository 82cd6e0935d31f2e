"""After any other trial, a restored world gives exactly the outcome of a new one."""

import gc
import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from enum import Enum
from functools import partial
from types import FunctionType, ModuleType

import pytest
from pydantic import BaseModel

from sengu.experiments.simulation.recording.driven_world import (
    DrivenWorld,
    RunConfig,
    build_run,
)
from sengu.experiments.simulation.recording.resettable import Resettable
from sengu.experiments.simulation.recording.rest_state import read_rest_state
from sengu.experiments.simulation.recording.simulation import simulate
from sengu.experiments.simulation.trials.fault_script import FaultCommand, parse_fault, usage
from sengu.experiments.simulation.trials.trial import list_targets, no_faults
from sengu.experiments.spec.catalogue import load_profile
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.shipped import shipped
from sengu.models.assembly.faults.kinds import FAULT_KINDS, build_effect
from sengu.models.assembly.faults.targets import TargetNames
from sengu.sim.clock import NS_PER_S
from sengu.sim.faults import SCRIPT, Effect, ScriptedFault
from tests.support.shipped_specs import design_of

HORIZON_NS = 400 * NS_PER_S


def designs(*quick: str) -> list[object]:
    slow = (name for name in shipped("design") if name not in quick)
    return [*quick, *(pytest.param(name, marks=pytest.mark.slow) for name in slow)]


def run_config(name: str, profile: ProfileSpec) -> RunConfig:
    return RunConfig(name, design_of(name), "", profile, seed=3, horizon_ns=HORIZON_NS)


def outcome(config: RunConfig, run: DrivenWorld) -> object:
    """Run to the horizon, and return the trace, every table row and the final state."""
    record = simulate(config, run)
    return repr(record.rows), list(record.trace), run.kernel.events, read_rest_state(run.world)


def list_references(root: object) -> list[tuple[object, list[object]]]:
    """Return each object of a world with what it refers to, without relying on the checkpoint."""
    found, pending = {}, [root]
    while pending:
        obj = pending.pop()
        if id(obj) not in found and not isinstance(obj, type | ModuleType | BaseModel | Enum):
            references = references_of(obj)
            found[id(obj)] = obj, references
            pending += references
    return [*found.values()]


def references_of(obj: object) -> list[object]:
    if isinstance(obj, FunctionType):
        return [*(obj.__closure__ or ())]
    if isinstance(obj, dict):
        return [*obj, *obj.values()]
    return sorted(obj, key=id) if isinstance(obj, set) else gc.get_referents(obj)


def assert_restored_equals_new[T](build: Callable[[], T], trials: Sequence[Callable[[T], object]]):
    """Run each trial in one shared world, after itself and all others, and in a new world."""
    shared = Resettable(build)
    assert shared.reset() is shared.reset(), "the world cannot be restored"
    saved = list_references(shared.reset())
    first = [trial(shared.reset()) for trial in trials]
    shared.reset()
    # This catches a wrong `Final` or `AppendOnly`, even if no outcome depends on it yet.
    for obj, references in saved:
        assert [*map(id, references_of(obj))] == [*map(id, references)], type(obj)
    for trial, earlier in reversed([*zip(trials, first, strict=True)]):
        assert trial(shared.reset()) == trial(build()) == earlier, trial


def one_fault_of_each_kind(names: TargetNames) -> Iterator[FaultCommand]:
    """Yield a fault for each kind and type of target that the design has."""
    hosts = [host for host in names.site_of if f"@{host}" in "".join(names.processes)]
    sites = sorted({names.site_of[host] for host in hosts})
    candidates = {
        "process": names.processes[::-1],
        "host": hosts,
        "site": sites,
        "store": names.stores,
        "pair": [f"{ends[0]}-{ends[-1]}" for ends in (sites, hosts)],
        "group": [",".join(hosts[:2])],
    }
    for kind in FAULT_KINDS.values():
        for target_type in kind.rows:
            # Of the optional clauses, keep the duration and the size of a slowdown.
            example = re.sub(r"\[((?:for|by) .*?)\]|\[.*?\]", r"\1", usage(kind.name, target_type))
            clauses = example.split(maxsplit=2)[2]
            for target in candidates[target_type]:
                with suppress(ValueError):
                    text = f"{kind.name} {target} {clauses}".replace("for 3s", "for 100s")
                    yield parse_fault(text, names)
                    break


@pytest.mark.parametrize("name", designs("keepalived-pair"))
def test_each_kind_of_fault(name: str) -> None:
    """If this fails, an effect or a model would carry state from one trial into the next."""
    config = run_config(name, no_faults())
    faults = list(one_fault_of_each_kind(list_targets(config.design)))
    assert {"cut", "isolate", "loss", "delay", "flap"} <= {fault.kind for fault in faults}

    def build() -> tuple[DrivenWorld, list[Effect]]:
        # The effects are part of the checkpoint, like those of a profile's faults.
        run = build_run(config, traced=True)
        targets = run.world.targets
        return run, [
            build_effect(f"{SCRIPT}{number}", fault.kind, fault.target, targets, fault.options)
            for number, fault in enumerate(faults)
        ]

    def trial(number: int, fault: FaultCommand, built: tuple[DrivenWorld, list[Effect]]) -> object:
        run, effects = built
        scripted = ScriptedFault(fault.kind, fault.target, fault.at_ns, fault.lasts_ns)
        run.world.board.schedule_scripted(scripted, effects[number])
        return outcome(config, run)

    assert_restored_equals_new(build, [partial(trial, *pair) for pair in enumerate(faults)])


@pytest.mark.parametrize("name", designs("cloudnative-pg"))
def test_each_cause_of_a_profile(name: str) -> None:
    """If this fails, annual figures would depend on the order of the simulated incidents."""
    config = run_config(name, load_profile("evidence-2026")[1])
    build = partial(build_run, config, traced=True, driven=True)
    numbers = {source.cause: number for number, source in enumerate(build().world.sources)}

    def trial(number: int, run: DrivenWorld) -> object:
        run.kernel.streams.branch(number)
        run.trigger(number, 0.7)
        return outcome(config, run)

    assert_restored_equals_new(build, [partial(trial, number) for number in numbers.values()])
