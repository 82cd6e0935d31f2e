"""An audit of the claims in sengu's findings, on random designs.

Each claim is checked by new simulations through the public interface, not by the code that made it.
"""

from __future__ import annotations

import io
import json
import re
import shlex
import warnings
from collections.abc import Iterator
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path
from random import Random
from typing import Any, Final, NamedTuple

import sengu
from sengu.experiments.cli import main
from sengu.experiments.fmea.findings import SHOWN, Finding
from sengu.experiments.fmea.survey import FaultOutcome
from sengu.experiments.fmea.table import finding_command
from sengu.models.base.spec.blocks import blocks_in
from sengu.models.base.spec.quantities import file_key
from tests.support.random_designs import random_design

TRIALS: Final = 3
MAX_HOSTS: Final = 5
LASTING: Final = ("after repair", "by a person")

OTHER_VALUES: Final = ("0", "1", "2", "yes", "no", "1s", "4s", "20s", "infinite")
STRUCTURED_VALUES: Final = {
    "watchdog": ("{mode: required, device: /dev/watchdog}",),
    "track-script": ("{haproxy: {of: lb}}",),
}
"""The values with which a named setting is tried, to see whether it matters."""

INTRODUCED: Final = {"failsafe-mode": 3}
"""The first major version of Patroni that has an option (its ``docs/releases.rst``)."""


class Claim(NamedTuple):
    """One checked claim: its kind, whether it is true, and its text."""

    kind: str
    is_true: bool
    text: str


def small_design(seed: int) -> dict[str, Any]:
    """Return a valid design that serves its users; every fourth one has arbitrary options."""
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
    """Draw a short design with default options, as a new user would write it."""
    sites = ["east", "west", "north"][: random.randint(1, 3)]
    hosts = [f"h{number}" for number in range(1, random.randint(3, MAX_HOSTS) + 1)]
    servers, voters = hosts[: random.randint(2, 3)], random.sample(hosts, 3)
    patroni = {"version": random.choice(["4.1", "3.0", "2.1.4"])}
    replicas = {"master": servers[0], "slaves": servers[1:], "gtid-mode": "yes"}
    stores = [
        {"redis": {"db": servers}, "sentinel": {"db": voters}},
        {"redis": {"db": servers}, "sentinel": {"db": voters}},
        {"postgresql": {"db": servers}, "patroni": {"db": patroni}, "etcd": voters},
        {"mysql": {"db": replicas}, "orchestrator": {"db": {"hosts": hosts[-1:]}}},
        {"mysql": {"db": replicas}, "mysqlfailover": {"monitor": {"host": hosts[-1]}}},
        {"galera": {"db": servers}, "haproxy": {"lb": hosts[-1:]}},
    ]
    instances = random.sample(hosts, random.randint(1, 2))
    return {
        "hosts": {host: random.choice(sites) for host in hosts},
        **random.choice(stores),
        "applications": {"web": {"instances": instances, "stores": ["db"]}},
    }


class Audit:
    """Checks the findings that `sengu.faults` prints for one random design."""

    def __init__(self, seed: int, directory: Path) -> None:
        self.seed, self.path = seed, directory / f"design-{seed}.yaml"

    def run(self) -> list[Claim]:
        """Return every claim that was checked. An internal error is a false claim, too."""
        with warnings.catch_warnings(action="ignore"):
            self.path.write_text(json.dumps(small_design(self.seed)))
            try:
                claims = [*self._check_findings()]
            except Exception as error:
                return [Claim("no internal error", False, repr(error))]
        return [*claims, Claim("no internal error", True, "")]

    def findings(self, table: sengu.Faults) -> list[Finding]:
        """Return the findings that are printed with a fix."""
        return table.findings[:SHOWN]

    def settings(self, finding: Finding, *changes: str) -> tuple[str, ...]:
        """Return some overrides, followed by those that put the master where a finding has it."""
        return *changes, *finding.placement.settings(sengu.Design.of(self.path, changes).spec)

    def _table(self, *settings: str) -> sengu.Faults:
        return sengu.faults(self.path, trials=TRIALS, workers=1, settings=settings)

    def _check_findings(self) -> Iterator[Claim]:
        tables = {(): self._table()}

        def outcomes(settings: tuple[str, ...]) -> dict[str, FaultOutcome]:
            if settings not in tables:
                tables[settings] = self._table(*settings)
            return {outcome.fault: outcome.balanced for outcome in tables[settings].found}

        for finding in self.findings(tables[()]):
            placed, fault = self.settings(finding), finding.outcome.fault
            is_model = bool(re.search(r"web on \w+ hangs", finding.cause))
            yield Claim(
                "no simplification", not is_model or self._has_one_instance(), finding.title
            )
            yield Claim("replay", self._replay_shows_harm(finding), finding.title)
            for path in self._named_settings(finding):
                yield Claim("setting matters", self._matters(finding, path), finding.cause)
            if remedy := finding.remedy:
                changed, text = remedy.change.settings, f"{finding.title} {remedy.text}"
                before, after = outcomes(placed), outcomes(self.settings(finding, *changed))
                yield Claim("version", self._has_options(changed), text)
                yield Claim("effect", _has_effect(finding, before[fault], after[fault]), text)
                yield from _check_costs(finding, before, after, tables[()].design.spec.hosts)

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

    def _replay(self, finding: Finding, *settings: str) -> dict[str, float] | None:
        """Run a finding's replay command, and return its harms; None if it is refused."""
        words = [word for word in shlex.split(self.command(finding))[1:] if word != "fault.png"]
        words = [word for word in words if word != "--timeline"]
        overrides = [word for setting in settings for word in ("--set", setting)]
        with redirect_stdout(io.StringIO()) as out, redirect_stderr(io.StringIO()):
            if main([*words, *overrides, "--json"]):
                return None
        result = json.loads(out.getvalue())
        stores = result["stores"].values()
        return {
            "outage": result.get("unserved_s", result["seconds"].get("down", 0.0)),
            "split brain": max(store["two_masters_s"] for store in stores),
            "lost writes": sum(store["lost_in_the_end"] for store in stores),
        }

    def _replay_shows_harm(self, finding: Finding) -> bool:
        stated = max(trial.amount_of(finding.harm) for trial in finding.outcome.trials)
        harms = self._replay(finding)
        return harms is not None and harms[finding.harm] >= 0.9 * stated

    def _named_settings(self, finding: Finding) -> Iterator[str]:
        """Yield the path of each setting that a cause names in parentheses."""
        words = {
            word.replace("_", "-")
            for hint in re.findall(r"\((.*?)\)", finding.cause)
            for word in re.findall(r"[\w-]+", hint)
        }
        for path, block in blocks_in(sengu.design(self.path).spec):
            for key in map(file_key, type(block).model_fields):
                if path and key in words - {"host"}:
                    words.discard(key)
                    yield ".".join((*path, key))

    def _matters(self, finding: Finding, path: str) -> bool:
        """Return whether some other value of a setting changes the harm by a tenth."""
        before = self._replay(finding)
        assert before is not None
        for value in STRUCTURED_VALUES.get(path.rpartition(".")[2], OTHER_VALUES):
            after = self._replay(finding, f"{path}={value}")
            if (
                after
                and abs(after[finding.harm] - before[finding.harm]) > before[finding.harm] / 10
            ):
                return True
        return False


def _has_effect(finding: Finding, before: FaultOutcome, after: FaultOutcome) -> bool:
    """Return whether a fix reduces the worst trial's harm, and its absolute claims are true."""
    assert finding.remedy is not None
    result = finding.remedy.result
    if "no write is lost" in result and after.writes_lost >= 1:
        return False
    if "one master only" in result and after.split_brain_s >= 0.5:
        return False
    if finding.harm == "split brain":
        is_lossy = before.writes_lost >= 1000 and after.writes_lost > before.writes_lost / 2
        is_partial = len(before.two_masters_of) > 1
        return is_partial or (after.split_brain_s < before.split_brain_s and not is_lossy)
    if finding.harm == "lost writes":
        return after.writes_lost <= before.writes_lost / 2
    return _user_downtime_s(after) < _user_downtime_s(before) or after.service != before.service


def _user_downtime_s(outcome: FaultOutcome) -> float:
    return max(trial.unserved_s * trial.unserved.share for trial in outcome.trials)


def _check_costs(
    finding: Finding,
    before: dict[str, FaultOutcome],
    after: dict[str, FaultOutcome],
    hosts: dict[str, Any],
) -> Iterator[Claim]:
    """Check that a fix states each fault that it makes much worse, and keeps redundancy."""
    assert finding.remedy is not None
    worse = {
        fault
        for fault in before.keys() & after.keys() - {finding.outcome.fault}
        if (after[fault].service in LASTING and before[fault].service not in LASTING)
        or after[fault].writes_lost > 2 * before[fault].writes_lost + 1000
    }
    unstated = worse - stated_costs(finding)
    yield Claim("no unstated cost", not unstated, f"{finding.remedy.text} {sorted(unstated)}")
    lost = {
        fault
        for fault in worse & {f"down {host}" for host in hosts}
        if any(trial.serving in LASTING for trial in after[fault].trials)
    }
    yield Claim("keeps redundancy", not lost, f"{finding.remedy.text} {sorted(lost)}")


def stated_costs(finding: Finding) -> set[str]:
    """Return the faults that a fix lists as worse."""
    assert finding.remedy is not None
    return {regression.fault for regression in finding.remedy.regressions}
