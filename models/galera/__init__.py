"""Galera (MariaDB, Percona XtraDB Cluster): membership, quorum and writes.

Source: ``gcomm/src`` of codership/galera, and 72 failures of real clusters
(``tests/fidelity/data/galera``).

Its reader is in ``experiments/config_files/programs/galera``.
"""
