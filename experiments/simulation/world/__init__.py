"""Assembly of a world: the running systems, applications and operators of a design and profile."""
