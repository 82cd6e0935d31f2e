"""An audit of the claims of `faults` and `faults --find`, on random designs.

Each claim is checked by new simulations through the public interface, not by the code that made it.
"""

import io
import json
import re
import shlex
import warnings
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path
from random import Random
from typing import Any, Final, NamedTuple, get_args

import sengu
from sengu.experiments.assessment.findings.finding import SHOWN, Finding
from sengu.experiments.cli import main
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.text.outcomes.replay_commands import finding_command
from sengu.models.base.spec.blocks import iter_blocks
from sengu.models.base.spec.quantities import file_key
from tests.support.random_designs import random_design

TRIALS: Final = 3
MAX_HOSTS: Final = 5
SEARCH_BUDGET: Final = 150
GOALS: Final = {"split-brain": "split brain", "lost-writes": "lost writes"}
LASTING: Final = ("after repair", "by a person")

OTHER_VALUES: Final = ("0", "1", "2", "5", "yes", "no", "1s", "4s", "20s", "infinite")
STRUCTURED_VALUES: Final = {
    "watchdog": ("{mode: required, device: /dev/watchdog}",),
    "readiness-check": ("{interval: 2s}",),
    "track-script": ("{haproxy: {of: lb}}",),
}
"""The values to try for a setting that a cause mentions, to check that the setting matters."""

INTRODUCED: Final = {"failsafe-mode": 3}
"""The major version of Patroni that introduced each option (Patroni's ``docs/releases.rst``)."""


class Claim(NamedTuple):
    """One checked claim: its kind, whether it is true, and its text."""

    kind: str
    is_true: bool
    text: str


def small_design(seed: int) -> dict[str, Any]:
    """Return a valid design that serves its users; every fourth seed gets arbitrary options."""
    random = Random(seed)
    while True:
        document = random_design(random) if seed % 4 == 3 else _ordinary_design(random)
        if len(document["hosts"]) > MAX_HOSTS or "redis-cluster" in document:
            continue
        try:
            sengu.design(document).require_service()
        except sengu.SpecError:
            continue
        return document


def _ordinary_design(random: Random) -> dict[str, Any]:
    """Draw a short design with default timers and the usual safeguards."""
    sites = ["east", "west", "north"][: random.randint(1, 3)]
    hosts = [f"h{number}" for number in range(1, random.randint(3, MAX_HOSTS) + 1)]
    servers, voters = hosts[: random.randint(2, 3)], random.sample(hosts, 3)
    patroni: dict[str, Any] = {"version": random.choice(["4.1", "3.0", "2.1.4"])}
    patroni["postgresql"] = {"use-pg-rewind": "yes"}
    clustercheck = {"db": {"check": "httpchk", "on-marked-down": "shutdown-sessions"}}
    replicas = {"master": servers[0], "slaves": servers[1:], "gtid-mode": "yes"}
    stores = [
        {"redis": {"db": servers}, "sentinel": {"db": voters}},
        {"redis": {"db": servers}, "sentinel": {"db": voters}},
        {"postgresql": {"db": servers}, "patroni": {"db": patroni}, "etcd": voters},
        {
            "mysql": {"db": replicas | {"read-only": "yes"}},
            "orchestrator": {"db": {"hosts": hosts[-1:]}},
        },
        {"mysql": {"db": replicas}, "mysqlfailover": {"monitor": {"host": hosts[-1]}}},
        {
            "galera": {"db": servers},
            "haproxy": {"lb": {"hosts": hosts[-1:], "listen": clustercheck}},
        },
    ]
    instances = random.sample(hosts, random.randint(1, 2))
    return {
        "hosts": {host: random.choice(sites) for host in hosts},
        **random.choice(stores),
        "applications": {"web": {"instances": instances, "stores": ["db"]}},
    }


class Audit:
    """Checks the claims that sengu prints for one random design."""

    def __init__(self, seed: int, directory: Path) -> None:
        self.seed, self.path = seed, directory / f"design-{seed}.yaml"
        self._tables: dict[tuple[tuple[str, ...], int], sengu.Faults] = {}

    def run(self, check: Callable[[Audit], Iterator[Claim]]) -> list[Claim]:
        """Return every claim of one check. An internal error counts as a false claim."""
        with warnings.catch_warnings(action="ignore"):
            self.path.write_text(json.dumps(small_design(self.seed)))
            try:
                claims = [*check(self)]
            except Exception as error:
                return [Claim("no internal error", False, repr(error))]
        return [*claims, Claim("no internal error", True, "")]

    def findings(self, table: sengu.Faults) -> list[Finding]:
        """Return the findings that are printed first."""
        return table.findings[:SHOWN]

    def _table(self, settings: tuple[str, ...] = (), trials: int = TRIALS) -> sengu.Faults:
        if (settings, trials) not in self._tables:
            table = sengu.faults(self.path, trials=trials, workers=1, settings=settings)
            self._tables[settings, trials] = table
        return self._tables[settings, trials]

    def _outcomes(
        self, settings: tuple[str, ...] = (), trials: int = TRIALS
    ) -> dict[str, FaultOutcome]:
        """Return the outcome of each fault. Losing a one-host site is like losing the host."""
        table = self._table(settings, trials)
        outcomes = {outcome.fault: outcome for outcome in table.outcomes}
        for name, host in table.design.spec.hosts.items():
            if f"down {name}" in outcomes:
                outcomes.setdefault(f"down {host.site}", outcomes[f"down {name}"])
        return outcomes

    def check_findings(self) -> Iterator[Claim]:
        """Check the findings of `sengu.faults`."""
        for finding in self.findings(self._table()):
            is_model = bool(re.search(r"web on \w+ hangs", finding.cause))
            yield Claim(
                "no simplification", not is_model or self._has_one_instance(), finding.title
            )
            stated = max(trial.amount_of(finding.harm) for trial in finding.outcome.trials)
            command = self.command(finding)
            if finding.reason and finding.harm != "lost redundancy":  # `inject` has no such figure
                yield from self._check_cause(command, finding.harm, stated, finding.cause)

    def check_steps(self) -> Iterator[Claim]:
        """Check the design with all steps: its options exist, and its costs are stated."""
        plan = self._table()._plan
        if plan.residual is None:
            return

        text = "; ".join(step.remedy.change.text for step in plan.steps)
        yield Claim("version", self._has_options(plan.settings), text)

        before, after = self._outcomes(), self._outcomes(plan.settings)
        stated = {cost.regression.fault for cost in plan.residual.costs}
        stated |= {fatal.outcome.fault for fatal in plan.residual.survival.fatal_faults}
        worse = {
            after[fault].fault
            for fault in before.keys() & after.keys()
            if (after[fault].service in LASTING and before[fault].service not in LASTING)
            or after[fault].writes_lost > 2 * before[fault].writes_lost + 1000
        }
        yield Claim("no unstated cost", worse <= stated, f"{text} {sorted(worse - stated)}")

    def check_chains(self) -> Iterator[Claim]:
        """Check the chains of `sengu.faults` with ``find``; the seed selects the harm."""
        goal, harm = [*GOALS.items()][self.seed // 5 % len(GOALS)]
        result = sengu.faults(self.path, find=goal, budget=SEARCH_BUDGET, workers=1)
        for chain in result.chains:
            yield from self._check_cause(chain["command"], harm, chain["harm"], chain["cause"])

    def _check_cause(self, command: str, harm: str, stated: float, cause: str) -> Iterator[Claim]:
        """Check that a replay shows the stated harm, and that each named setting matters."""
        harms = replay_command(command)
        yield Claim("replay", harms is not None and harms[harm] >= 0.9 * stated, command)
        for alternatives in self._list_alternatives(cause):
            yield Claim("setting matters", _matters(command, harm, alternatives), cause)

    def _has_one_instance(self) -> bool:
        applications = sengu.design(self.path).spec.applications.values()
        return all(len(application.instances) == 1 for application in applications)

    def _has_options(self, settings: tuple[str, ...]) -> bool:
        versions = [group.version for group in sengu.design(self.path).spec.patroni.values()]
        return all(
            int(version.partition(".")[0]) >= major
            for option, major in INTRODUCED.items()
            if any(f".{option}=" in setting for setting in settings)
            for version in versions
        )

    def command(self, finding: Finding) -> str:
        """Return the replay command of a finding."""
        return finding_command(finding, [str(self.path)])

    def _list_alternatives(self, cause: str) -> Iterator[list[str]]:
        """Yield the overrides to try for each setting that a cause names in parentheses."""
        words = {
            word.replace("_", "-")
            for hint in re.findall(r"\((.*?)\)", cause)
            for word in re.findall(r"[\w-]+", hint)
        }
        alternatives = defaultdict[str, list[str]](list)
        for path, block in iter_blocks(sengu.design(self.path).spec):
            for name, field in type(block).model_fields.items():
                if path and (key := file_key(name)) in words - {"host"}:
                    choices = *_list_choices(field.annotation), *OTHER_VALUES
                    setting, values = ".".join((*path, key)), STRUCTURED_VALUES.get(key, choices)
                    alternatives[key] += [f"{setting}={value}" for value in values]
        yield from alternatives.values()


def _list_choices(annotation: object) -> list[str]:
    """Return the words that an option of this type accepts."""
    if isinstance(annotation, str):
        return [annotation]
    return [*_list_choices(argument) for argument in get_args(annotation)]


def replay_command(command: str, *settings: str) -> dict[str, float] | None:
    """Run a replay command with overrides, and return its harms, or None if the command fails."""
    words = [word for word in shlex.split(command)[1:] if word not in ("--timeline", "fault.png")]
    overrides = [word for setting in settings for word in ("--set", setting)]
    with redirect_stdout(io.StringIO()) as out, redirect_stderr(io.StringIO()):
        if main([*words, *overrides, "--json"]):
            return None
    result = json.loads(out.getvalue())
    stores = result["stores"].values()
    return {
        "outage": result["total_downtime_s"],
        "split brain": max(store["split_brain_s"] for store in stores),
        "lost writes": sum(store["lost_in_the_end"] for store in stores),
    }


def _matters(command: str, harm: str, alternatives: Iterable[str]) -> bool:
    """Return whether another value of a setting changes the harm of a replay by over 10 %."""
    before = replay_command(command)
    assert before is not None
    for setting in alternatives:
        after = replay_command(command, setting)
        if after and abs(after[harm] - before[harm]) > before[harm] / 10:
            return True
    return False
