"""Check that the real programs accept what ``sengu check`` and ``sengu tune`` advise.

The programs come from Debian, PyPI and conda-forge, and are unpacked outside the repository. They
run in their own network namespace. The results are written to ``tests/fidelity/data/advice``.
"""

import csv
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Final

from tests.validation.report import Fact, Report

TABLE: Final = Path(__file__).parents[2] / "fidelity" / "data" / "advice" / "trials.csv"

_DEBIAN: Final = (
    *("haproxy", "redis-server", "keepalived", "mariadb-server-core", "etcd-server", "etcd-client"),
    *("postgresql-15", "systemd"),
)
_CONDA: Final = {"mysql": "mysql=5.7.20", "consul": "consul=1.7.3"}
_PATRONI: Final = ("patroni[etcd3]==4.1.5", "psycopg2-binary")


def validate_advice() -> list[Report]:
    """Run all trials, and write the table of results."""
    title = "Advice, tested with the real programs"
    if shutil.which("unshare") is None:
        return [
            Report(title, facts=[Fact("not tried: this needs Linux, and unshare", holds=False)])
        ]
    cache = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "sengu-advice"
    unshare = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if os.geteuid():
        unshare += ["--user", "--map-root-user"]
    process = subprocess.run(
        [*unshare, sys.executable, "-m", "tests.validation.advice.inside"],
        env=_install_programs(cache),
        cwd=Path(__file__).parents[3],
        capture_output=True,
        text=True,
        check=False,
    )
    if process.returncode:
        reason = (process.stderr.splitlines() or [f"exit code {process.returncode}"])[-1]
        return [Report(title, facts=[Fact(f"aborted: {reason}", holds=False)])]
    rows = [json.loads(line) for line in process.stdout.splitlines()]
    with TABLE.open("w", encoding="utf-8", newline="") as file:
        table = csv.DictWriter(file, rows[0], lineterminator="\n")
        table.writeheader()
        table.writerows(rows)
    facts = [Fact(f"{row['trial']}: {row['result']}", _is_success(row["result"])) for row in rows]
    return [Report(title, facts=facts)]


def _is_success(result: str) -> bool:
    return not result.startswith(("refused:", "not tried", "taken, though"))


def _install_programs(cache: Path) -> dict[str, str]:
    """Unpack the programs that are not cached yet, and return an environment that finds them."""
    root, patroni = cache / "debian", cache / "patroni"
    if not root.exists() and shutil.which("apt-get"):
        _unpack(cache / "packages", root)
    if not patroni.exists():
        subprocess.run([sys.executable, "-m", "venv", patroni], check=True)
        subprocess.run([patroni / "bin" / "pip", "install", "-q", *_PATRONI], check=True)
    for name, package in _CONDA.items():
        if not (cache / name).exists() and shutil.which("micromamba"):
            options = ("--yes", "--prefix", str(cache / name), "--channel", "conda-forge")
            command = ["micromamba", "create", *options, package]
            subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    directories = (
        *(cache / name / "bin" for name in _CONDA),  # before MariaDB, which also has a mysqld
        *(patroni / "bin", root / "usr/sbin", root / "usr/bin", root / "usr/lib/postgresql/15/bin"),
        *(Path("/usr/lib/postgresql/15/bin"), Path("/usr/sbin"), Path("/sbin")),
    )
    libraries = (*root.glob("usr/lib/*-linux-gnu"), *root.glob("lib/*-linux-gnu"))
    return {
        **os.environ,
        "PATH": os.pathsep.join((*map(str, directories), os.environ["PATH"])),
        "LD_LIBRARY_PATH": os.pathsep.join(map(str, libraries)),
    }


def _unpack(packages: Path, root: Path) -> None:
    """Unpack the Debian packages and their missing libraries without installing them."""
    packages.mkdir(parents=True, exist_ok=True)
    simulation = subprocess.run(
        ["apt-get", "install", "--simulate", "--no-install-recommends", *_DEBIAN],
        capture_output=True,
        text=True,
        check=True,
    )
    names = [line.split()[1] for line in simulation.stdout.splitlines() if line.startswith("Inst ")]
    subprocess.run(["apt-get", "download", "-q", *names], cwd=packages, check=True)
    for package in packages.glob("*.deb"):
        subprocess.run(["dpkg-deb", "--extract", package, root], check=True)
