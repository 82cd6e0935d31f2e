"""MySQL Router: polls a replication group for its primary, and routes connections to it.

Source: ``router/src/metadata_cache`` and ``router/src/routing`` of MySQL 8.0.

Its reader is in ``experiments/config_files/programs/mysql_router``.
"""
