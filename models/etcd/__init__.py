"""etcd: a replicated key-value store with leases."""
