"""Plain names for the faults of the shipped profiles, whose keys a new user does not know."""

from __future__ import annotations

from typing import Final

_PLURALS: Final = {
    "aftermath": "late effects of faults",
    "application-crash": "application crashes",
    "closed-by-hand": "applications blocked by mistake",
    "consul-crash": "Consul crashes",
    "consul-template-crash": "consul-template crashes",
    "cut-off": "isolated hosts",
    "data-store-crash": "data store crashes",
    "disk-stall": "disk stalls",
    "dnsmasq-crash": "dnsmasq crashes",
    "etcd-crash": "etcd crashes",
    "haproxy-crash": "HAProxy crashes",
    "host-crash": "host crashes",
    "io-starvation": "overloaded hosts",
    "keepalived-crash": "keepalived crashes",
    "latent-fault": "hidden defects",
    "live-migration": "live migrations",
    "migration-stall": "disk stalls in live migrations",
    "mysqld-crash": "MySQL crashes",
    "mysqlfailover-crash": "mysqlfailover crashes",
    "path-loss": "packet loss between sites",
    "path-outage": "outages of links between sites",
    "patroni-crash": "Patroni crashes",
    "pause": "paused hosts",
    "process-crash": "process crashes",
    "redis-crash": "Redis crashes",
    "region-outage": "region outages",
    "resolv-conf-at-boot": "boots with a wrong resolv.conf",
    "sentinel-crash": "Sentinel crashes",
    "stopped-by-hand": "data stores stopped by mistake",
    "vip-manager-crash": "vip-manager crashes",
    "volume-outage": "volume outages",
    "vpn-detour": "VPN detours",
    "vpn-flap": "VPN flaps",
    "zone-cut": "partitions between sites",
    "zone-network": "network faults at a site",
    "zone-outage": "site outages",
}


def is_named_by_user(key: str) -> bool:
    """Return whether no shipped profile has a fault with this key."""
    return key not in _PLURALS


def name_profile_fault(key: str) -> str:
    """Name the faults of one entry of a profile: ``disk stalls``, or else the user's own key."""
    return _PLURALS.get(key, f"“{key}”")
