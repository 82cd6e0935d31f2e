"""Hosts, processes and threads, and the infrastructure that the models of a run share."""
