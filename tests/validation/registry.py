"""All validations: what ``make validate`` runs, and ``sengu validate`` offers by name."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Final, NamedTuple

from tests.validation.advice.suite import validate_advice
from tests.validation.consistency.adjusted import validate_adjusted
from tests.validation.consistency.engines import validate_engines
from tests.validation.consistency.improvements import validate_improvements
from tests.validation.consistency.incident_mode import validate_incident_mode
from tests.validation.consistency.interruptions import TRIALS as INTERRUPTIONS
from tests.validation.consistency.interruptions import validate_interruptions
from tests.validation.consistency.longest_years import YEARS, validate_longest_years
from tests.validation.consistency.random_designs import DESIGNS, validate_random_designs
from tests.validation.consistency.splitting import validate_splitting
from tests.validation.consistency.stages import validate_stages
from tests.validation.exact.suite import validate_exact
from tests.validation.real_programs.client_advice import validate_client_advice
from tests.validation.real_programs.clients import validate_clients
from tests.validation.real_programs.consul import TRIALS as CONSUL_TRIALS
from tests.validation.real_programs.consul import validate_consul
from tests.validation.real_programs.mysqlfailover import TRIALS as MYSQLFAILOVER_TRIALS
from tests.validation.real_programs.mysqlfailover import validate_mysqlfailover
from tests.validation.real_programs.patroni import TRIALS as PATRONI_TRIALS
from tests.validation.real_programs.patroni import validate_patroni
from tests.validation.real_programs.redis_measurements import DATA
from tests.validation.real_programs.redis_sentinel import TRIALS as REDIS_TRIALS
from tests.validation.real_programs.redis_sentinel import validate_redis_sentinel
from tests.validation.real_programs.run_sheets import validate_run_sheets
from tests.validation.real_programs.source_rules import validate_source_rules
from tests.validation.report import Report


class Settings(NamedTuple):
    """What a validation may be told; None: its own choice."""

    workers: int = 1
    trials: int | None = None
    seed: int | None = None
    data: Path | None = None


class Validation(NamedTuple):
    """A validation: its title, how it is carried out, and which settings it reads."""

    title: str
    carry_out: Callable[[Settings], list[Report]]
    reads: tuple[str, ...] = ()

    def run(self, workers: int) -> list[Report]:
        """Carry it out as it is meant to be, with so many processes."""
        return self.carry_out(Settings(workers=workers))

    def unread(self, settings: Settings) -> tuple[str, ...]:
        """Return the names of the settings that were given and would change nothing."""
        given = (name for name in ("trials", "seed", "data") if getattr(settings, name) is not None)
        return tuple(name for name in given if name not in self.reads)


VALIDATIONS: Final[dict[str, Validation]] = {
    "redis-sentinel": Validation(
        "Redis 7.0 and Sentinel against measured failovers",
        lambda given: validate_redis_sentinel(
            given.trials or REDIS_TRIALS,
            given.data or DATA,
            seed=given.seed or 0,
            workers=given.workers,
        ),
        reads=("trials", "seed", "data"),
    ),
    "mysqlfailover": Validation(
        "mysqlfailover 1.5 and 1.6 against its executed loop",
        lambda given: validate_mysqlfailover(
            given.trials or MYSQLFAILOVER_TRIALS, workers=given.workers
        ),
        reads=("trials",),
    ),
    "patroni": Validation(
        "Patroni 3.0 and 4.1 against measured failures",
        lambda given: validate_patroni(
            given.trials or PATRONI_TRIALS, seed=given.seed or 0, workers=given.workers
        ),
        reads=("trials", "seed"),
    ),
    "consul": Validation(
        "Consul, consul-template and dnsmasq against a measured cluster",
        lambda given: validate_consul(given.trials or CONSUL_TRIALS),
        reads=("trials",),
    ),
    "clients": Validation(
        "Database clients against measured failovers",
        lambda given: validate_clients(),
    ),
    "client-advice": Validation(
        "Clients that take the advice of sengu check",
        lambda given: validate_client_advice(),
    ),
    "source-rules": Validation(
        "What the real programs decide, function by function",
        lambda given: validate_source_rules(),
    ),
    "run-sheets": Validation(
        "Run-sheets of sengu plan, typed on real servers",
        lambda given: validate_run_sheets(),
    ),
    "advice": Validation(
        "What sengu check and tune tell people to write, taken by the real programs",
        lambda given: validate_advice(),
    ),
    "exact": Validation(
        "Reliability models against their exact answers",
        lambda given: validate_exact(seed=given.seed or 0, workers=given.workers),
        reads=("seed",),
    ),
    "engines": Validation(
        "The fast engine against the naive one",
        lambda given: validate_engines(workers=given.workers),
    ),
    "random-designs": Validation(
        "Random designs in bad weather",
        lambda given: validate_random_designs(
            given.trials or DESIGNS, seed=given.seed or 0, workers=given.workers
        ),
        reads=("trials", "seed"),
    ),
    "longest-years": Validation(
        "The longest year of each design beside the median one",
        lambda given: validate_longest_years(
            given.trials or YEARS, seed=given.seed or 0, workers=given.workers
        ),
        reads=("trials", "seed"),
    ),
    "stages": Validation(
        "Stages of outages against the time down",
        lambda given: validate_stages(workers=given.workers),
    ),
    "adjusted": Validation(
        "Adjusted means against the means of other years",
        lambda given: validate_adjusted(workers=given.workers),
    ),
    "incident-mode": Validation(
        "Incident mode against whole years",
        lambda given: validate_incident_mode(workers=given.workers),
    ),
    "splitting": Validation(
        "Splitting against plain runs",
        lambda given: validate_splitting(workers=given.workers),
    ),
    "improvements": Validation(
        "What sengu improve tells first against all changes that there are",
        lambda given: validate_improvements(workers=given.workers),
    ),
    "interruptions": Validation(
        "Studies that are killed and gone on with",
        lambda given: validate_interruptions(given.trials or INTERRUPTIONS),
        reads=("trials",),
    ),
}
"""A new validation is added here."""
