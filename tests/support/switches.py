"""Variants of a design that differ in one switch, and a seeded series of faults to try them."""

from collections.abc import Iterator, Mapping
from itertools import combinations
from random import Random
from typing import Any, Final, Literal, get_args, get_origin

from pydantic import BaseModel

from sengu.experiments.simulation.recording.recorder import Recorder
from sengu.experiments.simulation.trials.trial import parse_script
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.catalogue import load_design
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.errors import SenguError
from sengu.models.base.spec.quantities import file_key
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Kernel
from tests.support.people_worlds import PEOPLE
from tests.support.shipped_specs import design_of, profile_of

DAY_S: Final = 86_400
_EPISODE_S: Final = 9 * DAY_S
"""A day for the faults, a week to recover, and a day in which no harm may remain."""

_HOST_FAULTS: Final = ("down", "down", "isolate", "hang")
_DURATIONS: Final = ("20s", "3min", "20min", "3h")


def list_settings(name: str) -> list[str]:
    """Return the settings that change one switch of a design; the first is empty."""
    return ["", *_list_settings(design_of(name), "")]


def load_variant(name: str, setting: str) -> DesignSpec | None:
    """Return a design with a setting, or None if it is invalid or has nobody on call."""
    try:
        design = load_design(name, (setting,) if setting else ())[1]
    except SenguError:
        return None
    return design if design.operator is None or design.operator.on_call else None


def _list_settings(block: object, path: str) -> Iterator[str]:
    """Yield a setting for each other value of each flag, choice and supervisor in a block."""
    if isinstance(block, Mapping):
        for name, value in block.items():
            yield from _list_settings(value, f"{path}{name}.")
    elif isinstance(block, BaseModel):
        for name, field in type(block).model_fields.items():
            key, value = path + file_key(name), getattr(block, name)
            if name in ("restart", "restore_redundancy") and value is not None:
                yield f"{key}=null"
            elif name not in ("provenance", "hosts"):
                others = (other for other in _list_choices(field.annotation) if other != value)
                yield from (f"{key}={_to_yaml(other)}" for other in others)
                yield from _list_settings(value, f"{key}.")


def _list_choices(annotation: Any) -> list[object]:
    if annotation is bool:
        return [False, True]
    if get_origin(annotation) is Literal:
        return [*get_args(annotation)]
    if get_origin(annotation) in (tuple, dict):
        return []
    return [*_list_choices(part) for part in get_args(annotation)]


def _to_yaml(value: object) -> str:
    return ("no", "yes")[value] if isinstance(value, bool) else f"'{value}'"


def _draw_fault(random: Random, world: World, at_s: int) -> str:
    """Draw a fault. Half of them affect a server of a data store, or its host."""
    design = world.service.design
    programs = [
        program
        for program in design.programs()
        if f"{program.process}@{program.host}" in world.processes
    ]
    servers = [program for program in programs if program.system.stores_data]
    program = random.choice(random.choice([servers or programs, programs]))
    when, lasts = f"at {at_s}s", f"for {random.choice(_DURATIONS)}"
    first, second = random.choice([*combinations(sorted(design.hosts), 2)])
    return random.choice(
        [
            *(f"{kind} {program.host} {when} {lasts}" for kind in _HOST_FAULTS),
            *[f"kill {program.process}@{program.host} {when}"] * 3,
            f"down {design.hosts[program.host].site} {when} {lasts}",
            f"cut {first}-{second} {when} {lasts}",
        ]
    )


def find_lasting_harm(design: DesignSpec, seed: int, episodes: int) -> str | None:
    """Inject one or two faults every nine days, and describe any harm that outlasts them by a week.

    Losing more than a day's writes counts too, unless a store keeps no data on disk. Returns an
    empty string if there is no such harm, and None if the design does not work without faults.
    """
    kernel, random = Kernel(seed=seed), Random(seed)
    profile = profile_of("no-faults").model_copy(update={"people": PEOPLE})
    world = build_world(design, profile, kernel, traced=False)
    recorder = Recorder(world)

    def run_until(at_s: float) -> float:
        """Run, and return the total duration of harm so far."""
        kernel.run_until(from_seconds(at_s))
        recorder.classes.close()
        return sum(map(recorder.class_seconds, ("down", "split-brain", "degraded")))

    run_until(60)
    pools = [*instance.pools for instance in world.instances]
    writes_per_day = DAY_S * sum(pool.spec.write_rate for pool in pools)
    # The initial connections can hide a design whose clients never find the master.
    for pool in pools:
        pool.disconnect("operator")
    if run_until(300) < run_until(600):
        return None
    is_durable = not any(store.is_volatile for store in world.stores.values())
    for start_s in range(DAY_S, episodes * _EPISODE_S, _EPISODE_S):
        offsets_s = (0, random.choice([5, 60, 900]))[: random.randint(1, 2)]
        faults = [_draw_fault(random, world, start_s + offset_s) for offset_s in offsets_s]
        lost = recorder.writes_lost
        for fault in parse_script(design, faults):
            fault.schedule(world.board, world.targets)
        if run_until(start_s + 7 * DAY_S) < run_until(start_s + 8 * DAY_S):
            return f"{world.service.availability_class} a week after {faults}"
        if is_durable and recorder.writes_lost - lost > writes_per_day:
            return f"more than a day's writes lost after {faults}"
    return ""
