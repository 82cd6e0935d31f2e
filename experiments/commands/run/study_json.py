"""The JSON of a study: its provenance, and each point with its values and differences."""

import json
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from sengu.experiments.results.checksums import COMPLETE, digest
from sengu.experiments.results.summary import DesignSummary, Point
from sengu.experiments.spec.overrides import read_value
from sengu.experiments.study.spec_json import SPEC, encode_document
from sengu.experiments.study.storage import read_json_object
from sengu.experiments.text.estimates.estimate_json import interval_to_json, point_to_json
lazy from sengu.experiments.commands.run.differences import PairedDifference
lazy from sengu.experiments.estimate.analysis.promise import Promise
lazy from sengu.experiments.estimate.result import StudyResult


def read_provenance(result: StudyResult) -> dict[str, Any]:
    """Return the data that identifies a study, so that a reported number can be traced to it.

    ``spec`` is the SHA-256 of ``spec.json``, which an unsaved study would write. ``years`` is the
    largest number of whole years of any point, if the estimates come from them.
    """
    document = result.document
    years = result.own_years
    directory = result.directory if years is None else years.stored.directory
    spec = encode_document(document) if directory is None else (directory / SPEC).read_bytes()

    provenance = {key: document.get(key) for key in ("version", "source", "seed")}
    provenance["spec"] = digest(spec)
    if directory is not None and not result.estimates.totals:
        provenance["years"] = read_json_object(directory / COMPLETE)["years"]
        provenance |= {key: document.get(key) for key in ("horizon_s", "engine")}
    if result.stopping is not None:
        provenance["stopping"] = result.stopping.to_json()
    return provenance


def points_to_json(
    result: StudyResult,
    summaries: Sequence[DesignSummary],
    *,
    paths: Sequence[str],
    references: Mapping[Point, DesignSummary],
    differences: Sequence[PairedDifference],
    slo_verdicts: Sequence[Promise],
    hypothetical: Mapping[str, Iterable[str]],
) -> list[dict[str, Any]]:
    """Return the entry of each point.

    ``paths`` are those of the swept parameters, and ``hypothetical`` those of each design's
    settings that the real programs do not offer.
    """
    stages = result.estimates.estimate_stages()
    faults = result.estimates.list_fault_costs()

    entries = {}
    for summary in summaries:
        point = summary.point
        entry = point_to_json(summary, stages.get(point, {}), faults[point])
        for path, text in zip(paths, summary.swept_values.values(), strict=True):
            entry["values"][path] = _read_value(text)
        if hypothetical.get(summary.design):
            entry["hypothetical"] = list(hypothetical[summary.design])
        if point in references:
            entry["reference"] = references[point].design
        entries[point] = entry

    for each in differences:
        difference = interval_to_json(each.excess) | {"significant": each.is_significant}
        entries[each.point]["differences"][each.metric.number] = difference
    for verdict in slo_verdicts:
        entries[verdict.design, verdict.profile]["slo"] = verdict.to_json()
    return list(entries.values())


def _read_value(text: str) -> object:
    """Return a swept value as YAML reads it, unless JSON has no such value."""
    value = read_value(f"value={text}")
    try:
        return json.loads(json.dumps(value, allow_nan=False))
    except TypeError, ValueError:
        return text
