"""Outcomes of measured and simulated fault chains, and the rule for comparing them."""

import csv
from collections import defaultdict
from collections.abc import Sequence
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple

from sengu.experiments.simulation.trials.event_log import as_events
from sengu.experiments.simulation.trials.harm import harm_of
from sengu.experiments.simulation.trials.name_events import list_resolved_names, trace_names
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.catalogue import load_design
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Engine
from tests.validation.chains.name_metrics import name_metrics

DATA: Final = Path(__file__).parents[2] / "fidelity" / "data" / "chains"
HARMS: Final = ("split-brain", "lost-writes", "outage")

_SPLIT_BRAIN_S: Final = 1.0
_LOST_WRITES: Final = 50
_P_CONSISTENT: Final = 0.8
_TOLERANCE_S, _TOLERANCE = 5.0, 0.25


class Chain(NamedTuple):
    """Faults in the syntax of ``sengu inject``.

    ``design`` may also name a file in DATA, and may be followed by ``--set`` options.
    """

    design: str
    faults: tuple[str, ...]
    until_s: float

    @property
    def spec(self) -> DesignSpec:
        """The design."""
        return _load_design(self.design)

    @property
    def lookups(self) -> dict[str, str]:
        """The name that each host looks up; raises ValueError if a host looks up several."""
        pairs = list_resolved_names(self.spec)
        if len(dict(pairs)) < len(pairs):
            raise ValueError("the lab probes one name on each host")
        return dict(pairs)

    def order(self, replication: int = 0, engine: Engine = "fast") -> TrialConfig:
        """Return the configuration of a simulated trial; raises ValueError for an invalid fault."""
        script = parse_script(self.spec, self.faults)
        return TrialConfig(self.spec, script, from_seconds(self.until_s), 0, replication, engine)


class Outcome(NamedTuple):
    """The result of one trial; ``README.md`` in DATA defines the fields."""

    two_masters_s: float
    lost: float
    down_s: float
    final_master: str
    back_at_end: bool

    @property
    def harms(self) -> tuple[str, ...]:
        """The harms that exceed their thresholds."""
        exceeded = (
            self.two_masters_s > _SPLIT_BRAIN_S,
            self.lost > _LOST_WRITES,
            not self.back_at_end,
        )
        return tuple(harm for harm, happened in zip(HARMS, exceeded, strict=True) if happened)


@cache
def _load_design(text: str) -> DesignSpec:
    name, *overrides = text.split(" --set ")
    measured = DATA / f"{name}.yaml"
    return load_design(str(measured) if measured.exists() else name, overrides)[1]


def parse_chain(row: dict[str, str]) -> Chain:
    """Return the chain in a row with the columns ``design``, ``faults`` and ``until_s``."""
    faults = tuple(fault.strip() for fault in row["faults"].split(";"))
    return Chain(row["design"], faults, float(row["until_s"]))


def read_trials(file: Path) -> dict[str, tuple[Chain, list[Outcome]]]:
    """Return each chain of a CSV file with its outcomes, by name."""
    chains, outcomes = dict[str, Chain](), defaultdict[str, list[Outcome]](list)
    with file.open(newline="", encoding="utf-8") as lines:
        for row in csv.DictReader(lines):
            chains[row["chain"]] = parse_chain(row)
            two_masters_s, lost, down_s = (float(row[name]) for name in Outcome._fields[:3])
            ending = row["final_master"], row["back_at_end"] == "1"
            outcomes[row["chain"]].append(Outcome(two_masters_s, lost, down_s, *ending))
    return {name: (chain, outcomes[name]) for name, chain in chains.items()}


def summarise_trial(trial: Trial) -> Outcome:
    """Return the outcome of a simulated trial."""
    (harm,), (store,) = harm_of(trial), trial.world.stores.values()
    masters = "+".join(server.process.host.name for server in store.writable_masters)
    down_s = trial.class_seconds().get("down", 0.0)
    return Outcome(harm.two_masters_s, harm.lost, down_s, masters, trial.classes[-1][0] != "down")


def simulate(chain: Chain, trials: int) -> list[Outcome]:
    """Return the outcomes of seeded trials."""
    return [summarise_trial(run_trial(chain.order(replication))) for replication in range(trials)]


def predict(chain: Chain, replication: int) -> dict[str, object]:
    """Return one simulated trial as a row: the chain, its outcome and its name metrics."""
    trial = run_trial(chain.order(replication), trace_names)
    events = as_events(trial.world.trace.records, trial.start_ns)
    master = trial.old_master.partition("@")[2]
    metrics = name_metrics(events, chain.lookups, master, chain.until_s)
    return {**chain._asdict(), **summarise_trial(trial)._asdict(), **metrics}


def find_contradictions(measured: Sequence[Outcome], simulated: Sequence[Outcome]) -> list[str]:
    """Return the contradictions between measured and simulated trials; empty if they agree.

    A harm is a contradiction if it occurs in all measured trials but is absent from at least 80 %
    of the simulated ones, or the reverse. Each measured downtime must be within 5 s or 25 % of the
    simulated range.
    """
    contradictions = []
    for harm in HARMS:
        occurred = [harm in outcome.harms for outcome in measured]
        predicted = sum(harm in outcome.harms for outcome in simulated)
        if not any(occurred) and predicted >= _P_CONSISTENT * len(simulated):
            contradictions.append(f"{harm} did not happen")
        if all(occurred) and len(simulated) - predicted >= _P_CONSISTENT * len(simulated):
            contradictions.append(f"{harm} was not predicted")
    downs_s = [outcome.down_s for outcome in simulated]
    low_s, high_s = min(downs_s), max(downs_s)
    least_s = low_s - max(_TOLERANCE_S, _TOLERANCE * low_s)
    most_s = high_s + max(_TOLERANCE_S, _TOLERANCE * high_s)
    return contradictions + [
        f"down for {outcome.down_s:.0f} s, not {low_s:.0f} to {high_s:.0f} s"
        for outcome in measured
        if not least_s <= outcome.down_s <= most_s
    ]
