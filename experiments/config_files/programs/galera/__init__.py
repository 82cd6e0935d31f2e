"""The configuration of Galera: its reader, lint rules and the text of fixes."""
