"""Ansible's loops: each item's template is installed, or else the loop is named."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import read_deployment
from sengu.experiments.config_files.inputs.drafts.build import summarise
from tests.support.deployments import rules, write

CONSUL = "    - template: {src: consul.json.j2, dest: /etc/consul.d/consul.json}\n"
FILES = {
    "inventory.ini": "[cache]\n" + "".join(f"c{n} ansible_host=192.0.2.1{n}\n" for n in (1, 2, 3)),
    "templates/consul.json.j2": '{"server": true, "bootstrap_expect": 3, "data_dir": "/c", '
    '"retry_join": ["192.0.2.11", "192.0.2.12", "192.0.2.13"]}\n',
    "templates/redis.conf.j2": 'port 6379\nsave ""\n{% if inventory_hostname != "c1" %}\n'
    "replicaof 192.0.2.11 6379\n{% endif %}\n",
    "templates/sentinel.conf.j2": "sentinel monitor carts 192.0.2.11 6379 3\n"
    "sentinel down-after-milliseconds carts 5000\n",
}


def repository(folder: Path, loop: str, item: str, first_task: str = CONSUL) -> Path:
    """Write a playbook whose task on line 5 installs both templates of Redis in a loop."""
    name = f"{{{{ {item} }}}}.conf"
    play = (
        "- hosts: cache\n"
        "  vars: {kinds: [redis, sentinel], sets: [{files: [redis, sentinel]}, {}]}\n"
        f"  tasks:\n{first_task}"
        f'    - template: {{src: "{name}.j2", dest: "/etc/redis/{name}"}}\n      {loop}\n'
    )
    return write(folder, FILES | {"site.yml": play})


@pytest.mark.parametrize(
    ("loop", "item"),
    [
        ("with_items: [redis, sentinel]", "item"),
        ("with_nested: [[redis, sentinel], [carts]]", "item[0]"),
        ('with_cartesian: [[carts], "{{ kinds }}"]', "item.1"),
        ("with_together: [[redis, sentinel], [6379]]", "item.0"),
        ('with_indexed_items: "{{ kinds }}"', "item.1"),
        ('with_subelements: ["{{ sets }}", files, {skip_missing: true}]', "item.1"),
        ("loop: \"{{ kinds | product(['carts']) | list }}\"", "item[0]"),
        ("loop: \"{{ sets | subelements('files', skip_missing=true) }}\"", "item[1]"),
        ("loop: \"{{ query('nested', kinds, ['carts']) }}\"", "item[0]"),
    ],
)
def test_a_loop_installs_each_template(loop: str, item: str, tmp_path: Path) -> None:
    """If this fails, Redis and Sentinel vanish from the reading, with their errors."""
    folder = repository(tmp_path, loop, item)
    expected = {"restart-loses-everything", "too-few-sentinels-left", "cut-off-master-takes-writes"}

    assert rules(folder) == expected
    assert not summarise(read_deployment([folder])).uncertain


@pytest.mark.parametrize("first_task", [CONSUL, "    - ping:\n"])
@pytest.mark.parametrize(
    ("loop", "item"),
    [
        ("with_lines: cat /etc/kinds", "item"),
        ('with_nested: ["{{ found.stdout_lines }}", [carts]]', "item[0]"),
        ('loop: "{{ kinds | permutations }}"', "item[0]"),
        ('loop: "{{ [found.first, found.second] }}"', "item"),
        ('loop: [{kind: "{{ found.kind }}"}]', "item.kind"),
    ],
)
def test_an_unknown_loop_is_named(loop: str, item: str, first_task: str, tmp_path: Path) -> None:
    """If this fails, the user is told that no task installs a template that one does."""
    folder = repository(tmp_path, loop, item, first_task)
    uncertain = " ".join(summarise(read_deployment([folder])).uncertain)

    assert "the loop" in uncertain
    assert "site.yml:5" in uncertain
    assert "no task installs" not in f"{sengu.check(folder)} {sengu.draft(folder)}"
