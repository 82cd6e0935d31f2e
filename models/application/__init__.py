"""Applications: their instances, their connections to data stores, and calls between them.

Its reader is in ``experiments/config_files/programs/application``.
"""
