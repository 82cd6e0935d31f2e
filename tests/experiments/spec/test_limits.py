"""Oversized input is rejected quickly, and the documented limits match the source."""

from pathlib import Path

import pytest

from sengu.experiments.api.arguments import LONGEST_NS
from sengu.experiments.cli import main
from sengu.experiments.commands.sensitivity.answer import MAX_SAMPLES
from sengu.experiments.config_files.assembly import includes, reading
from sengu.experiments.config_files.assembly import text as config_text
from sengu.experiments.config_files.base.formats import hcl, mappings
from sengu.experiments.estimate.analysis.sweep.grid import MAX_POINTS
from sengu.experiments.spec import contents, yaml_document
from sengu.experiments.spec.load import parse_spec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.sourced import MAX_HOSTS
from sengu.sim.clock import YEAR_NS
from sengu.sim.distributions import mapping
from tests.support.paths import ROOT

PAGE = (ROOT / "docs/reference/limits.md").read_text()


@pytest.mark.parametrize(
    "row",
    [
        f"| {contents.MAX_BYTES / 1e6:.0f} MB, {yaml_document.MAX_VALUES:,} values, "
        f"{yaml_document.MAX_DEPTH} levels",
        f"| {config_text.MAX_BYTES / 1e6:.0f} MB, {reading.MAX_LINES:,} lines, "
        f"{hcl._MAX_DEPTH} levels of nesting and {includes._MAX_INCLUDES} included files; "
        f"for YAML, {yaml_document.MAX_CHARACTERS / 1e6:.0f} MB "
        f"and {mappings._MAX_VALUES:,} values",
        f"| {MAX_HOSTS} hosts |",
        f"| {mapping._MAX_TRACE_BYTES / 1e6:.0f} MB (a million",
        f"| {LONGEST_NS // YEAR_NS} years |",
        f"| {MAX_POINTS:,} |",
        f"| {MAX_SAMPLES:,} |",
    ],
)
def test_documented_limits_match_the_source(row: str) -> None:
    """If this fails, a user would split a file that is small enough, or wait for one that is
    rejected.
    """
    assert row in PAGE


@pytest.mark.slow
def test_large_design_round_trips_through_show(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, the output of `sengu show` for a large design would be rejected as
    too large.
    """
    monkeypatch.chdir(tmp_path)
    hosts = "".join(f"  h{number}: {{site: lan}}\n" for number in range(1600))
    rest = (
        "network: {within-site: 1ms}\nredis: {r: {master: h1}}\n"
        "applications: {a: {instances: {a1: h2}, stores: {r: {resolver: fixed, write-rate: 1/s, "
        "connect-timeout: 1s, read-timeout: 1s, retry-interval: 1s}}}}\n"
    )
    Path("large.yaml").write_text(f"title: Large\nhosts:\n{hosts}{rest}")
    assert main(["show", "large.yaml"]) == 0
    shown = capsys.readouterr().out
    assert len(parse_spec(shown, "shown.yaml", DesignSpec).hosts) == 1600
