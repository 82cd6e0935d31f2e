"""The Redis server and its replication, as in 7.0 or, optionally, other versions.

Its reader is in ``experiments/config_files/programs/redis``.
"""
