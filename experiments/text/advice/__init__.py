"""The advice as text, as a table and as JSON."""
