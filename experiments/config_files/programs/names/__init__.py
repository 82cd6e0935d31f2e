"""The configuration of name resolution: its reader and the text of fixes."""
