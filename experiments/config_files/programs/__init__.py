"""The reader, lint rules and instructions of each program."""
