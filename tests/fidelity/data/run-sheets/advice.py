#!/usr/bin/env python3
"""Apply advice from sengu on real servers, first without and then with its prerequisites.

    advice.py watchdog --work FOLDER     # as root; image.sh creates FOLDER/image

Each trial prints one JSON line that says whether the change worked.
"""

import argparse
import asyncio
import contextlib
import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Awaitable, Callable
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "planned-real"))
from clusters import SENTINEL, ServerError  # noqa: E402
from planned import redis  # noqa: E402
from stands import MySql, Patroni, Redis  # noqa: E402


async def succeeds_within(seconds: float, condition: Callable[[], Awaitable[object]]) -> bool:
    end = time.time() + seconds
    while time.time() < end:
        with contextlib.suppress(OSError, EOFError, TimeoutError, ServerError, subprocess.CalledProcessError):
            if await condition():
                return True
        await asyncio.sleep(1)
    return False


async def try_sentinel_move(lab: Redis, with_prerequisites: bool) -> bool:
    """Move db3's Sentinel to lb1, then lose db1 with the master and a Sentinel.

    Return whether a failover happens, whichever Sentinel starts it. The new Sentinel has never seen the old one, so it
    could win an election by chance.
    """
    await lab.prepare()
    first, second, old = lab.hosts
    new, text = lab.switch.hosts["lb1"], SENTINEL.format(scope="shop", master=first.address, quorum=2, down_after=5000)
    await old.run("systemctl disable --now redis-sentinel")
    (new.root / "etc/redis/sentinel.conf").write_text(text)
    await new.run("systemctl start redis-sentinel")
    for host in (first, second) if with_prerequisites else ():
        await redis(host.address, "SENTINEL RESET *", 26379)
        await asyncio.sleep(30)
    await asyncio.sleep(12)
    first.kill()

    async def is_promoted() -> bool:
        for one in (second, new):
            await redis(one.address, "SENTINEL CKQUORUM shop", 26379)  # raises if this Sentinel cannot reach a quorum
        return "master" in [(await redis(one.address, "ROLE"))[0] for one in (second, old)]

    return await succeeds_within(40, is_promoted)


async def try_watchdog(lab: Patroni, with_prerequisites: bool) -> bool:
    """Set the watchdog's `mode: required`, stop the leader, and return whether another member takes over.

    A real watchdog device would reset the lab machine. Patroni's `testing` driver opens a file in the same way.
    """
    for host in lab.hosts:
        with (host.root / "etc/patroni/config.yml").open("a") as file:
            file.write("watchdog: {mode: required, driver: testing, device: /var/lib/dog}\n")
        await host.run(f"install -m 600 -o {'postgres' if with_prerequisites else 'root'} /dev/null /var/lib/dog")
    leader = await lab.leader()
    others = [one for one in lab.hosts if one is not leader]
    for host in others:
        await host.run("systemctl restart patroni")
    await lab.wait_for_health()
    await leader.run("systemctl stop patroni")

    async def is_promoted() -> bool:
        return ["f"] in [await lab.sql(one, "SELECT pg_is_in_recovery()") for one in others]

    return await succeeds_within(40, is_promoted)


async def try_semi_sync(lab: MySql, with_prerequisites: bool) -> bool:
    """Enable semi-sync in my.cnf and restart; return whether the master has semi-sync replicas."""
    await lab.prepare()
    lines = [f"plugin_load_add = semisync_{side}.so" for side in ("source", "replica") if with_prerequisites]
    lines += [f"rpl_semi_sync_{side}_enabled = ON" for side in ("source", "replica")]
    for host in lab.hosts:
        with (host.root / "etc/my.cnf").open("a") as file:
            file.write("\n".join([*lines, ""]))
        with contextlib.suppress(subprocess.CalledProcessError):
            await host.run("systemctl restart mysql")

    async def has_semi_sync_replicas() -> bool:
        return "2" in await lab.sql(lab.hosts[0], "SHOW STATUS LIKE 'Rpl_semi_sync_source_clients'")

    return await succeeds_within(30, has_semi_sync_replicas)


TRIALS = {"sentinel": (Redis, try_sentinel_move), "watchdog": (Patroni, try_watchdog), "semi-sync": (MySql, try_semi_sync)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("advice", choices=TRIALS)
    parser.add_argument("--work", type=Path, required=True, help="the directory with the image; the hosts' disks go there too")
    args = parser.parse_args()
    if os.geteuid():
        sys.exit("advice.py must run as root to create network namespaces")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that SIGTERM also triggers the cleanup
    lab_class, trial = TRIALS[args.advice]

    async def run_trial(lab: object, with_prerequisites: bool) -> bool:
        await lab.wait_for_health(240)
        return await trial(lab, with_prerequisites)

    for with_prerequisites in (False, True):
        lab = lab_class(args.work.resolve())
        try:
            lab.build()
            for host in lab.switch.hosts.values():
                if host.root.exists():
                    host.boot()
            lab.switch.enter("app1")
            works = asyncio.run(run_trial(lab, with_prerequisites))
            print(json.dumps({"advice": args.advice, "whole": with_prerequisites, "works": works}), flush=True)
        finally:
            lab.switch.destroy()


if __name__ == "__main__":
    main()
