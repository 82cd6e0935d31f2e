"""PostgreSQL with streaming replication: commits, WAL shipping, timelines and data loss.

Its reader is in ``experiments/config_files/programs/postgresql``.
"""
