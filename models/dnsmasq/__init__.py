"""dnsmasq: serves the hosts file as read at its start, and forwards Consul's domain.

Its reader is in ``experiments/config_files/programs/dnsmasq``.
"""
