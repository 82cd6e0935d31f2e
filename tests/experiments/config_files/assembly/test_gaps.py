"""Everything that a reader skips appears on the "Guessed" line, and all input is size-limited."""

import json
import os
import resource
import subprocess
import sys
from pathlib import Path

import pytest

import sengu
from tests.support.deployments import without_lookup_guess, write
from tests.support.rendered_pairs import DOWN, PAIRS, compose_file, playbook, sentinel_file

WRITE = f"cat > /s.conf <<EOF\n{sentinel_file('$D')}sentinel resolve-hostnames yes\nEOF\n"
WRITE = WRITE.replace("redis-0", "redis-1")
UNKNOWN = '[ "$(uname)" = Linux ]'


def read(directory: Path) -> tuple[float, str, str]:
    """Return down-after-milliseconds, the guesses that are inconclusive, and all guesses."""
    spec = sengu.parse_design(sengu.draft(directory)).spec
    down_ms = next(iter(spec.sentinel.values())).down_after_milliseconds / 1e6
    uncertain = without_lookup_guess(spec.provenance.uncertain)
    return down_ms, "; ".join(uncertain), spec.provenance.summary_line


def with_script(directory: Path, script: str) -> Path:
    start = 'entrypoint: [bash, /start.sh]\n    volumes: ["./start.sh:/start.sh"]'
    compose = compose_file(start, "-").replace("bitnami/redis-sentinel", "redis")
    return write(
        directory, {"compose.yaml": compose, "start.sh": f"{script}\nexec redis-sentinel /s.conf"}
    )


@pytest.mark.parametrize(
    "script",
    [
        f"D=7000; f() {{ local D=1; }}; f\n{WRITE}",
        f"D=7000; (D=1); echo | D=2; D=3 true; X=$(D=4)\n{WRITE}",
        f"D=1; unset D; D=${{D-7000}}\n{WRITE}",
        f"f() {{ D=7000; return 1; D=1; }}; f\n{WRITE}",
        f"D=1\n{WRITE}echo sentinel down-after-milliseconds shop 7000 1>> /s.conf",
        f"S=1234567; D=${{#S}}000\n{WRITE}",
        f"D=7000\nif [ ! -f /s.conf ]; then\n{WRITE}fi",
        f"mkdir /a && chmod 700 /a && D=7000\nuntil ping a; do sleep 1; done\n{WRITE}",
        f"D=7000; if {UNKNOWN}; then OTHER=1; fi\n{WRITE}",
    ],
)
def test_a_fully_evaluated_script_is_conclusive(script: str, tmp_path: Path) -> None:
    """Variables stay in their scope, and an ordinary script gives a conclusive reading."""
    assert read(with_script(tmp_path, script))[:2] == (7000, "")


@pytest.mark.parametrize(
    ("script", "guess"),
    [
        (f"if {UNKNOWN}; then D=7000; else D=1; fi\n{WRITE}", "a condition"),
        (f"D=1; grep -q a /etc/hosts && D=7000\n{WRITE}", "a condition"),
        (f"case $(uname) in Linux) D=7000;; *) D=1;; esac\n{WRITE}", "a condition"),
        (f"f() {{ D=7000; {UNKNOWN} && return; D=1; }}; f\n{WRITE}", "a condition"),
        (f"if {UNKNOWN}; then A=7; else A=1; fi; D=$((A * 1000))\n{WRITE}", "a condition"),
        (f"D=1\n{WRITE}{UNKNOWN} && sed -i 's/shop 1/shop 7000/' /s.conf", "a condition"),
        (f"D=1\n{WRITE}{UNKNOWN} && sed -i /down-after/d /s.conf", "a condition"),
        (f"D=1\n{WRITE}sed -i '2s/1$/7000/' /s.conf", "a sed script"),
        (f"D=1\n{WRITE}perl -pi -e 's/1$/7000/' /s.conf", "perl"),
        (f"D=1\n{WRITE}python3 more.py >> /s.conf", "python3"),
        (f". /etc/defaults; D=${{D:-1}}\n{WRITE}", "a sourced file"),
        (f"A=1x; D=${{A/?x/7000}}\n{WRITE}", "${A/...}"),
        (f"declare -i D=7*1000\n{WRITE}", "declare -i"),
        (f"D=1\n{WRITE}tail -1 /etc/more >> /s.conf", "tail"),
        (f"D=1\n{WRITE}exec >> /s.conf; echo more", "exec"),
        (f'D=7; while [ "$D" != 7000 ]; do D=${{D}}0; done\n{WRITE}', "a condition"),
        (f"D=1; if {UNKNOWN}; then ((D *= 7)); ((D += 6)); fi\n{WRITE}", "a condition"),
        (f"D=$(nproc)\n{WRITE}", "a placeholder"),
    ],
)
def test_uncertain_values_in_a_script_are_reported(script: str, guess: str, tmp_path: Path) -> None:
    """A value from an uncertain branch or an unknown command is not treated as a fact."""
    assert guess in read(with_script(tmp_path, script))[1]


EDIT = "  post_tasks:\n    - {}\n"
FILE = "path: /etc/redis/sentinel.conf"
FAST = {"group_vars/all.yml": "down: 7000"}


def with_task(task: str) -> dict[str, str]:
    return playbook("1") | {"site.yml": playbook()["site.yml"] + EDIT.format(task)}


@pytest.mark.parametrize(
    ("files", "guess"),
    [
        (playbook("{{ 7 | to_millis }}"), "a placeholder"),
        (playbook("{{ 7 | to_millis | default(1) }}"), "to_millis"),
        (playbook("{{ lookup('env', 'D') | default(1, true) }}"), "lookup_env"),
        (playbook("{{ 7000 if ansible_memtotal_mb > 1 else 1 }}"), "ansible_memtotal_mb"),
        (
            playbook(tasks="- {set_fact: {down: 1}, when: ansible_processor_count > 99}") | FAST,
            "a condition",
        ),
        (playbook(tasks="- add_host: {name: c4, groups: redis}") | FAST, "add_host"),
        (playbook(play="vars_prompt: [{name: down}]") | FAST, "vars_prompt"),
        (
            playbook() | FAST | {"ansible.cfg": "[defaults]\nhash_behaviour = merge"},
            "hash_behaviour",
        ),
        (playbook() | FAST | {"group_vars/redis.yml": "down: [1"}, "not valid YAML"),
        (
            with_task(f"replace: {{{FILE}, regexp: ' 1$', replace: ' 2', after: x}}"),
            "after of replace",
        ),
        (with_task(f"{{lineinfile: {{{FILE}, line: a}}, check_mode: yes}}"), "check_mode"),
        (playbook("1\n{% include 'more.j2' ignore missing %}"), "more.j2"),
        (with_task("assemble: {src: parts, dest: /etc/redis/sentinel.conf}"), "assemble"),
        (
            with_task(f"{{lineinfile: {{{FILE}, regexp: down, state: absent}}, when: r.rc}}"),
            "a condition",
        ),
    ],
)
def test_uncertain_values_in_a_playbook_are_reported(files, guess: str, tmp_path: Path) -> None:
    """If this fails, an unknown filter, module, fact or keyword would silently change a setting."""
    assert guess in read(write(tmp_path, files))[1]


@pytest.mark.parametrize(
    "files",
    [
        playbook(tasks="- set_fact: {down: 7000}\n    - include_vars: slow.yml")
        | {"vars/slow.yml": "down: 1"},
        playbook(play="vars: {down: 1}\n  roles: [r]")
        | {"roles/r/vars/main.yml": "down: 7000", "roles/r/tasks/main.yml": ""},
        playbook()
        | {"group_vars/redis/b/c.yml": "down: 7000", "group_vars/redis/a.yml": "down: 1"},
        playbook() | FAST | {"hosts.ini": "[redis]\nc1\nc2\nc3\n[web]\nweb[1:600]\n"},
    ],
)
def test_variable_precedence_and_large_inventories(files, tmp_path: Path) -> None:
    """The variable with the highest precedence wins, and a large inventory is still read."""
    assert read(write(tmp_path, files))[:2] == (7000, "")


def test_an_oversized_inventory_names_the_limit(tmp_path: Path) -> None:
    """If this fails, the inventory would be left out as the file of another program."""
    files = playbook() | FAST | {"hosts.ini": "[redis]\nc1\nc2\n[web]\nweb[1:6000]\n"}
    assert "6,002 hosts; the limit is 5,000" in read(write(tmp_path, files))[1]

    (left_out,) = sengu.check(tmp_path).deployment.unread
    assert left_out.endswith("(the inventory has 6,002 hosts)")


def test_example_values_are_a_guess(tmp_path: Path) -> None:
    """Values from ``.env.example``, which Compose never reads, are not treated as facts."""
    write(tmp_path, {"compose.yaml": compose_file(down="${D}"), ".env.example": "D=7000"})
    down_ms, uncertain, _ = read(tmp_path)
    assert (down_ms, "example values" in uncertain) == (7000, True)


def test_the_command_for_compose_file_names_no_file(tmp_path: Path) -> None:
    """The command has no ``-f``, which overrides ``COMPOSE_FILE`` and renders another project."""
    write(tmp_path, {"compose.yaml": compose_file(down="7000"), ".env": "COMPOSE_FILE=other.yaml"})
    draft = " ".join(sengu.draft(tmp_path).split())
    assert "&& docker compose config) | sengu check -" in draft


def test_a_file_outside_the_directory_is_reported(tmp_path: Path) -> None:
    """If this fails, the result depends on a local file that the output never mentions."""
    write(tmp_path, {"local.env": f"{DOWN}=7000"})
    files = {"compose.yaml": compose_file(f"env_file: {tmp_path}/local.env", "-")}
    assert f"that {tmp_path}/local.env belongs" in read(write(tmp_path / "shop", files))[2]


def test_linked_directories(tmp_path: Path) -> None:
    """Variables behind a symlink are read, a loop does not hang, and no link is ignored."""
    root = write(tmp_path / "shop", playbook() | {"../common/all.yml": "down: 7000"})
    (root / "group_vars").symlink_to("../common")
    (root / "loop").symlink_to("..")
    assert read(root)[:2] == (7000, "")
    (root / "absolute").symlink_to(tmp_path / "common")
    assert "absolute has no settings" in read(root)[1]


@pytest.mark.parametrize("function", ["listdir", "lstat"])
def test_an_unreadable_directory_is_reported(function: str, tmp_path: Path, monkeypatch) -> None:
    """A directory with mode 000 is reported, and one with mode 644 does not end the run."""
    write(tmp_path, {"compose.yaml": compose_file(), "private/a.txt": ""})
    real = getattr(os, function)

    def denied(path, **options):  # root may read everything
        if str(path).endswith("private" if function == "listdir" else "a.txt"):
            raise PermissionError(13, "Permission denied")
        return real(path, **options)

    monkeypatch.setattr(os, function, denied)
    assert "private has no settings (permission denied)" in read(tmp_path)[1]


def test_a_very_deep_directory_is_reported(tmp_path: Path) -> None:
    """If this fails, walking it would exhaust the stack."""
    write(tmp_path, {"compose.yaml": compose_file(), "d/" * 300 + "a.txt": ""})
    assert f"{tmp_path}/d/d/d/... has no settings (nested too deeply)" in read(tmp_path)[1]


ALIASES = "a0: &a0 [x]\n" + "".join(f"a{n + 1}: &a{n + 1} [{f'*a{n}, ' * 9}]\n" for n in range(9))
DOUBLED = "{% set a = 'xx' %}" + "{% set a = a ~ a %}" * 40
VARIABLES = "group_vars/all.yml"
EXCESSIVE = [
    (VARIABLES, ALIASES + "down: *a9"),
    ("values.yaml", ALIASES),
    *(
        (VARIABLES, f'down: "{template}"')
        for template in (
            "{% for a in range(99999) %}{% for b in range(99999) %}{% endfor %}{% endfor %}1",
            "{{ ('x' * 10000000000) | length }}",
            "{{ 'x' | center(10000000000) }}",
            "{{ 'x'.ljust(10000000000) }}",
            "{{ '%9999999999s' % 1 }}",
            "{{ '{:>9999999999}'.format(1) }}",
            "{{ 9 ** 999999999 }}",
            DOUBLED + "1",
        )
    ),
]


def test_oversized_files_are_refused(tmp_path: Path) -> None:
    """If this fails, one small file in a pull request hangs a CI job or exhausts its memory."""
    for number, (name, text) in enumerate(EXCESSIVE):
        files = playbook() if name == VARIABLES else PAIRS["helm-no-is-false"].files
        write(tmp_path / str(number), files | {name: text})

    def cap() -> None:
        resource.setrlimit(resource.RLIMIT_AS, (2 * 2**30,) * 2)
        resource.setrlimit(resource.RLIMIT_CPU, (15, 15))

    program = (
        "import sys; from sengu.experiments.cli import main; "
        "print([main(['check', path]) for path in sys.argv[1:]])"
    )
    paths = [str(tmp_path / str(number)) for number in range(len(EXCESSIVE))]
    command = [sys.executable, "-c", program, *paths]
    result = subprocess.run(command, capture_output=True, text=True, preexec_fn=cap, check=True)
    assert json.loads(result.stdout.splitlines()[-1]) == [2] * len(paths)
    for path, (name, _) in zip(paths, EXCESSIVE, strict=True):
        assert f"{path}/{name}: " in result.stderr


def test_a_client_replaces_assumed_timeouts(tmp_path: Path) -> None:
    """``--set ...client=`` overrides the timeouts that the draft only assumed."""
    text = sengu.draft(write(tmp_path, {"compose.yaml": compose_file()}))
    (draft := tmp_path / "draft.yaml").write_text(text)
    use = "applications.app.stores.mymaster"

    def timeouts(*settings: str) -> tuple[int, int]:
        spec = sengu.Design.of(draft, [f"{use}.{setting}" for setting in settings]).spec
        store = spec.applications["app"].stores["mymaster"]
        return store.connect_timeout // 10**9, store.read_timeout // 10**9

    assert timeouts() == (1, 1)
    assert timeouts("client=ioredis-5") == (10, 924)
    assert timeouts("read-timeout=1s", "client=ioredis-5") == (10, 1)
