"""The names of options and conditions, as a table writes them: ``quorum=2``, ``“third site”``."""

from collections.abc import Mapping, Sequence
from typing import Final

from sengu.experiments.estimate.analysis.sweep.labels import (
    HYPOTHETICAL,
    format_values,
    label_name,
    quote_label,
)
from sengu.experiments.phrases import QUOTED, join_first, join_words
lazy from sengu.experiments.estimate.conclusion.record import Choice, Conclusion, Option, Step

CAN_LEAVE_DOWN: Final = "can leave users down"
"""The warning on an option that stays down after the death of a host which another survives."""

_MAX_NAMES: Final = 3
"""Heuristic: further options are only counted."""


class Names:
    """The vocabulary of one conclusion. A figure overrides the three methods that spell values.

    Attributes:
        quotes_year_table: whether numbers are written as in the annual table of designs.
    """

    def __init__(self, conclusion: Conclusion) -> None:
        self.sweep = conclusion.sweep
        self.noun = "value" if conclusion.sweep else "design"
        self.quotes_year_table = conclusion.sweep is None

    def spell_values(self, values: Mapping[str, str]) -> str:
        """Write the values of some parameters."""
        return format_values(values) if len(values) == 1 else f"[{format_values(values)}]"

    def spell_parameters(self, parameters: Sequence[str]) -> str:
        """Write the names of some parameters."""
        return join_words(parameters)

    def spell_step(self, step: Step) -> str:
        """Write the end of a step, as the subject of a sentence."""
        return self.spell_values(step.end.values)

    def is_hypothetical(self, option: Option) -> bool:
        """Return whether a design's setting, or a swept value of a row, does not exist."""
        if self.sweep:
            return not self.sweep.hypothetical.isdisjoint(option.values.items())
        return bool(option.hypothetical)

    def name(
        self, option: Option, *, brief: bool = False, role: str = "", warn: bool = False
    ) -> str:
        """Name an option.

        Args:
            option: a design or a row.
            brief: omit the name of a single setting, which the sentence has already.
            role: a remark, such as "current".
            warn: add the warning, if the option leaves users down.
        """
        if not option.values:
            name = QUOTED.format(label_name(option.name))
        elif brief and len(option.values) == 1:
            name = quote_label(*option.values.values())
        else:
            name = self.spell_values(option.values)

        remarks = [role] if role else []
        if self.is_hypothetical(option):
            remarks.append(HYPOTHETICAL)
        if warn and option.leaves_users_down:
            remarks.append(f"which {CAN_LEAVE_DOWN}")
        return f"{name} ({', '.join(remarks)})" if remarks else name

    def name_reference(self, option: Option, *, brief: bool = True) -> str:
        """Name the reference, and say of a row why it is that."""
        role = "current" if option.is_current else "first"
        return self.name(option, brief=brief, role=role if self.sweep else "")

    def name_some(self, options: Sequence[Option], *, warn: bool = False) -> str:
        """Name the first few of some options briefly, and count the rest."""
        names = [self.name(option, brief=True, warn=warn) for option in options]
        return join_words(names) if len(names) <= _MAX_NAMES else join_first(names, _MAX_NAMES)

    def name_condition(self, choice: Choice) -> str:
        """Name the condition of a choice: ``under cloud-2015``, ``with scale=10``."""
        if choice.rates:
            return f"with {self.spell_values(choice.rates)}"
        return f"under {label_name(choice.profile)}"

    def name_conditions(self) -> str:
        """Name what differs between the conditions: ``profile``, ``scale``."""
        return self.spell_parameters(self.sweep.rates) if self.sweep else "profile"
