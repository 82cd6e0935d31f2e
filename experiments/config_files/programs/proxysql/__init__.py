"""The configuration of ProxySQL: its reader, lint rules and the text of fixes."""
