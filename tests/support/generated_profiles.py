"""A seeded generator of profiles with frequent, light-tailed faults.

Under them, a few hundred whole years give a mean to about 5 %. Each has host crashes, and a few of
the faults that shortcuts find hardest. Half also have a fault that lasts for days.
"""

from random import Random

from tests.support.generated_designs import Block

_PEOPLE = {"acknowledge": 300, "fix": 1200, "restart": 180, "manual-failover": 900}
_PEOPLE |= {"escalation": 1200}
"""The median time of each response, in seconds."""

_ISOLATION_MTBF = "180d"
_ISOLATION_MEDIANS_S = (120, 300, 900)


def generate_profile(seed: int, design: Block) -> Block:
    """Return a profile whose faults all apply to a generated design."""
    random, hosts = Random(f"profile {seed}"), len(design["hosts"])
    sites = {site["site"] if isinstance(site, dict) else site for site in design["hosts"].values()}

    def fault(kind: str, on: str, per_year: float, *medians_s: float) -> Block:
        lasts = {"lasts": _lognormal(random.choice(medians_s))} if medians_s else {}
        return {"fault": kind, "on": on, "mtbf": f"{365 / per_year:.1f}d", **lasts}

    optional = {
        "pause": fault("hang", "hosts", 2 / hosts, 10, 60),
        "store-crash": fault("kill", "stores", 0.5),
        "store-hang": fault("hang", "stores", 0.3, 60, 300),
    }
    if len(sites) > 1:
        optional["link"] = fault("cut", "site-paths", 2 / len(sites), 45, 300)
    faults = {"host-crash": fault("down", "hosts", 3 / hosts, 300, 900)}
    faults |= {name: optional[name] for name in random.sample([*optional], 2)}
    if random.random() < 0.5:
        kind, share = random.choice(["down", "isolate"]), random.choice([0.25, 0.5])
        faults["part-of-site"] = fault(kind, "sites", 1.5 / len(sites), 300, 900) | {"share": share}
    if random.random() < 0.4:
        kind, on = ("resolv-conf", "names-hosts") if "names" in design else ("isolate", "hosts")
        p_fault = random.choice(["10%", "30%"])
        faults["at-boot"] = {"fault": kind, "on": on, "at-boot": p_fault, "lasts": _lognormal(1200)}
    people = {key: _lognormal(median_s) for key, median_s in _PEOPLE.items()}
    profile = {"title": f"Seed {seed}", "faults": faults, "people": {"crew": 1} | people}
    if random.random() < 0.1:
        profile["planned"] = {"patch-day": {"every": "730d", "at": "3h", "care": False}}
    if random.random() < 0.5:
        faults["long"] = _generate_long_fault(random, design)
    return profile


def generate_partitions(seed: int, design: Block) -> Block:
    """Return a generated profile in which each server of a data store is also often isolated."""
    servers = set()
    for block in ("redis", "mysql"):
        for store in design.get(block, {}).values():
            servers |= {store["master"], *store.get("replicas", ())}

    median_s = Random(f"isolation {seed}").choice(_ISOLATION_MEDIANS_S)
    profile = generate_profile(seed, design)
    profile["faults"]["isolation"] = {
        "fault": "isolate",
        "on": sorted(servers),
        "mtbf": _ISOLATION_MTBF,
        "lasts": _lognormal(median_s),
    }
    return profile


def _generate_long_fault(random: Random, design: Block) -> Block:
    """Return a fault of days, on a host or on a program that redundancy should cover."""
    choices: list[tuple[str, object]] = [("down", [random.choice([*design["hosts"]])])]
    choices += [("stop-replication", kind) for kind in ("mysql", "redis") if kind in design]
    monitors = {"mysqlfailover": "mysqlfailover", "sentinel": "sentinels"}
    choices += [("down", on) for block, on in monitors.items() if block in design]
    kind, on = random.choice(choices)
    return {"fault": kind, "on": on, "mtbf": "3y", "lasts": _lognormal(5 * 86400)}


def _lognormal(median_s: float) -> Block:
    return {"law": "lognormal", "median": f"{median_s}s", "log-sd": 0.4}
