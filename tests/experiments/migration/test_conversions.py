"""Conversions of stored values that no sample in ``tests/compatibility`` has."""

import pytest

from sengu.experiments.commands.run.metric_names import find_swept_metric
from sengu.experiments.estimate.analysis.one_at_a_time import MEASURES
from sengu.experiments.migration.annual_tables import migrate_annual_table
from sengu.experiments.migration.context import migrate_context
from sengu.experiments.migration.effects import migrate_metric_name
from sengu.experiments.migration.stopping import migrate_stopping
from sengu.experiments.results.metrics import FAILED_REQUESTS, FAILOVERS_FALSE

UNLABELLED = {"fallback": "", "stores": ["foo"], "harms": ["down_s"], "cells": [], "sources": [[]]}


@pytest.mark.parametrize(
    ("number", "stores", "label"), [(6, ["foo"], "abc/0"), (6, ["bar"], ""), (7, ["foo"], None)]
)
def test_only_a_table_of_format_6_needs_no_label(number, stores, label):
    """A table of another study would be taken for this study's, or its own would be discarded."""
    spec = {"format": number, "version": "0.7.0"}
    assert migrate_annual_table(UNLABELLED, spec, "abc/0", stores).get("study") == label


def test_a_sweep_keeps_its_requested_metrics():
    """A sweep that asked for a metric under its earlier name would not open."""
    context = migrate_context({"metrics": ["failovers-false"], "outages": None}, document={})
    assert [find_swept_metric(word) for word in context["metrics"]] == [FAILOVERS_FALSE]


def test_a_goal_keeps_its_metrics():
    """A study with a precision for availability would lose its interim checks."""
    stopping = migrate_stopping({"precision": {"metrics": ["availability"]}})
    assert stopping["precision"]["metrics"] == [FAILED_REQUESTS]


@pytest.mark.parametrize(
    ("stored", "word"),
    [
        ("downtime_minutes_per_year", "downtime"),
        ("unserved_minutes_per_year", "downtime"),
        ("p_long_split_brain", "split-brain-risk"),
    ],
)
def test_a_table_of_effects_keeps_its_metric(stored, word):
    """The tornado of a stored sensitivity analysis could not be drawn."""
    assert migrate_metric_name(stored) == MEASURES[word].number
