"""The configuration of mysqlfailover: its reader, lint rules and the text of fixes."""
