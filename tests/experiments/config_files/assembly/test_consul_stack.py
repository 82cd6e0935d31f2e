"""Drafts of the talk's stack: Consul services, DNS names, dnsmasq and mysqlfailover."""

import shutil
from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import check_configs, read_deployment
from sengu.experiments.config_files.assembly.programs import program_of
from sengu.models.assembly.design.design import DesignSpec
from tests.support.config_rule_cases import GTIDS

TALK = Path(__file__).parent / "data" / "talk"
BASELINE = Path(__file__).parents[4] / "notebooks" / "baseline.yaml"
VERSIONS = {"redis": "3.0.3", "consul": "0.5.2", "mysql": "5.6", "consul-template": "0.10.0"}
PARTITION = "cut east-west at 60s for 5min"


def draft_design(root: Path) -> DesignSpec:
    return sengu.parse_design(sengu.draft(root)).spec


def copy_talk_without(tmp_path: Path, *patterns: str) -> Path:
    return shutil.copytree(TALK, tmp_path / "talk", ignore=shutil.ignore_patterns(*patterns))


def write(root: Path, files: dict[str, str]) -> Path:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return root


def structure(design: DesignSpec, client: str) -> dict[str, object]:
    """Return everything in a design that the talk's configuration files determine."""
    (mysql,), monitor = design.mysql.values(), design.mysqlfailover["monitor"]
    sentinel, consul, app = design.sentinel["cache"], design.consul, design.applications[client]
    cache, api = consul.services["cache"], consul.services["api"].http_check
    return {
        "sites": {name: host.site for name, host in design.hosts.items()},
        "redis": design.redis["cache"].hosts,
        "sentinel": (sentinel.processes, sentinel.quorum, sentinel.down_after_milliseconds),
        "mysql": (mysql.hosts, mysql.version, mysql.gtid_mode, mysql.published),
        "monitor": monitor.model_dump(exclude={"of", "restart"}),
        "consul": (consul.version, consul.servers, consul.external_nodes),
        "cache": (cache.of, cache.tags, cache.check.script, cache.check.interval),
        "api": (api.interval, api.timeout, sorted(design.applications["api"].instances.values())),
        "names": (design.names.hosts, design.names.consul_template.version),
        "clients": [*app.instances.values()],
        "resolvers": [use.resolver for use in (*app.stores.values(), *app.calls.values())],
        "lookups": [
            use.lookup or consul.format_dns_name(design.service_of(store))
            for store, use in app.stores.items()
        ],
    }


def test_the_talks_files_give_the_baseline() -> None:
    """If this fails, the system that sengu was written for would be drafted only in part."""
    draft = sengu.parse_design(sengu.draft(TALK, versions=VERSIONS)).spec
    assert structure(draft, "app") == structure(sengu.design(BASELINE).spec, "web")
    provenance = draft.provenance
    assert [*provenance.guessed] == ["the client library and its defaults (set it with --client)"]
    assert not (provenance.uncertain or provenance.not_simulated)


@pytest.mark.slow
def test_the_draft_and_the_baseline_agree_in_a_partition() -> None:
    """The outage lasts either 5 or 14 minutes, so a bug in a reader could look like noise.

    The names of instances and checks seed the random streams, so the draft gets the baseline's.
    """
    text = sengu.draft(TALK, versions=VERSIONS)
    for drafted, baseline in (
        ("{app1: web01, app2: web02}", "{web1: web01, web2: web02}"),
        ("cache-master", "redis-master"),
        ("timeout: 131s", "timeout: 5s"),
        ("timeout: 924.6s", "timeout: 5s"),
    ):
        text = text.replace(drafted, baseline)
    is_long = []
    for design in (sengu.parse_design(text), sengu.design(BASELINE)):
        trials = sengu.inject(design, PARTITION, until="15min", trials=6).milestones
        is_long.append([total_downtime_s > 600 for total_downtime_s in trials["total_downtime_s"]])
    assert is_long[0] == is_long[1]
    assert {*is_long[0]} == {True, False}


def test_without_a_hosts_file_clients_ask_consul(tmp_path: Path) -> None:
    """``*.service.consul`` is looked up in Consul, not assumed to follow the master at once."""
    root = copy_talk_without(tmp_path, "hosts.ctmpl", "consul-template.hcl")
    design = sengu.parse_design(sengu.draft(root))
    uses = [(use.resolver, use.lookup) for use in design.spec.applications["app"].stores.values()]
    assert uses == [
        ("consul", "master.cache.service.dc1.consul"),
        ("consul", "db-master.node.consul"),
    ]
    trial = sengu.inject(design, "down db01 at 60s", until="60min")
    assert 0 < trial.milestones["total_downtime_s"].iloc[0] < 1800


def test_a_missing_check_script_is_a_guess(tmp_path: Path) -> None:
    """If this fails, an assumed script would be mistaken for one that was read."""
    design = draft_design(copy_talk_without(tmp_path, "redis-master-check.sh"))
    assert design.consul.services["cache"].check.script == "role-only"
    assert "passes only on the master" in str(design.provenance.decisive)


def test_a_client_of_sentinel_does_not_use_the_service(tmp_path: Path) -> None:
    """If this fails, the service would override what the application's own file says."""
    root = copy_talk_without(tmp_path, "web.conf")
    write(root, {"app.conf": "REDIS_URL=redis://192.0.2.11:26379/0\n"})
    assert draft_design(root).applications["app"].stores["cache"].resolver == "sentinel"


def test_the_one_line_dnsmasq_conf_is_recognised() -> None:
    """If this fails, the file would be read as a Consul agent's, or not at all."""
    assert program_of("server=/consul/127.0.0.1#8600\n", "10-consul").name == "dnsmasq"
    assert program_of("server=true\n", "server.hcl").name == "Consul"


SERVERS = {f"db{n}/my.cnf": f"[mysqld]\nreport_host=db{n}\n{GTIDS}\n" for n in (1, 2)}
MONITOR = "mysqlfailover --master=peer:3306 --slaves=own --daemon=start\n"
LOGIN_PATHS = (
    "mysql_config_editor set --login-path=own --user=admin --host=db1\n"
    "mysql_config_editor set -G peer -u admin -h db2\n"
)


@pytest.mark.parametrize(("script", "master"), [(LOGIN_PATHS + MONITOR, "db2"), (MONITOR, "db1")])
def test_a_login_path_is_not_a_server(tmp_path: Path, script: str, master: str) -> None:
    """If this fails, two servers would be read as four, with a login path as the master."""
    design = draft_design(write(tmp_path, {**SERVERS, "db2/start.sh": f"#!/bin/sh\n{script}"}))
    assert (design.mysql["mysql"].master, len(design.mysql["mysql"].hosts)) == (master, 2)
    assert design.mysqlfailover["monitor"].host == "db2"
    assert ("login paths" in str(design.provenance.guessed)) == (script == MONITOR)


def test_options_in_a_unit_reach_the_server(tmp_path: Path) -> None:
    """``--wsrep-new-cluster`` in ``ExecStart=`` is reported, and only for its own node."""
    cluster = "[mysqld]\nwsrep_on=ON\nwsrep_cluster_address=gcomm://n1,n2,n3\nwsrep_node_address="
    files = {f"{node}/my.cnf": cluster + node for node in ("n1", "n2", "n3")}
    files["n2/mariadb.service"] = "[Service]\nExecStart=/usr/sbin/mariadbd --wsrep-new-cluster\n"
    findings = check_configs(read_deployment([write(tmp_path, files)]).configs)
    assert [Path(f.place).name for f in findings if f.rule.name == "begins-a-new-cluster"] == [
        "mariadb.service:2"
    ]
    assert draft_design(tmp_path).galera["mysql"].begins_alone == ("n2",)


def test_no_application_is_invented_beside_a_proxied_one(tmp_path: Path) -> None:
    """If this fails, HAProxy's real servers would seem to be down whenever Consul is."""
    files = {
        "consul.json": '{"server": true, "bootstrap_expect": 1, "node_name": "consul1"}',
        "ct.hcl": 'template {\n  source = "haproxy.ctmpl"\n  destination = "haproxy.cfg"\n}\n',
        "haproxy.cfg": "listen shop\n  bind *:80\n  option httpchk GET /health\n"
        "  server shop1 192.0.2.21:8080 check\n  server shop2 192.0.2.22:8080 check\n",
    }
    design = sengu.parse_design(sengu.draft(write(tmp_path, files)))
    trial = sengu.inject(design, "down consul1 at 60s for 10min").frame.iloc[0]

    assert [*design.spec.applications] == ["app", "shop"]
    assert trial["total_downtime_s"] == 0
