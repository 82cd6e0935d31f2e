"""The result of `sengu improve`, as text and JSON."""

from __future__ import annotations

import json
import re
import warnings
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from shlex import join
from typing import TYPE_CHECKING, Any

from ruamel.yaml import YAML

from sengu.experiments.api.answer import Rows
from sengu.experiments.api.arguments import read_integer, read_workers
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.api.display import format_paragraph
from sengu.experiments.api.outputs import require_replaceable
from sengu.experiments.api.prices import Prices, list_paid_hosts
from sengu.experiments.api.progress import emit, show_progress
from sengu.experiments.commands.improve.search import Found, Search
from sengu.experiments.commands.improve.variant import Variant
from sengu.experiments.commands.improve.wording import (
    costs_of,
    describe_additions,
    describe_baseline,
    describe_lesser,
    describe_price,
    describe_result,
    describe_year,
    improvement_table,
    saved,
)
from sengu.experiments.results.atomic_write import atomic_write
from sengu.experiments.study.analysis.assumed_rates import describe_rates
from sengu.experiments.study.worker_map import worker_map
from sengu.models.base.files.errors import SpecError

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.models.assembly.design.design import DesignSpec

MOST_TOLD = 8
"""Sentences and rows; ``rows`` has all."""


def improved(
    chosen: Design,
    profile: Profile,
    prices: Prices,
    seed: int,
    workers: int,
) -> Improvements:
    """Try changes; the baseline and the first helpful change are printed at once."""
    chosen.require_service()
    first = read_integer("seed", seed)
    so_far: list[Variant] = []

    def told(one: Variant) -> None:
        if not one.changes:
            emit(describe_baseline(one))
        elif one.helped(so_far[0]):
            progress.show(lambda: improvement_table(so_far[0], so_far[1:], prices))
        else:
            return
        so_far.append(one)

    def worth(one: Variant, today: Variant) -> float:
        less_s = one.less("down_s", today).estimate
        return saved(prices, one, today) if any(prices[:2]) else less_s

    def built(settings: Sequence[str]) -> DesignSpec | None:
        made = changed(chosen, settings)
        return None if made is None else made.spec

    with show_progress(0) as progress, worker_map(read_workers(workers)) as map_over:
        search = Search(
            chosen.spec,
            profile.spec,
            built,
            first,
            map_over,
            told,
            lambda one, today: emit(f"Recommended: {describe_result(one, today)}"),
            progress.make_counter,
        )
        return Improvements(chosen, profile, search.found(worth), prices)


def changed(chosen: Design, settings: Sequence[str]) -> Design | None:
    """The design with these settings, and without hosts that have nothing left to do.

    None if the programs would refuse it.
    """
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # what is remarkable was said of the design as it is
            made = Design.of(chosen, settings)
            idle = list_paid_hosts(chosen.spec) - list_paid_hosts(made.spec)
            if idle:
                hosts = YAML(typ="safe").load(made.yaml)["hosts"]
                left = {name: one for name, one in hosts.items() if name not in idle}
                made = Design.of(made, [f"hosts={json.dumps(left)}"])
    except SpecError:
        return None
    return made


class Improvements(Rows):
    """The recommended changes of a design.

    Attributes:
        design, profile: what was tried, and what goes wrong.
        found: what was tried, as it is.
        rates: the kind of sites and links that the rates assume, and the rate that decides.
        designs: the design with each change that helps, the best first: for :func:`sengu.compare`.
        rows: for each of them what a year has with it, and what it costs, as plain values.
    """

    def __init__(self, chosen: Design, profile: Profile, found: Found, prices: Prices) -> None:
        self.design, self.profile, self.found, self._prices = chosen, profile, found, prices
        made = [changed(chosen, one.settings) for one in found.helpful]
        names = (f"{chosen.name}-{number}" for number in range(1, len(made) + 1))
        self.designs = tuple(one.named(name) for one, name in zip(made, names, strict=True) if one)

    @property
    def rates(self) -> list[str]:
        """The kind of sites and links that the rates assume, and the rate that decides."""
        down_s: dict[str, float] = {}
        for one in self.found.today.faults:
            cause = one.source.cause
            down_s[cause] = down_s.get(cause, 0.0) + one.mean_of("down_s")
        costly = sorted(down_s, key=lambda cause: -down_s[cause])
        return [*describe_rates(self.design.spec, self.profile.name, self.profile.spec, costly)]

    @property
    def rows(self) -> list[dict[str, Any]]:
        """A row for each change that helps."""
        return [self._row(one) for one in self.found.helpful]

    def _minutes(self, variant: Variant, key: str, harm: str) -> dict[str, float]:
        less = variant.less(harm, self.found.today)
        low, high = (less.estimate if end is None else end for end in (less.low, less.high))
        seconds = {
            "per_year": variant.mean_of(harm),
            **{"less": less.estimate, "less_low": low, "less_high": high},
        }
        return {f"{key}_min_{name}": round(value / 60, 3) for name, value in seconds.items()}

    def _row(self, one: Variant) -> dict[str, object]:
        return {
            "change": one.text,
            "set": list(one.settings),
            **self._minutes(one, "downtime", "class_down_s"),
            **self._minutes(one, "unserved", "down_s"),
            "split_brain_s_per_year": round(one.mean_of("split_brain_s"), 3),
            "writes_lost_per_year": round(one.mean_of("writes_lost"), 2),
            "failovers_needless_per_year": round(one.mean_of("needless_failovers"), 3),
            "recommended": not one.worse(self.found.today),
            "hosts": one.hosts,
            "write_ms_more": one.slower_ns / 1e6,
            "costs": [*costs_of(one, self.found.today)],
            "saves_per_year": round(saved(self._prices, one, self.found.today), 2),
        }

    def remarks(self) -> Iterable[str]:
        return self.design.remarks()

    def next_steps(self, written: Mapping[str, Path]) -> Iterator[str]:
        if self.designs:
            first = _file_of(self.designs[0], written["out"])
            words = ["sengu", "compare", self.design.word, str(first)]
            under = ["--profile", self.profile.word]
            yield f"to compare: {join([*words, *under, '--decide', 'downtime'])}"

    def write(self, directory: Path | str) -> list[Path]:
        """Write each design into a directory, and return the files."""
        folder = Path(directory)
        folder.mkdir(parents=True, exist_ok=True)
        files = []
        for one, tried in zip(self.designs, self.found.helpful, strict=True):
            files.append(_file_of(one, folder))
            require_replaceable("out", files[-1], f"# {tried.text}.")
            with atomic_write(files[-1]) as beside:
                beside.write_text(f"# {tried.text}.\n{one.yaml}", encoding="utf-8")
        return files

    def parts(self) -> Iterable[Table | str]:
        """The helpful changes, the best first; those that add nothing to it; the rates; a table."""
        today, helpful = self.found.today, self.found.helpful[:MOST_TOLD]
        vain = "; ".join(one.text for one in self.found.vain)
        yield describe_year(today)
        if not helpful:
            yield f"Nothing that was tried makes it better: {vain or 'no fault costs enough'}."
            yield from self.rates
            return
        for number, one in enumerate(helpful, start=1):
            price = describe_price(one, today, self._prices)
            yield f"{number}. {describe_result(one, today)}{price}"
        if self.found.best is not None:
            number = self.found.helpful.index(self.found.best) + 1
            if beside := describe_additions(number, self.found.beside):
                yield beside
        if lesser := describe_lesser(self.found.lesser, today):
            yield lesser
        yield from format_paragraph(["", *self.rates])
        yield improvement_table(today, helpful, self._prices)
        if vain:
            yield f"Tried in vain: {vain}."

    def __repr__(self) -> str:
        return f"<{len(self.found.helpful)} changes that help {self.design.name}>"


def _file_of(one: Design, folder: Path) -> Path:
    name = re.sub(r"[^\w.-]+", "-", one.name)
    return folder / f"{name}.yaml"
