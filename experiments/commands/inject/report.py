"""The report on a single trial: its impact in one paragraph, and its main events."""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from itertools import pairwise
from typing import Final

from sengu.experiments.commands.inject.outlook import (
    TrialOutlook,
    has_split_brain,
    is_degraded,
    is_down,
)
from sengu.experiments.phrases import capitalise_first, join_words
from sengu.experiments.results.formatting import format_elapsed
from sengu.experiments.simulation.timeline.marks import is_marked
from sengu.experiments.simulation.trials.harm import (
    AffectedApplications,
    describe_lost_writes,
    harm_of,
)
from sengu.experiments.simulation.trials.name_events import trace_names
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, run_trial
from sengu.experiments.simulation.trials.unserved import name_share, name_users
from sengu.experiments.simulation.world.world import World
from sengu.sim.clock import NS_PER_S, to_seconds
from sengu.sim.trace import Record
from sengu.sim.watch import Watch

MAX_EVENTS: Final = 18
"""Heuristic: the number of events that fill one screen, together with the summary."""

_BURST_NS: Final = 10 * NS_PER_S
"""Heuristic: an event that repeats within this time is shown only once."""

_SERVICE: Final = "service"
_ESSENTIAL: Final = frozenset(
    {"fault-begin", "fault-end", "role", "writes-lost", "promotes", "swap-back"}
    | {"takeover-acknowledged"}
)
_CLIENT_EVENTS: Final = frozenset({"connected", "disconnected", "calls-fail", "calls-succeed"})


class TrialReport:
    """A report on one trial; creating it runs the trial and records outages and split brains."""

    def __init__(self, config: TrialConfig) -> None:
        self._affected = AffectedApplications()
        self._changes: list[Record] = []
        self.trial = run_trial(config, self._affected.attach, self._watch_users, trace_names)
        self.outlook = TrialOutlook(self.trial)

    def _watch_users(self, trial: Trial) -> None:
        """Record an event whenever an outage or a split brain begins or ends."""
        kernel = trial.world.kernel

        def watch(is_harmed: Callable[[World], bool], begin_event: str, end_event: str) -> None:
            def record(is_active: bool) -> None:
                event = begin_event if is_active else end_event
                self._changes.append(Record(kernel.now, _SERVICE, event, ()))

            read = partial(is_harmed, trial.world)
            Watch(kernel, f"inject/{begin_event}", read, record, initial=False)

        watch(is_down, begin_event="down", end_event="up")
        watch(has_split_brain, begin_event="split-brain", end_event="split-brain-ends")

    @property
    def events(self) -> list[Record]:
        """The traced events since the start of the script, in kernel time."""
        trial = self.trial
        return [record for record in trial.world.trace.records if record.time_ns >= trial.start_ns]

    def summary(self) -> str:
        """Describe the downtime, split brain and lost writes of the trial."""
        trial = self.trial
        harms = harm_of(trial)
        seconds = trial.class_seconds()
        sentences = [self._describe_downtime()]

        degraded_s = seconds.get("degraded")
        if degraded_s:
            duration = self.outlook.describe_duration(degraded_s, is_degraded)
            sentences.append(f"Service was degraded {duration}.")

        split_brain_s = seconds.get("split-brain")
        if split_brain_s:
            stores = [harm.store for harm in harms if harm.two_masters_s]
            where = f" in {join_words(stores)}" if len(harms) > 1 else ""
            duration = self.outlook.describe_duration(split_brain_s, has_split_brain)
            sentences.append(f"Split brain{where} {duration}.")

        if trial.world.service.availability_class == "unprotected":
            sentences.append("No redundancy at the end.")
        if any(record.event == "swap-back" for record in self.events):
            sentences.append("An operator rolled the switchover back.")
        if harms:
            sentences.append(f"{describe_lost_writes(harms)}.")
        return " ".join(sentences)

    def _describe_downtime(self) -> str:
        if not self.trial.total_downtime_s:
            return "Users were never down."

        (share, _), *others = self.trial.downtime_by_share_s.items()
        users = capitalise_first(name_users(share))
        if applications := self._affected.names:
            users += f" of {join_words(applications)}"
        verb = "are" if is_down(self.trial.world) else "were"
        duration = self.outlook.describe_duration(self.trial.total_downtime_s, is_down)

        text = f"{users} {verb} down {duration}."
        if others:
            other_share, other_s = max(others)
            subject = name_share(other_share) or "all"
            text += f" For {format_elapsed(other_s)} of that time, {subject} were down."
        return text

    def format_events(self, *, complete: bool) -> Iterator[str]:
        """Yield a heading and a line for each main event, or for every event if ``complete``."""
        start_ns = self.trial.start_ns
        changes = (record for record in self._changes if record.time_ns >= start_ns)
        records = sorted([*self.events, *changes], key=lambda record: record.time_ns)
        selected_events = records if complete else select_main_events(records)

        decimals = 6 if complete else 3
        time_width = decimals + 6
        entity_width = max((len(record.entity) for record in selected_events), default=0)

        yield f"{'time_s':>{time_width}}  {'entity':<{entity_width}}  event"
        for time_ns, entity, event, fields in selected_events:
            time = f"{to_seconds(time_ns - start_ns):{time_width}.{decimals}f}"
            details = "".join(f" {name}={value}" for name, value in fields)
            yield f"{time}  {entity:<{entity_width}}  {event}{details}"

        if len(selected_events) < len(records):
            yield f"{len(records) - len(selected_events)} more events: --all"


def select_main_events(records: Sequence[Record]) -> list[Record]:
    """Return at most `MAX_EVENTS` events, in their original order.

    Faults, role changes and effects on users have priority over timeline marks and client events.
    Within each group, the first event of each kind has priority over any repetition.
    """
    if len(records) <= MAX_EVENTS:
        return [*records]

    # Events are identified by their index in ``records``.
    by_event: dict[str, list[int]] = {}
    essential = set()
    for index, record in enumerate(records):
        if record.event in _ESSENTIAL or record.entity == _SERVICE:
            essential.add(index)
        elif is_marked(record) or record.event in _CLIENT_EVENTS:
            by_event.setdefault(record.event, []).append(index)

    candidates = set(essential)
    for indices in by_event.values():
        candidates.update(_find_burst_starts(records, indices))

    occurrences: Counter[str] = Counter()
    ranks = {}
    for index in sorted(candidates):
        event = records[index].event
        occurrences[event] += 1
        is_optional = index not in essential
        is_client_event = event in _CLIENT_EVENTS
        ranks[index] = (is_optional, occurrences[event], is_client_event)  # lowest first

    selected = sorted(ranks, key=lambda index: ranks[index])[:MAX_EVENTS]
    return [records[index] for index in sorted(selected)]


def _find_burst_starts(records: Sequence[Record], indices: Sequence[int]) -> Iterator[int]:
    """Yield the index of the first event of each burst."""
    yield indices[0]
    for previous, index in pairwise(indices):
        if records[index].time_ns - records[previous].time_ns > _BURST_NS:
            yield index
