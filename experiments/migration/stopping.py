"""Convert the stored goal of a study, and the outcome of its stopping rule."""

from typing import Any

from sengu.experiments.migration.tables import migrate_column_name


def migrate_goal(goal: dict[str, Any]) -> dict[str, Any]:
    """Return a stored precision or decision with the current keys and names."""
    goal = {key: goal[key] for key in goal if key != "incidents"}
    if "metrics" not in goal:
        return goal
    metrics = ["failed-requests" if name == "availability" else name for name in goal["metrics"]]
    return {**goal, "metrics": metrics}


def migrate_stopping(stopping: dict[str, Any]) -> dict[str, Any]:
    """Return ``stopping`` of ``complete.json`` in today's form; raises KeyError or TypeError.

    Early versions did not name the column of their downtime, which excluded split brain. Those up
    to 0.17.0 may have stored ``means`` from single incidents, which remain.
    """
    precision = migrate_goal(stopping["precision"])
    downtime = migrate_column_name(stopping.get("downtime", "class_down_s"))
    return {**stopping, "precision": precision, "downtime": downtime}
