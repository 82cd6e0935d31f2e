"""Redis Cluster: shards of Redis servers that monitor each other and elect new masters.

Its reader is in ``experiments/config_files/programs/redis_cluster``.
"""
