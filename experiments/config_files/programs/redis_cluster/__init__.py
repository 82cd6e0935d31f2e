"""The configuration of Redis Cluster: its reader, lint rules and the text of fixes."""
