"""The text of ``register-retry``: how mysqlfailover's hook reaches the other Consul servers.

Consul's API listens on loopback by default, and without ACLs it accepts any caller (``client_addr``
and ``acl`` in Consul's agent options). So the hook logs in to each server, with a key that can run
only the registration. Source: "AUTHORIZED_KEYS FILE FORMAT" in sshd(8).
"""

from collections.abc import Iterator, Sequence
from typing import Final

from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Step,
    name_address,
    require,
)
from sengu.experiments.config_files.programs.mysqlfailover.script_paths import name_script

_HOOK: Final = "the script that registers the new master in Consul"

# The shorter ``restrict`` is not in older releases of OpenSSH, which would reject the key.
_RESTRICTIONS: Final = "no-port-forwarding,no-agent-forwarding,no-X11-forwarding,no-pty"


def write_register_retry(change: BlockChange) -> Iterator[Step]:
    """Yield what the hook that publishes a new master does if Consul does not accept that."""
    if change.new.register_retry is None:
        yield require(f"{_HOOK} makes one attempt")
        return

    own_host = change.new.host
    consul = change.design.consul
    servers = [host for host in consul.servers if host != own_host] if consul else []
    timeout_s = f"{change.new.register_retry / 1e9:g}"
    script = name_script(change, "register-master-once")
    yield _describe_attempt(script, [own_host, *servers], timeout_s)

    attempts = [f'echo "$3" | timeout {timeout_s} {script} && exit 0']
    if servers:
        yield from _authorize_key(script, own_host, servers)
        login = f"timeout {timeout_s} ssh -T -o BatchMode=yes -i KEY_FILE"
        for address in map(name_address, servers):
            attempts.append(f'echo "$3" | {login} USER@{address} && exit 0')

    body = [f"    {line}" for line in (*attempts, f"sleep {timeout_s}")]
    text = (
        f"in {_HOOK}, on {own_host}, in place of its calls to Consul and as its last lines. It "
        "repeats until Consul accepts, since its own agent may be cut off from the leader"
    )
    yield Step(text, ("while true; do", *body, "done"), "register-master-db.sh")


def _describe_attempt(script: str, hosts: Sequence[str], timeout_s: str) -> Step:
    return require(
        f"{script} on {', '.join(hosts)} is an executable script that reads the new master from "
        "its standard input, accepts only a server of the store, and makes the hook's present "
        f"calls to 127.0.0.1:8500 with curl --fail --max-time {timeout_s}. It exits with an error "
        "as soon as one fails"
    )


def _authorize_key(script: str, own_host: str, servers: Sequence[str]) -> Iterator[Step]:
    names = ", ".join(servers)
    yield require(
        f"mysqlfailover's user on {own_host} has a new SSH key without a passphrase, KEY_FILE, and "
        f"the host keys of {names} in its known_hosts"
    )
    text = (
        f"in ~/.ssh/authorized_keys of an unprivileged USER on {names}, as a further line; the "
        "key can do nothing else"
    )
    yield Step(text, (f'command="{script}",{_RESTRICTIONS} PUBLIC_KEY',), "authorized_keys")
    yield Step(
        "do not open Consul's API with client_addr instead: without ACLs, whoever reaches it can "
        "redirect any name, and change any key"
    )
