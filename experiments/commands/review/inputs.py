"""The arguments that select the designs and profiles of a review, with all their overrides."""

from collections.abc import Sequence
from typing import Any, NamedTuple

from sengu.experiments.api.designs import Design, Loaded, Profile
from sengu.experiments.commands.base.saving import choose_file
from sengu.experiments.spec.catalogue import PROFILE_PREFIX
from sengu.experiments.text.outcomes.replay_commands import list_set_options
from sengu.models.base import local_shell


class NamedInputs(NamedTuple):
    """The inputs of a command.

    Attributes:
        preparations: the commands that first save each input whose overrides are its own, since
            ``--set`` changes all of them.
        overrides: those of all inputs, as ``--set`` takes them.
    """

    preparations: list[str]
    arguments: list[str]
    overrides: list[str]


def name_inputs(designs: Sequence[Design], profiles: Sequence[Profile]) -> NamedInputs:
    """Return the arguments of ``sengu review`` for some designs and profiles."""
    of_designs = _name_group(designs, flags=(), prefix="")
    of_profiles = _name_group(profiles, flags=("--profile",), prefix=PROFILE_PREFIX)
    return NamedInputs(*(a + b for a, b in zip(of_designs, of_profiles, strict=True)))


def _name_group(group: Sequence[Loaded[Any]], flags: Sequence[str], prefix: str) -> NamedInputs:
    overrides = [prefix + text for each in group for text in each.overrides]
    inputs = NamedInputs([], [], list(dict.fromkeys(overrides)))
    are_shared = all(each.overrides == group[0].overrides for each in group)

    for each in group:
        word = name_source(each)
        if each.overrides and not are_shared:
            copy = choose_file(f"review-{each.kind}-{len(inputs.preparations) + 1}")
            show = local_shell.join(["sengu", "show", word, *list_set_options(each.overrides)])
            inputs.preparations.append(f"{show} > {local_shell.quote(copy)}")
            word = copy
        inputs.arguments.extend([*flags, word])

    if are_shared:
        inputs.arguments.extend(list_set_options([prefix + text for text in group[0].overrides]))
    return inputs


def name_source(source: Loaded[Any]) -> str:
    """Return the path or the shipped name of an input; without one, its name."""
    return source.word if source.is_addressable else source.name
