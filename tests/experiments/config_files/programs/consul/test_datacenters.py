"""The Consul servers of each datacenter are a cluster of their own."""

import json
from pathlib import Path

import pytest

import sengu
from tests.support.deployments import design_of, write

SITES = {"10.1.*": "east", "10.2.*": "west"}


def cluster(datacenter: str, *addresses: str) -> dict[str, str]:
    """Return the files of some servers; without a name, they state no datacenter."""
    named = f'datacenter = "{datacenter}"\n' if datacenter else ""
    joined = ", ".join(f'"{address}"' for address in addresses)
    common = f"{named}server = true\nbootstrap_expect = {len(addresses)}\nretry_join = [{joined}]\n"
    return {
        f"{address}/consul.hcl": f'{common}bind_addr = "{address}"\ndata_dir = "/data"\n'
        for address in addresses
    }


EAST = ("10.1.0.1", "10.1.0.2", "10.1.0.3")
WEST = ("10.2.0.1", "10.2.0.2", "10.2.0.3")
STRETCHED = ("10.1.0.7", "10.2.0.7", "10.2.0.8")


def forget_name(files: dict[str, str]) -> dict[str, str]:
    path = max(files)
    return files | {path: files[path].partition("\n")[2]}


def rename(files: dict[str, str], address: str, datacenter: str) -> dict[str, str]:
    path = f"{address}/consul.hcl"
    return files | {path: files[path].replace('"east"', f'"{datacenter}"')}


def client(datacenter: str, *servers: str) -> dict[str, str]:
    lines = f'datacenter = "{datacenter}"\nbind_addr = "10.2.0.9"\ndata_dir = "/data"\n'
    return {"web/consul.hcl": f"{lines}retry_join = {json.dumps(servers)}\n"}


def below(directory: str, files: dict[str, str]) -> dict[str, str]:
    return {f"{directory}/{path}": text for path, text in files.items()}


API = '{"service": {"name": "api", "port": 80, "check": {"tcp": ":80", "interval": "5s"}}}'
STRAY = client("west", *STRETCHED) | {"web/api.json": API}


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        (cluster("east", *EAST) | cluster("west", *WEST), []),
        (cluster("", *EAST) | cluster("dc2", *WEST), []),
        (cluster("east", *EAST) | cluster("west", *WEST[:2]), ["even-number-of-members"]),
        (cluster("east", *EAST) | cluster("west", *STRETCHED), ["majority-at-one-site"]),
        (cluster("east", *STRETCHED), ["majority-at-one-site"]),
        (forget_name(cluster("east", *STRETCHED)), ["majority-at-one-site", "servers-differ"]),
        (cluster("east", *EAST), ["majority-at-one-site"]),
        (
            rename(cluster("east", *EAST), EAST[2], "east1"),
            ["majority-at-one-site", "servers-differ"],
        ),
        (cluster("east", *STRETCHED) | STRAY, ["majority-at-one-site", "servers-differ"]),
        (cluster("east", *EAST) | cluster("west", *WEST) | client("west", *WEST), []),
        (
            cluster("east", *EAST) | cluster("west", *WEST) | client("west", *EAST),
            ["servers-differ"],
        ),
        (below("test", cluster("test", *EAST)) | below("live", cluster("live", *EAST)), []),
    ],
)
def test_each_datacenter_is_judged_alone(
    files: dict[str, str], expected: list[str], tmp_path: Path
) -> None:
    """An ordinary layout would get an error, or a second cluster would never be checked."""
    findings = sengu.check(write(tmp_path, files), sites=SITES)
    assert [each.rule.name for each in findings if each.rule.level != "notice"] == expected
    assert len(design_of(tmp_path).consul.servers) == 3


def test_the_draft_has_the_datacenter_with_the_services(tmp_path: Path) -> None:
    """The design would have six servers, or would hide that it lacks a datacenter."""
    service = '{"service": {"name": "api", "port": 80, "check": {"tcp": ":80", "interval": "5s"}}}'
    files = cluster("east", *EAST) | cluster("west", *WEST) | {f"{WEST[0]}/api.json": service}
    design = design_of(write(tmp_path, files))
    assert design.consul.datacenter == "west"
    assert list(design.consul.servers) == list(WEST)
    assert "east is not simulated" in str(design.provenance.uncertain)
    assert not list(sengu.check(tmp_path))
