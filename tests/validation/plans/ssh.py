"""OpenSSH on the lab's hosts, with accounts and keys that exist only during a trial."""

import shutil
from collections.abc import Iterable
from pathlib import Path
from typing import Final

from tests.validation.chains.hosts import WORK, Hosts, Program
from tests.validation.chains.network import run
from tests.validation.plans.machines import run_on

USER: Final = "guest"
"""An unprivileged account on each server."""

_HOME: Final = WORK / "root"

# The hosts share their accounts, so each has its own file of keys. The lab's directories are
# writable by all.
_FILE: Final = """HostKey {directory}/host-key
AuthorizedKeysFile {directory}/authorized_keys
PidFile none
StrictModes no
PasswordAuthentication no
"""


def start_servers(hosts: Hosts, names: Iterable[str]) -> None:
    """Start an sshd that accepts no key yet on some hosts."""
    _replace_accounts()
    Path("/run/sshd").mkdir()
    for host in names:
        file = hosts.write(host, "sshd.conf", _FILE.format(directory=WORK / host))
        make_key(host, "host-key")
        hosts.start(Program("sshd", host, f"{shutil.which('sshd')} -D -e -f {file}", None))


def make_key(host: str, name: str) -> Path:
    """Make a key without a passphrase, and return the file of its private half."""
    file = WORK / host / name
    run_on(host, f"ssh-keygen -q -t ed25519 -N '' -f {file}")
    return file


def read_public_key(file: Path) -> str:
    """Return the public half of a private key's file."""
    return file.with_suffix(".pub").read_text(encoding="utf-8").strip()


def trust_servers(hosts: Hosts, names: Iterable[str]) -> None:
    """Put the keys of some hosts into root's ``known_hosts``."""
    addresses = hosts.network.addresses
    lines = [f"{addresses[host]} {read_public_key(WORK / host / 'host-key')}\n" for host in names]
    (_HOME / ".ssh" / "known_hosts").write_text("".join(lines), encoding="utf-8")


def _replace_accounts() -> None:
    """Replace /etc/passwd in the trial's mount namespace, so that ssh ignores the real home."""
    (_HOME / ".ssh").mkdir(parents=True)
    accounts = (
        f"root:*:0:0::{_HOME}:/bin/sh",
        "sshd:*:65533:65534::/run/sshd:/bin/false",
        f"{USER}:*:1000:65534::/:/bin/sh",
    )
    file = WORK / "passwd"
    file.write_text("".join(f"{account}\n" for account in accounts), encoding="utf-8")
    run(f"mount --bind {file} /etc/passwd")
