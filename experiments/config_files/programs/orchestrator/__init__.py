"""The configuration of Orchestrator: its reader, lint rules and the text of fixes."""
