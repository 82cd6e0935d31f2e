"""The configuration of HAProxy: its reader, lint rules and the text of fixes."""
