"""The name servers that a client's host really asks, and the instances that a template lists."""

import json
from pathlib import Path

import pytest

import sengu
from tests.support.deployments import design_of, rules, write

SINGLE = "single-name-server"
SHARED = "consul-among-other-resolvers"
CRITICAL = "template-lists-critical"

N1, N2, N3 = SERVERS = ("192.0.2.11", "192.0.2.12", "192.0.2.13")
WEB = "192.0.2.21"
OFFICE = "192.0.2.53"
URL = "REDIS_URL=redis://cache.service.consul/0?socket_timeout=2&socket_connect_timeout=2\n"

MASQ = "web1/etc/dnsmasq.d/consul"
RESOLV = "web1/etc/resolv.conf"
RESOLVED = "web1/etc/systemd/resolved.conf"
DROP_IN = "web1/etc/systemd/resolved.conf.d/consul.conf"
TEMPLATE = "web1/etc/hosts.ctmpl"
GENERATOR = "web1/etc/consul-template.hcl"
UNIT = "web1/etc/systemd/system/consul-template.service"

LOOP = "{{range service %s}}{{.Address}} cache.service.consul\n{{end}}\n"
ANY = LOOP % '"cache|any"'
OWN_AGENT = '{"data_dir": "/c", "bind_addr": "%s", "client_addr": "0.0.0.0"}'
AGENT = {"web1/etc/consul.d/agent.json": OWN_AGENT % WEB}


def cluster() -> dict[str, str]:
    files = {}
    check = {"script": "redis-cli role | grep -q master || exit 2", "interval": "5s"}
    for number, address in enumerate(SERVERS, 1):
        agent = {"node_name": f"n{number}", "server": True, "bind_addr": address}
        agent |= {"client_addr": "0.0.0.0", "service": {"name": "cache", "check": check}}
        role = f"replicaof {N1} 6379\n" if number > 1 else ""
        files[f"n{number}/consul.d/agent.json"] = json.dumps(agent)
        files[f"n{number}/redis.conf"] = f"bind {address}\nappendonly yes\n{role}"
        files[f"n{number}/sentinel.conf"] = f"bind {address}\nsentinel monitor cache {N1} 6379 2\n"
    return files


def forward(*addresses: str) -> str:
    return "".join(f"server=/consul/{address}#8600\n" for address in addresses)


def resolved(*lists: str) -> str:
    lines = "".join(f"DNS={servers}\n" for servers in lists)
    return f"# See resolved.conf(5).\n\n[Resolve]\n{lines}Domains=~consul\n"


def generator(address: str) -> dict[str, str]:
    template = 'template {\n source = "/etc/hosts.ctmpl"\n destination = "/etc/hosts"\n}\n'
    consul = f'consul {{\n address = "{address}"\n}}\n' if address else ""
    return {GENERATOR: consul + template, TEMPLATE: LOOP % '"cache"'}


def unit(options: str = "", variables: str = "") -> dict[str, str]:
    start = f"ExecStart=/usr/bin/consul-template -config /etc/consul-template.hcl {options}"
    return {UNIT: f"[Service]\nEnvironment={variables}\n{start}\n"}


def read(directory: Path, files: dict[str, str]) -> tuple[set[str], bool]:
    """Return the findings of these rules, and whether the draft has a decisive guess."""
    write(directory, cluster() | {"web1/app.env": URL} | files)
    decisive = design_of(directory).provenance.decisive
    return rules(directory) & {SINGLE, SHARED, CRITICAL}, bool(decisive)


@pytest.mark.parametrize(
    "files",
    [
        {MASQ: forward(N1)},
        {MASQ: forward(N2)} | AGENT,
        {MASQ: forward("n1")},
        {MASQ: f"server = /consul/{N1}#8600\n"},
        {MASQ: forward(N1, N1) + f"server={OFFICE}\n"},
        {MASQ: f"no-resolv\nserver={N1}#8600\n"},
        {MASQ: forward("127.0.0.1") + f"server=/service.consul/{N1}#8600\n"},
        {MASQ: forward(N1), RESOLV: "nameserver 127.0.0.1\nnameserver 8.8.8.8\n"},
        {MASQ: f"listen-address={WEB}\n{forward(N1)}", RESOLV: f"nameserver {WEB}\n"},
        {MASQ: forward("127.0.0.1"), RESOLV: f"nameserver {N1}\n"},
        {MASQ: forward(N1), DROP_IN: resolved("127.0.0.1")},
        {"web1/dnsmasq.conf": forward(N1)},
        {"dnsmasq.conf": forward(N1), "web2/app.env": URL},
        {"n2/app.env": URL, "n2/dnsmasq.d/consul": forward(N1)},
        {RESOLV: f"; ours\r\nsearch lan\r\nnameserver\t{N1} # consul\r\noptions timeout:1\r\n"},
        {"web1/resolv.conf": f"nameserver {N1}\n#nameserver {N2}\nnameserver 1.1.1.1\n"},
        {RESOLV: f"nameserver {N2}\nnameserver {N3}\n"}
        | {f"{host}/dnsmasq.d/consul": forward(N1) for host in ("n2", "n3")},
        {RESOLVED: resolved(f"{N1}:8600")},
        {RESOLV: "nameserver 127.0.0.53\n", DROP_IN: resolved(f"{N1}:8600%eth0#consul")},
        {RESOLVED: resolved("127.0.0.1:8600"), DROP_IN: resolved("", f"{N1}:8600")},
        generator(f"{N1}:8500"),
        generator("https://n2:8501") | AGENT,
        generator("n1.node.consul:8500"),
        {GENERATOR: f'consul = "{N1}:8500"\ntemplate {{\n source = "a"\n}}\n'},
        generator("127.0.0.1:8500") | unit(f"-consul-addr={N1}:8500"),
        generator("") | unit(variables=f'"CONSUL_HTTP_ADDR=http://{N1}:8500"'),
    ],
)
def test_one_other_host_is_a_single_point_of_failure(tmp_path: Path, files: dict[str, str]) -> None:
    """If this fails, clients that cannot outlive one host "survive the loss of any host"."""
    assert read(tmp_path, files) == ({SINGLE}, True)


@pytest.mark.parametrize(
    "files",
    [
        {MASQ: forward("127.0.0.1") + f"server={N1}\n"},
        {MASQ: forward("::1")},
        {MASQ: forward(WEB)} | AGENT,
        {MASQ: forward(WEB)},
        {MASQ: forward("web1")},
        {MASQ: forward("172.17.0.1")} | AGENT,
        {MASQ: forward("169.254.1.1")} | AGENT,
        {MASQ: forward("10.255.255.1")} | AGENT,
        {MASQ: forward("{{ consul_address }}")},
        {MASQ: forward(*SERVERS)},
        {MASQ: forward(N1, "127.0.0.1")},
        {MASQ: f"strict-order\nserver=127.0.0.1#8600\nserver={OFFICE}\n"},
        {MASQ: forward("127.0.0.1"), RESOLV: f"nameserver 127.0.0.1\nnameserver {OFFICE}\n"},
        {MASQ: forward(N1), "web1/app.env": f"REDIS_URL=redis+sentinel://{N1},{N2},{N3}/cache\n"},
        {MASQ: forward(N1)} | generator("127.0.0.1:8500"),
        {"n1/app.env": URL, "n1/dnsmasq.d/consul": forward(N1)},
        {"n2/etc/resolv.conf": f"nameserver {N1}\n"},
        {"ops/consul.d/agent.json": OWN_AGENT % "192.0.2.9", "web2/app.env": URL}
        | {"ops/dnsmasq.conf": forward("192.0.2.9")},
        {RESOLV: f"nameserver {N1}\nnameserver {N2}\n"},
        {RESOLV: f"nameserver {OFFICE}\n"},
        {RESOLV: f"nameserver {N1}\nnameserver {OFFICE}\n"},
        {DROP_IN: resolved("127.0.0.1:8600 [::1]:8600") + "FallbackDNS=8.8.8.8\n"},
        {RESOLVED: resolved(OFFICE), DROP_IN: resolved("", "127.0.0.1:8600")},
        {RESOLVED: resolved("127.0.0.1:8600"), f"{DROP_IN}.disabled": resolved(OFFICE)},
        {DROP_IN: resolved("127.0.0.1:8600")}
        | {DROP_IN.replace("etc", "usr/lib"): resolved(OFFICE)},
        {RESOLVED: resolved(f"{N1} {N2}"), "n1/dnsmasq.d/consul": forward("127.0.0.1")},
        generator(""),
        generator("localhost:8500"),
        generator("web1.example.com:8500"),
        generator(f"{WEB}:8500") | AGENT,
        generator("unix:///run/consul/http.sock"),
        generator("consul.service.consul:8500"),
        generator("consul.example.com:8500"),
        generator("host.docker.internal:8500"),
        generator(f"{N1}:8500") | unit("-consul-addr 127.0.0.1:8500"),
    ],
)
def test_a_local_or_redundant_path_is_no_finding(tmp_path: Path, files: dict[str, str]) -> None:
    """If this fails, a deployment that follows Consul's manual fails the check."""
    assert read(tmp_path, files) == (set(), False)


def test_an_unknown_address_is_a_guess(tmp_path: Path) -> None:
    """If this fails, the only name server is assumed to be a virtual IP without a word."""
    read(tmp_path, {MASQ: forward("192.0.2.99")})
    guess = "that 192.0.2.99 (consul:1) is local or never fails"
    assert guess in design_of(tmp_path).provenance.guessed


def test_a_file_of_no_certain_host_is_inconclusive(tmp_path: Path) -> None:
    """If this fails, one directory with all files gets a false warning, or a false all-clear."""
    files = {name.replace("/", "-"): text for name, text in cluster().items()}
    write(tmp_path, files | {"app.env": URL, "dnsmasq.conf": forward(N1)})

    assert SINGLE not in rules(tmp_path)
    assert f"that only the host {N1} itself uses dnsmasq.conf:1" in (
        design_of(tmp_path).provenance.decisive
    )


@pytest.mark.parametrize(
    ("hosts", "address", "is_single"),
    [
        ("n1", N1, False),
        ("n2", N1, True),
        ("all", N1, True),
        ("n2", "{{ ansible_host }}", False),
        ("all", "{{ ansible_host }}", False),
    ],
)
@pytest.mark.parametrize(
    ("path", "text"),
    [
        ("dnsmasq.d/consul", forward("%s")),
        ("resolv.conf", "nameserver %s\n"),
        ("systemd/system/consul-template.service", unit("-consul-addr=%s:8500")[UNIT]),
    ],
)
def test_ansible_decides_whose_file_it_is(
    tmp_path: Path, path: str, text: str, *, hosts: str, address: str, is_single: bool
) -> None:
    """If this fails, a role that runs only on the agent's own host gets the warning."""
    inventory = "".join(f"n{n} ansible_host={address}\n" for n, address in enumerate(SERVERS, 1))
    agent = {"node_name": "{{ inventory_hostname }}", "bind_addr": "{{ ansible_host }}"}
    files = {
        "inventory": f"[consul]\n{inventory}",
        "site.yml": f"- hosts: all\n  roles: [consul]\n- hosts: {hosts}\n  roles: [dns]\n",
        "roles/consul/tasks/main.yml": "- template: {src: a.j2, dest: /etc/consul.d/a.json}",
        "roles/consul/templates/a.j2": json.dumps(agent | {"server": True, "data_dir": "/c"}),
        "roles/dns/tasks/main.yml": f"- template: {{src: b.j2, dest: /etc/{path}}}",
        "roles/dns/templates/b.j2": text % address,
        "app.env": URL,
    }
    assert (SINGLE in rules(write(tmp_path, files))) == is_single


@pytest.mark.parametrize(("agent", "is_single"), [("sidecar", False), ("consul1", True)])
def test_a_sidecar_is_local(tmp_path: Path, agent: str, is_single: bool) -> None:
    """If this fails, a sidecar counts as another host, or a server in a container does not."""
    join = "-retry-join consul1 -retry-join consul2 -retry-join consul3"
    server = {"image": "consul:1.15", "command": f"agent -server -bootstrap-expect 3 {join}"}
    services = {f"consul{number}": server for number in (1, 2, 3)}
    services["sidecar"] = {"image": "consul:1.15", "command": f"agent {join}"}
    files = {"compose.yaml": json.dumps({"services": services}, indent=1)}

    write(tmp_path, files | generator(f"{agent}:8500"))
    assert (SINGLE in rules(tmp_path)) == is_single


@pytest.mark.parametrize(
    "files",
    [
        {MASQ: f"no-resolv\nserver=127.0.0.1#8600\nserver={OFFICE}\n"},
        {MASQ: "server=127.0.0.1#8600\n", "web1/etc/dnsmasq.conf": "all-servers\nserver=8.8.8.8\n"},
        {MASQ: "server=127.0.0.1#8600\n", RESOLV: f"nameserver 127.0.0.1\nnameserver {OFFICE}\n"},
        {MASQ: forward("127.0.0.1") + "server=/consul/8.8.8.8\n"},
        {RESOLVED: resolved(f"127.0.0.1:8600 {OFFICE}")},
        {RESOLVED: resolved(OFFICE, "[::1]:8600")},
        {RESOLVED: resolved("127.0.0.1 1.1.1.1#cloudflare-dns.com")},
        {RESOLVED: resolved(OFFICE), DROP_IN: resolved("127.0.0.1:8600")},
        {RESOLVED: f"[Resolve]\nDNS=127.0.0.1 {OFFICE}\n", MASQ: forward("127.0.0.1")},
        {RESOLV: "nameserver 127.0.0.53\n", DROP_IN: resolved(f"127.0.0.1:8600 {OFFICE}")},
    ],
)
def test_another_resolver_may_get_consuls_queries(tmp_path: Path, files: dict[str, str]) -> None:
    """If this fails, a host whose lookups break after one restart of its agent passes the check."""
    assert read(tmp_path, files | AGENT) == ({SHARED}, False)


def test_resolver_files_are_read_only_for_consul(tmp_path: Path) -> None:
    """If this fails, the copies of ``/etc`` change the draft of a deployment without Consul."""
    files = {name: text for name, text in cluster().items() if "consul" not in name}
    without = design_of(write(tmp_path, files))

    write(tmp_path, {RESOLV: f"nameserver {N1}\n", RESOLVED: resolved(N1)})
    assert design_of(tmp_path).hosts == without.hosts
    assert len(sengu.check(tmp_path).deployment.unread) == 2


@pytest.mark.parametrize(
    ("template", "admits_critical"),
    [
        (LOOP % '"cache" "any"', True),
        (LOOP % '"cache|any"', True),
        (LOOP % '"cache" `any`', True),
        (LOOP % '"master.cache@dc1~_agent|passing,critical"', True),
        (LOOP % '"cache"  "passing, warning, critical" -', True),
        (
            '{{range services}}{{range service .Name "any"}}\n{{.Address}} {{.Name}}{{end}}{{end}}',
            True,
        ),
        ('{{range service "cache|any"}}{{.Address}} {{ .Node }} cache\n{{end}}', True),
        ('{{range service "cache|any"}}{{.Address}} {{ .Node }} {{.Node}}.lan{{end}}', False),
        (LOOP % '"cache" "passing,warning"', False),
        (LOOP % '"cache|passing"', False),
        (LOOP % '"critical.cache"', False),
        (LOOP % '"any"', False),
    ],
)
def test_a_filter_may_admit_dead_servers(
    tmp_path: Path, template: str, admits_critical: bool
) -> None:
    """If this fails, a hosts file that keeps the dead master first is simulated as following it."""
    expected = ({CRITICAL}, True) if admits_critical else (set(), False)
    assert read(tmp_path, generator("") | {TEMPLATE: template}) == expected


@pytest.mark.parametrize("contents", [json.dumps(ANY), f"<<EOF\n{ANY}EOF"])
def test_an_inline_template_has_a_filter_too(tmp_path: Path, contents: str) -> None:
    """If this fails, the filter is found only in a file of its own."""
    files = {GENERATOR: f'template {{\n destination = "/etc/hosts"\n contents = {contents}\n}}\n'}
    assert read(tmp_path, files) == ({CRITICAL}, True)


LOCAL = "nameserver 127.0.0.1\n"
OTHER = f"nameserver {OFFICE}\n"


@pytest.mark.parametrize(
    "files",
    [
        {RESOLV: OTHER + LOCAL},
        {RESOLV: OTHER * 3 + LOCAL},
        {RESOLV: f"{LOCAL}{OTHER}options timeout:1 rotate\noptions ndots:2\n"},
        {MASQ: f"strict-order\nserver={OFFICE}\nserver=127.0.0.1#8600\n"},
    ],
)
def test_another_resolver_may_answer_first(tmp_path: Path, files: dict[str, str]) -> None:
    """If this fails, clients that never reach Consul pass the check."""
    assert read(tmp_path, {MASQ: forward("127.0.0.1")} | files) == ({SHARED}, True)


def test_rotating_among_consul_servers_is_harmless(tmp_path: Path) -> None:
    """If this fails, ``options rotate`` is reported although every server knows the names."""
    files = {MASQ: forward("127.0.0.1"), RESOLV: f"{LOCAL}nameserver {N1}\noptions rotate\n"}
    assert read(tmp_path, files) == (set(), False)


@pytest.mark.parametrize(
    "loop",
    [
        '{{range $s := service "cache" "any"}}{{$s.Address}}',
        '{{ range $i, $s := service "cache|any" }}\n{{ $s.Address }}',
        '{{with service "cache" "any"}}{{range .}}{{.Address}}',
        '{{$all := service "cache" "any"}}{{range $all}}{{.Address}}',
    ],
)
def test_a_loop_may_use_variables(tmp_path: Path, loop: str) -> None:
    """If this fails, the spelling of a loop hides its filter."""
    template = {TEMPLATE: loop + " cache.service.consul\n{{end}}\n"}
    assert read(tmp_path, generator("") | template) == ({CRITICAL}, True)
