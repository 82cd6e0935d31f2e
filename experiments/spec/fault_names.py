"""Distinguish the faults that a user has named from those of the shipped profiles."""

from typing import Final

_SHIPPED: Final = {
    "aftermath",
    "application-crash",
    "closed-by-hand",
    "cnpg-operator-crash",
    "consul-crash",
    "consul-template-crash",
    "cut-off",
    "data-store-crash",
    "disk-stall",
    "dnsmasq-crash",
    "etcd-crash",
    "garbd-crash",
    "haproxy-crash",
    "host-crash",
    "io-starvation",
    "keepalived-crash",
    "latent-fault",
    "live-migration",
    "migration-stall",
    "mysql-router-crash",
    "mysqld-crash",
    "mysqlfailover-crash",
    "orchestrator-crash",
    "path-loss",
    "path-outage",
    "patroni-crash",
    "pause",
    "process-crash",
    "proxysql-crash",
    "redis-crash",
    "region-outage",
    "resolv-conf-at-boot",
    "script-crash",
    "sentinel-crash",
    "stopped-by-hand",
    "vip-manager-crash",
    "volume-outage",
    "vpn-detour",
    "vpn-flap",
    "zone-cut",
    "zone-network",
    "zone-outage",
}


def is_named_by_user(key: str) -> bool:
    """Return whether no shipped profile has a fault with this key."""
    return key not in _SHIPPED
