"""The result of a fault search: the shortest harmful chains or, if none, what was searched."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from sengu.experiments.api.answer import ExitStatus, Rows
from sengu.experiments.api.display import WIDTH, Verbatim
from sengu.experiments.commands.faults.search.chain import Chain, format_as_seconds
from sengu.experiments.commands.faults.search.experiment import WORLDS, Run
from sengu.experiments.commands.faults.search.explore import ChainSearch
from sengu.experiments.commands.faults.search.goals import Goal
from sengu.experiments.commands.faults.search.rate import YearlyRate
from sengu.experiments.commands.faults.search.remedy import ChainRemedy
from sengu.experiments.commands.faults.search.shrinking import mechanism_of
from sengu.experiments.commands.faults.search.story import build_story
from sengu.experiments.commands.faults.search.window import Window
from sengu.experiments.fmea.regressions import list_costs, summarise_costs
from sengu.experiments.spec.completion import leaves
from sengu.experiments.spec.phrases import join_words, pluralise
from sengu.models.base.instructions import format_steps
from sengu.models.base.stores.cause import Cause

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from sengu.experiments.api.designs import Design
    from sengu.experiments.figures.picture import Picture

MAX_CRASHES: Final = 5
"""Heuristic: the number of distinct simulator errors that are listed."""

SHOWN_CHAINS: Final = 3
"""Heuristic: the number of chains printed without ``--all``. Only the first gets a timeline."""


class ChainFinding(NamedTuple):
    """A harmful chain and its analysis.

    ``harmful_seeds`` is the number of the search's seeds with which the chain causes the harm.
    """

    run: Run
    harmful_seeds: int
    window: Window | None
    rate: YearlyRate
    cause: Cause
    remedy: ChainRemedy | None = None


class FaultChains(Rows):
    """The shortest chains of faults that cause a given harm, one for each mechanism.

    Attributes:
        design: the design that was searched.
        searched: the number of chains that were tried.
        chains, rows: a dict for each chain, shortest first. ``faults``, ``until`` and ``seed`` are
            arguments for `sengu.inject`, ``command`` replays the chain, and ``harm`` is in seconds
            or writes. Other keys are ``story``, ``cause``, ``window_s``, ``per_year`` and
            ``remedy``.
        crashes: chains on which the simulator failed; their harm is unknown.
    """

    def __init__(
        self,
        design: Design,
        search: ChainSearch,
        findings: Sequence[ChainFinding],
        profile: str,
        called: Sequence[str],
    ) -> None:
        self.design, self.searched = design, search.searched.total()
        self._search, self._findings, self._profile = search, findings, profile
        self._goal, self._called = search.experiment.goal, called
        self.chains = [self._row(finding) for finding in findings]
        errors = {run.error: run for run in reversed(search.crashes)}
        self.crashes = [
            {"faults": [*run.chain.texts], "error": run.error, "command": self._command(run.chain)}
            for run in [*errors.values()][:MAX_CRASHES]
        ]
        if findings:
            self.ending = ExitStatus(1)
        elif self.crashes:
            self.ending = ExitStatus(3, ("undecided: the simulator failed on some chains",))

    @property
    def rows(self) -> list[dict[str, Any]]:
        return self.chains

    @property
    def has_files(self) -> bool:
        return bool(self.chains)

    def figure(
        self,
        *,
        ax: Axes | None = None,
        size: str | tuple[float, float] = "slide",
        title: str = "",
        subtitle: str | None = None,
        footnote: str | None = None,
    ) -> Picture:
        """Draw the timeline of the first chain; raises NotDrawable if none was found.

        The arguments are the same as for :meth:`sengu.Results.figure`.
        """
        from sengu.experiments.api.designs import get_display_title
        from sengu.experiments.figures.picture import NotDrawable, make_target
        from sengu.experiments.figures.timeline import draw_trial

        if not self._findings:
            raise NotDrawable("no chain was found, so there is nothing to draw")
        config = self._search.experiment.build_trial_config(self._findings[0].run.chain)
        return draw_trial(
            config, get_display_title(self.design), make_target(ax, size, subtitle, footnote, title)
        )

    def json(self) -> object:
        search = self._search
        return {
            "design": self.design.name,
            "find": self._goal.name,
            "threshold": self._goal.limit,
            "depth": search.depth,
            "profile": self._profile,
            "chains": self.chains,
            "searched": self.searched,
            "searched_by_length": {
                str(length): count for length, count in sorted(search.searched.items())
            },
            "untried_single_faults": search.untried_single_count,
            "near_miss": search.near_miss
            and {
                "faults": [*search.near_miss.chain.texts],
                "harm": round(search.near_miss.harm, 3),
            },
            "states": search.frontier.state_count,
            "crashed": len(search.crashes),
            "crashes": self.crashes,
        } | ({"read_as": self.design.read_as} if self.design.read_as else {})

    def parts(self) -> Iterable[str]:
        """Yield a one-sentence summary, then the first chains."""
        return self._parts(everything=False)

    def everything(self) -> Iterable[str]:
        """Yield the output of ``--all``: every chain, with its timeline and its fix's lines."""
        return self._parts(everything=True)

    def _parts(self, *, everything: bool) -> Iterator[str]:
        name, harm, search = self.design.name, self._goal.text, self._search
        scope = scope_text(search)
        if self._findings:
            length = len(self._findings[0].run.chain.steps)
            if length == 1:
                yield f"{name}: a single fault can cause {harm}."
            else:
                yield f"{name}: the shortest chain found that causes {harm} has {length} faults."
            listed = self._findings if everything else self._first_of_each_cause()[:SHOWN_CHAINS]
            for index, finding in enumerate(listed):
                details = self._details(finding, listed[:index], everything=everything)
                yield Verbatim("\n   ".join([f"\n{index + 1}. {self._title(finding)}", *details]))
            hidden = len(self._findings) - len(listed)
            yield f"\nSearched {scope}." + f" --all shows {hidden} more." * bool(hidden)
        else:
            yield f"{name}: searched for {harm}, and found none in {scope}."
            yield (
                f"The search reached {search.frontier.state_count:,} distinct states. This is "
                "not a proof: a larger --budget or --depth may find a chain."
            )
            if (near := search.near_miss) is not None and near.harm >= 1:
                amount = self._goal.amount_text(near.harm)
                yield f"The worst chain below the --threshold is {near.chain.name}: {amount}."
                yield Verbatim(f"   {self._command(near.chain)}")
            if assumed := [*self._assumed_settings()]:
                yield f"Settings that sengu assumed: {', '.join(assumed)}."
        if search.untried_single_count:
            untried = pluralise(search.untried_single_count, "single fault")
            yield f"The --budget left {untried} untried; these come before any longer chain."
        if self.crashes:
            failed = pluralise(len(search.crashes), "chain")
            yield f"\nThe simulator failed on {failed}, whose outcome is unknown:"
            yield from (
                Verbatim(f"   {crash['error']}\n   {crash['command']}") for crash in self.crashes
            )

    def remarks(self) -> Iterable[str]:
        return self.design.remarks()

    def _first_of_each_cause(self) -> list[ChainFinding]:
        """Return the first finding of each cause."""
        by_cause: dict[object, ChainFinding] = {}
        for finding in self._findings:
            key = finding.cause.mechanism if finding.cause else finding.run.chain
            by_cause.setdefault(key, finding)
        return [*by_cause.values()]

    def _assumed_settings(self) -> Iterator[str]:
        """Yield the assumed safety mechanisms; `remarks` reports the assumed times and rates."""
        for path, value, reason in self.design.assumptions:
            if len(path) > 2 and path[-1] != "restart" and (isinstance(value, dict) or reason):
                for leaf, written in leaves(path, value):
                    yield f"{'.'.join(map(str, leaf))}={written}"

    def _title(self, finding: ChainFinding) -> str:
        return f"{finding.run.chain.name}: {self._goal.amount_text(finding.run.harm)}"

    def _details(
        self, finding: ChainFinding, earlier: Sequence[ChainFinding], *, everything: bool
    ) -> Iterator[str]:
        in_full = everything or not earlier
        if in_full:
            yield from (f"{event.at_s:>4} s  {event.text}" for event in build_story(finding.run))
        if finding.cause:
            yield f"Cause:  {finding.cause.text}"
        seeds = f"harmful with {finding.harmful_seeds} of {WORLDS} seeds"
        if finding.window is not None:
            yield f"Timing: the last fault {finding.window.text} after the one before; {seeds}"
        elif finding.harmful_seeds < WORLDS:
            yield f"Timing: {seeds}"
        if in_full or finding.rate.per_year:
            yield f"Rate:   {_rate_text(finding.rate, self._profile)}"
        if (remedy := finding.remedy) is None:
            yield "Fix:    none of the simulated changes removes or limits it"
        elif remedy in (remedies := [other.remedy for other in earlier]):
            yield f"Fix:    as for {remedies.index(remedy) + 1}"
        else:
            yield from _remedy_lines(remedy, self._goal, with_steps=everything)
        yield f"Replay: {self._command(finding.run.chain)}"

    def _row(self, finding: ChainFinding) -> dict[str, Any]:
        run, harmful_seeds, window, rate, cause, remedy = finding
        return {
            "faults": [*run.chain.texts],
            "until": format_as_seconds(self._search.experiment.until_ns(run.chain)),
            "seed": run.chain.seed,
            "command": self._command(run.chain),
            "harm": round(run.harm, 3),
            "mechanism": [f"{family}: {role}" for family, role in mechanism_of(run)],
            "cause": cause.text,
            "story": [f"{event.at_s} s: {event.text}" for event in build_story(run)],
            "harmful_share": harmful_seeds / WORLDS,
            "window_s": window and [*window],
            "per_year": None if rate.assumed else float(f"{rate.per_year:.2g}") or None,
            "faults_without_rate": [*rate.assumed],
            "remedy": remedy
            and {
                "text": remedy.change.text,
                "settings": [*remedy.change.settings],
                "apply": [step.to_json() for step in remedy.steps],
                "searched": remedy.searched,
                "harm": round(remedy.harm, 3),
                "remaining": remedy.remaining and [*remedy.remaining.chain.texts],
                "crashed": remedy.crashed,
                "costs": [*list_costs(remedy.change, remedy.regressions)],
                "alternatives": [[*other.settings] for other in remedy.alternatives],
            },
        }

    def _command(self, chain: Chain) -> str:
        return replay_command(chain, self._search.experiment.until_ns(chain), self._called)

    def __repr__(self) -> str:
        return f"<{len(self.chains)} chains to {self._goal.name} in {self.design.name}>"


def scope_text(search: ChainSearch) -> str:
    """Return what was searched, such as ``2,000 chains of up to 3 faults``."""
    total = search.searched.total()
    return (
        f"{total:,} chain{'s' * (total != 1)} of up to {pluralise(max(search.searched), 'fault')}"
    )


def replay_command(chain: Chain, until_ns: int, called: Sequence[str]) -> str:
    """Return the command that replays a chain; ``called`` has the arguments for the design."""
    faults = (word for text in chain.texts for word in ("--fault", text))
    seed = ("--seed", str(chain.seed)) if chain.seed else ()
    return shlex.join(
        ["sengu", "inject", *called, *faults, "--until", format_as_seconds(until_ns), *seed]
    )


def _rate_text(rate: YearlyRate, profile: str) -> str:
    if rate.per_year < 1e-6:
        frequency = "less than once in a million years"
    elif rate.per_year >= 0.95:
        frequency = f"roughly {float(f'{rate.per_year:.1g}'):,.0f} a year"
    else:
        frequency = f"roughly once in {float(f'{max(1 / rate.per_year, 2):.1g}'):,.0f} years"
    if rate.assumed:
        missing = f"{profile} has no rate for {join_words(rate.assumed)}"
        each = "each" if rate.assumed[1:] else "that"
        return f"{missing}; if {each} occurs once a year, {frequency}" if rate.per_year else missing
    if not rate.per_year:
        return f"too rare to estimate: no harm in {rate.samples} samples from {profile}"
    return f"{frequency} under {profile} (order of magnitude, for independent faults)"


def _remedy_lines(remedy: ChainRemedy, goal: Goal, *, with_steps: bool) -> Iterator[str]:
    change, remaining = remedy.change, remedy.remaining
    yield f"Fix:    {change.text}"
    steps = (step for step in remedy.steps if with_steps or step.is_risk)
    yield from (f"        {line}" for line in format_steps(steps, WIDTH - 11))
    yield "        # to simulate it:"
    yield "        " + shlex.join(
        word for setting in change.settings for word in ("--set", setting)
    )
    if remedy.harm:
        yield f"        That only limits the harm: {goal.amount_text(remedy.harm)} at worst."
    elif remaining is None:
        yield f"        With it, a new search finds no such harm in {remedy.searched:,} chains."
    else:
        yield f"        With it, another chain remains: {_summary(remaining, goal)}"
    if remedy.crashed:
        yield f"        With it, the simulator failed on {pluralise(remedy.crashed, 'chain')}."
    if cost := summarise_costs(change, remedy.regressions):
        yield f"Cost:   {cost}"
    if change.note:
        yield f"Note:   {change.note}"


def describe_interrupted(search: ChainSearch, called: Sequence[str]) -> Iterator[str]:
    """Yield the harmful chains of an unfinished search, each with its replay command."""
    if not search.searched:
        return
    experiment, count = search.experiment, pluralise(len(search.harmful_runs), "harmful chain")
    yield f"Interrupted after {scope_text(search)}, with {count}."
    for number, run in enumerate(search.harmful_runs, 1):
        command = replay_command(run.chain, experiment.until_ns(run.chain), called)
        harm = experiment.goal.amount_text(run.harm)
        yield Verbatim(f"{number}. {run.chain.name}: {harm}\n   Replay: {command}")


def _summary(run: Run, goal: Goal) -> str:
    return f"{'; '.join(run.chain.texts)} ({goal.amount_text(run.harm)})"
