"""The configuration of the system resolver: the text of fixes."""
