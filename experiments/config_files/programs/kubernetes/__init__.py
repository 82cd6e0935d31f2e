"""The configuration of Kubernetes: its reader, lint rules and the text of fixes."""
