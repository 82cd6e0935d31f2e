"""The configuration of keepalived: its reader, lint rules and the text of fixes."""
