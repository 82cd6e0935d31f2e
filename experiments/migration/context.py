"""Convert ``study-context.json``, which has gained keys with most versions."""

from collections.abc import Mapping
from typing import Any

from sengu.experiments.migration.incident_cells import migrate_incident, migrate_placements


def migrate_context(context: dict[str, Any], document: Mapping[str, Any]) -> dict[str, Any]:
    """Return the values of a stored context with today's keys; ``document`` is ``spec.json``."""
    added = {"needs_loads": False, "loads": [], "base": "", "paths": [], "caption": ""}
    metrics = [_migrate_metric(word) for word in context["metrics"]]

    outages = context["outages"]
    if outages is not None:
        hosts: dict[str, Any] = {"other_fatal_hosts": {}, "later_fatal_hosts": {}}
        outages = {**hosts, "store": "", "write_seconds": {}, **outages}

    incidents = [migrate_incident(row, document) for row in context.get("incidents", ())]
    faults = {
        "compared": [*map(migrate_placements, context.get("compared", incidents))],
        "fatal": [*map(migrate_placements, context.get("fatal", ()))],
    }
    return {**added, **context, **faults, "metrics": metrics, "outages": outages}


def _migrate_metric(word: str) -> str:
    """Return today's name of a stored metric: 0.17.0 wrote ``failovers-false``, for example."""
    kind = word.removeprefix("failovers-")
    return word if kind == word else f"{kind}-failovers"
