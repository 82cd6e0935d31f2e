"""`sengu resume`: continue or reopen a stored study."""
