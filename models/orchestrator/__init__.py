"""Orchestrator: polls MySQL servers, and fails over when all replicas have lost their source.

Source: ``go/logic`` and ``go/inst`` of percona/orchestrator 3.2.6 (April 2026), and trials of that
program with MySQL 8.4 (``tests/fidelity/data/orchestrator``).

Its reader is in ``experiments/config_files/programs/orchestrator``.
"""
