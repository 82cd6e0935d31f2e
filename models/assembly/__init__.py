"""Code that combines all systems: their registry, the design schema, faults and config import."""
