"""Code that combines all systems: their registry, the design schema and the faults."""
