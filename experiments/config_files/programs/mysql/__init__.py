"""The configuration of MySQL: its reader, lint rules and the text of fixes."""
