"""The configuration of applications: its reader, lint rules and the text of fixes."""
