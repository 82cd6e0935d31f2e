"""The static shell evaluator agrees with a real shell, and terminates quickly on any input."""

import shutil
import subprocess

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from sengu.experiments.config_files.assembly.text import read_text_or_empty
from sengu.experiments.config_files.base.shell.files import Files, join_lines, lines_at
from sengu.experiments.config_files.base.shell.interpreter import Shell
from sengu.experiments.spec.errors import Mark

WRITE_OUT = [
    'echo "port ${PORT:-6379} $ROLE" > out',
    "for p in {7001..7003} $(seq 2 2 4); do echo n$p:$((p + 1)) >> out; done",
    "cat > out <<EOF\nrole $ROLE\n  nested ${ROLE%ca} \\$kept\nEOF",
    "cat <<-'EOF' | tee out >/dev/null\n\t$ROLE\nEOF",
    'L=(a b); L+=(c); for i in "${!L[@]}"; do echo "$i ${L[$i]} ${#L[@]}"; done > out',
    'if [ "$ROLE" = master ]; then echo a; elif [[ -z $UNSET && 2 -lt 3 ]]; then echo b; fi > out',
    "case $ROLE in m*) echo a > out;; replica|slave) echo b > out;; *) echo c > out;; esac",
    'f() { echo "$2 $1 $#"; return; echo never; }; f a "b c" > out',
    'i=1; while [ $i -le 3 ]; do S="$S h$i"; i=$((i+1)); done; echo $S > out',
    "for ((i=0; i<4; i++)); do [ $i = 1 ] && continue; [ $i = 3 ] && break; echo $i >> out; done",
    'printf "%s=%s\\n" a 1 b 2 > in; sed -e "s/^a=\\(.*\\)/A \\1 $ROLE/" -e /b=/d in > out',
    "echo 'quorum $Q' > in; cp in out; sed -i \"s|\\$Q|2|g\" out",
    "N=redis-2; [[ $N =~ -([0-9]+)$ ]] || exit 1; echo ${BASH_REMATCH[1]} ${N##*-} ${N/r/R} > out",
    "true && echo a > in && echo $(echo x-y | cut -d- -f2) > out",
    "echo a-b-12 | awk -F- '{print $NF}' > out; echo a-3 | grep -o '[0-9]*$' | rev >> out",
    "mkdir d e; echo a > d/x.cnf; echo b > d/y.cnf; cp d/* e; cat e/*.cnf > out",
    "sh -c 'echo \"$ROLE\" > out'",
]


def evaluate_script(script, mounts=()):
    shell = Shell({"ROLE": "replica"}, Files(read_text_or_empty, [*mounts]))
    shell.run(lines_at(script, Mark("setup.sh", 1, 1), numbered=True))
    return shell


def started_commands(script, mounts=()):
    commands = evaluate_script(script, mounts).commands
    return [(c.host, " ".join(span.text for span in c.spans)) for c in commands]


@pytest.mark.skipif(not shutil.which("bash"), reason="needs bash")
@pytest.mark.parametrize("script", WRITE_OUT)
def test_written_files_match_bash(script, tmp_path):
    """If this fails, a design would have settings that the deployment does not have."""
    environment = {"ROLE": "replica", "PATH": "/usr/bin:/bin"}
    subprocess.run([shutil.which("bash"), "-c", script], cwd=tmp_path, env=environment, check=True)
    assert (
        join_lines(evaluate_script(script).files.written["/out"]) + "\n"
        == (tmp_path / "out").read_text()
    )


def test_a_written_line_keeps_its_source_position():
    """If this fails, a finding would point to the wrong line of the script."""
    written = evaluate_script("cat > a <<EOF\none\ntwo\nEOF\necho three >> a").files.written["/a"]
    assert [line.mark.line for line in written] == [2, 3, 5]


@pytest.mark.parametrize(
    ("script", "commands"),
    [
        ("sudo -u x docker exec -it -e A=1 db1 mysql -h db2", [("db1", "mysql -h db2")]),
        ("docker compose -f a.yml exec -T r redis-cli", [("r", "redis-cli")]),
        ("kubectl exec -n x pod-0 -c redis -- redis-cli", [("pod-0", "redis-cli")]),
        ("ssh -i key root@n1 'a 1; b'", [("n1", "a 1"), ("n1", "b")]),
        ("exec gosu redis a; never", [("", "a")]),
        ("a $(getent hosts master | awk '{print $1}')", [("", "a master")]),
        ("if ready; then a; else b; fi", [("", "ready"), ("", "a"), ("", "b")]),
        ("a $UNSET $(date)", [("", "date"), ("", "a ${UNSET} ${output}")]),
    ],
)
def test_commands_are_recorded_with_their_host(script, commands):
    """A command behind a wrapper is found, and an unknown value is not taken for a real one."""
    assert started_commands(script) == commands


def test_only_mounted_files_are_read_and_none_is_written(tmp_path):
    """A script in an untrusted repository can neither copy arbitrary files nor modify any."""
    (tmp_path / "in").mkdir()
    (tmp_path / "in" / "a").write_text("inside\n")
    (tmp_path / "secret").write_text("outside\n")
    script = f"cat /m/a /m/../secret {tmp_path}/secret > /m/b; echo x > /m/a; touch {tmp_path}/c"
    shell = evaluate_script(script, [("/m", str(tmp_path / "in"))])
    assert join_lines(shell.files.written["/m/b"]) == "inside"
    assert sorted(path.name for path in tmp_path.rglob("*")) == ["a", "in", "secret"]
    assert (tmp_path / "in" / "a").read_text() == "inside\n"


@pytest.mark.parametrize(
    "script",
    [
        "f() { f; f; }; f",
        "for ((;1;)); do a; done",
        "for a in {1..999999999}; do for b in {1..999}{1..999}{1..999}; do :; done; done",
        "A=x; for i in {1..99}; do A=$A$A; done; a $A",
        "echo x > f; for i in {1..99}; do cat f f > f; done",
        "echo x > f; for i in {1..99}; do sed -i 's/.*/&&&&/' f; done",
        "A=A; a $((A)) $((9**9**9)) $((1/0)) " + "$(" * 200 + ")" * 200,
        "echo " + "a" * 60 + "b | sed -E 's/(a+)+$/x/'; [[ " + "a" * 60 + "b =~ (a|a)*$ ]]",
    ],
)
def test_work_is_bounded(script):
    """If this fails, one script would hang `sengu .`, or exhaust its memory."""
    shell = evaluate_script(script)
    assert sum(len(join_lines(text)) for text in shell.files.written.values()) < 10_000_000
    assert len(shell.commands) <= 20_000


@settings(max_examples=150, derandomize=True, deadline=None, database=None)
@given(st.lists(st.sampled_from(WRITE_OUT), min_size=1, max_size=3), st.data())
def test_a_broken_script_raises_nothing(scripts, data):
    """If this fails, a half-edited script would end in a traceback."""
    text = "\n".join(scripts)
    start = data.draw(st.integers(0, len(text)))
    shell = evaluate_script(text[:start] + text[data.draw(st.integers(start, len(text))) :])
    assert all(command.spans for command in shell.commands)
