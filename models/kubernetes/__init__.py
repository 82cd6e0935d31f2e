"""Kubernetes: the API server, Services and pod placement.

Its reader is in ``experiments/config_files/programs/kubernetes``.
"""
