"""Fault playback: the animation frames, main steps and timeline lanes of a trial."""

from collections.abc import Iterator, Sequence
from itertools import groupby, pairwise
from operator import itemgetter
from typing import Any, Final

from sengu.experiments.api.scenes import record_scenes
from sengu.experiments.figures.drawings.drawing import draw, service_status
from sengu.experiments.figures.drawings.html import svg
from sengu.experiments.figures.drawings.scene import ProcessState, Scene
from sengu.experiments.figures.style import PALETTE
from sengu.experiments.outcomes.survey import AFTER_NS, load_operators
from sengu.experiments.phrases import join_first
from sengu.experiments.results.formatting import short_number
from sengu.experiments.simulation.trials.harm import harm_of
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import to_seconds

MAX_STEPS: Final = 5

_SAME_STEP_S: Final = 3.0
"""Heuristic: the maximum time between changes that are merged into one step."""

_MARGIN_S: Final = 10.0
"""Heuristic: how long the scenes before the fault and after the recovery are shown."""

_FAULT, _ROLE, _REPAIR, _SERVICE, _VOTE, _PROCESS = range(6)
"""The kinds of change, in descending order of importance."""


def record_playback(
    design: DesignSpec, commands: tuple[str, ...], seed: int, *, small: bool, operators: str = ""
) -> dict[str, Any]:
    """Simulate fault commands and return their playback, with times since the first fault.

    ``operators`` names the profile whose operators respond.
    Raises ValueError if a command is invalid.
    """
    faults = parse_script(design, commands)
    until_ns = max(fault.at_ns + (fault.lasts_ns or 0) for fault in faults) + AFTER_NS
    config = TrialConfig(design, faults, until_ns, seed, people=load_operators(operators))
    trial, scenes = record_scenes(config)
    end_s = to_seconds(trial.end_ns - trial.fault_ns)
    if scenes[-1].service == scenes[0].service:
        end_s = max(0.0, scenes[-1].at_s) + _MARGIN_S
    times_s = [-_MARGIN_S, *(scene.at_s for scene in scenes[1:]), end_s]
    drawing = draw(design, small=small)
    frames = [
        {"from_s": from_s, "to_s": to_s, "svg": svg(drawing, scene)}
        | {"service": scene.service, "notes": scene.notes}
        for scene, (from_s, to_s) in zip(scenes, pairwise(times_s), strict=True)
    ]
    lost = round(sum(store.lost for store in harm_of(trial)))
    loss = f"lost writes: {short_number(lost)}" if lost else ""
    return {
        "frames": frames,
        "steps": _select_main_steps(scenes),
        "lanes": [*_build_lanes(scenes)],
        "lost": loss,
    }


def _select_main_steps(scenes: Sequence[Scene]) -> list[dict[str, Any]]:
    """Return the most important changes in time order, each with the frame that shows it."""
    ends = [
        index
        for index, scene in enumerate(scenes[1:], 1)
        if scene is scenes[-1] or scenes[index + 1].at_s - scene.at_s > _SAME_STEP_S
    ]
    steps = []
    for start, end in pairwise([0, *ends]):
        if changes := [*_list_scene_changes(scenes[start], scenes[end])]:
            kind = changes[0][0]
            texts = [text for other, text in changes if other == kind or other <= _REPAIR]
            steps.append((kind, end, "; ".join(texts[:2])))
    main = sorted(steps)[:MAX_STEPS]
    return [{"frame": end, "text": text} for _, end, text in sorted(main, key=itemgetter(1))]


def _list_scene_changes(old: Scene, new: Scene) -> Iterator[tuple[int, str]]:
    """Yield the differences between two scenes, the most important first."""
    if failed := sorted(_list_failures(new) - _list_failures(old)):
        yield _FAULT, join_first(failed, 2)
    for store, masters in new.masters.items():
        gained, lost = {*masters} - {*old.masters[store]}, {*old.masters[store]} - {*masters}
        if gained:
            role = "a second master" if len(masters) > 1 else "master"
            yield _ROLE, f"{min(gained).rpartition('@')[2]} is {role} of {store}"
        elif lost and not failed:
            yield _ROLE, f"{min(lost).rpartition('@')[2]} is no longer master"
    if _list_failures(old) - _list_failures(new):
        yield _REPAIR, "repaired"
    if new.service != old.service:
        yield _SERVICE, service_status(new).word
    yield from ((_VOTE, note) for note in new.notes if note not in old.notes)
    for address, state in new.processes.items():
        if state != old.processes.get(address):
            yield _PROCESS, f"{address.replace('@', ' on ')}: {state.word}"


def _list_failures(scene: Scene) -> set[str]:
    links = {f"{'–'.join(pair)} partitioned" for pair in scene.broken_links | scene.broken_routes}
    return links | {f"{host} {state}" for host, state in scene.hosts.items()}


def _build_lanes(scenes: Sequence[Scene]) -> Iterator[dict[str, Any]]:
    """Yield a timeline lane for the users, and one for each process whose state changes."""
    yield _build_lane("users", [service_status(scene._replace(masters={})) for scene in scenes])
    absent = ProcessState("", "idle")
    for address in scenes[-1].processes:
        states = [scene.processes.get(address, absent) for scene in scenes]
        if len({*states}) > 1:
            yield _build_lane(address.replace("@", " on "), states)


def _build_lane(name: str, states: Sequence[ProcessState]) -> dict[str, Any]:
    bars = [
        {"frames": len([*run]), "state": label}
        | {"background": PALETTE[style].face, "color": PALETTE[style].text}
        for (label, style), run in groupby(states)
    ]
    return {"name": name, "bars": bars}
