"""The tag of an image gives the version of its program."""

import json
from pathlib import Path

import pytest

import sengu
from sengu.experiments.config_files.assembly.processes import parse_image_release
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.spec.errors import Mark
from tests.support.deployments import design_of, write

LINE = Directive(("image",), Mark("compose.yaml", 1, 1))


@pytest.mark.parametrize(
    ("image", "expected"),
    [
        ("consul:0.6.4", "consul 0.6.4"),
        ("consul:v0.6.4", "consul 0.6.4"),
        ("docker.io/hashicorp/consul:1.15", "consul 1.15"),
        ("bitnami/consul:1.17.0-debian-11-r2", "consul 1.17.0"),
        ("consul:1.0.0", "consul 1.0.0"),
        ("registry.example/ops/consul:1.9.5", "consul 1.9.5"),
        ("hashicorp/consul-template:0.19.5", "consul-template 0.19.5"),
        ("valkey/valkey:8.0.1-alpine", "valkey 8.0.1"),
        ("patroni:3.0.2", "patroni 3.0.2"),
        ("cybertec/vip-manager:v2.6.0", "vip-manager 2.6.0"),
        ("redis:7", "redis 7"),
        ("mysql:10.1", "mysql 10.1"),
        ("mariadb", "mariadb "),
        *((image, None) for image in ("shop/consul:1.0", "shop/consul:0.1", "consul:latest")),
        *((image, None) for image in ("shop/redis:1.2.3", "shop/redis:v2", "mariadb:1")),
        ("quay.io/opstree/redis:v7.0.15", "redis 7.0.15"),
        ("mysql/mysql-server:8.0.32-1.2.11-server", "mysql 8.0.32"),
        *((image, None) for image in ("platform/redis:v3.1.0", "redis:v7.0.15", "mysql:v5.7.1")),
        *((image, None) for image in ("shop/redis:3.1.0", "shop/redis:2024.1.15", "redis:412")),
        *((image, None) for image in ("shop/redis:7a3f9c1", "shop/mysql:3.2.1", "consul:v1.9.5")),
        *((image, None) for image in ("patroni:15.4", "patroni:1.0.0", "${ORG}/consul:1.9.5")),
    ],
)
def test_only_a_release_of_the_program_counts(image: str, expected: str | None) -> None:
    """A stated version would be ignored, or a team's build number would pass for one."""
    release = parse_image_release(image, LINE)
    assert (release and f"{release.program} {release.number}") == expected


def compose(services: dict[str, dict[str, str]]) -> dict[str, str]:
    return {"compose.yaml": json.dumps({"services": services}, indent=1)}


@pytest.mark.parametrize(
    ("tags", "version"),
    [(("0.6.4",) * 3, "0.6.4"), (("0.6",) * 3, "0.6"), (("0.6.4", "1.7.3", "1.7.3"), "0.6.4")],
)
def test_the_draft_has_the_version_of_consul(
    tags: tuple[str, ...], version: str, tmp_path: Path
) -> None:
    """An old Consul would be simulated with the stale answers of a new one."""
    command = "agent -server -bootstrap-expect 3 -retry-join c1"
    services = {
        f"c{number}": {"image": f"consul:{tag}", "command": command}
        for number, tag in enumerate(tags, 1)
    }
    design = design_of(write(tmp_path, compose(services)))
    assert design.consul.version == version
    assert ("all containers of Consul" in str(design.provenance)) == (len(set(tags)) > 1)


def test_the_draft_has_the_version_of_valkey(tmp_path: Path) -> None:
    """Valkey would be simulated as Redis 7.0."""
    master = {"image": "valkey/valkey:8.0.1", "command": "valkey-server --appendonly yes"}
    replica = master | {"command": f"{master['command']} --replicaof a 6379"}
    design = design_of(write(tmp_path, compose({"a": master, "b": replica})))
    assert design.redis["redis"].version == "valkey-8.0.1"


def test_a_sidecar_gives_the_version_of_consul_template(tmp_path: Path) -> None:
    """Its container runs no program that is read, so its tag would be lost."""
    services = {
        "c1": {"image": "consul:1.7.3", "command": "agent -server -bootstrap-expect 1"},
        "names": {"image": "hashicorp/consul-template:0.19.5"},
    }
    deployment = sengu.check(write(tmp_path, compose(services))).deployment
    assert deployment.older("consul-template", "0.25")
