"""What a draft says of a chart's age, its start script, and its Sentinels' lookups."""

import json
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.study.serialization import from_json, to_json
from tests.support.deployments import LOOKUP_GUESS, design_of, write
from tests.support.short_trials import run_faults

VALUES = {"architecture": "replication", "sentinel": {"enabled": True}}


def manifest(api: str, kind: str, spec: object) -> dict[str, str]:
    resource = {"apiVersion": api, "kind": kind, "metadata": {"name": "cache"}, "spec": spec}
    return {"release.yaml": json.dumps(resource, indent=1)}


def flux(version: str) -> dict[str, str]:
    chart = {"spec": {"chart": "redis", "version": version}}
    return manifest("helm.toolkit.fluxcd.io/v2", "HelmRelease", {"chart": chart, "values": VALUES})


def argo(version: str) -> dict[str, str]:
    source = {"chart": "redis", "targetRevision": version, "helm": {"valuesObject": VALUES}}
    return manifest("argoproj.io/v1alpha1", "Application", {"source": source})


def umbrella(version: str) -> dict[str, str]:
    dependency = f"- {{name: redis, alias: cache, version: '{version}'}}"
    return {
        "Chart.yaml": f"name: shop\nversion: 1.0.0\ndependencies:\n{dependency}\n",
        "values.yaml": "cache:\n  architecture: replication\n  sentinel: {enabled: true}\n",
    }


@pytest.mark.parametrize("pin", [flux, argo, umbrella])
@pytest.mark.parametrize(
    ("version", "is_old", "loses_writes"),
    [
        ("17.1.6", True, True),
        ("17.4.2", True, False),
        ("16.x", True, True),
        ("^18.1.0", True, False),
        ("20.6.0", False, False),
        (">=17.0.0", False, False),
    ],
)
def test_a_much_older_chart_is_a_guess(pin, version, is_old, loses_writes, tmp_path: Path) -> None:
    """A chart that pauses no writes for an eviction would pass for one that does."""
    summary = design_of(write(tmp_path, pin(version))).provenance.summary_line

    assert (f"that chart redis {version} behaves like 23.1" in summary) == is_old
    assert ("hands-over: plain" in summary) == loses_writes


def test_the_old_master_of_a_chart_returns_as_a_replica(tmp_path: Path) -> None:
    """Its start script asks the Sentinels, so a split brain would be false."""
    draft = sengu.draft(write(tmp_path, flux("23.1.1")))
    design = sengu.parse_design(draft).spec
    ((name, group),) = design.redis.items()

    def split_brain_s(*sets: str) -> float:
        trial = run_faults(draft, f"down {group.master} at 60s for 3min", until_s=600, sets=sets)
        return trial.class_seconds().get("split-brain", 0.0)

    assert split_brain_s() == 0
    assert split_brain_s(f"redis.{name}.asks-sentinel=no") > 5
    assert from_json(to_json(design), type(design)).redis[name].asks_sentinel


def test_the_lookup_of_a_vanished_name_is_decisive(tmp_path: Path, capsys) -> None:
    """A lookup of 1 s prevents the failover. The variable that set the roles was not ignored."""
    replica = "[REDIS_REPLICATION_MODE=slave, REDIS_MASTER_HOST=a]"
    compose = f"""services:
  a: {{image: bitnami/redis:7.2, environment: [REDIS_REPLICATION_MODE=master, REDIS_ODD=odd]}}
  b: {{image: bitnami/redis:7.2, environment: {replica}}}
  s: {{image: bitnami/redis-sentinel:7.2, environment: [REDIS_MASTER_HOST=a],
    deploy: {{replicas: 3}}}}
"""
    provenance = design_of(write(tmp_path, {"compose.yaml": compose})).provenance

    assert f"{LOOKUP_GUESS} (compose.yaml:4) [decisive]" in provenance.uncertain
    main(["check", str(tmp_path)])
    assert "ignored variables: REDIS_ODD\n" in capsys.readouterr().err
