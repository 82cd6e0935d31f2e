"""Service discovery: names from Consul to the hosts, via consul-template and dnsmasq.

Its reader is in ``experiments/config_files/programs/names``.
"""
