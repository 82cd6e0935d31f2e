"""The printed tables: outcomes by design, all single faults, and the sources of annual harm."""
