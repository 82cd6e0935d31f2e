"""Plot a stored study to a file."""
