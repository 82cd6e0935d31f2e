"""The validations that ``make validate`` runs, by name."""

from collections.abc import Callable
from pathlib import Path
from typing import Final, NamedTuple

from tests.validation.advice.suite import validate_advice
from tests.validation.consistency.engines import validate_engines
from tests.validation.consistency.incident_mode import validate_incident_mode
from tests.validation.consistency.interruptions import TRIALS as INTERRUPTIONS
from tests.validation.consistency.interruptions import validate_interruptions
from tests.validation.consistency.longest_years import YEARS, validate_longest_years
from tests.validation.consistency.random_designs import DESIGNS, validate_random_designs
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
    """The options of a validation; None selects its default."""

    workers: int = 1
    trials: int | None = None
    seed: int | None = None
    data: Path | None = None


class Validation(NamedTuple):
    """A validation: its title, its entry point, and the settings that it reads."""

    title: str
    execute: Callable[[Settings], list[Report]]
    reads: tuple[str, ...] = ()

    def ignored_settings(self, settings: Settings) -> tuple[str, ...]:
        """Return the names of the settings that were passed but have no effect."""
        passed = (
            name for name in ("trials", "seed", "data") if getattr(settings, name) is not None
        )
        return tuple(name for name in passed if name not in self.reads)


VALIDATIONS: Final[dict[str, Validation]] = {
    "redis-sentinel": Validation(
        "Redis 7.0 and Sentinel against measured failovers",
        lambda settings: validate_redis_sentinel(
            settings.trials or REDIS_TRIALS,
            settings.data or DATA,
            seed=settings.seed or 0,
            workers=settings.workers,
        ),
        reads=("trials", "seed", "data"),
    ),
    "mysqlfailover": Validation(
        "mysqlfailover 1.5 and 1.6 against runs of the real tool's loop",
        lambda settings: validate_mysqlfailover(
            settings.trials or MYSQLFAILOVER_TRIALS, workers=settings.workers
        ),
        reads=("trials",),
    ),
    "patroni": Validation(
        "Patroni 3.0 and 4.1 against measured failures",
        lambda settings: validate_patroni(
            settings.trials or PATRONI_TRIALS, seed=settings.seed or 0, workers=settings.workers
        ),
        reads=("trials", "seed"),
    ),
    "consul": Validation(
        "Consul, consul-template and dnsmasq against a measured cluster",
        lambda settings: validate_consul(settings.trials or CONSUL_TRIALS),
        reads=("trials",),
    ),
    "clients": Validation(
        "Database clients against measured failovers",
        lambda settings: validate_clients(),
    ),
    "client-advice": Validation(
        "Clients that follow the advice of sengu check",
        lambda settings: validate_client_advice(),
    ),
    "source-rules": Validation(
        "Decision rules against the programs' source, function by function",
        lambda settings: validate_source_rules(),
    ),
    "run-sheets": Validation(
        "Runbooks of sengu plan, executed on real servers",
        lambda settings: validate_run_sheets(),
    ),
    "advice": Validation(
        "Settings advised by sengu check and tune, loaded by the real programs",
        lambda settings: validate_advice(),
    ),
    "exact": Validation(
        "Reliability models against their exact solutions",
        lambda settings: validate_exact(seed=settings.seed or 0, workers=settings.workers),
        reads=("seed",),
    ),
    "engines": Validation(
        "The fast engine against the naive one",
        lambda settings: validate_engines(workers=settings.workers),
    ),
    "random-designs": Validation(
        "Random designs under frequent faults",
        lambda settings: validate_random_designs(
            settings.trials or DESIGNS, seed=settings.seed or 0, workers=settings.workers
        ),
        reads=("trials", "seed"),
    ),
    "longest-years": Validation(
        "The most expensive year of each design against the median year",
        lambda settings: validate_longest_years(
            settings.trials or YEARS, seed=settings.seed or 0, workers=settings.workers
        ),
        reads=("trials", "seed"),
    ),
    "stages": Validation(
        "Outage stages against total downtime",
        lambda settings: validate_stages(workers=settings.workers),
    ),
    "incident-mode": Validation(
        "A large sample of the annual model against whole years",
        lambda settings: validate_incident_mode(workers=settings.workers),
    ),
    "interruptions": Validation(
        "Studies that are killed and resumed",
        lambda settings: validate_interruptions(settings.trials or INTERRUPTIONS),
        reads=("trials",),
    ),
}
"""All validations, by their names on the command line."""
