"""Kubernetes: the API server, Services and pod placement."""
