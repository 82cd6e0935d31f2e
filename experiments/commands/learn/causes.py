"""Classify the free-text cause of an outage as a fault of the profile."""

import re
from collections import Counter
from collections.abc import Iterable, Mapping
from typing import Final

from sengu.experiments.commands.learn.cause_keywords import NO_FAULT, match_keywords
from sengu.experiments.commands.learn.host_records import REBOOT
from sengu.experiments.commands.learn.outage_tables import LOW_SEVERITY_MARK
from sengu.experiments.phrases import join_first
from sengu.experiments.spec.profile import FaultSpec
from sengu.models.base.spec.quantities import format_value

_UNKNOWN: Final = re.compile(
    r"(?:(?:root )?cause )?(?:unknown|unclear|undetermined|tbd|)(?: (?:root )?cause)?"
)
_REMARK: Final = re.compile(r"[:;,(]| - ")
"""The start of a remark after the name of a fault."""


def add_program_crashes(faults: Mapping[str, FaultSpec]) -> dict[str, FaultSpec]:
    """Return the faults of `evidence-2026`, and the crash that it leaves to a provider."""
    changes = {"on": "kube-apiserver", "source": "assumed, as for haproxy-crash"}
    return {"kube-apiserver-crash": faults["haproxy-crash"].model_copy(update=changes), **faults}


class CauseClassifier:
    """A keyword classifier that maps the text of a record to a cause of the profile.

    ``user_causes`` is the user's own mapping from keywords to causes. ``fallback_faults``
    supplies the faults of `match_keywords` that are missing from ``faults``.
    """

    def __init__(
        self,
        faults: Mapping[str, FaultSpec],
        user_causes: Mapping[str, str],
        fallback_faults: Mapping[str, FaultSpec],
    ) -> None:
        self.faults = dict(faults)
        self._fallback_faults = fallback_faults
        self._user_causes = {keywords.lower(): cause for keywords, cause in user_causes.items()}

    def classify(self, description: str) -> str | None:
        """Return the cause, `NO_FAULT`, or None if no keyword matches.

        Raises ValueError for a reboot that may have been planned.
        """
        for keywords, cause in self._user_causes.items():
            if keywords in description.lower():
                return cause if cause == NO_FAULT else self._find_or_add(cause)

        if name := self._find_name(description):
            return self._find_or_add(name)
        if description == REBOOT:
            raise ValueError(
                "cannot determine whether this reboot was planned; use the output of last -x, or "
                f"add --cause {REBOOT}=host-crash or --cause {REBOOT}={NO_FAULT}"
            )

        match = match_keywords(LOW_SEVERITY_MARK.sub("", description))
        return match if match is None or match == NO_FAULT else self._find_or_add(match)

    def _find_name(self, description: str) -> str:
        """Return the fault whose name is the text, or precedes a remark; empty if there is none."""
        words = _normalise(description)
        head = _REMARK.split(description)[0].strip().lower()
        for name in (*self.faults, *self._fallback_faults):
            if name.lower() == head or _normalise(name) == words:
                return name
        return ""

    def _find_or_add(self, cause: str) -> str:
        """Return the profile's name for a cause, adding the fault if the profile lacks it."""
        if cause not in self.faults:
            fault = self._fallback_faults[cause]
            equivalents = (
                name
                for name, candidate in self.faults.items()
                if (candidate.fault, candidate.on) == (fault.fault, fault.on)
                and candidate.every is not None
            )
            name = next(equivalents, "")
            if name:
                return name
            self.faults[cause] = fault
        return cause


def states_cause(description: str) -> bool:
    """Return whether a text says anything, other than that the cause is unknown."""
    return not _UNKNOWN.fullmatch(_normalise(description))


def _normalise(text: str) -> str:
    """Return the lower-case words of a text, without its mark of low severity."""
    return " ".join(re.findall(r"[^\W_]+", LOW_SEVERITY_MARK.sub("", text).lower()))


def quote_examples(texts: Iterable[str], limit: int = 3) -> str:
    """Quote the commonest texts for a note: ``'a', 'b' and 4 more``."""
    return join_first([format_value(text, 40) for text, _ in Counter(texts).most_common()], limit)
