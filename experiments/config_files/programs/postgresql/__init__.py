"""The configuration of PostgreSQL: its reader and the text of fixes."""
