"""Convert ``study-context.json``, which has gained keys with most versions."""

from collections.abc import Mapping
from typing import Any

from sengu.experiments.migration.incident_cells import migrate_incident


def migrate_context(context: dict[str, Any], document: Mapping[str, Any]) -> dict[str, Any]:
    """Return the values of a stored context with today's keys; ``document`` is ``spec.json``."""
    added = {"needs_loads": False, "loads": [], "base": "", "paths": [], "caption": ""}
    metrics = [_migrate_metric(word) for word in context["metrics"]]

    outages = context["outages"]
    if outages is not None:
        outages = {"other_fatal_hosts": {}, "store": "", "write_seconds": {}, **outages}

    compared = [migrate_incident(row, document) for row in context.get("incidents", ())]
    return {**added, "compared": compared, **context, "metrics": metrics, "outages": outages}


def _migrate_metric(word: str) -> str:
    """Return today's name of a stored metric: 0.17.0 wrote ``failovers-false``, for example."""
    kind = word.removeprefix("failovers-")
    return word if kind == word else f"{kind}-failovers"
