"""Serialise a spec, with all defaults filled in, as YAML that loads as the same spec.

Durations are written with a unit, and distributions as mappings with nanosecond precision. The one
exception to the round trip is a trace, whose values stay in their own file.
"""

import io
from collections.abc import Mapping
from typing import Any

from ruamel.yaml import YAML
from ruamel.yaml.comments import CommentedMap, CommentedSeq
from ruamel.yaml.scalarstring import LiteralScalarString

from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.host_ranges import MIN_RANGE_HOSTS, compress_names, compress_table
from sengu.models.base.spec.quantities import file_key
from sengu.sim.clock import format_duration, from_seconds
from sengu.sim.distributions import (
    Counted,
    Distribution,
    Empirical,
    Exponential,
    Fixed,
    Gamma,
    Lognormal,
    Mixture,
    Ranged,
    Replay,
    Uniform,
    Weibull,
    distribution_to_text,
)

Path = tuple[str, ...]


def resolved_tree(spec: StrictModel, *, brief: bool = False) -> Any:
    """Return the mappings, lists and scalars that `resolved_yaml` writes."""
    return _to_yaml(spec, spec.model_dump(mode="json", by_alias=True), brief=brief)


def resolved_yaml(
    spec: StrictModel,
    comments: Mapping[Path, str] | None = None,
    *,
    brief: bool = False,
    ranges: bool = False,
) -> str:
    """Return the YAML of ``spec``, with a trailing newline.

    ``comments`` maps paths to end-of-line comments. ``brief`` omits default values. ``ranges``
    folds identical hosts into ranges such as `app[01-20]`.
    """
    writer = YAML()
    writer.width = 100
    writer.default_flow_style = False

    document = resolved_tree(spec, brief=brief)
    by_path = dict(comments or {})
    if ranges and "hosts" in document:
        document, by_path = _fold_hosts(document, by_path)
    for path, comment in by_path.items():
        _add_comment(document, path, comment)

    text = io.StringIO()
    writer.dump(document, text)
    return text.getvalue()


def _add_comment(document: CommentedMap, path: Path, comment: str) -> None:
    """Add a comment at the end of the line of the value at ``path``."""
    *parents, key = path
    for parent in parents:
        document = document[parent]
    document.yaml_add_eol_comment(comment, key, column=0)


def _fold_hosts(
    document: CommentedMap, by_path: Mapping[Path, str]
) -> tuple[CommentedMap, dict[Path, str]]:
    """Fold identical hosts into ranges; return the new document and its comments."""
    by_host: dict[str, dict[Path, str]] = {name: {} for name in document["hosts"]}
    for path, comment in by_path.items():
        if path[0] == "hosts" and len(path) > 1:
            by_host[path[1]][path[2:]] = comment

    # Hosts share a range only if their comments are equal too.
    commented = {name: (host, by_host[name]) for name, host in document["hosts"].items()}
    hosts = compress_table(commented, MIN_RANGE_HOSTS)
    result = CommentedMap({key: _fold_names(value) for key, value in document.items()})
    result["hosts"] = CommentedMap({name: host for name, (host, _) in hosts.items()})

    new_comments = {path: comment for path, comment in by_path.items() if path[0] != "hosts"}
    for name, (_, comments) in hosts.items():
        new_comments |= {("hosts", name, *path): comment for path, comment in comments.items()}
    return result, new_comments


def _fold_names(value: Any) -> Any:
    """Fold consecutive names in a block into ranges."""
    if isinstance(value, CommentedSeq) and all(isinstance(item, str) for item in value):
        return _to_flow_style(compress_names(value, MIN_RANGE_HOSTS))
    if not isinstance(value, CommentedMap):
        return value

    has_only_names = all(isinstance(item, str) for item in value.values())
    entries = compress_table(value, MIN_RANGE_HOSTS) if has_only_names else value
    result = CommentedMap({key: _fold_names(item) for key, item in entries.items()})
    if value.fa.flow_style():
        result.fa.set_flow_style()
    return result


def distribution_to_mapping(distribution: Distribution) -> Any:
    """Convert a distribution to file syntax: a mapping, or a string for a fixed duration."""
    match distribution:
        case Fixed():
            return _format_seconds(distribution.value_s)
        case Counted():
            counted = {"events": distribution.events, "years": distribution.years}
            has_derived_mean = distribution == Counted.from_event_count(
                distribution.events, distribution.years
            )
            mean = {} if has_derived_mean else {"mean": _format_seconds(distribution.mean_s)}
            return {"distribution": "exponential", **mean, **counted}
        case Ranged():
            bounds = {
                "low": _format_seconds(distribution.low_s),
                "high": _format_seconds(distribution.high_s),
            }
            return {
                "distribution": "exponential",
                "mean": _format_seconds(distribution.mean_s),
                **bounds,
            }
        case Exponential():
            return {"distribution": "exponential", "mean": _format_seconds(distribution.mean_s)}
        case Weibull():
            return {
                "distribution": "weibull",
                "shape": distribution.shape,
                "scale": _format_seconds(distribution.scale_s),
            }
        case Lognormal():
            return {
                "distribution": "lognormal",
                "median": _format_seconds(distribution.median_s),
                "log-sd": distribution.log_sd,
            }
        case Gamma():
            return {
                "distribution": "gamma",
                "shape": distribution.shape,
                "mean": _format_seconds(distribution.mean_s),
            }
        case Uniform():
            return {
                "distribution": "uniform",
                "low": _format_seconds(distribution.low_s),
                "high": _format_seconds(distribution.high_s),
            }
        case Mixture():
            parts = zip(distribution.weights, distribution.laws, strict=True)
            components = [
                {"weight": weight, "distribution": distribution_to_mapping(part)}
                for weight, part in parts
            ]
            return {"distribution": "mixture", "of": components}
        case Empirical():
            return {
                "distribution": "empirical",
                "values": [_format_seconds(value) for value in distribution.values_s],
            }
        case Replay():
            return {"distribution": "trace", "file": distribution_to_text(distribution)}
        case _:
            raise TypeError(f"unknown distribution {distribution!r}")


def _format_seconds(seconds: float) -> str:
    return format_duration(from_seconds(seconds))


def _to_yaml(value: Any, dumped: Any, *, brief: bool) -> Any:
    """Convert ``value`` for the YAML writer; ``dumped`` is pydantic's serialisation of it."""
    if isinstance(value, StrictModel):
        block = CommentedMap()
        for name, field in type(value).model_fields.items():
            item = getattr(value, name)
            if brief and item == field.default:
                continue
            key = file_key(name)
            block[key] = _to_yaml(item, dumped[key], brief=brief)
        return block

    if isinstance(value, Mapping):
        return CommentedMap(
            {key: _to_yaml(item, dumped[key], brief=brief) for key, item in value.items()}
        )
    if isinstance(value, tuple):
        pairs = zip(value, dumped, strict=True)
        return _to_flow_style([_to_yaml(*pair, brief=brief) for pair in pairs])
    if hasattr(value, "sample_ns"):
        return _to_flow_style(distribution_to_mapping(value))
    if isinstance(dumped, str) and "\n" in dumped:
        return LiteralScalarString(dumped)
    return dumped


def _to_flow_style(value: Any) -> Any:
    if isinstance(value, Mapping):
        line = CommentedMap({key: _to_flow_style(item) for key, item in value.items()})
        line.fa.set_flow_style()
        return line

    if isinstance(value, list):
        items = CommentedSeq([_to_flow_style(item) for item in value])
        items.fa.set_flow_style()
        return items

    # Write 3 events, not 3.0.
    return int(value) if isinstance(value, float) and value.is_integer() else value
