"""Text from the user's files stays text in a runbook: in its commands and in its Markdown."""

import re
import subprocess
from pathlib import Path

import pytest

import sengu
from sengu.experiments.commands.plan.shell_quoting import (
    expand_markers,
    mark_local_word,
    mark_remote_word,
)
from tests.support.machine import require_program

SSH = 'ssh() { shift; bash -c "$*"; }; '
"""Like ssh: joins its arguments, and gives them to another shell."""

ODD = ["/run/ha proxy/$(echo ran).sock", "it's", 'a"b`echo ran`\\', "ü; echo ran #"]


def _run(command: str) -> str:
    words = [require_program("bash"), "-c", SSH + command]
    return subprocess.run(words, capture_output=True, text=True, check=True).stdout


@pytest.mark.parametrize("text", ODD)
@pytest.mark.parametrize(
    "template",
    [
        "printf %s {local}",
        "ssh db1 printf %s {remote}",
        "ssh db1 'true && printf %s {remote} | cat'",
        'ssh db1 "printf %s {remote}"',
        "printf %s \"$(ssh db1 'printf %s {remote}')\"",
        "true \\' \"'\" '\"'; ssh db1 printf %s {remote}",
    ],
)
def test_a_word_arrives_unchanged_in_any_quotes(template: str, text: str) -> None:
    """If this fails, the operator's shell would execute text from a configuration file."""
    command = template.format(local=mark_local_word(text), remote=mark_remote_word(text))
    assert _run(expand_markers(command)) == text


def test_a_runbook_quotes_unusual_names(tmp_path: Path) -> None:
    """If this fails, a path would be executed, a directory name would become an HTML tag, or ssh
    would get an unknown host.
    """
    addresses = {"=1+1": "192.0.2.1", "db 2'": "192.0.2.2", "db3": "192.0.2.3"}
    files = {
        f"{host}/etc/patroni.yml": f"scope: shop\nname: m{address[-1]}\n"
        f"restapi: {{connect_address: '{address}:8008'}}\n"
        f"postgresql: {{connect_address: '{address}:5432'}}\n"
        "etcd3: {hosts: '192.0.2.1:2379,192.0.2.2:2379,192.0.2.3:2379'}\n"
        for host, address in addresses.items()
    }
    files["mail<i>/etc/motd"] = "Hello\n"
    files["lb1/etc/haproxy/haproxy.cfg"] = (
        f'global\n  stats socket "{ODD[0]}"\nlisten pg\n  mode tcp\n  bind *:5000\n'
        "  option httpchk GET /primary\n"
        + "".join(f"  server s{ip[-1]} {ip}:5432 check port 8008\n" for ip in addresses.values())
    )
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_text(text)
    plan = sengu.plan(tmp_path, trials=1)
    (asks,) = (command for command in plan.healthy_again if "socat" in command)
    socat = f'socat() {{ printf %s "$2" > {tmp_path}/socket; }}; export -f socat; '
    _run(socat + asks.partition("   # ")[0] + " || true")
    assert (tmp_path / "socket").read_text() == ODD[0]
    commands = " ".join(command for step in plan.steps for command in step.commands)
    assert {*re.findall(r"ssh (\S+)", commands)} == {"192.0.2.1", "192.0.2.2", "db3", "lb1"}
    prose = re.sub(r"`[^`]*`", "", plan.sheet())
    assert "that sengu simulates: mail\\<i>." in prose
    assert not re.search(r"(?<!\\)<", prose)
