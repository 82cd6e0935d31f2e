"""etcd: a replicated key-value store with leases.

Its reader is in ``experiments/config_files/programs/etcd``.
"""
