"""The configuration of Patroni: its reader, lint rules and the text of fixes."""
