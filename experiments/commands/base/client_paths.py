"""Master discovery of a design's applications, as lines and as JSON rows."""

from collections.abc import Iterator
from typing import Any

from sengu.experiments.phrases import join_words
from sengu.models.application.routes import Route, list_routes
lazy from sengu.experiments.api.designs import Design


def _list_marked_routes(design: Design) -> Iterator[tuple[Route, bool]]:
    """Yield each route, and whether sengu chose its resolver."""
    assumed = {assumption.path for assumption in design.assumptions}
    return ((route, (*route.path, "resolver") in assumed) for route in list_routes(design.spec))


def describe_paths(design: Design, *, only_assumed: bool = False) -> list[str]:
    """Return a line for each application; stores and applications with one path are merged."""
    groups: dict[str, dict[str, list[Route]]] = {}
    for route, is_assumed in _list_marked_routes(design):
        if only_assumed and not is_assumed:
            continue
        means = f"{route.means} (assumed)" if is_assumed and not only_assumed else route.means
        groups.setdefault(route.application, {}).setdefault(means, []).append(route)
    applications: dict[str, list[str]] = {}
    for name, routes in groups.items():
        text = "; ".join(_format_clause(*item) for item in routes.items())
        applications.setdefault(text, []).append(name)
    return [
        f"{join_words(names)} find{'s' * (len(names) == 1)} {text}"
        for text, names in applications.items()
    ]


def _format_clause(means: str, routes: list[Route]) -> str:
    names = [*dict.fromkeys(route.name for route in routes)]
    named = means.format(f"{'s' * (len(names) > 1)} {join_words(names)}")
    return f"{join_words([route.target for route in routes])} {named}"


def list_path_rows(design: Design) -> list[dict[str, Any]]:
    """Return each path as a dict, as ``sengu check --json`` prints it."""
    return [
        {
            "design": design.name,
            "application": route.application,
            "target": route.target,
            "resolver": route.use.resolver,
            "name": route.name or None,
            "haproxy": route.use.haproxy,
            "assumed": is_assumed,
            "text": f"{route.application} finds {_format_clause(route.means, [route])}",
        }
        for route, is_assumed in _list_marked_routes(design)
    ]
