"""A first look at configuration files or a design: `sengu FILE`."""
