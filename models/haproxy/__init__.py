"""HAProxy: a proxy that routes clients to the servers that pass its health checks.

Its reader is in ``experiments/config_files/programs/haproxy``.
"""
