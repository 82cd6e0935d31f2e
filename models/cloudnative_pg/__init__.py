"""CloudNativePG: a Kubernetes operator, with an instance manager in each pod.

Its reader is in ``experiments/config_files/programs/cloudnative_pg``.
"""
