"""Plot a stored study, and save the figure to a file."""
