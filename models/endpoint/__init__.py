"""The address of a data store, maintained by a cloud provider or an orchestrator.

The text of its fixes is in ``experiments/config_files/programs/endpoint``.
"""
