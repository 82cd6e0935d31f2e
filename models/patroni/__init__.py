"""Patroni: elects the primary of a PostgreSQL cluster with a leader key in a DCS.

Its reader is in ``experiments/config_files/programs/patroni``.
"""
