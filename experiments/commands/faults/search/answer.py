"""The result of a fault search: the shortest harmful chains or, if none, what was searched."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Final, NamedTuple

lazy from matplotlib.axes import Axes

from sengu.experiments.api.answer import ExitStatus, Rows
from sengu.experiments.commands.faults.search.chain import Chain, format_as_seconds
from sengu.experiments.commands.faults.search.experiment import WORLDS, Run
from sengu.experiments.commands.faults.search.explore import ChainSearch
from sengu.experiments.commands.faults.search.goals import Goal
from sengu.experiments.commands.faults.search.rate import YearlyRate
from sengu.experiments.commands.faults.search.shrinking import mechanism_of
from sengu.experiments.commands.faults.search.story import build_story
from sengu.experiments.commands.faults.search.window import Window
from sengu.experiments.display.rendering import Verbatim
from sengu.experiments.phrases import join_words, pluralise
from sengu.experiments.results.formatting import short_number
from sengu.experiments.spec.completion import leaves
from sengu.models.base import local_shell
from sengu.models.base.stores.cause import Cause
lazy from sengu.experiments.api.designs import Design, get_display_title
lazy from sengu.experiments.commands.base.trial_figure import draw_trial
lazy from sengu.experiments.figures.picture import NotDrawable, Picture, make_target

MAX_CRASHES: Final = 5
"""Heuristic: the number of distinct simulator errors that are listed."""

SHOWN_CHAINS: Final = 3
"""Heuristic: the number of chains printed without ``--all``. Only the first gets a timeline."""

_RAREST_PER_YEAR: Final = 1e-6
"""Lower rates are not distinguished in text."""


class ChainFinding(NamedTuple):
    """A harmful chain and its analysis.

    ``harmful_seeds`` is the number of the search's seeds with which the chain causes the harm.
    """

    run: Run
    harmful_seeds: int
    window: Window | None
    rate: YearlyRate
    cause: Cause


class FaultChains(Rows):
    """The shortest chains of faults that cause a given harm, one for each mechanism.

    Attributes:
        design: the design that was searched.
        searched: the number of chains that were tried.
        chains, rows: a dict for each chain, shortest first. ``faults``, ``until`` and ``seed`` are
            arguments for `sengu.inject`, ``command`` replays the chain, and ``harm`` is in seconds
            or writes. Other keys are ``story``, ``cause``, ``window_s``, and ``per_year`` with
            its 95 % interval ``per_year_low`` and ``per_year_high``.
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
        self.design = design
        self.searched = search.searched.total()
        self._search = search
        self._goal = search.experiment.goal
        self._findings = findings
        self._profile = profile
        self._called = called
        self.chains = [self._row(finding) for finding in findings]

        # Each distinct error is listed with the first chain that raised it.
        runs_by_error = {run.error: run for run in reversed(search.crashes)}
        self.crashes = [
            {"faults": [*run.chain.texts], "error": run.error, "command": self._command(run.chain)}
            for run in list(runs_by_error.values())[:MAX_CRASHES]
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
        if not self._findings:
            raise NotDrawable("no chain was found, so there is nothing to draw")

        config = self._search.experiment.build_trial_config(self._findings[0].run.chain)
        target = make_target(ax, size, subtitle, footnote, title)
        return draw_trial(config, get_display_title(self.design), target)

    def json(self) -> object:
        search = self._search
        near_miss = None
        if search.near_miss is not None:
            near_miss = {
                "faults": list(search.near_miss.chain.texts),
                "harm": round(search.near_miss.harm, 3),
            }

        document: dict[str, object] = {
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
            "near_miss": near_miss,
            "states": search.frontier.state_count,
            "crashed": len(search.crashes),
            "crashes": self.crashes,
        }
        if self.design.read_as:
            document["read_as"] = self.design.read_as
        return document

    def parts(self) -> Iterable[str]:
        """Yield a one-sentence summary, then the first chains."""
        return self._parts(everything=False)

    def everything(self) -> Iterable[str]:
        """Yield the output of ``--all``: every chain, with its timeline."""
        return self._parts(everything=True)

    def _parts(self, *, everything: bool) -> Iterator[str]:
        search = self._search
        if self._findings:
            yield from self._describe_findings(everything=everything)
        else:
            yield from self._describe_empty_search()

        if search.untried_single_count:
            untried = pluralise(search.untried_single_count, "single fault")
            yield f"The --budget left {untried} untried; these come before any longer chain."

        if self.crashes:
            failed = pluralise(len(search.crashes), "chain")
            yield f"\nThe simulator failed on {failed}, whose outcome is unknown:"
            for crash in self.crashes:
                yield Verbatim(f"   {crash['error']}\n   {crash['command']}")

    def _describe_findings(self, *, everything: bool) -> Iterator[str]:
        """Yield the length of the shortest chain, the numbered chains, and what was searched."""
        name = self.design.name
        harm = self._goal.text
        length = len(self._findings[0].run.chain.steps)
        if length == 1:
            yield f"{name}: a single fault can cause {harm}."
        else:
            yield f"{name}: the shortest chain found that causes {harm} has {length} faults."

        listed = self._findings if everything else self._first_of_each_cause()[:SHOWN_CHAINS]
        for index, finding in enumerate(listed):
            title = f"\n{index + 1}. {_format_title(finding.run, self._goal)}"
            details = self._details(finding, earlier=listed[:index], everything=everything)
            yield Verbatim("\n   ".join([title, *details]))

        footer = f"\nSearched {scope_text(self._search)}."
        hidden_count = len(self._findings) - len(listed)
        if hidden_count:
            footer += f" --all shows {hidden_count} more."
        yield footer

    def _describe_empty_search(self) -> Iterator[str]:
        """Yield what was searched, the nearest miss, and the settings that were assumed."""
        search = self._search
        scope = scope_text(search)
        yield f"{self.design.name}: searched for {self._goal.text}, and found none in {scope}."
        yield (
            f"The search reached {search.frontier.state_count:,} distinct states. This is "
            "not a proof: a larger --budget or --depth may find a chain."
        )

        near_miss = search.near_miss
        if near_miss is not None and near_miss.harm >= 1:
            title = _format_title(near_miss, self._goal)
            yield f"The worst chain below the --threshold is {title}."
            yield Verbatim(f"   {self._command(near_miss.chain)}")

        assumed = list(self._assumed_settings())
        if assumed:
            yield f"Settings that sengu assumed: {', '.join(assumed)}."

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
            if len(path) <= 2 or path[-1] == "restart":
                continue
            if not isinstance(value, dict) and not reason:
                continue

            for leaf_path, leaf_value in leaves(path, value):
                dotted_path = ".".join(str(key) for key in leaf_path)
                yield f"{dotted_path}={leaf_value}"

    def _details(
        self, finding: ChainFinding, earlier: Sequence[ChainFinding], *, everything: bool
    ) -> Iterator[str]:
        """Yield the lines below a chain's title; ``earlier`` are the chains printed above it."""
        in_full = everything or not earlier
        if in_full:
            for event in build_story(finding.run):
                yield f"{event.at_s:>4} s  {event.text}"
        if finding.cause:
            yield f"Cause:  {finding.cause.text}"

        seeds = f"harmful with {finding.harmful_seeds} of {WORLDS} seeds"
        if finding.window is not None:
            yield f"Timing: the last fault {finding.window.text} after the one before; {seeds}"
        elif finding.harmful_seeds < WORLDS:
            yield f"Timing: {seeds}"

        if in_full or finding.rate.per_year:
            yield f"Rate:   {_rate_text(finding.rate, self._profile)}"

        yield f"Replay: {self._command(finding.run.chain)}"

    def _row(self, finding: ChainFinding) -> dict[str, Any]:
        """Return a finding as plain values, for `chains` and JSON."""
        run = finding.run
        return {
            "faults": list(run.chain.texts),
            "until": format_as_seconds(self._search.experiment.until_ns(run.chain)),
            "seed": run.chain.seed,
            "command": self._command(run.chain),
            "harm": round(run.harm, 3),
            "mechanism": [f"{family}: {role}" for family, role in mechanism_of(run)],
            "cause": finding.cause.text,
            "story": [f"{event.at_s} s: {event.text}" for event in build_story(run)],
            "harmful_share": finding.harmful_seeds / WORLDS,
            "window_s": None if finding.window is None else list(finding.window),
            **_export_rate(finding.rate),
            "faults_without_rate": list(finding.rate.assumed),
        }

    def _command(self, chain: Chain) -> str:
        return replay_command(chain, self._search.experiment.until_ns(chain), self._called)

    def __repr__(self) -> str:
        return f"<{len(self.chains)} chains to {self._goal.name} in {self.design.name}>"


def scope_text(search: ChainSearch) -> str:
    """Return what was searched, such as ``2,000 chains of up to 3 faults``."""
    total = search.searched.total()
    noun = "chain" if total == 1 else "chains"
    max_length = max(search.searched)
    return f"{total:,} {noun} of up to {pluralise(max_length, 'fault')}"


def replay_command(chain: Chain, until_ns: int, called: Sequence[str]) -> str:
    """Return the command that replays a chain; ``called`` has the arguments for the design."""
    words = ["sengu", "inject", *called]
    for text in chain.texts:
        words += ["--fault", text]
    words += ["--until", format_as_seconds(until_ns)]
    if chain.seed:
        words += ["--seed", str(chain.seed)]
    return local_shell.join(words)


def _export_rate(rate: YearlyRate) -> dict[str, float | None]:
    """Return a rate and its interval as plain values; None unless the profile determines them."""
    rates = {"per_year": rate.per_year, "per_year_low": rate.low, "per_year_high": rate.high}
    if not rate.per_year or rate.assumed:
        return dict.fromkeys(rates)
    return {key: float(f"{per_year:.2g}") for key, per_year in rates.items()}


def _format_title(run: Run, goal: Goal) -> str:
    """Return a chain's name and its harm, such as ``isolate db1: 500 writes lost``."""
    return f"{run.chain.name}: {goal.amount_text(run.harm)}"


def _rate_text(rate: YearlyRate, profile: str) -> str:
    """Describe how often a chain occurs under a profile, or why that is unknown."""
    if rate.assumed:
        missing = f"{profile} has no rate for {join_words(rate.assumed)}"
        if not rate.per_year:
            return missing
        subject = "each" if len(rate.assumed) > 1 else "that"
        return f"{missing}; if {subject} occurs once a year, {_format_frequency(rate)} (95 % CI)"

    if not rate.per_year:
        return f"too rare to estimate: not seen in {rate.samples} samples from {profile}"
    return f"{_format_frequency(rate)} under {profile} (95 % CI, for independent faults)"


def _format_frequency(rate: YearlyRate) -> str:
    """Format the confidence interval of an annual rate: ``once in 120 to 900 years``."""
    if rate.high < _RAREST_PER_YEAR:
        return "less than once in a million years"
    if rate.high > 0.5:
        return f"{short_number(rate.low)} to {short_number(rate.high)} times a year"
    if rate.low < _RAREST_PER_YEAR:
        return f"at most once in {short_number(1 / rate.high)} years"
    return f"once in {short_number(1 / rate.high)} to {short_number(1 / rate.low)} years"


def describe_interrupted(search: ChainSearch, called: Sequence[str]) -> Iterator[str]:
    """Yield the harmful chains of an unfinished search, each with its replay command."""
    if not search.searched:
        return

    count = pluralise(len(search.harmful_runs), "harmful chain")
    yield f"Interrupted after {scope_text(search)}, with {count}."

    experiment = search.experiment
    for number, run in enumerate(search.harmful_runs, 1):
        title = _format_title(run, experiment.goal)
        command = replay_command(run.chain, experiment.until_ns(run.chain), called)
        yield Verbatim(f"{number}. {title}\n   Replay: {command}")
