"""Consul: servers, agents, gossip, checks, the catalogue, and its DNS and HTTP interfaces.

Two versions, each with the libraries that it pins. Era ``2015`` is consul v0.5.2 with memberlist
6025015, serf 558a687, raft a8065f2 and yamux b2e5585 (``deps/v0-5-2.json``). ``new`` is
consul v1.19.2 with memberlist 0.5.0, serf 0.10.1 and raft 1.5.0. Where a docstring here names a
file of Consul without a version, it is that of v0.5.2, and the rule is the same in both.
"""
