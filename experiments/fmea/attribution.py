"""Attribute a harm to a setting, but only if a simulation with another value changes the harm."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from itertools import islice
from typing import TYPE_CHECKING, Final

from sengu.experiments.fmea.candidates import candidate_fixes, guessed_fixes
from sengu.experiments.fmea.survey import HINT
from sengu.models.base.spec.blocks import iter_blocks
from sengu.models.base.spec.quantities import file_key
from sengu.sim.clock import NS_PER_S, format_duration, from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

MIN_EFFECT: Final = 0.2
"""Heuristic: a setting matters if another value changes the harm by this share."""

MAX_TIMERS: Final = 10
"""Heuristic: the number of timers that are shortened to explain one outage."""

Counterfactual = Callable[[tuple[str, ...]], float | None]
"""Returns the harm of one trial with some overrides; None if they are invalid."""


def verify_hints(cause: str, design: DesignSpec, harm: float, harm_with: Counterfactual) -> str:
    """Remove from ``cause`` each hint whose setting has no effect on ``harm``."""

    def verify(hint: re.Match[str]) -> str:
        words = {*re.findall(r"[\w-]+", hint[0].replace("_", "-"))}
        for change in (*candidate_fixes(design, ()), *guessed_fixes(design)):
            if change.settings[0].partition("=")[0].rpartition(".")[2] in words:
                changed = harm_with(change.settings)
                if changed is not None and abs(changed - harm) > MIN_EFFECT * harm:
                    return hint[0]
        return ""

    return HINT.sub(verify, cause)


def find_decisive_timer(design: DesignSpec, outage_s: float, harm_with: Counterfactual) -> str:
    """Return the name and value of the timer that affects an outage most, or "" if none does."""
    shortest_s, decisive = (1 - MIN_EFFECT) * outage_s, ""
    for label, setting in islice(_shortened_timers(design, from_seconds(outage_s)), MAX_TIMERS):
        changed_s = harm_with((setting,))
        if changed_s is not None and changed_s < shortest_s:
            shortest_s, decisive = changed_s, label
    return decisive


def _shortened_timers(design: DesignSpec, outage_ns: int) -> Iterator[tuple[str, str]]:
    """Yield the label of each timer that could explain an outage, and a setting that halves it.

    The longest come first. A timeout without a value has a default that depends on the version; it
    is set to a quarter of the outage.
    """
    timers = []
    for path, block in iter_blocks(design):
        if not path or path[0] in ("hosts", "network"):
            continue
        written = block.model_dump(mode="json")
        for name, value in block:
            key = file_key(name)
            if value is None and key.endswith("timeout"):
                timers.append((outage_ns // 2, key, path, key))
            elif isinstance(value, int) and isinstance(written.get(name), str):
                timers.append((value, f"{key}: {written[name]}", path, key))
    for value_ns, label, path, key in sorted(timers, reverse=True):
        if outage_ns / 20 <= value_ns <= 2 * outage_ns:
            half_ns = max(1, value_ns // 2 // NS_PER_S) * NS_PER_S
            yield label, f"{'.'.join(path)}.{key}={format_duration(half_ns)}"
