"""A chain of faults, each with its start time and duration."""

from typing import Final, Literal, NamedTuple

from sengu.models.assembly.faults.kinds import FAULT_KINDS
from sengu.sim.clock import NS_PER_S

TICK_NS: Final = NS_PER_S // 10
"""The time resolution of a chain. Heuristic: finer timing cannot be reproduced on real servers."""

Family = Literal["stop", "pause", "network", "disk", "switchover", "defect"]
"""A group of similar fault kinds, which count as one kind in mechanisms and annual rates."""

_KINDS: Final[dict[Family, str]] = {
    "stop": "down kill restart kill-backend shutdown reboot drain evict fence reload",
    "pause": "hang",
    "network": "isolate cut partition flap loss delay detour",
    "disk": "slow starve disk-stall disk-full",
    "switchover": "switchover swap",
    "defect": "resolv-conf latent logins stop-replication",
}

FAMILY_OF: Final = {kind: family for family, kinds in _KINDS.items() for kind in kinds.split()}


class Candidate(NamedTuple):
    """A fault without a start time or duration.

    Attributes:
        kind, target, options: the parts of the fault's syntax in ``sengu inject``.
        hosts: the hosts that it affects.
        program: the program of its target process; empty for any other target.
        weight: the relative frequency with which the search tries this variant.
    """

    kind: str
    target: str
    options: str = ""
    hosts: tuple[str, ...] = ()
    program: str = ""
    weight: float = 1.0

    @property
    def has_duration(self) -> bool:
        """Whether the chain sets this fault's duration; false for a kill or a reboot."""
        return FAULT_KINDS[self.kind].duration in ("open", "needed")

    def is_same_except_target(self, other: Candidate) -> bool:
        """Return whether another fault differs from this one only in its target."""
        return (self.kind, self.options, self.program) == (other.kind, other.options, other.program)


class ChainStep(NamedTuple):
    """One fault of a chain; ``lasts_ns`` is 0 if it has no duration."""

    fault: Candidate
    at_ns: int
    lasts_ns: int

    @property
    def end_ns(self) -> int:
        """The time at which the fault is repaired, in ns since the start of the script."""
        return self.at_ns + self.lasts_ns

    @property
    def text(self) -> str:
        """The fault in the syntax of ``sengu inject --fault``."""
        fault = self.fault
        words = [fault.kind, fault.target, "at", format_as_seconds(self.at_ns)]
        if self.lasts_ns:
            preposition = "after" if fault.kind == "restart" else "for"
            words += [preposition, format_as_seconds(self.lasts_ns)]
        if fault.options:
            words.append(fault.options)
        return " ".join(words)

    def is_active(self, at_ns: int) -> bool:
        """Return whether the fault is in progress at ``at_ns``."""
        return self.at_ns < at_ns < self.end_ns


class Chain(NamedTuple):
    """A sequence of faults in order of start time, and the seed with which it is simulated."""

    steps: tuple[ChainStep, ...]
    seed: int

    @property
    def end_ns(self) -> int:
        """The time of the last repair, in ns since the start of the script."""
        return max((step.end_ns for step in self.steps), default=0)

    @property
    def texts(self) -> tuple[str, ...]:
        """The faults in the syntax of ``sengu inject --fault``."""
        return tuple(step.text for step in self.steps)

    @property
    def name(self) -> str:
        """A short name, such as ``isolate db1, then down db3``."""
        return ", then ".join(f"{step.fault.kind} {step.fault.target}" for step in self.steps)

    def with_step(self, index: int, *steps: ChainStep) -> Chain:
        """Return a copy with the step at ``index`` replaced by ``steps``, which may be empty."""
        changed = (*self.steps[:index], *steps, *self.steps[index + 1 :])
        return Chain(tuple(sorted(changed, key=lambda step: step.at_ns)), self.seed)

    def shifted(self, by_ns: int, first: int = 0) -> Chain:
        """Return a copy with the step at ``first`` and all later steps delayed by ``by_ns``."""
        later = (step._replace(at_ns=step.at_ns + by_ns) for step in self.steps[first:])
        return Chain((*self.steps[:first], *later), self.seed)


def format_as_seconds(time_ns: int) -> str:
    """Format a time as ``125s`` or ``2.5s``, always in seconds for easy comparison."""
    return f"{time_ns / NS_PER_S:.3f}".rstrip("0").rstrip(".") + "s"


def round_to_seconds(time_ns: float) -> int:
    """Round a duration in ns to a whole number of seconds (at least 1), and return it in ns."""
    return max(1, round(time_ns / NS_PER_S)) * NS_PER_S
