"""The printed text of each kind of fix gives the design that was simulated."""

import ast
import inspect
import pickle
import re
import sys
from pathlib import Path

import pytest

import sengu
from sengu import Design
from sengu.experiments.api.designs import draft_document
from sengu.experiments.assessment.candidates.options import list_option_blocks
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.instructions import (
    NO_TEXT,
    PACKAGES,
    find_renderer,
    list_steps,
    spell_option,
)
from sengu.experiments.config_files.base.instructions import Step, describe_risks, format_steps
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.system import ProposedChange
from sengu.models.orchestrator.system import ORCHESTRATOR, propose_raft_cluster
from tests.support.paths import ROOT
from tests.validation.advice.trial import parse_files
from tests.validation.fixes.completeness import find_omissions
from tests.validation.fixes.kinds import (
    RESULTS,
    Fix,
    is_changeable,
    list_fixes,
    name_option,
    run_round_trip,
)
from tests.validation.fixes.real import PROGRAMS, REFUSED
from tests.validation.fixes.table import find_missing, list_lines, read_table, run_real

REGENERATE = "see tests/validation/fixes/README.md"
FENCED = [
    "orchestrator.db.pre-failover-processes=power-off-old-master",
    "orchestrator.db.fencing.power-control=out-of-band",
]
NEVER_PROPOSED = {
    "galera: evs-keepalive-period",  # Every valid value is near its usual one.
    "vip-manager: dcs-type",  # Each other value needs another design.
    "vip-manager: manager-type",  # It has one value.
}


def check(fix: Fix, table: dict[str, dict[str, str]]) -> None:
    """Assert that a fix has text, that its round trip works, and that the table has both."""
    assert fix.steps, fix.kind
    assert not [step for step in fix.steps if NO_TEXT in step.text], fix.kind
    result = run_round_trip(fix)
    assert result in RESULTS, fix.kind
    assert find_omissions(fix.before.spec, fix.after.spec) == [], fix.kind
    assert fix.kind in table, REGENERATE
    assert (fix.lines, result) == (list_lines(table[fix.kind]), table[fix.kind]["round trip"])


def steps_of(design: object, *settings: str) -> tuple[Step, ...]:
    return list_steps(Design.of(design).spec, Design.of(design, settings).spec)


def test_every_option_and_proposal_is_in_the_table() -> None:
    """If this fails, a new kind of fix could be printed without its text ever being tried."""
    kinds = read_table().keys()
    blocks = list_option_blocks(Design.of(ROOT / "docs" / "reference" / "shop.yaml").spec)
    options = {
        name_option(block, name)
        for block in blocks
        for name in block.fields
        if is_changeable(block, name)
    }
    assert options - kinds == NEVER_PROPOSED, REGENERATE
    proposals = {propose.__name__ for system in SYSTEMS for propose in system.changes}
    assert proposals <= {f"propose_{kind.split()[1]}" for kind in kinds}, REGENERATE


def test_the_fixes_of_sentinel_survive_the_round_trip() -> None:
    """If this fails, a timeout of 5 s could be printed as 5, which Sentinel reads as 5 ms."""
    table = read_table()
    fixes = [fix for fix in list_fixes(["sentinel"]) if fix.kind.startswith("sentinel")]
    assert fixes
    for fix in fixes:
        check(fix, table)


@pytest.mark.slow
def test_every_kind_of_fix_survives_the_round_trip(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, an operator who follows a fix would get another design than was simulated."""
    reached, places = set(), set()

    def record(*values: object, **options: object) -> ProposedChange:
        frame = sys._getframe(1)
        reached.add((frame.f_globals["__name__"], frame.f_lineno))
        return ProposedChange(*values, **options)

    for name, module in [*sys.modules.items()]:
        if name.startswith("sengu.models.") and hasattr(module, "ProposedChange"):
            nodes = ast.walk(ast.parse(inspect.getsource(module)))
            calls = (node for node in nodes if isinstance(node, ast.Call))
            places |= {
                (name, call.lineno) for call in calls if ast.unparse(call.func) == "ProposedChange"
            }
            monkeypatch.setattr(module, "ProposedChange", record)
    fixes, table = list_fixes(), read_table()
    assert places - reached == set(), "add a design that gets this proposal to deployments.py"
    for fix in fixes:
        check(fix, table)
    assert {fix.kind for fix in fixes} == {*table}, REGENERATE


NEEDS_NO_TEXT = re.compile(
    r"-rate=|"  # A new instance takes its share of the load by itself.
    r"^hosts\.[\w-]+-\d\.site=|"  # One anti-affinity rule moves all pods.
    r"\.fences-"  # One sentence names both cases in which the script must not fence.
)


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore::UserWarning")
def test_every_setting_of_a_change_shows_in_its_text() -> None:
    """If this fails, a simulated result would rest on a setting that the operator never sees."""
    unprinted = []
    for fix in list_fixes():
        for setting in fix.change.settings:
            partial_fix = fix.omit(setting)
            is_same = partial_fix and format_steps(partial_fix.steps) == format_steps(fix.steps)
            if is_same and not NEEDS_NO_TEXT.search(setting):
                unprinted.append((fix.kind, setting))
    assert unprinted == []


@pytest.mark.slow
@pytest.mark.parametrize("program", PROGRAMS)
def test_the_real_program_takes_the_simulated_value(program: str) -> None:
    """If this fails, the real program would reject a fix, or read another value from it."""
    if missing := find_missing(program):
        pytest.skip(f"needs {', '.join(missing)}")
    results = run_real(program)
    assert results
    assert {kind: result for kind, result in results.items() if REFUSED in result} == {}


def test_no_real_program_has_refused_a_fix() -> None:
    """If this fails, the table would record a wrong text instead of preventing it."""
    assert not [kind for kind, row in read_table().items() if REFUSED in row["real program"]]


def test_a_sentence_has_the_values_of_its_lines() -> None:
    """If this fails, a sentence could name an option with a value in another unit."""
    for row in read_table().values():
        for name, value in re.findall(
            r"([\w.-]+)(?: to |[ =]|: )(\d\w*(?: s\b)?)", row["sentence"]
        ):
            lines = [line for line in list_lines(row) if re.search(rf"(?<![\w-]){name}\b", line)]
            assert all(re.search(rf"\b{value}\b", line) for line in lines), row["sentence"]


@pytest.mark.parametrize(
    ("path", "value", "spelled"),
    [
        ("sentinel.shop.down-after-milliseconds", "5s", "down-after-milliseconds 5000"),
        ("patroni.shop.loop-wait", "5s", "loop_wait 5"),
        ("haproxy.lb.listen.db.inter", "1min", "inter 60s"),
        ("galera.db.evs-suspect-timeout", "1500ms", "evs.suspect_timeout PT1.5S"),
        ("patroni.shop.ttl", "20500ms", "the ttl of 20.5 seconds"),
    ],
)
def test_an_option_is_spelled_for_its_program(path: str, value: str, spelled: str) -> None:
    """If this fails, `tune` would print a value that the program misreads."""
    assert spell_option(path.split("."), value) == spelled


def test_no_fix_has_a_procedure() -> None:
    """If this fails, an operator would run steps on a live cluster that nobody has tried."""
    tested = re.compile(r"redis-cli (-h \S+ )?-p (\d+|PORT) (CONFIG SET|sentinel set) ")
    programs = re.compile(r"(redis-cli|mysql|patronictl|etcdctl|consul|garbd|systemctl) ")
    for kind, row in read_table().items():
        assert all(tested.match(line) for line in list_lines(row) if programs.match(line)), kind
        assert not re.search(r"\b(then|one at a time|stop all)\b", row["text"]), kind
        assert not re.search(r"SET GLOBAL|SET PERSIST|needs \w+ reload", row["text"]), kind


@pytest.mark.parametrize(
    ("kind", "words"),
    [
        ("mysql: gtid-mode", "skip rows"),
        ("patroni: watchdog (watchdog)", "the healthy primary demotes itself"),
        ("patroni: watchdog (watchdog)", "restart of Patroni, in pause mode"),
        ("mysql: read-only", "never set read_only on the running master"),
        ("orchestrator: recover-non-writeable-master", "despite the filters.*PostFailover"),
        ("mysqlfailover: forced_restart", "End the old daemon with SIGKILL"),
        ("mysqlfailover: force (daemon", "End the old daemon with SIGKILL"),
        ("mysql: orchestrator", "API listens on all addresses"),
        ("mysqlfailover: hooks (read-only", "clean restart of the master, an operator must"),
        ("mysqlfailover: hooks (read-only", "alert when the tool exits"),
        ("mysqlfailover: hooks (restart)", "alert when the tool exits"),
        ("redis: append_only", "starts empty"),
        ("orchestrator: hooks (pre-failover-processes", "graceful-master-takeover"),
        ("orchestrator: hooks (pre-failover-processes", "NoWriteableMasterStructureWarning"),
        ("group_replication: voter_move", "MySQL Router ignores"),
    ],
)
def test_a_dangerous_fix_has_its_warning(kind: str, words: str) -> None:
    """If this fails, following a fix could stop a healthy cluster without any notice."""
    texts = [row["text"] for name, row in read_table().items() if name.startswith(kind)]
    assert texts
    assert all(re.search(f"^# warning: .*{words}", text, re.MULTILINE) for text in texts)


def format_for_files(files: dict[str, str], *settings: str) -> list[str]:
    deployment = Deployment(parse_files(files))
    before = Design(draft_document(deployment, "files", "files"))
    return format_steps(list_steps(before.spec, Design.of(before, settings).spec, deployment))


def test_a_sentinel_command_has_the_port_password_and_name_of_its_file() -> None:
    """If this fails, the command would be refused, or a host's name would be run by the shell."""
    text = (
        "port 26380\nbind 192.0.2.1\nrequirepass secret\n"
        "sentinel monitor prod:cache 192.0.2.1 6380 2\n"
        "sentinel known-sentinel prod:cache s3;x 26381 abc\n"
    )
    lines = format_for_files(
        {"sentinel.conf": text}, "sentinel.prod-cache.down-after-milliseconds=5s"
    )
    command = "--askpass sentinel set prod:cache down-after-milliseconds 5000"
    assert [line for line in lines if not line.startswith("#")] == [
        "sentinel down-after-milliseconds prod:cache 5000",
        f"redis-cli -h 's3;x' -p 26381 {command}",
        f"redis-cli -h 192.0.2.1 -p 26380 {command}",
    ]
    assert "secret" not in "".join(lines)


def test_a_redis_command_needs_the_servers_file() -> None:
    """If this fails, the command would get NOAUTH, or change another Redis on port 6379."""
    common = "port 6380\nrequirepass secret\n"
    files = {
        "r1/redis.conf": f"bind 127.0.0.1 192.0.2.1\n{common}min-slaves-to-write 0\n",
        "r2/redis.conf": f"bind 192.0.2.2\n{common}replicaof 192.0.2.1 6380\n",
    }
    lines = format_for_files(files, "redis.redis.min-replicas-to-write=1")
    assert "in r1/redis.conf:4 and r2/redis.conf," in lines[1]
    assert "redis-cli -h 192.0.2.1 -p 6380 --askpass CONFIG SET min-replicas-to-write 1" in lines
    steps = steps_of("deck-redis", "redis.foo.min-replicas-to-write=1")
    assert [*step.lines for step in steps] == [
        "min-slaves-to-write 1",
        "redis-cli -p PORT CONFIG SET min-slaves-to-write 1",
    ]


def test_a_setting_also_applies_to_the_server_that_its_fix_adds() -> None:
    """If this fails, the new replica would accept writes alone once it is the master."""
    files = {
        "r1/redis.conf": "bind 192.0.2.1\nappendonly yes\n",
        "r2/redis.conf": "bind 192.0.2.2\nappendonly yes\nreplicaof 192.0.2.1 6379\n",
    }
    spec = Design(draft_document(Deployment(parse_files(files)), "files", "files")).spec
    (replica,) = spec.redis["redis"].replicas
    lines = format_for_files(
        files,
        f"hosts.arb={{site: {spec.hosts[replica].site}}}",
        f"redis.redis.replicas=[{replica}, arb]",
        "redis.redis.min-replicas-to-write=1",
    )
    assert "# Redis on arb needs it too" in "".join(lines)
    assert "# warning: the new replica must be in sync first" in "".join(lines)


MONITOR = "port 26379\nsentinel monitor shop 192.0.2.1 6379 2\n"


@pytest.mark.parametrize(
    ("more", "setting", "place", "replaces"),
    [
        ("", "failover-timeout=30s", " after line 2", False),
        ("sentinel failover-timeout shop 9000\n", "failover-timeout=30s", ":3", True),
        ("", "quorum=3", ":2", True),
    ],
)
def test_an_insertion_is_no_replacement(
    more: str, setting: str, place: str, replaces: bool
) -> None:
    """If this fails, an operator would replace the monitor line, and Sentinel would not start."""
    heading = format_for_files({"sentinel.conf": MONITOR + more}, f"sentinel.shop.{setting}")[0]
    assert heading.startswith(f"# in sentinel.conf{place}")
    assert ("in place of" in heading) == replaces


def test_every_hint_has_its_evidence() -> None:
    """If this fails, a fix could offer a shortcut that nobody has tried."""
    evidence = (ROOT / "tests/validation/fixes/README.md").read_text(encoding="utf-8")
    for block in PACKAGES:
        assert f"| {find_renderer(block).activation} |" in evidence


def test_a_value_in_patronis_own_file_is_changed_there() -> None:
    """If this fails, the fix would go to the DCS, which the file overrides."""
    local = 'postgresql:\n  parameters:\n    synchronous_commit: "off"\n'
    common = f"scope: shop\nbootstrap: {{dcs: {{ttl: 30}}}}\n{local}"
    files = {f"{name}/patroni.yml": f"name: {name}\n{common}" for name in ("db1", "db2")}
    heading, *lines = format_for_files(files, "postgresql.shop.synchronous-commit=on")
    assert heading.startswith("# in db1/patroni.yml:6 and db2/patroni.yml:6,")
    assert lines == ["postgresql:", "  parameters:", '    synchronous_commit: "on"']
    assert "dynamic configuration" in format_for_files(files, "patroni.shop.ttl=40s")[0]


def test_consul_is_edited_in_the_file_and_format_that_decide() -> None:
    """If this fails, the line would not parse, or a later file would override it."""
    files = {
        "consul.hcl": 'server = true\nbootstrap_expect = 3\ndata_dir = "/data"\n',
        "dns.hcl": "dns_config {\n  allow_stale = false\n}\n",
    }
    heading, *lines = format_for_files(files, "consul.dns-config.allow-stale=yes")
    assert heading.startswith("# in dns.hcl:2 ")
    assert lines == ["dns_config {", "  allow_stale = true", "}"]


@pytest.mark.parametrize(
    ("design", "settings", "words"),
    [
        ("deck-full", ["consul.dns-config.allow-stale=yes"], "before 1.2.3"),
        ("mysql-orchestrator", FENCED, "with its controller"),
        ("patroni-3-sites", ["etcd.election-timeout=500ms"], "starts an election"),
    ],
)
def test_a_fix_names_the_omission_that_its_result_rests_on(
    design: str, settings: list[str], words: str
) -> None:
    """If this fails, a fix would promise what the model cannot know."""
    assert words in describe_risks(steps_of(design, *settings))


def test_haproxy_needs_a_restart() -> None:
    """If this fails, pooled connections would stay with an old process, which runs no checks."""
    (step,) = steps_of("patroni-haproxy", "haproxy.local.retries=5")
    assert "needs a restart" in step.text


def test_a_drafted_design_keeps_its_files_but_not_in_a_pickle(tmp_path: Path) -> None:
    """If this fails, fixes would ignore the files, or the design could not go to a worker."""
    (tmp_path / "sentinel.conf").write_text("sentinel monitor shop 192.0.2.1 6379 2\n")
    design = Design.of(tmp_path).set("sentinel.shop.quorum", 3)
    assert design.deployment is not None
    assert pickle.loads(pickle.dumps(design)).deployment is None


def test_a_shorter_timeout_states_the_harm_that_is_not_simulated() -> None:
    """If this fails, a fix would look free although it cuts slow queries."""
    shorter, longer = (
        steps_of("patroni-haproxy", f"haproxy.local.timeout-server={value}")
        for value in ("5s", "2h")
    )
    assert shorter[-1].text.startswith("not simulated: a query that takes 5s")
    assert [step.lines for step in longer] == [("timeout server 2h",)]


def test_only_comments_are_wrapped() -> None:
    """If this fails, a narrow terminal would split a command, or turn a comment into one."""
    command = "redis-cli -p 26379 sentinel set shop down-after-milliseconds 5000"
    lines = format_steps([Step("on the host of each Sentinel", (command,))], columns=20)
    assert lines == ["# on the host of", "# each Sentinel:", command]


TWO_SITES = {
    "hosts": {"a": "east", "b": "west", "c": "west"},
    "redis": {"shop": ["a", "b"]},
    "sentinel": {"shop": ["a", "b", "c"]},
    "applications": {"web": {"instances": ["a", "b"], "stores": ["shop"]}},
}


def lines_of(design: object, *settings: str) -> list[str]:
    return [*step.lines for step in steps_of(design, *settings)]


def test_a_readiness_check_has_its_whole_backend() -> None:
    """If this fails, HAProxy would not request the page, or answer 503 during every failover."""
    checked = [
        "backend BACKEND",
        "    option httpchk GET /ready",
        "    timeout check 2s",
        "    server web1 ADDRESS_A:PORT check inter 2s fall 3 rise 2",
        "    server web2 ADDRESS_B:PORT check inter 2s fall 3 rise 2",
        "http-check send meth GET uri /ready ver HTTP/1.1 hdr Host HOST_NAME",
    ]
    validation = "haproxy -c -f /etc/haproxy/haproxy.cfg"
    assert lines_of(TWO_SITES, "applications.web.readiness-check={}") == [*checked, validation]
    assert lines_of(TWO_SITES, "applications.web.readiness-check={fail-open: yes}") == [
        *checked,
        "backend BACKEND-any",
        "    option tcp-check",
        "    server web1 ADDRESS_A:PORT check",
        "    server web2 ADDRESS_B:PORT check",
        "use_backend BACKEND-any if { nbsrv(BACKEND) eq 0 }",
        validation,
    ]


@pytest.mark.parametrize("line", ["option httpchk", "http-check", "tcp-check", "timeout check"])
def test_a_readiness_check_names_the_old_lines_to_remove(line: str) -> None:
    """If this fails, an older check would stay, and HAProxy would never request the new page."""
    _, _, backend, _, _ = steps_of(TWO_SITES, "applications.web.readiness-check={}")
    assert re.search(f"Remove [^.]*{line}", backend.text)


def test_the_registration_is_repeated_on_a_consul_that_listens_on_loopback() -> None:
    """If this fails, the hook would be refused by every server, or the API would be opened."""
    spec = Design.of("deck-full").spec
    (monitor,) = spec.mysqlfailover
    steps = steps_of("deck-full", f"mysqlfailover.{monitor}.register-retry=5s")
    keys, loop = (step for step in steps if step.lines)

    assert " on consul01, consul02," in keys.text
    assert keys.lines[0].startswith('command="/usr/local/bin/register-master-once",no-port-forw')
    logins = re.findall(r" ssh .* USER@(\w+)", "\n".join(loop.lines))
    assert logins == ["ADDRESS_CONSUL01", "ADDRESS_CONSUL02"]
    assert any(step.text.startswith("do not open Consul's API") for step in steps)


def test_a_design_gets_the_commands_of_sentinel() -> None:
    """If this fails, an operator would guess the word order, and get "No such master"."""
    settings = ("sentinel.shop.down-after-milliseconds=5s", "sentinel.shop.quorum=3")
    assert {*lines_of(TWO_SITES, *settings)} >= {
        "redis-cli -p 26379 sentinel set shop down-after-milliseconds 5000",
        "redis-cli -p 26379 sentinel set shop quorum 3",
    }


def test_a_new_resolver_hides_no_other_setting() -> None:
    """If this fails, a step that also sets a timeout would print only the resolver."""
    use = "applications.web.stores.shop"
    before = Design.of(TWO_SITES, [f"{use}={{resolver: fixed, client: redis-py}}"])
    text = "\n".join(
        format_steps(steps_of(before, f"{use}.resolver=sentinel", f"{use}.read-timeout=7s"))
    )
    assert "Sentinel mode" in text
    assert "socket_timeout=7" in text
    assert "read-only error" not in text


def test_redis_writes_its_first_aof_before_the_file_names_it() -> None:
    """If this fails, an operator who keeps to the order could restart a server without its data."""
    assert lines_of(TWO_SITES, "redis.shop.appendonly=yes") == [
        "redis-cli -p PORT CONFIG SET appendonly yes",
        "appendonly yes",
    ]


@pytest.mark.parametrize(
    ("kind", "words"),
    [
        ("haproxy: writer_check (check, uri)", "\nhttp-check connect port 9200\n"),
        ("haproxy: session_shutdown", "directly above the first server line"),
        (
            "mysqlfailover: hooks (exec-before",
            "\n--exec-before=/usr/local/bin/power-off-old-master",
        ),
        ("mysqlfailover: hooks (exec-before", "one command, without a shell"),
        (
            "mysqlfailover: hooks (exec-before",
            "end it with SIGKILL, delete any pid file (--pidfile, or else failover_daemon.pid",
        ),
        ("mysqlfailover: tcp_timeouts", "\nsysctl -p /etc/sysctl.d/90-mysqlfailover.conf"),
        ("galera: rejoining", "After a clean shutdown of all nodes, an operator must bootstrap"),
    ],
)
def test_a_step_says_how_it_takes_effect(kind: str, words: str) -> None:
    """If this fails, a step that is followed word for word would have no effect, or do harm."""
    texts = [row["text"] for name, row in read_table().items() if name.startswith(kind)]
    assert texts
    assert all(words in text for text in texts)


def test_a_readiness_check_keeps_its_host_header_and_drops_track() -> None:
    """If this fails, a virtual host would fail every check, or HAProxy would refuse its file."""
    _, _, backend, host, _ = steps_of(TWO_SITES, "applications.web.readiness-check={}")
    assert re.search("Remove [^.]*track", backend.text)
    assert host.lines == ("http-check send meth GET uri /ready ver HTTP/1.1 hdr Host HOST_NAME",)


def test_added_orchestrators_form_a_raft_cluster(tmp_path: Path) -> None:
    """If this fails, three independent Orchestrators could each fail the source over."""
    file = tmp_path / "orchestrator.conf.json"
    file.write_text('{"BackendDB": "sqlite", "RecoverMasterClusterFilters": ["*"]}')
    before = sengu.parse_design(sengu.draft(file))
    (change,) = propose_raft_cluster(before.spec, ORCHESTRATOR)
    after = Design.of(before, change.settings).spec
    text = " ".join(step.text for step in list_steps(before.spec, after))

    assert not before.spec.orchestrator["mysql"].raft_enabled
    assert after.orchestrator["mysql"].raft_enabled
    assert all(word in text for word in ('"RaftEnabled": true', "RaftBind", "RaftNodes"))


@pytest.mark.parametrize(("raft", "backend"), [("yes", "its own backend"), ("no", "share one")])
def test_orchestrators_share_a_backend_only_without_raft(raft: str, backend: str) -> None:
    """If this fails, added nodes would elect no common leader."""
    design = {
        "hosts": dict.fromkeys("abc", "east"),
        "mysql": {"db": ["a", "b"]},
        "orchestrator": {"db": {"hosts": ["c"], "raft-enabled": raft}},
        "applications": {"web": {"instances": ["c"], "stores": ["db"]}},
    }
    steps = steps_of(design, "orchestrator.db.hosts=[a, b, c]")
    (election,) = (step for step in steps if "backend" in step.text)
    assert backend in election.text


def test_cloudnative_pg_is_told_to_require_its_zones() -> None:
    """If this fails, the operator would only prefer other zones, or there is no rule to edit."""
    lines = read_table()["postgresql: replica (site)"]["text"]
    assert "podAntiAffinityType: required" in lines
