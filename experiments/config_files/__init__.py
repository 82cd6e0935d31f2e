"""Read, check and edit the configuration files of real programs."""
