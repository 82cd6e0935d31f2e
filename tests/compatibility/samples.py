"""Sample objects as users have them, built through the public interface at fixed seeds.

The snapshots refer to them by these names. Arguments are spelled as their release spelled them.
Only names and types are compared, so callers build and read them with `one_trial_each`.
"""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any, Final

import sengu

CALLS: Final = (
    "results.overview()",
    "results.adjusted()",
    "results.incidents()",
    "trials.trace()",
    "trials.timeline()",
    "replay.trace()",
    "replay.post_mortem()",
    "replay.figure()",
    "picture.png()",
    "design.set('redis.sessions.min-replicas-to-write', 1)",
    "design.named('other')",
    "sengu.designs()",
    "sengu.profiles()",
    "findings[0]",
    "findings.rows()",
    "resumed.by('month')",
    "resumed.exceeds('20min', per='month')",
    "resumed.promise(0.999)[0]",
    "resumed.replay()",
    "tuning.figure()",
    "sensitivity.figure(size='document')",
    "resumed.promise(0.9995, at_most=0.01)[0]",
    "explanation.figure()",
    "explanation.post_mortem()",
    "explanation.csv()",
    "chains.figure()",
    "waits.figure('curve', metric='detection-time,false-failovers')",
)
"""Calls on the samples whose results a snapshot describes, too."""


def samples(releases: Path) -> dict[str, Any]:
    """Build the samples of all releases from a working copy of their folders."""
    annual_model = _annual_model(releases / "0.7.0")
    return {
        **_studies(releases / "0.1.0-1/designs"),
        **_fault_analysis(releases / "0.1.0-2", releases / "0.1.0-1/designs"),
        **_scripts_and_tuning(releases / "0.1.0-3"),
        **_operations(releases / "0.3.0"),
        **_clusters(releases / "0.4.0"),
        **_chains_and_repositories(releases / "0.5.0"),
        **_service_lives(releases / "0.6.0"),
        **annual_model,
        **_breakdowns(releases / "0.8.0", annual_model["annual"]),
        **_drift_and_boots(releases / "0.9.0", releases / "0.7.0/designs/lone.yaml"),
        **_reopened_sweep(releases / "0.10.0"),
        **_overlapping_faults(releases / "0.11.0"),
        **_edits_and_rates(releases / "0.12.0"),
        **_roles_and_causes(releases / "0.13.0", releases / "0.10.0/studies/sweep/results"),
        **_compared_orders(releases / "0.14.0"),
        "with_write_outage": sengu.open_study(releases / "0.15.0/studies/continued/results").frame,
        **_rates_and_settings(releases / "0.16.0", releases / "0.15.0/designs/two-halls.yaml"),
    }


def _error_of(call: Callable[[], object]) -> Exception:
    try:
        call()
    except Exception as error:
        return error
    raise AssertionError("the call was expected to fail")


def _studies(designs: Path) -> dict[str, Any]:
    cache = sengu.design(designs / "shop-cache.yaml")
    whole = sengu.design(designs / "shop-whole.yaml")
    copied = sengu.design(designs / "copied-deck-redis.yaml")
    ours = sengu.profile(designs / "our-datacentre.yaml")
    study = {"designs": [copied, whole], "profiles": ours, "years": 2, "seed": 1}
    results = sengu.run(**study, out=designs / "sample")
    worst = results.incidents(1, by="downtime_s")["id"][0]
    split = results.incidents(1, by="split_brain_s")["id"][0]
    summary = results.summary()
    quorums = {"sentinel.cache.quorum": [2, 3]}
    return {
        "design": whole,
        "profile": ours,
        "results": results,
        "summary": summary,
        "summary_of_one": summary.of("shop-whole"),
        "comparison": sengu.compare(**study, out=designs / "sample"),
        "sweep": sengu.sweep(cache, under="clean-lab", vary=quorums, years=2),
        "trials": sengu.inject(cache, "down r1 at 60s for 10min"),
        "incident_means": sengu.incident_mode(cache, under="clean-lab", incidents=30),
        "split_means": sengu.splitting(copied, under=ours, years=3, horizon="30d", splits=(1, 2)),
        "replay": results.replay(worst),
        "shrunk": results.shrink(split, keep="split-brain"),
        "picture": results.figure("ccdf"),
        "SpecError": _error_of(lambda: sengu.design("deck-redys")),
        "StudyRefused": _error_of(lambda: sengu.open_study(designs)),
        "IncidentError": _error_of(lambda: results.replay("no-such")),
    }


def _fault_analysis(release: Path, earlier_designs: Path) -> dict[str, Any]:
    shop = sengu.design(earlier_designs / "shop-cache.yaml")
    ledger = sengu.design(release / "designs/ledger.yaml")
    region = sengu.profile(release / "designs/our-region.yaml")
    strict = shop.set("redis.cache.min-replicas-to-write", 2, name="strict")
    files = [
        release / "configurations" / name for name in ("sentinel.conf", "redis.conf", "my.cnf")
    ]
    faults = sengu.faults(strict, trials=1, workers=1)
    return {
        "postgresql": ledger.spec.postgresql["ledger"],
        "patroni": ledger.spec.patroni["ledger"],
        "etcd": ledger.spec.etcd,
        "haproxy": ledger.spec.haproxy["gate"],
        "keepalived": ledger.spec.keepalived["front"],
        "till": ledger.spec.applications["till"].stores["ledger"],
        "faults": faults,
        "fault_changes": faults.against(sengu.faults(shop, trials=1, workers=1)),
        "findings": sengu.check(*files),
        "drafted": sengu.draft(*files),
        "page": sengu.review(
            shop, profiles=region, years=2, incidents=1, out=release / "review.html"
        ),
        "decided": sengu.run([shop, strict], region, decide="downtime", years=10, max_years=10),
        "failover": sengu.inject(ledger, "isolate pg1 at 60s for 5min"),
    }


def _scripts_and_tuning(release: Path) -> dict[str, Any]:
    ferry = sengu.design(release / "designs/ferry.yaml")
    coast = sengu.profile(release / "designs/our-coast.yaml")
    booth = sengu.design(release / "designs/booth.yaml", scripts=[release / "designs/keeper.py"])
    # With few trials, `tune` finds no brief fault among those of a whole profile.
    lasts = {"law": "uniform", "low": "30s", "high": "100s"}
    pause = {"fault": "hang", "on": "hosts", "mtbf": "30d", "lasts": lasts}
    pauses = sengu.profile({"faults": {"pause": pause}})
    ttls = {"patroni.bookings.ttl": ["20s", "60s"]}
    return {
        "short": ferry,
        "vip_manager": ferry.spec.vip_manager["front"],
        "endpoint": sengu.design(release / "designs/market.yaml").spec.endpoint["orders"],
        "script": booth.spec.scripts["keeper"],
        "scripted": sengu.inject(booth, "kill redis@left at 60s"),
        "sensitivity": sengu.sensitivity(ferry, profile=coast, vary=ttls, years=2, workers=1),
        "tuning": sengu.tune(ferry, profile=pauses, vary=["ttl=20s,40s"], workers=1),
        "resumed": sengu.resume(release / "studies/decided/results"),
        "URL": sengu.check("postgresql://192.0.2.61,192.0.2.62/shop", clients=["pgx"]),
    }


def _operations(release: Path) -> dict[str, Any]:
    depot = sengu.design(release / "designs/depot.yaml")
    valley = sengu.profile(release / "designs/our-valley.yaml")
    files = release / "configurations"
    return {
        "several_masters": sengu.design(release / "designs/arcade.yaml").spec.redis_cluster[
            "scores"
        ],
        "valley": valley,
        "learned": sengu.learn(
            files / "outages.csv",
            count=["hosts=5", "sites=2"],
            cause={"core switch": "zone-network"},
            since="2024-01-01",
            until="2026-12-01",
        ),
        "yearly": sengu.faults(depot, profile=valley, workers=1),
        "plan": sengu.plan(depot, hosts="db1", trials=1),
        "explanation": sengu.explain(files / "logs", files / "patroni.yml", trials=2),
        "rebooted": sengu.inject(depot, ["reboot db1 at 60s", "switchover stock at 10min fenced"]),
        "with_ranges": sengu.run(depot, valley, years=3, workers=1).summary().of("depot"),
    }


def _clusters(release: Path) -> dict[str, Any]:
    library = sengu.design(release / "designs/library.yaml").spec
    parcels = sengu.design(release / "designs/parcels.yaml").spec
    study = release / "studies/stores/results"
    return {
        "galera": sengu.design(release / "designs/tickets.yaml").spec.galera["tickets"],
        "group": library.group_replication["loans"],
        "router": library.mysql_router["loans"],
        "orchestrator": library.orchestrator["catalogue"],
        "proxysql": library.proxysql["catalogue"],
        "kubernetes": parcels.kubernetes,
        "cloudnative_pg": parcels.cloudnative_pg["parcels"],
        "of_stores": sengu.open_study(study).tables.stores,
        "worst": sengu.incidents(study, limit=3),
        "closed": sengu.Board("", None),
    }


def _chains_and_repositories(release: Path) -> dict[str, Any]:
    basket = sengu.design(release / "designs/basket.yaml")
    halls = sengu.profile(release / "designs/our-halls.yaml")
    waits = {"sentinel.basket.down-after-milliseconds": ["2s", "30s"]}
    return {
        "provenance": basket.spec.provenance,
        "halls": halls,
        "chains": sengu.faults(basket, find="split-brain", depth=1, budget=30, workers=1),
        "waits": sengu.sweep(basket, halls, waits, years=2, long_split_brain="20s", workers=1),
        "repository": sengu.check(release / "configurations/kiosk"),
        "ArgumentError": _error_of(lambda: sengu.faults(basket, find="no-such")),
    }


def _service_lives(release: Path) -> dict[str, Any]:
    lives = sengu.open_study(release / "studies/lives/results")
    sentinels = {"sentinel": ["s1", "s2", "s3"]}
    return {
        "hosts_file": sengu.design(release / "designs/by-hand.yaml").spec.hosts_file,
        "service_years": lives.tables.runs,
        "rate_range": lives.summary().of("counter").rate_range("unserved_minutes_per_year"),
        "placed": sengu.draft(release / "configurations/cache", places=sentinels),
    }


def _annual_model(release: Path) -> dict[str, Any]:
    lone, profile = sengu.design(release / "designs/lone.yaml"), release / "designs/two-faults.yaml"
    callers = sengu.design(release / "designs/callers.yaml").spec
    fenced = sengu.design(release / "designs/fenced.yaml").spec
    near = lone.set("hosts.web1", "east", name="near")
    annual = sengu.run([lone, near], profile, slo=0.999, workers=1)
    rates = {"profile.faults.crash.mtbf": ["300d", "900d"]}
    return {
        "fencing": fenced.mysqlfailover["monitor"].fencing,
        "caller": callers.applications["web"].calls["api"],
        "dns_config": callers.consul.dns_config,
        "http_check": callers.consul.services["api"].http_check,
        "improvements": sengu.improve(lone, profile, host_costs=1200, minute_costs=300, workers=1),
        "annual": annual,
        "annual_frame": annual.frame,
        "annual_downtime": annual.downtime.estimate,
        "annual_slo": annual.slo_results.frame,
        "annual_comparison": annual.compare().by_design,
        "annual_sweep": sengu.sweep(lone, profile, rates, workers=1).frame,
        "stored_risk": sengu.open_study(release / "studies/annual/results").split_brain_risk.high,
    }


def _breakdowns(release: Path, annual: sengu.Results) -> dict[str, Any]:
    pair = sengu.design(release / "designs/pair.yaml").spec
    return {
        "readiness_check": pair.applications["shop"].readiness_check,
        "dnsmasq": sengu.design(release / "designs/options.yaml").spec.names.dnsmasq,
        "by_cause": annual.breakdown("cause"),
        "by_stage": annual.breakdown("stage"),
        "yearly_slo": annual.check_slo(0.9999, per="year").frame,
        "differences": annual.compare().differences,
        "of_two_stores": sengu.open_study(release / "studies/two-stores/results").frame,
    }


def _drift_and_boots(release: Path, lone: Path) -> dict[str, Any]:
    drift = release / "configurations/drift"
    stored = sengu.open_study(release / "studies/at-boot/results")
    return {
        "difference": sengu.check(drift).rows()[0],
        "doubts": sengu.parse_design(sengu.draft(drift)).spec.provenance,
        "without_fixes": sengu.faults(lone, trials=1, workers=1, no_fixes=True).frame,
        "of_boots": stored.frame,
        "boots_by_cause": stored.breakdown("cause"),
    }


def _reopened_sweep(release: Path) -> dict[str, Any]:
    stored = sengu.open_study(release / "studies/sweep/results")
    return {
        "by_store": stored.by_store,
        "of_reopened_sweep": stored.frame,
        "reopened_conclusion": stored.conclusion,
        "changed_fault": sengu.profile(release / "designs/partial.yaml").spec.faults["crash"],
    }


def _overlapping_faults(release: Path) -> dict[str, Any]:
    stored = sengu.open_study(release / "studies/overlaps/results")
    faults = sengu.profile(release / "designs/options.yaml").spec.faults
    return {
        "stopped_applier": faults["stuck"].applier,
        "episodes": stored.tables.incidents,
        "joinable_frame": stored.frame,
        "joinable_causes": stored.breakdown("cause"),
        "joinable_stores": stored.by_store,
    }


def _edits_and_rates(release: Path) -> dict[str, Any]:
    stored = sengu.open_study(release / "studies/rates/results")
    commented = sengu.design(release / "designs/commented.yaml")
    changes = {"operator.swaps.every": "30d", "operator.swaps.takes": "10s"}
    return {
        "set_together": commented.set(changes).short_yaml,
        "bounded_frame": stored.frame,
        "bounded_stores": stored.by_store,
        "conclusion_of_rates": stored.conclusion,
    }


def _roles_and_causes(release: Path, sweep: Path) -> dict[str, Any]:
    forgetful = sengu.design(release / "designs/forgetful.yaml")
    few_years = sengu.open_study(release / "studies/few-years/results")
    return {
        "forgotten_roles": forgetful.spec.redis["cache"].forgets_role,
        "draw_design": forgetful.figure,
        "harms_of_years": few_years.breakdown("cause"),
        "harms_of_sweep": sengu.open_study(sweep).breakdown("cause"),
    }


def _compared_orders(release: Path) -> dict[str, Any]:
    compared = sengu.open_study(release / "studies/ordered/results").compare()
    return {
        "name_of_profile": sengu.profile(release / "designs/cuts.yaml", name="ours").name,
        "draw_comparison": compared.figure,
        "slo_of_comparison": compared.check_slo,
        "causes_of_comparison": compared.breakdown("cause"),
        "differences_with_risk": compared.differences,
    }


def _rates_and_settings(release: Path, design: Path) -> dict[str, Any]:
    stored = sengu.open_study(release / "studies/by-rate/results")
    return {
        "best_of_sweep": stored.best,
        "risk_by_cause": stored.breakdown("cause"),
        "rows_of_design": sengu.check(sengu.design(design)).rows(),
    }
