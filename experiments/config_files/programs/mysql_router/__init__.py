"""The configuration of MySQL Router: its reader, lint rules and the text of fixes."""
