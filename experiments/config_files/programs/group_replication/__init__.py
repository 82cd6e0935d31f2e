"""The configuration of Group Replication: its reader, lint rules and the text of fixes."""
