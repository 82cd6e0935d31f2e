"""The configuration of Sentinel: its reader, lint rules and the text of fixes."""
