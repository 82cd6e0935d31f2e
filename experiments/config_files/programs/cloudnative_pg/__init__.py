"""The configuration of CloudNativePG: its reader, lint rules and the text of fixes."""
