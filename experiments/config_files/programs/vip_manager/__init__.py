"""The configuration of vip-manager: its reader, lint rules and the text of fixes."""
