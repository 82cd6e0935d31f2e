"""Ansible: the right inventory is read, and unrelated lines leave the reading conclusive."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.config_files.assembly.summary import DeploymentSummary
from sengu.experiments.config_files.inputs.drafts.build import summarise
from sengu.experiments.config_files.inputs.file_set import read_files
from tests.support.deployments import rules, write

TASKS = """\
- template: {src: redis.conf.j2, dest: /etc/redis/redis.conf}
- template: {src: sentinel.conf.j2, dest: /etc/redis/sentinel.conf}
"""
MASTER = "{{ hostvars[groups['cache'][0]].ansible_host }} 6379"
PLAY = "- hosts: cache\n  roles: [cache]\n"
ROLE = {
    "site.yml": PLAY,
    "roles/cache/tasks/main.yml": TASKS,
    "roles/cache/templates/sentinel.conf.j2": f"port 26379\nsentinel monitor kv {MASTER} 2\n",
    "roles/cache/templates/redis.conf.j2": (
        "bind {{ ansible_host }}\nprotected-mode no\nappendonly yes\nmin-replicas-to-write 1\n"
        f"{{% if inventory_hostname != groups['cache'][0] %}}\nreplicaof {MASTER}\n{{% endif %}}\n"
    ),
}


def inventory(prefix: str, size: int, group: str = "cache") -> str:
    numbers = range(1, size + 1)
    hosts = "".join(f"        {prefix}{n}: {{ansible_host: 192.0.2.{n}}}\n" for n in numbers)
    return f"all:\n  children:\n    {group}:\n      hosts:\n{hosts}"


def read(*paths: Path | str) -> DeploymentSummary:
    return summarise(read_files(paths).require_readable().deployment())


def list_hosts(*paths: Path | str) -> list[str]:
    return read(*paths).programs[0][1].known_hosts


PAIR = inventory("kv", 2)
FLOW = "{hosts: {kv1: {ansible_host: 192.0.2.1}, kv2: {ansible_host: 192.0.2.2}}}"


@pytest.mark.parametrize(
    "text",
    [
        f"# Our two cache servers\n---\n{PAIR}",
        f"# on-call: ops\n{PAIR}",
        PAIR.replace("all:\n", "all:\n  vars: {zone: eu-west, ntp: [a-1]}\n"),
        f"web-servers:\n{PAIR}",
        f"vars: {{stray: a-b}}\n{PAIR}",
        f"cache: {FLOW}\n",
        f"\ufeff---\r\n{PAIR.replace('\n', '\r\n')}",
    ],
)
def test_a_yaml_inventory_is_recognised_by_its_structure(text: str, tmp_path: Path) -> None:
    """If this fails, a hyphen would replace the hosts by invented ones, and hide an error."""
    write(tmp_path, ROLE | {"live.yml": text})

    assert list_hosts(tmp_path) == ["kv1", "kv2"]
    assert "too-few-sentinels-left" in rules(tmp_path)


def test_other_yaml_with_hosts_is_no_inventory(tmp_path: Path) -> None:
    """If this fails, the values of a chart would be read as the production inventory."""
    values = "image: shop\nreplicas: 2\ningress:\n  hosts: {a.example: {}, b.example: {}}\n"
    write(tmp_path, ROLE | {"live.yml": PAIR, "prod.yml": values})

    assert "inventory" not in str(read(tmp_path))


@pytest.mark.parametrize(
    ("name", "setting"),
    [
        ("lab.yml", "inventory = lab.yml"),
        ("lab.cfg", "inventory: ./lab.cfg  ; ours"),
        ("env/lab/all.json", "inventory=env/lab/"),
    ],
)
def test_ansible_cfg_names_the_inventory(name: str, setting: str, tmp_path: Path) -> None:
    """If this fails, sengu would check other hosts than Ansible sets up."""
    files = {"ansible.cfg": f"[defaults]\n{setting}\n", "production.yml": inventory("prod", 3)}
    write(tmp_path, ROLE | files | {name: PAIR})

    assert list_hosts(tmp_path) == ["kv1", "kv2"]
    assert "inventory" not in str(read(tmp_path))


@pytest.mark.parametrize("configured", ["inventories/main.yml", "inventories", "missing"])
@pytest.mark.parametrize("spelling", ["inventories/branch.yml", "./inventories/branch.yml", ""])
def test_the_command_line_names_the_inventory(
    configured: str, spelling: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a user could not choose between two inventories in one directory."""
    files = {
        "ansible.cfg": f"[defaults]\ninventory = {configured}\n",
        "inventories/main.yml": inventory("kv", 3),
        "inventories/branch.yml": inventory("br", 2),
    }
    monkeypatch.chdir(write(tmp_path, ROLE | files))
    named = spelling or tmp_path / "inventories/branch.yml"

    assert list_hosts(".", named) == list_hosts(named, ".") == ["br1", "br2"]
    findings = sengu.check(".", named)
    assert "too-few-sentinels-left" in {finding.rule.name for finding in findings}
    assert [*findings.remarks()][-1].endswith("branch.yml")  # the command to run next


@pytest.mark.parametrize("text", [inventory("web", 2, group="web"), "all: [\n"])
def test_another_inventory_than_the_configured_one_is_a_guess(text: str, tmp_path: Path) -> None:
    """If this fails, a mistake in the inventory would silently check another deployment."""
    files = {"ansible.cfg": "[defaults]\ninventory = lab.yml\n", "production.yml": PAIR}
    write(tmp_path, ROLE | files | {"lab.yml": text})

    assert "that the inventory is" in read(tmp_path).inconclusive_reason


def with_task(task: str) -> dict[str, str]:
    return {"roles/cache/tasks/main.yml": f"{TASKS}- {task}\n"}


def with_play(keywords: str, task: str = "copy: {content: hi, dest: /etc/motd}") -> dict[str, str]:
    return {"site.yml": f"- {{hosts: all, {keywords}: [{{{task}}}]}}\n{PLAY}"}


KSM = "lineinfile: {path: /sys/kernel/mm/ksm/run, line: '0'}"
SAVE = "lineinfile: {path: /etc/redis/redis.conf, line: 'save 60 1'}"
TRIO = ROLE | {"inventory.yml": inventory("kv", 3)}


@pytest.mark.parametrize(
    "files",
    [
        with_task(f"{{{KSM}, check_mode: true, register: ksm}}"),
        with_task("{lineinfile: {path: /etc/limits, line: redis nofile}, check_mode: true}"),
        with_task(f"{{block: [{{{KSM}}}], module_defaults: {{}}}}"),
        with_task("{command: uptime, check_mode: true}"),
        with_task("{set_fact: {unused: 1}, delegate_facts: true}"),
        with_task("meta: end_play"),
        with_play("order: sorted, tasks"),
        with_play("vars_files: [users.yml], tasks"),
        with_play("tasks", "meta: end_host"),
        {"ansible.cfg": "[defaults]\nresult_format = yaml\ncow_selection = tux\n"},
    ],
)
def test_a_line_that_touches_no_program_is_conclusive(files, tmp_path: Path) -> None:
    """If this fails, CI would fail for a kernel setting or the format of Ansible's output."""
    assert read(write(tmp_path, TRIO | files)).inconclusive_reason == ""


@pytest.mark.parametrize(
    ("files", "guess"),
    [
        (with_task(f"{{{SAVE}, check_mode: true}}"), "check_mode"),
        (with_task(f"{{block: [{{{SAVE}}}], module_defaults: {{}}}}"), "module_defaults"),
        (with_task("{service: {name: redis, enabled: no}, check_mode: true}"), "check_mode"),
        ({"roles/cache/tasks/main.yml": f"- meta: end_host\n{TASKS}"}, "end_host"),
        ({"site.yml": f"{PLAY}  vars_files: [sizes.yml]\n"}, "vars_files"),
        ({"site.yml": f"{PLAY}  check_mode: true\n"}, "check_mode"),
        ({"ansible.cfg": "[tags]\nskip = sentinel\n"}, "skip"),
    ],
)
def test_a_line_that_touches_a_program_is_reported(files, guess: str, tmp_path: Path) -> None:
    """If this fails, a task that Ansible may skip would silently count."""
    assert guess in read(write(tmp_path, TRIO | files)).inconclusive_reason


def test_a_decisive_guess_is_named_first(tmp_path: Path) -> None:
    """If this fails, the last line of `check` would hide the guess that decides the verdict."""
    writable = "lineinfile: {path: /etc/redis/redis.conf, line: 'replica-read-only no'}"
    settings = {"ansible.cfg": "[defaults]\nhash_behaviour = merge\n"}

    summary = read(write(tmp_path, TRIO | with_task(writable) | settings))

    assert "that no client writes to a replica" in summary.inconclusive_reason
    assert "hash_behaviour" in summary.uncertain[1]
