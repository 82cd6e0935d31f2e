"""Consul: servers, agents, gossip, checks, the catalogue, and the DNS and HTTP interfaces.

There are two eras, each with the libraries that its version pins. ``2015`` is consul v0.5.2 with
memberlist 6025015, serf 558a687, raft a8065f2 and yamux b2e5585 (``deps/v0-5-2.json``). ``new`` is
consul v1.19.2 with memberlist 0.5.0, serf 0.10.1 and raft 1.5.0. A Consul source file cited without
a version is from v0.5.2, and its rule applies to both eras.

Its reader is in ``experiments/config_files/programs/consul``.
"""
