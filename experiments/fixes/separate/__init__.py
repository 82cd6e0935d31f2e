"""Separate fixes: the search for the cause and the fix of one finding, on its own fault."""
