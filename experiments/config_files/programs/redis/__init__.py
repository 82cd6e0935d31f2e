"""The configuration of Redis: its reader and the text of fixes."""
