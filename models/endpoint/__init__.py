"""The address of a data store, maintained by a cloud provider or an orchestrator."""
