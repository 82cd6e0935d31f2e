"""Ansible repositories: each host gets the files and programs that its tasks install."""

from pathlib import Path

import pytest

from sengu.experiments.config_files.assembly.ansible import plays
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml, summarise
from sengu.experiments.config_files.inputs.file_set import read_files
from sengu.experiments.spec.errors import SpecError

HOSTS = "[db]\na ansible_host=192.0.2.1\nb ansible_host=192.0.2.2\nc ansible_host=192.0.2.3\n"
GALERA = "[mysqld]\nwsrep_on=ON\nwsrep_cluster_address=gcomm://{{ groups.db | join(',') }}\n"
INSTALL = "- hosts: db\n  tasks:\n  - template: src=my.cnf.j2 dest=/etc/my.cnf\n"
CLUSTER = {"hosts": HOSTS + "[lb]\nfront\n", "my.cnf.j2": GALERA, "site.yml": INSTALL}
PROXY = """\
listen db
  bind :3306
  mode tcp
{% for host in groups['db'] %}
  server {{ host }} {{ hostvars[host].ansible_host }}:3306 check
{% endfor %}
"""
ON_THREE = {"Galera": "a b c"}
SENTINELS = {"Redis": "a b c", "Sentinel": "a b c"}


def read(folder: Path, files: dict[str, str]) -> Deployment:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return read_files([folder]).require_readable().deployment()


def tasks(text: str, hosts: str = "db") -> dict[str, str]:
    return {"hosts": HOSTS, "site.yml": f"- hosts: {hosts}\n  tasks:\n{text}"}


LAYOUTS = {
    "roles that a variable switches": (
        CLUSTER
        | {
            "site.yml": "- import_playbook: plays/all.yml\n",
            "plays/all.yml": "- hosts: all\n  roles:\n"
            "  - {role: acme.db.galera, when: \"'db' in group_names\"}\n"
            "  - {role: haproxy, when: with_proxy | bool}\n",
            "group_vars/all.yml": "with_proxy: no\n",
            "host_vars/front.yml": "with_proxy: 'yes'\n",
            "roles/galera/meta/main.yml": "dependencies: [mysql]\n",
            "roles/mysql/tasks/main.yml": "- include_tasks: '{{ ansible_distribution }}.yml'\n",
            "roles/mysql/tasks/Ubuntu.yml": "- template: src=g.j2 dest=/etc/mysql/my.cnf\n",
            "roles/mysql/templates/g.j2": GALERA,
            "roles/haproxy/tasks/main.yml": "- ansible.builtin.template:\n"
            "    {src: h.j2, dest: /etc/haproxy/haproxy.cfg}\n",
            "roles/haproxy/templates/h.j2": PROXY,
        },
        ON_THREE | {"HAProxy": "front"},
    ),
    "a playbook that removes": (
        CLUSTER | {"remove.yml": INSTALL.replace("db", "all")},
        ON_THREE,
    ),
    "an inventory folder, and an included template": (
        {
            "inventory/db": HOSTS,
            "inventory/lb": "[lb]\nfront\n",
            "my.cnf.j2": GALERA + "wsrep_node_address={{ ansible_facts.ens3.ipv4.address }}",
            "site.yml": INSTALL + "- hosts: lb\n  tasks: [template: src=h.j2 dest=/haproxy.cfg]\n",
            "h.j2": "{% include 'part.j2' %}",
            "part.j2": PROXY,
        },
        ON_THREE | {"HAProxy": "front"},
    ),
    "a stale inventory": (
        CLUSTER | {"hosts": "[old]\nx\ny\n", "live": HOSTS},
        ON_THREE,
    ),
    "a Terraform template": (
        CLUSTER
        | {
            "hosts": "[db]\n%{ for vm in vms ~}\n${vm.name} ansible_host=${vm.ip}\n%{ endfor }\n",
            "main.tf": 'resource "aws_instance" "db" {\n  count = 5\n  name = "g${count.index}"\n}'
            '\nlocals { text = templatefile("hosts", { vms = aws_instance.db }) }\n',
        },
        {"Galera": "g0 g1 g2 g3 g4"},
    ),
    "groups of Vagrant": (
        {
            "my.cnf.j2": GALERA,
            "site.yml": INSTALL,
            "Vagrantfile": 'ansible.groups = {\n  "db" => ["g[1:3]"],\n}\n',
        },
        {"Galera": "g1 g2 g3"},
    ),
    "edits of a package's files": (
        tasks("""\
  - lineinfile: {path: /etc/redis/redis.conf, regexp: ^bind, line: bind 0.0.0.0}
  - lineinfile: dest=/etc/redis/redis.conf line="replicaof {{ groups.db[0] }} 6379"
    when: inventory_hostname != groups.db | first
  - blockinfile:
      path: /etc/redis/sentinel.conf
      block: sentinel monitor shop {{ hostvars[groups.db[0]].ansible_default_ipv4.address }} 6379 2
"""),
        SENTINELS,
    ),
    "a container on each host": (
        tasks("""\
  - copy: {dest: /srv/s.conf, content: sentinel monitor shop 192.0.2.1 6379 2}
  - docker_container:
      name: redis
      image: redis:7.2.4
      command: redis-server --save 60 1 {{ '--replicaof 192.0.2.1 6379' if second else '' }}
    vars: {second: "{{ inventory_hostname != 'a' }}"}
  - docker_container:
      {name: s, image: redis, command: redis-sentinel /s.conf, volumes: [/srv/s.conf:/s.conf]}
"""),
        SENTINELS,
    ),
    "a Compose file on each host": (
        tasks("  - template: src=compose.yml.j2 dest=/srv/docker-compose.yml\n")
        | {
            "compose.yml.j2": "services:\n  db:\n    image: mariadb:11.4\n    command: "
            "--wsrep-on=ON --wsrep-cluster-address=gcomm://{{ groups.db | join(',') }}\n"
        },
        ON_THREE,
    ),
    "modules of MySQL and ProxySQL": (
        tasks("""\
  - ini_file: {path: /etc/my.cnf, section: mysqld, option: log_bin, value: binlog}
  - mysql_replication: {mode: changeprimary, primary_host: b}
    when: inventory_hostname != 'b'
  - proxysql_backend_servers: {hostname: "{{ item }}", hostgroup_id: 1}
    loop: "{{ groups.db }}"
    run_once: true
    delegate_to: c
"""),
        {"MySQL replication": "b a c", "ProxySQL": "c"},
    ),
    "several ports on a host": (
        tasks("""\
  - copy: {dest: "/etc/redis/{{ item }}.conf", content: "port {{ item }}\\ncluster-enabled yes"}
    with_sequence: start=7000 end=7001
  - shell: >
      redis-cli --cluster create --cluster-replicas 1
      {% for h in groups.db %}{% for p in (7000, 7001) %} {{ h }}:{{ p }}{% endfor %}{% endfor %}
    run_once: true
"""),
        {"Redis Cluster": "a b b c c a"},
    ),
    "flags in a unit": (
        tasks("""\
  - copy:
      dest: /etc/patroni.yml
      content: "scope: shop\\nname: {{ inventory_hostname }}\\netcd3: {host: 127.0.0.1:2379}"
    when: inventory_hostname != 'c'
  - copy: {dest: /etc/pgbouncer.ini, content: "[databases]"}
    run_once: true
  - copy:
      dest: /etc/systemd/system/etcd.service
      content: |
        [Service]
        Restart=always
        ExecStart=/usr/bin/etcd --name {{ inventory_hostname }} \\
          --initial-cluster a=http://a:2380,b=http://b:2380,c=http://c:2380
"""),
        {"Patroni": "a b", "etcd": "a b c", "PgBouncer": "a"},
    ),
}


@pytest.mark.parametrize("layout", LAYOUTS)
def test_programs_run_where_tasks_put_them(layout: str, tmp_path: Path) -> None:
    """Hosts come from the tasks, not from their names, and a correct reading is conclusive."""
    files, hosts = LAYOUTS[layout]
    summary = summarise(read(tmp_path, files))
    assert {name: " ".join(group.hosts) for name, group in summary.programs} == hosts
    # That ProxySQL has neither replication hostgroups nor read-only replicas.
    expected = [True, True] if "ProxySQL" in hosts else []
    assert ["ProxySQL" in guess for guess in summary.uncertain] == expected


def test_settings_follow_facts_and_edits(tmp_path: Path) -> None:
    """A value that a task computes or replaces is used, and cites the correct line."""
    files = tasks("""\
  - set_fact: {wait: "{{ wait | default(0) | int + item }}"}
    loop: [3000, 4000]
  - stat: path=/etc/sentinel.conf
    register: old
  - copy: src=sentinel.conf dest=/etc/
    when: not old.stat.exists and old is defined
  - replace: {path: /etc/sentinel.conf, regexp: WAIT, replace: "{{ wait }}"}
""")
    text = "sentinel monitor shop a 6379 2\nsentinel down-after-milliseconds shop WAIT\n"
    design = draft_yaml(read(tmp_path, files | {"files/sentinel.conf": text}))
    (line,) = (line for line in design.split("\n") if "down-after" in line)
    assert "7" in line.partition("#")[0] and line.endswith("sentinel.conf:2")


def test_an_unknown_number_of_hosts_is_reported(tmp_path: Path) -> None:
    """Assumed servers, or the few that a Vagrantfile lists, are reported as a guess."""
    machines = "c.vm.define \"db#{i}\"\nc.vm.define 'lb'\nc.vm.define 'web'\n"
    files = {"my.cnf.j2": GALERA, "site.yml": INSTALL, "Vagrantfile": machines}
    summary = summarise(read(tmp_path, files))
    assert summary.uncertain == ("that the group db has 3 hosts (no size found)",)


def test_a_choice_on_the_command_line_is_reported(tmp_path: Path) -> None:
    """If this fails, a branch that depends on ``-e mode=...`` would be taken silently."""
    files = CLUSTER | {"site.yml": INSTALL + "    when: mode == 'galera'\n"}
    (guess,) = summarise(read(tmp_path, files)).uncertain
    assert guess == "that each condition on mode is true (no file defines it)"


def test_alternative_playbooks_are_reported(tmp_path: Path) -> None:
    """If this fails, with two kinds of cluster for the same hosts, one would be chosen silently."""
    files = {"other.j2": GALERA, "two.yml": INSTALL.replace("my.cnf.j2", "other.j2")}
    summary = summarise(read(tmp_path, CLUSTER | files))
    assert summary.uncertain == ("that two.yml runs last (it overwrites /etc/my.cnf)",)


def test_a_missing_template_is_reported(tmp_path: Path) -> None:
    """If this fails, the settings of a server would be left out silently."""
    site = INSTALL + "  - template: src=gone.j2 dest=/etc/mysql/conf.d/z.cnf\n"
    (guess,) = summarise(read(tmp_path, CLUSTER | {"site.yml": site})).uncertain
    assert guess.startswith("what /etc/mysql/conf.d/z.cnf does on a, b, c")


def test_aliases_of_one_machine_are_reported(tmp_path: Path) -> None:
    """If this fails, three servers on one machine would silently survive its loss."""
    hosts = "[db]\n" + "".join(f"{name} ansible_host=192.0.2.1\n" for name in "abc")
    guesses = summarise(read(tmp_path, CLUSTER | {"hosts": hosts})).guesses
    assert "that the 3 hosts at 192.0.2.1 are separate machines" in guesses


def test_aliases_with_different_programs_share_a_host(tmp_path: Path) -> None:
    """If this fails, a proxy on a database's machine would survive the loss of that machine."""
    play = "- hosts: lb\n  tasks:\n  - template: src=proxy.j2 dest=/etc/haproxy/haproxy.cfg\n"
    hosts = HOSTS + "[lb]\nfront ansible_host=192.0.2.1\n"
    files = CLUSTER | {"hosts": hosts, "proxy.j2": PROXY, "site.yml": INSTALL + play}
    assert summarise(read(tmp_path, files)).read[1].startswith("HAProxy on a ")


def test_an_unsupported_failover_manager_makes_it_inconclusive(tmp_path: Path) -> None:
    """If this fails, the cluster would be evaluated as if it had manual failover."""
    files = CLUSTER | {"roles/replication_manager/templates/cluster.toml": "[cluster]\n"}
    assert (
        "replication-manager is irrelevant" in summarise(read(tmp_path, files)).inconclusive_reason
    )


def test_a_missing_role_is_reported(tmp_path: Path) -> None:
    """If this fails, a proxy from Galaxy would vanish, and a refusal would blame the inventory."""
    site = INSTALL + "- hosts: lb\n  roles: [acme.haproxy]\n"
    guesses = summarise(read(tmp_path / "proxy", CLUSTER | {"site.yml": site})).guesses
    assert "what acme.haproxy does on front (it was not found)" in guesses
    with pytest.raises(SpecError, match=r"missing roles or tasks: acme\.redis"):
        read(tmp_path / "all", {"hosts": HOSTS, "site.yml": "- hosts: db\n  roles: [acme.redis]"})


def test_endless_includes_are_cut_short(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, reading would hang, or a partial reading be called complete."""
    monkeypatch.setattr(plays, "_MAX_WORK", 500)
    files = {"site.yml": INSTALL + "  - include: x.yml\n", "x.yml": "- include: x.yml\n" * 3}
    assert "too long" in summarise(read(tmp_path, CLUSTER | files)).uncertain[0]


@pytest.mark.parametrize(
    "task",
    [
        "7",
        "{copy: [1], loop: 3, when: {a: b}, vars: 4}",
        "{set_fact: {a: '{{ a }}', '{{ [] }}': 1}, with_dict: x, register: [1]}",
        "{lineinfile: {path: /x, regexp: (, line: 1}, delegate_to: [a]}",
        "{include_role: 3, with_nested: [1, '{{ x }}']}",
        "{include_vars: '{{ 1 // 0 }}', with_first_found: [{files: 3}]}",
        "{shell: '{% if', when: '(('}",
        "{template: {src: /absent, dest: /etc/my.cnf}, with_sequence: end=x}",
    ],
)
def test_a_broken_task_does_not_stop_the_others(task: str, tmp_path: Path) -> None:
    """If this fails, one malformed task would cause a traceback."""
    summary = summarise(read(tmp_path, CLUSTER | {"site.yml": f"{INSTALL}  - {task}\n"}))
    assert summary.programs[0][1].hosts == ["a", "b", "c"]


def test_an_external_role_installs_the_program_it_is_named_after(tmp_path):
    """A repository that has only Galaxy roles is accepted if it lists all hosts."""
    site = "- hosts: db\n  roles: [acme.mariadb-galera]\n- hosts: lb\n  roles: [acme.haproxy]\n"
    summary = summarise(read(tmp_path, {"hosts": CLUSTER["hosts"], "site.yml": site}))
    assert summary.read == ["Galera on a, b, c (hosts)", "HAProxy on front (hosts)"]
    assert "what acme.mariadb-galera does on a, b, c (it was not found)" in summary.uncertain


def test_the_database_virtual_ip_takes_precedence(tmp_path):
    """The database does not get the virtual IP of other hosts, which are not simulated."""
    vrrp = "vrrp_instance a {{\n virtual_ipaddress {{\n 192.0.2.{}\n }}\n}}\n"
    play = "- hosts: {0}\n  tasks:\n  - template: src={0}.j2 dest=/etc/keepalived.conf\n"
    files = CLUSTER | {"web.j2": vrrp.format(8), "db.j2": vrrp.format(9)}
    files |= {"hosts": "[web]\nw1\nw2\n" + HOSTS}
    files |= {"site.yml": play.format("web") + INSTALL + play.format("db")}
    assert summarise(read(tmp_path, files)).read[-1].startswith("keepalived on a, b, c")


def test_regex_replace_keeps_its_group_references(tmp_path):
    """If this fails, a list of members would consist of control characters."""
    members = r"groups.db | map('regex_replace', '^(.*)$', '\1:4567') | join"
    template = GALERA.replace("groups.db | join", members)
    deployment = read(tmp_path, CLUSTER | {"my.cnf.j2": template})
    assert "gcomm://a:4567,b:4567,c:4567" in str(deployment.configs[0].root)


def test_a_condition_on_an_unknown_host_name_is_reported(tmp_path: Path) -> None:
    """The settings of a host that is missing from the inventory are not dropped silently."""
    condition = (
        "{% if ansible_hostname == 'prod-1' %}\nwsrep_provider_options=pc.weight=2\n{% endif %}\n"
    )
    summary = summarise(read(tmp_path, CLUSTER | {"my.cnf.j2": GALERA + condition}))
    assert "that no host is called prod-1 (a condition in my.cnf.j2)" in summary.guesses


def test_a_rescue_section_sets_hosts_up(tmp_path: Path) -> None:
    """If this fails, roles that install a program only if its check fails would install nothing."""
    block = "  - block: [{command: mysqladmin ping}]\n    rescue:\n"
    install = "    - template: src=my.cnf.j2 dest=/etc/my.cnf\n"
    summary = summarise(read(tmp_path, CLUSTER | tasks(block + install)))
    assert summary.read == ["Galera on a, b, c (hosts)"]
    assert not any("task was not found" in guess for guess in summary.guesses)


def test_a_template_may_strip_the_indentation_of_its_tags(tmp_path: Path) -> None:
    """If this fails, indented tags would shift the next line, and break the YAML of Patroni."""
    template = (
        "#jinja2: lstrip_blocks: True\nscope: shop\nname: {{ inventory_hostname }}\nbootstrap:\n"
        "  dcs:\n    loop_wait: 5\n    {% if true %}\n    ttl: 45\n    {% endif %}\n"
    )
    files = tasks("  - template: src=patroni.yml.j2 dest=/etc/patroni.yml\n")
    design = draft_yaml(read(tmp_path, files | {"patroni.yml.j2": template}))
    (line,) = (line for line in design.split("\n") if "ttl:" in line)
    assert "45s" in line and line.endswith("patroni.yml.j2:8")
