"""Patroni: elects the primary of a PostgreSQL cluster with a leader key in a DCS."""
