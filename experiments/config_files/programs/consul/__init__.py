"""The configuration of Consul: its reader, lint rules and the text of fixes."""
